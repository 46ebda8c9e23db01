import OneServer.Invariant
/-! When the outcome of a handler is safe, with one rule for each combinator of step.ts. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {peer outcome first element : V} {l : List V} {next : V → V} {handler : V → V → V}
  {J K : V → Prop}

/-- The monitor allows the effects of the outcome. Its state satisfies the invariant and `K`. -/
def Safe (m : Monitor) (K : V → Prop) (outcome : V) : Prop :=
  Runs m outcome.effects fun later => Invariant later (view outcome.state) ∧ K outcome.state

/-- The condition that says nothing. -/
@[simp] def Any (_ : V) : Prop := True

/-- The role, the phase and the promise are those of `peer`. -/
@[simp] def Like (peer other : V) : Prop :=
  other.role.kind = peer.role.kind ∧ other.role.phase.kind = peer.role.phase.kind ∧
    other.acceptedEpoch = peer.acceptedEpoch

/-- The history and its epoch are those of `peer` too. -/
@[simp] def HasSameLog (peer other : V) : Prop :=
  Like peer other ∧ other.history = peer.history ∧ other.currentEpoch = peer.currentEpoch

/-- The rule for `if`. -/
theorem branch {α} (P : α → Prop) (c) [Decidable c] (a b : α) (yes : c → P a) (no : ¬c → P b) : P (ite c a b) := by
  split <;> simp [*]

theorem Safe.weaken (safe : Safe m J outcome) (weaker : ∀ state, J state → K state) : Safe m K outcome :=
  Runs.weaken safe fun _ ⟨invariant, post⟩ => ⟨invariant, weaker _ post⟩

/-- The rule for the end of a path. -/
theorem Safe.of_watched
    (runs : Runs m (watched outcome.effects) fun later => Invariant later (view outcome.state) ∧ K outcome.state) :
    Safe m K outcome := runs_watched.1 runs

/-- The effects of a safe outcome may start a longer list. -/
theorem Safe.effects {Q} (safe : Safe m K outcome) (post : ∀ later : Monitor,
    Invariant since(m, later) (view outcome.state) → Q since(m, later)) :
    Runs m (watched (outcome.get "effects").list) Q :=
  runs_watched.2 (Runs.weaken safe fun later reached => post later reached.1)

theorem Safe.of_runs (stopped : first.get "become" ≠ .undefined → Safe m K first)
    (runs : Runs m first.effects (Safe · K (next first.state))) : Safe m K (Step.andThen next first) := by
  refine branch _ _ _ _ (fun become => stopped (by simpa using become)) fun _ => ?_
  refine branch _ _ _ _ (fun quiet => ?_) fun _ => ?_
  · simp at quiet
    simpa [quiet.1] using runs
  · simpa [Safe, -view] using runs

/-- `andThen`, for a second handler that depends on the exact state of the first outcome. -/
theorem Safe.andThen_exact (safe : Safe m J first) (second : ∀ later : Monitor,
    Invariant since(m, later) (view first.state) → J first.state →
      Safe since(m, later) K (next first.state))
    (stopped : ∀ state, J state → K state) : Safe m K (Step.andThen next first) :=
  .of_runs (fun _ => safe.weaken stopped) (Runs.weaken safe fun later reached => second later reached.1 reached.2)

/-- `andThen`. The second handler knows only the invariant and `J`. -/
theorem Safe.andThen (J) (safe : Safe m J first) (second : ∀ (later : Monitor) state,
    Invariant since(m, later) (view state) → J state → Safe since(m, later) K (next state))
    (stopped : ∀ state, J state → K state) : Safe m K (Step.andThen next first) :=
  safe.andThen_exact (fun later => second later _) stopped

/-- `andThen` after the hook that runs between the guards of a proposal and its write. The guards must still hold. -/
theorem Safe.andThen_beforeLogging {config entry}
    (safe : Safe m (HasSameLog peer) (ReconfigurationHooks.beforeLogging config peer entry))
    (second : ∀ (later : Monitor) state, HasSameLog peer state → Invariant since(m, later) (view state) →
      Safe since(m, later) K (next state))
    (stopped : ∀ state, HasSameLog peer state → K state) :
    Safe m K (Step.andThen next (ReconfigurationHooks.beforeLogging config peer entry)) :=
  safe.andThen _ (fun later state invariant same => second later state same invariant) stopped

/-- `andThen` after an outcome whose state need not satisfy the invariant. -/
theorem Safe.andThen_outcome {clauses} (runs : Runs m (watched l) (Safe · K (next peer))) :
    Safe m K (Step.andThen next (Step.outcome peer l clauses)) :=
  .of_runs (by simp [Step.outcome]) (by simpa [Step.outcome, runs_watched] using runs)

theorem Safe.stay {clauses} (invariant : Invariant m (view peer)) (post : K peer) :
    Safe m K (Step.stay peer clauses) := by
  simpa [Safe, Step.stay, Step.nothing, -view] using ⟨invariant, post⟩

theorem Safe.idle (invariant : Invariant m (view peer)) (post : K peer) : Safe m K (Js.idle peer) := by
  simpa [Safe, Js.idle, -view] using ⟨invariant, post⟩

/-- `forEach`, with a handler that keeps the phase. -/
theorem Safe.forEach (invariant : Invariant m (view peer))
    (each : ∀ (later : Monitor) state element, element ∈ l → Invariant since(m, later) (view state) →
      Like peer state → Safe since(m, later) (Like peer) (handler state element))
    (post : ∀ state, Like peer state → K state) : Safe m K (Step.forEach l handler peer) := by
  refine .weaken ?_ post
  refine fix_induction (fun go : List V → (V → V → V) → V → V => ∀ part ⊆ l, ∀ (later : Monitor) state,
    Invariant since(m, later) (view state) → Like peer state →
      Safe since(m, later) (Like peer) (go part handler state))
    (fun _ _ _ _ => .idle) (fun go ih part subset later state invariant like => ?_)
    l (by simp) m peer invariant (by simp)
  have half (start stop) : Js.slice part start stop ⊆ l := by
    unfold Js.slice
    split <;> grind
  refine branch _ _ _ _ (fun _ => branch _ _ _ _ (fun _ => .stay invariant like) fun defined => ?_)
    fun _ => .andThen _ (ih _ (half _ _) later _ invariant like) (ih _ (half _ _)) fun _ => id
  cases part with
  | nil => exact absurd rfl defined
  | cons element _ => exact each later _ element (subset (by simp)) invariant like

/-- `forEach` over at most one element. Its handler may change the phase. -/
theorem Safe.forEach_short (short : l.length ≤ 1) (invariant : Invariant m (view peer)) (post : K peer)
    (each : ∀ element ∈ l, Safe m K (handler peer element)) : Safe m K (Step.forEach l handler peer) := by
  refine fix_induction (fun go : List V → (V → V → V) → V → V => Safe m K (go l handler peer))
    (.idle invariant post) fun _ _ => ?_
  refine branch _ _ _ _ (fun _ => branch _ _ _ _ (fun _ => .stay invariant post) fun defined => ?_) fun long => ?_
  · cases l with
    | nil => exact absurd rfl defined
    | cons element _ => exact each element (by simp)
  · simp at long
    omega

end Source.OneServer
