package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Maelstrom's error codes.
const (
	temporarilyUnavailable = 11
	keyDoesNotExist        = 20
	preconditionFailed     = 22
)

var announced = map[raft.StateType]string{
	raft.StateLeader: "leader", raft.StateFollower: "follower",
	raft.StatePreCandidate: "candidate", raft.StateCandidate: "candidate",
}

type server struct {
	name     string
	servers  []string // a server's id in Raft is its place here, from 1
	out      *bufio.Writer
	raft     *raft.RawNode
	log      *syncedLog
	replayed uint64 // requests up to this index were logged before the last start, and get no answer
	values   map[string]json.RawMessage
}

func newServer(init message, out *bufio.Writer) *server {
	s := &server{name: init.Body.NodeID, servers: init.Body.NodeIDs, out: out, values: map[string]json.RawMessage{}}
	folder := os.Getenv("QUORUMBENCH_DATA")
	if folder == "" { // under Maelstrom itself, which restarts no server
		var err error
		folder, err = os.MkdirTemp("", "raftkv")
		must(err)
	}
	s.log = openLog(filepath.Join(folder, "log"), len(s.servers))
	var err error
	s.replayed, err = s.log.LastIndex()
	must(err)
	s.raft, err = raft.NewRawNode(&raft.Config{
		ID:              uint64(slices.Index(s.servers, s.name) + 1),
		ElectionTick:    ticksPerTimeout,
		HeartbeatTick:   1,
		Storage:         s.log,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 512,
		CheckQuorum:     true,
		PreVote:         true,
	})
	must(err)
	s.reply(init, body{Type: "init_ok"})
	return s
}

func (s *server) send(dest string, b body) {
	must(json.NewEncoder(s.out).Encode(message{s.name, dest, b}))
}

func (s *server) reply(request message, b body) {
	b.InReplyTo = request.Body.MsgID
	s.send(request.Src, b)
}

func (s *server) handle(m message) {
	if m.Body.Type == "raft" {
		step := &raftpb.Message{}
		must(proto.Unmarshal(m.Body.Raft, step))
		_ = s.raft.Step(step) // a forwarded request may be dropped, and then times out
		return
	}
	command, err := json.Marshal(m)
	must(err)
	if s.raft.Propose(command) != nil { // no leader is known
		s.reply(m, body{Type: "error", Code: temporarilyUnavailable})
	}
}

// advance does what the library asks for. Nothing is sent before the state that it depends on is synced.
func (s *server) advance() {
	for s.raft.HasReady() {
		ready := s.raft.Ready()
		s.log.save(ready.HardState, ready.Entries, ready.MustSync)
		if ready.SoftState != nil {
			log.Printf("quorumbench: %s %d", announced[ready.RaftState], s.raft.BasicStatus().GetTerm())
		}
		for _, m := range ready.Messages {
			encoded, err := proto.Marshal(m)
			must(err)
			s.send(s.servers[m.GetTo()-1], body{Type: "raft", Raft: encoded})
		}
		for _, entry := range ready.CommittedEntries {
			if len(entry.Data) == 0 { // a new leader's first entry
				continue
			}
			var request message
			must(json.Unmarshal(entry.Data, &request))
			if result := s.apply(request.Body); request.Dest == s.name && entry.GetIndex() > s.replayed {
				s.reply(request, result)
			}
		}
		s.raft.Advance(ready)
	}
	must(s.out.Flush())
}

func (s *server) apply(request body) body {
	key := string(request.Key)
	held, exists := s.values[key]
	switch {
	case request.Type == "write":
		s.values[key] = request.Value
		return body{Type: "write_ok"}
	case !exists:
		return body{Type: "error", Code: keyDoesNotExist}
	case request.Type == "read":
		return body{Type: "read_ok", Value: held}
	case !bytes.Equal(held, request.From):
		return body{Type: "error", Code: preconditionFailed}
	}
	s.values[key] = request.To
	return body{Type: "cas_ok"}
}
