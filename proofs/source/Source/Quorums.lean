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

end Source.Quorums
