import OneServer.Effects
import OneServer.Histories
/-!
# What the operations on a history and on a sync batch preserve

Forged messages can leave a history unsorted, so sortedness is a separate condition. The lemmas about histories hold for
any result of the binary search that is in range. `grind` applies a lemma when it meets its `grind_pattern`.
-/

namespace Source.OneServer
open Core
variable {s history entry start zxid : V} {l done todo : List V} {count window : Int}

/-! ## Sequences of entries -/

/-- The chunks of the sequence are well formed. -/
def IsSequence (s : V) : Prop := Holds s (Sequence.toArray s)

theorem isSequence_of_holds (holds : Holds s l) : IsSequence s := by rwa [IsSequence, holds.toArray]

@[simp] theorem IsSequence.append (valid : IsSequence s) :
    IsSequence (Sequence.append entry s) ∧ Sequence.toArray (Sequence.append entry s) = Sequence.toArray s ++ [entry] :=
  ⟨isSequence_of_holds (Holds.append valid _), (Holds.append valid _).toArray⟩

def HaveZxids (entries : List V) : Prop := ∀ entry ∈ entries, entry.zxid ≠ .undefined

/-- The zxid that precedes an index, as history.ts and learner/batch.ts compute it. -/
theorem zxid_at (holds : Holds s l) (typed : HaveZxids l) {k : Nat} (within : k ≤ l.length) :
    Js.orElse (Sequence.at' s (k - 1)).zxid start = endOf start (l.take k) := by
  rw [holds.at]
  cases k with
  | zero => simp [Js.index]
  | succ k =>
    have defined := typed l[k] (List.getElem_mem _)
    rw [index_eq (by omega), List.take_succ_eq_append_getElem within, endOf_append]
    simp_all [List.getElem?_eq_getElem within]

theorem zxid_last (holds : Holds s l) (typed : HaveZxids l) :
    Js.orElse (Sequence.last s).zxid start = endOf start l := by
  simpa only [Sequence.last, holds.length, List.take_length] using zxid_at holds typed (Nat.le_refl _)

/-- The binary search stays in range, even if the sequence is unsorted or has more than 2³¹ elements. -/
theorem lowerBound_in_range (holds : Holds s l) (p : V → Bool) :
    0 ≤ Sequence.lowerBound s p ∧ Sequence.lowerBound s p ≤ l.length := by
  unfold Sequence.lowerBound
  refine fix_induction (fun search : Int → Int → Int => ∀ low high : Int, 0 ≤ low ∧ low ≤ l.length ∧ high ≤ l.length →
    0 ≤ search low high ∧ search low high ≤ l.length) ?_ (fun search ih low high _ => ?_) 0 (s.get "length").int ?_
  case refine_1 => omega
  case refine_3 => simp [holds.length]
  simp only [decide_eq_true_eq]
  split
  · omega
  split <;> apply ih <;> simp [Js.shiftRight] <;> omega

/-! ## Sync batches -/

/-- The buffer of a sync batch is a sequence of entries. -/
def IsBatch (s : V) : Prop := IsSequence s ∧ HaveZxids (Sequence.toArray s)

@[simp] theorem empty_batch : IsBatch Sequence.empty ∧ Sequence.toArray Sequence.empty = [] :=
  ⟨⟨isSequence_of_holds holds_empty, by simp [HaveZxids, holds_empty.toArray]⟩, holds_empty.toArray⟩

theorem IsBatch.member (batch : IsBatch s) (member : entry ∈ Sequence.toArray s) : entry.zxid ≠ .undefined :=
  batch.2 _ member
grind_pattern IsBatch.member => entry ∈ Sequence.toArray s

theorem IsBatch.append (batch : IsBatch s) (typed : entry.zxid ≠ .undefined) : IsBatch (Sequence.append entry s) := by
  simp_all [IsBatch, HaveZxids, or_imp]
grind_pattern IsBatch.append => Sequence.append entry s

theorem IsBatch.append_sorted (batch : IsBatch s) :
    endOf start (Sequence.toArray (Sequence.append entry s)) = entry.zxid ∧
    (Extends start (Sequence.toArray (Sequence.append entry s)) ↔ Extends start (Sequence.toArray s) ∧
      (if (Sequence.last s).zxid = .undefined then start else (Sequence.last s).zxid) ≺ entry.zxid) := by
  simp [batch.1, extends_append, Extends, ← zxid_last batch.1 batch.2]
grind_pattern IsBatch.append_sorted => endOf start (Sequence.toArray (Sequence.append entry s))
grind_pattern IsBatch.append_sorted => Extends start (Sequence.toArray (Sequence.append entry s))

theorem IsBatch.drop (batch : IsBatch s) : IsBatch (Sequence.drop count s) :=
  have holds := Holds.drop batch.1 count
  ⟨isSequence_of_holds holds, holds.toArray ▸ fun _ member => batch.2 _ (List.mem_of_mem_drop member)⟩
grind_pattern IsBatch.drop => Sequence.drop count s

theorem IsBatch.prefix (batch : IsBatch s) :
    let part := Sequence.slice s (.number 0) (.number count)
    HaveZxids part ∧ (Extends start (Sequence.toArray s) →
      Extends start part ∧ endOf start part ≼ endOf start (Sequence.toArray s)) := by
  simp only [Holds.slice batch.1, Int.toNat_zero, List.drop_zero]
  refine ⟨fun _ member => batch.2 _ (List.mem_of_mem_take member), fun sorted => ?_⟩
  rw [← (Sequence.toArray s).take_append_drop count.toNat, extends_append] at sorted
  exact ⟨sorted.1, by simpa only [← endOf_append, List.take_append_drop] using sorted.2.before_end.1⟩

theorem IsBatch.prefix_typed (batch : IsBatch s) : HaveZxids (Sequence.slice s (.number 0) (.number count)) :=
  (batch.prefix (start := s)).1
grind_pattern IsBatch.prefix_typed => Sequence.slice s (.number 0) (.number count)
grind_pattern IsBatch.prefix => Sequence.slice s (.number 0) (.number count), Extends start (Sequence.toArray s)

grind_pattern endOf_same => endOf a l, endOf b l

/-! ## The commit point of a sync batch -/

/-- The zxid is the start of the batch, or that of an entry. The batch is small enough for the binary search. -/
def HasPoint (start s zxid : V) : Prop :=
  s.length < 2 ^ 31 ∧ (zxid = start ∨ ∃ entry ∈ Sequence.toArray s, Same zxid entry.zxid)

theorem hasPoint_empty (same : zxid = start) : HasPoint start Sequence.empty zxid :=
  ⟨by simp [holds_empty.length], .inl same⟩
grind_pattern hasPoint_empty => HasPoint start Sequence.empty zxid

theorem HasPoint.append (batch : IsBatch s) (point : HasPoint start s zxid) (room : (s.get "length").int + 1 < 2 ^ 31) :
    HasPoint start (Sequence.append entry s) zxid := by
  have longer := Holds.append batch.1 entry
  refine ⟨?_, point.2.imp_right fun ⟨found, member, same⟩ => ⟨found, by simp [longer.toArray, member], same⟩⟩
  simpa [longer.length, Holds.length batch.1] using room
grind_pattern HasPoint.append => HasPoint start (Sequence.append entry s) zxid

theorem HasPoint.commit {old index} (batch : IsBatch s) (point : HasPoint start s old)
    (found : Sequence.at' s index ≠ .undefined) (same : Same zxid ((Sequence.at' s index).get "zxid")) :
    HasPoint start s zxid := by
  rw [Holds.at batch.1] at found same
  exact ⟨point.1, .inr ⟨_, (index_mem ..).resolve_left found, same⟩⟩
