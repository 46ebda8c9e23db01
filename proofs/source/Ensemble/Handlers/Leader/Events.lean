import Ensemble.Handlers.Leader.Discovery
import Ensemble.Handlers.Leader.Proposals
/-!
# Every event at a leader

A server that starts to lead satisfies `Leading`, and every event preserves it or ends the role. This file adds the
handlers of ACKs and timers, and follows each event from the entry point of the core to its handler.

The variables are those of Coupling.lean. In addition, `v` is a learner as the core stores it, `k` is a connection, and
`r` bounds the rank of a change of role.
-/

namespace Ensemble
open Source Core Unfolding LeaderSimp
variable {env : Env} {p q v z message event : V} {E : Expect} {h h' : Host} {c : Memory} {x : Context} {k : Connection}
  {id : Int} {r : Nat}

attribute [local path_simp] Zxid.max Js.isRight Js.left Js.right isReconfiguration quorumsOf

theorem Leading.role (leading : Leading env p h c) : ((p.get "role").get "kind").str = "Leading" :=
  have ⟨_, _, leader⟩ := leading
  leader.role

theorem Leading.move (leading : Leading env p h c) (role : q.get "role" = p.get "role")
    (keeps : ∀ E, Base env E (fields p) h.disk h.unsynced h.state → Base env E (fields q) h.disk h.unsynced h.state)
    (known : (fields q).known = (fields p).known := by simp) : Leading env q h c :=
  have ⟨_, _, leader⟩ := leading
  (leader.move role known (keeps _ leader.base)).leading

/-! ## ACK -/

/-- The record `new` follows from `old` after an ACK of `z` in the epoch `e`. -/
@[path_simp] def Record.Acknowledges (new old : Record) (e : Int) (z : V) : Prop :=
  old.IsForwarded ∧ new.IsForwarded ∧ new.isObserver = old.isObserver ∧
    (new.acked = old.acked ∨ new.acked = .of z ∧ (z.get "epoch").int = e)

/-- The ACK justifies the new record. -/
theorem Receives.acknowledged {new : Record} (receives : Receives env p v message h c) (leader : Leader env E x p h c)
    (type : (message.get "type").str = "ACK")
    (acknowledges : new.Acknowledges (record v) h.disk.acceptedEpoch (message.get "zxid")) :
    ∃ t lead s, (lines% h) (idOf v) = some t ∧ Forwarding x new t h.disk.acceptedEpoch lead s := by
  obtain ⟨stage, _, observer, acked⟩ := acknowledges
  obtain ⟨t, e, lead, s, isOpen, old⟩ := (leader.links.each _ receives.member).whenForwarded stage
  obtain ⟨_, _, again, received⟩ := receives.received
  cases isOpen.symm.trans again
  have received : .of (message.get "zxid") ∈ acks t.up := mem_acks.2 (by simpa [Message.of, type] using received)
  obtain rfl : e = h.disk.acceptedEpoch := by path [leader.epoch, leader.hasLead, old.leads, old.epoch]
  exact ⟨t, lead, s, isOpen, { old with
    flow := observer ▸ old.flow
    acked := by have := old.acked; grind [Acked, of_parts]
    synced := fun _ => List.ne_nil_of_mem received }⟩

/-- The leader records an ACK. -/
theorem Receives.update (receives : Receives env p v message h c) (leader : Leader env E x p h c)
    (type : (message.get "type").str = "ACK")
    (acknowledges : (recordOf q (idOf v)).Acknowledges (record v) h.disk.acceptedEpoch (message.get "zxid"))
    (puts : Puts p (idOf v) q) : Leader env E x q h c :=
  have ⟨_, _, _, isOpen, new⟩ := receives.acknowledged leader type acknowledges
  (leader.put puts (.forwarding acknowledges.2.1 isOpen new)).leader

/-- An established leader replies to the ACK of NEWLEADER with UPTODATE. -/
theorem Receives.admit {effects clauses} (receives : Receives env p v message h c) (leader : Leader env E x p h c)
    (type : (message.get "type").str = "ACK")
    (sends : Sends h.disk.log h.state (idOf v) (List.flatMap Effect.of effects) [.upToDate])
    (kind : (top p).kind = "Broadcasting")
    (acknowledges : (recordOf q (idOf v)).Acknowledges (record v) h.disk.acceptedEpoch (message.get "zxid"))
    (puts : Puts p (idOf v) q) :
    Good env 5 (fun q h c => Leader env E x q h c ∧ top q = top p) h c (Step.outcome q effects clauses) := by
  refine .rely fun sane => .outcome ?_
  obtain ⟨t, lead, s, isOpen, old⟩ := receives.acknowledged leader type acknowledges
  obtain ⟨_, _, rfl, rfl, serving⟩ := leader.whenServing kind
  cases old.leads
  have ⟨may, new⟩ := old.send (message := .upToDate) serving.leads sane.sorted
    { old.flow with upToDate := fun _ => rfl }
  exact (leader.send puts sends (by rw [isOpen]; rintro _ ⟨⟩; exact may)
    (.forwarding acknowledges.2.1 (congrArg _ isOpen) new)).mono fun _ _ new => ⟨new.leader, new.top⟩

theorem onAck_good (receives : Receives env p v message h c) (type : (message.get "type").str = "ACK") :
    Good env 5 (Leading env) h c (Broadcast.onAck env.config p v (message.get "zxid")) := by
  have ⟨E, x, leader⟩ := receives.leading
  walk [leader.leading, tryCommit_good (E := E) (x := x), receives.update leader type] given [leader.role, leader.epoch]

theorem onNewLeaderAck_good (receives : Receives env p v message h c) (type : (message.get "type").str = "ACK") :
    Good env 5 (Leading env) h c (Synchronization.onNewLeaderAck env.config p v (message.get "zxid")) := by
  have leading := receives.leading
  have ⟨E, x, leader⟩ := leading
  have late (stage : (record v).IsForwarded) : (top p).kind = "CollectingAcks" ∨ (top p).kind = "Broadcasting" :=
    have ⟨_, _, _, _, _, old⟩ := (leader.links.each _ receives.member).whenForwarded stage
    leader.hasLead.1 (by simp [old.leads])
  walk [tryCommit_good (E := E) (x := x), tryEstablish_good (E := E) (x := x), receives.admit leader type,
    receives.update leader type, Leader.leading (E := E) (x := x)]
    given [leader.role, late, show (p.get "acceptedEpoch").int = _ from leader.base.accepted]

/-! ## Connections -/

/-- A learner's further messages do not invalidate its record. -/
theorem Leader.receive (leader : Leader env E x p h c) (k packet) :
    Leader env E x p { h with receivedUp := h.receivedUp.push k packet } c := by
  refine leader.relink ⟨rfl, rfl⟩ ⟨leader.links.unique, fun l member => ?_⟩
  have ok := leader.links.each l member
  simp only [lines] at ok ⊢
  generalize h.downlink l.id = link at ok
  rcases link with _ | link
  · exact ok
  have more : h.receivedUp.on link <+: (h.receivedUp.push k packet).on link := by simp; split <;> simp [*]
  have acked := (more.filterMap fun | .ack z => some z | _ => none).subset
  cases ok with
  | new stage blank => exact .new stage (by simpa [IsBlank] using blank)
  | offered stage old => exact .offered stage (by rintro _ ⟨⟩; exact { old _ rfl with })
  | promised stage isOpen old counted searching =>
    cases isOpen
    exact .promised stage rfl ⟨{ old.toOffered with }, reported_mono more old.report⟩ counted searching
  | fenced stage isOpen old serving placed =>
    cases isOpen
    exact .fenced stage rfl ⟨{ old.toOffered with }, reported_mono more old.report⟩ serving placed
  | forwarding stage isOpen old =>
    cases isOpen
    exact .forwarding stage rfl { old with
      stream := stream_mono more old.stream
      acked := old.acked.imp_right (Or.imp_right (And.imp_left (acked ·)))
      synced := fun synced => (List.exists_mem_of_ne_nil _ (old.synced synced)).elim fun _ member =>
        List.ne_nil_of_mem (acked member) }

/-- The leader's records are unchanged if it writes back the record that it has found. -/
theorem Leader.rewrites (leader : Leader env E x p h c) (id) :
    let found := LeaderLearners.learnerOf (p.get "role") id
    found = .undefined ∧ (record found).stage = "" ∨ (record found).put (records p) = records p :=
  (Decidable.em _).imp (fun missing => ⟨missing, by simp [missing, record]⟩) fun found =>
    Record.put_same leader.links.unique (learnerOf_mem (p := p) found).1

/-- Splits a call of a function that an `if` selects. -/
private theorem Good.select {test} {_ : Decidable test} {first second : V → V → V → V → V} {config K}
    (yes : test → Good env r K h c (first config p v z)) (no : ¬test → Good env r K h c (second config p v z)) :
    Good env r K h c ((if test then first else second) config p v z) := by split <;> simp [*]

theorem Leader.onReceived {state} (leader : Leader env E x p h c) (is : Concerns event "Received" "learner" k.learner)
    (link : h.downlink k.learner = some k) (received : Message.of ⟨event.get "message", state⟩ ∈ h.receivedUp.on k) :
    Good env 5 (Leading env) h c (Peer.handle env.config p event) := by
  obtain ⟨kind, side, sender⟩ := is
  rw [← sender] at link
  have receives {q} (found : LeaderLearners.learnerOf (q.get "role") (event.get "from").int ≠ .undefined)
      (leader : Leader env E x q h c) :
      Receives env q (LeaderLearners.learnerOf (q.get "role") (event.get "from").int) (event.get "message") h c :=
    have ⟨member, same⟩ := learnerOf_mem (p := q) found
    ⟨leader.leading, member, ⟨k, _, h.sentDown.on k⟩, state, by rw [same, lines, link]; rfl, received⟩
  walk [onFollowerInfo_good, onAckEpoch_good, afterAck_good, onNewLeaderAck_good, onAck_good, Good.select, receives,
    Leader.leading (E := E) (x := x), leader.same]
    given [leader.role, kind, side, leader.rewrites (event.get "from").int]

/-! ## Timers -/

/-- The leader checks each learner. It keeps the record, or it forgets the learner and closes the connection. -/
theorem Leader.check {keep : V → List V} {close : V → List Effect} (leader : Leader env E x p h c)
    (kept : learners q = (learners p).flatMap keep) (same : fields q = fields p ∧ top q = top p)
    (each : ∀ v, (keep v).map record = [record v] ∧ close v = [] ∨ keep v = [] ∧ close v = [.closeLearner (idOf v)]) :
    env.Accepts (Leading env q) h c ((learners p).flatMap close) := by
  have ⟨closed, effects, part, members⟩ : ∃ closed : List Record,
      (learners p).flatMap close = (closed.map (·.id)).map .closeLearner ∧ (records q).Sublist (records p) ∧
        (records q ++ closed).Perm (records p) := by
    rw [records, records, kept]
    induction learners p with
    | nil => exact ⟨[], by simp⟩
    | cons v list ih =>
      have ⟨closed, effects, part, members⟩ := ih
      simp only [List.flatMap_cons, List.map_append, List.map_cons, effects]
      rcases each v with ⟨keeps, closes⟩ | ⟨keeps, closes⟩ <;> rw [keeps, closes]
      · exact ⟨closed, rfl, part.cons_cons _, members.cons _⟩
      · exact ⟨record v :: closed, rfl, part.cons _, List.perm_middle.trans (members.cons _)⟩
  have apart := (List.pairwise_append.1 (members.symm.pairwise leader.links.unique Ne.symm)).2.2
  exact effects ▸ closeAll _ fun _ others => (leader.remove same part fun l member => others _ (by grind)).leading

theorem onPingTimer_good (leader : Leader env E x p h c) :
    Good env 5 (Leading env) h c (LeaderLiveness.onPingTimer env.config p) := by
  walk [leader.leading, leader.leaving] with
  | Step.outcome _ _ _ =>
    first
    | walk [leader.leading]
    | read_loops; exact (leader.notify .other fun _ => true).mono fun _ _ => Leader.leading

theorem Leader.onTimer (leader : Leader env E x p h c) (kind : (event.get "kind").str = "TimerFired") :
    Good env 5 (Leading env) h c (Peer.handle env.config p event) := by
  walk [onPingTimer_good leader, leader.leading, leader.leaving] given [leader.role, kind] with
  | Step.outcome p _ _ => walk [leader.leading]
  | Step.outcome ?next _ _ =>
    read_loops
    exact leader.check (by simp [next, learners]; rfl) (by path) (by intro; path)

theorem Leader.onProgress (leader : Leader env E x p h c) (kind : (event.get "kind").str = "Progressed") :
    Good env 5 (Leading env) h c (Peer.handle env.config p event) := by
  walk [Leader.leading (E := E) (x := x), leader.same] given [leader.role, kind, leader.rewrites (event.get "from").int]

/-! ## The disk -/

/-- Completed writes leave fewer possible disks. -/
theorem Leader.filter (leader : Leader env E x p h c) (test) :
    Leader env E x p { h with unsynced := h.unsynced.filter test } c := by
  refine { leader with base := leader.base.filter, phase := ?_ }
  cases leader.phase with
  | collecting kind summary => exact .collecting kind summary
  | storing kind chosen => exact .storing kind chosen
  | offering kind chosen durable => exact .offering kind chosen (by simp [durable])
  | adopting kind prospective => exact .adopting kind prospective
  | syncing kind prospective durable ends => exact .syncing kind prospective (by simp [durable]) ends
  | serving kind serving => exact .serving kind { serving with ownAck := serving.ownAck.filter }

theorem Leader.onPersisted (leader : Leader env E x p h c) (kind : (event.get "kind").str = "Persisted")
    (done : ∀ old ∈ h.unsynced, (event.get "token").int < old.1) :
    Good env 5 (Leading env) h c (Peer.handle env.config p event) := by
  have persisted := persisted_good (r := 5) (K := Leading env) (c := c) leader.base done
    (fun q role known base => (leader.move role known base).leading) ?stored ?entries
    (fun _ _ leading => by simpa using leading.role)
  · walk [persisted] given [kind]
  case stored =>
    rintro rfl q _ role known base durable _
    have leader := leader.move role known { base with queue := base.queue.mono nofun, chain := nofun }
    walk [onLeaderPromiseStored_good leader, onLeaderEpochStored_good leader, leader.leading] given [leader.role]
  case entries =>
    rintro rfl q zxids role known base durable
    have leader := leader.move role known base
    walk [afterAck_good, onLeaderProposalsStored_good leader durable, leader.leading] given [leader.role]

theorem Leader.onLogSought (leader : Leader env E x p h c) (kind : (event.get "kind").str = "LogSought")
    (whole : ((event.get "found").get "isWhole").bool →
      ∃ part, part <+: h.disk.log ∧ last part = .of ((event.get "range").get "after")) :
    Good env 5 (Leading env) h c (Peer.handle env.config p event) := by
  walk [leader.leading] given [leader.role, kind] with
  | Synchronization.sendSyncBatch _ _ ?learner _ =>
    have member : record learner ∈ records p := (learnerOf_mem (p := p) (by path)).1
    have ⟨t, current, isOpen, promised, _, searching⟩ := (leader.links.each _ member).whenPromised
    have ⟨serving, trusted⟩ := searching (by path)
    exact (sendSyncBatch_good leader isOpen promised serving
      (by path [show (p.get "acceptedEpoch").int = _ from leader.base.accepted]) (by path [whole]) (.inl trusted)).mono
      fun _ _ _ new => new.leading

/-! ## All events -/

/-- A leader obeys the contract for every event of its role. -/
theorem Leading.handle (leading : Leading env p h c) (reports : h.MayReport env.n event h')
    (other : IsForRole event) : Good env 5 (Leading env) h' c (Peer.handle env.config p event) := by
  have ⟨E, x, leader⟩ := leading
  cases reports with
  | other kind _ valid =>
    obtain kind | kind | kind : (event.get "kind").str = "TimerFired" ∨ (event.get "kind").str = "Submitted" ∨
      (event.get "kind").str = "Progressed" := by path [kind, other]
    · exact leader.onTimer kind
    · walk [onSubmitted_good leader, onReconfiguration_good leader] given [kind, valid]
    · exact leader.onProgress kind
  | persisted kind => exact (leader.filter _).onPersisted kind (by simp)
  | sought kind whole => exact leader.onLogSought kind whole
  | dialed k is _ _ _ closed =>
    walk given [leader.role, is.1, is.2.1, is.2.2] with
    | Step.outcome _ _ _ =>
      refine .outcome ?_
      rw [show List.flatMap Effect.of _ = [.closeLeader k.leader] by path [is.2.1, is.2.2]]
      exact .effect trivial (.done (by simpa [Host.run, Memory.next, Option.filter, ← closed] using leading))
  | accepted k is _ sent =>
    have connect {q} (new : (recordOf q k.learner).IsNew) (puts : Puts p k.learner q) :
        Leading env q { h with downlink := fun j => if j = k.learner then some k else h.downlink j } c :=
      (leader.replace puts (.new new (by simp [IsBlank, lines, Transcripts.on, sent]))
        (by simp +contextual [lines])).leading
    obtain ⟨kind, side, sender⟩ := is
    rw [← sender] at connect ⊢
    walk [connect] given [leader.role, kind, side]
  | lostLeader id is =>
    rw [show h.run (.closeLeader id) = h by simp only [Host.run]; rw [leader.uplink, Option.filter, ← leader.uplink]]
    walk given [leader.role, is.1, is.2.1]
  | lostLearner id is =>
    obtain ⟨kind, side, rfl⟩ := is
    walk [Leader.leading (E := E) (x := x), leader.disconnect] given [leader.role, kind, side]
  | fromLeader k _ _ _ uplink => cases leader.uplink.symm.trans uplink
  | fromLearner k state is link => exact (leader.receive k _).onReceived (state := state) is link (by simp)

/-! ## The start of the role -/

/-- An elected server registers the learners that wait for it, and may choose its epoch at once. -/
theorem startLeading_good {waiting} (base : Base env .idle (fields p) h.disk h.unsynced h.state)
    (closed : h.uplink = none) (blank : Waiting waiting (lines% h)) (low : 3 ≤ r ∨ 1 ≤ r ∧ waiting = [])
    (intact : h.disk.loss = none) :
    Good env r (Leading env) h c (LeaderLeading.startLeading env.config p v waiting) := by
  refine .rely fun sane => ?_
  have ends : Zxid.of (History.lastZxid (p.get "history")) = _ := base.mem.lastZxid sane.sorted
  walk with
  | Step.forEach _ _ ?first =>
    have collecting : (top first).kind = "CollectingEpochs" := by path
    have summary : Summarizes (top first).summary h.disk := by
      path [Summarizes, intact, ends, show (p.get "currentEpoch").int = _ from base.current]
    have leader : Leader env .idle {} first h c := ⟨(show fields first = fields p by path) ▸ base, by path, closed,
      .collecting collecting summary, (show records first = [] by path) ▸ ⟨.nil, nofun⟩, nofun⟩
    refine (Good.forEach (fun rest q h c => Leader env .idle {} q h c ∧ (top q).kind = "CollectingEpochs" ∧
      Waiting rest (lines% h) ∧ (3 ≤ r ∨ rest = [])) ⟨leader, collecting, blank, by grind⟩ (by defined) ?step
      (.inr fun _ _ _ _ _ => .imp_right (.imp_right (.imp (List.forall_mem_append.1 · |>.2) (by simp; grind))))).mono
      fun q h c ⟨leader, _⟩ => by walk [tryChooseEpoch_good leader.leading (r := r) (by omega)]
    intro pair rest q h c ⟨leader, collecting, blank, low⟩
    replace low := low.resolve_right nofun
    have ⟨own, (blank : Waiting rest _)⟩ := List.forall_mem_cons.1 blank
    have connect {next} (new : (recordOf next (Js.index pair.list 0).int).IsNew)
      (puts : Puts q (Js.index pair.list 0).int next) := (leader.connect own new puts).leader
    walk [connect] given [leader.role, collecting, low] with
    | Discovery.register _ _ _ _ =>
      exact (register_good (connect (by path) (by path)) (by simpa [idOf, IsBlank, Js.key] using own)
        low).mono fun _ _ _ new => ⟨new.leader, by path [new.same], fun pair member =>
          new.quiet (by path) _ (blank pair member), .inl low⟩

end Ensemble
