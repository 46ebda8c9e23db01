import Ensemble.Handlers.Storage
/-!
# The coupling of a learner

`Learning` relates the state of a follower or an observer to its host, in three stages. The learner connects to its
leader, it promises the leader's epoch (`Discovers`), and after DIFF, TRUNC or SNAP it reads a stream (`Follows`).

`p` and `q` are states of the core, `h` is the host, `c` is the contract's memory, `k` is the connection to the leader,
and `s` is its stream. `up` and `down` are the messages on `k`. `E` says what a completed write may cause.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q : V} {E E' : Expect} {h h' : Host} {c : Memory} {k : Connection} {s : Stream}
  {todo : Log} {late : List Zxid} {down : List Message}

attribute [folded] ElectionSuspects.recordFailure

@[simp] theorem recordFailure_fields {id failure} : fields (ElectionSuspects.recordFailure p id failure) = fields p ∧
    (ElectionSuspects.recordFailure p id failure).get "role" = p.get "role" := by
  simp only [ElectionSuspects.recordFailure]
  split <;> simp

@[path_simp] theorem Zxid.of_ite {test} [Decidable test] : Zxid.of (ite test p q) = ite test (.of p) (.of q) :=
  apply_ite ..

/-- A fast copy keeps the other fields, so a handler may use it instead of a spread. -/
@[path_simp] private theorem get_copy {key} (kept : key ∈ ["self", "acceptedEpoch", "currentEpoch", "incarnation",
      "nextToken", "configuration", "pending", "incomplete", "history"]) :
    (FastCopy.withRole p q).get key = p.get key ∧
    (FastCopy.withHistory p q).get key = if key = "history" then q else p.get key := by
  revert key
  simp [FastCopy.withRole, FastCopy.withHistory]

/-! ## The connection to the leader -/

/-- The server is a learner, and `k` is its connection to its leader. -/
structure Linked (env : Env) (k : Connection) (E : Expect) (p : V) (h : Host) : Prop where
  base : Base env E (fields p) h.disk h.unsynced h.state
  role : IsLearner p.role
  uplink : h.uplink = some k
  leader : k.leader = p.role.leader

/-- Both states have the same kind of role and the same leader. -/
@[path_simp] def HasSameLeader (q p : V) : Prop := q.role.kind = p.role.kind ∧ q.role.leader = p.role.leader

