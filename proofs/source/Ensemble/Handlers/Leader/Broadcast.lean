import Ensemble.Handlers.Leader.Links
/-!
# The leader's commits

The leader commits only entries that a quorum has stored, and announces each commit before the next one. The quorums are
those of its whole log, also when it commits the initial history.

The variables are those of Coupling.lean. In addition, `v` is a learner as the core stores it.
-/

namespace Ensemble
open Source Core Unfolding LeaderSimp
variable {env : Env} {p q v entry z : V} {E : Expect} {h : Host} {c : Memory} {x : Context} {lead : Lead}
  {post : Host → Memory → Prop} {entries initial : Log} {e : Int} {fresh : Connection → V → Prop}

attribute [folded] FastCopy.concatMap

@[simp] theorem concatMap_eq {list expand} : FastCopy.concatMap list expand = list.flatMap expand := by
  match list with
  | [] | [_] | _ :: _ :: _ => simp [FastCopy.concatMap, Js.index] <;> grind

/-! ## Commits -/

/-- The leader announces and delivers committed entries, one after the other. -/
private theorem announce_all {announce : V → List Effect} (entries : Log)
    (links : Links (.sent h.disk.acceptedEpoch lead h.state lead.history h.state) (records p) (lines% h))
    (leads : c.lead = some lead) (established : lead.isEstablished) (whole : h.state ++ entries = lead.floor)
    (announces : ∀ entry ∈ entries, ∃ send, announce entry = (learners p).flatMap send ++ [.deliver entry] ∧
      ∀ v log state, Sends log state (idOf v) (send v) (if (record v).IsForwarded then
        [if (record v).isObserver then .inform entry else .commit (zxidOf entry)] else []))
    (next : ∀ sentDown states, Links (.leading h.disk.acceptedEpoch lead lead.floor) (records p)
      (lines h.downlink h.receivedUp sentDown) → post { h with sentDown, state := lead.floor, states } c) :
    env.Accepts post h c (entries.flatMap announce) := by
  induction entries generalizing h with
  | nil =>
    rw [List.append_nil] at whole
    exact .done (by simpa [← whole] using next h.sentDown h.states (by simpa [Context.leading, ← whole] using links))
  | cons entry entries ih =>
    have ⟨⟨send, same, sends⟩, announces⟩ := List.forall_mem_cons.1 announces
    rw [List.flatMap_cons, same]
    refine .rely fun sane => .append (.append ?_)
    have ⟨sorted, _, floor⟩ := sane.lead lead leads
    have short : h.state ++ [entry] <+: lead.floor := by simp [← whole]
    have early : zxidOf entry ≤ last lead.floor := by simpa using (sorted.prefix floor).last_le short
    refine links.broadcast (proposed' := lead.history) (informed' := h.state ++ [entry]) leads
      (fun l => some (if l.isObserver then .inform entry else .commit (zxidOf entry))) (sends · _ _)
      (fun l s flow => ?_) fun sentDown links => .effect (.inl ⟨lead, leads, established, short⟩) (.done ?_)
    · cases observer : l.isObserver <;> rw [observer] at flow
      · exact flow.committed early
      · exact (flow.proposal (short.trans floor)).committed early
    · exact ih (links.grow (List.prefix_refl _) (by simp) established (List.prefix_append ..))
        (by simpa [Host.run] using whole) next (announces := announces)

/-- The leader may commit any part of its log that consists of new entries up to the zxid. -/
def IsCommittable (env : Env) (h : Host) (initial : Log) (z : V) : Prop :=
  HasQuorum (ownQuorums env.config h.disk.log) fun id =>
    ∀ log, log <+: h.disk.log → last log ≤ .of z → last h.state < last log → id = env.n ∧ h.HasStored log ∨
      HasReceived h id fun up => ∃ zxid ∈ acks up, log <+: initial ∨ zxid.counter ≠ 0 ∧ last log ≤ zxid

