import OneServer.Logs
/-!
# The invariant that links a server's state to the monitor

`peer.pending` holds one completion per pending write. A completion is *live* if the server will act on it. The phase
determines which completions can be live, and what the disk holds.
-/

fields% lastProposed pending snapshot
fields% incarnation nextToken reported via V.int

namespace Source.OneServer
open Core
variable {m : Monitor} {disk : Disk} {write completion learner : V} {writes queue learners : List V}
  {incarnation epoch : Int} {kind : String} {isSyncing : Bool}

/-! ## Pending writes and their completions -/

@[simp] def IsLive (incarnation : Int) (completion : V) : Prop :=
  completion.kind ≠ "Nothing" ∧ completion.incarnation = incarnation

/-- No completion belongs to a future incarnation. -/
def IsPast (incarnation : Int) (queue : List V) : Prop :=
  ∀ completion ∈ queue, completion.kind ≠ "Nothing" → completion.incarnation ≤ incarnation

/-- No completion is live. -/
def IsIdle (incarnation : Int) (queue : List V) : Prop := ∀ completion ∈ queue, ¬IsLive incarnation completion

/-- Only the last completion can be live. It continues the phase, and says whether the write was CurrentEpoch. -/
def AwaitsLast (incarnation : Int) (isSyncing : Bool) (queue : List V) : Prop :=
  IsIdle incarnation queue.dropLast ∧ ∀ last ∈ queue.getLast?, IsLive incarnation last →
    last.kind ≠ "Entry" ∧ (last.kind = "EpochStored" ↔ isSyncing = false)

/-- Every live completion acknowledges a proposal of the epoch. -/
def AwaitsProposals (incarnation epoch : Int) (queue : List V) : Prop :=
  ∀ completion ∈ queue, IsLive incarnation completion → completion.kind = "Entry" ∧ completion.zxid.epoch = epoch

/-- No write shortens the log, and each write reaches the zxid that its completion acknowledges. -/
def Covers (disk : Disk) : List V → List V → Prop
  | write :: writes, completion :: queue =>
    disk.lastZxid ≼ (disk.write write).lastZxid ∧
    (completion.kind = "Entry" → completion.zxid ≼ (disk.write write).lastZxid) ∧ Covers (disk.write write) writes queue
  | writes, queue => writes = [] ∧ queue = []

def Lacks (kind : String) (writes : List V) : Prop := ∀ write ∈ writes, write.kind ≠ kind
def OnlyTruncates (writes : List V) : Prop := ∀ write ∈ writes, write.kind = "Truncate"

/-! A new write goes to the end of both lists. -/

@[simp] theorem isPast_push : IsPast incarnation (queue ++ [completion]) ↔
    IsPast incarnation queue ∧ (completion.kind ≠ "Nothing" → completion.incarnation ≤ incarnation) := by
  simp only [IsPast, List.forall_mem_append, List.forall_mem_singleton]

@[simp] theorem isIdle_push :
    IsIdle incarnation (queue ++ [completion]) ↔ IsIdle incarnation queue ∧ ¬IsLive incarnation completion := by
  simp only [IsIdle, List.forall_mem_append, List.forall_mem_singleton]

@[simp] theorem awaitsLast_push : AwaitsLast incarnation isSyncing (queue ++ [completion]) ↔
    IsIdle incarnation queue ∧ (IsLive incarnation completion →
      completion.kind ≠ "Entry" ∧ (completion.kind = "EpochStored" ↔ isSyncing = false)) := by
  simp [AwaitsLast]

@[simp] theorem awaitsProposals_push : AwaitsProposals incarnation epoch (queue ++ [completion]) ↔
    AwaitsProposals incarnation epoch queue ∧
      (IsLive incarnation completion → completion.kind = "Entry" ∧ completion.zxid.epoch = epoch) := by
  simp only [AwaitsProposals, List.forall_mem_append, List.forall_mem_singleton]

@[simp] theorem covers_push : Covers disk (writes ++ [write]) (queue ++ [completion]) ↔
    Covers disk writes queue ∧ (writeAll disk writes).lastZxid ≼ ((writeAll disk writes).write write).lastZxid ∧
      (completion.kind = "Entry" → completion.zxid ≼ ((writeAll disk writes).write write).lastZxid) := by
  induction writes generalizing disk queue <;> cases queue <;> simp [Covers, and_assoc, *]

