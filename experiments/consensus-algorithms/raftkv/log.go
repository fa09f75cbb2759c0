package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// syncedLog is the library's storage in memory, and a file from which that is rebuilt: a line of JSON for each save.
type syncedLog struct {
	*raft.MemoryStorage
	file *os.File
}

type record struct {
	State   *raftpb.HardState `json:"state,omitempty"`
	Entries []*raftpb.Entry   `json:"entries,omitempty"`
}

func openLog(path string, servers int) *syncedLog {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	must(err)
	folder, err := os.Open(filepath.Dir(path))
	must(err)
	must(folder.Sync())
	must(folder.Close())

	// All servers begin with the same snapshot, which holds nothing but the members.
	members := &raftpb.ConfState{}
	for id := range uint64(servers) {
		members.Voters = append(members.Voters, id+1)
	}
	l := &syncedLog{raft.NewMemoryStorage(), file}
	first := uint64(1)
	must(l.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{ConfState: members, Index: &first, Term: &first}}))
	must(l.SetHardState(&raftpb.HardState{Term: &first, Commit: &first}))

	content, err := io.ReadAll(file)
	must(err)
	content = content[:bytes.LastIndexByte(content, '\n')+1] // a crash may have torn the last line, which was not synced
	must(file.Truncate(int64(len(content))))
	must(file.Sync()) // the last incarnation may have died between a write and its sync
	for line := range bytes.Lines(content) {
		var r record
		must(json.Unmarshal(line, &r))
		l.remember(r)
	}
	return l
}

func (l *syncedLog) remember(r record) {
	must(l.Append(r.Entries))
	if r.State != nil {
		must(l.SetHardState(r.State))
	}
}

func (l *syncedLog) save(state *raftpb.HardState, entries []*raftpb.Entry, sync bool) {
	if raft.IsEmptyHardState(state) {
		state = nil
	}
	if state == nil && len(entries) == 0 {
		return
	}
	r := record{state, entries}
	must(json.NewEncoder(l.file).Encode(r))
	if sync {
		must(l.file.Sync())
	}
	l.remember(r)
}
