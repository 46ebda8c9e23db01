import Ensemble.Protocol.Logs
import Ensemble.Tactics.Path
import Source.Sequences
/-!
# Zxids and histories

This file describes the functions of zxid.ts and history.ts in terms of the whole log and the state machine. A history
holds only a suffix of the log, because the core evicts old entries from memory.

`a`, `b` and `z` are zxids of the core, and `x` is an entry. `A`, `B`, `l` and `es` are lists of entries, and `old` is
the list of evicted entries.
-/

namespace Ensemble
open Source Core Unfolding
variable {a b z x history base : V} {old l A B log state es : Log}

/-! ## Zxids -/

attribute [folded] Core.Zxid.isAfter Core.Zxid.isBefore Core.Zxid.equals Core.Zxid.max Core.Zxid.zxid

@[simp] theorem isAfter_of : Core.Zxid.isAfter a b = decide (Zxid.of b < .of a) := by rw [isAfter_eq]; rfl
@[simp] theorem isBefore_of : Core.Zxid.isBefore a b = decide (Zxid.of a < .of b) := by rw [isBefore_eq]; rfl
@[simp] theorem equals_of : Core.Zxid.equals a b = decide (Zxid.of a = .of b) := by
  rw [Bool.eq_iff_iff, equals_iff]
  simp [Same, Zxid.of]
@[simp] theorem of_max : Zxid.of (Core.Zxid.max a b) = (Zxid.of a).max (.of b) := by path [Core.Zxid.max, Zxid.max]
@[simp] theorem of_zxid {epoch counter} : Zxid.of (Core.Zxid.zxid epoch counter) = ⟨epoch, counter⟩ := by
  simp [Core.Zxid.zxid, Zxid.of]
@[simp] theorem of_entry : Zxid.of (x.get "zxid") = zxidOf x := (rfl)

/-! ## Sorted logs -/

theorem Sorted.defined (sorted : Sorted l) (member : x ∈ l) : x.get "zxid" ≠ .undefined ∧ x ≠ .undefined := by
  have after := Sorted.after (A := []) sorted member
  constructor <;> intro missing <;> simp [zxidOf, missing, Zxid.of, V.int, Zxid.zero, Zxid.lt_iff, -of_entry] at after

theorem last_append (same : last A = last B) : last (A ++ l) = last (B ++ l) := by
  rcases log_cases l with rfl | ⟨l, x, rfl⟩ <;> simp [← List.append_assoc, same]

/-- A zxid splits a sorted list into the entries up to that zxid and the later ones. -/
theorem Sorted.split (sorted : Sorted (old ++ l)) (z : Zxid) :
    ∃ A B, l = A ++ B ∧ (∀ x ∈ A, zxidOf x ≤ z) ∧ ∀ x ∈ B, z < zxidOf x := by
  induction l generalizing old with
  | nil => exact ⟨[], [], rfl, nofun, nofun⟩
  | cons x l ih =>
    have sorted : Sorted ((old ++ [x]) ++ l) := by simpa using sorted
    by_cases early : zxidOf x ≤ z
    · have ⟨A, B, same, miss, hit⟩ := ih sorted
      exact ⟨x :: A, B, by simp [same], by simpa [early] using miss, hit⟩
    · refine ⟨[], _, rfl, nofun, List.forall_mem_cons.2 ⟨by grind, fun y member => ?_⟩⟩
      have := sorted.after member
      simp at this
      grind

/-! ## Positions in a history -/

attribute [folded] History.fromBase History.lastZxid History.committedZxid History.nextUndelivered History.indexAfter
  History.contains History.zxidBefore History.between History.isNext History.undeliveredUpTo History.append
  History.appendAll History.truncate History.deliver History.trimWindow

