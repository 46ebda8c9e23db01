import Ensemble.Protocol.Invariant
/-!
# The contract preserves the invariant

Every event, every crash and every effect that the contract allows preserves the invariant. Each theorem takes one rule
of the contract. It translates the messages that the server has received into ghost facts, by `WireOk`. It then applies
one of the seven changes of Ghost.lean, if the effect needs one. `At.effect` collects the cases.

Throughout, server `n` moves. It has the host `h` and the memory `c`, and `inv` is the invariant before the move. `g` is
the ghost state, `k` and `j` are connections, `s` is a stream, `d` a disk, `z` a zxid, `e` and `f` are epochs, and `m`
and `l` are servers. `o` is the origin, and capital letters are logs.
-/

namespace Ensemble.At
variable {o : Origin} {g : Ghost} {n : Int} {k : Connection} {h h' : Host} {c c' : Memory}
  {w : Int → Host} {cs : Int → Memory}

/-- The meaning of `Following`: the stream `s` on the open connection `k` describes a prefix of the history of the
promised epoch. -/
structure FollowerOk (o : Origin) (g : Ghost) (h : Host) (k : Connection) (s : Stream) (described : Log) :
    Prop where
  isOpen : h.uplink = some k
  epoch : offered (h.receivedDown.on k) = some h.disk.acceptedEpoch
  known : stream (h.sentUp.on k) (h.receivedDown.on k) = some s
  valid : StreamOk g k h.disk.acceptedEpoch (acks (h.sentUp.on k) = []) (o.IsJoiner h.config) s
  passed : HasPassedFence g k (h.sentUp.on k) h.disk.acceptedEpoch
  within : described <+: g.history h.disk.acceptedEpoch

theorem FollowerOk.started {s described} (ok : FollowerOk o g h k s described) : g.started h.disk.acceptedEpoch :=
  ok.valid.leads.started

/-- A prefix of the described log that reaches the mark contains the initial history. -/
theorem FollowerOk.initial {s described log} (ok : FollowerOk o g h k s described) (ghost : g.Ok o)
    (part : log <+: described) : (∃ mark ∈ s.mark, mark ≤ last log) → g.initial h.disk.acceptedEpoch <+: log
  | ⟨mark, marked, reaches⟩ =>
    ghost.prefix_of_le (ghost.initial _) (part.trans ok.within)
      (Zxid.le_trans (ok.valid.mark mark marked).initial reaches)

/-- Such a prefix names the voters, if the learner is a joiner that has sent no ACK yet. -/
theorem FollowerOk.named {s described log} (ok : FollowerOk o g h k s described) (ghost : g.Ok o)
    (part : log <+: described) (quiet : acks (h.sentUp.on k) = []) (joiner : o.IsJoiner h.config) :
    (∃ mark ∈ s.mark, mark ≤ last log) → log.any isReconfiguration ∧ g.HasNamedVoters h.disk.acceptedEpoch
  | ⟨mark, marked, reaches⟩ =>
    have ⟨named, _, known, names, below⟩ := (ok.valid.mark mark marked).named quiet joiner
    ⟨names_mono (ghost.prefix_of_le known (part.trans ok.within) (Zxid.le_trans below reaches)) names, named⟩

/-- What a lost disk must regain before server `n` adopts the promised epoch. -/
structure IsRepaired (o : Origin) (g : Ghost) (n : Int) (h : Host) : Prop where
  backs : g.Backs o n (h.written (.current h.disk.acceptedEpoch))
  named : o.IsJoiner h.config → h.disk.log.any isReconfiguration ∧ g.HasNamedVoters h.disk.acceptedEpoch

/-- What the statement assumes of the running server `n`. `disabled` follows from `MayDisable`. -/
structure Assumed (o : Origin) (w : Int → Host) (n : Int) (h : Host) : Prop where
  small : h.disk.log.length < 2 ^ 53
  valid : AreValid (listedIn h.config)
  disabled : ¬AllowsReconfiguration h.config → o.IsListedIn h.config ∧ (∀ m, ¬o.IsJoiner (put w n h m).config) ∧
    ∀ entry ∈ lastReconfiguration h.disk.log, Core.Quorum.areSame (quorumsOf entry) o.quorums

variable (inv : At o w cs n g h c)
include inv

/-! ## What a server knows -/

/-- The stream that a learner has received is valid. -/
theorem receivedStream {s} (isOpen : h.uplink = some k)
    (known : stream (h.sentUp.on k) (h.receivedDown.on k) = some s) :
    ∃ e, offered (h.receivedDown.on k) = some e ∧ StreamOk g k e (acks (h.sentUp.on k) = []) (o.IsJoiner h.config) s ∧
      HasPassedFence g k (h.sentUp.on k) e := by
  have line := inv.uplink isOpen
  have ⟨part, sent, sameEpoch, sameStream⟩ := line.receivedDown.exists_prefix
  replace known := (sameStream _).symm.trans known
  have ⟨e, s', epoch, same, valid⟩ := line.down part sent (stream_mode known)
  obtain rfl : s' = s := Option.some.inj (same.symm.trans known)
  exact ⟨e, sameEpoch.trans epoch, by simpa [wire, Wire.IsQuiet, isOpen] using valid⟩

/-- Each message that a leader has received on an open connection has its meaning. -/
theorem receivedMessage {id message} (isOpen : h.downlink id = some k) (member : message ∈ h.receivedUp.on k) :
    UpOk o g k (wire (put w n h k.learner) h k) message := by
  have line := inv.downlink isOpen
  by_cases ignored : message = .other
  · simp [ignored, UpOk]
  · exact line.up message (line.receivedUp message member ignored)

/-- The log that a stream describes is a prefix of the epoch history. Without a snapshot, the learner supplies the
prefix up to the base from its own log, and log matching shows that the leader has the same prefix. -/
theorem following {rule} (follows : Following h c rule) :
    ∃ k s described, FollowerOk o g h k s described ∧ rule k s described := by
  have ⟨_, k, isOpen, epoch, s, known, base, holds⟩ := follows
  have ⟨e, same, valid, passed⟩ := inv.receivedStream isOpen known
  obtain rfl : e = h.disk.acceptedEpoch := Option.some.inj (same.symm.trans epoch)
  refine ⟨k, s, _, { isOpen, epoch, known, valid, passed, within := ?_ }, holds⟩
  have ⟨start, ends, log, snapshot⟩ := valid.log
  cases sent : s.snapshot with
  | some S => simpa [(snapshot S sent).left] using log
  | none =>
    have ⟨_, source⟩ := inv.own.disk.source
    simp only [sent, Option.getD_none] at base ⊢
    rwa [inv.ghost.matching (upTo_prefix.trans source.log) ((List.prefix_append ..).trans log) (base.trans ends.symm)]