/-- A zxid is committable if the leader's own ACK and the ACKs in its records reach it in a quorum. -/
theorem Leader.committable {servers}
    (leader : Leader env .entries
      (.leading h.disk.acceptedEpoch ⟨h.disk.log, initial, h.state, true, fresh⟩ h.state) p h c)
    (serving : Serving (top p) h.disk h.unsynced h.state initial fresh c) (sane : Sane h c)
    (quorum : Quorum.isQuorum (Membership.quorumsOf p) servers = true)
    (members : ∀ id, servers id → id = (p.get "self").int ∧ .of z ≤ (top p).ownAck ∨
      ∃ v ∈ learners p, idOf v = id ∧ (record v).stage = "Synced" ∧ .of z ≤ (record v).acked) :
    IsCommittable env h initial z := by
  refine leader.quorum quorum _ (fun l => l.stage = "Synced" ∧ .of z ≤ l.acked) (fun own log part early _ => ?_)
    (fun l ok ⟨synced, reaches⟩ log part early new => ?_) members
  · exact .inl ⟨rfl, leader.base.stored sane.sorted serving.ownAck part (Zxid.le_trans early own)⟩
  obtain ⟨t, _, _, _, isOpen, forwarding⟩ := ok.whenForwarded (.inr synced)
  cases forwarding.epoch; cases forwarding.leads
  have old : last initial ≤ last h.state :=
    (sane.sorted.prefix leader.base.mem.state_prefix).last_le (sane.lead _ serving.leads).2.1
  have own : (⟨h.disk.acceptedEpoch, 0⟩ : Zxid) < last log := by
    obtain rfl | ⟨log, entry, rfl⟩ := log_cases log
    · have := (sane.sorted.prefix leader.base.mem.state_prefix).last_le List.nil_prefix
      grind
    · have := serving.entries entry (part.subset (by simp))
      grind [last_concat]
  have ⟨received, epoch⟩ : l.acked ∈ acks t.up ∧ l.acked.epoch = h.disk.acceptedEpoch := by
    have := forwarding.acked
    grind [Acked]
  have positive : (⟨h.disk.acceptedEpoch, 0⟩ : Zxid) < l.acked := by grind
  exact .inr (Line.received isOpen forwarding.offer
    ⟨_, received, .inr ⟨by simp only [Zxid.lt_iff] at positive; omega, Zxid.le_trans early reaches⟩⟩)

theorem Known.deliver_le {known : Known} {z} (early : known.committed.version ≤ z) :
    (known.deliver z).committed.version ≤ z := by grind [Known.deliver]

/-- An established leader commits the entries that a quorum has stored. -/
theorem commitUpTo_good
    (leader : Leader env .entries
      (.leading h.disk.acceptedEpoch ⟨h.disk.log, initial, h.state, true, fresh⟩ h.state) p h c)
    (serving : Serving (top p) h.disk h.unsynced h.state initial fresh c)
      (committable : IsCommittable env h initial z) :
    Good env 5 (fun q h c => ∃ x, Leader env .entries x q h c) h c (Broadcast.commitUpTo env.config p z) := by
  refine .rely fun sane => ?_
  have ⟨part, early, _⟩ := Mem.undelivered (history := p.get "history") leader.base.mem sane.sorted sane.small z
  have sorted := sane.sorted.prefix part
  have old : last initial ≤ last h.state :=
    (sorted.prefix (List.prefix_append ..)).last_le (sane.lead _ serving.leads).2.1
  have kind := leader.hasEntries.1 rfl
  have unchanged : ∃ x, Leader env .entries x p h c := ⟨_, leader⟩
  walk with
  | Step.outcome p _ _ => walk
  | Step.outcome ?next _ _ =>
    have some : History.undeliveredUpTo (p.get "history") z ≠ [] := by path
    have ⟨base, known⟩ := leader.base.deliver (q := next) sane.sorted part
    read_loops
    generalize History.undeliveredUpTo (p.get "history") z = entries at some base known part early sorted
    have ⟨final, member, ends⟩ : ∃ final ∈ entries, last (h.state ++ entries) = zxidOf final := by
      obtain ⟨entries, final, rfl⟩ := (log_cases entries).resolve_left some
      exact ⟨final, by simp, by simp [← List.append_assoc]⟩
    have grows := sorted.last_le (List.prefix_append ..)
    refine .commit _ (h.state ++ entries) serving.leads ⟨leader.uplink, by simp, part, rfl, committable.imp fun _ =>
      And.imp_right fun all id voter => all id voter _ part (ends ▸ early _ member) (ends ▸ sorted.after member)⟩ ?_
    refine announce_all (p := p) (lead := ⟨h.disk.log, initial, h.state ++ entries, true, fresh⟩) entries
      (leader.links.grow (List.prefix_refl _) grows rfl (List.prefix_refl _)) rfl rfl rfl
      (fun entry member => ?_) fun sentDown states links => ?_
    · have new : Zxid.of ((p.get "role").get "committedFloor") < zxidOf entry := by
        path [serving.floor, old, sorted.after member]
      simp only [new, Std.not_le.2 new, if_true, if_false]
      exact ⟨_, rfl, fun v _ _ => by
        by_cases plain : entry.get "configuration" = .undefined <;> cases observer : (v.get "isObserver").bool <;>
          path [observer, plain]⟩
    · exact Exists.intro _ (leader.advance (by exact base) (top p)
        (.serving (by path [kind, leader.epoch]) (by exact { serving with leads := rfl })) (by exact links) (by path)
        fun _ enabled => known ▸ Known.deliver_le (Zxid.le_trans (leader.delivered rfl enabled) grows))

