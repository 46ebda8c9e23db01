import Source.Lists
/-!
# Proves `CommitNeedsQuorum` and `EstablishNeedsQuorum`

`tryCommit` calls itself during a reconfiguration, each time with a later state of the leader. `Continues` relates such
a state to the first one. Each call commits up to a `Justified` zxid, and thereby preserves `Continues`.
-/

namespace Source.Commit
open Core
variable {config leader old new peer zxid effect : V} {entries : List V}

/-! ## Quorums of acknowledgements -/

/-- The zxid has the quorums that BCAST-5 and RECFG-3 require. -/
def Justified (leader old new zxid : V) : Prop :=
  if old.version ≺ new.version ∧ new.version ≼ zxid
  then QuorumHas leader old new.version ∧ QuorumHas leader new zxid
  else QuorumHas leader old zxid

/-- An ACK covers all earlier zxids. -/
theorem quorum_earlier {configuration earlier} (quorum : QuorumHas leader configuration zxid) (le : earlier ≼ zxid) :
    QuorumHas leader configuration earlier := by
  obtain ⟨servers, isQuorum, acknowledged⟩ := quorum
  refine ⟨servers, isQuorum, fun server mem => ?_⟩
  have trans {acked} : zxid ≼ acked → earlier ≼ acked := by grind [Before]
  grind [Acknowledged]

theorem Justified.earlier {earlier} (justified : Justified leader old new zxid) (le : earlier ≼ zxid) :
    Justified leader old new earlier := by
  have fromOld := @quorum_earlier leader zxid old earlier
  have fromNew := @quorum_earlier leader zxid new earlier
  have fromChange := @quorum_earlier leader new.version old earlier
  unfold Justified at *
  grind [Before]

/-! ## The effects of `commitUpTo` -/

theorem mem_andThen {next first} (mem : effect ∈ ((Step.andThen next first).get "effects").list) :
    effect ∈ first.effects ∨ effect ∈ (next first.state).effects := by
  simp [Step.andThen] at mem
  grind

theorem concatMap_eq (l f) : FastCopy.concatMap l f = l.flatMap f := by
  match l with
  | [] | [_] => simp [FastCopy.concatMap, Js.index]
  | _ :: _ :: _ =>
    simp [FastCopy.concatMap, List.flatMap_map]
    omega

attribute [local simp] Step.stay Step.outcome Step.persist Step.nothing FastCopy.withHistory FastCopy.withWrites
  FastCopy.copyPeer isAfter_eq isBefore_eq

theorem announcement_is_send {entry} (mem : effect ∈ Broadcast.announceCommit config peer entry) :
    effect.kind = "Send" := by
  simp [Broadcast.announceCommit] at mem
  obtain ⟨_, _, _, rfl⟩ := mem
  simp [LeaderLearners.send]

theorem activation_is_persist {next} (mem : effect ∈ (ReconfigurationHooks.activateAtLeader config peer next).effects) :
    effect.kind = "Persist" := by
  simp [ReconfigurationHooks.activateAtLeader, KnownConfigurations.activate, Step.andThen] at mem
  grind [get_set, str_string]

/-- `commitUpTo` delivers only entries up to its zxid. -/
theorem delivers_upTo {l} (window : Window peer.history l)
    (mem : effect ∈ (Broadcast.commitUpTo config peer zxid).effects) (deliver : effect.kind = "Deliver") :
    effect.entry.zxid ≼ zxid := by
  have own : effect ∈ (History.undeliveredUpTo peer.history zxid).flatMap fun entry =>
      Broadcast.announceCommit config peer entry ++ [(V.empty.set "kind" (.string "Deliver")).set "entry" entry] := by
    simp only [Broadcast.commitUpTo, ReconfigurationHooks.afterLeaderDelivery, concatMap_eq] at mem
    repeat' split at mem
    · simp at mem
    · simpa using mem
    · simpa using (mem_andThen mem).resolve_right fun mem => by grind [activation_is_persist mem]
  simp only [List.mem_flatMap, List.mem_append, List.mem_singleton] at own
  obtain ⟨entry, undelivered, announced | rfl⟩ := own
  · grind [announcement_is_send announced]
  · simpa using (mem_upTo.1 (window.undeliveredUpTo undelivered)).2

/-! ## The state after `commitUpTo` -/