/-- A quiet learner whose log reaches the mark has all its ACKs up to the promised epoch. The initial history contains
all that may commit in earlier epochs, and the leader has discarded the ACKs after the mark. -/
theorem keeps {s described log e L} (ok : FollowerOk o g h k s described) (part : log <+: described)
    (quiet : acks (h.sentUp.on k) = []) (reaches : ∃ mark ∈ s.mark, mark ≤ last log)
    (alive : g.Alive o e L h.disk.acceptedEpoch) (holds : g.holds n e L) (promised : e ≤ h.disk.acceptedEpoch) :
    L <+: log := by
  obtain earlier | rfl := Int.lt_or_eq_of_le promised
  · exact (alive.kept ok.started earlier).trans (ok.initial inv.ghost part reaches)
  have ⟨mark, marked, reaches⟩ := reaches
  have below := (ok.valid.mark mark marked).holds quiet L (inv.own.uplink k ok.isOpen ▸ holds)
  exact inv.ghost.prefix_of_le (inv.ghost.holds_history holds) (part.trans ok.within) (Zxid.le_trans below reaches)

/-- A server whose disk is not lost decides by the true quorums of its log, whatever its zoo.cfg lists. -/
theorem quorums (assumed : Assumed o w n h) (intact : h.disk.loss = none) :
    Core.Quorum.isQuorum (ownQuorums h.config h.disk.log) = Core.Quorum.isQuorum (o.after h.disk.log) := by
  have founders (listed : o.IsListedIn h.config) := assumed.valid.same inv.ghost.valid.quorums listed
  have valid := inv.own.disk.source.elim fun _ source => inv.ghost.areValid source.log
  simp only [ownQuorums, Origin.after, quorumsAfter] at valid ⊢
  cases found : lastReconfiguration h.disk.log <;> split
  · exact founders <| Classical.byContradiction fun other =>
      lastReconfiguration_none.1 found (inv.own.disk.named ⟨‹_›, other⟩ intact).left
  · exact founders (assumed.disabled ‹_›).left
  · rfl
  · have ⟨listed, _, same⟩ := assumed.disabled ‹_›
    rw [found] at valid
    exact (founders listed).trans (valid.same inv.ghost.valid.quorums (same _ found)).symm

/-- The invariant supplies all that the proof for one server may assume. -/
theorem sane (small : h.disk.log.length < 2 ^ 53) : Sane h c :=
  have ⟨e, source⟩ := inv.own.disk.source
  { sorted := (inv.ghost.sorted e).prefix source.log
    small
    voters := fun entry member => (inv.ghost.entries e entry (source.log.subset member)).right
    epochs := by
      have disk := inv.own.disk
      refine ⟨?_, disk.nonneg, disk.current_le_accepted⟩
      obtain same | ⟨_, entry, same⟩ := log_cases h.disk.log
      · exact same ▸ Int.le_trans disk.nonneg disk.current_le_accepted
      · simpa [same, epochOf] using disk.logged entry (by simp [same])
    original := fun intact _ _ isOpen _ report zero =>
      (AckEpochOk.original (inv.receivedMessage isOpen (reported_mem report)) zero).imp fun _ =>
        .imp_left (·.trans (inv.own.disk.original intact))
    lead := fun lead leading =>
      have ok := inv.own.lead lead leading
      ⟨ok.history ▸ inv.ghost.sorted _, ok.initial_floor, ok.floor_history⟩
    stream := fun k isOpen s known =>
      have ⟨f, _, valid, _⟩ := inv.receivedStream isOpen known
      have ⟨start, base, part, snapshot⟩ := valid.log
      ⟨start, base, (inv.ghost.sorted f).prefix part, fun S sent => (snapshot S sent).left⟩
    downlink := fun id k isOpen => by
      refine ⟨(inv.own.downlink id k isOpen).left, fun current z member => ?_⟩
      have meaning : AckEpochOk .. := inv.receivedMessage isOpen member
      cases found : reported (h.receivedUp.on k)
      · simpa using List.findSome?_eq_none_iff.1 found _ member
      · exact ((inv.downlink isOpen).reported found).symm.trans meaning.first }

/-! ## Events and crashes -/

/-- The server may close its connection to a leader, or open an unused one. -/
theorem setUplink (uplink : Option Connection)
    (fits : ∀ k ∈ uplink, h.uplink = some k ∨ k.learner = n ∧ h.sentUp k = []) : At o w cs n g { h with uplink } c :=
  inv.asLearner (by have := inv.own.uplink; grind) (by have := inv.own.lost; grind [Transcripts.on]) fun k _ ok =>
    ok.sameTraffic ok.receivedUp ok.receivedDown (serves := .inl)
      (opens := fun isOpen => (fits k isOpen).imp_right (by simp +contextual [wire, Transcripts.on]))

/-- The server may close connections from learners, or open unused ones. -/
theorem setDownlink (downlink : Int → Option Connection)
    (fits : ∀ id, ∀ k ∈ downlink id, h.downlink id = some k ∨ k.learner = id ∧ k.leader = n ∧ h.sentDown k = []) :
    At o w cs n g { h with downlink } c :=
  inv.asLeader (by have := inv.own.downlink; grind) (by have := inv.own.offers; grind [Transcripts.on, offered])
    fun k _ ok =>
    ok.sameTraffic ok.receivedUp ok.receivedDown (opens := .inl)
      (serves := fun isOpen => (fits _ k isOpen).imp_right (by simp +contextual [wire, Transcripts.on]))

theorem closeLeader (id) : At o w cs n g (h.run (.closeLeader id)) c :=
  inv.setUplink _ (by simp +contextual [Option.filter_eq_some_iff])

theorem closeLearner (id) : At o w cs n g (h.run (.closeLearner id)) c := inv.setDownlink _ (by simp +contextual)

