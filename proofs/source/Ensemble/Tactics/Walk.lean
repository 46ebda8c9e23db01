import Ensemble.Handlers.Outcomes
import Lean.Meta.Tactic.Assumption
import Lean.Meta.Tactic.Constructor
/-!
# A tactic that follows every path through a handler

    walk [rule, rule] given [fact, fact] with
    | Step.stay ?next _ => tactics

proves a goal `Good env r K h c outcome`. Each of the three parts is optional. At every point, `walk` does the first of
these that fits the outcome:

1. If a pattern matches, it runs that pattern's tactics. There, `next` names the term that `?next` has matched.
2. If a rule matches, it applies the rule. Rules are the theorems about other handlers, and those about `stay`,
   `become` and `andThen`. It proves each premise by assumption, by another rule, or with `path`.
3. It splits an `if`, and drops a branch whose condition contradicts the facts and the earlier conditions.
4. It unfolds a function of the core.

So the order of the `if`s, the names of the constants and the division into functions do not matter. An error names the
functions on the path, innermost first. `zab prove` reads that line.
-/

namespace Ensemble
open Lean Meta Elab Tactic

/-- A pattern with its holes abstracted, the names and positions of its named holes, and its tactics. -/
structure Case where
  pattern : AbstractMVarsResult
  holes : Array (Name × Nat)
  tactics : Syntax

structure Walk where
  rules : Array AbstractMVarsResult
  cases : Array Case
  /-- The functions that the current path has entered, innermost first. -/
  functions : List Name := []

/-! ## Rules -/

/-- The conclusion of a statement is `Good`, so the walk continues there. -/
def isGood (type : Expr) : MetaM Bool := withReducible <|
  forallTelescopeReducing type (whnfType := true) fun _ conclusion => return conclusion.isAppOf ``Good

/-- Applies a rule to a goal, and returns its premises. A rule about an outcome may have any postcondition. -/
def applyRule (goal : MVarId) (rule : AbstractMVarsResult) : MetaM (Option (List MVarId)) := goal.withContext do
  let target ← whnfR (← goal.getType)
  let proof := (← openAbstractMVarsResult rule).2.2
  let (premises, _, conclusion) ← withReducible <| forallMetaTelescopeReducing (← inferType proof)
  let (proof, conclusion) := (mkAppN proof premises, ← whnfR conclusion)
  let premises := premises.toList.map (·.mvarId!)
  let fits (a b : Expr) := withReducible (isDefEq a b)
  if conclusion.isAppOf ``Good && target.isAppOf ``Good then
    unless ← fits conclusion.appArg! target.appArg! do return none
    unless ← fits conclusion target do
      let good :: weaker :: _ ← withReducible (goal.applyConst ``Good.mono) | return none
      unless ← isDefEq (.mvar good) proof do
        throwError "the rule proves{indentExpr conclusion}\nbut the goal is{indentExpr target}"
      return premises ++ [weaker]
  else unless ← fits conclusion target do return none
  goal.assign proof
  return premises

