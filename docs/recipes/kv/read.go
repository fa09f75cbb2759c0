package main

import "github.com/hashicorp/raft"

// readable returns nil if this member may answer a read from its own copy.
func (s server) readable() error {
	if s.raft.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	return nil
}
