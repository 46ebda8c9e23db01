import Ensemble.Statement
import Source.Values
import Lean.Elab.Tactic.Basic
import Lean.Meta.Tactic.Apply
import Lean.Meta.Tactic.Delta
import Lean.Meta.Tactic.Simp.Main
/-!
# The tokens are consecutive

Only `persist` emits a `Persist` effect or changes `nextToken`, and no handler drops or reorders its result. The proof
checks that on every path through `step`. It needs no invariant, and reads no condition.

`p` is a state of the core, `o` is an outcome, and `n` is the next token before it.
-/

namespace Ensemble.Tokens
open Source Core
variable {p o v config : V} {n : Int} {l m : List V}

/-- The writes of the outcome have the tokens from `n` on, and its state has the next one. -/
def IsNumbered (n : Int) (o : V) : Prop := Counts n (tokensOf (o.get "effects").list) (nextTokenOf (o.get "state"))

theorem counts_append {early late middle next} (first : Counts n early middle) (second : Counts middle late next) :
    Counts n (early ++ late) next := by
  induction early generalizing n <;> grind [Counts]

/-- The rule for `if`. -/
theorem either {α} (holds : α → Prop) (test) [Decidable test] (a b : α) (yes : holds a) (no : holds b) :
    holds (ite test a b) := by split <;> assumption

theorem andThen {next : V → V} (first : IsNumbered n o) (second : ∀ p, IsNumbered (nextTokenOf p) (next p)) :
    IsNumbered n (Step.andThen next o) := by
  have both := counts_append first (second _)
  refine either _ _ _ _ first ?_
  dsimp only
  split <;> simp_all [IsNumbered, tokensOf]

theorem stay (start : nextTokenOf p = n) : IsNumbered n (Step.stay p v) := by
  simpa [IsNumbered, Step.stay, Step.nothing, tokensOf, Counts]

theorem forEach {handler : V → V → V} (start : nextTokenOf p = n)
    (each : ∀ p v, IsNumbered (nextTokenOf p) (handler p v)) : IsNumbered n (Step.forEach l handler p) := by
  subst start
  refine fix_induction (fun go : List V → (V → V → V) → V → V => ∀ l p, IsNumbered (nextTokenOf p) (go l handler p))
    (by simp [IsNumbered, Js.idle, tokensOf, Counts]) (fun go ih l p => ?_) l p
  refine either _ _ _ _ ?_ (andThen (ih _ _) (ih _))
  cases l with
  | nil => exact stay rfl
  | cons v => exact either _ _ _ _ (stay rfl) (each p v)

/-! ## Evaluation -/

-- Otherwise `apply` would try to evaluate each handler.
attribute [local irreducible] IsNumbered

@[local simp] theorem tokensOf_nil : tokensOf [] = [] := (rfl)
@[local simp] theorem tokensOf_cons : tokensOf (v :: l) =
    (if (v.get "kind").str = "Persist" then [(v.get "token").int] else []) ++ tokensOf l := (rfl)
@[local simp ↓] theorem tokensOf_append : tokensOf (l ++ m) = tokensOf l ++ tokensOf m := List.flatMap_append
@[local simp ↓] theorem tokensOf_ite {test} [Decidable test] :
    tokensOf (ite test l m) = ite test (tokensOf l) (tokensOf m) := apply_ite ..
@[local simp] theorem tokensOf_flatMap {f : V → List V} : tokensOf (l.flatMap f) = l.flatMap fun v => tokensOf (f v) :=
  List.flatMap_assoc
@[local simp] theorem tokensOf_map {f : V → V} : tokensOf (l.map f) = l.flatMap fun v => tokensOf [f v] := by
  rw [List.map_eq_flatMap, tokensOf_flatMap]
@[local simp] theorem flatMap_nothing : l.flatMap (fun _ => ([] : List Int)) = [] := by simp

@[local simp] theorem concatMap_eq {f} : FastCopy.concatMap l f = l.flatMap f := by
  match l with
  | [] | _ :: _ :: _ => simp [FastCopy.concatMap, List.flatMap_map] <;> omega
  | [_] => simp [FastCopy.concatMap, Js.index]

open Lean Meta Elab Tactic