theorem tryCommit_good (leader : Leader env E x p h c) (kind : (top p).kind = "Broadcasting") :
    Good env 5 (Leading env) h c (Broadcast.tryCommit env.config p) := by
  refine .rely fun sane => ?_
  obtain ⟨initial, fresh, rfl, rfl, serving⟩ := leader.whenServing kind
  walk [leader.leading] with
  | Broadcast.commitUpTo _ _ _ =>
    refine (commitUpTo_good leader serving ?_).mono fun _ _ _ ⟨_, next⟩ => next.leading
    -- Every zxid that the search for the commit point selects has passed the test for a quorum.
    simp [OnPath] at *
    repeat' first
      | with_reducible assumption
      | with_reducible refine List.foldlRecOn (motive := IsCommittable env h initial) _ _ ?_ fun _ _ _ _ => ?_
      | (with_reducible refine of_branches ?_ ?_) <;> intro_path
    all_goals exact leader.committable serving sane ‹_› (by intro; intro_path; path)

theorem onLeaderProposalsStored_good {zxids : List V} (leader : Leader env .entries x p h c)
    (durable : ∀ z ∈ zxids, Reaches h.disk h.unsynced (.of z)) :
    Good env 5 (Leading env) h c (Broadcast.onLeaderProposalsStored env.config p zxids) := by
  have kind := leader.hasEntries.1 rfl
  obtain ⟨initial, fresh, -, rfl, serving⟩ := leader.whenServing kind
  walk [leader.leading] given [leader.role, kind, leader.epoch] with
  | Broadcast.tryCommit _ ?next =>
    have ownAck : Reaches h.disk h.unsynced (top next).ownAck := by
      simp [next, top]
      refine List.foldlRecOn (motive := fun best => Reaches h.disk h.unsynced (.of best)) _ _ serving.ownAck
        fun best reaches z member => by path [Zxid.max, reaches, durable z member]
    have same : fields next = fields p := by path
    exact tryCommit_good (leader.advance (same ▸ leader.base) { top p with ownAck := (top next).ownAck }
      (.serving (by path) { serving with ownAck }) leader.links (by path) (same ▸ leader.delivered)) (by path)

/-! ## The initial history -/

/-- The leader delivers its initial history without announcing it, because the sync batches have the COMMITs. -/
theorem commitUpTo_initial {K} (base : Base env E (fields p) h.disk h.unsynced h.state)
    (ends : Zxid.of z = last h.disk.log ∧ (top p).floor = last h.disk.log)
    (leads : c.lead = some { Lead.start h.disk.log with isEstablished := true })
    (next : ∀ q states, q.get "role" = p.get "role" → Base env E (fields q) h.disk h.unsynced h.disk.log →
      K q { h with state := h.disk.log, states } c) : Good env 5 K h c (Broadcast.commitUpTo env.config p z) := by
  refine .rely fun sane => ?_
  have ⟨part, early, all⟩ := Mem.undelivered (history := p.get "history") base.mem sane.sorted sane.small z
  replace all := all (by simp [ends])
  have nothing (empty : ((History.undeliveredUpTo (p.get "history") z).length : Int) < 1) : K p h c := by
    rw [List.eq_nil_of_length_eq_zero (l := History.undeliveredUpTo (p.get "history") z) (by omega),
      List.append_nil] at all
    simpa only [← all] using next p h.states rfl (all ▸ base)
  walk [nothing] with
  | Step.outcome p _ _ => walk [nothing]
  | Step.outcome ?delivered _ _ =>
    have base := (base.deliver (q := delivered) sane.sorted part).1
    read_loops
    generalize History.undeliveredUpTo (p.get "history") z = entries at base early all
    rw [show entries.flatMap _ = entries.map Effect.deliver by
      rw [List.map_eq_flatMap, List.flatMap_def, List.flatMap_def]
      exact congrArg _ (List.map_congr_left fun entry member => by path [ends, early entry member])]
    refine .deliverAll entries (fun _ _ _ short => .inl ⟨_, leads, rfl, by simpa [← all] using short⟩) fun states => ?_
    exact all ▸ next _ states (by path) (all ▸ base)