/-- The last zxid of the log is that of the last entry in memory. If there is no such entry, it is the base. -/
theorem zxid_last (sorted : Sorted (old ++ l)) (start : Zxid.of base = last old) :
    Zxid.of (Js.orElse ((l.getLast?.getD .undefined).get "zxid") base) = last (old ++ l) ∧
    (base ≠ .undefined → Js.orElse ((l.getLast?.getD .undefined).get "zxid") base ≠ .undefined) := by
  rcases log_cases l with rfl | ⟨l, x, rfl⟩
  · simpa
  · simp [← List.append_assoc, (sorted.defined (x := x) (by simp)).1]

theorem zxidBefore_eq (holds : Holds (history.get "entries") (A ++ B)) (sorted : Sorted (old ++ (A ++ B)))
    (start : Zxid.of (history.get "base") = last old) :
    Zxid.of (History.zxidBefore history A.length) = last (old ++ A) ∧
    (history.get "base" ≠ .undefined → History.zxidBefore history A.length ≠ .undefined) := by
  have index : Js.index (A ++ B) (A.length - 1) = A.getLast?.getD .undefined := by
    rcases log_cases A with rfl | ⟨A, x, rfl⟩
    · rfl
    · rw [index_eq (by simp)]; simp
  have ends := zxid_last (l := A) (sorted.prefix (by simp)) start
  path [History.zxidBefore, holds.at, index, ends]

theorem indexAfter_eq (holds : Holds (history.get "entries") (A ++ B)) (sorted : Sorted (old ++ (A ++ B)))
    (small : (A ++ B).length < 2 ^ 53) (miss : ∀ x ∈ A, zxidOf x ≤ .of z) (hit : ∀ x ∈ B, .of z < zxidOf x) :
    History.indexAfter history z = A.length := by
  simp [History.indexAfter]
  exact holds.lowerBound_append small (fun member => (sorted.defined (List.mem_append_right _ member)).2 rfl)
    (by path [miss]) (by path [hit])

theorem indexAfter_last (holds : Holds (history.get "entries") (A ++ B)) (sorted : Sorted (old ++ (A ++ B)))
    (small : (A ++ B).length < 2 ^ 53) (ends : Zxid.of z = last (old ++ A)) : History.indexAfter history z = A.length :=
  indexAfter_eq holds sorted small (fun _ member => ends ▸ (sorted.prefix (by simp)).le_last (by simp [member]))
    fun _ member => ends ▸ Sorted.after (by simpa using sorted) member

/-! ## A history and its log -/

/--
`history` holds a suffix of `log`, and has delivered `state`. The log consists of the evicted entries `old`, the
delivered entries `done` that are still in memory, and the undelivered entries `todo`.
-/
def Mem (history : V) (log state : Log) : Prop :=
  ∃ old done todo, log = old ++ (done ++ todo) ∧ state = old ++ done ∧
    Holds (history.get "entries") (done ++ todo) ∧ Zxid.of (history.get "base") = last old ∧
    history.get "base" ≠ .undefined ∧ history.get "delivered" = .number done.length

theorem Mem.fromBase (ends : Zxid.of z = last log) (defined : z ≠ .undefined) : Mem (History.fromBase z) log log :=
  ⟨log, [], [], by simp [History.fromBase, holds_empty, ends, defined]⟩

namespace Mem
variable (mem : Mem history log state)
include mem

theorem state_prefix : state <+: log := by
  obtain ⟨old, done, todo, rfl, rfl, _⟩ := mem
  simp

theorem appendAll (es) : Mem (History.appendAll history es) (log ++ es) state := by
  obtain ⟨old, done, todo, rfl, rfl, holds, rest⟩ := mem
  exact ⟨old, done, todo ++ es, by simp, rfl, by path [History.appendAll, holds, holds.appendAll es, rest]⟩

theorem append (x) : Mem (History.append history x) (log ++ [x]) state := by
  obtain ⟨old, done, todo, rfl, rfl, holds, rest⟩ := mem
  exact ⟨old, done, todo ++ [x], by simp, rfl, by path [History.append, holds.append x, rest]⟩