/-- The results of these functions do not matter. Skipping them only saves time. -/
def isSkipped (name : Name) : Bool :=
  [`Core.History, `Core.Sequence, `Core.ElectionHints, ``LeaderSyncMode.chooseSync, ``Js.filter, ``V.set].any
    (·.isPrefixOf name)

theorem get_hit (v x : V) (k) : (v.set k x).get k = x := by simp
theorem get_miss (v x : V) (k j) (differ : (j = k) = False) : (v.set k x).get j = v.get j := by simp [differ]
theorem get_inner (v w : V) (k) (same : v = w) : v.get k = w.get k := same ▸ rfl
theorem get_both (c) (_ : Decidable c) (a b : V) (k) : (ite c a b).get k = ite c (a.get k) (b.get k) := get_ite

/-- One step of reading a field of an object. Returns the new term and the proof that it is equal. -/
partial def readField (object key : Expr) : SimpM (Option (Expr × Expr)) := do
  let object ← whnfR object
  let field (object : Expr) := mkApp2 (mkConst ``V.get) object key
  match object.getAppFn.constName?, object.getAppArgs with
  | some ``V.set, #[older, other, value] =>
    if other == key then return some (value, mkApp3 (mkConst ``get_hit) older value key)
    let comparison ← Simp.simp (← mkEq key other)
    unless comparison.expr.isFalse do return none
    return comparison.proof?.map (field older, mkApp5 (mkConst ``get_miss) older value other key ·)
  | some ``V.get, #[outer, other] =>
    let some (inner, proof) ← readField outer other | return none
    return some (field inner, mkApp4 (mkConst ``get_inner) object inner key proof)
  | some ``ite, #[type, test, decision, yes, no] =>
    let both := mkApp5 object.getAppFn type test decision (field yes) (field no)
    return some (both, mkApp5 (mkConst ``get_both) test decision yes no key)
  | some name, _ =>
    if name.getRoot != `Core || isSkipped name then return none
    readField (← delta? object).get! key
  | _, _ => return none

/-- Unfolds the functions of the core. Skips the conditions, and the fields that the goal does not read. -/
simproc_decl unfoldLazily (_) := fun term => do
  if let mkApp2 (.const ``V.get _) object key := term then
    let some (expr, proof) ← readField object key | return .continue
    return .visit { expr, proof? := proof }
  let name := term.getAppFn.constName
  if isSkipped name || term.eq?.any (·.1.isConstOf ``Bool) then return .done { expr := term }
  if name.getRoot != `Core || name == ``FastCopy.concatMap then return .continue
  let expr := (← delta? term).get!
  return .visit { expr, proof? := ← mkExpectedTypeHint (← mkEqRefl term) (← mkEq term expr) }

macro "evaluate" : tactic => `(tactic| simp [↓unfoldLazily, IsNumbered, nextTokenOf, Counts, *])

/-- Takes one step into the outcome: splits an `if`, or unfolds a handler. -/
elab "enter_outcome" : tactic => liftMetaTactic fun goal => do
  let .app holds outcome ← whnfCore (← instantiateMVars (← goal.getType)) | failure
  guard (holds.isAppOf ``IsNumbered)
  let outcome ← whnfCore outcome
  let (name, arguments) := (outcome.getAppFn.constName, outcome.getAppArgs)
  if name == ``ite then
    let motive := Expr.lam `value arguments[0]! (.app holds (mkAppN (.bvar 0) arguments[5:])) .default
    return ← withReducible <| goal.apply (mkAppN (mkConst ``either [.one]) (#[arguments[0]!, motive] ++ arguments[1:5]))
  guard (name.getRoot == `Core && !(`Core.Step).isPrefixOf name)
  return [← goal.replaceTargetDefEq (.app holds (← delta? outcome).get!)]

/-- Follows every path, and evaluates its end. The rules cover other handlers. -/
macro "follow" " [" rules:term,* "]" : tactic => `(tactic| (
  repeat' first
    | with_reducible first | intro _ | apply andThen | apply forEach | apply stay $[| apply $rules]*
    | enter_outcome
  all_goals first | with_reducible assumption | with_reducible rfl | evaluate))

/-! ## The core -/

theorem onReconfiguration {proposed} :
    IsNumbered (nextTokenOf p) (Reconfiguration.onReconfiguration config p v proposed) := by
  let holds (result : V) := Js.isRight result = false ∨ result.get "right" = p
  obtain refused | accepted : holds (Reconfiguration.canReconfigure config p proposed) := by
    repeat' apply either holds
    all_goals simp [holds, Js.isRight, Js.left, Js.right]
  · simp only [Reconfiguration.onReconfiguration, refused, Bool.not_false, Bool.true_or, if_true]
    evaluate
  · simp only [Reconfiguration.onReconfiguration, accepted]
    enter_outcome <;> evaluate

section
-- Each handler with many callers has a lemma, so that the proof follows it only once.
variable {w : V} {id : Int} (start : nextTokenOf p = n)
include start

theorem commitUpTo : IsNumbered n (Broadcast.commitUpTo config p v) := by
  subst start
  follow []

theorem sendSyncBatch : IsNumbered n (Synchronization.sendSyncBatch config p v w) := by
  subst start
  follow []

theorem onCommit : IsNumbered n (Broadcast.onCommit config p v) := by
  subst start
  follow []

theorem onProposal : IsNumbered n (Broadcast.onProposal config p v) := by
  subst start
  follow []

theorem onVote : IsNumbered n (ElectionElection.onVote config p v id w) := by
  subst start
  follow []

theorem onRoleEvent : IsNumbered n (Peer.onRoleEvent config p v) := by
  subst start
  follow [commitUpTo, sendSyncBatch, onCommit, onProposal]

theorem handle : IsNumbered n (Peer.handle config p v) := by
  subst start
  follow [commitUpTo, sendSyncBatch, onProposal, onVote, onRoleEvent, onReconfiguration]

end

theorem enter : IsNumbered n o → IsNumbered n (Peer.enter config o) := by
  refine fix_induction (fun go : V → V → V => ∀ o, IsNumbered n o → IsNumbered n (go config o))
    (fun _ => id) (fun go ih o before => ?_) o
  simp only [IsNumbered, nextTokenOf] at before
  follow [ih]

theorem _root_.Ensemble.consecutiveTokens : ConsecutiveTokens where
  initial _ := by evaluate
  step config p event := by
    have numbered : IsNumbered (nextTokenOf p) (Peer.step config p event) :=
      either _ _ _ _ (handle rfl) (enter (handle rfl))
    rwa [IsNumbered] at numbered
  trim _ _ _ := by evaluate

end Ensemble.Tokens
