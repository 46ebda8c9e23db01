import Source.Values
/-! Any two quorums of quorum.ts intersect. -/

namespace Source.Quorums
open Core

/-- The weights of two disjoint parts of a list add up to at most the weight of the list. -/
theorem disjoint_sums (p q : V → Bool) (weight : V → Int) (l : List V) (disjoint : ∀ x ∈ l, 0 ≤ weight x ∧ ¬(p x ∧ q x))
    {a b c : Int} (start : a + b ≤ c) :
    l.foldl (fun sum x => if p x then sum + weight x else sum) a +
      l.foldl (fun sum x => if q x then sum + weight x else sum) b ≤ l.foldl (fun sum x => sum + weight x) c := by
  induction l generalizing a b c with
  | nil => exact start
  | cons x l ih => exact ih (by grind) (by grind)

/-- Two parts of a list overlap if together they are longer than the list. -/
theorem parts_overlap {p q : V → Bool} {l : List V} (long : (l.filter p).length + (l.filter q).length > l.length) :
    ∃ x ∈ l, p x ∧ q x := by
  induction l <;> grind

variable {p q : Int → Bool}

theorem disjoint_counts (disjoint : ¬∃ server, p server ∧ q server) (voters : List V) :
    Quorum.count voters p + Quorum.count voters q ≤ voters.length := by
  have length (start : Int) : voters.foldl (fun sum _ => sum + 1) start = start + voters.length := by
    induction voters generalizing start <;> grind
  have sums := disjoint_sums (p ·.int) (q ·.int) (fun _ => 1) voters (by grind) (show 0 + 0 ≤ 0 by decide)
  rw [length, Int.zero_add] at sums
  exact sums

theorem disjoint_weights (disjoint : ¬∃ server, p server ∧ q server) {group : V}
    (weights : ∀ member ∈ group.members, member.weight ≥ 0) :
    Quorum.totalWeight group p + Quorum.totalWeight group q ≤ Quorum.totalWeight group fun _ => true :=
  disjoint_sums (p ·.id) (q ·.id) V.weight group.members (by grind) (by decide)

/-- QUO-1, QUO-2: two quorums share a server, with majorities and with weighted groups. -/
theorem quorums_intersect {system : V} (weights : ∀ group ∈ system.groups, ∀ member ∈ group.members, member.weight ≥ 0)
    (first : Quorum.isQuorum system p) (second : Quorum.isQuorum system q) : ∃ server, p server ∧ q server := by
  refine Classical.byContradiction fun disjoint => ?_
  by_cases majority : (system.get "kind").str = "Majority"
  · have counts := disjoint_counts disjoint (system.get "voters").list
    simp [Quorum.isQuorum, majority] at first second
    omega
  · -- Both quorums win some group.
    simp [Quorum.isQuorum, majority, -List.filter_filter] at first second
    obtain ⟨group, mem, won⟩ := parts_overlap (l := system.groups.filter (0 < Quorum.totalWeight · fun _ => true))
      (p := fun group => Quorum.totalWeight group (fun _ => true) < 2 * Quorum.totalWeight group p)
      (q := fun group => Quorum.totalWeight group (fun _ => true) < 2 * Quorum.totalWeight group q)
      (by simp only [V.groups]; omega)
    have sums := disjoint_weights disjoint (weights group (List.mem_filter.1 mem).1)
    grind

/-- A sum over a part of a list depends on the test only for the members of the list. -/
theorem same_sums {p q : V → Bool} (weight : V → Int) {l : List V} (same : ∀ x ∈ l, p x = q x) (start : Int) :
    l.foldl (fun sum x => if p x then sum + weight x else sum) start =
      l.foldl (fun sum x => if q x then sum + weight x else sum) start := by
  induction l generalizing start <;> simp_all

/-- The id of each voter is a number. -/
def HasNumericIds (system : V) : Prop := ∀ voter ∈ Quorum.votersOf system, voter = .number voter.int

/-- OBS-1: only voters count toward a quorum. -/
theorem only_voters {system : V} (ids : HasNumericIds system)
    (same : ∀ server, Quorum.isVoter system server → p server = q server) :
    Quorum.isQuorum system p = Quorum.isQuorum system q := by
  replace same (voter) (member : voter ∈ Quorum.votersOf system) := same voter.int <|
    List.any_eq_true.2 ⟨_, ids voter member ▸ member, by simp [Js.same]⟩
  by_cases majority : (system.get "kind").str = "Majority" <;> simp [Quorum.votersOf, majority] at same
  · have counts : Quorum.count _ p = Quorum.count _ q := same_sums (fun _ => 1) same 0
    simp [Quorum.isQuorum, majority, counts]
  · have weights (group) (member : group ∈ (system.get "groups").list) :
      Quorum.totalWeight group p = Quorum.totalWeight group q :=
      same_sums (p := (p ·.id)) (q := (q ·.id)) V.weight (by simp; grind) 0
    simp [Quorum.isQuorum, majority, -decide_eq_decide]
    rw [List.filter_congr (p := fun _ => _ && _) fun group member => by rw [weights group member]]

end Source.Quorums
