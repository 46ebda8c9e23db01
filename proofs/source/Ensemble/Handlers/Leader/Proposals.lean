import Ensemble.Handlers.Leader.Links
import Ensemble.Quorums
/-!
# The leader's proposals

The leader proposes transactions and reconfigurations as the contract demands. Each rule of `MayPropose` rests on one
premise of the core:

* The first entry names the voters: `onSubmitted_good` needs RECFG-9.logged.
* One change at a time: `canReconfigure_single` needs RECFG-1.single.
* The old and the new quorums overlap: `canReconfigure_overlap` needs RECFG-1.overlap.

The variables are those of Coupling.lean. In addition, `v` is a transaction, and `proposed` is a configuration.
-/

namespace Ensemble
open Source Core Unfolding LeaderSimp
variable {env : Env} {p q v entry config proposed : V} {E : Expect} {h : Host} {c : Memory} {x : Context}

/-! ## Any entry -/

/-- The leader adds the entry to its history, sends it to its followers, and logs it. `q` is `p` after the entry's
configuration, if any, has taken effect. -/
theorem propose_good (leader : Leader env E x p h c) (kind : (top p).kind = "Broadcasting")
    (next : Zxid.of (entry.get "zxid") = ⟨(top p).lastProposed.epoch, (top p).lastProposed.counter + 1⟩)
    (logged : fields q = { fields p with known := (fields p).known.log env.config entry }) (same : top q = top p)
    (links : Links x (records q) (lines% h))
    (may : ∀ initial fresh, MayPropose env.config ⟨h.disk.log, initial, h.state, true, fresh⟩ entry) :
    Good env 5 (Leading env) h c (Broadcast.propose q entry) := by
  refine .rely fun sane => ?_
  obtain ⟨initial, fresh, rfl, rfl, serving⟩ := leader.whenServing kind
  have ⟨epoch, positive⟩ := serving.proposed
  have latest := serving.latest
  rw [of_entry, epoch] at next
  generalize (top p).lastProposed = old at next epoch positive latest
  have later : last h.disk.log < zxidOf entry := by simp only [next, Zxid.le_iff, Zxid.lt_iff] at latest ⊢; omega
  have newEpoch : ((entry.get "zxid").get "epoch").int = h.disk.acceptedEpoch := congrArg Zxid.epoch next
  have history : q.get "history" = p.get "history" := congrArg Fields.history logged
  have delivered (enabled : AllowsReconfiguration env.config) :
      ((fields p).known.log env.config entry).committed.version ≤ last h.state := by
    unfold Known.log
    split
    case isFalse => exact leader.delivered rfl enabled
    case isTrue changes =>
      rw [leader.base.configured.version enabled, versionOf]
      cases found : lastReconfiguration h.disk.log
      · exact (sane.sorted.prefix leader.base.mem.state_prefix).last_le List.nil_prefix
      · exact (lastReconfiguration_mem found).elim ((may initial fresh).single changes.2 _)
  walk given [leader.role, same] with
  | Step.outcome (V.get _ "state") _ _ =>
    refine .prepend persist_become ?_
    conv => arg -1; simp [Effect.of]
    refine .effect ⟨_, serving.leads, rfl, rfl, rfl, later, by simp [next], by simp [next]; omega, may ..⟩ ?_
    simp only [Memory.next, serving.leads, Option.map_some, Host.run]
    refine Links.broadcast (p := q) (lead := .propose ⟨h.disk.log, initial, h.state, true, fresh⟩ h.receivedUp entry)
      (proposed' := h.disk.log ++ [entry]) (informed' := h.state)
      (by exact links.grow (List.prefix_append ..) (by simp) rfl (List.prefix_refl _) Lead.propose_keepsFences)
      rfl (fun l => if l.isObserver then none else some (.proposal entry)) (fun _ => by path) (fun l s flow => ?_)
      fun sentDown links => ?_
    · cases observer : l.isObserver <;> rw [observer] at flow
      · exact flow.proposal (List.prefix_refl _)
      · exact flow
    refine log_good (p := p) (x := entry) leader.base (.inl ⟨_, rfl, by simp, by simp⟩) later
      (appended := by path [logged, history]) fun stored token role known base => ?_
    have proposed : (top stored).lastProposed = zxidOf entry := by path [role]
    have ⟨floor, ownAck, kept⟩ :
      (top p).floor = (top stored).floor ∧ (top p).ownAck = (top stored).ownAck ∧ records q = records stored := by
        path [role]
    rw [kept] at links
    refine Leader.leading ⟨base, by path [role], leader.uplink,
      .serving (by path [role, newEpoch, Host.run, Host.written]) ?_, by exact links, fun _ => known ▸ delivered⟩
    refine ⟨rfl, floor ▸ serving.floor, ownAck ▸ serving.ownAck.append later, ?_, ?_,
      List.forall_mem_append.2 ⟨serving.entries, ?_⟩⟩
    all_goals simp [proposed, next, Host.run, Host.written, Zxid.lt_iff] <;> omega

/-! ## Transactions -/