grind_pattern HasPoint.commit => HasPoint start s old, HasPoint start s zxid, Sequence.at' s index

/-- The part of the batch that a learner writes at NEWLEADER reaches the commit point. -/
theorem HasPoint.written {buffer : V} (batch : IsBatch s) (point : HasPoint start s zxid)
    (sorted : Extends start (Sequence.toArray s)) (entries : buffer.get "entries" = s) :
    let part := Sequence.slice s (.number 0) (.number (History.indexAfter buffer zxid))
    zxid ≼ endOf start part ∧ (part = [] → zxid ≼ start) := by
  have window : Window buffer (Sequence.toArray s) := ⟨entries ▸ batch.1, sorted.ascending.1,
    by have := point.1; simp only [V.length, Holds.length batch.1] at this; omega, fun member => batch.2 _ member rfl⟩
  have extended := (batch.prefix (count := History.indexAfter buffer zxid)).2 sorted |>.1
  intro part
  suffices reaches : zxid ≼ endOf start part from ⟨reaches, fun empty => by rwa [empty] at reaches⟩
  obtain rfl | ⟨entry, member, same⟩ := point.2
  · exact extended.before_end.1
  have written : entry ∈ part := by
    simp only [part, Holds.slice batch.1, window.indexAfter, Int.toNat_natCast, window.ascending.take]
    exact mem_upTo.2 ⟨member, by grind only [Before, Same]⟩
  have last : entry.zxid ≼ endOf start part := (extended.ascending.2 entry written).2
  grind only [Before, Same]
