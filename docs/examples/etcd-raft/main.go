// Etcd-raft adapts the Raft library of etcd 3.4 to `zab fuzz --node`. See docs/node.md.
package main

import (
	"encoding/json"
	"os"

	"go.etcd.io/etcd/raft/raftpb"
)

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var s *server
	for input.More() {
		var e event
		check(input.Decode(&e))
		if e.Type == "start" {
			s = newServer(e)
		}
		check(output.Encode(s.handle(e)))
	}
}

// check panics on an error, which the simulator reports as NODE-FAILED.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

type event struct {
	Type, Value    string
	ID, From, Peer uint64
	Servers        []uint64
	Seed           int64
	Records        []record
	Message        message
}

type action map[string]any

type record struct {
	raftpb.HardState
	Entries []entry `json:"entries,omitempty"`
}

// An entry has its value in plain text, so that a report can trace it. The JSON of a raftpb.Entry has it in Base64.
type entry struct {
	Term, Index uint64
	Value       string `json:",omitempty"`
}

// A message has the fields of raftpb.Message that elections, log replication and reads need.
type message struct {
	Type                                     string
	Term, LogTerm, Index, Commit, RejectHint uint64  `json:",omitempty"`
	Reject                                   bool    `json:",omitempty"`
	Entries                                  []entry `json:",omitempty"`
	Context                                  string  `json:",omitempty"`
}

func encodeMessage(m raftpb.Message) message {
	return message{
		m.Type.String(), m.Term, m.LogTerm, m.Index, m.Commit, m.RejectHint, m.Reject,
		encodeEntries(m.Entries), string(m.Context),
	}
}

func decodeMessage(m message, from, to uint64) raftpb.Message {
	return raftpb.Message{
		Type: raftpb.MessageType(raftpb.MessageType_value[m.Type]), From: from, To: to,
		Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit,
		RejectHint: m.RejectHint, Reject: m.Reject, Entries: decodeEntries(m.Entries), Context: []byte(m.Context),
	}
}

func encodeEntries(entries []raftpb.Entry) (encoded []entry) {
	for _, e := range entries {
		encoded = append(encoded, entry{e.Term, e.Index, string(e.Data)})
	}
	return encoded
}

func decodeEntries(entries []entry) (decoded []raftpb.Entry) {
	for _, e := range entries {
		decoded = append(decoded, raftpb.Entry{Term: e.Term, Index: e.Index, Data: []byte(e.Value)})
	}
	return decoded
}
