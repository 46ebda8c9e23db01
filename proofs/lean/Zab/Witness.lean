import Zab.Specification

/-!
`Zab.safe` is not vacuous. The axioms have a model, and in that model one run takes every action. The run changes the
leader, truncates a log, recovers from a lost disk and delivers a transaction on every server.
-/

namespace Zab.Witness

/--
Three servers, with quorum `q` consisting of the two servers other than `q`. Epochs and zxids are natural numbers. Zxids
1 to 10 belong to epoch 1, zxids 11 to 20 to epoch 2, and so on. Connection `(n, e, 0)` joins server `n` to the leader
of epoch `e`, and `(n, e, 1)` is the candidacy of `n` for `e`.
-/
abbrev R : Rigid (Fin 3) (Fin 3) Nat Nat (Fin 3 × Nat × Nat) where
  member n q := n ≠ q
  epochAtMost e f := e ≤ f
  atMost t u := t ≤ u
  epochOf t := (t + 9) / 10
  genesis := 0
  origin := 0
  learnerOf c := c.1
  epochOn c := c.2.1

theorem axioms_hold : Axioms R := by
  constructor <;> dsimp only <;> first | omega | decide

abbrev start : State R where
  promisedTo _ _ _ := False
  promised _ _ := False
  left _ _ := False
  reported _ _ _ := False
  reportedLineage _ _ _ := False
  log _ t := t = 0
  durable _ t := t = 0
  lineage _ e := e = 0
  started e := e = 0
  epochHistory e t := e = 0 ∧ t = 0
  leaderOf _ := 0
  discoveryQuorum _ := 0
  adopted _ e := e = 0
  established e := e = 0
  adoptionQuorum _ := 0
  omitted _ _ := False
  skipped _ := False
  acknowledged _ _ := False
  committedIn e t := e = 0 ∧ t = 0
  committed t := t = 0
  committer _ := 0
  commitQuorum _ := 0
  delivered _ t := t = 0
  everDelivered _ t := t = 0
  everDeliveredBefore _ _ _ := False
  broadcast _ := False
  deliveredAtBroadcast _ _ := False
  acceptedEpoch _ e := e = 0
  currentEpoch _ e := e = 0
  isIncomplete _ := False
  sentLeaderInfo _ := False
  reportedEpoch _ _ _ := False
  reportedZxid _ _ _ := False
  isCollecting _ := False
  countedPromise _ _ := False
  sentAckEpoch _ _ := False
  sentUntrusted _ := False
  sentAckNewLeader _ _ := False
  sentAck _ _ := False
  sentDiff _ := False
  sentTrunc _ _ := False
  sentSnap _ := False
  inSnapshot _ _ := False
  inBatch _ _ := False
  sentProposal _ _ := False
  sentCommit _ _ := False
  sentUpToDate _ := False
  wasOpened _ := False
  isOpen _ := False
  isRecovering _ := False
  isSynced _ := False
  received _ _ := False
  settled _ _ := False
  isAnswered _ := False
  isServed _ := False
  counted _ _ _ := False
  isFenced _ := False
  isFresh _ _ := False
  basis _ _ := False
  isBound _ _ := False
  isDoomed _ := False
  earliest _ := 0
  candidateEpoch _ := 0
  candidateZxid _ := 0
  snapCommitPoint _ := 0
  missedCommit _ := 0

