import Reconfiguration.Proof
/-!
# The statement is not vacuous

Server 1 founds an ensemble alone. Server 2 has a zoo.cfg that lists both. It joins through the fence, is added, and
leads epoch 2 with a quorum of the new voters. It then commits the removal of server 1 by itself.
-/
namespace Reconfiguration.Witness

abbrev S : Setting where
  Config := List Nat
  IsVoter voters n := n ∈ voters
  IsQuorum := IsMajority
  lastZxid := List.length
  file n := if n = 1 then [1] else [2, 1]
  founders := [1]

theorem valid : S.IsValid where
  mono quorum weaker := Nat.lt_of_lt_of_le quorum <| Nat.mul_le_mul_left _ <|
    List.countP_mono_left fun n _ h => by simp_all
  overlap c p q first second := oneVoterOverlaps c 0 p q first (.inl second)
  listsFounder n := ⟨1, by by_cases h : n = 1 <;> simp [h], rfl⟩

theorem adds : Overlap S [1] [2, 1] := fun p q first second => oneVoterOverlaps _ 2 p q first (.inr second)

theorem removes : Overlap S [2, 1] [2] := fun p q first second =>
  (oneVoterOverlaps [2] 1 q p second (.inr (by simpa [IsMajority, List.countP_cons, Nat.add_comm] using first))).imp
    fun _ => And.symm

abbrev first : Entry S.Config := ⟨1, some [1]⟩
abbrev add : Entry S.Config := ⟨2, some [2, 1]⟩
abbrev remove : Entry S.Config := ⟨3, some [2]⟩
abbrev one : Candidate S := ⟨1, 1, 0, [1], []⟩
abbrev two : Candidate S := ⟨2, 2, 1, [2, 1], [first, add]⟩

/-- Some run from `w` commits all three entries in epoch 2. -/
def Leads (w : World S) : Prop :=
  ∃ last, Run w last ∧ (last.epoch 2).established ∧ (last.epoch 2).floor = [first, add, remove]

theorem Leads.step {w next} (step : Step w next) : Leads next → Leads w := fun ⟨last, run, h⟩ =>
  ⟨last, by clear h; induction run with | refl => exact .step .refl step | step _ s ih => exact ih.step s, h⟩

theorem put_get {α} {all : Nat → α} {n m new} : put all n new m = if m = n then new else all m := rfl

set_option hygiene false in
/-- Takes a step, evaluates its guards, and simplifies the next world. -/
macro "take " step:term : tactic => `(tactic| (
  refine Leads.step $step ?_ <;> try simp [put_get, initial, IsMajority, configOf, HasConfig, adds, removes]))

theorem leads : Leads (initial S) := by
  take .server 1 _ (.found ?_ ?_ ?_)
  take .stand 1 1 1 ?_ ?_
  take .server 1 _ (.vote one ?_ ?_ ?_ ?_)
  take .leader 1 _ (.start one ?_ ?_ ?_ ?_)
  take .server 1 _ (.adopt ?_ ?_ ?_)
  take .server 1 _ (.ack [] ?_ ?_ ?_)
  take .leader 1 _ (.commit [] ?_ ?_ ?_ ?_)
  take .leader 1 _ (.propose first ?_ ?_ ?_)
  exact valid.overlap _
  take .server 1 _ (.append [first] ?_ ?_ ?_)
  take .server 1 _ (.ack [first] ?_ ?_ ?_)
  take .leader 1 _ (.commit [first] ?_ ?_ ?_ ?_)
  take .server 2 _ (.repair 1 [first] [first] first ?_ ?_ ?_ ?_ ?_ ?_ ?_ ?_ ?_)
  take .leader 1 _ (.propose add ?_ ?_ ?_)
  take .server 1 _ (.append [first, add] ?_ ?_ ?_)
  take .server 2 _ (.append [first, add] ?_ ?_ ?_)
  take .stand 2 2 2 ?_ ?_
  take .server 1 _ (.vote two ?_ ?_ ?_ ?_)
  take .server 2 _ (.vote two ?_ ?_ ?_ ?_)
  take .leader 2 _ (.start two ?_ ?_ ?_ ?_)
  take .server 1 _ (.adopt ?_ ?_ ?_)
  take .server 2 _ (.adopt ?_ ?_ ?_)
  take .server 1 _ (.ack [first, add] ?_ ?_ ?_)
  take .server 2 _ (.ack [first, add] ?_ ?_ ?_)
  take .leader 2 _ (.commit [first, add] ?_ ?_ ?_ ?_)
  take .leader 2 _ (.propose remove ?_ ?_ ?_)
  take .server 1 _ .lose
  take .server 2 _ (.append [first, add, remove] ?_ ?_ ?_)
  take .server 2 _ (.ack [first, add, remove] ?_ ?_ ?_)
  take .leader 2 _ (.commit [first, add, remove] ?_ ?_ ?_ ?_)
  exact ⟨_, .refl, by simp [put_get], by simp [put_get]⟩

/-- The setting meets the assumptions, and has the run. -/
def IsReachable : Prop := S.IsValid ∧ Leads (initial S)

theorem isReachable : IsReachable := ⟨valid, leads⟩

end Reconfiguration.Witness
