import Ensemble.Protocol.Invariant
/-!
# The contract preserves the invariant

Every event, every crash and every effect that the contract allows preserves the invariant. Each theorem takes one rule
of the contract. It translates the messages that the server has received into ghost facts, by `WireOk`. It then applies
one of the seven changes of Ghost.lean, if the effect needs one. `At.effect` collects the cases.

Throughout, server `n` moves. It has the host `h` and the memory `c`, and `inv` is the invariant before the move. `g` is
the ghost state, `k` and `j` are connections, `s` is a stream, `d` a disk, `z` a zxid, `e` and `f` are epochs, and `m`
and `l` are servers. `Q` is the quorum system, and the other capital letters are logs.
-/

namespace Ensemble.At
variable {Q : QuorumSystem} {g : Ghost} {n : Int} {k : Connection} {h h' : Host} {c c' : Memory}
  {w : Int → Host} {cs : Int → Memory}

/-- The meaning of `Following`: the stream `s` on the open connection `k` describes a prefix of the history of the
promised epoch. -/
structure FollowerOk (Q : QuorumSystem) (g : Ghost) (h : Host) (k : Connection) (s : Stream) (described : Log) :
    Prop where
  isOpen : h.uplink = some k
  epoch : offered (h.receivedDown.on k) = some h.disk.acceptedEpoch
  known : stream (h.sentUp.on k) (h.receivedDown.on k) = some s
  valid : StreamOk g k h.disk.acceptedEpoch (acks (h.sentUp.on k) = []) s
  passed : HasPassedFence Q g k (h.sentUp.on k) h.disk.acceptedEpoch
  within : described <+: g.history h.disk.acceptedEpoch

theorem FollowerOk.started {s described} (ok : FollowerOk Q g h k s described) : g.started h.disk.acceptedEpoch :=
  ok.valid.leads.started

/-- A prefix of the described log that reaches the mark contains the initial history. -/
theorem FollowerOk.initial {s described log} (ok : FollowerOk Q g h k s described) (ghost : g.Ok Q)
    (part : log <+: described) : (∃ mark ∈ s.mark, mark ≤ last log) → g.initial h.disk.acceptedEpoch <+: log
  | ⟨mark, marked, reaches⟩ =>
    ghost.prefix_of_le (ghost.initial _) (part.trans ok.within)
      (Zxid.le_trans (ok.valid.mark_initial mark marked) reaches)

variable (inv : At Q w cs n g h c)
include inv

/-! ## What a server knows -/

/-- The stream that a learner has received is valid. -/
theorem receivedStream {s} (isOpen : h.uplink = some k)
    (known : stream (h.sentUp.on k) (h.receivedDown.on k) = some s) :
    ∃ e, offered (h.receivedDown.on k) = some e ∧ StreamOk g k e (acks (h.sentUp.on k) = []) s ∧
      HasPassedFence Q g k (h.sentUp.on k) e := by
  have line := inv.uplink isOpen
  have ⟨part, sent, sameEpoch, sameStream⟩ := line.receivedDown.exists_prefix
  replace known := (sameStream _).symm.trans known
  have ⟨e, s', epoch, same, valid⟩ := line.down part sent (stream_mode known)
  obtain rfl : s' = s := Option.some.inj (same.symm.trans known)
  exact ⟨e, sameEpoch.trans epoch, by simpa [wire, Wire.IsQuiet, isOpen] using valid⟩

/-- Each message that a leader has received on an open connection has its meaning. -/
theorem receivedMessage {id message} (isOpen : h.downlink id = some k) (member : message ∈ h.receivedUp.on k) :
    UpOk Q g k (wire (put w n h k.learner) h k) message := by
  have line := inv.downlink isOpen
  by_cases ignored : message = .other
  · simp [ignored, UpOk]
  · exact line.up message (line.receivedUp message member ignored)

/-- The log that a stream describes is a prefix of the epoch history. Without a snapshot, the learner supplies the
prefix up to the base from its own log, and log matching shows that the leader has the same prefix. -/
theorem following {rule} (follows : Following h c rule) :
    ∃ k s described, FollowerOk Q g h k s described ∧ rule k s described := by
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
theorem keeps {s described log e L} (ok : FollowerOk Q g h k s described) (part : log <+: described)
    (quiet : acks (h.sentUp.on k) = []) (reaches : ∃ mark ∈ s.mark, mark ≤ last log) (alive : g.Alive Q e L)
    (holds : g.holds n e L) (promised : e ≤ h.disk.acceptedEpoch) : L <+: log := by
  obtain earlier | rfl := Int.lt_or_eq_of_le promised
  · exact (inv.ghost.kept e _ L alive ok.started earlier).trans (ok.initial inv.ghost part reaches)
  have ⟨mark, marked, reaches⟩ := reaches
  have below := ok.valid.mark_holds quiet mark marked L (inv.own.uplink k ok.isOpen ▸ holds)
  exact inv.ghost.prefix_of_le (inv.ghost.holds_history holds) (part.trans ok.within) (Zxid.le_trans below reaches)