@[simp] theorem lacks_push : Lacks kind (writes ++ [write]) ↔ Lacks kind writes ∧ write.kind ≠ kind := by
  simp only [Lacks, List.forall_mem_append, List.forall_mem_singleton]

@[simp] theorem onlyTruncates_push :
    OnlyTruncates (writes ++ [write]) ↔ OnlyTruncates writes ∧ write.kind = "Truncate" := by
  simp only [OnlyTruncates, List.forall_mem_append, List.forall_mem_singleton]

/-! Empty lists satisfy every condition, and a new incarnation has no live completions. -/

@[grind .] theorem isIdle_nil (_ : queue.length = 0) : IsIdle incarnation queue := by simp_all [IsIdle]
@[grind .] theorem lacks_nil (_ : writes = []) : Lacks kind writes := by simp_all [Lacks]
@[grind .] theorem onlyTruncates_nil (_ : writes = []) : OnlyTruncates writes := by simp_all [OnlyTruncates]

@[grind .] theorem covers_nil (_ : writes = []) (_ : queue.length = 0) : Covers disk writes queue := by
  simp_all [Covers]

@[grind .] theorem awaitsProposals_nil (_ : queue.length = 0) : AwaitsProposals incarnation epoch queue := by
  simp_all [AwaitsProposals]

theorem OnlyTruncates.member (only : OnlyTruncates writes) : write ∈ writes → write.kind = "Truncate" := only _
grind_pattern OnlyTruncates.member => OnlyTruncates writes, write ∈ writes

theorem IsPast.renew {next} (past : IsPast incarnation queue) (_ : incarnation < next) :
    IsPast next queue ∧ IsIdle next queue := by
  grind [IsPast, IsIdle, IsLive]
grind_pattern IsPast.renew => IsPast incarnation queue, IsPast next queue
grind_pattern IsPast.renew => IsPast incarnation queue, IsIdle next queue

/-! ## The leader's learners -/

/-- The leader has not started to synchronize the learner. -/
@[simp] def IsWaiting (learner : V) : Prop :=
  learner.stage.kind ∉ ["Synchronizing", "Synced", "Fenced"] ∧ learner.stage.get "logSearchEnd" = .undefined

def AreWaiting (learners : List V) : Prop := ∀ learner ∈ learners, IsWaiting learner

@[simp] theorem areWaiting_nil : AreWaiting [] := nofun

@[simp] theorem areWaiting_ite {c} [Decidable c] {others} :
    AreWaiting (ite c learners others) ↔ ite c (AreWaiting learners) (AreWaiting others) := by split <;> rfl

@[simp] theorem areWaiting_push : AreWaiting (learners ++ [learner]) ↔ AreWaiting learners ∧ IsWaiting learner := by
  simp only [AreWaiting, List.forall_mem_append, List.forall_mem_singleton]

theorem AreWaiting.replace {index} (all : AreWaiting learners) (new : IsWaiting learner) :
    AreWaiting (Js.with learners index learner) :=
  fun _ member => (List.mem_or_eq_of_mem_set member).elim (all _) (· ▸ new)
grind_pattern AreWaiting.replace => Js.with learners index learner

@[grind .] theorem AreWaiting.filter {test} (all : AreWaiting learners) : AreWaiting (learners.filter test) :=
  fun _ member => all _ (List.mem_filter.1 member).1

theorem AreWaiting.member (all : AreWaiting learners) : learner ∈ learners → IsWaiting learner := all _
grind_pattern AreWaiting.member => AreWaiting learners, learner ∈ learners

theorem AreWaiting.find {test} (all : AreWaiting learners) : IsWaiting (Js.find learners test) := by
  unfold Js.find
  cases found : learners.find? test
  · simp
  · exact all _ (List.mem_of_find?_eq_some found)
grind_pattern AreWaiting.find => Js.find learners test

/-! ## The invariant -/