/-- An established leader may send PING or UPTODATE to any part of its forwarding set. -/
theorem Leader.notify {send : V → List Effect} {list} (leader : Leader env E x p h c) (message : Message)
    (chosen : Record → Bool) (harmless : message = .upToDate ∨ message = .other := by simp)
    (kind : (top p).kind = "Broadcasting" ∧ list = learners p := by path)
    (sends : ∀ v, Sends h.disk.log h.state (idOf v) (send v)
      (if (record v).IsForwarded ∧ chosen (record v) then [message] else []) := by intro; path) :
    env.Accepts (Leader env E x p) h c (list.flatMap send) := by
  obtain ⟨initial, fresh, rfl, rfl, serving⟩ := leader.whenServing kind.1
  refine kind.2 ▸ leader.links.broadcast serving.leads (fun l => if chosen l then some message else none)
    (fun v => by have := sends v; grind) (fun l s flow => ?_) fun _ links => leader.relink ⟨rfl, rfl⟩ links
  cases chosen l
  · exact flow
  rcases harmless with rfl | rfl
  · exact { flow with upToDate := fun _ => rfl }
  · exact flow

/-- The leader commits its initial history once a quorum has acknowledged NEWLEADER. -/
theorem tryEstablish_good (leader : Leader env E x p h c) (kind : (top p).kind = "CollectingAcks")
    (epoch : e = h.disk.acceptedEpoch) :
    Good env 5 (Leading env) h c (Synchronization.tryEstablish env.config p e) := by
  refine .rely fun sane => ?_
  obtain ⟨rfl, rfl, prospective, durable, floor, ownAck⟩ := leader.whenSyncing kind
  have base : Base env .entries (fields p) h.disk h.unsynced h.state :=
    durable ▸ (durable ▸ leader.base).adopted prospective.adopted
  walk [leader.leading] given [leader.role, epoch, floor] with
  | Broadcast.commitUpTo _ ?established _ =>
    refine .commit _ h.disk.log prospective.leads ⟨leader.uplink, by simp, by simp, rfl, ?quorum⟩ ?_
    case quorum =>
      refine leader.quorum ‹_› True (·.stage = "Synced")
        (fun _ => .inl ⟨rfl, by simp [Host.HasStored, Host.disks, durable, prospective.adopted]⟩) fun l ok synced => ?_
      have ⟨t, _, _, _, isOpen, forwarding⟩ := ok.whenForwarded (.inr synced)
      have ⟨z, received⟩ := List.exists_mem_of_ne_nil _ (forwarding.synced synced)
      exact .inr (Line.received isOpen (forwarding.offer.trans forwarding.epoch.symm) ⟨z, received, .inl (by simp)⟩)
    refine commitUpTo_initial ((show fields established = fields p by path) ▸ base) (by path) rfl
      fun q states role base => ?_
    have proposed : (top q).lastProposed = ⟨h.disk.acceptedEpoch, 0⟩ := by path [role]
    have next : Leader env _ _ q { h with state := h.disk.log, states }
        { c with lead := some { Lead.start h.disk.log with isEstablished := true } } :=
      leader.advance base (same := by path [role])
        (delivered := fun _ enabled => base.configured.committed_le enabled sane.sorted)
        (links := leader.links.grow (List.prefix_refl _) (by simp) rfl leader.base.mem.state_prefix)
        (phase := .serving (by path [role]) ⟨rfl, floor, by simp [Reaches, durable, ownAck],
          show (top q).lastProposed.epoch = _ ∧ 0 ≤ (top q).lastProposed.counter by simp [proposed],
          show _ ≤ (top q).lastProposed from proposed ▸ .inl prospective.unused,
          fun _ member => .inl (sane.sorted.le_last member)⟩)
    walk with
    | Step.outcome _ _ _ =>
      read_loops
      exact (next.notify .upToDate (·.stage = "Synced") (kind := by path [role])).mono fun _ _ => Leader.leading

end Ensemble
