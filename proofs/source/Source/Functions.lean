import Source.Core
import Source.Notation
import Zab.Specification
/-! # The statements about single functions of the core. Statements.lean has the one about `step`. -/

namespace Source
open Core

/-- ELEC-3: the higher epoch wins, then the higher zxid, then the higher id. A candidate of weight zero never wins. -/
def VotesAreOrdered : Prop := ∀ (offered current : V) (weight : Int),
  Rules.«ELEC-3.better» offered current weight ↔ weight > 0 ∧
    if offered.peerEpoch ≠ current.peerEpoch then current.peerEpoch < offered.peerEpoch
    else if ¬Same offered.zxid current.zxid then current.zxid ≺ offered.zxid
    else current.leader < offered.leader

/-- `Zab.safe` is about abstract quorums, epochs and transactions. This table gives each of its symbols the meaning that
it has in the code. A quorum is a set of ids that `isQuorum` accepts, and an epoch is a number from 0. A transaction is
a pair (epoch, counter), ordered by `isAfter`, and epoch 0 has only (0, 0). A connection is (learner, epoch, n). -/
def realSymbols (system : V) : Zab.Rigid (Node := Int) (Quorum := { servers // Quorum.isQuorum system servers })
    (Epoch := Nat) (Transaction := { zxid : Nat × Nat // zxid.1 = 0 → zxid.2 = 0 }) (Connection := Int × Nat × Nat) :=
  { member := fun server ⟨servers, _⟩ => servers server
    epochAtMost := fun e f => ¬Rules.«DISC-4.newer» e f
    atMost := fun ⟨(e, i), _⟩ ⟨(f, j), _⟩ => ¬Zxid.isAfter (Zxid.zxid e i) (Zxid.zxid f j)
    epochOf := fun ⟨(epoch, _), _⟩ => epoch, genesis := 0, origin := ⟨(0, 0), id⟩
    learnerOf := fun (server, _, _) => server, epochOn := fun (_, epoch, _) => epoch }

/-- QUO-1, QUO-2: if no weight is negative, all 14 axioms of `Zab.safe` hold. For example, two quorums intersect. -/
def AxiomsHold : Prop := ∀ system : V,
  (∀ group ∈ system.groups, ∀ member ∈ group.members, member.weight ≥ 0) → Zab.Axioms (realSymbols system)

/-- `SequenceOf s list`: some operations of sequence.ts build `s`, and the same operations on lists build `list`. -/
inductive SequenceOf : V → List V → Prop
  | empty : SequenceOf Sequence.empty []
  | append {s list} x : SequenceOf s list → SequenceOf (Sequence.append x s) (list ++ [x])
  | appendAll {s list} more : SequenceOf s list → SequenceOf (Sequence.appendAll more s) (list ++ more)
  | drop {s list} count : SequenceOf s list → SequenceOf (Sequence.drop count s) (list.drop count.toNat)
  | take {s list} count : SequenceOf s list → SequenceOf (Sequence.take count s) (list.take count.toNat)

/-- Reading a sequence gives the same result as reading its list. `toNat` turns a negative number into 0. -/
def SequenceIsList : Prop := ∀ s list, SequenceOf s list →
  s.length = list.length ∧ Sequence.toArray s = list ∧ Sequence.last s = list.getLast?.getD .undefined ∧
  (∀ index, Sequence.at' s index = Js.index list index) ∧
  (∀ start stop, Sequence.slice s (.number start) (.number stop) = (list.take stop.toNat).drop start.toNat) ∧
  (∀ misses hits (test : V → Bool), list = misses ++ hits → list.length < 2 ^ 31 → .undefined ∉ list →
    (∀ x ∈ misses, ¬test x) → (∀ x ∈ hits, test x) → Sequence.lowerBound s test = misses.length)

/-- The history has these entries in memory. There are fewer than 2³¹, and their zxids increase. -/
def IsHistory (history : V) (entries : List V) : Prop :=
  SequenceOf history.entries entries ∧ entries.length < 2 ^ 31 ∧ Ascending entries ∧ .undefined ∉ entries.map V.zxid

/-- The leader has recorded that the zxid is on the server's disk. The server is the leader or a synced follower. -/
def Acknowledged (leader zxid : V) (server : Int) : Prop :=
  (server = leader.self ∧ zxid ≼ leader.role.ownAck) ∨ ∃ learner ∈ leader.role.learners,
    learner.id = server ∧ ¬learner.isObserver ∧ learner.stage.kind = "Synced" ∧ zxid ≼ learner.stage.acked
def QuorumHas (leader configuration zxid : V) : Prop :=
  ∃ servers, Quorum.isQuorum configuration.quorums servers ∧ ∀ server, servers server → Acknowledged leader zxid server

/-- Assumed of the leader's state. A reconfiguration is pending if `old.version ≺ new.version`. -/
structure CommitHypotheses (leader old new : V) (entries : List V) : Prop where
  names : old = leader.configuration.committed ∧ new = leader.configuration.lastSeen
  history : IsHistory leader.history entries
  /-- OBS-1: the leader has marked no observer as counted. -/
  counted : ∀ learner ∈ leader.role.learners, learner.isCounted → ¬learner.isObserver
  /-- RECFG-4: a pending reconfiguration is an entry in memory, and its version is the zxid of that entry. -/
  logged : old.version ≺ new.version → ∃ entry ∈ entries, Same entry.zxid new.version
  /-- RECFG-1: it is the only reconfiguration after `old`. -/
  single : old.version ≺ new.version → ∀ entry ∈ entries, entry.configuration ≠ .undefined → old.version ≺ entry.zxid →
    Same entry.zxid new.version ∧ entry.configuration.quorums = new.quorums

/-- The outcome delivers only entries that a quorum has acknowledged. A pending reconfiguration needs both quorums.
A later entry needs the new quorum for itself, and the old quorum for the reconfiguration. -/
def DeliversWithQuorum (leader old new outcome : V) : Prop := ∀ effect ∈ outcome.effects, effect.kind = "Deliver" →
  if old.version ≺ new.version ∧ new.version ≼ effect.entry.zxid
  then QuorumHas leader old new.version ∧ QuorumHas leader new effect.entry.zxid
  else QuorumHas leader old effect.entry.zxid

/-- BCAST-5, RECFG-3: `tryCommit` needs a quorum. So does `onAck`, where `leader` is the state that records the ACK.
This is about these two functions only: it does not say that `step` delivers in no other way. -/
def CommitNeedsQuorum : Prop := ∀ config leader old new entries, CommitHypotheses leader old new entries →
  DeliversWithQuorum leader old new (Broadcast.tryCommit config leader) ∧ ∀ before sender zxid,
    leader = LeaderLearners.withStage before sender ((V.empty.set "kind" (.string "Synced")).set "acked" zxid) →
    DeliversWithQuorum leader old new (Broadcast.onAck config before sender zxid)

/-- SYNC-3: the function `tryEstablish` does nothing unless the leader and its synced followers form each quorum. -/
def EstablishNeedsQuorum : Prop := ∀ config leader epoch,
  let outcome := Synchronization.tryEstablish config leader epoch
  (outcome.state = leader ∧ outcome.effects = []) ∨ ∀ system ∈ Membership.quorumSystems leader,
    ∃ servers, Quorum.isQuorum system servers ∧ ∀ server, servers server → server = leader.self ∨
      ∃ learner ∈ leader.role.learners, learner.isCounted ∧ learner.id = server ∧ learner.stage.kind = "Synced"

/-- Assumed of a leader with the whole history `log`, and a learner that has `learnerLog` and reports `last`. -/
structure SyncHypotheses (source last : V) (log learnerLog : List V) : Prop where
  /-- The leader has the entries after `base` in memory, and takes a snapshot between `base` and its commit point. -/
  memory : Ascending log ∧ IsHistory source.history (logAfter source.history.base log)
  snapshot : source.history.base ≼ source.applied ∧ source.applied ≼ source.end
  /-- Log matching: if the leader has the zxid `last`, in memory or on disk, the learner has a prefix of `log`. -/
  matching : (∃ zxid ∈ source.end :: source.history.base :: log.map V.zxid, Same last zxid) ∨ source.log.isWhole →
    learnerLog = logUpTo last log
  /-- SYNC-6: the same holds if `last` is ⟨e, 0⟩, and the leader has adopted epoch e or has an entry from it. -/
  lineage : Zxid.isNewLeaderZxid last → last.epoch ∈ source.lineage.map V.int ++ log.map (·.zxid.epoch) →
    learnerLog = logUpTo last log
  /-- Any other learner that is ahead has all committed entries. For TRUNC, this hypothesis is most of the claim. -/
  ahead : ¬Zxid.isNewLeaderZxid last → source.end ≺ last → logUpTo source.end learnerLog = logUpTo source.end log

/-- SYNC-4: a learner that obeys `chooseSync` has exactly the leader's log up to the commit point, `source.end`. -/
def SyncIsRight : Prop := ∀ rules source last log learnerLog, SyncHypotheses source last log learnerLog →
  let choice := LeaderSyncMode.chooseSync rules source last
  let start := if choice.mode.type = "DIFF" then learnerLog
    else if choice.mode.type = "TRUNC" then logUpTo choice.mode.zxid learnerLog else logUpTo choice.mode.zxid log
  let range := choice.fromDisk
  let disk := if range.isUndefined then [] else logAfter range.after (logUpTo range.upTo log)
  start ++ disk ++ choice.entries.list = logUpTo source.end log

/-- SYNC-10: after a COMMIT in its sync batch, a learner changes role or has a commit point of at least that zxid.
The rule `batchBeforeEpoch` of Statements.lean relies on this commit point. -/
def CommitIsRecorded : Prop := ∀ config learner message : V,
  let outcome := LearnerLearning.onMessage config learner message
  learner.role.phase.kind = "Receiving" → message.type = "COMMIT" → outcome.become = .undefined →
  message.zxid ≼ outcome.state.role.phase.batch.committedZxid

end Source