/-- Proves the guards of an action in a concrete state. -/
macro "enabled" : term => `(by constructor <;> simp [State.initialHistory, State.withinCommitPoint] <;> omega)

/--
Zxid 1 is broadcast, and server 0 still has it in its log when it promises epoch 2. The new leader sends TRUNC, and the
entry is gone. Server 2 loses its disk, and recovers with the fresh entry 11 of epoch 2. All three servers deliver it.
-/
theorem truncates_and_delivers : ∃ s, Reachable R s ∧
    s.broadcast 1 ∧ s.reported 0 2 1 ∧ s.sentTrunc (0, 2, 0) 0 ∧ ¬ s.log 0 1 ∧
    s.sentUntrusted (2, 2, 0) ∧ s.isFresh (2, 2, 0) 11 ∧ ¬ s.isIncomplete 2 ∧ ∀ n, s.delivered n 11 := by
  have run : Reachable R start := .initially (by constructor <;> rfl)
  -- Server 0 establishes epoch 1 with server 1.
  have run := run.step (.promise 0 (0, 1, 1) 0 0 0 enabled)
  have run := run.step (.promise 1 (0, 1, 1) 0 0 0 enabled)
  have run := run.step (.receiveAckEpoch (0, 1, 1) 0 0 0 enabled)
  have run := run.step (.receiveAckEpoch (0, 1, 1) 1 0 0 enabled)
  have run := run.step (.startEpoch (0, 1, 1) 2 0 enabled)
  have run := run.step (.connect (0, 1, 0) 0 enabled)
  have run := run.step (.connect (1, 1, 0) 0 enabled)
  have run := run.step (.sendDiff (0, 1, 0) 0 0 enabled)
  have run := run.step (.sendSnap (1, 1, 0) 0 0 0 enabled)
  have run := run.step (.applyDiff (0, 1, 0) enabled)
  have run := run.step (.applySnap (1, 1, 0) enabled)
  have run := run.step (.adopt (0, 1, 0) enabled)
  have run := run.step (.adopt (1, 1, 0) enabled)
  have run := run.step (.establish 1 2 enabled)
  -- It proposes zxid 1, writes it to its own disk and crashes.
  have run := run.step (.propose 1 1 enabled)
  have run := run.step (.append (0, 1, 0) 1 enabled)
  have run := run.step (.flush 0 1 enabled)
  have run := run.step (.crash 0 1 0 enabled)
  -- Server 1 starts epoch 2 with server 2. Neither has zxid 1.
  have run := run.step (.promise 1 (1, 2, 1) 1 1 0 enabled)
  have run := run.step (.promise 2 (1, 2, 1) 0 0 0 enabled)
  have run := run.step (.receiveAckEpoch (1, 2, 1) 1 1 0 enabled)
  have run := run.step (.receiveAckEpoch (1, 2, 1) 2 0 0 enabled)
  have run := run.step (.startEpoch (1, 2, 1) 0 1 enabled)
  have run := run.step (.connect (1, 2, 0) 0 enabled)
  have run := run.step (.sendDiff (1, 2, 0) 0 0 enabled)
  have run := run.step (.applyDiff (1, 2, 0) enabled)
  have run := run.step (.adopt (1, 2, 0) enabled)
  -- Server 0 reports zxid 1, truncates it and completes the new leader's quorum.
  have run := run.step (.promise 0 (1, 2, 1) 1 1 1 enabled)
  have run := run.step (.connect (0, 2, 0) 1 enabled)
  have run := run.step (.sendTrunc (0, 2, 0) 1 0 0 enabled)
  have run := run.step (.applyTrunc (0, 2, 0) 0 enabled)
  have run := run.step (.adopt (0, 2, 0) enabled)
  have run := run.step (.establish 2 2 enabled)
  have run := run.step (.sendUpToDate (0, 2, 0) enabled)
  have run := run.step (.sendUpToDate (1, 2, 0) enabled)
  -- Server 2 loses its disk, and waits at the fence.
  have run := run.step (.loseDisk 2 enabled)
  have run := run.step (.rejoin (2, 2, 0) enabled)
  have run := run.step (.fence (2, 2, 0) enabled)
  -- Servers 0 and 1 commit and deliver zxid 11.
  have run := run.step (.propose 2 11 enabled)
  have run := run.step (.append (0, 2, 0) 11 enabled)
  have run := run.step (.append (1, 2, 0) 11 enabled)
  have run := run.step (.flush 0 11 enabled)
  have run := run.step (.flush 1 11 enabled)
  have run := run.step (.acknowledge (0, 2, 0) 11 enabled)
  have run := run.step (.acknowledge (1, 2, 0) 11 enabled)
  have run := run.step (.receiveAck (0, 2, 0) 11 enabled)
  have run := run.step (.receiveAck (1, 2, 0) 11 enabled)
  have run := run.step (.commit 11 2 enabled)
  have run := run.step (.deliver (0, 2, 0) 11 11 enabled)
  have run := run.step (.deliver (1, 2, 0) 11 11 enabled)
  -- Server 2 recovers from a snapshot that includes it.
  have run := run.step (.sendSnap (2, 2, 0) 0 11 11 enabled)
  have run := run.step (.recover (2, 2, 0) enabled)
  have run := run.step (.installSnap (2, 2, 0) enabled)
  exact ⟨_, run, by simp; omega⟩
