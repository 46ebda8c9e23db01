import OneServer.Evaluate
import Lean.Meta.Tactic.Assumption
import Lean.Meta.Tactic.Constructor
/-!
# A tactic that follows every path through a handler

`walk [lemmas]` proves a goal `… → Safe m K outcome`. It splits each `if`, and unfolds each call that none of the lemmas
covers, so the proofs name only a few handlers. At the end of a path it checks every rule for every effect, and then the
invariant. An error names the handlers on the path, innermost first, and the rule or the part of the invariant.
-/

namespace Source.OneServer
open Core Lean Meta Elab Tactic

/-- The lemmas for handlers, and the handlers that the current path has entered. -/
structure Path where
  lemmas : Array Term
  handlers : List Name := []

/-- Runs a tactic on a goal. Returns the new goals, or nothing if the tactic fails. -/
def attempt (goal : MVarId) (tactic : TacticM (TSyntax `tactic)) : TacticM (Option (List MVarId)) := do
  let saved ← saveState
  tryCatchRuntimeEx (withCurrHeartbeats <| withoutRecover do evalTacticAt (← tactic) goal) fun _ => do
    saved.restore
    return none

/-- Logs a failure. `zab prove` reads the first line. -/
def Path.report (path : Path) (goal : MVarId) (what : Name) : TacticM Unit := do
  let handlers := ", ".intercalate (path.handlers.map toString)
  logError m!"stuck in {handlers}: {what}\n{goal}"

def Path.conclude (path : Path) (goal : MVarId) (what : Name) : TacticM Unit := do
  if (← attempt goal `(tactic| conclude)) == some [] then return
  path.report (((← attempt goal `(tactic| evaluate!)).getD []).headD goal) what

/-- Proves each field of `EffectRules` or `Invariant`. The latest invariant proves the fields that have not changed. -/
def Path.checkFields (path : Path) (goal : MVarId) (name : Name) : TacticM Unit := do
  if ← withReducible goal.assumptionCore then return
  let latest ← if name == ``Invariant then latestInvariant else pure none
  let parts := (← goal.constructor).zip (getStructureFields (← getEnv) name).toList
  let changed ← parts.filterM fun (part, field) => do
    let some fact := latest | return true
    return !(← withReducible (isDefEq (.mvar part) (← mkProjection fact field)))
  -- One proof of all fields is several times faster. Separate proofs serve to name the field that fails.
  let all ← mkFreshExprSyntheticOpaqueMVar ((← changed.mapM (·.1.getType)).foldr mkAnd (mkConst ``True))
  if (← attempt all.mvarId! `(tactic| conclude)) == some [] then
    discard <| changed.foldlM (init := all) fun proof (part, _) => do
      part.assign (.proj ``And 0 proof)
      return .proj ``And 1 proof
  else
    for (part, field) in changed do path.conclude part (name ++ field)

/-- Introduces a variable or a condition. The goal disappears if the condition contradicts the earlier ones. -/
def introduce (goal : MVarId) (type : Expr) : TacticM (List MVarId) := do
  unless ← isProp type do return [(← goal.intro1).2]
  unless type.isAppOf ``Invariant do return ← evalTacticAt (← `(tactic| (intro fact; evaluate! at fact))) goal
  let tactic ← `(tactic| (
    intro invariant
    evaluate at invariant
    have isSequence := invariant.queueIsSequence
    dsimp only at isSequence))
  evalTacticAt tactic goal

/-- The state on the first path through an outcome. All paths before an `andThen` must end in the same phase. -/
partial def firstState (outcome : Expr) : MetaM Expr := do
  let outcome ← whnfCore outcome
  let arguments := outcome.getAppArgs
  match outcome.getAppFn.constName with
  | ``ite => firstState (mkAppN arguments[3]! arguments[5:])
  | ``Step.andThen => firstState outcome.appArg!
  | ``Step.forEach => return outcome.appArg!
  | name => if (`Core).isPrefixOf name then firstState (← delta? outcome).get! else mkAppM ``V.state #[outcome]

/-- Takes one step into the outcome of the goal `safe outcome`. -/
def enterOutcome (goal : MVarId) (safe outcome : Expr) : TacticM (List MVarId) := do
  let arguments := outcome.getAppArgs
  match outcome.getAppFn.constName with
  | ``ite =>
    let motive := Expr.lam `value arguments[0]! (.app safe (mkAppN (.bvar 0) arguments[5:])) .default
    goal.apply (mkAppN (mkConst ``branch [.one]) (#[arguments[0]!, motive] ++ arguments[1:5]))
  | ``Step.andThen =>
    let state ← Term.exprToSyntax (← firstState outcome)
    evalTacticAt (← `(tactic| with_reducible apply Safe.andThen (Like $state))) goal
  | ``Step.forEach => evalTacticAt (← `(tactic| with_reducible apply Safe.forEach)) goal
  | name =>
    if (`Core).isPrefixOf name then return [← goal.replaceTargetDefEq (.app safe (← delta? outcome).get!)]
    evalTacticAt (← `(tactic| (apply Safe.of_watched; evaluate))) goal

/-- Applies the first lemma that fits. A lemma may prove more about the state than the goal needs. -/
def Path.applyLemma (path : Path) (goal : MVarId) : TacticM (Option (List MVarId)) :=
  path.lemmas.findSomeM? fun known =>
    attempt goal `(tactic| with_reducible first | apply $known | (apply Safe.weaken; apply $known))

/-- Applies a rule for a list with one effect per element. The first premise identifies the kind of effect. -/
macro "for_each " rule:term : tactic => `(tactic| ((with_reducible apply $rule); focus (evaluate; done)))

/-- Proves the goal, or logs an error for each part of it that fails. -/
partial def Path.follow (path : Path) (goal : MVarId) : TacticM Unit := goal.withContext do
  let target ← whnfCore (← instantiateMVars (← goal.getType))
  let goal ← goal.replaceTargetDefEq target
  if target.isForall then return ← (← introduce goal target.bindingDomain!.headBeta).forM path.follow
  match target.getAppFn.constName with
  | ``Safe =>
    let outcome ← whnfCore target.appArg!
    let goal ← goal.replaceTargetDefEq (.app target.appFn! outcome)
    let name := outcome.getAppFn.constName
    let isHandler := (`Core).isPrefixOf name && !(`Core.Step).isPrefixOf name
    let path := if isHandler then { path with handlers := name :: path.handlers } else path
    let goals ← (← path.applyLemma goal).getDM (enterOutcome goal target.appFn! outcome)
    goals.forM path.follow
  | ``Runs =>
    if let some goals ← path.applyLemma goal then return ← goals.forM path.follow
    if let some [order, rest] ← attempt goal `(tactic| for_each Runs.deliver_each) then
      path.conclude order ``EffectRules.deliveryInOrder
      return ← path.follow rest
    match ← attempt goal `(tactic| first | for_each Runs.send_each | simp [↓unfoldCore]) with
    | some goals => goals.forM path.follow
    | none => path.report goal `effects
  | ``And => (← goal.constructor).forM path.follow
  | ``EffectRules => path.checkFields goal ``EffectRules
  | ``Invariant =>
    if ← withReducible goal.assumptionCore then return
    for goal in ← evalTacticAt (← `(tactic| evaluate)) goal do goal.withContext (path.checkFields goal ``Invariant)
  | _ => path.conclude goal `precondition

elab "walk" " [" lemmas:term,* "]" : tactic => do
  let goal ← popMainGoal
  let others ← getGoals
  Path.follow { lemmas := lemmas.getElems } goal
  if ← MonadLog.hasErrors then throwAbortTactic
  setGoals others

end Source.OneServer
