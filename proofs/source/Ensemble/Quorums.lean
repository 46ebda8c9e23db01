import Ensemble.Protocol.Contract
import Source.Values
/-!
# Quorums across a change

Quorums intersect across a change that `overlap` accepts. For one system, Spec/Tie/History.lean shows that they do.

`first` and `second` are quorum systems, and `p` and `q` are sets of servers.
-/

namespace Ensemble
open Source Core
variable {first second group other : V} {p q : Int → Bool} {l : List V}

/-! ## Lists -/

theorem same_number {id : Int} {v : V} : Js.same (.number id) v ↔ v = .number id := by
  cases v <;> simp [Js.same, eq_comm (a := id)]

theorem includes_number {id : Int} : Js.includes l (.number id) ↔ .number id ∈ l := by
  simp [Js.includes, same_number]

/-- Two parts of a list overlap if together they are longer than the list. -/
private theorem parts_overlap {α} {p q : α → Bool} {l : List α} (long : l.length < l.countP p + l.countP q) :
    ∃ x ∈ l, p x ∧ q x := by
  induction l <;> grind

/-- Lists that `haveSameElements` accepts have the same keys, if equal elements have equal keys. -/
private theorem same_keys {α m areEqual} (key : V → α) (same : Quorum.haveSameElements l m areEqual)
    (sound : ∀ x ∈ l, ∀ y ∈ m, areEqual x y → key x = key y) (k) : k ∈ l.map key ↔ k ∈ m.map key := by
  simp [Quorum.haveSameElements] at same
  simp only [List.mem_map]
  grind

/-! ## Majorities -/

private def idsOf (system : V) : List Int := (Quorum.votersOf system).map V.int

private theorem distinct_ids (valid : AreValid first) : (idsOf first).Nodup :=
  List.pairwise_map.2 <| valid.distinct.imp_of_mem fun one other differ same =>
    differ (by rw [valid.ids _ one, same, ← valid.ids _ other])

private theorem isVoter_eq (valid : AreValid first) (id) : Quorum.isVoter first id = decide (id ∈ idsOf first) := by
  rw [Bool.eq_iff_iff, Quorum.isVoter, includes_number, decide_eq_true_eq, idsOf, List.mem_map]
  exact ⟨fun member => ⟨_, member, rfl⟩, fun ⟨voter, member, same⟩ => same ▸ valid.ids voter member ▸ member⟩

private theorem count_eq (majority : first.kind = "Majority") :
    Quorum.count (first.get "voters").list p = (idsOf first).countP p := by
  have sum (l : List V) (start : Int) :
      l.foldl (fun sum x => if p x.int then sum + 1 else sum) start = start + (l.map V.int).countP p := by
    induction l generalizing start <;> grind
  simp [Quorum.count, sum, idsOf, Quorum.votersOf, majority]

private theorem isQuorum_majority (majority : first.kind = "Majority") :
    Quorum.isQuorum first p ↔ (idsOf first).length < 2 * (idsOf first).countP p := by
  simp [Quorum.isQuorum, majority, count_eq majority, idsOf, Quorum.votersOf]
  omega

/-- If two lists differ by at most one server, their majorities meet among the common servers. -/
private theorem majorities_overlap {old new : List Int} (distinct : old.Nodup ∧ new.Nodup)
    (near : old.countP (fun m => !decide (m ∈ new)) + new.countP (fun m => !decide (m ∈ old)) ≤ 1)
    (one : old.length < 2 * old.countP p) (other : new.length < 2 * new.countP q) : ∃ m, p m ∧ q m := by
  have common : (old.filter (· ∈ new)).Perm (new.filter (· ∈ old)) :=
    (List.perm_ext_iff_of_nodup (distinct.1.filter _) (distinct.2.filter _)).2 (by simp [and_comm])
  have parts (l : List Int) (isCommon p : Int → Bool) : l.length = (l.filter isCommon).length + l.countP (!isCommon ·) ∧
      l.countP p ≤ (l.filter isCommon).countP p + l.countP (!isCommon ·) := by
    induction l with
    | nil => simp
    | cons x l ih => cases is : isCommon x <;> simp [is, List.countP_cons] <;> split <;> omega
  have before := parts old (· ∈ new) p
  have after := parts new (· ∈ old) q
  rw [← common.length_eq, ← common.countP_eq] at after
  exact (parts_overlap (l := old.filter (· ∈ new)) (by omega)).imp fun _ => And.right

/-! ## Weighted groups -/

/-- For each group of positive weight, the function that weighs a set of servers. -/
private def scalesOf (system : V) : List ((Int → Bool) → Int) :=
  (system.groups.map Quorum.totalWeight).filter fun weigh => 0 < weigh fun _ => true

