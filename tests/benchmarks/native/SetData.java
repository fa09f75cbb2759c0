import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Sets through ZooKeeper's own client, with a session and a thread per client. Flags and output are those of loop.go. */
public class SetData {
    static final LongAdder done = new LongAdder();

    static String flag(String[] words, String name) {
        return words[java.util.Arrays.asList(words).indexOf("-" + name) + 1];
    }

    static void set(ZooKeeper session, String path, byte[] value) throws Exception {
        try {
            session.setData(path, value, -1);
        } catch (KeeperException.NoNodeException missing) {
            try {
                session.create(path, value, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            } catch (KeeperException.NodeExistsException raced) {
                session.setData(path, value, -1);
            }
        }
    }

    static void loop(ZooKeeper session, int keys) {
        try {
            for (byte[] value = new byte[16]; ; done.increment()) {
                set(session, "/k" + ThreadLocalRandom.current().nextInt(keys), value);
            }
        } catch (Exception error) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    public static void main(String[] words) throws Exception {
        String[] members = flag(words, "servers").split(",");
        int keys = Integer.parseInt(flag(words, "keys"));
        ZooKeeper[] sessions = new ZooKeeper[Integer.parseInt(flag(words, "clients"))];
        for (int client = 0; client < sessions.length; client++) {
            sessions[client] = new ZooKeeper(members[client % members.length], 60_000, event -> {});
            sessions[client].exists("/", false); // it returns once the session is open
        }
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        for (ZooKeeper session : sessions) {
            new Thread(() -> loop(session, keys)).start();
        }
        Thread.sleep(Math.round(1e3 * Double.parseDouble(flag(words, "warmup"))));
        long before = done.sum(), began = System.nanoTime(), cpu = system.getProcessCpuTime();
        Thread.sleep(Math.round(1e3 * Double.parseDouble(flag(words, "seconds"))));
        long all = done.sum();
        double count = all - before, rate = count * 1e9 / (System.nanoTime() - began);
        System.out.println(rate + " " + (system.getProcessCpuTime() - cpu) / 1e9 / count + " " + all);
        Runtime.getRuntime().halt(0);
    }
}