/-- `peer` is the state of `leader` after it has delivered some entries, and perhaps activated `new`. -/
structure Continues (leader old new : V) (entries : List V) (peer : V) : Prop where
  counted : ∀ learner ∈ peer.role.learners, learner.isCounted → ¬learner.isObserver
  acks : ∀ zxid server, Acknowledged peer zxid server → Acknowledged leader zxid server
  window : ∃ evicted, Window peer.history (entries.drop evicted)
  pending : Membership.isReconfiguring peer → peer.configuration.committed = old ∧ peer.configuration.lastSeen = new
  settled : ¬Membership.isReconfiguring peer →
    ∀ zxid, QuorumHas leader peer.configuration.committed zxid → Justified leader old new zxid

theorem Continues.isPending (state : Continues leader old new entries peer)
    (reconfiguring : Membership.isReconfiguring peer) : old.version ≺ new.version := by
  obtain ⟨rfl, rfl⟩ := state.pending reconfiguring
  simpa [Membership.isReconfiguring] using reconfiguring

theorem Continues.markDelivered (state : Continues leader old new entries peer) (delivered) :
    Continues leader old new entries (Broadcast.markDelivered config peer delivered) := by
  obtain ⟨counted, acks, ⟨evicted, window⟩, pending, settled⟩ := state
  obtain ⟨more, window⟩ := window.deliver delivered.length ((config.get "limits").get "committedWindow").int
  refine ⟨?_, ?_, ⟨evicted + more, ?_⟩, ?_, ?_⟩
  all_goals simp [Broadcast.markDelivered, Acknowledged, Membership.isReconfiguring] at *
  all_goals assumption

theorem Continues.recount (state : Continues leader old new entries peer) :
    Continues leader old new entries (ReconfigurationHooks.updateCountedLearners config peer) := by
  refine ⟨?_, fun zxid server acknowledged => state.acks zxid server ?_, ?_, ?_, ?_⟩
  · simp +contextual [ReconfigurationHooks.updateCountedLearners, Rules.«OBS-1.counted»]
  · simp [ReconfigurationHooks.updateCountedLearners, Acknowledged] at acknowledged ⊢
    grind [get_set]
  · simpa [ReconfigurationHooks.updateCountedLearners] using state.window
  · simpa [ReconfigurationHooks.updateCountedLearners, Membership.isReconfiguring] using state.pending
  · simpa [ReconfigurationHooks.updateCountedLearners, Membership.isReconfiguring] using state.settled

/-- After the old quorum has acknowledged the reconfiguration, the new quorum alone suffices. -/
theorem Continues.activate {next : V} (state : Continues leader old new entries peer)
    (reconfiguring : Membership.isReconfiguring peer) (version : Same next.version new.version)
    (quorums : next.quorums = new.quorums) (agreed : QuorumHas leader old new.version) :
    Continues leader old new entries (KnownConfigurations.activate peer next).state := by
  have pending := state.isPending reconfiguring
  have newer : KnownConfigurations.newer next new = next := by
    simp only [Same, V.epoch, V.counter, V.version] at version
    simp [KnownConfigurations.newer, Js.maxBy, Configuration.byVersion, Js.contramap, Js.fromCompare, Zxid.Ord,
      Zxid.compare, Zxid.difference, version]
  simp only [KnownConfigurations.activate, state.pending reconfiguring, newer]
  split
  · simpa using state
  refine ⟨by simpa using state.counted, by simpa [Acknowledged] using state.acks, by simpa using state.window, ?_, ?_⟩
  · simp [Membership.isReconfiguring, Before]
  · intro _ zxid quorum
    have byNew : QuorumHas leader new zxid := by simpa [QuorumHas, quorums] using quorum
    have byOld := @quorum_earlier leader new.version old zxid agreed
    unfold Justified
    grind [Before]

/-- The configuration that the leader activates comes from a delivered entry. -/
theorem last_proposed (delivered) : let last := KnownConfigurations.lastProposedConfiguration config delivered
    last = .undefined ∨ ∃ entry ∈ delivered,
      entry.configuration ≠ .undefined ∧ last.version = entry.zxid ∧ last.quorums = entry.configuration.quorums := by
  refine List.foldlRecOn (motive := fun (last : V) => last = .undefined ∨ ∃ entry ∈ delivered,
    entry.configuration ≠ .undefined ∧ last.version = entry.zxid ∧ last.quorums = entry.configuration.quorums)
    _ _ (.inl rfl) fun last ih entry mem => ?_
  simp only [KnownConfigurations.proposedConfigurationOf]
  split
  · simpa using ih
  · exact .inr ⟨entry, mem, by simp_all⟩

