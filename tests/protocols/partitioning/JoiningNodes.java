import java.net.InetAddress;
import java.util.Map;
import java.util.Scanner;
import java.util.stream.Collectors;
import org.apache.cassandra.config.DatabaseDescriptor;
import org.apache.cassandra.dht.Murmur3Partitioner;
import org.apache.cassandra.dht.Token;
import org.apache.cassandra.dht.tokenallocator.OfflineTokenAllocator;
import org.apache.cassandra.dht.tokenallocator.TokenAllocation;
import org.apache.cassandra.locator.*;
import org.apache.cassandra.utils.OutputHandler;

/**
 * Reads lines of "nodes tokens replicas racks", and prints the tokens that Cassandra's jar gives each node.
 *
 * The offline allocator keeps the strategy that it chose for the first node of a rack, which disregards racks. So with
 * racks, each node calls the allocator anew, as a starting server does.
 */
public class JoiningNodes {
    public static void main(String[] arguments) throws Exception {
        DatabaseDescriptor.clientInitialization();
        DatabaseDescriptor.setPartitionerUnsafe(Murmur3Partitioner.instance);
        Scanner input = new Scanner(System.in);
        while (input.hasNextInt()) {
            int nodes = input.nextInt(), tokens = input.nextInt(), replicas = input.nextInt(), racks = input.nextInt();
            IEndpointSnitch snitch = new SimpleSnitch() {
                @Override
                public String getRack(InetAddressAndPort node) {
                    return "rack" + node.getPort() % racks;
                }
            };
            DatabaseDescriptor.setEndpointSnitch(snitch);
            if (racks == 1) {
                var output = new OutputHandler.LogOutput();
                var partitioner = Murmur3Partitioner.instance;
                for (var node : OfflineTokenAllocator.allocate(replicas, tokens, new int[] {nodes}, output, partitioner))
                    print(node.tokens());
                continue;
            }
            TokenMetadata ring = new TokenMetadata(snitch);
            var strategy = new NetworkTopologyStrategy("keyspace", ring, snitch, Map.of("datacenter1", "" + replicas));
            for (int number = 0; number < nodes; number++) {
                var node = InetAddressAndPort.getByAddressOverrideDefaults(InetAddress.getLoopbackAddress(), number);
                var chosen = TokenAllocation.allocateTokens(ring, strategy, node, tokens);
                ring.updateNormalTokens(chosen, node);
                print(chosen);
            }
        }
    }

    static void print(java.util.Collection<Token> tokens) {
        System.out.println("tokens " + tokens.stream().map(Token::toString).collect(Collectors.joining(" ")));
    }
}
