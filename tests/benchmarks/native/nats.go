// Acknowledged publishes to JetStream through nats.go. Each client has its own connection, as in bench run.
package main

import (
	"fmt"

	"github.com/nats-io/nats.go"
)

func main() {
	all := members()
	streams := make([]nats.JetStreamContext, *clients)
	for client := range streams {
		connection, err := nats.Connect("nats://"+all[client%len(all)], nats.NoReconnect())
		check(err)
		streams[client], err = connection.JetStream()
		check(err)
	}
	measure(func(client, key int, value int64) error {
		_, err := streams[client].Publish(fmt.Sprint("log.", key), []byte(fmt.Sprint(value)))
		return err
	})
}
