import Ensemble.Handlers.Learner.Coupling
/-!
# A learner's handlers of discovery

A learner connects to its leader, promises the offered epoch, and reports its history once the promise is durable.
These steps obey the contract, because the learner reports its currentEpoch at most once per promise.

`p` and `q` are states of the core, `h` is the host, `c` is the contract's memory, and `k` is the connection to the
leader. `down` holds the messages on `k` that the core has handled. `E` says what a completed write may cause.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q : V} {E : Expect} {h : Host} {c : Memory} {k : Connection} {down : List Message}

/-- The learner sends FOLLOWERINFO on a new connection. -/
theorem Linked.introduce {id message} (linked : Linked env k .idle q h) (sent : h.sentUp k = [])
    (received : h.receivedDown k = [])
    (asks : id = q.role.leader ∧ message.type = "FOLLOWERINFO" ∧ q.role.phase.kind = "AwaitingLeaderInfo" := by path) :
    env.Accepts (Learning env q) h c [.toLeader id message] := by
  have ⟨leader, type, kind⟩ := asks
  have other : Message.of ⟨message, h.state⟩ = .other := by simp [Message.of, type]
  have sent : h.sentUp.on k = [] := by simp [Transcripts.on, sent]
  have received : h.receivedDown.on k = [] := by simp [Transcripts.on, received]
  exact linked.send (by simp [other, MaySendUp]) (leader := leader) <| .done <| .discovers (k := k) {
    linked := { linked with }
    quiet := by simp [sent, other, acks]
    early := by simp [received]
    phase := .asking kind (by simp [received, offered]) (by simp [sent, other, reported]) }

/-- LEADERINFO makes the learner write its promise. -/
theorem onLeaderInfo_good {epoch} (discovers : Discovers env k E down p h c)
    (received : h.receivedDown.on k = down ++ [.leaderInfo epoch]) :
    Good env 5 (Learning env) h c (Discovery.onLeaderInfo env.config p epoch) := by
  have ⟨linked, quiet, early, phase⟩ := discovers
  have leaving := linked.leaving
  have base := linked.base
  cases phase with
  | storing kind | promised kind => walk given [kind]
  | asking kind first unreported =>
    have epochs : (p.get "acceptedEpoch").int = h.disk.acceptedEpoch ∧
      (p.get "currentEpoch").int = h.disk.currentEpoch := ⟨base.accepted, base.current⟩
    have intact : h.disk.loss = none → p.get "incomplete" ≠ .undefined → _ := base.aware.intact
    have offer : offered (h.receivedDown.on k) = some epoch := by
      simp only [offered] at first
      simp [received, offered, List.findSome?_append, first]
    walk given [epochs, intact] with
    | Step.persist _ _ _ =>
      refine promise_good (epoch := epoch) base (by path) fun stored unsynced role base => ?_
      exact .discovers {
        linked := linked.move base (by path [role])
        quiet
        early := by simpa [received, Message.isMode] using early
        phase := .storing (by path [role]) ⟨offer, by path [role], rfl⟩ unreported
          (by path [role, apply_ite V.int, Memory.next, Host.written]) }

/-- A message without a meaning for the contract, such as PING, changes nothing. -/
theorem Discovers.ignore (discovers : Discovers env k E down p h c)
    (received : h.receivedDown.on k = down ++ [.other]) : Learning env p h c :=
  .discovers { discovers with
    early := by simpa [received, Message.isMode] using discovers.early
    phase := by simpa [received, offered, List.findSome?_append] using discovers.phase }

/-- The learner sends ACKEPOCH after its promise is durable. -/
theorem Discovers.report {id message} (discovers : Discovers env k .last (h.receivedDown.on k) p h c)
    (durable : h.unsynced = []) (linked : Linked env k .idle q h)
    (phase : id = q.role.leader ∧ q.role.phase.kind = "AwaitingSync" ∧ q.role.phase.epoch = p.role.phase.epoch)
    (content : message.type = "ACKEPOCH" ∧ (message.get "currentEpoch").int = (p.role.phase.get "reported").int)
    (ends : Zxid.of (message.get "lastZxid") = .untrusted ∨
      h.disk.loss = none ∧ Zxid.of (message.get "lastZxid") = last h.disk.log) :
    env.Accepts (Learning env q) h c [.toLeader id message] := by
  have ⟨leader, kind, epoch⟩ := phase
  have meaning : Message.of ⟨message, h.state⟩ =
    .ackEpoch (p.role.phase.get "reported").int (.of (message.get "lastZxid")) := by simp [Message.of, content]
  obtain ⟨_, quiet, early, _ | ⟨_, promise, unreported, truthful⟩⟩ := discovers
  refine linked.send ?_ (.done (.discovers (k := k) ⟨{ linked with }, ?_, early,
    .promised kind ⟨promise.offered, epoch.trans promise.epoch, promise.lead⟩ ?_⟩)) leader
  · rw [meaning]
    exact ⟨unreported, promise.offered, ends.imp_right fun ⟨intact, same⟩ =>
      ⟨intact, same, (truthful intact).imp_right fun ⟨fresh, current⟩ =>
      ⟨fresh, by simp [Host.HasPromised, Host.disks, durable], current⟩⟩⟩
  · simp only [acks] at quiet
    simp [acks, meaning, quiet, -List.filterMap_eq_nil_iff]
  · simp only [reported] at unreported
    simpa [reported, List.findSome?_append, meaning, unreported] using ends.imp_right And.right

/-- During discovery, the only write whose completion matters is the promise. `h` already reflects the event. -/
theorem Discovers.persisted {token} (discovers : Discovers env k E (h.receivedDown.on k) p h c)
    (done : ∀ old ∈ h.unsynced, token < old.1) :
    Good env 5 (Learning env) h c (Peer.onPersisted env.config p token) := by
  have ⟨linked, quiet, early, phase⟩ := discovers
  refine .rely fun sane => persisted_good linked.base done ?_ ?_ (by rintro rfl; cases phase) Learning.defined
  · exact fun q (role : q.role = p.role) _ base =>
      .discovers ⟨linked.move base (by path [role]), quiet, early, role ▸ phase⟩
  rintro rfl q _ role _ base durable -
  have kind : p.role.phase.kind = "StoringAcceptedEpoch" := by cases phase with | storing kind => exact kind
  have ends : Zxid.of (History.lastZxid q.history) = last h.disk.log := base.mem.lastZxid sane.sorted
  have abstains := base.abstains
  walk given [role, linked.role, kind, ends, abstains] with
  | Step.outcome _ _ _ =>
    read_effects
    exact discovers.report durable (linked.move (by simpa +zetaDelta using base)) (by path) (by path) (by path)

end Ensemble
