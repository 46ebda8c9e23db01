import Ensemble.Handlers.Election
import Ensemble.Handlers.Leader.Events
import Ensemble.Handlers.Learner.Events
import Ensemble.Protocol.Implements
/-!
# `step` obeys the contract

Each role has its own coupling, and its own theorem about `handle`. This file joins them, and adds the start of a
server and the changes of role.

`p` and `q` are states of the core, and `o` is an outcome. `h` and `h'` are the host before and after an event, and `c`
is the contract's memory. `K` and `J` are postconditions, and `r` bounds the rank of a change of role.
-/

namespace Ensemble
open Source Core Unfolding Election
variable {env : Env} {p q o event : V} {E : Expect} {h h' : Host} {c : Memory} {r : Nat}
  {K J : V → Host → Memory → Prop}

/-- The relation between the core's state, its host and the contract's memory. It holds between any two steps. -/
inductive Coupled (env : Env) (p : V) (h : Host) (c : Memory) : Prop
  | stopped : Stopped env p h c → Coupled env p h c
  | looking : Looking env p h c → Coupled env p h c
  | learning : Learning env p h c → Coupled env p h c
  | leading : Leading env p h c → Coupled env p h c

/-- The coupling reads only the role and the configurations, and depends on the other fields through `Base`. -/
theorem Coupled.move (coupled : Coupled env p h c) (role : q.get "role" = p.get "role")
    (known : (fields q).known = (fields p).known)
    (keeps : ∀ E, Base env E (fields p) h.disk h.unsynced h.state → Base env E (fields q) h.disk h.unsynced h.state) :
    Coupled env q h c :=
  match coupled with
  | .stopped old => .stopped ⟨role ▸ old.role, old.base.imp keeps⟩
  | .looking old => .looking ⟨role ▸ old.role, keeps _ old.base, old.closed, role ▸ old.blank, role ▸ old.abstains⟩
  | .learning old => .learning (old.move role keeps)
  | .leading old => .leading (old.move role keeps known)

/-- In every role, the common fields describe the disk and the state machine. -/
theorem Coupled.base : Coupled env p h c → ∃ E, Base env E (fields p) h.disk h.unsynced h.state
  | .stopped old => old.base
  | .looking old | .learning old => old.leaving.base
  | .leading ⟨E, _, leader⟩ => ⟨E, leader.base⟩

/-- A running server can leave its role at any time. -/
theorem Coupled.leaving (coupled : Coupled env p h c) (running : ((p.get "role").get "kind").str ≠ "Stopped") :
    Leaving env (fields p) (p.get "role") h :=
  match coupled with
  | .stopped old => absurd old.role running
  | .looking old | .learning old => old.leaving
  | .leading ⟨_, _, leader⟩ => leader.leaving ⟨rfl, rfl⟩

/-! ## Events -/

theorem Coupled.same (coupled : Coupled env p h c) (same : q.get "role" = p.get "role" ∧ fields q = fields p) :
    Coupled env q h c := coupled.move same.1 (by rw [same.2]) fun _ base => same.2 ▸ base

theorem Coupled.notified {sender notification} (coupled : Coupled env p h c)
    (admits : env.Admits h.disk sender
      (notification.set "configuration" (ElectionHints.electorateOf env.config p notification))) :
    Good env 5 (Coupled env) h c (ElectionElection.onNotification env.config p sender notification) := by
  cases id coupled with
  | stopped old => exact old.notified.mono fun _ _ _ => .stopped
  | looking old => exact (old.notified admits).mono fun _ _ _ => .looking
  | leading old | learning old =>
    exact notified_elsewhere (by path [old.role]) (coupled.leaving (by path [old.role])) coupled

attribute [local folded] Stall.limitMs Stall.attemptOf ElectionOverdue.isResendOverdue in
/-- A poll may end the role, like a timer. -/
theorem Coupled.polled {hasProgressed others} (coupled : Coupled env p h c) :
    Good env 5 (Coupled env) h c (Stall.onPolled env.config p hasProgressed others) := by
  by_cases stopped : p.role.kind = "Stopped"
  · walk given [stopped]
  · have leaving := coupled.leaving stopped
    walk [either, coupled.same]

theorem Coupled.resigned (coupled : Coupled env p h c) :
    Good env 5 (Coupled env) h c (ElectionShutdownVote.onResigned p) := by
  walk with
  | Step.stay (V.set _ _ _) _ => exact .stay (.stopped ⟨by path, by simpa using coupled.base⟩)

/-- The outcome of each event is good, in each role. -/
theorem handle_good (coupled : Coupled env p h c) (reports : h.MayReport env.n event h')
    (config : h.config = env.config) : Good env 5 (Coupled env) h' c (Peer.handle env.config p event) := by
  by_cases kind : IsForRole event
  · cases coupled with
    | looking old => exact (old.handle reports kind).mono fun _ _ _ => .looking
    | stopped old => exact (old.handle reports kind).mono fun _ _ _ => .stopped
    | leading old => exact (old.handle reports kind).mono fun _ _ _ => .leading
    | learning old => exact (old.handle reports kind config).mono fun _ _ _ => .learning
  cases reports with
  | other _ survives =>
    walk [coupled.polled, coupled.resigned] given [kind] with
    | ElectionElection.onNotification _ ?next _ _ =>
      have coupled : Coupled env next h c := coupled.same (by simp [next, apply_ite fields])
      have ⟨_, base⟩ := coupled.base
      exact coupled.notified (base.admits ⟨by path, rfl⟩ (config ▸ survives _))
  | _ => exfalso; simp_all [Concerns, IsForRole]

/-! ## The start of a server -/

/-- `Base` holds if the fields describe the disk, and no write is pending. -/
theorem Base.start {f : Fields} {disk state} (mem : Mem f.history disk.log state)
    (configured : Configured env.config f.known disk.log state) (self : f.self = env.n)
    (epochs : f.accepted = disk.acceptedEpoch ∧ f.current = disk.currentEpoch)
    (aware : IsAware env f.incomplete disk.currentEpoch disk.loss)
    (empty : Holds f.pending []) : Base env .idle f disk [] state where
  self
  accepted := epochs.1
  current := epochs.2
  aware
  mem
  configured
  tokens := nofun
  queue := ⟨[], empty, by simp⟩
  chain := nofun

/-- A server that starts from its disk can begin an election. -/
theorem started_good {disk snapshot applied rest}
    (recovers : Recovers env.config env.n event disk snapshot applied rest) :
    Good env 5 (Coupled env) (h.restart env.config disk (snapshot ++ applied)) c
      (Peer.handle env.config (Peer.initial env.config) event) := by
  refine .rely fun sane => ?_
  have epochs : _ ∧ 0 ≤ disk.currentEpoch ∧ disk.currentEpoch ≤ disk.acceptedEpoch := sane.epochs
  walk given [recovers.kind, recovers.accepted, recovers.current, epochs.2] with
  | Step.become (Membership.withReplacedHistory _ ?next ?history ?start) _ _ _ =>
    have mem : Mem history disk.log (snapshot ++ applied) :=
      ⟨snapshot, applied, rest, recovers.log, rfl, by
        path [recovers.entries, holds_fromArray (applied ++ rest), recovers.base, recovers.delivered]⟩
    have aware : IsAware env (next.get "incomplete") disk.currentEpoch disk.loss := by
      cases lost : disk.loss with
      | none => constructor <;> path [recovers.intact lost]
      | some loss => have knows := recovers.lost loss lost; constructor <;> simp [next, knows, knows.present]
    have ⟨known, same, configured⟩ := mem.replaced (env := env) (p := next) (v := start) sane.sorted sane.small
      (by path [fields, Known.of, Voters.of, listedIn]) fun enabled => by
        have ⟨part, early, read⟩ := recovers.configuration enabled
        have logged := ((List.prefix_append_right_inj snapshot).2 early).trans mem.state_prefix
        have sorted := Sorted.prefix sane.sorted logged
        exact ⟨_, logged, by simpa [history, recovers.base] using sorted.last_le (List.prefix_append ..),
          read.starts sorted enabled⟩
    have base : Base env .idle { fields next with history, known } disk [] (snapshot ++ applied) :=
      .start mem configured (by path [fields, env.settings.self]) (by path [fields]) aware
        (by path [fields, holds_empty])
    exact .become ⟨⟨_, same ▸ base⟩, nofun, by path⟩

/-! ## Changes of role -/

/-- A new incarnation ignores the completions of all earlier writes. -/
theorem Base.nextIncarnation {f next : Fields} {disk unsynced state} (base : Base env E f disk unsynced state)
    (same : next = { f with incarnation := f.incarnation + 1 }) : Base env .idle next disk unsynced state :=
  same ▸ { base with
    chain := nofun
    queue := base.queue.imp fun _ => And.imp_right fun all i x found live => by
      have := (all i x found live).1
      simp only [Expect.Allows]
      omega }

/-- An outcome is good if it has the effects of a good outcome, and if `Ends` of that one implies its own `Ends`. -/
theorem Good.replace {other r'} (good : Good env r J h c o) (same : effects other = effects o)
    (ends : ∀ h c, Ends env r J (o.get "become") (o.get "state") h c →
      Ends env r' K (other.get "become") (other.get "state") h c) : Good env r' K h c other := by
  rw [Good, same]
  exact Accepts.mono good ends

@[local simp] private theorem get_removed {key keys} (removed : key ∈ keys) :
    (o.without keys).get key = .undefined := by
  show ((o.fields.filter _).lookup key).getD _ = _
  induction o.fields <;> grind [List.lookup]

@[local simp] private theorem newMap_nil : Js.newMap [] = [] := rfl

/-- `enter` makes each requested change of role. No rank is zero, so the result requests no further change. -/
theorem enter_good (good : Good env 5 (Coupled env) h c o) :
    Good env 0 (Coupled env) h c (Peer.enter env.config o) := by
  have deep : 5 ≤ Js.depth := by with_unfolding_all decide
  replace good : Good env Js.depth (Coupled env) h c o := good.replace rfl fun _ _ => by
    simp [Ends, Nat.le_trans rank_le deep]
  unfold Peer.enter
  generalize Js.depth = depth at good
  induction depth generalizing o with
  | zero => exact good
  | succ depth ih =>
    rw [Js.fix]
    generalize Js.fix _ _ depth = enter at ih
    walk [ih] with
    -- The outcome keeps its role.
    | V.without _ _ => exact good.replace (by path [effects]) (by path [Ends])
    -- The server halts.
    | V.set _ _ _ =>
      refine good.replace (by path [effects]) fun h c ends => ?_
      have ⟨_, leaving, _⟩ := (if_neg (by path)).mp ends
      exact (if_pos (by path)).mpr (.stopped ⟨by path, by simpa using leaving.base⟩)
    -- The old role closes its connections, and the new role starts.
    | Step.outcome ?next _ _ =>
      read_effects
      refine .append (Accepts.mono good fun h c ends => ?_)
      have ⟨low, ⟨⟨E, base⟩, toLeader, blank⟩, intact⟩ := (if_neg (by path)).mp ends
      refine close_all (by path) fun uplink downlink up down => ?_
      obtain rfl : uplink = none := Option.eq_none_iff_forall_ne_some.2 fun k member => by
        have ⟨old, isOpen⟩ := up k member
        obtain ⟨kind | kind, leader⟩ := toLeader k old <;> simp [kind, leader] at isOpen
      have base : Base env .idle (fields next) h.disk h.unsynced h.state :=
        base.nextIncarnation (by simp +zetaDelta <;> path [fields])
      have waiting (waiting : List V) (old : waiting = [] ∨ (((o.get "state").get "role").get "kind").str = "Looking" ∧
          waiting = (((o.get "state").get "role").get "waiting").list) :
          Waiting waiting (lines downlink h.receivedUp h.sentDown) := by
        obtain rfl | ⟨looking, rfl⟩ := old
        · nofun
        · exact (blank looking).move (by path [down])
      clear_value next
      walk [startElection_good, startLeading_good, waiting, Coupled.looking, Coupled.leading]
        given [low, intact] with
      -- A new learner closes the connections of the waiting learners, and then connects to its leader.
      | Step.outcome _ _ _ =>
        refine .outcome (close_all (by path) fun uplink downlink up _ => ?_)
        obtain rfl : uplink = none := by cases uplink <;> path [up]
        walk with
        | Step.outcome _ _ _ => exact .quiet (.learning (.start (by path) (by path) (by simpa using base) rfl))

/-- The effects of a step obey the contract if the outcome of its event is good. -/
theorem step_obeys (good : Good env 5 (Coupled env) h c (Peer.handle env.config p event)) :
    Obeys env.config env.n (Coupled env) h c (Peer.step env.config p event) := by
  have final : Good env 0 (Coupled env) h c (Peer.step env.config p event) := by
    delta Peer.step
    generalize Peer.handle env.config p event = o at good
    walk with
    | Peer.enter _ _ => exact enter_good good
    | o => exact good.replace rfl (by path [Ends])
  generalize Peer.step env.config p event = step at final
  exact Accepts.mono final (by path [Ends])

/-- The translated `step` obeys the contract. -/
theorem step_implements (env : Env) : Implements env.config env.n (Coupled env) where
  restart _ _ _ _ _ _ recovers := step_obeys (started_good recovers)
  event _ _ _ _ _ coupled reports config := step_obeys (handle_good coupled reports config)
  trim p _ _ weigh maxWeight coupled := .rely fun sane => .done <| coupled.move (by simp) (by simp) fun _ base => by
    simpa using base.withHistory (Mem.trim (history := p.get "history") base.mem sane.sorted weigh maxWeight)
  applied _ _ _ coupled := coupled.base.elim fun _ base => base.mem.state_prefix

end Ensemble
