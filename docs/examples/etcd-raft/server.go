package main

import (
	"encoding/json"
	"math/rand"
	"strconv"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

const (
	tickMs        = 100
	electionTicks = 3
)

// A server holds all the state that a crash discards.
type server struct {
	node        *raft.RawNode
	storage     *raft.MemoryStorage
	pending     *raft.Ready      // The batch whose record is not durable yet, or nil.
	appliedTerm uint64           // The term of the last applied entry.
	applied     uint64           // Its index.
	count       int              // The number of applied values.
	proposed    map[string]bool  // The values that clients have given to this process.
	reads       []raft.ReadState // The confirmed reads that wait until their index is applied.
	ticksLeft   int              // The time until this server starts an election.
	random      *rand.Rand
	actions     []action // The response to the current event.
}

// newServer recovers a server from the records of a start event.
func newServer(start event) *server {
	s := &server{storage: raft.NewMemoryStorage(), proposed: map[string]bool{}, random: rand.New(rand.NewSource(start.Seed))}
	// Every log begins with the same snapshot, which only lists the voters.
	initial := raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: start.Servers}}
	check(s.storage.ApplySnapshot(raftpb.Snapshot{Metadata: initial}))
	for _, r := range start.Records {
		check(s.storage.SetHardState(r.HardState))
		check(s.storage.Append(decodeEntries(r.Entries))) // Append truncates a conflicting suffix.
	}
	node, err := raft.NewRawNode(&raft.Config{
		ID:              start.ID,
		Storage:         s.storage,
		HeartbeatTick:   1,
		ElectionTick:    electionTicks,
		MaxSizePerMsg:   64, // With small messages, a fault can interrupt a follower that catches up.
		MaxInflightMsgs: 8,
	})
	check(err)
	s.node = node
	s.resetElectionTimeout()
	return s
}

// handle passes an event to the library, and returns the resulting actions.
func (s *server) handle(e event) []action {
	s.actions = []action{}
	switch e.Type {
	case "start":
		s.emit(action{"type": "declare", "features": []string{"reordering", "duplication", "loss", "reads"}})
		s.tick()
	case "timer":
		s.tick()
	case "read":
		s.read(e.ID)
	case "submit":
		s.submit(e.Value)
	case "receive":
		s.receive(decodeMessage(e.Message, e.From, s.node.BasicStatus().ID))
	case "reset":
		s.node.ReportUnreachable(e.Peer)
	case "durable":
		s.finish(*s.pending)
		s.pending = nil
	}
	for s.pending == nil && s.node.HasReady() {
		s.persist(s.node.Ready())
	}
	return s.actions
}

// tick calls Tick only on a leader. In other roles, Tick depends on a private random generator that the library seeds
// from the real clock, so the adapter times the elections itself.
func (s *server) tick() {
	s.emit(action{"type": "timer", "after": tickMs, "timer": "tick"})
	if s.node.BasicStatus().RaftState == raft.StateLeader {
		s.node.Tick()
		return
	}
	s.ticksLeft--
	if s.ticksLeft == 0 {
		check(s.node.Campaign())
		s.resetElectionTimeout()
	}
}

func (s *server) resetElectionTimeout() {
	s.ticksLeft = electionTicks + s.random.Intn(electionTicks)
}

// submit refuses the value unless this server leads and has applied the entries of all earlier terms.
func (s *server) submit(value string) {
	status := s.node.BasicStatus()
	if status.RaftState == raft.StateLeader && s.appliedTerm == status.Term {
		check(s.node.Propose([]byte(value)))
		s.emit(action{"type": "broadcast", "value": value, "epoch": status.Term})
		s.proposed[value] = true
	} else {
		s.emit(action{"type": "refuse", "value": value})
	}
}

// read starts a ReadIndex on a leader. The library needs a context that is never repeated, so followers forward no reads:
// the network could duplicate them.
func (s *server) read(id uint64) {
	if s.node.BasicStatus().RaftState == raft.StateLeader {
		s.node.ReadIndex([]byte(strconv.FormatUint(id, 10)))
	}
}

func (s *server) receive(m raftpb.Message) {
	check(s.node.Step(m))
	if status := s.node.BasicStatus(); m.From == status.Lead || m.From == status.Vote {
		s.resetElectionTimeout()
	}
}

// persist writes the term, the vote and the new entries as one atomic record, if the batch changes any of them.
func (s *server) persist(ready raft.Ready) {
	if ready.SoftState != nil && ready.RaftState == raft.StateLeader {
		s.emit(action{"type": "lead", "term": s.node.BasicStatus().Term})
	}
	if !ready.MustSync {
		s.finish(ready)
		return
	}
	s.emit(action{"type": "write", "record": record{s.node.BasicStatus().HardState, encodeEntries(ready.Entries)}})
	s.pending = &ready
}

// finish completes a durable batch. Its messages must wait until now, because they include votes and acknowledgements.
func (s *server) finish(ready raft.Ready) {
	check(s.storage.Append(ready.Entries))
	s.send(ready.Messages)
	for _, e := range ready.CommittedEntries {
		s.apply(e)
	}
	s.reads = append(s.reads, ready.ReadStates...)
	for ; len(s.reads) > 0 && s.reads[0].Index <= s.applied; s.reads = s.reads[1:] {
		s.emit(action{"type": "result", "id": json.Number(s.reads[0].RequestCtx), "count": s.count})
	}
	s.node.Advance(ready)
}

func (s *server) apply(e raftpb.Entry) {
	s.applied, s.appliedTerm = e.Index, e.Term
	value := string(e.Data)
	if value == "" { // An empty entry is the no-op of a new leader.
		return
	}
	s.count++
	s.emit(action{"type": "deliver", "value": value})
	if s.proposed[value] {
		s.emit(action{"type": "acknowledge", "value": value})
	}
}

func (s *server) send(messages []raftpb.Message) {
	for _, m := range messages {
		s.emit(action{"type": "send", "to": m.To, "message": encodeMessage(m)})
	}
}

func (s *server) emit(a action) {
	s.actions = append(s.actions, a)
}
