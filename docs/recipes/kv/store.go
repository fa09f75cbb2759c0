package main

import (
	"encoding/json"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// write is an entry of the log.
type write struct{ Key, Value string }

// store is the state machine, to which Raft applies the committed writes.
type store struct {
	lock   sync.Mutex
	values map[string]string
}

func (s *store) get(key string) (string, bool) {
	s.lock.Lock()
	defer s.lock.Unlock()
	value, found := s.values[key]
	return value, found
}

func (s *store) Apply(entry *raft.Log) any {
	var w write
	if err := json.Unmarshal(entry.Data, &w); err != nil {
		panic(err)
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	s.values[w.Key] = w.Value
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(source io.ReadCloser) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	clear(s.values)
	return json.NewDecoder(source).Decode(&s.values)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}
