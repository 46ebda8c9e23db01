import Ensemble.Handlers.Learner.Discovery
import Ensemble.Handlers.Learner.Synchronization
/-!
# Every event at a learner

`Learning.handle` shows that a follower or an observer obeys the contract, and keeps its coupling, on every event
of its role.

`p` and `q` are states of the core, `h` and `h'` are the host before and after the event, `c` is the contract's memory,
`k` is the connection to the leader, and `s` is its stream. `E` says what a completed write may cause.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q event : V} {E : Expect} {h h' : Host} {c : Memory} {k : Connection} {s : Stream}

attribute [local path_simp] Concerns Js.left Js.isRight

/-! ## Changes that the coupling ignores -/

/-- A new learner has no connection yet. -/
theorem Learning.start (role : IsLearner (p.get "role"))
    (phase : (((p.get "role").get "phase").get "kind").str = "Connecting")
    (base : Base env .idle (fields p) h.disk h.unsynced h.state) (closed : h.uplink = none) : Learning env p h c :=
  .connecting role phase base closed

/-- A learner may return to the election at any time. -/
theorem Learning.leaving (learning : Learning env p h c) : Leaving env (fields p) (p.get "role") h := by
  cases learning with
  | connecting role _ base closed => exact ⟨⟨_, base⟩, by simp [closed], by path [role]⟩
  | discovers discovers => exact discovers.linked.leaving
  | follows follows => exact follows.leaving

/-- The coupling reads only the leader and the phase of the role, and no connection from another learner. -/
theorem Learning.change {unsynced downlink receivedUp} (learning : Learning env p h c)
    (same : HasSameLeader q p ∧ q.role.phase = p.role.phase) (fewer : unsynced ⊆ h.unsynced)
    (keeps : ∀ E, Base env E (fields p) h.disk h.unsynced h.state → Base env E (fields q) h.disk unsynced h.state) :
    Learning env q { h with unsynced, downlink, receivedUp } c := by
  have ⟨leader, phase⟩ := same
  cases learning with
  | connecting role kind base closed =>
    exact .connecting (by path [role, leader]) (phase ▸ kind) (keeps _ base) closed
  | discovers discovers =>
    have ⟨linked, quiet, early, discovering⟩ := discovers
    exact .discovers ⟨linked.move (keeps _ linked.base) leader, quiet, early, phase ▸ discovering⟩
  | follows follows =>
    have ⟨⟨linked, streams, epoch⟩, syncing⟩ := follows
    refine .follows ⟨⟨linked.move (keeps _ linked.base) leader, streams, phase ▸ epoch⟩, phase ▸ ?_⟩
    cases syncing with
    | receiving receiving shape => exact .receiving receiving shape
    | acknowledging acknowledging shape => exact .acknowledging acknowledging shape
    | logging logging =>
      have ⟨mark, marked, reaches⟩ := logging.marked
      exact .logging { logging with
        marked := ⟨mark, marked, reaches.1, fun old member => reaches.2 old (fewer member)⟩ }

/-- The coupling reads only the role and the common fields. -/
theorem Learning.move (learning : Learning env p h c) (role : q.get "role" = p.get "role")
    (keeps : ∀ E, Base env E (fields p) h.disk h.unsynced h.state → Base env E (fields q) h.disk h.unsynced h.state) :
    Learning env q h c := learning.change (by path [role]) (List.Subset.refl _) keeps

/-- `Learning.change` as a rule for `walk`. -/
theorem Learning.keep {downlink receivedUp} (learning : Learning env p h c)
    (same : fields q = fields p ∧ HasSameLeader q p ∧ q.role.phase = p.role.phase) :
    Learning env q { h with downlink, receivedUp } c :=
  learning.change same.2 (List.Subset.refl _) fun _ base => same.1 ▸ base

/-! ## Messages from the leader -/

@[local path_simp] private theorem max_bounds {first second : Zxid} :
    first ≤ first.max second ∧ second ≤ first.max second ∧ (first.max second = first ∨ first.max second = second) := by
  unfold Zxid.max
  grind

/-- The entries and the commits that a message adds to a stream. -/
def Message.entries : Message → Log | .proposal entry | .inform entry => [entry] | _ => []
@[inherit_doc Message.entries]
def Message.commits : Message → List Zxid | .commit zxid => [zxid] | .inform entry => [zxidOf entry] | _ => []

/-- How a message changes the stream `s` to `next`. -/
structure Stream.Grows (s next : Stream) (message : Message) : Prop where
  base : next.base = s.base
  snapshot : next.snapshot = s.snapshot
  entries : next.entries = s.entries ++ message.entries
  later : s.commit ≤ next.commit
  commit : next.commit = s.commit ∨ next.commit ∈ message.commits
  marks : ∀ mark ∈ next.mark, mark ∈ s.mark ∨ mark = s.commit
  isUpToDate : s.isUpToDate → next.isUpToDate

theorem Stream.grows (s : Stream) (message) : s.Grows (s.next message) message := by
  have mark : s.mark = some (s.mark.getD s.commit) ∨ s.mark.getD s.commit = s.commit := by cases s.mark <;> simp
  cases message <;> constructor <;> simp +contextual [Stream.next, Message.entries, Message.commits, max_bounds, mark]

/-- The host has received a message, and the core has yet to handle it. -/
theorem Follows.receive (follows : Follows env k s [] [] p h c) (packet) :
    Follows env k (s.next (.of packet)) (Message.of packet).entries (Message.of packet).commits p
      { h with receivedDown := h.receivedDown.push k packet } c := by
  have ⟨⟨linked, streams, epoch⟩, phase⟩ := follows
  refine ⟨⟨{ linked with }, ⟨streams.lead, offered_mono (by simp) streams.offered,
    by simpa using stream_push streams.stream⟩, epoch⟩, ?_⟩
  generalize Message.of packet = message
  have grows := s.grows message
  have tracks {log buffer} (tracks : Tracks s log buffer) : Tracks (s.next message) log (buffer ++ message.entries) :=
    have ⟨start, part, ends, snapshot, same⟩ := tracks
    ⟨start, part, grows.base ▸ ends, grows.snapshot ▸ snapshot, by simp only [grows.entries, ← List.append_assoc, same]⟩
  cases phase with
  | receiving receiving shape =>
    exact .receiving (shape := shape) { receiving with
      entries := by simp [grows.entries, receiving.entries]
      committed := Zxid.le_trans receiving.committed grows.later
      complete := grows.commit.imp_left fun same => by simpa [same] using receiving.complete
      member := grows.base ▸ receiving.member
      marks := fun mark marked =>
        Zxid.le_trans ((grows.marks mark marked).elim (receiving.marks mark) (· ▸ Zxid.le_refl)) grows.later
      start := grows.base ▸ grows.snapshot ▸ receiving.start }
  | acknowledging acknowledging shape =>
    exact .acknowledging (shape := shape) { acknowledging with
      tracks := by simpa using tracks acknowledging.tracks
      committed := Zxid.le_trans acknowledging.committed grows.later
      marked := acknowledging.marked.imp fun _ => And.imp_left Stream.next_mark }
  | logging logging =>
    exact .logging {
      kind := logging.kind.imp (And.imp_right (Zxid.le_trans · grows.later)) (And.imp_right grows.isUpToDate)
      tracks := tracks logging.tracks
      marked := logging.marked.imp fun _ => And.imp_left Stream.next_mark }

/-- Every message from the leader. The learner first records that its leader is active, and then reads the message. -/
theorem Learning.received {message state} (learning : Learning env p h c)
    (concerns : Concerns event "Received" "leader" k.leader) (uplink : h.uplink = some k)
    (same : Message.of ⟨message, state⟩ = .of ⟨event.get "message", state⟩)
    (voters : AllowsReconfiguration env.config → (event.get "message").type = "SNAP" →
      IsReadFrom state (event.get "message").configuration) :
    Good env 5 (Learning env) { h with
      receivedDown := h.receivedDown.push k ⟨message, state⟩
      snapshot := if (event.get "message").type = "SNAP" then state else h.snapshot } c
      (Peer.handle env.config p event) := by
  generalize after : { h with receivedDown := _, snapshot := _ : Host } = h'
  walk given [learning.leaving.uplink k uplink, concerns] with
  | Step.andThen _ _ =>
    refine .bind (J := fun q host memory => h' = host ∧ c = memory ∧ Learning env q h c) ?_ ?_
    · walk [learning.keep]
    rintro q _ _ ⟨rfl, rfl, learning⟩
    have leaving : Leaving env (fields q) (q.get "role") h' := after ▸ { learning.leaving with }
    cases learning with
    | connecting _ _ _ closed => simp [closed] at uplink
    | @discovers other E old =>
      obtain rfl : k = other := Option.some.inj (uplink.symm.trans old.linked.uplink)
      have discovers : Discovers env k E (h.receivedDown.on k) q h' c :=
        after ▸ { old with linked := { old.linked with } }
      have received : h'.receivedDown.on k = h.receivedDown.on k ++ [.of ⟨event.get "message", state⟩] := by
        simp [← after, same]
      have snapshot : (event.get "message").type = "SNAP" → h'.snapshot = state := by simp +contextual [← after]
      by_cases accepted : (event.get "message").type ∈ ["LEADERINFO", "DIFF", "TRUNC", "SNAP", "PING"]
      case neg => walk given [discovers.kind, accepted]
      simp only [List.mem_cons, List.not_mem_nil, or_false] at accepted
      rcases accepted with type | type | type | type | type
      all_goals
        simp [Message.of, type] at received
        walk [onLeaderInfo_good discovers, onDiff_good discovers, onTrunc_good discovers,
          onSnap_good (state := state) discovers, discovers.ignore] given [discovers.kind, snapshot, type, voters]
    | @follows other s old =>
      obtain rfl : k = other := Option.some.inj (uplink.symm.trans (old.linked.elim fun _ => Linked.uplink))
      by_cases accepted : (event.get "message").type ∈ ["NEWLEADER", "UPTODATE", "PROPOSAL", "COMMIT",
        "COMMITANDACTIVATE", "INFORM", "INFORMANDACTIVATE", "PING"]
      case neg => walk given [old.kind, accepted]
      have follows := old.receive ⟨message, state⟩
      rw [if_neg (by path [accepted])] at after
      rw [after, same] at follows
      simp only [List.mem_cons, List.not_mem_nil, or_false] at accepted
      rcases accepted with type | type | type | type | type | type | type | type
      all_goals
        simp [Message.of, type, Message.entries, Message.commits, Stream.next] at follows
        walk [onNewLeader_good, onUptodate_good, onProposal_good (todo := []), onEarlyProposal_good, onCommit_good,
          onEarlyCommit_good, onInform_good, Adopted.reply (todo := []), Follows.adopted, Adopted.follows,
          Learning.follows] given [old.kind, type]

/-! ## The other events -/

/-- A completed write. `h` already reflects the event. -/
theorem Learning.persisted {token} (learning : Learning env p h c) (done : ∀ old ∈ h.unsynced, token < old.1) :
    Good env 5 (Learning env) h c (Peer.onPersisted env.config p token) := by
  cases learning with
  | connecting role kind base closed =>
    exact persisted_good base done (fun _ same _ base => .start (same ▸ role) (same ▸ kind) base closed) nofun nofun
      Learning.defined
  | discovers discovers => exact discovers.persisted done
  | follows follows => exact (follows.persisted done).mono fun _ _ _ => .follows

/-- A learner without a connection, or without an offer, expects no completion of a write. -/
theorem Learning.idle (learning : Learning env p h c)
    (early : h.uplink = none ∨ p.role.phase.kind = "Connecting" ∨ p.role.phase.kind = "AwaitingLeaderInfo") :
    Base env .idle (fields p) h.disk h.unsynced h.state := by
  cases learning with
  | connecting _ _ base => exact base
  | discovers discovers =>
    have ⟨linked, _, _, phase⟩ := discovers
    cases phase with
    | asking | promised => exact linked.base
    | storing kind => path [early, kind, linked.uplink]
  | follows follows => exact follows.linked.elim fun _ linked => by path [early, follows.kind, linked.uplink]

/-- Only a learner in the phase `Connecting` has no connection. -/
theorem Learning.isConnecting (learning : Learning env p h c) (closed : h.uplink = none) :
    p.role.phase.kind = "Connecting" := by
  cases learning with
  | connecting _ kind => exact kind
  | discovers discovers => simp [discovers.linked.uplink] at closed
  | follows follows => exact follows.linked.elim fun _ linked => by simp [linked.uplink] at closed

/-- A learner obeys the contract on every event of its role. -/
theorem Learning.handle (learning : Learning env p h c) (reports : h.MayReport env.n event h')
    (other : IsForRole event) (settings : h.config = env.config) :
    Good env 5 (Learning env) h' c (Peer.handle env.config p event) := by
  have role := learning.role
  have leaving := learning.leaving
  cases reports with
  | other kind => walk [learning.keep] given [role, kind, other]
  | sought kind => walk given [role, kind]
  | persisted kind =>
    have filtered : Learning env p { h with unsynced := h.unsynced.filter ((event.get "token").int < ·.1) } c :=
      learning.change (by path) List.filter_sublist.subset fun _ => Base.filter
    walk [filtered.persisted (token := (event.get "token").int) (by simp)] given [kind]
  | fromLeader k message state concerns uplink same voters =>
    exact learning.received concerns uplink (by simp [Message.of, same, -of_entry]) (settings ▸ voters)
  | dialed k concerns _ sent received closed =>
    have ⟨kind, side, source⟩ := concerns
    by_cases expected : k.leader = p.role.leader
    · have linked : Linked env k .idle p { h with uplink := some k } :=
        ⟨learning.idle (.inl closed), role, rfl, expected⟩
      walk given [role, concerns, expected, learning.isConnecting closed] with
      | Step.outcome _ _ _ =>
        read_effects
        exact (linked.move (by simpa using linked.base)).introduce sent received
    · walk given [role, concerns, expected] with
      | Step.outcome _ _ _ =>
        read_effects
        simpa [side, source] using .effect trivial (.done (by simpa [Host.run, Option.filter, ← closed]))
  | lostLeader id concerns =>
    by_cases expected : id = p.role.leader
    · have closed : h.uplink.filter (·.leader ≠ id) = none := by
        simpa [expected] using fun k isOpen => (leaving.uplink k isOpen).2
      simp only [Host.run, closed]
      have leaving : Leaving env (fields p) (p.get "role") { h with uplink := none } := { leaving with uplink := nofun }
      walk given [role, concerns, expected] with
      | Step.stay _ _ =>
        exact .stay (.connecting (by path) (by path) (by simpa using learning.idle (by path)) rfl)
    · have isOpen : h.uplink.filter (·.leader ≠ id) = h.uplink := by
        have := leaving.uplink
        cases uplink : h.uplink <;> path [this, uplink, expected]
      simp only [Host.run, isOpen]
      walk given [role, concerns, expected]
  | accepted k concerns =>
    walk given [role, concerns] with
    | Step.outcome _ _ _ =>
      read_effects
      simpa [concerns.2.1] using .effect trivial (.done (learning.keep (by path)))
  | lostLearner _ concerns => simp only [Host.run]; walk [learning.keep] given [role, concerns]
  | fromLearner _ _ concerns => walk [learning.keep] given [role, concerns]

end Ensemble