theorem Linked.move (linked : Linked env k E p h) (base : Base env E' (fields q) h'.disk h'.unsynced h'.state)
    (same : HasSameLeader q p := by path) (uplink : h'.uplink = h.uplink := by rfl) : Linked env k E' q h' :=
  ⟨base, by path [linked.role, same.1], uplink.trans linked.uplink, linked.leader.trans same.2.symm⟩

theorem Linked.leaving (linked : Linked env k E p h) : Leaving env (fields p) (p.get "role") h :=
  ⟨⟨E, linked.base⟩, by simp [linked.uplink, linked.role, linked.leader], by path [linked.role]⟩

/-- The learner sends a message to its leader. -/
theorem Linked.send {post id message rest} (linked : Linked env k E p h)
    (may : MaySendUp h c k (.of ⟨message, h.state⟩))
    (next : env.Accepts post { h with sentUp := h.sentUp.push k ⟨message, h.state⟩ }
      { c with promise := if (Message.of ⟨message, h.state⟩).isPromise then none else c.promise } rest)
    (leader : id = p.role.leader := by path) : env.Accepts post h c (.toLeader id message :: rest) := by
  refine .effect (by simpa [Allows, linked.uplink] using may) ?_
  have found : h.uplink.filter (·.leader = id) = some k := by simp [linked.uplink, linked.leader, leader]
  simpa only [Host.run, found, Memory.next] using next

/-! ## Before DIFF, TRUNC or SNAP -/

/-- The learner has written the epoch `offer` of LEADERINFO as its promise. -/
structure HasOffer (phase : V) (disk : Disk) (c : Memory) (offer : Option Int) : Prop where
  offered : offer = some disk.acceptedEpoch
  epoch : phase.epoch = disk.acceptedEpoch
  lead : c.lead = none

/-- The phases of discovery. `offer` is the content of LEADERINFO, and `report` is the content of ACKEPOCH. -/
inductive Discovering (phase : V) (disk : Disk) (c : Memory) (offer : Option Int) (report : Option (Int × Zxid)) :
    Expect → Prop
  | asking (kind : phase.kind = "AwaitingLeaderInfo") (first : offer = none) (unreported : report = none) :
    Discovering phase disk c offer report .idle
  /-- The learner will report its currentEpoch only for a new promise. -/
  | storing (kind : phase.kind = "StoringAcceptedEpoch") (promise : HasOffer phase disk c offer)
    (unreported : report = none)
    (truthful : disk.loss = none →
      (phase.get "reported").int = -1 ∨ c.promise = some disk ∧ (phase.get "reported").int = disk.currentEpoch) :
    Discovering phase disk c offer report .last
  | promised (kind : phase.kind = "AwaitingSync") (promise : HasOffer phase disk c offer)
    (truthful : ∃ sent ∈ report, sent.2 = .untrusted ∨ sent.2 = last disk.log) :
    Discovering phase disk c offer report .idle

/-- The learner has handled the messages `down`, and none of them is DIFF, TRUNC or SNAP. -/
structure Discovers (env : Env) (k : Connection) (E : Expect) (down : List Message) (p : V) (h : Host) (c : Memory) :
    Prop where
  linked : Linked env k E p h
  quiet : acks (h.sentUp.on k) = []
  early : down.any (·.isMode) = false
  phase : Discovering p.role.phase h.disk c (offered down) (reported (h.sentUp.on k)) E

theorem Discovers.kind (discovers : Discovers env k E down p h c) : p.role.phase.kind = "AwaitingLeaderInfo" ∨
    p.role.phase.kind = "StoringAcceptedEpoch" ∨ p.role.phase.kind = "AwaitingSync" := by
  cases discovers.phase with | asking kind | storing kind | promised kind => path [kind]

/-! ## After DIFF, TRUNC or SNAP

The core has yet to handle the entries `todo` and the commits `late` of the stream. Both are empty between two steps.
-/

/-- The stream describes the log, followed by `buffer`. -/
def Tracks (s : Stream) (log buffer : Log) : Prop := ∃ start, start <+: log ∧ last start = s.base ∧
  (∀ snapshot ∈ s.snapshot, snapshot = start) ∧ start ++ s.entries = log ++ buffer

/-- The part of the stream that the core keeps in memory until it has adopted the epoch. -/
structure Batch where
  (entries snapshot configuration : V)
  committed : Zxid

@[path_simp] def Batch.of (phase : V) : Batch :=
  ⟨phase.batch.entries, phase.batch.get "snapshot", phase.batch.get "snapshotConfiguration",
    .of phase.batch.committedZxid⟩

/-- Before NEWLEADER, the batch holds `buffer`, which is all of the stream that the core has handled. -/
structure Receiving (env : Env) (batch : Batch) (buffer log snapshot : Log) (up : List Message) (s : Stream)
    (todo : Log) (late : List Zxid) : Prop where
  quiet : acks up = []
  holds : Holds batch.entries buffer
  small : buffer.length < 2 ^ 53
  entries : s.entries = buffer ++ todo
  committed : batch.committed ≤ s.commit
  /-- The batch has missed no commit. -/
  complete : s.commit ≤ batch.committed ∨ s.commit ∈ late
  member : batch.committed = s.base ∨ ∃ entry ∈ buffer, zxidOf entry = batch.committed
  marks : ∀ mark ∈ s.mark, mark ≤ s.commit
  /-- The stream continues the log or the snapshot. -/
  start : batch.snapshot = .undefined ∧ s.snapshot = none ∧ last log = s.base ∨
    batch.snapshot ≠ .undefined ∧ s.snapshot = some snapshot ∧ Zxid.of batch.snapshot = s.base
  configuration : batch.snapshot ≠ .undefined → AllowsReconfiguration env.config →
    IsReadFrom snapshot batch.configuration

/-- After NEWLEADER, the log has reached the stream's mark, and the batch holds the later entries `buffer`. -/
structure Acknowledging (batch : Batch) (buffer log : Log) (s : Stream) (todo : Log) : Prop where
  holds : Holds batch.entries buffer
  small : buffer.length < 2 ^ 53
  tracks : Tracks s log (buffer ++ todo)
  noSnapshot : batch.snapshot = .undefined
  committed : batch.committed ≤ s.commit
  marked : ∃ mark ∈ s.mark, mark ≤ last log

/-- After its ACK of NEWLEADER, the learner logs each entry at once. -/
structure Logging (phase : V) (disk : Disk) (unsynced : List (Int × Disk)) (s : Stream) (todo : Log) : Prop where
  kind : phase.kind = "AwaitingUptodate" ∧ Zxid.of phase.committedZxid ≤ s.commit ∨
    phase.kind = "Broadcasting" ∧ s.isUpToDate
  tracks : Tracks s disk.log todo
  marked : ∃ mark ∈ s.mark, Reaches disk unsynced mark

/-- The phases of synchronization and broadcast. -/
inductive Syncing (env : Env) (phase : V) (disk : Disk) (unsynced : List (Int × Disk)) (snapshot : Log)
    (up : List Message) (s : Stream) (todo : Log) (late : List Zxid) : Expect → Prop
  | receiving {batch : Batch} {buffer : Log}
    (receiving : Receiving env batch buffer disk.log snapshot up s todo late)
    (shape : phase.kind = "Receiving" ∧ Batch.of phase = batch) :
    Syncing env phase disk unsynced snapshot up s todo late .idle
  | acknowledging {batch : Batch} {buffer : Log}
    (acknowledging : Acknowledging batch buffer disk.log s todo)
    (shape : phase.kind = "Acknowledging" ∧ Batch.of phase = batch) :
    Syncing env phase disk unsynced snapshot up s todo late .last
  | logging (logging : Logging phase disk unsynced s todo) :
    Syncing env phase disk unsynced snapshot up s todo late .entries

/-- The connection is in the promised epoch, and carries the stream `s`. -/
structure Streams (k : Connection) (s : Stream) (accepted : Int) (sentUp receivedDown : Transcripts) (c : Memory) :
    Prop where
  lead : c.lead = none
  offered : offered (receivedDown.on k) = some accepted
  stream : stream (sentUp.on k) (receivedDown.on k) = some s

/-- The facts that hold in all phases of `Syncing`. -/
structure Joined (env : Env) (k : Connection) (s : Stream) (E : Expect) (p : V) (h : Host) (c : Memory) : Prop where
  linked : Linked env k E p h
  streams : Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c
  epoch : p.role.phase.epoch = h.disk.acceptedEpoch

/-- The learner reads the stream `s`. -/
inductive Follows (env : Env) (k : Connection) (s : Stream) (todo : Log) (late : List Zxid) (p : V) (h : Host)
    (c : Memory) : Prop
  | intro {E : Expect} (joined : Joined env k s E p h c)
    (phase : Syncing env p.role.phase h.disk h.unsynced h.snapshot (h.sentUp.on k) s todo late E)

/-- `Follows` in the last two phases. -/
structure Adopted (env : Env) (k : Connection) (s : Stream) (todo : Log) (p : V) (h : Host) (c : Memory) : Prop
  extends Joined env k s .entries p h c, Logging p.role.phase h.disk h.unsynced s todo

/-- `q` is `p` in another phase of the same epoch. -/
@[path_simp] def IsRephased (q p : V) (accepted : Int) : Prop :=
  fields q = fields p ∧ HasSameLeader q p ∧ q.role.phase.epoch = accepted

theorem Joined.move (joined : Joined env k s E p h c) (same : IsRephased q p h.disk.acceptedEpoch := by path) :
    Joined env k s E q h c :=
  ⟨joined.linked.move (same.1 ▸ joined.linked.base) same.2.1, joined.streams, same.2.2⟩

theorem Follows.linked (follows : Follows env k s todo late p h c) : ∃ E, Linked env k E p h :=
  have ⟨joined, _⟩ := follows
  ⟨_, joined.linked⟩

theorem Follows.leaving (follows : Follows env k s todo late p h c) : Leaving env (fields p) (p.get "role") h :=
  follows.linked.elim fun _ => Linked.leaving

theorem Follows.kind (follows : Follows env k s todo late p h c) :
    p.role.phase.kind = "Receiving" ∨ p.role.phase.kind = "Acknowledging" ∨
    p.role.phase.kind = "AwaitingUptodate" ∨ p.role.phase.kind = "Broadcasting" := by
  obtain ⟨_, phase⟩ := follows
  cases phase with
  | receiving _ shape | acknowledging _ shape => path [shape.1]
  | logging logging => path [logging.kind]

theorem Follows.adopted (follows : Follows env k s todo late p h c)
    (kind : p.role.phase.kind = "AwaitingUptodate" ∨ p.role.phase.kind = "Broadcasting") :
    Adopted env k s todo p h c := by
  obtain ⟨joined, phase⟩ := follows
  cases phase with
  | receiving _ shape | acknowledging _ shape => path [kind, shape.1]
  | logging logging => exact ⟨joined, logging⟩

theorem Adopted.follows (adopted : Adopted env k s todo p h c) : Follows env k s todo late p h c :=
  ⟨adopted.toJoined, .logging adopted.toLogging⟩

/-! ## All stages -/

/-- The coupling of a follower or an observer between two steps. -/
inductive Learning (env : Env) (p : V) (h : Host) (c : Memory) : Prop
  | connecting (role : IsLearner p.role) (kind : p.role.phase.kind = "Connecting")
    (base : Base env .idle (fields p) h.disk h.unsynced h.state) (closed : h.uplink = none)
  | discovers {k : Connection} {E : Expect} (discovers : Discovers env k E (h.receivedDown.on k) p h c)
  | follows {k : Connection} {s : Stream} (follows : Follows env k s [] [] p h c)

theorem Learning.role (learning : Learning env p h c) : IsLearner (p.get "role") := by
  cases learning with
  | connecting role => exact role
  | discovers discovers => exact discovers.linked.role
  | follows follows => exact follows.linked.elim fun _ => Linked.role

/-- The proof of `persisted_good` needs this fact about its postcondition. -/
theorem Learning.defined (h c) : ¬Learning env .undefined h c := fun learning => by
  simpa [IsLearner] using learning.role

end Ensemble
