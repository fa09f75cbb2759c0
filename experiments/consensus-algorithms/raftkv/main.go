// Raftkv is a key-value server for Maelstrom's workload lin-kv, on etcd's Raft library.
//
// Every request goes through the log, reads too, and the server that was asked answers once it has applied it. It takes
// no snapshots, so its log grows for as long as it runs.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"log"
	"os"
	"time"
)

const ticksPerTimeout = 10 // as in etcd: a heartbeat per tick

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

// body has the fields of all types of messages.
type body struct {
	Type      string          `json:"type"`
	MsgID     int             `json:"msg_id,omitempty"`
	InReplyTo int             `json:"in_reply_to,omitempty"`
	NodeID    string          `json:"node_id,omitempty"`
	NodeIDs   []string        `json:"node_ids,omitempty"`
	Key       json.RawMessage `json:"key,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
	From      json.RawMessage `json:"from,omitempty"`
	To        json.RawMessage `json:"to,omitempty"`
	Code      int             `json:"code,omitempty"`
	Raft      []byte          `json:"raft,omitempty"`
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func receive(inbox chan<- message) {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var m message
		must(input.Decode(&m))
		inbox <- m
	}
	os.Exit(0)
}

func main() {
	timeoutMs := flag.Int("election-ms", 1000, "a follower campaigns after one to two times this long without a leader")
	flag.Parse()

	inbox := make(chan message, 4096)
	go receive(inbox)
	s := newServer(<-inbox, bufio.NewWriter(os.Stdout))
	ticks := time.Tick(time.Duration(*timeoutMs) * time.Millisecond / ticksPerTimeout)
	for {
		s.advance()
		select {
		case <-ticks:
			s.raft.Tick()
		case m := <-inbox:
			s.handle(m)
			for range len(inbox) { // all that has arrived shares one sync
				s.handle(<-inbox)
			}
		}
	}
}
