import Spec.Model
/-!
# The tree of proposals

`Tree` is the part of the invariant that says nothing about servers: the proposals form a tree, and each epoch adds one
branch to it. The rest of this file has routine consequences, which Safety.lean uses.
-/

namespace Model
open Ensemble (Zxid)
variable {s : State} {e : Int} {h x y L : Zxid}

structure Tree (s : State) : Prop where
  /-- The origin is in the tree. -/
  root : s.Contains s.origin s.origin
  /-- A prefix has a lower zxid. It is in the tree too, and begins at the origin. -/
  path : ∀ {h x}, s.Contains h x → x ≤ h ∧ s.Contains h h ∧ s.Contains x x ∧ s.Contains x s.origin
  /-- A prefix of a prefix is a prefix. -/
  trans : ∀ {h y x}, s.Contains h y → s.Contains y x → s.Contains h x
  /-- On one path, the order of zxids is the order of prefixes. -/
  ordered : ∀ {h x y}, s.Contains h x → s.Contains h y → x ≤ y → s.Contains y x
  /-- Only an established leader proposes, and it extends the history of its epoch. -/
  proposed : ∀ {x}, s.Contains x x →
    s.Contains (s.history x.epoch) x ∧ (x = s.origin ∨ 0 < x.counter ∧ s.committed x.epoch ≠ none)
  /-- The history of an epoch begins with its initial history. -/
  initial : ∀ e, s.Contains (s.history e) (s.initial e)
  /-- The history of an epoch ends with its initial history, or with a proposal of that epoch. -/
  history : ∀ e, s.history e = s.initial e ∨ (s.history e).epoch = e
  /-- A transaction of an earlier epoch can only be in the initial history. -/
  inherited : ∀ {e x}, s.Contains (s.history e) x → x.epoch < e → s.Contains (s.initial e) x
  /-- An epoch without a leader has no history yet. -/
  unstarted : ∀ e, s.leader e = none → s.history e = s.origin
  /-- An epoch inherits only from earlier ones. -/
  started : ∀ e, s.leader e ≠ none → (s.initial e).epoch < e
  /-- A leader commits a prefix of its history, and at least the initial history. -/
  committed : ∀ {e K}, s.committed e = some K → s.IsInEpoch e K ∧ s.Contains K (s.initial e)
  /-- A leader proposes a change of the voters only after all earlier ones have committed. -/
  oneChange : ∀ {c p}, s.Contains c p → s.voters c ≠ none → s.voters p ≠ none → p = c ∨ s.IsCommitted c.epoch p

-- These lines let the tactic `grind` use the first rules of `Tree` by itself.
theorem Tree.facts (tree : Tree s) (has : s.Contains h x) : x ≤ h ∧ x.epoch ≤ h.epoch ∧ s.origin.epoch ≤ x.epoch ∧
    s.Contains h h ∧ s.Contains x x ∧ s.Contains x s.origin := by
  have := tree.path has; have := tree.path this.2.2.2; grind [Zxid.le_iff]
grind_pattern Tree.facts => Tree s, s.Contains h x where guard s.Contains h x
grind_pattern Tree.trans => Tree s, s.Contains h y, s.Contains y x where
  y =/= h; y =/= x; guard s.Contains h y; guard s.Contains y x
grind_pattern Tree.ordered => Tree s, s.Contains h x, s.Contains h y, s.Contains y x where
  guard s.Contains h x; guard s.Contains h y

/-- Of two prefixes of one history, one is a prefix of the other. -/
theorem Tree.compare (tree : Tree s) (one : s.Contains h x) (other : s.Contains h y) :
    s.Contains x y ∨ s.Contains y x := by grind

/-- All that `Tree` says about one epoch. -/
theorem Tree.epoch (tree : Tree s) (e) :
    s.Contains (s.history e) (s.initial e) ∧ (s.leader e = none ∧ s.history e = s.origin ∧ s.initial e = s.origin ∨
      s.leader e ≠ none ∧ (s.initial e).epoch < e ∧ (s.history e).epoch ≤ e) := by
  have := tree.initial e; have := tree.history e; have := tree.started e; have := tree.unstarted e
  grind

/-- An epoch starts after the origin, and has no transaction of a later epoch. -/
theorem Tree.range (tree : Tree s) (started : s.leader e ≠ none) (has : s.Contains (s.history e) x) :
    s.origin.epoch < e ∧ x.epoch ≤ e := by
  have := tree.epoch e; grind

/-- An epoch that has a proposal is established. -/
theorem Tree.established (tree : Tree s) (valid : s.Contains x x) (new : s.origin.epoch < x.epoch) :
    ∃ K, s.committed x.epoch = some K :=
  Option.ne_none_iff_exists'.1 ((tree.proposed valid).2.resolve_left (by rintro rfl; omega)).2

/-- A committed history is in the tree. -/
theorem Tree.isCommitted (tree : Tree s) (committed : s.IsCommitted e x) : s.Contains x x := by
  have := tree.root; grind [State.IsCommitted]

/-- The higher of two commits in one epoch contains both. -/
theorem Tree.raise (tree : Tree s) (inEpoch : s.Contains (s.history e) L) :
    ∃ K, L.max ((s.committed e).getD L) = K ∧ (s.Contains K L ∧ (K = L ∨ s.committed e = some K)) ∧
      ∀ old, s.committed e = some old → s.Contains K old := by
  have := @tree.committed e
  cases _ : s.committed e <;> grind [State.IsInEpoch]

end Model
