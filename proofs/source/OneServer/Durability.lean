import OneServer.Invariant
/-! The invariant survives when the oldest pending writes become durable. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {v : View} {disk : Disk} {writes queue : List V} {incarnation : Int} {isSyncing : Bool} {n : Nat}

/-- The monitor after `n` more writes have become durable. -/
def sync (m : Monitor) (n : Nat) : Monitor :=
  { m with durable := writeAll m.durable (m.pending.take n), synced := m.synced + n, pending := m.pending.drop n }

theorem Lacks.keeps_promise (lacks : Lacks "AcceptedEpoch" writes) (n) :
    (writeAll disk (writes.take n)).acceptedEpoch = disk.acceptedEpoch ∧ Lacks "AcceptedEpoch" (writes.drop n) := by
  refine ⟨List.foldlRecOn (motive := fun later : Disk => later.acceptedEpoch = disk.acceptedEpoch) _ _ rfl ?_, ?_⟩
  all_goals grind only [Lacks, Disk.write, → List.mem_of_mem_take, → List.mem_of_mem_drop]

theorem Lacks.keeps_epoch (noPromise : Lacks "AcceptedEpoch" writes) (lacks : Lacks "CurrentEpoch" writes) (n) :
    ((writeAll disk (writes.take n)).currentEpoch = disk.currentEpoch ∧
      (writeAll disk (writes.take n)).isSyncing = disk.isSyncing) ∧ Lacks "CurrentEpoch" (writes.drop n) := by
  refine ⟨List.foldlRecOn (motive := fun later : Disk => later.currentEpoch = disk.currentEpoch ∧
    later.isSyncing = disk.isSyncing) _ _ ⟨rfl, rfl⟩ ?_, ?_⟩
  all_goals grind only [Lacks, Disk.write, → List.mem_of_mem_take, → List.mem_of_mem_drop]

theorem Covers.split (covers : Covers disk writes queue) (n) :
    let later := writeAll disk (writes.take n)
    Covers later (writes.drop n) (queue.drop n) ∧ disk.lastZxid ≼ later.lastZxid ∧
      ∀ completion ∈ queue.take n, completion.kind = "Entry" → completion.zxid ≼ later.lastZxid := by
  induction n generalizing disk writes queue with
  | zero => simpa [Before] using covers
  | succ n ih =>
    match writes, queue, covers with
    | [], [], _ => simp [Covers, Before]
    | [], _ :: _, covers | _ :: _, [], covers => simp [Covers] at covers
    | _ :: _, _ :: _, ⟨_, _, rest⟩ =>
      have := ih rest
      simp only [List.take_succ_cons, List.drop_succ_cons, writeAll_cons, List.forall_mem_cons]
      grind only [Before]

theorem AwaitsLast.drop (awaits : AwaitsLast incarnation isSyncing queue) (n) :
    AwaitsLast incarnation isSyncing (queue.drop n) := by
  rcases queue.eq_nil_or_concat with rfl | ⟨earlier, last, rfl⟩
  · simpa
  by_cases some : n ≤ earlier.length
  · rw [List.concat_eq_append, awaitsLast_push] at awaits
    rw [List.concat_eq_append, List.drop_append_of_le_length some, awaitsLast_push]
    exact ⟨fun _ member => awaits.1 _ (List.mem_of_mem_drop member), awaits.2⟩
  · rw [List.drop_eq_nil_of_le (by simp; omega)]
    simp [AwaitsLast, IsIdle]