/-- With reconfiguration, the leader proposes a transaction only after an entry that names the voters. -/
theorem onSubmitted_good (leader : Leader env E x p h c) :
    Good env 5 (Leading env) h c (Broadcast.onSubmitted env.config p v) := by
  walk [leader.leading, leader.leaving] given [leader.role] with
  | Broadcast.propose _ ?entry =>
    have plain : ¬isReconfiguration entry := by path [isReconfiguration]
    have named (enabled : AllowsReconfiguration env.config) : h.disk.log.any isReconfiguration := by
      have logged : (fields p).known.lastSeen.version.counter ≠ 0 := by
        path [isEnabled_iff.2 enabled, fields, Known.of, Voters.of]
      refine Decidable.byContradiction fun none => logged ?_
      rw [leader.base.configured.version enabled, versionOf, lastReconfiguration_none.2 none]
      rfl
    exact propose_good leader (by path) (by path) (by path) rfl leader.links
      (fun _ _ => ⟨fun enabled => by rw [List.any_append, named enabled]; rfl,
        (absurd · plain), (absurd · plain), (absurd · plain)⟩)

/-! ## Reconfigurations -/

/-- Proves a goal `Js.isRight (canReconfigure ..) → fact` on each path through that function. -/
local macro "each_right" : tactic => `(tactic| (
  generalize same : Reconfiguration.canReconfigure _ _ _ = result
  revert same
  repeat' refine of_branches (holds := fun branch => branch = result → _) ?_ ?_ <;> intro_path
  all_goals intro same; subst same; simp [Js.isRight, Js.left, Js.right, fields, Known.of, Voters.of] <;> path))

/-- Only a server with reconfiguration accepts a change. -/
theorem canReconfigure_right : Js.isRight (Reconfiguration.canReconfigure config p proposed) →
    Membership.isEnabled config ∧ (Reconfiguration.canReconfigure config p proposed).get "right" = p := by
  each_right

/-- The leader accepts a change only if none is pending. -/
theorem canReconfigure_single : Js.isRight (Reconfiguration.canReconfigure config p proposed) →
    (fields p).known.committed.version = (fields p).known.lastSeen.version := by
  each_right

/-- The leader accepts only quorums that overlap its present ones. -/
theorem canReconfigure_overlap (accepted : Js.isRight (Reconfiguration.canReconfigure config p proposed))
    (old : AreValid (fields p).known.lastSeen.quorums) (new : AreValid (proposed.get "quorums")) :
    Overlap (fields p).known.lastSeen.quorums (proposed.get "quorums") := by
  obtain same | near : Quorum.areSame (fields p).known.lastSeen.quorums (proposed.get "quorums") ∨
      Quorum.overlap (fields p).known.lastSeen.quorums (proposed.get "quorums") := by
    revert accepted
    each_right
  · exact .inl (old.same new same)
  · exact old.overlap new near

attribute [local folded] Reconfiguration.canReconfigure

/-- After discovery, it does not matter which learners the core counts, because `isQuorum` asks only about voters. -/
theorem Links.recount {counts : V → V} {all} (links : Links x (records p) all) (late : x.lead ≠ none)
    (recounted : learners q = (learners p).map fun v => v.set "isCounted" (counts v)) : Links x (records q) all := by
  refine ⟨by simpa [records, recounted, List.pairwise_map, record, idOf] using links.unique, ?_⟩
  simp only [records, recounted, List.forall_mem_map]
  intro old listed
  rw [show record (old.set "isCounted" (counts old)) = { record old with isCounted := (counts old).bool } by path]
  cases links.each _ (List.mem_map_of_mem listed) with
  | new stage blank => exact .new stage blank
  | offered stage offered => exact .offered stage offered
  | promised stage isOpen promised _ searching => exact .promised stage isOpen promised (absurd · late) searching
  | fenced stage isOpen promised serving placed => exact .fenced stage isOpen promised serving placed
  | forwarding stage isOpen forwarding => exact .forwarding stage isOpen { forwarding with }

theorem onReconfiguration_good (leader : Leader env E x p h c) (valid : AreValid (proposed.get "quorums")) :
    Good env 5 (Leading env) h c (Reconfiguration.onReconfiguration env.config p v proposed) := by
  refine .rely fun sane => ?_
  by_cases accepted : Js.isRight (Reconfiguration.canReconfigure env.config p proposed)
  case neg => walk [leader.leading] given [accepted]
  have ⟨enabled, right⟩ := (canReconfigure_right accepted).imp_left isEnabled_iff.1
  have configured := leader.base.configured
  walk [leader.leading] given [accepted] with
  | Broadcast.propose ?next ?entry =>
    have kind : (top p).kind = "Broadcasting" := by path
    have ⟨changes, quorums⟩ : isReconfiguration entry ∧ quorumsOf entry = proposed.get "quorums" := by
      path [isReconfiguration, quorumsOf]
    have delivered := leader.delivered (leader.hasEntries.2 kind) enabled
    rw [canReconfigure_single accepted, configured.version enabled] at delivered
    have overlap := canReconfigure_overlap accepted (configured.quorums ▸ env.valid sane) valid
    have links : Links x (records next) (lines% h) :=
      leader.links.recount (Option.isSome_iff_ne_none.1 (leader.hasLead.2 (.inr kind)))
        (by simp [next, learners, right, -List.map_inj_left]; rfl)
    exact propose_good leader kind (by path) (by simp [next, entry, right]) (by path [right, leader.role]) links
      fun _ _ => {
        first := fun _ => by simp [changes]
        enabled := fun _ => enabled
        single := fun _ _ member changes => Zxid.le_trans (sane.sorted.le_version member changes) delivered
        overlap := fun _ => quorums ▸ ⟨valid, configured.quorums ▸ overlap⟩ }

end Ensemble