grind_pattern HasPoint.written => HasPoint start s zxid, History.indexAfter buffer zxid

/-! ## Histories -/

/-- The history has delivered the entries `done`, and `todo` follows them. -/
structure Splits (history : V) (done todo : List V) : Prop where
  holds : Holds history.entries (done ++ todo)
  typed : HaveZxids (done ++ todo)
  delivered : history.delivered = done.length

/-- The history is well formed, but not necessarily sorted. -/
def IsLog (history : V) : Prop := ∃ done todo, Splits history done todo

def IsSorted (history : V) : Prop := Extends history.base (Sequence.toArray history.entries)

theorem Splits.zxidBefore (splits : Splits history done todo) {k : Nat} (within : k ≤ (done ++ todo).length) :
    History.zxidBefore history k = endOf history.base ((done ++ todo).take k) :=
  zxid_at splits.holds splits.typed within

/-- Everything that the invariant reads of a history, in terms of its two lists. -/
theorem Splits.summary (splits : Splits history done todo) :
    IsLog history ∧ History.lastZxid history = endOf history.base (done ++ todo) ∧
    History.committedZxid history = endOf history.base done ∧
    (IsSorted history ↔ Extends history.base (done ++ todo)) := by
  refine ⟨⟨_, _, splits⟩, zxid_last splits.holds splits.typed, ?_, by rw [IsSorted, splits.holds.toArray]⟩
  have before := splits.zxidBefore (k := done.length) (by simp)
  rwa [← splits.delivered, List.take_left] at before

theorem fromBase_log : IsLog (History.fromBase zxid) ∧ History.lastZxid (History.fromBase zxid) = zxid ∧
    History.committedZxid (History.fromBase zxid) = zxid ∧ IsSorted (History.fromBase zxid) := by
  have new : Splits (History.fromBase zxid) [] [] := by constructor <;> simp [History.fromBase, holds_empty, HaveZxids]
  simp only [new.summary]
  simp [History.fromBase]
grind_pattern fromBase_log => History.fromBase zxid

theorem IsLog.appendAll (log : IsLog history) (typed : HaveZxids l) :
    let longer := History.appendAll history l
    IsLog longer ∧ History.lastZxid longer = endOf (History.lastZxid history) l ∧
    History.committedZxid longer = History.committedZxid history ∧
    (IsSorted longer ↔ IsSorted history ∧ Extends (History.lastZxid history) l) := by
  obtain ⟨done, todo, old⟩ := log
  have new : Splits (History.appendAll history l) done (todo ++ l) := by
    have ⟨holds, _, _⟩ := old
    have longer := holds.appendAll l
    unfold History.appendAll
    split <;> constructor <;> simp_all [HaveZxids, or_imp]
  simp only [new.summary, old.summary]
  simp [History.appendAll, extends_append, and_assoc]