/-- The invariant holds when the queue loses the completions of the durable writes. -/
theorem Invariant.sync (invariant : Invariant m v) (_ : n ≤ m.pending.length) :
    Invariant (sync m n) { v with pending := Sequence.drop n v.pending } := by
  have holds := Holds.drop invariant.queueIsSequence n
  have written : writeAll (writeAll m.durable (m.pending.take n)) (m.pending.drop n) = m.written := by
    rw [← writeAll_append, List.take_append_drop, written_eq]
  have promise (phase) := (invariant.promiseIsDurable phase).2.keeps_promise (disk := m.durable) n
  have epoch (phase) := Lacks.keeps_epoch (disk := m.durable) (invariant.promiseIsDurable (.inr (.inr phase))).2
    (invariant.epochIsDurable phase).2.2 n
  have covers (phase trusted) := ((invariant.awaitsProposals phase).2 trusted).split n
  constructor <;> simp only [OneServer.sync, written, written_eq, holds.toArray, Int.toNat_natCast]
  case queueIsSequence => exact isSequence_of_holds holds
  case queueMatchesWrites =>
    have ⟨_, _, past⟩ := invariant.queueMatchesWrites
    exact ⟨by simp; omega, by simp; omega, fun _ member => past _ (List.mem_of_mem_drop member)⟩
  case awaitsNoWrite => exact fun phase _ member => invariant.awaitsNoWrite phase _ (List.mem_of_mem_drop member)
  case awaitsLastWrite => exact fun phase => (invariant.awaitsLastWrite phase).drop n
  case promiseIsDurable => exact fun phase => by simp only [promise phase, invariant.promiseIsDurable phase, and_self]
  case historyIsDurable => exact fun phase _ member => invariant.historyIsDurable phase _ (List.mem_of_mem_drop member)
  case epochIsDurable => exact fun phase => by simp only [epoch phase, invariant.epochIsDurable phase, and_self]
  case awaitsProposals => exact fun phase => ⟨fun _ member => (invariant.awaitsProposals phase).1 _
    (List.mem_of_mem_drop member), fun trusted => (covers phase trusted).1⟩
  case ownAckIsDurable =>
    intro leads phase plausible
    grind only [Before, invariant.ownAckIsDurable leads phase plausible, (covers phase (.inr plausible)).2.1]
  all_goals cases invariant; with_reducible assumption

/-- The live completions of the writes that have become durable. -/
def completed (v : View) (n : Nat) : List V :=
  ((Sequence.toArray v.pending).take n).filter (Peer.isFromIncarnation v.incarnation)

theorem mem_completed {completion} : completion ∈ completed v n ↔
    completion ∈ (Sequence.toArray v.pending).take n ∧ IsLive v.incarnation completion := by
  simp [completed, Peer.isFromIncarnation]

/-- While a server waits for its last write, only that write completes, and no write is pending afterwards. -/
theorem Invariant.completes_last (invariant : Invariant m v) (phase : IsStoring v.phase) :
    (completed v n).length ≤ 1 ∧ ∀ completion ∈ completed v n, m.pending.length ≤ n ∧ completion.kind ≠ "Entry" ∧
      (completion.kind = "EpochStored" ↔ (writeAll m.durable m.pending).isSyncing = false) := by
  have awaits := invariant.awaitsLastWrite phase
  rw [← invariant.queueMatchesWrites.2.1, completed]
  rcases (Sequence.toArray v.pending).eq_nil_or_concat with empty | ⟨earlier, last, split⟩
  · simp [empty]
  rw [split, List.concat_eq_append] at awaits ⊢
  rw [awaitsLast_push] at awaits
  have idle : (earlier.take n).filter (Peer.isFromIncarnation v.incarnation) = [] :=
    List.filter_eq_nil_iff.2 fun _ member => by
      simpa [Peer.isFromIncarnation] using awaits.1 _ (List.mem_of_mem_take member)
  rw [List.take_append, List.filter_append, idle]
  cases _ : n - earlier.length
  · simp
  refine ⟨by simpa using List.length_filter_le _ [last], fun completion member => ?_⟩
  obtain ⟨rfl, live⟩ : completion = last ∧ IsLive v.incarnation completion := by
    simpa [Peer.isFromIncarnation] using member
  exact ⟨by simp; omega, awaits.2 live⟩

/-- The server is a leader or a learner. -/
@[simp] abbrev IsActive (role : String) := role = "Leading" ∨ role = "Following" ∨ role = "Observing"

/-- In the other phases of a leader or a learner, only durable proposals of the adopted epoch complete. -/
theorem Invariant.completes_proposals {completion} (invariant : Invariant m v) (member : completion ∈ completed v n)
    (active : IsActive v.role) (phase : ¬IsStoring v.phase) :
    IsAdopted v.phase ∧ completion.kind = "Entry" ∧ completion.zxid.epoch = v.acceptedEpoch ∧
      (v.role ≠ "Leading" ∨ m.isPlausible → completion.zxid ≼ (OneServer.sync m n).durable.lastZxid) := by
  have ⟨done, live⟩ := mem_completed.1 member
  have busy (phase) := invariant.awaitsNoWrite phase _ (List.mem_of_mem_take done) live
  have adopted : IsAdopted v.phase := by grind only [invariant.phaseFitsRole]
  have ⟨proposals, covers⟩ := invariant.awaitsProposals adopted
  have ⟨entry, epoch⟩ := proposals _ (List.mem_of_mem_take done) live
  exact ⟨adopted, entry, epoch, fun trusted => ((covers trusted).split n).2.2 _ done entry⟩

end Source.OneServer
