import Ensemble.Handlers.Storage
/-!
# The votes of a server with a lost disk

Such a server never detects a first start, because it has found damage or lacks a blank vote from its survivor. It
therefore keeps abstaining. Election.lean concludes that it does not become a leader.

`p` is a state of the core. `votes` is a Map from the id of a server to its recorded vote.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p vote : V} {E : Expect} {disk : Disk} {unsynced : List (Int × Disk)} {state : Log} {loss : Loss}
  {votes : List V}

/-! ## Maps -/

theorem mem_newMap {l : List V} {pair} (member : pair ∈ Js.newMap l) : pair ∈ l :=
  List.foldlRecOn (motive := fun map : List V => ∀ pair ∈ map, pair ∈ l) _ _ (by simp)
    (fun _ _ _ _ => by split <;> grind) pair member

theorem same_number {id : Int} {v : V} : Js.same (.number id) v ↔ v = .number id := by
  cases v <;> simp [Js.same, eq_comm (a := id)]

theorem includes_number {id : Int} {l : List V} : Js.includes l (.number id) ↔ .number id ∈ l := by
  simp [Js.includes, same_number]

/-! ## The recorded votes -/

/-- The notification, or its record, does not show a first start if it comes from the survivor. -/
def Loss.Admits (loss : Loss) (sender : Int) (notification : V) : Prop :=
  loss = .wiped sender → (notification.get "state").str = "LOOKING" → zxidOf (notification.get "vote") = .zero →
    ((notification.get "vote").get "peerEpoch").int = -2

/-- The Map has no blank vote of the survivor. -/
def Loss.AdmitsAll (loss : Loss) (votes : List V) : Prop :=
  ∀ pair ∈ votes, loss.Admits (Js.key pair).int (Js.index pair.list 1)

theorem Loss.AdmitsAll.add {sender : V} (old : loss.AdmitsAll votes) (new : loss.Admits sender.int vote) :
    loss.AdmitsAll (Js.newMap (votes ++ [.array [sender, vote]])) := fun pair member =>
  (List.mem_append.1 (mem_newMap member)).elim (old pair) fun added => List.mem_singleton.1 added ▸ new

theorem Loss.AdmitsAll.get (all : loss.AdmitsAll votes) (id) : loss.Admits id (Js.get votes (.number id)) := by
  rw [Js.get, Js.find]
  cases found : votes.find? _ with
  | none => simp [Loss.Admits, Js.index]
  | some pair =>
    have key := List.find?_some found
    simpa [same_number.1 key] using all pair (List.mem_of_find?_eq_some found)

/-! ## The server's own vote -/

attribute [folded] Vote.isAbstention ElectionIncomplete.isDeclared ElectionIncomplete.shouldWithdraw

/-- What a LOOKING server with a lost disk keeps in its role. -/
def Abstains (loss : Loss) (role : V) : Prop :=
  loss.AdmitsAll (role.get "received").list ∧ Vote.isAbstention (role.get "proposal") ∧
    (role.get "finalizing").bool = false

namespace Base
variable (base : Base env E (fields p) disk unsynced state) (lost : disk.loss = some loss)
include base lost

theorem undeclared : ElectionIncomplete.isDeclared p = false := by
  have knows : KnowsOfLoss _ _ ((p.get "incomplete").get "loss") _ := base.aware.knows loss lost
  path [ElectionIncomplete.isDeclared, knows.undeclared]

/-- The server does not take the ensemble for a new one. -/
theorem detectFirstStart (all : loss.AdmitsAll votes) (config) :
    Base env E (fields (ElectionIncomplete.detectFirstStart config p votes)) disk unsynced state := by
  have incomplete : p.get "incomplete" ≠ .undefined := (base.aware.lost (by simp [lost])).1
  have knows : KnowsOfLoss _ _ ((p.get "incomplete").get "loss") _ := base.aware.knows loss lost
  have self : (p.get "self").int = env.n := base.static.self
  have undeclared := base.undeclared lost
  generalize result : ElectionIncomplete.detectFirstStart config p votes = q
  rw [show fields q = { fields p with incomplete := q.get "incomplete" } by simp [← result, incomplete, fields]]
  subst result
  refine { base with
    static := { base.static with }
    aware := ⟨by simp [lost], fun _ => ⟨by simp [incomplete], ?_⟩, by simpa [lost, incomplete] using knows⟩ }
  cases loss with
  | damaged => rcases knows.damaged rfl with reported | reported <;> simp [incomplete, undeclared, reported]
  | wiped survivor =>
    have ⟨other, voter⟩ := knows.wiped survivor rfl
    have notBlank := all.get survivor rfl
    simp [incomplete, undeclared, self, Zxid.zero, base.static.quorums.2] at notBlank ⊢
    intros
    exact ⟨_, includes_number.1 voter, by simp [other, Zxid.zero]; grind⟩

theorem ownVote : Vote.isAbstention ((ElectionElection.ownVote env.config p).get "vote") := by
  have incomplete : p.get "incomplete" ≠ .undefined := (base.aware.lost (by simp [lost])).1
  path [Vote.isAbstention, base.abstains (by simp [lost]), incomplete, apply_ite V.int]

theorem shouldAdopt {current} : ElectionElection.shouldAdopt env.config p vote current = false := by
  simp [base.abstains (by simp [lost])]

/-- A server is not its own survivor. -/
theorem admitsOwn (all : loss.AdmitsAll votes) : loss.AdmitsAll (votes ++ [.array [p.get "self", vote]]) :=
  List.forall_mem_append.2 ⟨all, List.forall_mem_singleton.2 fun wiped =>
    absurd base.static.self ((base.aware.knows loss lost).wiped _ wiped).1⟩

end Base

/-- A declared server has an intact disk, so it may change what it records about its loss. -/
theorem Base.withdraw {incomplete} (base : Base env E (fields p) disk unsynced state)
    (declared : ElectionIncomplete.isDeclared p) :
    Base env E (fields (p.set "incomplete" incomplete)) disk unsynced state := by
  have intact : disk.loss = none :=
    Option.eq_none_iff_forall_ne_some.2 fun _ lost => by simp [base.undeclared lost] at declared
  have defined : p.get "incomplete" ≠ .undefined := fun none => by
    simp [ElectionIncomplete.isDeclared, none] at declared
  rw [show fields (p.set "incomplete" incomplete) = { fields p with incomplete } by simp [fields]]
  exact { base with
    static := { base.static with }
    aware := ⟨fun _ _ => base.aware.intact intact defined, absurd intact, by simp [intact]⟩ }

end Ensemble