theorem state_andThen {next first : _} (stays : V.get first "become" = .undefined) :
    (Step.andThen next first).get "state" = (next first.state).state := by
  simp [Step.andThen, stays]

theorem Continues.commitUpTo (given : CommitHypotheses leader old new entries)
    (state : Continues leader old new entries peer) (reconfiguring : Membership.isReconfiguring peer)
    (justified : Justified leader old new zxid) :
    Continues leader old new entries (Broadcast.commitUpTo config peer zxid).state := by
  have marked := state.markDelivered (config := config) (History.undeliveredUpTo peer.history zxid)
  have pending := state.isPending reconfiguring
  have unchanged (delivered) : (Broadcast.markDelivered config peer delivered).configuration = peer.configuration := by
    simp [Broadcast.markDelivered]
  simp only [Broadcast.commitUpTo, ReconfigurationHooks.afterLeaderDelivery]
  split
  · simpa using state
  split
  · simpa using marked
  rename_i proposed
  rw [V.state, state_andThen (by simp)]
  simp only [ReconfigurationHooks.activateAtLeader]
  split
  case isFalse => simpa using marked
  -- A delivered entry has a newer configuration, so it is the pending reconfiguration.
  rename_i newer
  obtain ⟨entry, mem, isChange, version, quorums⟩ := (last_proposed _).resolve_left (mt isUndefined_iff.2 proposed)
  obtain ⟨_, window⟩ := state.window
  obtain ⟨mem, le⟩ := mem_upTo.1 (window.undeliveredUpTo mem)
  obtain ⟨same, equal⟩ := given.single pending entry (List.mem_of_mem_drop mem) isChange
    (by simpa [unchanged, version, state.pending reconfiguring] using newer)
  have agreed : QuorumHas leader old new.version := by grind [Justified, Before, Same]
  rw [V.state, state_andThen (by simp [KnownConfigurations.activate])]
  simpa using (marked.activate (by simpa [Membership.isReconfiguring, unchanged] using reconfiguring)
    (version ▸ same) (quorums.trans equal) agreed).recount

/-! ## The commit point -/

/-- `limitCommit` looks up the entry before the reconfiguration. No earlier entry is after that one. -/
theorem entry_before {history oldest change version : V} {l} (window : Window history l)
    (defined : ∀ entry ∈ l, entry.zxid ≠ .undefined) (hasOldest : oldest ∈ l) (hasChange : change ∈ l)
    (same : Same change.zxid version) (early : oldest.zxid ≺ version) :
    let lastBefore := History.zxidBefore history (History.indexAfter history version - 1)
    oldest.zxid ≼ lastBefore ∧ lastBefore ≺ version := by
  obtain ⟨front, rest, rfl⟩ := List.append_of_mem hasChange
  obtain ⟨ascending, later, earlier⟩ := List.pairwise_append.1 window.ascending
  replace earlier (entry) (mem : entry ∈ front) := earlier entry mem change List.mem_cons_self
  replace later := (List.pairwise_cons.1 later).1
  have inFront : oldest ∈ front := by grind [Before, Same]
  have index : logUpTo version (front ++ change :: rest) = front ++ [change] := by
    rw [List.append_cons, logUpTo, List.filter_append, List.filter_eq_self.2, List.filter_eq_nil_iff.2, List.append_nil]
    all_goals grind [Before, Same]
  obtain rfl | ⟨start, previous, rfl⟩ := front.eq_nil_or_concat
  · contradiction
  have found : History.zxidBefore history (History.indexAfter history version - 1) = previous.zxid := by
    rw [window.indexAfter, index, History.zxidBefore]
    simp only [window.holds.at]
    rw [show (((start.concat previous ++ [change]).length : Int) - 1 - 1) = start.length by simp; omega]
    simp [index_eq, show previous.get "zxid" ≠ .undefined from defined previous (by simp)]
  simp only [found, List.concat_eq_append, List.pairwise_append] at *
  grind [Before, Same]

/-- The code's own test implies a quorum of acknowledgements. -/
theorem Continues.quorum {configuration : V} (state : Continues leader old new entries peer)
    (isQuorum : Quorum.isQuorum configuration.quorums (Broadcast.hasAcknowledged peer · zxid)) :
    QuorumHas leader configuration zxid := by
  refine ⟨_, isQuorum, fun server acknowledged => state.acks _ _ ?_⟩
  have counted := state.counted
  by_cases self : server = peer.self <;> simp [Broadcast.hasAcknowledged, Acknowledged, self] at * <;> grind