/-- The invariant supplies all that the proof for one server may assume. -/
theorem sane (small : h.disk.log.length < 2 ^ 30) : Sane Q h c :=
  have ⟨e, source⟩ := inv.own.disk.source
  { sorted := (inv.ghost.sorted e).prefix source.log
    small
    voters := fun entry member => (inv.ghost.entries e entry (source.log.subset member)).right
    streamVoters := fun k isOpen s known entry member =>
      have ⟨f, _, valid, _⟩ := inv.receivedStream isOpen known
      have ⟨start, _, part, snapshot⟩ := valid.log
      have known : entry ∈ start ++ s.entries := by
        cases found : s.snapshot <;> simp [found] at snapshot member <;> grind
      (inv.ghost.entries f entry (part.subset known)).right
    epochs := ⟨Int.le_trans (inv.ghost.last_epoch_le source.log (inv.ghost.nonneg e source.started)) source.le_accepted,
      inv.own.disk.nonneg, inv.own.disk.current_le_accepted⟩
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
      refine ⟨?_, meaning.isLast⟩
      cases found : reported (h.receivedUp.on k)
      · simpa using List.findSome?_eq_none_iff.1 found _ member
      · exact ((inv.downlink isOpen).reported found).symm.trans meaning.first }

variable (q : IsQuorumSystem Q)
include q

/-! ## Events and crashes -/

/-- The server may close its connection to a leader, or open an unused one. -/
theorem setUplink (uplink : Option Connection)
    (fits : ∀ k ∈ uplink, h.uplink = some k ∨ k.learner = n ∧ h.sentUp k = []) : At Q w cs n g { h with uplink } c :=
  inv.asLearner q (by have := inv.own.uplink; grind) (by have := inv.own.lost; grind [Transcripts.on]) fun k _ ok =>
    ok.sameTraffic ok.receivedUp ok.receivedDown (serves := .inl)
      (opens := fun isOpen => (fits k isOpen).imp_right (by simp +contextual [wire, Transcripts.on]))

/-- The server may close connections from learners, or open unused ones. -/
theorem setDownlink (downlink : Int → Option Connection)
    (fits : ∀ id, ∀ k ∈ downlink id, h.downlink id = some k ∨ k.learner = id ∧ k.leader = n ∧ h.sentDown k = []) :
    At Q w cs n g { h with downlink } c :=
  inv.asLeader q (by have := inv.own.downlink; grind) (by have := inv.own.offers; grind [Transcripts.on, offered])
    fun k _ ok =>
    ok.sameTraffic ok.receivedUp ok.receivedDown (opens := .inl)
      (serves := fun isOpen => (fits _ k isOpen).imp_right (by simp +contextual [wire, Transcripts.on]))

theorem closeLeader (id) : At Q w cs n g (h.run (.closeLeader id)) c :=
  inv.setUplink q _ (by simp +contextual [Option.filter_eq_some_iff])

theorem closeLearner (id) : At Q w cs n g (h.run (.closeLearner id)) c := inv.setDownlink q _ (by simp +contextual)

