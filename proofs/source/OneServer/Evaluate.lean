import OneServer.Outcomes
import Lean.Elab.Tactic.Basic
import Lean.Meta.Tactic.Cases
import Lean.Meta.Tactic.Delta
import Lean.Meta.Tactic.Simp.Main
/-!
# Symbolic evaluation of the translated core

The tactic `evaluate` is `simp` that also unfolds the functions of `Core`, whatever their names. It is lazy: it computes
only the fields that the goal reads. The tactic `conclude` proves what remains from the invariant.
-/

namespace Source.OneServer
open Core Lean Meta

/-! ## Functions that have lemmas instead of being unfolded -/

def hasLemmas (name : Name) : Bool :=
  let prefixes := [`Core.Sequence, `Core.History, ``Zxid.isAfter, ``Zxid.isBefore, ``Zxid.equals, ``Zxid.max,
    ``FastCopy.concatMap, ``LeaderSyncMode.chooseSync]
  name != ``History.isNext && prefixes.any (·.isPrefixOf name)

/-- No rule of one server depends on a quorum or a vote. Skipping these functions only saves time. -/
def isIrrelevant (name : Name) : Bool :=
  [`Core.Quorum, `Core.Membership, `Core.Vote, `Core.Summary, `Core.KnownConfigurations, `Core.ElectionIncomplete,
    `Core.ElectionSuspects, `Core.ElectionReconfiguration, `Core.ElectionNotify, ``Rules.isQuorumOfEach,
    ``Rules.«ELEC-5.unanimous»].any (·.isPrefixOf name)

attribute [scoped simp] equals_iff Before Same Disk.write Monitor.onEffect Monitor.hasPromised
  Monitor.hasAdopted List.flatMap_map Js.isRight Js.left Js.right

@[scoped simp] theorem zxid_comparisons {a b : V} : (Zxid.isAfter a b ↔ b ≺ a) ∧ (Zxid.isAfter a b = false ↔ a ≼ b) ∧
    (Zxid.isBefore a b ↔ a ≺ b) ∧ (Zxid.isBefore a b = false ↔ b ≼ a) ∧ (Zxid.equals a b = false ↔ ¬Same a b) := by
  simp only [isAfter_eq, isBefore_eq, ← Bool.not_eq_true, equals_iff, decide_eq_true_eq, and_self]

@[scoped simp] theorem concatMap_eq {l : List V} {f} : FastCopy.concatMap l f = l.flatMap f := by
  match l with
  | [] | _ :: _ :: _ => simp [FastCopy.concatMap, List.flatMap_map] <;> omega
  | [_] => simp [FastCopy.concatMap, Js.index]

@[scoped simp] theorem ite_eq_string {c} [Decidable c] {a b s : String} : ite c a b = s ↔ c ∧ a = s ∨ ¬c ∧ b = s := by
  split <;> simp [*]

@[scoped simp] theorem sync_mode {rules source zxid} :
    let type := (((LeaderSyncMode.chooseSync rules source zxid).get "mode").get "type").str
    type ≠ "LEADERINFO" ∧ type ≠ "ACKEPOCH" ∧ type ≠ "NEWLEADER" ∧ type ≠ "ACK" := by
  simp [LeaderSyncMode.chooseSync]

@[scoped simp] theorem notifications_unwatched {config peer} :
    (∀ vote, watched (ElectionNotify.notifyVoters config peer vote) = []) ∧
    ∀ server, watched (ElectionNotify.notifyOne config peer server) = [] := by
  simp [ElectionNotify.notifyVoters, ElectionNotify.notifyOne, -List.filter_append]

def highest (f : V → Int) (start : Int) (l : List V) : Int := l.foldl (fun best x => max best (f x)) start

/-- The right side shows `grind` that a maximum is at least its start value. -/
@[scoped simp] theorem foldl_max {f : V → Int} {start} {l : List V} :
    l.foldl (fun best x => max best (f x)) start = max start (highest f start l) := by
  refine (Int.max_eq_right (List.foldlRecOn (motive := (start ≤ ·)) _ _ (Int.le_refl _) ?_)).symm
  omega

theorem highest_zxid (start : V) (l : List V) : l.foldl Zxid.max start = start ∨ l.foldl Zxid.max start ∈ l :=
  List.foldlRecOn (motive := fun best => best = start ∨ best ∈ l) _ _ (.inl rfl) (by grind [Zxid.max])
grind_pattern highest_zxid => l.foldl Zxid.max start

theorem learner_role (config peer : V) :
    Membership.learnerRoleOf config peer = "Following" ∨ Membership.learnerRoleOf config peer = "Observing" := by
  simp only [Membership.learnerRoleOf]
  split <;> simp
grind_pattern learner_role => Membership.learnerRoleOf config peer

/-! ## Lazy unfolding -/

theorem get_empty (k) : V.empty.get k = .undefined := rfl
theorem str_undefined : V.undefined.str = "" := rfl
theorem object_defined (v x : V) (k) : v.set k x ≠ .undefined := set_defined
grind_pattern object_defined => v.set k x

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
    if !(`Core).isPrefixOf name || hasLemmas name then return none
    readField (← delta? object).get! key
  | _, _ => return none

