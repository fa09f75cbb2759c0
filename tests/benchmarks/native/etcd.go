// Puts through etcd's own client. The clients that ask one member share a connection, as in bench run.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func main() {
	own, err := tls.X509KeyPair([]byte(os.Getenv("CERTIFICATE")), []byte(os.Getenv("KEY")))
	check(err)
	secured := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	secured.RootCAs.AppendCertsFromPEM([]byte(os.Getenv("AUTHORITY")))
	var connections []*clientv3.Client
	for _, member := range members() {
		connection, err := clientv3.New(clientv3.Config{Endpoints: []string{member}, DialTimeout: 5 * time.Second, TLS: secured})
		check(err)
		connections = append(connections, connection)
	}
	measure(func(client, key int, value int64) error {
		connection := connections[client%len(connections)]
		_, err := connection.Put(context.Background(), fmt.Sprint("k", key), fmt.Sprintf("%016d", value))
		return err
	})
}
