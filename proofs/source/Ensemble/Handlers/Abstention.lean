import Ensemble.Handlers.Storage
import Ensemble.Quorums
/-!
# The votes of a server with a lost disk

Such a server never detects a first start, because it has found damage, has a transaction in its log, or lacks a blank
vote from its survivor. It therefore keeps abstaining. Election.lean concludes that it does not become a leader.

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

/-! ## The recorded votes -/

/-- The recorded vote does not show a first start, if it comes from the survivor of a server with an empty log. -/
def Env.Admits (env : Env) (disk : Disk) (sender : Int) (recorded : V) : Prop :=
  disk.loss = some (.empty sender) → disk.log = [] →
    Quorum.areSame ((recorded.get "configuration").get "quorums") (listedIn env.config) →
    (recorded.get "state").str = "LOOKING" → zxidOf (recorded.get "vote") = .zero →
    ((recorded.get "vote").get "peerEpoch").int = -2

/-- The Map has no blank vote of the survivor. -/
def Env.AdmitsAll (env : Env) (disk : Disk) (votes : List V) : Prop :=
  ∀ pair ∈ votes, env.Admits disk (Js.key pair).int (Js.index pair.list 1)

theorem Env.AdmitsAll.add {sender : V} (old : env.AdmitsAll disk votes) (new : env.Admits disk sender.int vote) :
    env.AdmitsAll disk (Js.newMap (votes ++ [.array [sender, vote]])) := fun pair member =>
  (List.mem_append.1 (mem_newMap member)).elim (old pair) fun added => List.mem_singleton.1 added ▸ new

theorem Env.AdmitsAll.get (all : env.AdmitsAll disk votes) (id) :
    env.Admits disk id (Js.get votes (.number id)) := by
  rw [Js.get, Js.find]
  cases found : votes.find? _ with
  | none => simp [Env.Admits, Js.index]
  | some pair =>
    have key := List.find?_some found
    simpa [same_number.1 key] using all pair (List.mem_of_find?_eq_some found)

/-- RECFG-9: a server with an empty log records the hint of a vote, if that hint lists other voters. -/
theorem Base.admits {event sender} (base : Base env E (fields p) disk unsynced state)
    (notified : (event.get "kind").str = "Notified" ∧ (event.get "from").int = sender)
    (survives : disk.loss = some (.empty sender) → ¬IsBlankVote env.config event sender) :
    env.Admits disk sender ((event.get "notification").set "configuration"
      (ElectionHints.electorateOf env.config p (event.get "notification"))) := by
  simp only [Env.Admits, get_set, String.reduceEq, if_true, if_false]
  refine fun lost empty same looking zero => Decidable.by_contra fun blank =>
    survives lost ⟨notified.1, notified.2, looking, zero, blank, fun enabled present version => ?_⟩
  have incomplete : p.get "incomplete" ≠ .undefined := (base.aware.lost (by simp [lost])).1
  have known := base.configured.empty enabled empty
  simp [fields, Known.of, Voters.of] at known
  simp [known, incomplete, present, isEnabled_iff.2 enabled] at same
  grind [Zxid.zero]

/-! ## The server's own vote -/

attribute [folded] Vote.isAbstention ElectionIncomplete.isDeclared ElectionIncomplete.shouldWithdraw

/-- What a LOOKING server with a lost disk keeps in its role. -/
def Abstains (env : Env) (disk : Disk) (role : V) : Prop :=
  env.AdmitsAll disk (role.get "received").list ∧ Vote.isAbstention (role.get "proposal") ∧
    (role.get "finalizing").bool = false

namespace Base
variable (base : Base env E (fields p) disk unsynced state) (lost : disk.loss = some loss)
include base lost

/-- No declaration lets a quorum of blank votes suffice. -/
theorem undeclared : ¬(ElectionIncomplete.isDeclared p ∧ Membership.isEnabled env.config = false) := by
  have knows : KnowsOfLoss _ _ ((p.get "incomplete").get "loss") _ := base.aware.knows loss lost
  path [ElectionIncomplete.isDeclared, Membership.isEnabled, knows.undeclared]

/-- The server does not take the ensemble for a new one. -/
theorem detectFirstStart (sorted : Sorted disk.log) (all : env.AdmitsAll disk votes) :
    Base env E (fields (ElectionIncomplete.detectFirstStart env.config p votes)) disk unsynced state := by
  have incomplete : p.get "incomplete" ≠ .undefined := (base.aware.lost (by simp [lost])).1
  have knows : KnowsOfLoss _ _ ((p.get "incomplete").get "loss") _ := base.aware.knows loss lost
  have self : (p.get "self").int = env.n := base.self
  have undeclared := base.undeclared lost
  generalize result : ElectionIncomplete.detectFirstStart env.config p votes = q
  rw [show fields q = { fields p with incomplete := q.get "incomplete" } by simp [← result, incomplete, fields]]
  subst result
  refine { base with
    aware := ⟨by simp [lost], fun _ => ⟨by simp [incomplete], ?_⟩, by simpa [lost, incomplete] using knows⟩ }
  cases loss with
  | damaged => rcases knows.damaged rfl with reported | reported <;> simp [incomplete, undeclared, reported]
  | empty survivor =>
    have ⟨other, voter⟩ := knows.empty survivor rfl
    simp [incomplete, undeclared, self, base.quorums]
    intro _ _ zero _
    have ends : last disk.log = .zero :=
      (base.mem.lastZxid sorted).symm.trans (by simpa [fields, zxidOf, Zxid.zero, -of_entry] using zero)
    have empty := List.prefix_nil.1 (sorted.prefix_of_le List.prefix_rfl List.nil_prefix (by simp [ends]))
    have notBlank := all.get survivor lost empty
    rw [show ownQuorums env.config disk.log = listedIn env.config by simp [empty, ownQuorums, quorumsAfter]]
    exact ⟨_, includes_number.1 voter, by simp [other]; grind [Zxid.zero]⟩

theorem ownVote : Vote.isAbstention ((ElectionElection.ownVote env.config p).get "vote") := by
  have incomplete : p.get "incomplete" ≠ .undefined := (base.aware.lost (by simp [lost])).1
  path [Vote.isAbstention, base.abstains (by simp [lost]), incomplete, apply_ite V.int]

theorem shouldAdopt {current} : ElectionElection.shouldAdopt env.config p vote current = false := by
  simp [base.abstains (by simp [lost])]

/-- A server is not its own survivor. -/
theorem admitsOwn (all : env.AdmitsAll disk votes) :
    env.AdmitsAll disk (votes ++ [.array [p.get "self", vote]]) :=
  List.forall_mem_append.2 ⟨all, List.forall_mem_singleton.2 fun wiped =>
    absurd base.self ((base.aware.knows loss lost).empty _ (Option.some.inj (lost.symm.trans wiped))).1⟩

end Base

/-- A server that withdraws its declaration never detects a first start, which is right after any loss. -/
theorem Base.withdraw (base : Base env E (fields p) disk unsynced state) (declared : ElectionIncomplete.isDeclared p) :
    Base env E (fields (p.set "incomplete" ElectionElection.WITHDRAWN)) disk unsynced state := by
  have defined : p.get "incomplete" ≠ .undefined := fun none => by
    simp [ElectionIncomplete.isDeclared, none] at declared
  rw [show ∀ incomplete, fields (p.set "incomplete" incomplete) = { fields p with incomplete } by simp [fields]]
  exact { base with
    aware := ⟨fun intact _ => base.aware.intact intact defined, by simp,
      fun loss lost => ⟨by simp, by simp, (base.aware.knows loss lost).empty, by simp⟩⟩ }

end Ensemble