/-- Every event preserves the invariant, if the host receives only what the other end has sent. -/
theorem event {event} (reports : h.MayReport n event h')
    (down : ∀ k, k.learner = n → essential (h'.receivedDown k) <+: essential ((put w n h k.leader).sentDown k))
    (up : ∀ k, k.leader = n → (essential (h'.receivedUp k)).Sublist (essential ((put w n h k.learner).sentUp k))) :
    At o w cs n g h' c := by
  cases reports with
  | other | sought => exact inv
  | persisted =>
    refine inv.change inv.ghost.stay { inv.own with disks := fun d member => inv.own.disks d ?_ }
    simp only [Host.disks] at member ⊢
    grind
  | dialed k _ mine unused => exact inv.setUplink _ (by simp [mine, unused])
  | accepted k _ mine unused => exact inv.setDownlink _ (by simp; grind)
  | lostLeader id => exact inv.closeLeader id
  | lostLearner id => exact inv.closeLearner id
  | fromLeader =>
    exact inv.asLearner inv.own.uplink inv.own.lost fun k mine ok =>
      ok.sameTraffic ok.receivedUp (.of_essential (down k mine)) .inl .inl
  | fromLearner =>
    exact inv.asLeader inv.own.downlink inv.own.offers fun k mine ok =>
      ok.sameTraffic (.of_essential (up k mine)) ok.receivedDown .inl .inl

/-- A server may restart with any disk that is valid for its new settings, and with any committed state. -/
theorem restart {config disk state} (valid : DiskOk o g n config disk) (committed : g.Committed state) :
    At o w cs n g (h.restart config disk state) {} := by
  refine inv.move inv.ghost.stay { inv.own with
    disks := List.forall_mem_singleton.2 valid
    promise := nofun, lead := nofun, intact := absurd rfl
    uplink := nofun, downlink := nofun, offers := nofun, lost := fun _ => nofun
    states := by have := inv.own.states; grind [Host.restart] } fun k => ?_
  have old := inv.wires k
  by_cases learns : k.learner = n <;> by_cases leads : k.leader = n <;>
    simp only [put, learns, leads, if_true, if_false] at old ⊢ <;>
    refine old.sameTraffic old.receivedUp old.receivedDown ?_ ?_ ?_ <;> simp +contextual [wire, Host.restart]

/-! ## Writes -/

/-- The server may raise acceptedEpoch. It then no longer leads, and a new promise makes it a candidate. -/
theorem promise (token) {epoch} (later : h.disk.acceptedEpoch ≤ epoch) :
    ∃ g', At o w cs n g' (h.run (.write token (.accepted epoch))) (c.next h (.write token (.accepted epoch))) := by
  have own : HostOk o g n (h.run (.write token (.accepted epoch))) {} := { inv.own with
    disks := List.forall_mem_cons.2 ⟨inv.own.disk.promise later, inv.own.disks⟩
    offers := fun id k isOpen e offer => Int.le_trans (inv.own.offers id k isOpen e offer) later
    promise := nofun, lead := nofun, intact := absurd rfl }
  simp only [Memory.next]
  split
  case isFalse => exact ⟨g, inv.change inv.ghost.stay own⟩
  have ⟨raised, intact⟩ : h.disk.acceptedEpoch < epoch ∧ h.disk.loss = none := ‹_›
  have before := inv.own.disk.promise (Int.le_sub_one_of_lt raised)
  have backs := before.backs intact
  have step := inv.ghost.stand (n := n) (d := { h.disk with acceptedEpoch := epoch }) intact before.toFits
  refine ⟨_, inv.change step (stands := by simp [raised]) { own with
    disks := fun d member => (own.disks d member).mono step.le
    promise := ?_
    lead := nofun }⟩
  rintro _ ⟨⟩
  refine ⟨rfl, if_pos rfl, fun ⟨l, d, vote, complete, (same : _ = epoch)⟩ => ?_, fun e L holds _ alive => ?_⟩
  · have : _ ≤ epoch - 1 := backs.votes l d vote (complete.earlier (Int.lt_of_le_sub_one before.current_le_accepted))
    omega
  · have ⟨_, source⟩ := before.source
    exact (Int.lt_or_eq_of_le (backs.adopted e L holds)).imp_right
      (⟨·, ((inv.ghost.sorted _).prefix source.log).last_le (backs.keeps e L alive holds)⟩)

/-- The server may change its log as `MayLog` allows. -/
theorem log (token) {log} (may : MayLog h c log) :
    At o w cs n g { h with disk := { h.disk with log }, unsynced := (token, h.disk) :: h.unsynced } c := by
  suffices new : DiskOk o g n h.config { h.disk with log } from
    inv.change inv.ghost.stay { inv.own with disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩ }
  have old := inv.own.disk
  have promised := old.current_le_accepted
  have write started (part : log <+: g.history h.disk.acceptedEpoch) original older named
      (keeps : g.Backs o n h.disk → ∀ e L, g.Alive o e L h.disk.acceptedEpoch → g.holds n e L → L <+: log) :
      DiskOk o g n h.config { h.disk with log } := { old with
    source := ⟨_, fun _ => ⟨.inl started, promised, Int.le_refl _⟩, part⟩
    logged := fun x member => inv.ghost.bounded _ x (inv.ghost.exists_le (.inl started)) (part.subset member)
    original, older, named
    backs := fun intact => { old.backs intact with keeps := keeps (old.backs intact) } }
  have extend started part (more : h.disk.log <+: log) :=
    write started part (fun intact => (old.original intact).trans more)
      (fun intact e L alive earlier => (old.older intact e L alive earlier).trans more)
      (fun joiner intact => (old.named joiner intact).imp_left (names_mono more))
      fun backs e L alive holds => (backs.keeps e L alive holds).trans more
  rcases may with ⟨lead, leading, more, part⟩ | follows
  · have ok := inv.own.lead lead leading
    exact extend ok.leads.started (ok.history ▸ part) more
  obtain ⟨k, s, described, ok, part, more | ⟨quiet, reaches⟩⟩ := inv.following follows
  · exact extend ok.started (part.trans ok.within) more
  have whole := ok.initial inv.ghost part reaches
  exact write ok.started (part.trans ok.within) (fun _ => (inv.ghost.original _).trans whole)
    (fun _ e L alive earlier => (alive.kept ok.started (Int.lt_of_lt_of_le earlier promised)).trans whole)
    (fun joiner _ => ok.named inv.ghost part quiet joiner reaches) fun backs e L alive holds =>
      inv.keeps ok part quiet reaches alive holds (Int.le_trans (backs.adopted e L holds) promised)

/-- The server may adopt the promised epoch once its log contains the initial history of that epoch. This write repairs
a lost disk, which must then back the server's votes and ACKs again. -/
theorem adopt (token) (started : g.started h.disk.acceptedEpoch) (part : h.disk.log <+: g.history h.disk.acceptedEpoch)
    (whole : g.initial h.disk.acceptedEpoch <+: h.disk.log) (repairs : h.disk.loss ≠ none → IsRepaired o g n h) :
    At o w cs n g (h.run (.write token (.current h.disk.acceptedEpoch))) c :=
  have old := inv.own.disk
  have promised := old.current_le_accepted
  have repaired := (Classical.em (h.disk.loss = none)).elim (right := repairs) fun intact =>
    have backs := old.backs intact
    ⟨⟨fun l d vote complete => backs.votes l d vote (complete.earlier (Int.add_le_add_right promised 1)),
      fun e L holds => Int.le_trans (backs.adopted e L holds) promised, backs.keeps⟩, (old.named · intact)⟩
  have new : DiskOk o g n h.config (h.written (.current h.disk.acceptedEpoch)) := {
    nonneg := Int.le_trans old.nonneg promised
    current_le_accepted := Int.le_refl _
    logged := old.logged
    source := ⟨_, fun _ => ⟨.inl started, Int.le_refl _, Int.le_refl _⟩, part⟩
    original := fun _ => (inv.ghost.original _).trans whole
    older := fun _ e L alive earlier => (alive.kept started earlier).trans whole
    backs := fun _ => repaired.backs
    named := fun joiner _ => repaired.named joiner }
  inv.change inv.ghost.stay { inv.own with
    disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩, lost := absurd rfl, intact := fun _ => rfl }

/-- A server with a lost disk has sent an untrusted report and no ACK. So its stream shows that it has passed the
fence. -/
theorem repair {s described} (ok : FollowerOk o g h k s described) (part : h.disk.log <+: described)
    (reaches : ∃ mark ∈ s.mark, mark ≤ last h.disk.log) (lost : h.disk.loss ≠ none) : IsRepaired o g n h := by
  have modest := inv.own.lost lost k ok.isOpen
  have quiet : acks (h.sentUp.on k) = [] := List.eq_nil_iff_forall_not_mem.2 fun _ sent => modest _ (mem_acks.1 sent)
  have ⟨(current, z), report, _⟩ := Option.bind_eq_some_iff.1 ok.known
  obtain rfl : z = .untrusted := modest _ (reported_mem report)
  obtain rfl := inv.own.uplink k ok.isOpen
  have ⟨F, chosen, entry, member, _, fresh⟩ := ok.passed ⟨current, report⟩
  have new := ((inv.uplink ok.isOpen).fresh entry fresh).right ⟨ok.isOpen, quiet⟩
  have ⟨votes, adopted⟩ := inv.ghost.repair chosen member new
  exact ⟨⟨fun l d vote complete => absurd complete (votes l d vote), adopted,
    fun e L alive holds => inv.keeps ok part quiet reaches alive holds (adopted e L holds)⟩,
    (ok.named inv.ghost part quiet · reaches)⟩

/-! ## Votes and acknowledgements -/

/-- The server may give up its promise without a vote. -/
theorem forget : At o w cs n g h { c with promise := none } :=
  inv.change inv.ghost.stay { inv.own with promise := nofun }

/-- The server may give a new and durable promise to any server `l`, including itself. -/
theorem vote (l) (unused : c.promise = some h.disk) (durable : h.HasPromised)
    (unsent : ∀ k ∈ h.uplink, reported (h.sentUp.on k) = none) :
    ∃ g', At o w cs n g' h { c with promise := none } ∧ g'.candidate n = some h.disk ∧
      ¬g'.Leads n h.disk.acceptedEpoch ∧ ∀ d, g'.candidate l = some d → d.acceptedEpoch = h.disk.acceptedEpoch →
        IsNotAhead d h.disk.currentEpoch (last h.disk.log) → g'.vote n l d := by
  have ⟨_, own, free, covers⟩ := inv.own.promise _ unused
  by_cases counts : ∃ d, g.candidate l = some d ∧ d.acceptedEpoch = h.disk.acceptedEpoch ∧
    IsNotAhead d h.disk.currentEpoch (last h.disk.log)
  case neg => exact ⟨g, inv.forget, own, free ∘ inv.ghost.bound, by grind⟩
  have ⟨d, candidate, epoch, behind⟩ := counts
  have step := inv.ghost.vote candidate (epoch ▸ free) fun e L holds earlier alive => by
    have := covers e L holds (epoch ▸ earlier) (epoch ▸ alive)
    grind [IsNotAhead]
  refine ⟨_, inv.change step (adds := .inl unsent) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono step.le (votes := by have := durable d member; simp; grind)
    promise := nofun
    lead := fun lead leading => { inv.own.lead lead leading with } }, own, free ∘ inv.ghost.bound, by simp [candidate]⟩

/-- A server without a connection to a leader may acknowledge what it has stored in the promised epoch. -/
theorem ack {log} (closed : h.uplink = none) (started : g.started h.disk.acceptedEpoch)
    (part : log <+: g.history h.disk.acceptedEpoch) :
    ∃ g', At o w cs n g' h c ∧ Ghost.Le n g g' ∧ (h.HasStored log → g'.holds n h.disk.acceptedEpoch log) := by
  by_cases counts : h.HasStored log
  case neg => exact ⟨g, inv, .refl, (absurd · counts)⟩
  have ⟨intact, stored⟩ := counts
  have votes := (inv.own.disk.backs intact).votes
  rw [(stored _ (.head _)).left] at votes
  have step := inv.ghost.ack votes started part
  refine ⟨_, ?_, step.le, by simp⟩
  refine inv.change step (adds := by simp [closed]) (discards := fun _ _ _ old => .inl (.inl old)) { inv.own with
    disks := fun d member => ?_
    promise := fun d unused =>
      have ⟨same, may⟩ := inv.own.promise d unused
      ⟨same, may.mono step.le fun _ _ => .imp_right fun ⟨_, epoch, _⟩ => epoch.trans same.symm⟩
    lead := fun lead leading => { inv.own.lead lead leading with } }
  have ⟨adopted, logged⟩ := stored d member
  exact (inv.own.disks d member).mono step.le (holds := fun _ _ =>
    Or.imp_right fun ⟨_, epoch, shorter⟩ => ⟨adopted.trans epoch.symm, shorter.trans logged⟩)

/-! ## Messages to the leader -/

/-- The learner may send a message whose meaning is true. For an ACK, the connection may be closed beforehand, and this
theorem reopens it. `sendAck` needs that, because `ack` applies only while the connection is closed. -/
theorem sendUp {packet} (mine : k.learner = n) (isOpen : h.uplink = some k ∨ ∃ z, Message.of packet = .ack z)
    (modest : h.disk.loss ≠ none → (Message.of packet).ClaimsNothing)
    (means : UpOk o g k (wire { h with uplink := some k, sentUp := h.sentUp.push k packet } (put w n h k.leader) k)
      (.of packet)) : At o w cs n g { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  refine inv.asLearner (by simpa) (by have := inv.own.lost; simp; grind [Message.ClaimsNothing]) fun j _ ok => ?_
  have more : h.sentUp.on j <+: (h.sentUp.push k packet).on j := by simp; grind [List.prefix_append]
  refine ok.mono (n := n) .refl { up := more, down := List.prefix_rfl, isOpen := ?quiet }
    (ok.receivedUp.mono more) ok.receivedDown (newUp := fun message member => ?new)
  case quiet =>
    intro _ ⟨nowOpen, silent⟩
    obtain rfl : k = j := Option.some.inj nowOpen
    exact isOpen.resolve_right fun ⟨z, same⟩ => by simp [wire, acks, same] at silent
  case new =>
    by_cases same : j = k
    · subst same
      obtain old | rfl : message ∈ h.sentUp.on j ∨ message = .of packet := by simpa [wire] using member
      · exact .inl old
      · exact .inr means
    · exact .inl (by simpa [wire, same] using member)

/-- An ACKEPOCH that counts toward a quorum is the learner's vote. -/
theorem sendAckEpoch {packet current z} (isOpen : h.uplink = some k) (message : Message.of packet = .ackEpoch current z)
    (may : MaySendUp h c k (.ackEpoch current z)) :
    ∃ g', At o w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } { c with promise := none } := by
  have mine := inv.own.uplink k isOpen
  have ⟨e, source⟩ := inv.own.disk.source
  have original := inv.ghost.counter_zero source.log
  have unvoted := inv.forget
  obtain ⟨unreported, epoch, content⟩ := may
  have offer := (inv.uplink isOpen).receivedDown.offered epoch
  have first : reported ((h.sentUp.push k packet).on k) = some (current, z) := by
    simp only [reported] at unreported
    simp [reported, List.findSome?_append, unreported, message]
  rcases content with rfl | ⟨intact, rfl, repeated | ⟨unused, durable, rfl⟩⟩
  · refine ⟨g, unvoted.sendUp mine (.inl isOpen) (fun _ => message ▸ rfl) (message ▸ ?_)⟩
    exact ⟨first, by simp [Zxid.untrusted], absurd rfl, fun _ => absurd rfl⟩
  · refine ⟨g, unvoted.sendUp mine (.inl isOpen) (absurd intact) (message ▸ ?_)⟩
    exact ⟨first, original, fun _ _ joiner => ⟨_, offer, (inv.own.disk.named joiner intact).right⟩, absurd repeated⟩
  have ⟨g', voted, _, _, vote⟩ := inv.vote k.leader unused durable (by simpa [isOpen])
  refine ⟨_, voted.sendUp mine (.inl isOpen) (absurd intact) ?_⟩
  subst mine
  exact message ▸ ⟨first, original, fun _ _ joiner => ⟨_, offer, (voted.own.disk.named joiner intact).right⟩,
    fun _ _ => ⟨_, offer, fun _ => vote⟩⟩

/-- With an ACK, the learner acknowledges its whole durable log. -/
theorem sendAck {packet z} (isOpen : h.uplink = some k) (message : Message.of packet = .ack z)
    (may : MaySendUp h c k (.ack z)) :
    ∃ g', At o w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  simp only [MaySendUp] at may
  have ⟨j, s, described, ok, d, _, stored, part, reaches, covers⟩ := inv.following may
  obtain rfl : k = j := Option.some.inj (isOpen.symm.trans ok.isOpen)
  have mine := inv.own.uplink k isOpen
  have received := (inv.uplink isOpen).receivedDown
  have ⟨g', acked, le, holds⟩ := (inv.setUplink none nofun).ack rfl ok.started (part.trans ok.within)
  refine ⟨_, acked.sendUp mine (.inr ⟨z, message⟩) (absurd stored.left) ?_⟩
  have down : (put w n { h with uplink := none } k.leader).sentDown = (put w n h k.leader).sentDown := by
    simp only [put]
    split <;> rfl
  have ⟨mark, marked, _⟩ := reaches
  simp only [message, UpOk, wire, down]
  exact ⟨_, {
    marked := received.isMarked (by simp) (isMarked_iff.2 ⟨s, mark, ok.known, marked⟩)
    epoch := received.offered ok.epoch
    leads := le.leads ok.valid.leads
    holds := fun _ =>
      ⟨d.log, mine ▸ holds stored, le.initial _ ok.started ▸ ok.initial inv.ghost part reaches, covers⟩ }⟩

/-- The learner may send any message that `MaySendUp` allows. -/
theorem toLeader {packet} (isOpen : h.uplink = some k) (may : MaySendUp h c k (.of packet)) :
    ∃ g', At o w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet }
      { c with promise := if (Message.of packet).isPromise then none else c.promise } := by
  cases message : Message.of packet with
  | ackEpoch current z => simpa [Message.isPromise] using inv.sendAckEpoch isOpen message (message ▸ may)
  | ack z => simpa [Message.isPromise] using inv.sendAck isOpen message (message ▸ may)
  | _ =>
    have sent := inv.sendUp (packet := packet) (inv.own.uplink k isOpen) (.inl isOpen)
      (by simp [message, Message.ClaimsNothing]) (by simp [message, UpOk])
    exact ⟨g, by simpa [Message.isPromise] using sent⟩

/-! ## The state machine -/

/-- The state machine may take any committed state. -/
theorem setState {state} (committed : g.Committed state) :
    At o w cs n g { h with state, states := state :: h.states } c :=
  inv.change inv.ghost.stay { inv.own with states := by have := inv.own.states; grind }

/-- A leader delivers only up to its floor, and a learner only up to its commit point. Both lie within a chosen log. -/
theorem deliver {entry} (may : Allows h.config n h c (.deliver entry)) : At o w cs n g (h.run (.deliver entry)) c := by
  refine inv.setState ?_
  rcases may with ⟨lead, leading, established, part⟩ | follows
  · exact ⟨_, _, (inv.own.lead lead leading).established established, part⟩
  have ⟨k, s, described, ok, upToDate, part, committed⟩ := inv.following follows
  have ⟨F, chosen, reaches⟩ := ok.valid.commit upToDate
  refine ⟨_, F, chosen, inv.ghost.prefix_of_le (part.trans ok.within) (inv.ghost.chosen_history chosen) ?_⟩
  simpa using Zxid.le_trans committed reaches

/-- A learner installs only the snapshot of its stream, which is committed. -/
theorem install {z} (may : Allows h.config n h c (.install z)) : At o w cs n g (h.run (.install z)) c := by
  simp only [Allows] at may
  have ⟨k, s, _, ok, sent⟩ := inv.following may.right
  have ⟨start, _, _, snapshot⟩ := ok.valid.log
  have ⟨same, committed⟩ := snapshot _ sent
  exact inv.setState (same ▸ committed)

/-! ## The leader's decisions -/

/-- If `MayStart` holds, the server wins the epoch by voting for itself. No server has started that epoch yet. -/
theorem wins (assumed : Assumed o w n h) (closed : h.uplink = none) (may : MayStart h.config n h c) :
    ∃ g', At o w cs n g' h { c with promise := none } ∧ g'.HasWon o n h.disk ∧ ¬g'.started h.disk.acceptedEpoch := by
  have ⟨unused, durable, quorum⟩ := may
  have ⟨g, inv, candidate, first, votes⟩ := inv.vote n unused durable (by simp [closed])
  suffices won : g.HasWon o n h.disk from ⟨g, inv, won, fun started => first ⟨started, inv.ghost.unique won started⟩⟩
  have own := votes _ candidate rfl (.inr ⟨rfl, Zxid.le_refl⟩)
  rw [HasQuorum, inv.quorums assumed (inv.ghost.candidates (.inl candidate)).left] at quorum
  refine ⟨own, HasQuorum.mono quorum ?_⟩
  rintro m (rfl | ⟨k, isOpen, epoch, _, received, counts, trusted, behind⟩)
  · exact own
  have meaning : AckEpochOk .. := inv.receivedMessage isOpen (reported_mem received)
  have ⟨f, same, vote⟩ := meaning.vote counts trusted
  obtain ⟨rfl, rfl⟩ := inv.own.downlink m k isOpen
  exact vote isOpen _ candidate (Option.some.inj (epoch.symm.trans same)) behind

/-- The server votes for itself, starts the promised epoch with its own log, and adopts that epoch. -/
theorem start (token) (assumed : Assumed o w n h) (closed : h.uplink = none) (may : MayStart h.config n h c) :
    ∃ g', At o w cs n g' (h.run (.write token (.current h.disk.acceptedEpoch)))
      { lead := some (.start h.disk.log) } := by
  have ⟨g, inv, won, new⟩ := inv.wins assumed closed may
  have ⟨intact, _⟩ := inv.ghost.candidates (.inr ⟨n, won.left⟩)
  have step := inv.ghost.start won new
  refine ⟨_, adopt (h := h) (inv.change step ?own) token (.inr rfl) (by simp) (by simp) (absurd intact)⟩
  refine { inv.own with
    disks := fun d member => (inv.own.disks d member).mono step.le
    promise := nofun
    intact := fun _ => intact
    proposals := fun proposal member => (inv.own.proposals proposal member).imp_left step.le.leads
    lead := ?lead
    broadcasts := fun e leads => ?broadcasts }
  case lead =>
    rintro _ ⟨⟩
    constructor <;> simp +contextual [Ghost.Leads, inv.ghost.unchosen won new]
  case broadcasts =>
    by_cases same : e = h.disk.acceptedEpoch
    · simpa [same] using fun entry (member : entry ∈ h.broadcasts) (epoch : epochOf entry = h.disk.acceptedEpoch) =>
        new (epoch ▸ (inv.own.leads member).started)
    · simpa [same] using inv.own.broadcasts e (by simpa [Ghost.Leads, same] using leads)

/-- A proposal extends the epoch history. The leader's state at that time is its floor, which is chosen. -/
theorem propose {entry} (assumed : Assumed o w n h) (may : Allows h.config n h c (.proposed entry)) :
    ∃ g', At o w cs n g' (h.run (.proposed entry)) (c.next h (.proposed entry)) := by
  have ⟨lead, (leading : c.lead = some lead), established, logged, delivered, later,
    (epoch : epochOf entry = h.disk.acceptedEpoch), counter, rules⟩ := may
  have ok := inv.own.lead lead leading
  have intact := inv.own.intact (by simp [leading])
  rw [← ok.history.trans logged] at later
  have step := inv.ghost.propose (fun k => k.leader = n ∧ reported (h.receivedUp.on k) ≠ none)
    ok.leads (ok.established established) later epoch ⟨counter, (rules.overlap · |>.left)⟩ fun changes =>
      ⟨ok.history ▸ rules.single changes, by
        simpa only [Overlap, ok.history, logged, inv.quorums assumed intact] using (rules.overlap changes).right⟩
  have new (m) : ¬g.predates entry m := inv.ghost.isNew (epoch ▸ later)
  refine ⟨_, inv.change step (proposes := by simp; grind) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono step.le
    lead := ?lead
    intact := fun _ => intact
    proposals := List.forall_mem_append.2 ⟨inv.own.proposals, List.forall_mem_singleton.2 ?proposal⟩
    broadcasts := fun e leads => ?broadcasts }⟩
  case lead =>
    simp only [Memory.next, leading]
    rintro _ ⟨⟩
    exact { ok with
      history := by simp [ok.history]
      floor_history := ok.floor_history.trans (List.prefix_append ..)
      first := fun enabled P part =>
        (List.prefix_concat_iff.1 part).elim (fun all => .inr (all ▸ rules.first enabled)) (ok.first enabled P)
      fresh := by have := ok.fresh; simp; grind }
  case proposal =>
    simp only [epoch, ← delivered]
    exact ⟨ok.leads, ok.established established,
      Std.lt_of_le_of_lt ((inv.ghost.sorted _).last_le (ok.history ▸ ok.floor_history)) later⟩
  case broadcasts =>
    have old := inv.own.broadcasts e leads
    by_cases same : h.disk.acceptedEpoch = e
    · simp [Host.broadcasts, old, epoch, same]
    · simp [Host.broadcasts, old, epoch, same, Ne.symm same]

/-- An ACK on an open connection means that the learner holds every prefix of the history that the ACK covers. -/
theorem holds_of_ack {lead log m} (ok : LeadOk g n h.config h.disk.acceptedEpoch lead) (part : log <+: lead.history)
    (acked : HasReceived h m fun up => ∃ z ∈ acks up, log <+: lead.initial ∨ z.counter ≠ 0 ∧ last log ≤ z) :
    g.holds m h.disk.acceptedEpoch log := by
  have ⟨k, isOpen, epoch, z, member, covers⟩ := acked
  have ⟨e, ack⟩ := inv.receivedMessage isOpen (mem_acks.1 member)
  obtain rfl : e = h.disk.acceptedEpoch := Option.some.inj (ack.epoch.symm.trans epoch)
  obtain ⟨rfl, _⟩ := inv.own.downlink m k isOpen
  have ⟨P, holds, whole, reaches⟩ := ack.holds isOpen
  refine inv.ghost.holds_prefix holds ?_
  rcases covers with initial | ⟨isEntry, le⟩
  · exact initial.trans (ok.initial ▸ whole)
  · exact inv.ghost.prefix_of_le (ok.history ▸ part) (inv.ghost.holds_history holds)
      (Zxid.le_trans le (reaches.resolve_left isEntry))

/-- The leader acknowledges `log` itself if it has stored it. A quorum then holds `log`, so the leader chooses it. -/
theorem commit {lead log} (assumed : Assumed o w n h) (leading : c.lead = some lead)
    (may : MayCommit h.config n h lead log) :
    ∃ g', At o w cs n g' h { c with lead := some { lead with floor := log, isEstablished := true } } := by
  have ⟨closed, more, part, logged, quorum⟩ := may
  have ok := inv.own.lead lead leading
  have ⟨g, inv, _, ownAck⟩ := inv.ack closed ok.leads.started (ok.history ▸ part)
  have ok := inv.own.lead lead leading
  have intact := inv.own.intact (by simp [leading])
  have holders := quorum.mono (q := (g.holds · h.disk.acceptedEpoch log)) fun
    | _, .inl ⟨rfl, stored⟩ => ownAck stored
    | _, .inr acked => inv.holds_of_ack ok part acked
  rw [HasQuorum, inv.quorums assumed intact, ← logged, ← ok.history] at holders
  have step := inv.ghost.choose ok.leads (ok.initial ▸ ok.initial_floor.trans more) (ok.history ▸ part)
    (inv.ghost.certify ok.chosen more (ok.history ▸ part) · holders)
  refine ⟨_, inv.change step { inv.own with
    disks := fun d member => (inv.own.disks d member).mono step.le
    promise := fun d unused => (inv.own.promise d unused).imp_right (·.mono step.le)
    intact := fun _ => intact
    states := fun state member => step.le.committed (inv.own.states state member)
    proposals := fun proposal member => (inv.own.proposals proposal member).imp_right (.imp_left .inl)
    lead := ?_ }⟩
  rintro _ ⟨⟩
  exact { ok with
    initial_floor := ok.initial_floor.trans more
    floor_history := part
    chosen := fun L chosen =>
      ⟨chosen.elim (ok.chosen L · |>.left.trans more) (·.right ▸ List.prefix_rfl), .inr ⟨rfl, rfl⟩⟩
    fresh := fun k entry fresh mine => ⟨rfl, (ok.fresh k entry fresh mine).right⟩
    established := fun _ => .inr ⟨rfl, rfl⟩ }

/-! ## Messages to a learner -/

/-- The leader may send a message after which its stream is valid. -/
theorem sendDown {packet} (offer : ∀ e ∈ offered (h.sentDown.on k ++ [.of packet]), e = h.disk.acceptedEpoch ∨
      e ∈ offered (h.sentDown.on k))
    (means : DownOk o g k (wire (put w n h k.learner) h k) (h.sentDown.on k ++ [.of packet])) :
    At o w cs n g { h with sentDown := h.sentDown.push k packet } c := by
  refine inv.asLeader inv.own.downlink (by have := inv.own.offers; simp only [on_push]; grind) fun j _ ok => ?_
  have more : h.sentDown.on j <+: (h.sentDown.push k packet).on j := by simp; grind [List.prefix_append]
  refine ok.mono (n := n) .refl { up := List.prefix_rfl, down := more }
    ok.receivedUp (ok.receivedDown.mono more) (newDown := fun part sent => ?_)
  by_cases same : j = k
  · subst same
    obtain rfl | old : part = h.sentDown.on j ++ [.of packet] ∨ part <+: h.sentDown.on j :=
      List.prefix_concat_iff.1 (by simpa [wire] using sent)
    · exact .inr means
    · exact .inl old
  · exact .inl (by simpa [wire, same] using sent)

/-- Before the mark, the leader may discard the learner's ACKs beyond the floor. They came on earlier connections,
because a learner sends no ACK before the mark. -/
theorem discard {lead} (leading : c.lead = some lead) (isOpen : h.downlink k.learner = some k)
    (unmarked : ¬isMarked ((put w n h k.learner).sentUp.on k) (h.sentDown.on k)) :
    At o w cs n (g.withoutAcks k.learner h.disk.acceptedEpoch lead.floor) h c := by
  have ok := inv.own.lead lead leading
  have step := inv.ghost.discard (n := n) k.learner fun L chosen => (ok.chosen L chosen).left
  have silent : g.IsSilent (g.withoutAcks k.learner h.disk.acceptedEpoch lead.floor) n :=
    { holds := fun _ _ => And.left }
  refine inv.change step (adds := .inr silent) (discards := fun m e L holds => ?_) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono step.le (holds := fun _ _ ⟨old, _⟩ => .inl old)
    promise := fun d unused => (inv.own.promise d unused).imp_right (·.mono step.le fun _ _ ⟨old, _⟩ => .inl old)
    lead := fun lead leading => { inv.own.lead lead leading with } }
  by_cases target : m = k.learner ∧ e = h.disk.acceptedEpoch
  · obtain ⟨rfl, rfl⟩ := target
    exact .inr ⟨ok.leads.leader, k, isOpen, unmarked⟩
  · exact .inl ⟨holds, fun server epoch => absurd ⟨server, epoch⟩ target⟩

/-- A leader that has selected a mode, now or earlier, has let the learner pass the fence. -/
theorem passed {message} (isOpen : h.downlink k.learner = some k)
    (opens : MayOpen c h.disk.acceptedEpoch k (h.receivedUp.on k) (h.sentDown.on k) message)
    (mode : (h.sentDown.on k ++ [message]).any (·.isMode))
    (epoch : offered (h.sentDown.on k) = some h.disk.acceptedEpoch)
    (report : reported ((put w n h k.learner).sentUp.on k) = reported (h.receivedUp.on k)) :
    HasPassedFence g k ((put w n h k.learner).sentUp.on k) h.disk.acceptedEpoch := by
  cases earlier : (h.sentDown.on k).any (·.isMode) with
  | true =>
    have ⟨e, _, same, _, _, passed⟩ := (inv.downlink isOpen).down _ List.prefix_rfl earlier
    exact Option.some.inj (same.symm.trans epoch) ▸ passed
  | false =>
    intro untrusted
    have ⟨lead, leading, entry, member, fresh⟩ :=
      (opens earlier).right (by simpa [earlier] using mode) (by rwa [IsUntrusted, ← report])
    have ok := inv.own.lead lead leading
    have ⟨established, fresh⟩ := ok.fresh k entry fresh (inv.own.downlink _ k isOpen).right
    exact ⟨_, ok.established established, entry, member, fresh⟩

/-- The floor names the voters before the leader synchronizes a joiner. A joiner with an intact disk has reported that
some epoch has committed them. Any other has waited at the fence, for an entry that follows the first one. -/
theorem named {lead report} (assumed : Assumed o w n h) (leading : c.lead = some lead)
    (isOpen : h.downlink k.learner = some k) (epoch : offered (h.sentDown.on k) = some h.disk.acceptedEpoch)
    (received : reported (h.receivedUp.on k) = some report)
    (passed : HasPassedFence g k ((put w n h k.learner).sentUp.on k) h.disk.acceptedEpoch)
    (quiet : (wire (put w n h k.learner) h k).IsQuiet) (joiner : o.IsJoiner (put w n h k.learner).config) :
    g.HasNamedVoters h.disk.acceptedEpoch ∧ lead.floor.any isReconfiguration := by
  have ok := inv.own.lead lead leading
  have meaning : AckEpochOk .. := inv.receivedMessage isOpen (reported_mem received)
  suffices named : g.HasNamedVoters h.disk.acceptedEpoch by
    have ⟨e, F, chosen, names, le⟩ := named
    refine ⟨named, names_mono ?_ names⟩
    obtain earlier | rfl := Int.lt_or_eq_of_le le
    · exact ((inv.ghost.chosen_alive chosen).kept ok.leads.started earlier).trans (ok.initial ▸ ok.initial_floor)
    · exact (ok.chosen F chosen).left
  by_cases untrusted : report.2 = .untrusted
  · have ⟨F, chosen, entry, member, own, _⟩ := passed ⟨_, untrusted ▸ meaning.first⟩
    have enabled := Classical.byContradiction fun disabled => (assumed.disabled disabled).right.left _ joiner
    have new : ¬F <+: lead.initial := fun old => Int.ne_of_lt
      ((inv.ghost.inherited _ entry ok.leads.started).1 (ok.initial ▸ old.subset member)).right own
    exact ⟨_, F, chosen, (ok.first enabled F (ok.history ▸ inv.ghost.chosen_history chosen)).resolve_left new,
      Int.le_refl _⟩
  · have ⟨f, same, named⟩ := meaning.named untrusted quiet joiner
    exact Option.some.inj (same.symm.trans epoch) ▸ named

/-- The leader may send any message that `MaySendDown` allows. A new mark is valid because it is not below the floor,
and the leader first discards the learner's ACKs beyond the floor. An old mark was valid before, and does not move. -/
theorem toLearner {id packet} (assumed : Assumed o w n h) (isOpen : h.downlink id = some k)
    (may : MaySendDown h c k (.of packet))
    (opens : MayOpen c h.disk.acceptedEpoch k (h.receivedUp.on k) (h.sentDown.on k) (.of packet)) :
    ∃ g', At o w cs n g' { h with sentDown := h.sentDown.push k packet } c := by
  by_cases mode : (h.sentDown.on k ++ [Message.of packet]).any (·.isMode)
  case neg =>
    have ⟨promised, _⟩ := opens (by grind)
    exact ⟨g, inv.sendDown (by simp [offered, List.findSome?_append]; grind) (absurd · mode)⟩
  have ⟨lead, leading, epoch, s, known, base, part, snapshot, commit, newMark⟩ := may mode
  obtain ⟨rfl, mine⟩ := inv.own.downlink id k isOpen
  -- The leader has received the learner's report, so both ends read the same stream.
  have ⟨_, received, _⟩ := Option.bind_eq_some_iff.1 known
  have report : reported ((put w n h k.learner).sentUp.on k) = reported (h.receivedUp.on k) :=
    ((inv.downlink isOpen).reported received).trans received.symm
  have same (down) : stream ((put w n h k.learner).sentUp.on k) down = stream (h.receivedUp.on k) down := by
    simp only [stream, report]
  suffices marks : ∃ g', At o w cs n g' h c ∧ ∀ z ∈ s.mark, MarkOk g' k h.disk.acceptedEpoch
      (wire (put w n h k.learner) h k).IsQuiet (o.IsJoiner (put w n h k.learner).config) z by
    have ⟨g, inv, mark⟩ := marks
    have ok := inv.own.lead lead leading
    have offer := offered_mono (List.prefix_append _ [.of packet]) epoch
    refine ⟨g, inv.sendDown (by simp [offer]) fun _ => ⟨_, s, offer, (same _).trans known, {
      leads := mine ▸ ok.leads
      log := ⟨_, base, ok.history ▸ part, fun S sent => ?_⟩
      commit := fun upToDate => ⟨_, (commit upToDate).imp_left ok.established⟩
      mark }, inv.passed isOpen opens mode epoch report⟩⟩
    obtain ⟨rfl, applied⟩ := snapshot S sent
    exact ⟨rfl, (inv.own.states _ (.head _)).prefix applied⟩
  cases wasMarked : isMarked (h.receivedUp.on k) (h.sentDown.on k) with
  | false =>
    have ok := inv.own.lead lead leading
    have below {L z} (marked : z ∈ s.mark) (part : L <+: lead.floor) : last L ≤ z :=
      have sorted := (inv.ghost.sorted _).prefix (ok.history ▸ ok.floor_history)
      Zxid.le_trans (sorted.last_le part) (newMark wasMarked z marked)
    refine ⟨_, inv.discard leading isOpen (by rw [isMarked, same, ← isMarked, wasMarked]; nofun), fun z marked => ?_⟩
    exact ⟨below marked (ok.initial ▸ ok.initial_floor), fun _ L ⟨_, kept⟩ => below marked (kept rfl rfl),
      fun quiet joiner =>
        (inv.named assumed leading isOpen epoch received (inv.passed isOpen opens mode epoch report) quiet joiner).imp
          id fun names => ⟨lead.floor, ok.history ▸ ok.floor_history, names, below marked List.prefix_rfl⟩⟩
  | true =>
    have ⟨old, z, before, marked⟩ := isMarked_iff.1 wasMarked
    have ⟨e, old', epoch', before', valid, _⟩ :=
      (inv.downlink isOpen).down (h.sentDown.on k) List.prefix_rfl (stream_mode before)
    obtain rfl : e = h.disk.acceptedEpoch := Option.some.inj (epoch'.symm.trans epoch)
    obtain rfl : old' = old := Option.some.inj (before'.symm.trans ((same _).trans before))
    obtain rfl := Option.some.inj ((stream_push before).symm.trans known)
    refine ⟨g, inv, ?_⟩
    rw [Stream.next_mark marked]
    rintro _ ⟨⟩
    exact valid.mark z marked

/-! ## All effects -/

/-- Every effect that the contract allows preserves the invariant. -/
theorem effect {effect} (assumed : Assumed o w n h) (may : Allows h.config n h c effect) :
    ∃ g', At o w cs n g' (h.run effect) (c.next h effect) := by
  match effect with
  | .write token (.accepted _) => exact inv.promise token may
  | .write token (.current _) =>
    obtain ⟨rfl, ⟨closed, may⟩ | follows⟩ := may
    · simpa [Memory.next, closed] using inv.start token assumed closed may
    · have ⟨k, s, described, ok, part, reaches⟩ := inv.following follows
      have adopted := inv.adopt token ok.started (part.trans ok.within) (ok.initial inv.ghost part reaches)
        (inv.repair ok part reaches)
      exact ⟨g, by simpa [Memory.next, ok.isOpen] using adopted⟩
  | .write token (.append _) | .write token (.truncate _) => exact ⟨g, inv.log token may⟩
  | .write token (.snapshot ..) => exact ⟨g, inv.log token may.right⟩
  | .toLeader id message =>
    simp only [Host.run]
    cases found : h.uplink.filter (·.leader = id) with
    | none => exact ⟨g, by simp only [Memory.next]; split; exact inv.forget; exact inv⟩
    | some k =>
      have ⟨isOpen, _⟩ := Option.filter_eq_some_iff.1 found
      simpa only [← isOpen, Memory.next] using inv.toLeader isOpen (may k isOpen)
  | .toLearner id message =>
    simp only [Host.run]
    cases isOpen : h.downlink id with
    | none => exact ⟨g, inv⟩
    | some k => exact inv.toLearner assumed isOpen (may k isOpen).left (may k isOpen).right
  | .closeLeader id => exact ⟨g, inv.closeLeader id⟩
  | .closeLearner id => exact ⟨g, inv.closeLearner id⟩
  | .deliver _ => exact ⟨g, inv.deliver may⟩
  | .install _ => exact ⟨g, inv.install may⟩
  | .proposed _ => exact inv.propose assumed may
  | .sendLog .. => exact may.elim

end Ensemble.At
