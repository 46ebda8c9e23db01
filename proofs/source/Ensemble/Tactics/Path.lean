import Ensemble.Tactics.Attributes
import Source.Values
import Lean.Elab.Tactic.Simp
import Lean.Meta.Tactic.Delta
/-!
# Reasoning about one path through a handler

A proof should depend on what the code does, and not on how the code is written. Two tools achieve that:

* After `open Unfolding`, `simp` unfolds every function of the core that is not marked as `folded`. So a proof
  does not name the helpers that a handler calls, and the core may add, inline or rename them.
* The tactic `path` proves a goal from the conditions of the `if`s that lead to it. So a proof states the fact that it
  needs, and does not say which `if` establishes it.
-/

namespace Ensemble
open Lean Meta Elab Tactic

/-- Sequences have their own lemmas, and the proof needs only the intersection of quorums. -/
def foldedModules : List Name := [`Core.Sequence, `Core.Quorum]

namespace Unfolding

scoped simproc unfoldCore (_) := fun term => do
  let .const name _ := term.getAppFn | return .continue
  if name.getRoot != `Core || foldedModules.any (·.isPrefixOf name) then return .continue
  if (← labelled `folded).contains name then return .continue
  let some expr ← delta? term | return .continue
  -- With an explicit proof, `simp` also updates the `Decidable` instances that mention the term.
  return .visit { expr, proof? := ← mkExpectedTypeHint (← mkEqRefl term) (← mkEq term expr) }

end Unfolding

/-- Marks a hypothesis that `path` may use: a condition on the path, or a fact that the proof has named. -/
abbrev OnPath (fact : Prop) := fact

/-- Runs an action, and returns its result. If it fails, undoes its changes and returns the error. -/
def attempt {α} (action : TacticM α) : TacticM (Except Exception α) := do
  let saved ← saveState
  tryCatchRuntimeEx (.ok <$> withCurrHeartbeats (Term.withoutErrToSorry (withoutRecover action))) fun error => do
    let logged := (← Core.getMessageLog).unreported.toList.getLast?
    saved.restore
    -- Some tactics log their error and then abort.
    if let (.internal .., some message) := (error, logged) then return .error (.error (← getRef) message.data)
    return .error error

/-- Returns whether the tactic closes the goal. -/
def closes (goal : MVarId) (tactic : TacticM (TSyntax `tactic)) : TacticM Bool := do
  return (← attempt do guard (← evalTacticAt (← tactic) goal).isEmpty).toBool

/-- Adds each conjunct of a proved fact to the path. -/
partial def addConjuncts (goal : MVarId) (proof fact : Expr) : MetaM MVarId := do
  if let some (left, right) := fact.and? then
    addConjuncts (← addConjuncts goal (.proj ``And 0 proof) left) (.proj ``And 1 proof) right
  else if fact.isTrue then return goal
  else return (← goal.note (← mkFreshUserName `fact) proof (mkApp (mkConst ``OnPath) fact)).2

/-- Simplifies a proved fact, and adds it to the path. Closes the goal and returns nothing if the fact is absurd. -/
def addFact (goal : MVarId) (proof : Expr) (rules : Array Term := #[]) : TacticM (Option MVarId) := goal.withContext do
  let fact ← instantiateMVars (← inferType proof)
  let fact := if fact.isAppOf ``OnPath then fact.appArg! else fact
  setGoals [goal]
  let { ctx, simprocs, .. } ← mkSimpContext (← `(tactic| simp +zetaDelta [path_simp, $[$rules:term],*])) false
  let some (proof, fact) ← applySimpResult goal proof fact (← simp fact ctx simprocs).1 | return none
  addConjuncts goal proof fact

/-- Adds the facts that the terms prove. -/
def addFacts (goal : MVarId) (facts : Array Term) : TacticM (Option MVarId) :=
  facts.foldlM (init := some goal) fun goal fact => goal.bindM fun goal => goal.withContext do
    let { expr, .. } ← abstractMVars (← Term.withSynthesize (Term.elabTerm fact none))
    addFact goal expr

/-- Introduces a hypothesis, and adds it to the path. -/
elab "intro_path" : tactic => focus do
  let (fact, goal) ← (← getMainGoal).intro1
  setGoals (← addFact goal (.fvar fact)).toList

/-- The hypotheses on the path, and the other hypotheses. -/
def partitionHypotheses : MetaM (Array FVarId × Array FVarId) := do
  let all ← getPropHyps
  let onPath ← all.filterM fun fact => return (← instantiateMVars (← fact.getType)).isAppOf ``OnPath
  return (onPath, all.filter (!onPath.contains ·))

/-- Drops the hypotheses that are not on the path, because they would only slow down `grind`. -/
elab "only_path" : tactic => liftMetaTactic1 fun goal => do goal.tryClearMany (← partitionHypotheses).2

/--
Proves the goal from the conditions on the path. `path [a, b]` also uses `a` and `b`. Each is a fact, a rewriting rule,
or a definition to unfold.
-/
syntax "path" (" [" term,* "]")? : tactic

elab_rules : tactic | `(tactic| path $[[$terms,*]]?) => focus <| withMainContext do
  let terms := (terms.map (·.getElems)).getD #[]
  let context ← getLCtx
  let facts := terms.filter fun term => !term.raw.isIdent || context.usesUserName term.raw.getId.getRoot
  let mut goal ← some <$> getMainGoal
  unless terms.isEmpty do
    for old in (← partitionHypotheses).1 do
      goal ← goal.bindM fun goal => do (← addFact goal (.fvar old) terms).mapM (·.tryClear old)
  setGoals (← goal.bindM (addFacts · facts)).toList
  evalTactic (← `(tactic| all_goals simp +zetaDelta -failIfUnchanged [path_simp, $[$terms:term],*]))
  evalTactic (← `(tactic| all_goals only_path))
  for rest in ← getGoals do
    unless ← closes rest `(tactic| grind +splitImp) do
      throwError "the conditions on the path do not imply the goal\n{rest}"
  setGoals []

end Ensemble
