import Ensemble.Handlers.Abstention
/-!
# The election, and the events at a LOOKING or stopped server

The election has no effect that matters, and at a server with an intact disk it may end in any role. So this file proves
that these handlers leave the relevant fields alone, and send nothing to the learners that wait for a leader. Only at a
server with a lost disk does it follow the votes, to show that this server does not become a leader.

`p` and `q` are states of the core, `h` and `h'` are the host before and after an event, and `c` is the contract's
memory. `K` is a postcondition, and `r` bounds the rank of a change of role.
-/

namespace Ensemble.Election
open Source Core Unfolding
variable {env : Env} {p q event : V} {E : Expect} {h h' : Host} {c : Memory} {r : Nat} {waiting : List V}
  {K : V → Host → Memory → Prop}

/-! ## Values that do not matter -/

section
open Lean Meta

/-- `simp` skips the modules that compare votes and count voters, and the predicates of the election's helpers. -/
simproc_decl skipVoting (_) := fun term => do
  let .const name _ := term.getAppFn | return .continue
  let isSkipped ← match name.getPrefix with
    | `Core.Rules | `Core.Vote | `Core.Membership => pure (name != ``Vote.isAbstention)
    | `Core.ElectionIncomplete | `Core.ElectionSuspects | `Core.ElectionJoin =>
      pure ((← inferType term).isConstOf ``Bool)
    | _ => pure false
  return if isSkipped then .done { expr := term } else .continue

/-- `simp` skips the value of a field until the goal reads that field. -/
simproc_decl skipUnread (V.set _ _ _) := fun term => do
  let_expr set@V.set object key value := term | return .continue
  return .done (← Simp.mkCongrFun (← Simp.mkCongrFun (← Simp.mkCongrArg set (← Simp.simp object)) key) value)

end

attribute [local simp ↓] skipVoting skipUnread

namespace Blind

/-- After `open Blind`, `simp` also skips each compound condition. -/
scoped simproc ↓ skipCondition ((_ : Bool) = true) := fun term => do
  let test := term.appFn!.appArg!
  return if test.isAppOf ``and || test.isAppOf ``or then .done { expr := term } else .continue

end Blind

/-- With this rule, `walk` follows both branches of each `if`, and does not read the condition. -/
theorem either {test} {_ : Decidable test} {yes no} (first : Good env r K h c yes)
    (second : Good env r K h c no) : Good env r K h c (if test then yes else no) :=
  .ite (fun _ => first) fun _ => second

/-! ## Lists of effects -/

theorem flatMap_ite {test} [Decidable test] {l m : List V} :
    (if test then l else m).flatMap Effect.of = if test then l.flatMap Effect.of else m.flatMap Effect.of :=
  apply_ite ..

attribute [scoped simp] flatMap_ite List.flatMap_map

attribute [folded] ElectionNotify.notifyOne ElectionNotify.notifyVoters ElectionHints.knownVoters
  ElectionHints.electorateOf ElectionHints.withHint

@[local simp] theorem notifyOne_silent {config id} :
    (ElectionNotify.notifyOne config p id).flatMap Effect.of = [] := by
  simp [ElectionNotify.notifyOne, Effect.of]

@[local simp] theorem notifyVoters_silent {config} :
    (ElectionNotify.notifyVoters config p).flatMap Effect.of = [] := by
  simp [ElectionNotify.notifyVoters, List.flatMap_assoc]

@[local simp] theorem withHint_get {role id hint key} (other : key ≠ "hints") :
    (ElectionHints.withHint role id hint).get key = role.get key := by simp [ElectionHints.withHint, other]

attribute [local simp] List.flatMap_assoc

/-- The effect closes a connection. -/
@[path_simp] def IsClose : Effect → Prop
  | .closeLeader _ | .closeLearner _ => True
  | _ => False

/-- The contract accepts any effects that only close connections. -/
theorem close_all {l : List Effect} {post : Host → Memory → Prop} (only : ∀ effect ∈ l, IsClose effect)
    (next : ∀ (uplink : Option Connection) (downlink : Int → Option Connection),
      (∀ k ∈ uplink, k ∈ h.uplink ∧ .closeLeader k.leader ∉ l) → (∀ id, ∀ k ∈ downlink id, k ∈ h.downlink id) →
      post { h with uplink, downlink } c) : env.Accepts post h c l := by
  induction l generalizing h with
  | nil => exact .done (next _ _ (by simp) (by simp))
  | cons effect l ih =>
    have ⟨first, rest⟩ := List.forall_mem_cons.1 only
    match effect, first with
    | .closeLeader _, _ | .closeLearner _, _ =>
      refine .effect trivial (ih rest fun uplink downlink up down => next uplink downlink ?_ ?_) <;>
        simp [Host.run] at up down ⊢ <;> grind

/-! ## Completed writes -/

/-- A server that neither leads nor learns has nothing to do when a write completes. -/
theorem persisted_inactive {token} (base : Base env E (fields p) h.disk h.unsynced h.state)
    (done : ∀ old ∈ h.unsynced, token < old.1)
    (role : ((p.get "role").get "kind").str = "Stopped" ∨ ((p.get "role").get "kind").str = "Looking")
    (keeps : ∀ q, q.get "role" = p.get "role" → Base env E (fields q) h.disk h.unsynced h.state → K q h c)
    (real : ∀ h c, ¬K .undefined h c) : Good env 5 K h c (Peer.onPersisted env.config p token) := by
  refine persisted_good base done (fun q same _ => keeps q same) (fun last q _ same _ base _ _ => ?_)
    fun _ q _ same _ base _ => ?_
  · have unchanged := keeps q same { base with queue := base.queue.mono nofun, chain := by simp [last] }
    walk given [same, role]
  · have unchanged := keeps q same base
    walk given [same, role]

/-! ## A stopped server -/

/-- The coupling of a server that has halted or resigned. -/
structure Stopped (env : Env) (p : V) (h : Host) (c : Memory) : Prop where
  role : ((p.get "role").get "kind").str = "Stopped"
  base : ∃ E, Base env E (fields p) h.disk h.unsynced h.state

/-- No event changes the disk or the state machine. -/
theorem base_after (base : Base env E (fields p) h.disk h.unsynced h.state) (reports : h.MayReport env.n event h') :
    Base env E (fields p) h'.disk h'.unsynced h'.state := by
  cases reports with
  | persisted => exact base.filter
  | _ => exact base

/-- The host does not report `Started` to a running core, and it reports `Persisted` only for durable writes. -/
theorem reported_kind (reports : h.MayReport env.n event h') :
    (event.get "kind").str ∈ ["Notified", "TimerFired", "Submitted", "Progressed", "Persisted", "LogSought",
      "Connected", "Disconnected", "Received", "Polled", "Resigned"] ∧
    ((event.get "kind").str = "Persisted" → ∀ old ∈ h'.unsynced, (event.get "token").int < old.1) := by
  cases reports <;> simp_all [Concerns] <;> grind

/-- A stopped server only refuses connections and transactions. -/
theorem Stopped.handle (stopped : Stopped env p h c) (reports : h.MayReport env.n event h')
    (other : IsForRole event) : Good env 5 (Stopped env) h' c (Peer.handle env.config p event) := by
  obtain ⟨role, E, base⟩ := stopped
  have base := base_after base reports
  have ⟨kind, durable⟩ := reported_kind reports
  walk given [role, kind, other] with
  | Peer.onPersisted _ _ _ =>
    exact persisted_inactive base (durable (by path)) (.inl role) (fun _ same base => ⟨same ▸ role, E, base⟩)
      fun _ _ stopped => by simpa using stopped.role
  | Step.stay _ _ => exact .stay ⟨by path, E, by simpa using base⟩
  | Step.outcome _ _ _ => exact .outcome (close_all (by path) fun _ _ _ _ => ⟨by path, E, by simpa using base⟩)

/-! ## The waiting learners -/

attribute [local grind →] mem_newMap

/-- A Map that has a key contains a pair with the same id. -/
theorem has_key (l : List V) (key : V) (has : Js.has l key) : ∃ pair ∈ l, (Js.key pair).int = key.int := by
  simp [Js.has, Js.includes, Js.keys] at has
  obtain ⟨pair, member, same⟩ := has
  refine ⟨pair, member, ?_⟩
  generalize Js.key pair = other at same
  cases key <;> cases other <;> simp_all [Js.same, V.int]

@[local grind =] theorem key_pair {key value : V} : Js.key (.array [key, value]) = key := rfl

/-- The waiting learners stay blank if each open connection is old, or the server has sent nothing on it. -/
theorem _root_.Ensemble.Waiting.move {downlink : Int → Option Connection} {receivedUp}
    (blank : Waiting waiting (lines% h)) (old : ∀ id, ∀ k ∈ downlink id, k ∈ h.downlink id ∨ h.sentDown k = []) :
    Waiting waiting (lines downlink receivedUp h.sentDown) := by
  simp [Waiting, lines, Transcripts.on] at blank old ⊢
  grind

/-! ## A LOOKING server -/

/-- The coupling of a LOOKING server. -/
structure Looking (env : Env) (p : V) (h : Host) (c : Memory) : Prop where
  role : ((p.get "role").get "kind").str = "Looking"
  base : Base env .idle (fields p) h.disk h.unsynced h.state
  closed : h.uplink = none
  blank : Waiting ((p.get "role").get "waiting").list (lines% h)
  abstains : ∀ loss ∈ h.disk.loss, Abstains env h.disk (p.get "role")

theorem Looking.leaving (looking : Looking env p h c) : Leaving env (fields p) (p.get "role") h :=
  ⟨⟨_, looking.base⟩, by simp [looking.closed], fun _ => looking.blank⟩

/-- `q` is a LOOKING server with these waiting learners, and with the fields of `p`, except that it may have detected a
first start. -/
def IsLookingLike (p : V) (waiting : List V) (q : V) : Prop :=
  ((q.get "role").get "kind").str = "Looking" ∧ ((q.get "role").get "waiting").list = waiting ∧
    fields q = { fields p with incomplete := q.get "incomplete" } ∧
    (q.get "incomplete").isUndefined = (p.get "incomplete").isUndefined

attribute [local simp] IsLookingLike Effect.of
attribute [local simp low] fields.eq_1

@[local simp] theorem isUndefined_set {v value : V} {key} : (v.set key value).isUndefined = false := rfl
@[local simp] theorem isUndefined_ite {test} [Decidable test] {v w : V} :
    (if test then v else w).isUndefined = if test then v.isUndefined else w.isUndefined := apply_ite ..

/-- Without a loss, the election may change anything but the fields, the kind of the role, and the waiting learners. -/
theorem looking_like (base : Base env .idle (fields p) h.disk h.unsynced h.state) (closed : h.uplink = none)
    (blank : Waiting waiting (lines% h)) (intact : h.disk.loss = none) (q) (like : IsLookingLike p waiting q) :
    Looking env q h c := by
  have ⟨role, learners, same, incomplete⟩ := like
  refine ⟨role, same ▸ { base with aware := ?_ }, closed, learners ▸ blank, by simp [intact]⟩
  exact ⟨fun _ defined =>
    base.aware.intact intact (isUndefined_not.1 (incomplete.symm.trans (isUndefined_not.2 defined))),
    absurd intact, by simp [intact]⟩

/-! ## A LOOKING server with a lost disk -/

section
variable {loss : Loss} (lost : h.disk.loss = some loss)
include lost

/-- The coupling survives any change of the role that keeps `Abstains`. -/
theorem Looking.abstain (looking : Looking env p h c)
    (same : fields q = fields p ∧ q.role.kind = p.role.kind ∧ q.role.get "waiting" = p.role.get "waiting")
    (abstains : Abstains env h.disk (q.get "role")) : Looking env q h c :=
  ⟨same.2.1.trans looking.role, same.1 ▸ looking.base, looking.closed, same.2.2 ▸ looking.blank, by simpa [lost]⟩

attribute [local path_simp] Abstains

/-- An abstention ends no election. -/
theorem tryFinalize_lost {role l clauses} (looking : Looking env p h c) (same : p.get "role" = role)
    (none : l.flatMap Effect.of = []) :
    Good env r (Looking env) h c (ElectionElection.tryFinalize env.config (Step.outcome p l clauses) role) := by
  subst same
  walk given [looking.abstains loss lost, none]

/-- The server records a vote, and does not adopt it. -/
theorem countVote_lost {role sender notification} (looking : Looking env p h c) (same : role = p.get "role")
    (admits : env.Admits h.disk sender notification) :
    Good env 5 (Looking env) h c (ElectionElection.countVote env.config p role sender notification) := by
  subst same
  refine .rely fun sane => ?_
  have base := looking.base
  have ⟨old, abstains, waits⟩ := looking.abstains loss lost
  unfold ElectionElection.countVote
  extract_lets _ _ round isLater kept sent votes informed inRound before current offered best proposal _ received
  have add {votes} (all : env.AdmitsAll h.disk votes) : env.AdmitsAll h.disk (Js.newMap (votes ++ [.array sent])) :=
    all.add admits
  have keeps : env.AdmitsAll h.disk kept := by unfold kept; split; nofun; exact old
  have base : Base env .idle (fields inRound) h.disk h.unsynced h.state := by
    simp only [inRound, fields_round, informed]
    split
    · exact base.detectFirstStart lost sane.sorted (add keeps)
    · exact base
  have new : Vote.isAbstention proposal := by
    refine List.foldlRecOn (motive := fun best : V => Vote.isAbstention (best.get "vote")) _ _ ?_ fun _ old _ _ => ?_
    · simpa only [current, abstains, Bool.or_true, if_true] using base.ownVote lost
    · simpa only [base.shouldAdopt lost, Bool.false_eq_true, if_false] using old
  have all : env.AdmitsAll h.disk received := add (looking.base.admitsOwn lost keeps)
  clear_value received proposal best inRound
  exact tryFinalize_lost lost ⟨by path [looking.role], by rwa [fields_role], looking.closed,
    by simpa +zetaDelta using looking.blank, by path [lost, all, new, waits]⟩
    (get_set.trans (if_pos rfl)) (by open Blind in path)

/-- A vote makes the server at most a learner. -/
theorem onVote_lost {sender notification} (looking : Looking env p h c)
    (admits : env.Admits h.disk sender notification) :
    Good env 5 (Looking env) h c (ElectionElection.onVote env.config p p.role sender notification) := by
  have abstains := looking.abstains loss lost
  have self : (p.get "self").int = env.n := looking.base.self
  have leaving {q} (same : fields q = fields p ∧ q.role.get "waiting" = p.role.get "waiting") :
      Leaving env (fields q) (q.get "role") h :=
    ⟨same.1 ▸ ⟨_, looking.base⟩, by simp [looking.closed], fun _ => same.2 ▸ looking.blank⟩
  walk [countVote_lost lost looking, leaving] given [looking.role, self, looking.base.abstains (by simp [lost])] with
  -- The server records the vote of a peer that has a leader.
  | Step.stay (V.set _ _ _) _ =>
    refine .stay (looking.abstain lost (by path) ⟨?_, by path [abstains]⟩)
    simp
    split
    · exact abstains.1.add (by simpa [Env.Admits] using admits)
    · exact abstains.1

theorem onTimer_lost (looking : Looking env p h c) (kind : (event.get "kind").str = "TimerFired") :
    Good env 5 (Looking env) h c (Peer.handle env.config p event) := by
  have self : (p.get "self").int = env.n := looking.base.self
  walk [looking.abstain lost, Looking.leaving (c := c)] given [kind, looking.role, looking.abstains loss lost, self]

end

/-! ## The events -/

/-- A new election may end at once, for example if the server is the only voter. -/
theorem startElection_good (base : Base env .idle (fields p) h.disk h.unsynced h.state) (closed : h.uplink = none)
    (blank : Waiting waiting (lines% h)) (low : 4 ≤ r ∨ 2 ≤ r ∧ waiting = []) :
    Good env r (Looking env) h c (ElectionElection.startElection env.config p waiting) := by
  cases lost : h.disk.loss with
  | none =>
    open Blind in walk [either, looking_like (c := c) base closed blank lost, Looking.leaving (c := c)]
      given [low, lost]
  | some loss =>
    refine .rely fun sane => ?_
    have informed := base.detectFirstStart (votes := []) lost sane.sorted nofun
    refine tryFinalize_lost lost ⟨by simp, by rwa [fields_role, fields_round], closed, by simpa using blank, ?_⟩
      (get_set.trans (if_pos rfl)) (by path)
    simp only [lost, Option.mem_some, forall_eq', Abstains, get_set, String.reduceEq, if_true, if_false]
    exact ⟨fun pair member => base.admitsOwn (votes := []) lost nofun pair (mem_newMap member),
      Base.ownVote (by rwa [fields_round]) lost, by simp⟩

/-- A declared server may withdraw in any role that it can leave. -/
theorem withdraw_good {clauses sender notification} (leaving : Leaving env (fields p) (p.get "role") h)
    (withdraws : ElectionIncomplete.shouldWithdraw (env.config.get "rules") p sender notification) :
    Good env 5 K h c (Step.become (p.set "incomplete" ElectionElection.WITHDRAWN)
      (V.empty.set "role" (.string "Looking")) clauses .undefined) := by
  unfold ElectionIncomplete.shouldWithdraw at withdraws
  simp only [Bool.and_eq_true] at withdraws
  have ⟨⟨E, base⟩, uplink, waiting⟩ := leaving
  exact .become ⟨⟨E, base.withdraw withdraws.1.1⟩, by simpa using uplink, by simpa using waiting⟩

/-- A stopped server only collects votes, and sends its final one. -/
theorem Stopped.notified {sender notification} (stopped : Stopped env p h c) :
    Good env 5 (Stopped env) h c (ElectionElection.onNotification env.config p sender notification) := by
  open Blind in walk given [stopped.role] with
  | Step.stay _ _ => exact .stay ⟨by path, by simpa using stopped.base⟩

/-- A leader or a learner only answers a notification, unless it withdraws. -/
theorem notified_elsewhere {sender notification} (role : p.role.kind ≠ "Looking" ∧ p.role.kind ≠ "Stopped")
    (leaving : Leaving env (fields p) (p.get "role") h) (unchanged : K p h c) :
    Good env 5 K h c (ElectionElection.onNotification env.config p sender notification) := by
  walk [withdraw_good (sender := sender) (notification := notification) leaving] given [role]

/-- A LOOKING server handles the vote in a notification. -/
theorem Looking.onVote {role sender notification} (looking : Looking env p h c) (same : role = p.role)
    (admits : env.Admits h.disk sender notification) :
    Good env 5 (Looking env) h c (ElectionElection.onVote env.config p role sender notification) := by
  subst same
  cases lost : h.disk.loss with
  | some loss => exact onVote_lost lost looking admits
  | none =>
    have like := looking_like (c := c) looking.base looking.closed looking.blank lost
    open Blind in walk [either, like, Looking.leaving (c := c)] given [looking.role, lost]

/-- The server records the vote with its electorate. Apart from that, the hint changes nothing that matters. -/
theorem Looking.notified {sender notification} (looking : Looking env p h c)
    (admits : env.Admits h.disk sender
      (notification.set "configuration" (ElectionHints.electorateOf env.config p notification))) :
    Good env 5 (Looking env) h c (ElectionElection.onNotification env.config p sender notification) := by
  walk [withdraw_good (sender := sender) (notification := notification) looking.leaving] given [looking.role] with
  | ElectionElection.onVote _ _ _ _ _ =>
    exact Looking.onVote ⟨by path, by simpa using looking.base, looking.closed, by simpa using looking.blank,
      by simpa [Abstains] using looking.abstains⟩ (by simp) (by simpa [Env.Admits] using admits)

/-- Timers, and the other events that do not change the host. -/
theorem Looking.onOther (looking : Looking env p h c)
    (kind : (event.get "kind").str ∈ ["TimerFired", "Submitted", "Progressed", "LogSought"]) :
    Good env 5 (Looking env) h c (Peer.handle env.config p event) := by
  by_cases timer : (event.get "kind").str = "TimerFired"
  · cases lost : h.disk.loss with
    | some => exact onTimer_lost lost looking timer
    | none =>
      have like := looking_like (c := c) looking.base looking.closed looking.blank lost
      walk [like, Looking.leaving (c := c)] given [timer, looking.role, lost]
  walk given [kind, timer, looking.role]

/-- An event on a learner's connection may change the waiting learners. Only a new connection adds a learner. -/
theorem Looking.wait {kind id} (looking : Looking env p h c) (concerns : Concerns event kind "learner" id)
    (known : kind ∈ ["Connected", "Disconnected", "Received"])
    (new : kind = "Connected" → ∀ line ∈ (lines% h) id, line.down = []) :
    Good env 5 (Looking env) h c (Peer.handle env.config p event) := by
  have ⟨kind, side, sender⟩ := concerns
  walk given [kind, side, sender, known, looking.role] with
  | Step.stay ?next _ =>
    refine .stay ⟨by path, by simpa [next] using looking.base, looking.closed, fun pair member => ?_,
      by simpa [next, Abstains] using looking.abstains⟩
    have origin : (∃ old ∈ ((p.get "role").get "waiting").list, (Js.key old).int = (Js.key pair).int) ∨
        (event.get "kind").str = "Connected" ∧ (Js.key pair).int = id := by
      path [member, has_key ((p.get "role").get "waiting").list (event.get "from")]
    rcases origin with ⟨old, member, same⟩ | ⟨connected, same⟩
    · exact same ▸ looking.blank old member
    · exact same ▸ new (kind ▸ connected)

/-- A LOOKING server obeys the contract at each event. -/
theorem Looking.handle (looking : Looking env p h c) (reports : h.MayReport env.n event h')
    (other : IsForRole event) : Good env 5 (Looking env) h' c (Peer.handle env.config p event) := by
  have ⟨role, base, closed, blank, abstains⟩ := looking
  cases reports with
  | other kind | sought kind => exact looking.onOther (by path [kind, other])
  | persisted kind =>
    walk given [kind] with
    | Peer.onPersisted _ _ _ =>
      exact persisted_inactive base.filter (by simp) (.inr role)
        (fun _ same base => ⟨same ▸ role, base, closed, same ▸ blank, same ▸ abstains⟩)
        fun _ _ wrong => by simpa using wrong.role
  | dialed k concerns =>
    walk given [role, concerns.1, concerns.2.1] with
    | Step.outcome _ _ _ =>
      refine .outcome (close_all (by path) fun uplink downlink up down =>
        ⟨by path, by simpa using base, ?_, ?_, abstains⟩)
      · cases uplink <;> path [up, concerns.2.2]
      · simpa using blank.move (by path [down])
  | lostLeader id concerns =>
    have looking : Looking env p (h.run (.closeLeader id)) c := { looking with closed := by simp [Host.run, closed] }
    walk given [role, concerns.1, concerns.2.1]
  | fromLeader k _ _ _ uplink => simp [closed] at uplink
  | accepted k concerns _ sent =>
    exact Looking.wait (by exact { looking with blank := blank.move (by path [sent]) }) concerns (by simp)
      (by simp [lines, Transcripts.on, sent])
  | lostLearner _ concerns | fromLearner _ _ concerns =>
    exact Looking.wait ⟨role, base, closed, blank.move (by path [Host.run]), abstains⟩ concerns (by simp) (by simp)

end Ensemble.Election