/-- Introduces the state after a handler and the facts about it. An equation joins the path. -/
partial def introduce (goal : MVarId) : TacticM (Option MVarId) := do
  let (facts, goal) ← withReducible goal.intros
  let rec add (goal : MVarId) (proof : Expr) : TacticM (Option MVarId) := goal.withContext do
    let fact ← whnfR (← inferType proof)
    if fact.isAppOf ``And then (← add goal (.proj ``And 0 proof)).bindM (add · (.proj ``And 1 proof))
    else if fact.isEq then addFact goal proof
    else if proof.isFVar then return goal
    else return (← goal.note (← mkFreshUserName `fact) proof fact).2
  facts.foldlM (init := some goal) fun goal fact => goal.bindM (add · (.fvar fact))

/-- Proves a goal that is not about an outcome. Rules may be nested `depth` times. -/
partial def Walk.prove (walk : Walk) (goal : MVarId) (depth := 3) : TacticM Unit := do
  let some goal ← introduce goal | return
  if ← goal.withContext (withReducible goal.assumptionCore) then return
  if depth > 0 then
    for rule in walk.rules do
      let result ← attempt do
        let some premises ← applyRule goal rule | failure
        for premise in premises do
          if !(← premise.isAssigned) && (← premise.withContext do isProp (← premise.getType)) then
            walk.prove premise (depth - 1)
      if result.toBool then return
  if (← withReducible goal.getType').isAppOf ``And then
    return ← (← goal.constructor).forM (walk.prove · depth)
  if ← closes goal `(tactic| (simp +zetaDelta <;> with_reducible assumption)) then return
  discard <| evalTacticAt (← `(tactic| path)) goal

/--
Applies the first rule that matches the outcome and whose premises hold, and returns the premises about outcomes.
Returns nothing if no rule matches. Fails if some rules match, but none of them applies.
-/
def Walk.applyRules (walk : Walk) (goal : MVarId) : TacticM (Option (List MVarId)) := do
  let mut firstError := none
  for rule in walk.rules do
    let saved ← saveState
    let result ← attempt do
      (← applyRule goal rule).mapM fun premises => premises.filterM fun premise => premise.withContext do
        if (← premise.isAssigned) || !(← isProp (← premise.getType)) then return false
        if ← isGood (← premise.getType) then return true
        walk.prove premise
        return false
    match result with
    | .ok (some later) => return later
    | .ok none => saved.restore
    | .error error => firstError := firstError <|> some error
  firstError.mapM throw

/-! ## Patterns -/

/-- If the outcome matches the pattern, returns the goal with a local definition for each named hole. -/
def Case.match (case : Case) (goal : MVarId) (outcome : Expr) : MetaM (Option MVarId) := do
  let (holes, _, pattern) ← openAbstractMVarsResult case.pattern
  unless ← withReducible (isDefEq pattern outcome) do return none
  some <$> case.holes.foldlM (init := goal) fun goal (name, index) => goal.withContext do
    let value ← instantiateMVars holes[index]!
    let (constant, goal) ← (← goal.define name (← inferType value) value).intro1P
    goal.withContext do
      goal.replaceTargetDefEq ((← goal.getType).replace fun term => if term == value then Expr.fvar constant else none)

/-! ## The walk -/

section
variable {env : Env} {r : Nat} {K : V → Host → Memory → Prop} {h : Host} {c : Memory} {test : Prop} [Decidable test]

theorem Good.yes {yes no} (holds : test = True) (good : Good env r K h c yes) :
    Good env r K h c (if test then yes else no) := by simpa [holds]

theorem Good.no {yes no} (fails : test = False) (good : Good env r K h c no) :
    Good env r K h c (if test then yes else no) := by simpa [fails]
end

/-- Returns the branch of `if` that known equations such as `kind = "Leading"` select. This is faster than `grind`. -/
def select (goal : MVarId) (outcome : Expr) : TacticM (Option MVarId) := goal.withContext do
  let known ← (← partitionHypotheses).1.filterMapM fun fact => do
    let some (_, _, .lit (.strVal _)) := (← instantiateMVars (← fact.getType)).appArg!.eq? | return none
    some <$> Term.exprToSyntax (.fvar fact)
  setGoals [goal]
  let { ctx, simprocs, .. } ← mkSimpContext (← `(tactic| simp +zetaDelta [path_simp, $[$known:term],*])) false
  let (test, _) ← simp (outcome.getArg! 1) ctx simprocs
  unless test.expr.isTrue || test.expr.isFalse do return none
  let [decided, branch] ← withReducible (goal.applyConst (if test.expr.isTrue then ``Good.yes else ``Good.no)) | failure
  decided.assign (← test.getProof' (outcome.getArg! 1))
  return branch

/-- Returns the branches of `if` that the path does not exclude. If it excludes one, the other needs no check. -/
def split (goal : MVarId) : TacticM (List MVarId) := do
  let branches ← (← withReducible (goal.applyConst ``Good.ite)).filterMapM fun branch => do
    let (condition, branch) ← branch.intro1
    (← addFact branch (.fvar condition)).mapM (·.tryClear condition)
  if branches.length < 2 then return branches
  let excluded ← branches.findM? (closes · `(tactic| (exfalso; only_path; grind +splitImp)))
  return branches.filter (some · != excluded)

/-- Proves the goal. Logs an error for each path on which it fails. -/
partial def Walk.follow (walk : Walk) (goal : MVarId) : TacticM Unit := do
  let some goal ← introduce goal | return
  goal.withContext do
  let target ← whnfR (← instantiateMVars (← goal.getType))
  let outcome ← whnfCore (← zetaReduce target.appArg! (zetaDelta := false))
  let goal ← goal.replaceTargetDefEq (.app target.appFn! outcome)
  let name := outcome.getAppFn.constName
  let isHandler := name.getRoot == `Core && !(`Core.Step).isPrefixOf name
  let walk := if isHandler then { walk with functions := name :: walk.functions } else walk
  let next ← attempt do
    for case in walk.cases do
      if let some goal ← case.match goal outcome then
        return ← evalTacticAt (← `(tactic| · $(⟨case.tactics⟩))) goal
    if let some premises ← walk.applyRules goal then return premises
    if name == ``ite then return ← (← select goal outcome).elim (split goal) (pure [·])
    if isHandler || name == ``Core.Step.halt || name == ``Js.orElse then
      return [← goal.replaceTargetDefEq (.app target.appFn! (← delta? outcome).get!)]
    throwError "no rule or pattern matches the outcome{indentExpr outcome}"
  match next with
  | .ok goals => goals.forM walk.follow
  | .error error =>
    -- An outcome without an effect that matters is a `stay`, even if a pattern for other outcomes has matched it.
    if name == ``Core.Step.outcome then
      if let .ok (some goals) ← attempt (walk.applyRules goal) then return ← goals.forM walk.follow
    let message := m!"stuck in {", ".intercalate (walk.functions.map toString)}: {error.toMessageData}"
    unless (← read).recover do throwErrorAt error.getRef message
    logErrorAt error.getRef message
    goal.admit

/-- Elaborates a rule or a pattern once, so that each use gets fresh holes. Also returns the named holes. -/
def abstractHoles (term : Term) : TermElabM (AbstractMVarsResult × Array (Name × Nat)) :=
  Term.withoutModifyingElabMetaStateWithInfo <| withNewMCtxDepth <| Term.withoutErrToSorry do
    let result ← abstractMVars (← Term.withSynthesize (Term.elabTerm term none))
    let names ← result.mvars.mapM (·.mvarId!.getTag)
    let isNamed (name : Name) := (term.raw.find? fun node =>
      node.isOfKind ``Parser.Term.syntheticHole && node[1].getId == name).isSome
    return (result, names.zipIdx.filter fun (name, _) => !name.isAnonymous && isNamed name)

syntax walkCase := ppLine "| " term " => " tacticSeq
syntax "walk" (" [" term,* "]")? (&" given" " [" term,* "]")? (" with" withPosition((colGe walkCase)+))? : tactic

elab_rules : tactic
  | `(tactic| walk $[[$rules,*]]? $[given [$facts,*]]? $[with $cases*]?) => focus <| withMainContext do
    let standard ← #[``Good.stay, ``Good.become, ``Good.andThen, ``Good.copy, ``Good.silent].mapM fun name =>
      `(@$(mkCIdent name))
    let rules ← ((rules.map (·.getElems)).getD #[] ++ standard).mapM fun rule => return (← abstractHoles rule).1
    let cases ← (cases.getD #[]).mapM fun case => do
      let (pattern, holes) ← abstractHoles ⟨case.raw[1]⟩
      return { pattern, holes, tactics := case.raw[3] : Case }
    (← addFacts (← getMainGoal) ((facts.map (·.getElems)).getD #[])).forM (Walk.follow { rules, cases })
    setGoals []

/-- Turns a goal about `Step.outcome` into one about `Accepts`, which lists only the effects that matter. -/
macro "read_effects" : tactic => `(tactic| (
  refine Good.outcome ?_
  conv => arg -1; simp +zetaDelta [Effect.of, List.flatMap_map, ← List.map_eq_flatMap]))

end Ensemble