/-- RECFG-3: `limitCommit` stops before the reconfiguration unless the leader has counted both quorums. -/
theorem Continues.limitCommit {oldest : V} (given : CommitHypotheses leader old new entries)
    (state : Continues leader old new entries peer) (reconfiguring : Membership.isReconfiguring peer)
    (next : History.nextUndelivered peer.history = oldest) (defined : oldest ≠ .undefined)
    (byOld : QuorumHas leader old zxid) (byNew : new.version ≼ oldest.zxid → QuorumHas leader new zxid) :
    Justified leader old new (ReconfigurationHooks.limitCommit peer oldest.zxid zxid) := by
  have ⟨le, stops⟩ : ReconfigurationHooks.limitCommit peer oldest.zxid zxid ≼ zxid ∧
      (oldest.zxid ≺ new.version → ReconfigurationHooks.limitCommit peer oldest.zxid zxid ≺ new.version) := by
    obtain ⟨evicted, window⟩ := state.window
    obtain ⟨change, logged, same⟩ := given.logged (state.isPending reconfiguring)
    obtain ⟨_, _, ascending, hasZxid⟩ := given.history
    have hasOldest := next ▸ window.nextUndelivered.resolve_left (next ▸ defined)
    have hasChange (early : oldest.zxid ≺ new.version) : change ∈ entries.drop evicted := by
      rw [← entries.take_append_drop evicted] at ascending logged
      refine (List.mem_append.1 logged).resolve_left fun gone => ?_
      have order := (List.pairwise_append.1 ascending).2.2 _ gone _ hasOldest
      zxid_order
    have before (early) := entry_before window (fun entry mem missing =>
      hasZxid (List.mem_map.2 ⟨entry, List.mem_of_mem_drop mem, missing⟩)) hasOldest (hasChange early) same early
    simp [ReconfigurationHooks.limitCommit, state.pending reconfiguring] at before ⊢
    clear given state window logged hasZxid hasOldest hasChange byOld byNew ascending
    grind [Before]
  generalize ReconfigurationHooks.limitCommit peer oldest.zxid zxid = limit at le stops
  unfold Justified
  split
  · exact ⟨quorum_earlier byOld (by zxid_order), quorum_earlier (byNew (by grind)) le⟩
  · exact quorum_earlier byOld le

/-! ## The recursion -/

theorem Continues.delivers (state : Continues leader old new entries peer) (justified : Justified leader old new zxid) :
    DeliversWithQuorum leader old new (Broadcast.commitUpTo config peer zxid) :=
  fun _ mem deliver => state.window.elim fun _ window => justified.earlier (delivers_upTo window mem deliver)

/-- The test that `tryCommit` applies to a zxid. It takes the quorum systems from the oldest undelivered entry. -/
abbrev Passes (peer oldest zxid : V) : Prop :=
  Rules.«BCAST-5.quorum» (Membership.quorumSystemsFor peer (oldest.get "zxid")) (Broadcast.hasAcknowledged peer · zxid)

/-- With no reconfiguration pending, the leader may commit up to a zxid that passes. -/
theorem Continues.commit_once {oldest} (state : Continues leader old new entries peer)
    (passes : Passes peer oldest zxid) (settled : ¬Membership.isReconfiguring peer) :
    DeliversWithQuorum leader old new (Broadcast.commitUpTo config peer zxid) := by
  refine state.delivers (state.settled settled _ (state.quorum ?_))
  simpa [Passes, Rules.«BCAST-5.quorum», Rules.isQuorumOfEach, Membership.quorumSystemsFor, Membership.quorumSystems,
    settled] using passes

/-- During a reconfiguration, the leader may commit up to the limit, and then count again. -/
theorem Continues.commit_and_repeat {oldest : V} {again : V → V} (state : Continues leader old new entries peer)
    (given : CommitHypotheses leader old new entries) (next : History.nextUndelivered peer.history = oldest)
    (ih : ∀ peer, Continues leader old new entries peer → DeliversWithQuorum leader old new (again peer))
    (passes : Passes peer oldest zxid) (reconfiguring : Membership.isReconfiguring peer)
    (defined : oldest ≠ .undefined) :
    DeliversWithQuorum leader old new (Step.andThen again
      (Broadcast.commitUpTo config peer (ReconfigurationHooks.limitCommit peer oldest.zxid zxid))) := by
  simp [Passes, Rules.«BCAST-5.quorum», Rules.isQuorumOfEach, Membership.quorumSystemsFor, Membership.quorumSystems,
    reconfiguring, state.pending reconfiguring] at passes
  have justified := state.limitCommit (zxid := zxid) given reconfiguring next defined
    (state.quorum (by grind)) fun _ => state.quorum (by grind)
  intro effect mem
  obtain now | later := mem_andThen mem
  · exact state.delivers justified effect now
  · exact ih _ (state.commitUpTo given reconfiguring justified) effect later