theorem next : History.nextUndelivered history = .undefined ∨ state ++ [History.nextUndelivered history] <+: log := by
  obtain ⟨old, done, todo, rfl, rfl, holds, _, _, delivered⟩ := mem
  cases todo <;> simp [History.nextUndelivered, holds.at, delivered, index_eq]

variable (sorted : Sorted log)
include sorted

theorem lastZxid : Zxid.of (History.lastZxid history) = last log := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, _⟩ := mem
  have ends := (zxid_last sorted start).1
  rw [← holds.last] at ends
  path [History.lastZxid, ends]

theorem committed : Zxid.of (History.committedZxid history) = last state ∧ History.committedZxid history ≠ .undefined ∧
    Zxid.of (history.get "base") ≤ last state := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, defined, delivered⟩ := mem
  have early : last old ≤ last (old ++ done) := (sorted.prefix (by simp)).last_le (by simp)
  path [History.committedZxid, delivered, zxidBefore_eq holds sorted start, defined, start, early]

/-- Delivery may evict entries, but it changes neither the log nor the meaning of the history. -/
theorem deliver {window : Int} (more : state ++ es <+: log) (positive : 0 ≤ window) :
    Mem (History.deliver history es.length window) log (state ++ es) := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, defined, delivered⟩ := mem
  obtain ⟨todo, rfl⟩ : es <+: todo := by simpa using more
  by_cases fits : done.length + es.length ≤ window
  · exact ⟨old, done ++ es, todo, by path [History.deliver, holds, start, defined, delivered, fits]⟩
  obtain ⟨A, B, same, size⟩ : ∃ A B, done ++ es = A ++ B ∧ done.length + es.length - window = (A.length : Int) :=
    ⟨_, _, (List.take_append_drop (done.length + es.length - window).toNat _).symm, by simp; omega⟩
  rw [← List.append_assoc done, same, List.append_assoc] at holds sorted ⊢
  refine ⟨old ++ A, B, todo, by simp, by simp [same], ?_⟩
  path [History.deliver, delivered, size, fits, defined, zxidBefore_eq holds sorted start, holds.drop A.length,
    congrArg List.length same]

theorem trim (weigh maxWeight) : Mem (History.trimWindow history weigh maxWeight) log state := by
  rw [← state.append_nil]
  refine mem.deliver (es := []) sorted (by simpa using mem.state_prefix) ?_
  exact List.foldlRecOn (motive := fun total : V => 0 ≤ (total.get "kept").int) _ _ (by simp)
    fun total positive _ _ => by path [positive, apply_ite V.int]

variable (small : log.length < 2 ^ 53)
include small

theorem contains (found : History.contains history z) :
    ∃ part, part <+: log ∧ last part = .of z ∧ Zxid.of (history.get "base") ≤ .of z := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, _⟩ := mem
  have ⟨A, B, same, miss, hit⟩ := sorted.split (.of z)
  rw [same] at holds sorted small ⊢
  have index := indexAfter_eq holds sorted (by simp at small ⊢; omega) miss hit
  have early : last old ≤ last (old ++ A) := (sorted.prefix (by simp)).last_le (by simp)
  simp [History.contains, index, (zxidBefore_eq holds sorted start).1] at found
  exact ⟨old ++ A, by simp, by path [found, start, early]⟩

