import Zab.Specification

/-!
`Zab.Abstract.safe` is not vacuous. The axioms have a model with disjoint quorums. In that model, one run takes every
action, replaces all voters and then commits without the old ones.

This file belongs to the project that `zab prove --lean` generates from spec/zab.ts.
-/

namespace Zab.Abstract.Witness

/--
Two servers. Quorum 2 has both, and each other quorum has the server of its own number. Configuration `c` has the one
voter `c`, and zxid `c` proposes it. Zxids 1 to 10 belong to epoch 1, zxids 11 to 20 to epoch 2, and so on.
-/
abbrev R : Rigid (Fin 2) (Fin 3) Nat Nat (Fin 2) where
  member n q := n.val = q.val ∨ q = 2
  epochAtMost e f := e ≤ f
  atMost t u := t ≤ u
  epochOf t := (t + 9) / 10
  genesis := 0
  origin := 0
  reconfigures t := t ≤ 1
  version c := c.val
  quorumOf q c := c.val = q.val ∨ q = 2

theorem axioms_hold : Axioms R := by
  constructor <;> dsimp only <;> first | omega | decide

abbrev start : State R where
  promisedTo _ _ _ := False
  promised _ _ := False
  left _ _ := False
  reported _ _ _ := False
  reportedLineage _ _ _ := False
  log _ t := t = 0
  durable _ t := t = 0
  lineage _ e := e = 0
  started e := e = 0
  epochHistory e t := e = 0 ∧ t = 0
  leaderOf _ := 0
  discoveryQuorum _ := 0
  adopted _ e := e = 0
  established e := e = 0
  adoptionQuorum _ := 0
  omitted _ _ := False
  skipped _ := False
  acknowledged _ _ := False
  committedIn e t := e = 0 ∧ t = 0
  committed t := t = 0
  committer _ := 0
  commitQuorum _ := 0
  delivered _ t := t = 0
  everDelivered _ t := t = 0
  everDeliveredBefore _ _ _ := False
  deliveredAtBroadcast _ _ := False
  broadcast _ := False
  superseded _ := False
  supersededIn _ := 0
  successorOf _ := 0

/-- Proves the guards of an action in a concrete state. -/
macro "enabled" : term => `(by constructor <;> simp [State.initialHistory] <;> omega)

/-- Server 0 commits zxid 1, which makes server 1 the only voter. Server 1 alone then commits and delivers zxid 11. -/
theorem replaces_all_voters : ∃ s, Reachable R s ∧
    s.delivered 0 1 ∧ s.delivered 1 11 ∧ ¬ s.promised 0 2 ∧ ¬ s.log 0 11 := by
  have run : Reachable R start := .initially (by constructor <;> rfl)
  -- Server 0 establishes epoch 1 by itself, and server 1 joins.
  have run := run.step (.promise 0 0 1 enabled)
  have run := run.step (.startEpoch 0 1 0 0 0 0 0 0 0 enabled)
  have run := run.step (.synchronize 0 1 0 0 enabled)
  have run := run.step (.adopt 0 1 enabled)
  have run := run.step (.establish 1 0 0 0 enabled)
  have run := run.step (.promise 1 0 1 enabled)
  -- The reconfiguration needs both servers.
  have run := run.step (.propose 1 1 enabled)
  have run := run.step (.synchronize 0 1 1 1 enabled)
  have run := run.step (.synchronize 1 1 1 0 enabled)
  have run := run.step (.flush 0 1 enabled)
  have run := run.step (.flush 1 1 enabled)
  have run := run.step (.adopt 1 1 enabled)
  have run := run.step (.acknowledge 0 1 enabled)
  have run := run.step (.acknowledge 1 1 enabled)
  have run := run.step (.commit 1 2 0 1 enabled)
  have run := run.step (.deliver 0 1 enabled)
  -- Server 1 restarts and continues alone.
  have run := run.step (.crash 1 1 0 enabled)
  have run := run.step (.promise 1 1 2 enabled)
  have run := run.step (.startEpoch 1 2 1 1 1 1 1 1 1 enabled)
  have run := run.step (.synchronize 1 2 1 1 enabled)
  have run := run.step (.adopt 1 2 enabled)
  have run := run.step (.establish 2 1 1 1 enabled)
  have run := run.step (.deliver 1 1 enabled)
  have run := run.step (.propose 2 11 enabled)
  have run := run.step (.synchronize 1 2 11 2 enabled)
  have run := run.step (.flush 1 11 enabled)
  have run := run.step (.acknowledge 1 11 enabled)
  have run := run.step (.commit 11 1 1 1 enabled)
  have run := run.step (.deliver 1 11 enabled)
  exact ⟨_, run, by simp⟩