theorem tryCommit_delivers (given : CommitHypotheses leader old new entries) :
    ∀ peer, Continues leader old new entries peer →
      DeliversWithQuorum leader old new (Broadcast.tryCommit config peer) := by
  refine fix_induction (fun tryCommit : V → V → V => ∀ peer, Continues leader old new entries peer →
    DeliversWithQuorum leader old new (tryCommit config peer))
    (by simp [DeliversWithQuorum, Js.idle]) fun tryCommit ih peer state => ?_
  simp only [Js.reduce]
  generalize next : History.nextUndelivered _ = oldest
  generalize search : List.foldl _ _ _ = point
  -- The search for the commit point moves only from one zxid that passes to another.
  have passes (first : Passes peer oldest (oldest.get "zxid")) : Passes peer oldest point := by
    rw [← search]
    clear search ih
    refine List.foldlRecOn (motive := Passes peer oldest) _ _ ?_ fun _ _ _ _ => ?_
    all_goals repeat' split
    all_goals simp_all [Passes]
  clear search
  -- Each branch commits once, commits and repeats, or does nothing.
  repeat' split
  all_goals first
    | with_reducible refine state.commit_once (passes ?_) ?_
    | with_reducible refine state.commit_and_repeat given next ih (passes ?_) ?_ ?_
    | simp [DeliversWithQuorum]
  all_goals simp_all [Passes]

theorem onAck_delivers {sender} (commits : DeliversWithQuorum leader old new (Broadcast.tryCommit config leader))
    (records : leader = LeaderLearners.withStage peer sender
      ((V.empty.set "kind" (.string "Synced")).set "acked" zxid)) :
    DeliversWithQuorum leader old new (Broadcast.onAck config peer sender zxid) := by
  simp only [Broadcast.onAck, ← records]
  repeat' split
  all_goals first | with_reducible exact commits | simp [DeliversWithQuorum]

end Commit
open Core Commit

theorem commitNeedsQuorum : CommitNeedsQuorum := by
  intro config leader old new entries given
  suffices commits : DeliversWithQuorum leader old new (Broadcast.tryCommit config leader) from
    ⟨commits, fun _ _ _ => onAck_delivers commits⟩
  obtain ⟨rfl, rfl⟩ := given.names
  apply tryCommit_delivers given
  refine ⟨given.counted, fun _ _ => id, ⟨0, given.history.window⟩, fun _ => ⟨rfl, rfl⟩, ?_⟩
  simp +contextual [Membership.isReconfiguring, isAfter_eq, Justified]

theorem establishNeedsQuorum : EstablishNeedsQuorum := by
  intro config leader epoch
  simp only [Synchronization.tryEstablish]
  split <;> rename_i quorum
  · simp [Step.stay, Step.nothing]
  simp [Rules.«SYNC-3.quorum», Rules.isQuorumOfEach] at quorum
  refine .inr fun system mem => ⟨_, quorum system mem, fun server counted => ?_⟩
  simpa [LeaderLearners.isCountedWith, and_assoc] using counted

/-- The hypotheses can hold together: the reconfiguration 1:1 is pending. -/
example : ∃ leader old new entries, CommitHypotheses leader old new entries ∧ old.version ≺ new.version := by
  let configuration (epoch) := V.empty.set "version" (Zxid.zxid epoch 1)
  let change := (V.empty.set "zxid" (Zxid.zxid 1 1)).set "configuration" (configuration 1)
  let history := V.empty.set "entries" (Sequence.append change Sequence.empty)
  let known := (V.empty.set "committed" (configuration 0)).set "lastSeen" (configuration 1)
  refine ⟨(V.empty.set "history" history).set "configuration" known, configuration 0, configuration 1, [change],
    ⟨?_, ⟨by simpa [history] using SequenceOf.append change .empty, ?_⟩, ?_, ?_, ?_⟩, ?_⟩
  all_goals simp +zetaDelta [Ascending, Before, Same, Zxid.zxid, set_defined.symm]

end Source