/-- Rewrites the whole term, for example with a hypothesis, but does not visit its arguments. -/
def skipArguments (term : Expr) : SimpM Simp.Step := do
  match ← Simp.rewritePost (rflOnly := false) term with
  | .continue result => return .done (result.getD { expr := term })
  | step => return step

/-- Unfolds a call before `simp` visits its arguments. Leaves the outcome in `Safe` to the tactic `walk`. -/
simproc_decl unfoldCore (_) := fun term => do
  if let mkApp2 (.const ``V.get _) object key := term then
    let some (expr, proof) ← readField object key | return .continue
    return .visit { expr, proof? := proof }
  let .const name _ := term.getAppFn | return .continue
  match name.getRoot with
  | `Core =>
    if hasLemmas name then return .continue
    if isIrrelevant name then return ← skipArguments term
    -- With an explicit proof, `simp` also updates the `Decidable` instances that mention the term.
    let expr := (← delta? term).get!
    return .visit { expr, proof? := ← mkExpectedTypeHint (← mkEqRefl term) (← mkEq term expr) }
  | `V => if ← isReducible name then return .visit { expr := (← delta? term).get! } else return .continue
  | _ => return if name == ``Safe || name == ``Js.Ord.equals then .done { expr := term } else .continue

/-! ## The tactics -/

open Parser.Tactic in
/-- A negated comparison keeps its form, so that a later condition on the path can still decide it. -/
macro "evaluate" place:(location)? : tactic =>
  `(tactic| simp -failIfUnchanged [↓unfoldCore, -Int.not_lt, -Int.not_le] $(place)?)

open Parser.Tactic in
/-- `evaluate`, and rewrite with the hypotheses. -/
macro "evaluate!" place:(location)? : tactic =>
  `(tactic| simp -failIfUnchanged [↓unfoldCore, -Int.not_lt, -Int.not_le, *] $(place)?)

/-- The hypothesis about the most recent state on the path. -/
def latestInvariant : MetaM (Option Expr) := do
  (← getLCtx).findDeclRevM? fun fact => do
    return if (← instantiateMVars fact.type).isAppOf ``Invariant then some fact.toExpr else none

/-- Splits the latest invariant into its fields. Drops facts that would only slow down `grind`: the conditions about
quorums, and `batchIsWritten` unless the goal mentions the commit point. -/
elab "select_facts" : tactic => Elab.Tactic.liftMetaTactic1 fun goal => do
  let mut goal := goal
  if let some invariant ← latestInvariant then
    let needsBatch := (← instantiateMVars (← goal.getType)).getUsedConstants.contains ``Monitor.commitPoint
    for only in ← goal.cases invariant.fvarId! do
      goal := only.mvarId
      for (field, fact) in (getStructureFields (← getEnv) ``Invariant).zip only.fields do
        if field == `batchIsWritten && !needsBatch then goal ← goal.tryClear fact.fvarId!
  goal ← goal.casesAnd
  goal.withContext do
    let quorums ← (← getPropHyps).filterM fun fact => do
      return ((← instantiateMVars (← fact.getType)).find? (·.isConstOf ``Rules.isQuorumOfEach)).isSome
    goal.tryClearMany quorums

/-- Proves a goal from the latest invariant and the conditions on the path. -/
macro "conclude" : tactic => `(tactic| evaluate! <;> (
  select_facts
  grind (splits := 40) (ematch := 10)
    [Before, Same, IsWaiting, = get_set, = get_empty, = int_number, = str_string, = str_undefined, = writeAll_nil,
      = areWaiting_push]))

end Source.OneServer