/-- The server has not yet promised an epoch in this role. -/
@[simp] abbrev IsEarly (phase : String) :=
  phase = "Connecting" ∨ phase = "AwaitingLeaderInfo" ∨ phase = "CollectingEpochs"

/-- The server waits for its last write. -/
@[simp] abbrev IsStoring (phase : String) :=
  phase = "StoringAcceptedEpoch" ∨ phase = "StoringCurrentEpoch" ∨ phase = "Acknowledging"

/-- The promise is durable, and the server waits for messages before it adopts the epoch. -/
@[simp] abbrev IsPromised (phase : String) :=
  phase = "CollectingAckEpochs" ∨ phase = "AwaitingSync" ∨ phase = "Receiving"

/-- The adoption of the epoch is durable. -/
@[simp] abbrev IsAdopted (phase : String) :=
  phase = "CollectingAcks" ∨ phase = "AwaitingUptodate" ∨ phase = "Broadcasting"

/-- The parts of a state that the invariant reads. Most handlers change none of them. -/
structure View where
  (role phase : String)
  (acceptedEpoch currentEpoch phaseEpoch reported incarnation nextToken : Int)
  (history pending ownAck lastProposed buffer snapshot commitPoint : V)
  areLearnersWaiting : Prop

@[simp] def view (peer : V) : View where
  role := peer.role.kind
  phase := peer.role.phase.kind
  acceptedEpoch := peer.acceptedEpoch
  currentEpoch := peer.currentEpoch
  phaseEpoch := peer.role.phase.epoch
  reported := peer.role.phase.reported
  incarnation := peer.incarnation
  nextToken := peer.nextToken
  history := peer.history
  pending := peer.pending
  ownAck := peer.role.ownAck
  lastProposed := peer.role.phase.lastProposed
  buffer := peer.role.phase.batch.entries
  snapshot := peer.role.phase.batch.snapshot
  commitPoint := peer.role.phase.batch.committedZxid
  areLearnersWaiting := AreWaiting peer.role.learners

local notation "written(" m ")" => writeAll (Monitor.durable m) (Monitor.pending m)
local notation "queue(" v ")" => Sequence.toArray (View.pending v)

