"""Bugs that show only if a fault meets the right member in the right state. The edits are as in :mod:`.bugs`."""

KNOWS_ITS_ROLE = [
    ("main.go", '\t"strings"\n', '\t"strings"\n\t"sync/atomic"\n'),
    ("main.go", '\thttp.HandleFunc("GET', '\tnode.Store(s.raft)\n\thttp.HandleFunc("GET'),
    (
        "main.go",
        "type server struct {",
        """var node atomic.Pointer[raft.Raft]

func leads() bool {
	return node.Load() != nil && node.Load().State() == raft.Leader
}

type server struct {""",
    ),
]
"""Edits that give the whole store a function ``leads``. They are no bug."""

ORDER_BUGS: dict[str, list[tuple[str, str, str]]] = {
    # A leader that steps down tells its waiting clients that nothing happened, although its successor may commit.
    "unknown-outcome-called-refusal": [
        (
            "main.go",
            "	failed(w, s.raft.Apply(entry, 0).Error())\n",
            """	if err = s.raft.Apply(entry, 0).Error(); err == raft.ErrLeadershipLost {
		err = raft.ErrNotLeader
	}
	failed(w, err)
""",
        )
    ],
    # The lease for local reads is longer than the time that the others need for an election.
    "lease-outlasts-election": [
        (
            "read.go",
            "package main\n",
            'package main\n\nimport (\n\t"sync/atomic"\n\t"time"\n)\n\nvar renewed atomic.Int64\n',
        ),
        (
            "read.go",
            "	return s.raft.Barrier(0).Error()\n",
            """	renew := func() error {
		began := time.Now()
		err := s.raft.Barrier(0).Error()
		if err == nil {
			renewed.Store(began.UnixNano())
		}
		return err
	}
	if time.Since(time.Unix(0, renewed.Load())) > *timeout*5/2 {
		return renew()
	}
	go renew()
	return nil
""",
        ),
    ],
    # A snapshot from the leader adds the keys that a member lacks, and leaves its outdated values.
    "snapshot-merged-into-old-state": [
        (
            "store.go",
            "	clear(s.values)\n	return json.NewDecoder(source).Decode(&s.values)\n",
            """	var saved map[string]string
	err := json.NewDecoder(source).Decode(&saved)
	for key, value := range saved {
		if _, found := s.values[key]; !found {
			s.values[key] = value
		}
	}
	return err
""",
        )
    ],
    # Only a leader invalidates its cache of reads, so the cache is stale when the same process leads again.
    "cache-survives-a-term": [
        *KNOWS_ITS_ROLE,
        ("store.go", "// write is an entry", "var cache = map[string]string{}\n\n// write is an entry"),
        (
            "store.go",
            "	value, found := s.values[key]\n",
            """	if value, found := cache[key]; found {
		return value, true
	}
	value, found := s.values[key]
	if found {
		cache[key] = value
	}
""",
        ),
        (
            "store.go",
            "	s.values[w.Key] = w.Value\n",
            "	s.values[w.Key] = w.Value\n	if leads() {\n		delete(cache, w.Key)\n	}\n",
        ),
    ],
    # Only the leader waits for its disk. A follower acknowledges entries while it is still writing them.
    "follower-acknowledges-before-sync": [
        *KNOWS_ITS_ROLE,
        (
            "store.go",
            "func (snapshot) Release() {}\n",
            """func (snapshot) Release() {}

// writeBehind keeps the log in memory, and makes each change on the disk too, in their order.
type writeBehind struct {
	*raft.InmemStore
	disk    raft.LogStore
	changes chan func()
}

func behind(disk raft.LogStore) *writeBehind {
	w := &writeBehind{raft.NewInmemStore(), disk, make(chan func(), 1024)}
	for index := must(disk.FirstIndex()); index <= must(disk.LastIndex()); index++ {
		if entry := new(raft.Log); disk.GetLog(index, entry) == nil {
			w.InmemStore.StoreLog(entry)
		}
	}
	go func() {
		for change := range w.changes {
			change()
		}
	}()
	return w
}

func (w *writeBehind) StoreLog(entry *raft.Log) error {
	return w.StoreLogs([]*raft.Log{entry})
}

func (w *writeBehind) StoreLogs(entries []*raft.Log) error {
	synced := make(chan error, 1)
	w.changes <- func() { synced <- w.disk.StoreLogs(entries) }
	if leads() {
		must(0, <-synced)
	}
	return w.InmemStore.StoreLogs(entries)
}

func (w *writeBehind) DeleteRange(first, last uint64) error {
	synced := make(chan error, 1)
	w.changes <- func() { synced <- w.disk.DeleteRange(first, last) }
	must(0, <-synced)
	return w.InmemStore.DeleteRange(first, last)
}
""",
        ),
        ("main.go", "NewRaft(config, state, disk,", "NewRaft(config, state, behind(disk),"),
    ],
}

HELD_OUT: dict[str, list[tuple[str, str, str]]] = {
    # A member takes the term of an entry that conflicts with the leader's, and keeps its own write in it.
    "conflicting-entries-kept": [
        (
            "store.go",
            "func (snapshot) Release() {}\n",
            """func (snapshot) Release() {}

// reusedLog saves the work of deleting entries that are about to be replaced.
type reusedLog struct {
	raft.LogStore
	stale sync.Map
}

func (r *reusedLog) DeleteRange(first, last uint64) error {
	if first > must(r.FirstIndex()) {
		for index := first; index <= last; index++ {
			if old := new(raft.Log); r.GetLog(index, old) == nil && old.Type == raft.LogCommand {
				r.stale.Store(index, old.Data)
			}
		}
	}
	return r.LogStore.DeleteRange(first, last)
}

func (r *reusedLog) StoreLogs(entries []*raft.Log) error {
	for _, entry := range entries {
		if data, found := r.stale.LoadAndDelete(entry.Index); found && entry.Type == raft.LogCommand {
			entry.Data = data.([]byte)
		}
	}
	return r.LogStore.StoreLogs(entries)
}
""",
        ),
        ("main.go", "NewRaft(config, state, disk,", "NewRaft(config, state, &reusedLog{LogStore: disk},"),
    ],
    # The lease is short enough, but it is counted in ticks, which a paused process misses.
    "lease-counted-in-ticks": [
        (
            "read.go",
            "package main\n",
            """package main

import (
	"sync/atomic"
	"time"
)

var ticks, leaseEnd atomic.Int64

func init() {
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			ticks.Add(1)
		}
	}()
}
""",
        ),
        (
            "read.go",
            "	return s.raft.Barrier(0).Error()\n",
            """	renew := func() error {
		began := ticks.Load()
		err := s.raft.Barrier(0).Error()
		if err == nil {
			leaseEnd.Store(began + 5)
		}
		return err
	}
	if ticks.Load() >= leaseEnd.Load() {
		return renew()
	}
	go renew()
	return nil
""",
        ),
    ],
}
"""Bugs that were written after the steps, and to which no step was fitted."""