grind_pattern IsLog.appendAll => History.appendAll history l

theorem IsLog.append (log : IsLog history) (typed : entry.zxid ≠ .undefined) :
    let longer := History.append history entry
    IsLog longer ∧ History.lastZxid longer = entry.zxid ∧ History.committedZxid longer = History.committedZxid history ∧
    (IsSorted longer ↔ IsSorted history ∧ History.lastZxid history ≺ entry.zxid) := by
  obtain ⟨done, todo, old⟩ := log
  have new : Splits (History.append history entry) done (todo ++ [entry]) := by
    have ⟨holds, _, _⟩ := old
    have longer := holds.append entry
    constructor <;> simp_all [History.append, HaveZxids, or_imp]
  simp only [new.summary, old.summary]
  simp [History.append, extends_append, Extends, and_assoc]
grind_pattern IsLog.append => History.append history entry

theorem Splits.truncate (old : Splits history done todo) {k : Nat} (found : History.indexAfter history zxid = k) :
    Splits (History.truncate history zxid) (done.take k) (todo.take (k - done.length)) where
  holds := by simpa [History.truncate, found, List.take_append] using old.holds.take k
  typed := fun _ member => old.typed _ (List.mem_of_mem_take (List.take_append ▸ member))
  delivered := by have := old.delivered; simp_all [History.truncate]; omega

theorem IsLog.truncate (log : IsLog history) (contains : History.contains history zxid) :
    let shorter := History.truncate history zxid
    IsLog shorter ∧ Same (History.lastZxid shorter) zxid ∧
    (IsSorted history → IsSorted shorter ∧ zxid ≼ History.lastZxid history ∧
      (History.committedZxid history ≼ zxid → History.committedZxid shorter = History.committedZxid history)) := by
  obtain ⟨done, todo, old⟩ := log
  have range : 0 ≤ History.indexAfter history zxid ∧ History.indexAfter history zxid ≤ (done ++ todo).length := by
    unfold History.indexAfter
    exact lowerBound_in_range old.holds _
  obtain ⟨k, found⟩ := Int.eq_ofNat_of_zero_le range.1
  rw [History.contains, equals_iff, found, old.zxidBefore (by omega)] at contains
  have base : (History.truncate history zxid).base = history.base := by simp [History.truncate]
  simp only [(old.truncate found).summary, old.summary, base, ← List.take_append, true_and]
  refine ⟨⟨contains.1.symm, contains.2.symm⟩, fun sorted => ?_⟩
  have cut {l} (sorted : Extends history.base l) := extends_append.1 ((l.take_append_drop k).symm ▸ sorted)
  have last := (cut sorted).2.before_end.1
  have committed := (cut (extends_append.1 sorted).1).2.before_end.2
  simp only [← endOf_append, List.take_append_drop] at last committed
  refine ⟨(cut sorted).1, by grind only [Before, Same], fun kept => ?_⟩
  by_cases all : done.length ≤ k
  · rw [List.take_of_length_le all]
  · rw [List.take_append_of_le_length (by omega)] at contains
    have := committed (by simp; omega)
    grind only [Before, Same]
grind_pattern IsLog.truncate => History.truncate history zxid