/-- The invariant holds between two steps, and between the handlers that `andThen` and `forEach` join. -/
structure Invariant (m : Monitor) (v : View) : Prop where
  -- In every role.
  epochsAreWritten : v.acceptedEpoch = written(m).acceptedEpoch ∧ v.currentEpoch = written(m).currentEpoch
  historyIsWritten : IsLog v.history ∧ Same (History.lastZxid v.history) written(m).lastZxid
  historyIsSorted : m.isPlausible → IsSorted v.history ∧ History.committedZxid v.history = m.delivered ∧
    (History.lastZxid v.history).epoch ≤ v.acceptedEpoch
  queueIsSequence : IsSequence v.pending
  queueMatchesWrites : v.nextToken = m.synced + m.pending.length + 1 ∧ queue(v).length = m.pending.length ∧
    IsPast v.incarnation queue(v)
  phaseFitsRole :
    if v.role = "Leading" then
      v.phase = "CollectingEpochs" ∨ v.phase = "StoringAcceptedEpoch" ∨ v.phase = "CollectingAckEpochs" ∨
      v.phase = "StoringCurrentEpoch" ∨ v.phase = "CollectingAcks" ∨ v.phase = "Broadcasting"
    else if v.role = "Following" ∨ v.role = "Observing" then
      v.phase = "Connecting" ∨ v.phase = "AwaitingLeaderInfo" ∨ v.phase = "StoringAcceptedEpoch" ∨
      v.phase = "AwaitingSync" ∨ v.phase = "Receiving" ∨ v.phase = "Acknowledging" ∨ v.phase = "AwaitingUptodate" ∨
      v.phase = "Broadcasting"
    else v.phase = ""
  -- By phase.
  phaseHasPromisedEpoch : IsStoring v.phase ∨ IsPromised v.phase ∨ IsAdopted v.phase →
    v.phaseEpoch = v.acceptedEpoch ∧ (written(m).isSyncing = false → v.currentEpoch = v.acceptedEpoch)
  awaitsNoWrite : IsEarly v.phase ∨ IsPromised v.phase → IsIdle v.incarnation queue(v)
  awaitsLastWrite : IsStoring v.phase → AwaitsLast v.incarnation written(m).isSyncing queue(v)
  promiseIsWritten : v.phase = "StoringAcceptedEpoch" ∨ IsPromised v.phase → written(m).isSyncing = true
  promiseIsDurable : IsPromised v.phase ∨ v.phase = "StoringCurrentEpoch" ∨ IsAdopted v.phase →
    m.durable.acceptedEpoch = v.acceptedEpoch ∧ Lacks "AcceptedEpoch" m.pending
  historyIsDurable : IsPromised v.phase → OnlyTruncates m.pending
  epochIsWritten : v.phase = "StoringCurrentEpoch" ∨ IsAdopted v.phase → written(m).isSyncing = false
  epochIsDurable : IsAdopted v.phase →
    m.durable.currentEpoch = v.acceptedEpoch ∧ m.durable.isSyncing = false ∧ Lacks "CurrentEpoch" m.pending
  awaitsProposals : IsAdopted v.phase → AwaitsProposals v.incarnation v.acceptedEpoch queue(v) ∧
    (v.role ≠ "Leading" ∨ m.isPlausible → Covers m.durable m.pending queue(v))
  -- At a learner. REPEATED_PROMISE is -1, and NO_EPOCH is 0.
  promiseIsNew : v.role ≠ "Leading" → v.phase = "StoringAcceptedEpoch" → v.reported ≠ -1 → m.isPromiseNew
  reportIsTruthful : v.role ≠ "Leading" → v.phase = "StoringAcceptedEpoch" →
    v.reported = v.currentEpoch ∨ v.reported = -1 ∨ v.reported = 0
  batchIsTyped : v.phase = "Receiving" ∨ v.phase = "Acknowledging" → IsBatch v.buffer
  batchIsSorted : v.phase = "Receiving" →
    let start := if v.snapshot = .undefined then History.lastZxid v.history else v.snapshot
    Extends start (Sequence.toArray v.buffer) ∧ HasPoint start v.buffer v.commitPoint ∧
      (m.isPlausible → (endOf start (Sequence.toArray v.buffer)).epoch ≤ v.acceptedEpoch)
  batchIsWritten : m.commitPoint ≠ .undefined →
    v.phase ≠ "StoringAcceptedEpoch" ∧ v.phase ≠ "CollectingAckEpochs" ∧ v.phase ≠ "AwaitingSync" ∧
    (v.phase = "Receiving" → m.commitPoint ≼ v.commitPoint) ∧
    (v.phase = "Acknowledging" → m.commitPoint ≼ History.lastZxid v.history)
  -- At the leader.
  learnersWait : v.role = "Leading" → ¬IsAdopted v.phase → v.areLearnersWaiting
  epochIsFresh : v.role = "Leading" → IsStoring v.phase ∨ IsPromised v.phase ∨ v.phase = "CollectingAcks" →
    m.isPlausible → (History.lastZxid v.history).epoch < v.acceptedEpoch
  proposalsAreFresh : v.role = "Leading" → v.phase = "Broadcasting" →
    v.lastProposed.epoch = v.acceptedEpoch ∧ (m.isPlausible → History.lastZxid v.history ≼ v.lastProposed)
  ownAckIsDurable : v.role = "Leading" → IsAdopted v.phase → m.isPlausible → v.ownAck ≼ m.durable.lastZxid

/-- A handler may pass values from an earlier state to a later handler. This is what remains known about them. -/
theorem Invariant.earlier {v : View} (invariant : Invariant m v) :
    (IsStoring v.phase ∨ IsPromised v.phase ∨ IsAdopted v.phase → v.phaseEpoch = v.acceptedEpoch) ∧
    (v.phase = "Acknowledging" → IsBatch v.buffer) ∧ (v.role = "Leading" → ¬IsAdopted v.phase → v.areLearnersWaiting) :=
  ⟨fun phase => (invariant.phaseHasPromisedEpoch phase).1, fun phase => invariant.batchIsTyped (.inr phase),
    invariant.learnersWait⟩
grind_pattern Invariant.earlier => Invariant m v

end Source.OneServer