theorem between (first : A <+: B) (second : B <+: log) (after : Zxid.of a = last A) (until' : Zxid.of b = last B)
    (inMemory : Zxid.of (history.get "base") ≤ last A) : A ++ History.between history a b = B := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, _⟩ := mem
  obtain ⟨A, rfl⟩ := sorted.prefix_of_le (List.prefix_append ..) (first.trans second) (start ▸ inMemory)
  obtain ⟨B, rfl⟩ := first
  obtain ⟨C, same⟩ : A ++ B <+: done ++ todo := by simpa using second
  rw [← same] at holds sorted small
  have small : (A ++ B ++ C).length < 2 ^ 53 := by simp at small ⊢; omega
  have upper := indexAfter_last (z := b) holds sorted small (by simpa using until')
  have slice := holds.slice A.length (A ++ B).length
  rw [Int.toNat_natCast, Int.toNat_natCast, List.take_left, List.drop_left] at slice
  rw [List.append_assoc A] at holds sorted small
  simpa [History.between, upper, indexAfter_last holds sorted small after] using slice

/-- A range that starts among the evicted entries contains only the entries in memory. -/
theorem evicted : ∃ old, old <+: state ∧ Zxid.of (history.get "base") = last old ∧
    ∀ a b, Zxid.of a ≤ last old → History.between history a b = History.between history (history.get "base") b := by
  obtain ⟨old, done, todo, rfl, rfl, holds, start, _⟩ := mem
  have zero (a) (early : Zxid.of a ≤ last old) : History.indexAfter history a = 0 :=
    indexAfter_eq (A := []) holds sorted (by simp at small ⊢; omega) nofun
      fun x member => by path [sorted.after member, early]
  exact ⟨old, by simp, start, fun a b early => by simp [History.between, zero, early, start]⟩

theorem truncate (part : A <+: log) (ends : last A = .of z) (keeps : last state ≤ .of z) :
    Mem (History.truncate history z) A state := by
  obtain ⟨A, rfl⟩ := sorted.prefix_of_le mem.state_prefix part (ends ▸ keeps)
  obtain ⟨old, done, todo, rfl, rfl, holds, start, defined, delivered⟩ := mem
  obtain ⟨B, rfl⟩ : A <+: todo := by simpa using part
  rw [← List.append_assoc done] at holds sorted
  have index := indexAfter_last (z := z) holds sorted (by simp at small ⊢; omega) (by simpa using ends.symm)
  have taken := holds.take (done ++ A).length
  rw [Int.toNat_natCast, List.take_left] at taken
  exact ⟨old, done, A, by simp, rfl, by path [History.truncate, index, start, defined, delivered, taken]⟩

/-- The entries to deliver extend the state machine up to `z` at most. They reach the end of the log if `z` does. -/
theorem undelivered (z) : state ++ History.undeliveredUpTo history z <+: log ∧
    (∀ x ∈ History.undeliveredUpTo history z, zxidOf x ≤ .of z) ∧
    (last log ≤ .of z → state ++ History.undeliveredUpTo history z = log) := by
  by_cases single : History.nextUndelivered history ≠ .undefined ∧ zxidOf (History.nextUndelivered history) = .of z
  · rw [show History.undeliveredUpTo history z = [History.nextUndelivered history] by
      path [History.undeliveredUpTo, single]]
    have part := mem.next.resolve_left single.1
    exact ⟨part, by simp [single.2], fun all =>
      prefix_antisymm part (sorted.prefix_of_le (List.prefix_refl _) part (by simpa [single.2]))⟩
  obtain ⟨old, done, todo, rfl, rfl, holds, _, _, delivered⟩ := mem
  have ⟨A, B, same, miss, hit⟩ := sorted.split (.of z)
  have index := indexAfter_eq (z := z) (same ▸ holds) (same ▸ sorted) (by simp [← same] at small ⊢; omega) miss hit
  have taken : (done ++ todo).take A.length = A := by rw [same, List.take_left]
  rw [show History.undeliveredUpTo history z = A.drop done.length by
    path [History.undeliveredUpTo, single, delivered, index, holds.slice done.length A.length, taken]]
  refine ⟨?_, fun x member => miss x (List.mem_of_mem_drop member), fun all => ?_⟩
  · rw [← taken, List.drop_take]
    simp [List.take_prefix]
  · obtain rfl : B = [] := List.eq_nil_iff_forall_not_mem.2 fun x member => by
      have := hit x member
      have := sorted.le_last (x := x) (by simp [same, member])
      grind
    simp [← show done ++ todo = A by simpa using same]

end Mem
end Ensemble