/-- Delivery moves a prefix of the undelivered entries, and evicts only delivered entries. -/
theorem Splits.deliver (old : Splits history done (l ++ todo)) (_ : 0 ≤ window) :
    let next := History.deliver history l.length window
    IsLog next ∧ History.lastZxid next = History.lastZxid history ∧
    History.committedZxid next = endOf (History.committedZxid history) l ∧ (IsSorted history → IsSorted next) := by
  have ⟨holds, typed, delivered⟩ := old
  rw [← List.append_assoc] at holds typed
  have size : (done ++ l).length = done.length + l.length := List.length_append
  obtain ⟨k, surplus⟩ : ∃ k : Nat, k = (history.delivered + l.length - window).toNat := ⟨_, rfl⟩
  have before := old.zxidBefore (k := k) (by simp; omega)
  rw [← List.append_assoc, List.take_append_of_le_length (by omega)] at before
  have shorter := holds.drop k
  rw [Int.toNat_natCast, List.drop_append_of_le_length (by omega)] at shorter
  have ⟨new, base⟩ : Splits (History.deliver history l.length window) ((done ++ l).drop k) todo ∧
      (History.deliver history l.length window).base = endOf history.base ((done ++ l).take k) := by
    simp only [History.deliver, decide_eq_true_eq, V.delivered] at delivered surplus ⊢
    split
    · obtain rfl : k = 0 := by omega
      exact ⟨⟨by simpa using holds, typed, by simp [delivered]⟩, by simp⟩
    · rw [show (history.get "delivered").int + l.length - window = k by omega]
      exact ⟨⟨by simpa using shorter, by grind only [HaveZxids, List.mem_append, → List.mem_of_mem_drop],
        by simp; omega⟩, by simpa using before⟩
  simp only [new.summary, old.summary, base, ← endOf_append, ← List.append_assoc, List.take_append_drop, true_and]
  intro sorted
  rw [← (done ++ l).take_append_drop k, List.append_assoc] at sorted
  exact (extends_append.1 sorted).2

theorem Splits.undelivered (splits : Splits history done todo) : History.undeliveredUpTo history zxid <+: todo := by
  have delivered : (history.get "delivered").int = _ := splits.delivered
  simp only [History.undeliveredUpTo, History.nextUndelivered, splits.holds.at, splits.holds.slice_start, delivered]
  split <;> rename_i single
  · cases todo <;> simp_all [index_eq]
  · simp [List.drop_take, List.take_prefix]

theorem IsLog.deliver (log : IsLog history) (_ : 0 ≤ window)
    (size : count = (History.undeliveredUpTo history zxid).length) :
    let next := History.deliver history count window
    IsLog next ∧ History.lastZxid next = History.lastZxid history ∧
    History.committedZxid next = endOf (History.committedZxid history) (History.undeliveredUpTo history zxid) ∧
    (IsSorted history → IsSorted next) := by
  obtain ⟨done, todo, old⟩ := log
  obtain ⟨later, split⟩ := old.undelivered (zxid := zxid)
  exact size ▸ (split ▸ old).deliver ‹0 ≤ window›
grind_pattern IsLog.deliver => History.deliver history count window, History.undeliveredUpTo history zxid

theorem IsLog.undelivered (log : IsLog history) (sorted : IsSorted history) :
    Extends (History.committedZxid history) (History.undeliveredUpTo history zxid) := by
  obtain ⟨done, todo, old⟩ := log
  obtain ⟨later, split⟩ := old.undelivered (zxid := zxid)
  rw [old.summary.2.2.2, ← split, extends_append, extends_append] at sorted
  exact old.summary.2.2.1 ▸ sorted.2.1
grind_pattern IsLog.undelivered => History.undeliveredUpTo history zxid

theorem IsLog.trim (log : IsLog history) (weigh maxWeight) :
    let next := History.trimWindow history weigh maxWeight
    IsLog next ∧ History.lastZxid next = History.lastZxid history ∧
    History.committedZxid next = History.committedZxid history ∧ (IsSorted history → IsSorted next) := by
  obtain ⟨done, todo, old⟩ := log
  refine Splits.deliver (l := []) old (List.foldlRecOn (motive := fun retained : V => 0 ≤ (retained.get "kept").int)
    _ _ (by simp) fun retained _ _ _ => ?_)
  simp
  split <;> (try simp) <;> omega

end Source.OneServer