/-- Every event preserves the invariant, if the host receives only what the other end has sent. -/
theorem event {event} (reports : h.MayReport n event h')
    (down : ∀ k, k.learner = n → essential (h'.receivedDown k) <+: essential ((put w n h k.leader).sentDown k))
    (up : ∀ k, k.leader = n → (essential (h'.receivedUp k)).Sublist (essential ((put w n h k.learner).sentUp k))) :
    At Q w cs n g h' c := by
  cases reports with
  | other | sought => exact inv
  | persisted =>
    refine inv.change q inv.ghost.stay { inv.own with disks := fun d member => inv.own.disks d ?_ }
    simp only [Host.disks] at member ⊢
    grind
  | dialed k _ mine unused => exact inv.setUplink q _ (by simp [mine, unused])
  | accepted k _ mine unused => exact inv.setDownlink q _ (by simp; grind)
  | lostLeader id => exact inv.closeLeader q id
  | lostLearner id => exact inv.closeLearner q id
  | fromLeader =>
    exact inv.asLearner q inv.own.uplink inv.own.lost fun k mine ok =>
      ok.sameTraffic ok.receivedUp (.of_essential (down k mine)) .inl .inl
  | fromLearner =>
    exact inv.asLeader q inv.own.downlink inv.own.offers fun k mine ok =>
      ok.sameTraffic (.of_essential (up k mine)) ok.receivedDown .inl .inl

/-- A server may restart with any valid disk, and with any committed state. -/
theorem restart {disk state} (valid : DiskOk Q g n disk) (committed : g.Committed state) :
    At Q w cs n g (h.restart disk state) {} :=
  have unlinked := (inv.setUplink q none nofun).setDownlink q (fun _ => none) nofun
  have closed := unlinked.asLearner q (snapshot := []) unlinked.own.uplink unlinked.own.lost fun _ _ ok => ok
  closed.change q (disk := disk) (unsynced := []) (state := state) inv.ghost.stay { closed.own with
    disks := by simpa [Host.disks] using valid
    promise := nofun
    offers := nofun
    lost := fun _ => nofun
    lead := nofun
    states := by have := inv.own.states; grind }

/-! ## Writes -/

/-- The server may raise acceptedEpoch. It then no longer leads, and a new promise makes it a candidate. -/
theorem promise (token) {epoch} (later : h.disk.acceptedEpoch ≤ epoch) :
    ∃ g', At Q w cs n g' (h.run (.write token (.accepted epoch))) (c.next h (.write token (.accepted epoch))) := by
  have old := inv.own.disk
  have new : DiskOk Q g n { h.disk with acceptedEpoch := epoch } := { old with
    current_le_accepted := Int.le_trans old.current_le_accepted later
    source := old.source.imp fun _ source => { source with le_accepted := Int.le_trans source.le_accepted later }
    backs := fun voter intact =>
      have backs := old.backs voter intact
      { backs with votes := fun e bound => Int.le_trans (backs.votes e bound) later } }
  have own : HostOk Q g n (h.run (.write token (.accepted epoch))) {} := { inv.own with
    disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩
    offers := fun id k isOpen e offer => Int.le_trans (inv.own.offers id k isOpen e offer) later
    promise := nofun
    lead := nofun }
  simp only [Memory.next]
  split
  case isFalse => exact ⟨g, inv.change q inv.ghost.stay own⟩
  have ⟨raised, intact⟩ : h.disk.acceptedEpoch < epoch ∧ h.disk.loss = none := ‹_›
  have step := inv.ghost.stand (n := n) q (by exact intact) new.toFits
  refine ⟨_, inv.change q step (stands := by simp [raised]) { own with
    disks := fun d member => (own.disks d member).mono q step.le
    promise := ?_
    lead := nofun }⟩
  rintro _ ⟨⟩
  exact ⟨Int.lt_of_le_of_lt (Int.le_trans old.nonneg old.current_le_accepted) raised, if_pos rfl,
    fun voter bound => Int.not_le.2 raised ((old.backs voter intact).votes _ bound)⟩

/-- The server may change its log as `MayLog` allows. -/
theorem log (token) {log} (may : MayLog h c log) :
    At Q w cs n g { h with disk := { h.disk with log }, unsynced := (token, h.disk) :: h.unsynced } c := by
  suffices new : DiskOk Q g n { h.disk with log } from
    inv.change q inv.ghost.stay { inv.own with disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩ }
  have old := inv.own.disk
  have promised := old.current_le_accepted
  have write started (part : log <+: g.history h.disk.acceptedEpoch) older
      (keeps : g.Backs Q n h.disk → ∀ e L, g.Alive Q e L → g.holds n e L → L <+: log) :
      DiskOk Q g n { h.disk with log } := { old with
    source := ⟨_, started, fun _ => promised, Int.le_refl _, part⟩
    older
    backs := fun voter intact => { old.backs voter intact with keeps := keeps (old.backs voter intact) } }
  have extend started part (more : h.disk.log <+: log) :=
    write started part (fun intact e L alive earlier => (old.older intact e L alive earlier).trans more)
      fun backs e L alive holds => (backs.keeps e L alive holds).trans more
  rcases may with ⟨lead, leading, more, part⟩ | follows
  · have ok := inv.own.lead lead leading
    exact extend ok.leads.started (ok.history ▸ part) more
  obtain ⟨k, s, described, ok, part, more | ⟨quiet, reaches⟩⟩ := inv.following follows
  · exact extend ok.started (part.trans ok.within) more
  refine write ok.started (part.trans ok.within) (fun _ e L alive earlier => ?_) fun backs e L alive holds =>
    inv.keeps ok part quiet reaches alive holds (Int.le_trans (backs.adopted e L holds) promised)
  exact (inv.ghost.kept e _ L alive ok.started (Int.lt_of_lt_of_le earlier promised)).trans
    (ok.initial inv.ghost part reaches)

/-- The server may adopt the promised epoch once its log contains the initial history of that epoch. This write repairs
a lost disk, which must then back the server's votes and ACKs again. -/
theorem adopt (token) (started : g.started h.disk.acceptedEpoch) (part : h.disk.log <+: g.history h.disk.acceptedEpoch)
    (whole : g.initial h.disk.acceptedEpoch <+: h.disk.log)
    (repairs : h.disk.loss ≠ none → Q.IsVoter n → g.Backs Q n (h.written (.current h.disk.acceptedEpoch))) :
    At Q w cs n g (h.run (.write token (.current h.disk.acceptedEpoch))) c :=
  have old := inv.own.disk
  have new : DiskOk Q g n (h.written (.current h.disk.acceptedEpoch)) := {
    nonneg := Int.le_trans old.nonneg old.current_le_accepted
    current_le_accepted := Int.le_refl _
    source := ⟨_, started, fun _ => Int.le_refl _, Int.le_refl _, part⟩
    older := fun _ e L alive earlier => (inv.ghost.kept e _ L alive started earlier).trans whole
    backs := fun voter _ => (Classical.em (h.disk.loss = none)).elim (right := (repairs · voter)) fun intact =>
      have backs := old.backs voter intact
      { backs with adopted := fun e L holds => Int.le_trans (backs.adopted e L holds) old.current_le_accepted } }
  inv.change q inv.ghost.stay { inv.own with disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩, lost := absurd rfl }

/-- A voter with a lost disk has sent an untrusted report and no ACK. So its stream shows that it has passed the
fence. -/
theorem repair {s described} (ok : FollowerOk Q g h k s described) (part : h.disk.log <+: described)
    (reaches : ∃ mark ∈ s.mark, mark ≤ last h.disk.log) (lost : h.disk.loss ≠ none) (voter : Q.IsVoter n) :
    g.Backs Q n (h.written (.current h.disk.acceptedEpoch)) := by
  have modest := inv.own.lost lost k ok.isOpen
  have quiet : acks (h.sentUp.on k) = [] := List.eq_nil_iff_forall_not_mem.2 fun _ sent => modest _ (mem_acks.1 sent)
  have ⟨(current, z), report, _⟩ := Option.bind_eq_some_iff.1 ok.known
  obtain rfl : z = .untrusted := modest _ (reported_mem report)
  obtain rfl := inv.own.uplink k ok.isOpen
  have ⟨F, chosen, entry, member, fresh⟩ := ok.passed ⟨current, report⟩ voter
  have new := ((inv.uplink ok.isOpen).fresh entry fresh).right ⟨ok.isOpen, quiet⟩
  have ⟨votes, adopted⟩ := inv.ghost.repair q chosen member new
  exact ⟨votes, adopted, fun e L alive holds => inv.keeps ok part quiet reaches alive holds (adopted e L holds)⟩

/-! ## Votes and acknowledgements

Only a voter records them in the ghost facts. An observer therefore needs no fence. -/

/-- The server may give up its promise without a vote. -/
theorem forget : At Q w cs n g h { c with promise := none } :=
  inv.change q inv.ghost.stay { inv.own with promise := nofun }

/-- The server may give a new and durable promise to any server `l`, including itself. -/
theorem vote (l) (unused : c.promise = some h.disk) (durable : h.HasPromised)
    (unsent : ∀ k ∈ h.uplink, reported (h.sentUp.on k) = none) :
    ∃ g', At Q w cs n g' h { c with promise := none } ∧ g'.candidate n = some h.disk ∧
      (Q.IsVoter n → ∀ d, g'.candidate l = some d → d.acceptedEpoch = h.disk.acceptedEpoch →
        IsNotAhead d h.disk.currentEpoch (last h.disk.log) → g'.vote n l d) := by
  have ⟨_, own, free⟩ := inv.own.promise _ unused
  by_cases counts : Q.IsVoter n ∧ ∃ d, g.candidate l = some d ∧ d.acceptedEpoch = h.disk.acceptedEpoch ∧
    IsNotAhead d h.disk.currentEpoch (last h.disk.log)
  case neg => exact ⟨g, inv.forget q, own, by grind⟩
  have ⟨voter, d, candidate, epoch, behind⟩ := counts
  have backs := inv.own.disk.backs voter (inv.ghost.candidates (.inl own)).left
  have ⟨e, source⟩ := inv.own.disk.source
  have step := inv.ghost.vote q candidate (epoch ▸ free voter) fun f L alive holds => by
    have := backs.adopted f L holds
    have := ((inv.ghost.sorted e).prefix source.log).last_le (backs.keeps f L alive holds)
    grind [IsNotAhead]
  refine ⟨_, inv.change q step (adds := .inl unsent) { inv.own with
    disks := fun d member =>
      (inv.own.disks d member).mono q step.le (votes := by have := durable d member; simp; grind)
    promise := nofun
    lead := fun lead leading => { inv.own.lead lead leading with } }, own, by simp [candidate]⟩

/-- A server without a connection to a leader may acknowledge what it has stored in the promised epoch. -/
theorem ack {log} (closed : h.uplink = none) (started : g.started h.disk.acceptedEpoch)
    (part : log <+: g.history h.disk.acceptedEpoch) : ∃ g', At Q w cs n g' h c ∧ Ghost.Le n g g' ∧
      (Q.IsVoter n → h.HasStored log → g'.holds n h.disk.acceptedEpoch log) := by
  by_cases counts : Q.IsVoter n ∧ h.HasStored log
  case neg => exact ⟨g, inv, .refl, fun voter stored => absurd ⟨voter, stored⟩ counts⟩
  have ⟨voter, intact, stored⟩ := counts
  have step := inv.ghost.ack q (inv.own.disk.backs voter intact).votes started part
  refine ⟨_, ?_, step.le, by simp⟩
  refine inv.change q step (adds := by simp [closed]) (discards := fun _ _ _ old => .inl (.inl old)) { inv.own with
    disks := fun d member => ?_
    lead := fun lead leading => { inv.own.lead lead leading with } }
  have ⟨adopted, logged⟩ := stored d member
  exact (inv.own.disks d member).mono q step.le (holds := fun _ _ =>
    Or.imp_right fun ⟨_, epoch, shorter⟩ => ⟨adopted.trans epoch.symm, shorter.trans logged⟩)

/-! ## Messages to the leader -/

/-- The learner may send a message whose meaning is true. For an ACK, the connection may be closed beforehand, and this
theorem reopens it. `sendAck` needs that, because `ack` applies only while the connection is closed. -/
theorem sendUp {packet} (mine : k.learner = n) (isOpen : h.uplink = some k ∨ ∃ z, Message.of packet = .ack z)
    (modest : h.disk.loss ≠ none → (Message.of packet).ClaimsNothing)
    (means : UpOk Q g k (wire { h with uplink := some k, sentUp := h.sentUp.push k packet } (put w n h k.leader) k)
      (.of packet)) : At Q w cs n g { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  refine inv.asLearner q (by simpa) (by have := inv.own.lost; simp; grind [Message.ClaimsNothing]) fun j _ ok => ?_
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
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } { c with promise := none } := by
  have mine := inv.own.uplink k isOpen
  have ⟨e, source⟩ := inv.own.disk.source
  have isLast := inv.ghost.isLast source.log
  have unvoted := inv.forget q
  obtain ⟨unreported, content⟩ := may
  have first : reported ((h.sentUp.push k packet).on k) = some (current, z) := by
    simp only [reported] at unreported
    simp [reported, List.findSome?_append, unreported, message]
  rcases content with rfl | ⟨intact, rfl, repeated | ⟨unused, durable, epoch, rfl⟩⟩
  · refine ⟨g, unvoted.sendUp q mine (.inl isOpen) (fun _ => message ▸ rfl) (message ▸ ?_)⟩
    exact ⟨first, by simp [Zxid.IsLast, Zxid.untrusted], fun _ trusted => absurd rfl trusted⟩
  · exact ⟨g, unvoted.sendUp q mine (.inl isOpen) (absurd intact) (message ▸ ⟨first, isLast, absurd repeated⟩)⟩
  have ⟨g', voted, _, vote⟩ := inv.vote q k.leader unused durable (by simpa [isOpen])
  refine ⟨_, voted.sendUp q mine (.inl isOpen) (absurd intact) ?_⟩
  subst mine
  exact message ▸ ⟨first, isLast, fun _ _ =>
    ⟨_, (inv.uplink isOpen).receivedDown.offered epoch, fun voter _ => vote voter⟩⟩

/-- With an ACK, the learner acknowledges its whole durable log. -/
theorem sendAck {packet z} (isOpen : h.uplink = some k) (message : Message.of packet = .ack z)
    (may : MaySendUp h c k (.ack z)) :
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  simp only [MaySendUp] at may
  have ⟨j, s, described, ok, d, _, stored, part, reaches, covers⟩ := inv.following may
  obtain rfl : k = j := Option.some.inj (isOpen.symm.trans ok.isOpen)
  have mine := inv.own.uplink k isOpen
  have received := (inv.uplink isOpen).receivedDown
  have ⟨g', acked, le, holds⟩ := (inv.setUplink q none nofun).ack q rfl ok.started (part.trans ok.within)
  refine ⟨_, acked.sendUp q mine (.inr ⟨z, message⟩) (absurd stored.left) ?_⟩
  have down : (put w n { h with uplink := none } k.leader).sentDown = (put w n h k.leader).sentDown := by
    simp only [put]
    split <;> rfl
  have ⟨mark, marked, _⟩ := reaches
  simp only [message, UpOk, wire, down]
  exact ⟨_, {
    marked := received.isMarked (by simp) (isMarked_iff.2 ⟨s, mark, ok.known, marked⟩)
    epoch := received.offered ok.epoch
    leads := le.leads ok.valid.leads
    holds := fun voter _ =>
      ⟨d.log, mine ▸ holds (mine ▸ voter) stored, le.initial _ ok.started ▸ ok.initial inv.ghost part reaches,
        covers⟩ }⟩

/-- The learner may send any message that `MaySendUp` allows. -/
theorem toLeader {packet} (isOpen : h.uplink = some k) (may : MaySendUp h c k (.of packet)) :
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet }
      { c with promise := if (Message.of packet).isPromise then none else c.promise } := by
  cases message : Message.of packet with
  | ackEpoch current z => simpa [Message.isPromise] using inv.sendAckEpoch q isOpen message (message ▸ may)
  | ack z => simpa [Message.isPromise] using inv.sendAck q isOpen message (message ▸ may)
  | _ =>
    have sent := inv.sendUp q (packet := packet) (inv.own.uplink k isOpen) (.inl isOpen)
      (by simp [message, Message.ClaimsNothing]) (by simp [message, UpOk])
    exact ⟨g, by simpa [Message.isPromise] using sent⟩

/-! ## The state machine -/

/-- The state machine may take any committed state. -/
theorem setState {state} (committed : g.Committed state) :
    At Q w cs n g { h with state, states := state :: h.states } c :=
  inv.change q inv.ghost.stay { inv.own with states := by have := inv.own.states; grind }

/-- A leader delivers only up to its floor, and a learner only up to its commit point. Both lie within a chosen log. -/
theorem deliver {entry} (may : Allows Q n h c (.deliver entry)) : At Q w cs n g (h.run (.deliver entry)) c := by
  refine inv.setState q (.inr ?_)
  rcases may with ⟨lead, leading, established, part⟩ | follows
  · exact ⟨_, _, (inv.own.lead lead leading).established established, part⟩
  have ⟨k, s, described, ok, upToDate, part, committed⟩ := inv.following follows
  have ⟨F, chosen, reaches⟩ := ok.valid.commit upToDate
  refine ⟨_, F, chosen, inv.ghost.prefix_of_le (part.trans ok.within) (inv.ghost.chosen_history q chosen) ?_⟩
  simpa using Zxid.le_trans committed reaches

/-- A learner installs only the snapshot of its stream, which is committed. -/
theorem install {z} (may : Allows Q n h c (.install z)) : At Q w cs n g (h.run (.install z)) c := by
  simp only [Allows] at may
  have ⟨k, s, _, ok, sent⟩ := inv.following may.right
  have ⟨start, _, _, snapshot⟩ := ok.valid.log
  have ⟨same, committed⟩ := snapshot _ sent
  exact inv.setState q (same ▸ committed)

/-! ## The leader's decisions -/

/-- If `MayStart` holds, the server wins the epoch by voting for itself. -/
theorem wins (closed : h.uplink = none) (may : MayStart Q n h c) :
    ∃ g', At Q w cs n g' h { c with promise := none } ∧ Q (g'.vote · n h.disk) := by
  have ⟨unused, durable, quorum⟩ := may
  have ⟨g, inv, candidate, own⟩ := inv.vote q n unused durable (by simp [closed])
  refine ⟨g, inv, q.mono (q.voters quorum) ?_⟩
  rintro m ⟨voter, rfl | ⟨k, isOpen, epoch, _, received, counts, trusted, behind⟩⟩
  · exact own voter _ candidate rfl (.inr ⟨rfl, Zxid.le_refl⟩)
  have meaning : AckEpochOk .. := inv.receivedMessage isOpen (reported_mem received)
  have ⟨f, same, vote⟩ := meaning.vote counts trusted
  obtain ⟨rfl, rfl⟩ := inv.own.downlink m k isOpen
  exact vote voter isOpen _ candidate (Option.some.inj (epoch.symm.trans same)) behind

/-- The server votes for itself, starts the promised epoch with its own log, and adopts that epoch. -/
theorem start (token) (closed : h.uplink = none) (may : MayStart Q n h c) :
    ∃ g', At Q w cs n g' (h.run (.write token (.current h.disk.acceptedEpoch)))
      { lead := some (.start h.disk.log) } := by
  have ⟨positive, candidate, _⟩ := inv.own.promise _ may.left
  have ⟨intact, _⟩ := inv.ghost.candidates (.inl candidate)
  have ⟨g, inv, won⟩ := inv.wins q closed may
  have ⟨_, new⟩ := inv.ghost.wins q positive won
  have step := inv.ghost.start q positive won
  refine ⟨_, adopt (h := h) (inv.change q step ?own (stands := by simp)) q token (.inr rfl) (by simp) (by simp)
    (absurd intact)⟩
  refine { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le (votes := fun _ _ vote => .inl vote.left)
    promise := nofun
    proposals := fun proposal member => (inv.own.proposals proposal member).imp_left step.le.leads
    lead := ?lead
    broadcasts := fun e leads => ?broadcasts }
  case lead =>
    rintro _ ⟨⟩
    have unchosen (L) : ¬g.chosen h.disk.acceptedEpoch L := fun chosen => new (inv.ghost.chosen_started q chosen)
    constructor <;> simp [Ghost.Leads, unchosen]
  case broadcasts =>
    by_cases same : e = h.disk.acceptedEpoch
    · simpa [same] using fun entry (member : entry ∈ h.broadcasts) (epoch : epochOf entry = h.disk.acceptedEpoch) =>
        new (epoch ▸ (inv.own.leads member).started)
    · simpa [same] using inv.own.broadcasts e (by simpa [Ghost.Leads, same] using leads)

/-- A proposal extends the epoch history. The leader's state at that time is its floor, which is chosen. -/
theorem propose {entry} (may : Allows Q n h c (.proposed entry)) :
    ∃ g', At Q w cs n g' (h.run (.proposed entry)) (c.next h (.proposed entry)) := by
  have ⟨lead, (leading : c.lead = some lead), established, logged, delivered, later,
    (epoch : epochOf entry = h.disk.acceptedEpoch), counter⟩ := may
  have ok := inv.own.lead lead leading
  rw [← ok.history.trans logged] at later
  have step := inv.ghost.propose q (fun k => k.leader = n ∧ reported (h.receivedUp.on k) ≠ none)
    ok.leads later epoch counter
  have new (m) : ¬g.predates entry m := inv.ghost.isNew (epoch ▸ later)
  refine ⟨_, inv.change q step (proposes := by simp; grind) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le
    lead := ?lead
    proposals := List.forall_mem_append.2 ⟨inv.own.proposals, List.forall_mem_singleton.2 ?proposal⟩
    broadcasts := fun e leads => ?broadcasts }⟩
  case lead =>
    simp only [Memory.next, leading]
    rintro _ ⟨⟩
    exact { ok with
      history := by simp [ok.history]
      floor_history := ok.floor_history.trans (List.prefix_append ..)
      fresh := by have := ok.fresh; simp; grind }
  case proposal =>
    simp only [epoch, ← delivered]
    exact ⟨ok.leads, ok.established established⟩
  case broadcasts =>
    have old := inv.own.broadcasts e leads
    by_cases same : h.disk.acceptedEpoch = e
    · simp [Host.broadcasts, old, epoch, same]
    · simp [Host.broadcasts, old, epoch, same, Ne.symm same]

omit q in
/-- An ACK on an open connection means that a voter holds every prefix of the history that the ACK covers. -/
theorem holds_of_ack {lead log m} (ok : LeadOk g n h.disk.acceptedEpoch lead) (part : log <+: lead.history)
    (acked : HasReceived h m fun up => ∃ z ∈ acks up, log <+: lead.initial ∨ z.counter ≠ 0 ∧ last log ≤ z)
    (voter : Q.IsVoter m) : g.holds m h.disk.acceptedEpoch log := by
  have ⟨k, isOpen, epoch, z, member, covers⟩ := acked
  have ⟨e, ack⟩ := inv.receivedMessage isOpen (mem_acks.1 member)
  obtain rfl : e = h.disk.acceptedEpoch := Option.some.inj (ack.epoch.symm.trans epoch)
  obtain ⟨rfl, _⟩ := inv.own.downlink m k isOpen
  have ⟨P, holds, whole, reaches⟩ := ack.holds voter isOpen
  refine inv.ghost.holds_prefix holds ?_
  rcases covers with initial | ⟨isEntry, le⟩
  · exact initial.trans (ok.initial ▸ whole)
  · exact inv.ghost.prefix_of_le (ok.history ▸ part) (inv.ghost.holds_history holds)
      (Zxid.le_trans le (reaches.resolve_left isEntry))

/-- The leader acknowledges `log` itself if it has stored it. A quorum then holds `log`, so the leader chooses it. -/
theorem commit {lead log} (leading : c.lead = some lead) (may : MayCommit Q n h lead log) :
    ∃ g', At Q w cs n g' h { c with lead := some { lead with floor := log, isEstablished := true } } := by
  have ⟨closed, more, part, quorum⟩ := may
  have ok := inv.own.lead lead leading
  have ⟨g, inv, _, ownAck⟩ := inv.ack q closed ok.leads.started (ok.history ▸ part)
  have ok := inv.own.lead lead leading
  have holders : Q (g.holds · h.disk.acceptedEpoch log) := q.mono (q.voters quorum) fun
    | _, ⟨voter, .inl ⟨rfl, stored⟩⟩ => ownAck voter stored
    | _, ⟨voter, .inr acked⟩ => inv.holds_of_ack ok part acked voter
  have step := inv.ghost.choose q ok.leads (ok.initial ▸ ok.initial_floor.trans more) holders
  refine ⟨_, inv.change q step { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le
    promise := fun d unused => (inv.own.promise d unused).imp_right <| .imp_right fun free voter bound =>
      (step.le.bound bound).elim (free voter) fun ⟨_, _, new, notOld, _⟩ => notOld new
    states := fun state member => step.le.committed (inv.own.states state member)
    proposals := fun proposal member => (inv.own.proposals proposal member).imp_right .inl
    lead := ?_ }⟩
  rintro _ ⟨⟩
  exact { ok with
    initial_floor := ok.initial_floor.trans more
    floor_history := part
    chosen := fun | L, .inl old => (ok.chosen L old).trans more | _, .inr ⟨_, rfl⟩ => List.prefix_rfl
    fresh := fun k entry fresh mine => ⟨rfl, (ok.fresh k entry fresh mine).right⟩
    established := fun _ => .inr ⟨rfl, rfl⟩ }

/-! ## Messages to a learner -/

/-- The leader may send a message after which its stream is valid. -/
theorem sendDown {packet} (offer : ∀ e ∈ offered (h.sentDown.on k ++ [.of packet]), e = h.disk.acceptedEpoch ∨
      e ∈ offered (h.sentDown.on k))
    (means : DownOk Q g k (wire (put w n h k.learner) h k) (h.sentDown.on k ++ [.of packet])) :
    At Q w cs n g { h with sentDown := h.sentDown.push k packet } c := by
  refine inv.asLeader q inv.own.downlink (by have := inv.own.offers; simp only [on_push]; grind) fun j _ ok => ?_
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
    At Q w cs n (g.withoutAcks k.learner h.disk.acceptedEpoch lead.floor) h c := by
  have ok := inv.own.lead lead leading
  have step := inv.ghost.discard (n := n) q k.learner ok.chosen
  have silent : g.IsSilent (g.withoutAcks k.learner h.disk.acceptedEpoch lead.floor) n :=
    { holds := fun _ _ => And.left }
  refine inv.change q step (adds := .inr silent) (discards := fun m e L holds => ?_) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le (holds := fun _ _ ⟨old, _⟩ => .inl old)
    lead := fun lead leading => { inv.own.lead lead leading with } }
  by_cases target : m = k.learner ∧ e = h.disk.acceptedEpoch
  · obtain ⟨rfl, rfl⟩ := target
    exact .inr ⟨ok.leads.leader, k, isOpen, unmarked⟩
  · exact .inl ⟨holds, fun server epoch => absurd ⟨server, epoch⟩ target⟩

omit q in
/-- A leader that has selected a mode, now or earlier, has let the learner pass the fence. -/
theorem passed {message} (isOpen : h.downlink k.learner = some k)
    (opens : MayOpen Q c h.disk.acceptedEpoch k (h.receivedUp.on k) (h.sentDown.on k) message)
    (mode : (h.sentDown.on k ++ [message]).any (·.isMode))
      (epoch : offered (h.sentDown.on k) = some h.disk.acceptedEpoch)
    (report : reported ((put w n h k.learner).sentUp.on k) = reported (h.receivedUp.on k)) :
    HasPassedFence Q g k ((put w n h k.learner).sentUp.on k) h.disk.acceptedEpoch := by
  cases earlier : (h.sentDown.on k).any (·.isMode) with
  | true =>
    have ⟨e, _, same, _, _, passed⟩ := (inv.downlink isOpen).down _ List.prefix_rfl earlier
    exact Option.some.inj (same.symm.trans epoch) ▸ passed
  | false =>
    intro untrusted voter
    have ⟨lead, leading, entry, member, fresh⟩ :=
      (opens earlier).right (by simpa [earlier] using mode) (by rwa [IsUntrusted, ← report]) voter
    have ok := inv.own.lead lead leading
    have ⟨established, fresh⟩ := ok.fresh k entry fresh (inv.own.downlink _ k isOpen).right
    exact ⟨_, ok.established established, entry, member, fresh⟩

/-- The leader may send any message that `MaySendDown` allows. A new mark is valid because it is not below the floor,
and the leader first discards the learner's ACKs beyond the floor. An old mark was valid before, and does not move. -/
theorem toLearner {id packet} (isOpen : h.downlink id = some k) (may : MaySendDown h c k (.of packet))
    (opens : MayOpen Q c h.disk.acceptedEpoch k (h.receivedUp.on k) (h.sentDown.on k) (.of packet)) :
    ∃ g', At Q w cs n g' { h with sentDown := h.sentDown.push k packet } c := by
  by_cases mode : (h.sentDown.on k ++ [Message.of packet]).any (·.isMode)
  case neg =>
    have ⟨promised, _⟩ := opens (by grind)
    exact ⟨g, inv.sendDown q (by simp [offered, List.findSome?_append]; grind) (absurd · mode)⟩
  have ⟨lead, leading, epoch, s, known, base, part, snapshot, commit, newMark⟩ := may mode
  obtain ⟨rfl, mine⟩ := inv.own.downlink id k isOpen
  -- The leader has received the learner's report, so both ends read the same stream.
  have report : reported ((put w n h k.learner).sentUp.on k) = reported (h.receivedUp.on k) :=
    have ⟨_, received, _⟩ := Option.bind_eq_some_iff.1 known
    ((inv.downlink isOpen).reported received).trans received.symm
  have same (down) : stream ((put w n h k.learner).sentUp.on k) down = stream (h.receivedUp.on k) down := by
    simp only [stream, report]
  suffices marks : ∃ g', At Q w cs n g' h c ∧ ∀ z ∈ s.mark, last (g'.initial h.disk.acceptedEpoch) ≤ z ∧
      ((put w n h k.learner).uplink = some k ∧ acks ((put w n h k.learner).sentUp.on k) = [] →
        ∀ L, g'.holds k.learner h.disk.acceptedEpoch L → last L ≤ z) by
    have ⟨g, inv, mark⟩ := marks
    have ok := inv.own.lead lead leading
    have offer := offered_mono (List.prefix_append _ [.of packet]) epoch
    refine ⟨g, inv.sendDown q (by simp [offer]) fun _ => ⟨_, s, offer, (same _).trans known, {
      leads := mine ▸ ok.leads
      log := ⟨_, base, ok.history ▸ part, fun S sent => ?_⟩
      commit := fun upToDate => ⟨_, (commit upToDate).imp_left ok.established⟩
      mark_initial := fun z marked => (mark z marked).left
      mark_holds := fun quiet z marked => (mark z marked).right quiet }, inv.passed isOpen opens mode epoch report⟩⟩
    obtain ⟨rfl, applied⟩ := snapshot S sent
    exact ⟨rfl, (inv.own.states _ (.head _)).prefix applied⟩
  cases wasMarked : isMarked (h.receivedUp.on k) (h.sentDown.on k) with
  | false =>
    have ok := inv.own.lead lead leading
    have below {L z} (marked : z ∈ s.mark) (part : L <+: lead.floor) : last L ≤ z :=
      have sorted := (inv.ghost.sorted _).prefix (ok.history ▸ ok.floor_history)
      Zxid.le_trans (sorted.last_le part) (newMark wasMarked z marked)
    refine ⟨_, inv.discard q leading isOpen (by rw [isMarked, same, ← isMarked, wasMarked]; nofun), fun z marked => ?_⟩
    exact ⟨below marked (ok.initial ▸ ok.initial_floor), fun _ L ⟨_, kept⟩ => below marked (kept rfl rfl)⟩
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
    exact ⟨valid.mark_initial z marked, fun quiet => valid.mark_holds quiet z marked⟩

/-! ## All effects -/

/-- Every effect that the contract allows preserves the invariant. -/
theorem effect {effect} (may : Allows Q n h c effect) : ∃ g', At Q w cs n g' (h.run effect) (c.next h effect) := by
  match effect with
  | .write token (.accepted _) => exact inv.promise q token may
  | .write token (.current _) =>
    obtain ⟨rfl, ⟨closed, may⟩ | follows⟩ := may
    · simpa [Memory.next, closed] using inv.start q token closed may
    · have ⟨k, s, described, ok, part, reaches⟩ := inv.following follows
      have adopted := inv.adopt q token ok.started (part.trans ok.within) (ok.initial inv.ghost part reaches)
        (inv.repair q ok part reaches)
      exact ⟨g, by simpa [Memory.next, ok.isOpen] using adopted⟩
  | .write token (.append _) | .write token (.truncate _) => exact ⟨g, inv.log q token may⟩
  | .write token (.snapshot ..) => exact ⟨g, inv.log q token may.right⟩
  | .toLeader id message =>
    simp only [Host.run]
    cases found : h.uplink.filter (·.leader = id) with
    | none => exact ⟨g, by simp only [Memory.next]; split; exact inv.forget q; exact inv⟩
    | some k =>
      have ⟨isOpen, _⟩ := Option.filter_eq_some_iff.1 found
      simpa only [← isOpen, Memory.next] using inv.toLeader q isOpen (may k isOpen)
  | .toLearner id message =>
    simp only [Host.run]
    cases isOpen : h.downlink id with
    | none => exact ⟨g, inv⟩
    | some k => exact inv.toLearner q isOpen (may k isOpen).left (may k isOpen).right
  | .closeLeader id => exact ⟨g, inv.closeLeader q id⟩
  | .closeLearner id => exact ⟨g, inv.closeLearner q id⟩
  | .deliver _ => exact ⟨g, inv.deliver q may⟩
  | .install _ => exact ⟨g, inv.install q may⟩
  | .proposed _ => exact inv.propose q may
  | .sendLog .. => exact may.elim

end Ensemble.At
