/** Classic mistakes in ZAB and Raft. Each replaces one text in a correct program. */
export type Mistake = readonly [name: string, correct: string, wrong: string]

// biome-ignore format: one row per line
export const MISTAKES: Readonly<Record<string, readonly Mistake[]>> = {
  'docs/course/stage5.py': [
    ['acknowledges a proposal before its fsync', '"value"]])\n            self.reply_when_durable(leader, "ACK",', '"value"]])\n            send(leader, "ACK", epoch,'],
    ['acknowledges NEWLEADER before its fsync', 'True\n            self.reply_when_durable(leader, "ACK",', 'True\n            send(leader, "ACK", epoch,'],
    ['does not store its promise', 'self.disk = ', 'self.promised = self.current; self.disk = '],
    ['promises before its fsync', 'self.reply_when_durable(leader, "ACKEPOCH",', 'send(leader, "ACKEPOCH", epoch,'],
    ['counts a repeated promise', 'elif message["is_new"]', 'else'],
    ['stores the epoch before the history', 'persist(current=epoch, ', 'persist(current=epoch); self.persist('],
    ['chooses the longest history', 'offer["current"], ', ''],
    ['does not truncate', 'history=message["history"]', 'append=message["history"][len(self.history):]'],
    ['counts an ACK from an earlier epoch', 'elif epoch != self.epoch', 'elif epoch != self.epoch and kind != "ACK"'],
    ['keeps the ACKs of its last attempt', 'self.leader = Leader(len(self.servers) // 2 + 1, now)', 'self.leader = Leader(2, now); self.leader.acknowledged = vars(self).setdefault("kept", {})'],
    ['reads its epoch in a late callback', 'send(leader, kind, epoch,', 'send(leader, kind, self.promised,'],
    ['accepts a stale NEWLEADER', 'elif epoch != self.promised', 'elif epoch != self.promised and kind != "NEWLEADER"'],
    ['commits without a quorum', 'lengths = sorted(self.acknowledged.values(), reverse=True)', 'lengths = [length] * self.quorum'],
    ['broadcasts before it has delivered its history', 'self.committed is not None and delivered >= self.initial_length', 'self.history is not None'],
    ['ignores a reset', 'kind == "reset"', 'False'],
    ['never suspects a leader', 'now - seen < SUSPECT_MS', 'True'],
  ],
  'test/interop/node/raft.py': [
    ['votes for the longer log', 'last >= self.last()', 'last[1] >= len(self.log)'],
    ['does not store its vote', 'self.disk = ', 'self.voted = None; self.disk = '],
    ['does not store its term', 'self.disk = ', 'self.term, self.voted = self.log[-1][0], None; self.disk = '],
    ['commits an entry of an earlier term by counting', 'self.log[stored][0] == self.term', 'True'],
    ['does not compare the previous term', ' or self.log[at - 1][0] != previous', ''],
    ['acknowledges before its fsync', 'self.send(sender, "match", end - 1)', 'act("send", to=sender, message=["match", self.term, end - 1])'],
    ['counts a vote from an earlier term', 'if term == self.term:', 'if term == self.term or kind == "vote":'],
    ['accepts entries from an earlier term', 'if term == self.term:', 'if term == self.term or kind == "append":'],
    ['keeps the votes of its last election', '"candidate", set()', '"candidate", getattr(self, "votes", set())'],
    ['keeps the match indexes of its last term', '{server: 0 for server in self.servers}', 'getattr(self, "matched", dict.fromkeys(self.servers, 0)) | {self.id: 0}'],
    ['ignores a repetition of entries that it has committed', '        end = at + len(entries)', '        if at <= self.committed: return\n        end = at + len(entries)'],
  ],
}