private theorem isQuorum_groups (grouped : first.kind ≠ "Majority") : Quorum.isQuorum first p ↔
    (scalesOf first).length < 2 * (scalesOf first).countP fun weigh => weigh (fun _ => true) < 2 * weigh p := by
  simp [Quorum.isQuorum, grouped, scalesOf, List.countP_eq_length_filter, List.filter_map, Function.comp_def]
  omega

/-- No server occurs twice in one group, or in two groups. -/
private theorem distinct_members (valid : AreValid first) (grouped : first.kind ≠ "Majority") :
    (∀ group ∈ first.groups, group.members.Pairwise (·.id ≠ ·.id)) ∧
      first.groups.Pairwise fun one other => ∀ x ∈ one.members, ∀ y ∈ other.members, x.id ≠ y.id := by
  simpa [idsOf, Quorum.votersOf, grouped, List.Nodup, List.pairwise_map, List.pairwise_flatMap] using distinct_ids valid

/-- The members of one group have all of its weight, and no weight in any other group. -/
private theorem distinct_scales (valid : AreValid first) (grouped : first.kind ≠ "Majority") :
    (scalesOf first).Nodup := by
  refine List.pairwise_filter.2 (List.pairwise_map.2 ((distinct_members valid grouped).2.imp ?_))
  intro one other disjoint positive _ same
  have all : Quorum.totalWeight one (· ∈ one.members.map V.id) = Quorum.totalWeight one fun _ => true :=
    List.foldl_rel (r := Eq) rfl (by grind)
  have nothing : Quorum.totalWeight other (· ∈ one.members.map V.id) = 0 :=
    List.foldlRecOn (motive := (· = 0)) _ _ rfl (by grind)
  rw [← all, same, nothing] at positive
  simp at positive

/-- The order of a group's members does not affect any weight. -/
private theorem same_weights (one : group.members.Pairwise (·.id ≠ ·.id)) (two : other.members.Pairwise (·.id ≠ ·.id))
    (same : Quorum.areSameGroups group other) : Quorum.totalWeight group = Quorum.totalWeight other := by
  let key (member : V) := (member.id, member.weight)
  have distinct {l : List V} (ids : l.Pairwise (·.id ≠ ·.id)) : (l.map key).Nodup :=
    List.pairwise_map.2 (ids.imp fun differ same => differ (congrArg Prod.fst same))
  have members := (List.perm_ext_iff_of_nodup (distinct one) (distinct two)).2
    (same_keys key same (by simp +contextual [key]))
  funext p
  have sums := members.foldl_eq' (f := fun sum x => if p x.1 then sum + x.2 else sum) (by grind) 0
  rwa [List.foldl_map, List.foldl_map] at sums

/-! ## The theorems -/

/-- Systems that differ only in their order have the same quorums. -/
theorem AreValid.same (valid : AreValid first) (other : AreValid second) (same : Quorum.areSame first second) :
    Quorum.isQuorum first = Quorum.isQuorum second := by
  refine funext fun p => Bool.eq_iff_iff.2 ?_
  by_cases majority : first.kind = "Majority" <;> simp [Quorum.areSame, majority] at same
  · have voters := (List.perm_ext_iff_of_nodup (distinct_ids valid) (distinct_ids other)).2
      (by simpa [idsOf, Quorum.votersOf, majority, same.1] using same_keys V.int same.2 (by simp))
    rw [isQuorum_majority majority, isQuorum_majority same.1, voters.length_eq, voters.countP_eq]
  · have grouped : second.kind ≠ "Majority" := by simp [same.1]
    have weights := same_keys Quorum.totalWeight same.2 fun x one y two =>
      same_weights ((distinct_members valid majority).1 x one) ((distinct_members other grouped).1 y two)
    have scales := (List.perm_ext_iff_of_nodup (distinct_scales valid majority) (distinct_scales other grouped)).2
      (by simp only [scalesOf, List.mem_filter, weights, implies_true])
    rw [isQuorum_groups majority, isQuorum_groups grouped, scales.length_eq, scales.countP_eq]

/-- RECFG-1: majorities overlap if their voters differ by at most one. -/
theorem AreValid.overlap (valid : AreValid first) (other : AreValid second) (near : Quorum.overlap first second) :
    Overlap first second := by
  by_cases majority : first.kind = "Majority" ∧ second.kind = "Majority"
  · simp [Quorum.overlap, majority, count_eq majority.1, count_eq majority.2, isVoter_eq valid, isVoter_eq other]
      at near
    exact .inr fun p q old new => majorities_overlap ⟨distinct_ids valid, distinct_ids other⟩ (by omega)
      ((isQuorum_majority majority.1).1 old) ((isQuorum_majority majority.2).1 new)
  · exact .inl (valid.same other (by simpa [Quorum.overlap, majority] using near))

end Ensemble
