import Ensemble.Protocol.Invariant
/-!
# The contract preserves the invariant

Every event, every crash and every effect that the contract allows preserves the invariant. Each theorem takes one rule
of the contract. It translates the messages that the server has received into ghost facts, by `WireOk`. It then applies
one of the six changes of Ghost.lean, if the effect needs one. `At.effect` collects the cases.

Throughout, server `n` moves. It has the host `h` and the memory `c`, and `inv` is the invariant before the move. `g` is
the ghost state, `k` and `j` are connections, `s` is a stream, `d` a disk, `z` a zxid, `e` and `f` are epochs, and `m`
and `l` are servers. `Q` is the quorum system, and the other capital letters are logs.
-/

namespace Ensemble.At
variable {Q : (Int → Prop) → Prop} {g : Ghost} {n : Int} {k : Connection} {h h' : Host} {c c' : Memory}
  {w : Int → Host} {cs : Int → Memory}

/-- The meaning of `Following`: the stream `s` on the open connection `k` describes a prefix of the history of the
promised epoch. -/
structure FollowerOk (g : Ghost) (h : Host) (k : Connection) (s : Stream) (described : Log) : Prop where
  isOpen : h.uplink = some k
  epoch : offered (h.receivedDown.on k) = some h.disk.acceptedEpoch
  known : stream (h.sentUp.on k) (h.receivedDown.on k) = some s
  valid : StreamOk g k h.disk.acceptedEpoch (acks (h.sentUp.on k) = []) s
  within : described <+: g.history h.disk.acceptedEpoch

theorem FollowerOk.started {s described} (ok : FollowerOk g h k s described) : g.started h.disk.acceptedEpoch :=
  ok.valid.leads.started

/-- A prefix of the described log that reaches the mark contains the initial history. -/
theorem FollowerOk.initial {s described log} (ok : FollowerOk g h k s described) (ghost : g.Ok Q)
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
    ∃ e, offered (h.receivedDown.on k) = some e ∧ StreamOk g k e (acks (h.sentUp.on k) = []) s := by
  have line := inv.uplink isOpen
  have ⟨part, sent, sameEpoch, sameStream⟩ := line.receivedDown.exists_prefix
  replace known := (sameStream _).symm.trans known
  have ⟨e, s', epoch, same, valid⟩ := line.down part sent (stream_mode known)
  obtain rfl : s' = s := Option.some.inj (same.symm.trans known)
  exact ⟨e, sameEpoch.trans epoch, by simpa [wire, isOpen] using valid⟩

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
    ∃ k s described, FollowerOk g h k s described ∧ rule k s described := by
  have ⟨_, k, isOpen, epoch, s, known, base, holds⟩ := follows
  have ⟨e, same, valid⟩ := inv.receivedStream isOpen known
  obtain rfl : e = h.disk.acceptedEpoch := Option.some.inj (same.symm.trans epoch)
  refine ⟨k, s, _, { isOpen, epoch, known, valid, within := ?_ }, holds⟩
  have ⟨start, ends, log, snapshot⟩ := valid.log
  cases sent : s.snapshot with
  | some S => simpa [(snapshot S sent).left] using log
  | none =>
    have ⟨_, source⟩ := inv.own.disk.source
    simp only [sent, Option.getD_none] at base ⊢
    rwa [inv.ghost.matching (upTo_prefix.trans source.log) ((List.prefix_append ..).trans log) (base.trans ends.symm)]

/-- The server has voted in no epoch after the promised one. -/
theorem stays : ¬g.Left n h.disk.acceptedEpoch := fun ⟨f, l, later, vote⟩ =>
  Int.not_le.2 later (inv.own.disk.votes f l vote)

/-- The invariant supplies all that the proof for one server may assume. -/
theorem sane (small : h.disk.log.length < 2 ^ 30) : Sane h c :=
  have ⟨e, source⟩ := inv.own.disk.source
  { sorted := (inv.ghost.sorted e).prefix source.log
    small
    epochs := ⟨Int.le_trans (inv.ghost.last_epoch_le source.log (inv.ghost.nonneg e source.started)) source.le_accepted,
      inv.own.disk.nonneg, inv.own.disk.current_le_accepted⟩
    lead := fun lead leading =>
      have ok := inv.own.lead lead leading
      ⟨ok.history ▸ inv.ghost.sorted _, ok.initial_floor, ok.floor_history⟩
    stream := fun k isOpen s known =>
      have ⟨f, _, valid⟩ := inv.receivedStream isOpen known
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
  inv.asLearner q (by have := inv.own.uplink; grind) fun k _ ok =>
    ok.sameTraffic q ok.receivedUp ok.receivedDown (serves := .inl)
      (opens := fun isOpen => (fits k isOpen).imp_right (by simp +contextual [wire, Transcripts.on]))

/-- The server may close connections from learners, or open unused ones. -/
theorem setDownlink (downlink : Int → Option Connection)
    (fits : ∀ id, ∀ k ∈ downlink id, h.downlink id = some k ∨ k.learner = id ∧ k.leader = n ∧ h.sentDown k = []) :
    At Q w cs n g { h with downlink } c :=
  inv.asLeader q (by have := inv.own.downlink; grind) fun k _ ok =>
    ok.sameTraffic q ok.receivedUp ok.receivedDown (opens := .inl)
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
    exact inv.asLearner q inv.own.uplink fun k mine ok =>
      ok.sameTraffic q ok.receivedUp (.of_essential (down k mine)) .inl .inl
  | fromLearner =>
    exact inv.asLeader q inv.own.downlink fun k mine ok =>
      ok.sameTraffic q (.of_essential (up k mine)) ok.receivedDown .inl .inl

/-- A crash preserves the invariant, because the invariant covers every possible disk. The state machine may restart
with any committed state. -/
theorem restart {disk state} (possible : h.MayLeave disk) (committed : g.Committed state) :
    At Q w cs n g (h.restart disk state) {} :=
  have unlinked := (inv.setUplink q none nofun).setDownlink q (fun _ => none) nofun
  have closed := unlinked.asLearner q (snapshot := []) unlinked.own.uplink fun _ _ ok => ok
  closed.change q (disk := disk) (unsynced := []) (state := state) inv.ghost.stay { closed.own with
    disks := by simpa [Host.disks] using inv.own.afterCrash possible
    fresh := nofun
    lead := nofun
    states := by have := inv.own.states; grind }

/-! ## Writes -/

/-- The server may raise acceptedEpoch. It then no longer leads. -/
theorem promise (token) {epoch} (later : h.disk.acceptedEpoch ≤ epoch) :
    At Q w cs n g (h.run (.write token (.accepted epoch))) { isFresh := h.disk.acceptedEpoch < epoch } := by
  have old := inv.own.disk
  have new : DiskOk Q g n { h.disk with acceptedEpoch := epoch } := { old with
    source := old.source.imp fun _ source => { source with le_accepted := Int.le_trans source.le_accepted later }
    votes := fun e l vote => Int.le_trans (old.votes e l vote) later }
  have nonneg := Int.le_trans old.nonneg old.current_le_accepted
  exact inv.change q inv.ghost.stay { inv.own with
    disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩
    fresh := by have := old.votes; simp [Host.written]; grind
    lead := nofun }

/-- The server may raise currentEpoch up to the promised epoch, and may replace its log with a prefix of that epoch's
history. The new disk must keep the logs that may still commit. -/
theorem write (token) {current log} (started : g.started h.disk.acceptedEpoch)
    (raised : h.disk.currentEpoch ≤ current) (promised : current ≤ h.disk.acceptedEpoch)
    (part : log <+: g.history h.disk.acceptedEpoch)
    (keeps : ∀ e L, g.Alive Q e L → g.holds n e L ∨ e < current → L <+: log) :
    At Q w cs n g
      { h with disk := ⟨h.disk.acceptedEpoch, current, log⟩, unsynced := (token, h.disk) :: h.unsynced } c :=
  have old := inv.own.disk
  have new : DiskOk Q g n ⟨h.disk.acceptedEpoch, current, log⟩ := {
    nonneg := Int.le_trans old.nonneg raised
    source := ⟨_, started, promised, Int.le_refl _, part⟩
    votes := old.votes
    adopted := fun e L holds => Int.le_trans (old.adopted e L holds) raised
    keeps }
  inv.change q inv.ghost.stay { inv.own with disks := List.forall_mem_cons.2 ⟨new, inv.own.disks⟩ }

/-- The server may change its log as `MayLog` allows. If a learner drops entries, its new log still has the initial
history, which contains all that may commit in earlier epochs. It also has all the learner's ACKs in this epoch. -/
theorem log (token) {log} (may : MayLog h c log) :
    At Q w cs n g { h with disk := { h.disk with log }, unsynced := (token, h.disk) :: h.unsynced } c := by
  have old := inv.own.disk
  have promised := old.current_le_accepted
  have write started := inv.write q token (log := log) started (Int.le_refl _) promised
  have extend started part (more : h.disk.log <+: log) :=
    write started part fun e L alive reason => (old.keeps e L alive reason).trans more
  rcases may with ⟨lead, leading, more, part⟩ | follows
  · have ok := inv.own.lead lead leading
    exact extend ok.leads.started (ok.history ▸ part) more
  obtain ⟨k, s, described, ok, part, more | ⟨quiet, mark, marked, reaches⟩⟩ := inv.following follows
  · exact extend ok.started (part.trans ok.within) more
  refine write ok.started (part.trans ok.within) fun e L alive reason => ?_
  by_cases earlier : e < h.disk.acceptedEpoch
  · exact (inv.ghost.kept e _ L alive ok.started earlier).trans (ok.initial inv.ghost part ⟨mark, marked, reaches⟩)
  have holds := reason.resolve_right (by omega)
  obtain rfl : e = h.disk.acceptedEpoch := by have := old.adopted e L holds; omega
  have below := ok.valid.mark_holds quiet mark marked L (inv.own.uplink k ok.isOpen ▸ holds)
  exact inv.ghost.prefix_of_le (inv.ghost.holds_history holds) (part.trans ok.within) (Zxid.le_trans below reaches)

/-- The server may adopt the promised epoch once its log contains the initial history of that epoch. -/
theorem adopt (token) (started : g.started h.disk.acceptedEpoch) (part : h.disk.log <+: g.history h.disk.acceptedEpoch)
    (whole : g.initial h.disk.acceptedEpoch <+: h.disk.log) :
    At Q w cs n g (h.run (.write token (.current h.disk.acceptedEpoch))) c :=
  inv.write q token started inv.own.disk.current_le_accepted (Int.le_refl _) part fun
    | e, L, alive, .inl holds => inv.own.disk.keeps e L alive (.inl holds)
    | e, L, alive, .inr earlier => (inv.ghost.kept e _ L alive started earlier).trans whole

/-! ## Votes and acknowledgements -/

/-- The server may give a fresh and durable promise to any server `l`, including itself. -/
theorem vote (l) (fresh : c.isFresh) (durable : h.HasPromised) :
    At Q w cs n (g.withVote n h.disk.acceptedEpoch l) h { c with isFresh := false } := by
  have ⟨_, first⟩ := inv.own.fresh fresh
  have step := inv.ghost.vote q l first
  exact inv.change q step { inv.own with
    disks := fun d member =>
      (inv.own.disks d member).mono q step.le (votes := by have := durable d member; simp; grind)
    fresh := nofun
    lead := fun lead leading => { inv.own.lead lead leading with } }

/-- A server without a connection to a leader may acknowledge what it has stored in the promised epoch. -/
theorem ack {log} (closed : h.uplink = none) (stored : h.HasStored log) (started : g.started h.disk.acceptedEpoch)
    (part : log <+: g.history h.disk.acceptedEpoch) : At Q w cs n (g.withAck n h.disk.acceptedEpoch log) h c := by
  have step := inv.ghost.ack q inv.stays started part
  refine inv.change q step (adds := .inl closed) (discards := fun _ _ _ old => .inl (.inl old)) { inv.own with
    disks := fun d member => ?_
    lead := fun lead leading => { inv.own.lead lead leading with } }
  have ⟨adopted, logged⟩ := stored d member
  exact (inv.own.disks d member).mono q step.le (holds := fun _ _ =>
    Or.imp_right fun ⟨_, epoch, shorter⟩ => ⟨adopted.trans epoch.symm, shorter.trans logged⟩)

/-- The server may give up a fresh promise without a vote. -/
theorem forget (lead : c'.lead = c.lead) (fresh : c'.isFresh → c.isFresh) : At Q w cs n g h c' :=
  inv.change q inv.ghost.stay { inv.own with fresh := inv.own.fresh ∘ fresh, lead := lead ▸ inv.own.lead }

/-! ## Messages to the leader -/

/-- The learner may send a message whose meaning is true. For an ACK, the connection may be closed beforehand, and this
theorem reopens it. `sendAck` needs that, because `ack` applies only while the connection is closed. -/
theorem sendUp {packet} (mine : k.learner = n) (isOpen : h.uplink = some k ∨ ∃ z, Message.of packet = .ack z)
    (means : UpOk Q g k (wire { h with uplink := some k, sentUp := h.sentUp.push k packet } (put w n h k.leader) k)
      (.of packet)) : At Q w cs n g { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  refine inv.asLearner q (by simpa) fun j _ ok => ?_
  have more : h.sentUp.on j <+: (h.sentUp.push k packet).on j := by simp; grind [List.prefix_append]
  refine ok.mono (n := n) q .refl ⟨more, List.prefix_rfl, ?quiet, fun _ served => ⟨served, fun _ _ _ => id⟩⟩
    (ok.receivedUp.mono more) ok.receivedDown (newUp := fun message member => ?new)
  case quiet =>
    intro _ nowOpen silent
    obtain rfl : k = j := Option.some.inj nowOpen
    exact ⟨isOpen.resolve_right fun ⟨z, same⟩ => by simp [wire, acks, same] at silent, fun _ _ => id⟩
  case new =>
    by_cases same : j = k
    · subst same
      obtain old | rfl : message ∈ h.sentUp.on j ∨ message = .of packet := by simpa [wire] using member
      · exact .inl old
      · exact .inr means
    · exact .inl (by simpa [wire, same] using member)

/-- An ACKEPOCH that counts toward a quorum is the learner's vote. Its report is true because of `DiskOk`. -/
theorem sendAckEpoch {packet current z} (isOpen : h.uplink = some k) (message : Message.of packet = .ackEpoch current z)
    (may : MaySendUp h c k (.ackEpoch current z)) :
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } { c with isFresh := false } := by
  have mine := inv.own.uplink k isOpen
  have ⟨e, source⟩ := inv.own.disk.source
  have isLast := inv.ghost.isLast source.log
  have unvoted := inv.forget q (c' := { c with isFresh := false }) rfl nofun
  obtain ⟨unreported, content⟩ := may
  have first : reported ((h.sentUp.push k packet).on k) = some (current, z) := by
    simp only [reported] at unreported
    simp [reported, List.findSome?_append, unreported, message]
  rcases content with rfl | ⟨rfl, repeated | ⟨fresh, durable, epoch, rfl⟩⟩
  · refine ⟨g, unvoted.sendUp q mine (.inl isOpen) (message ▸ ?_)⟩
    exact ⟨first, by simp [Zxid.IsLast, Zxid.untrusted], fun _ trusted => absurd rfl trusted⟩
  · exact ⟨g, unvoted.sendUp q mine (.inl isOpen) (message ▸ ⟨first, isLast, fun counts => absurd repeated counts⟩)⟩
  have voted := inv.vote q k.leader fresh durable
  refine ⟨_, voted.sendUp q mine (.inl isOpen) ?_⟩
  rw [message]
  refine ⟨first, isLast, fun _ _ => ⟨_, (inv.uplink isOpen).receivedDown.offered epoch, ?_⟩⟩
  refine ⟨.inr ⟨mine, rfl, rfl⟩, fun f L _ holds alive => ?_⟩
  rw [mine] at holds
  have logged := voted.own.disk.keeps f L alive (.inl holds)
  exact ⟨voted.own.disk.adopted f L holds, ((inv.ghost.sorted e).prefix source.log).last_le logged⟩

/-- With an ACK, the learner acknowledges its whole durable log. -/
theorem sendAck {packet z} (isOpen : h.uplink = some k) (message : Message.of packet = .ack z)
    (may : MaySendUp h c k (.ack z)) :
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet } c := by
  simp only [MaySendUp] at may
  have ⟨j, s, described, ok, d, _, stored, part, reaches, covers⟩ := inv.following may
  obtain rfl : k = j := Option.some.inj (isOpen.symm.trans ok.isOpen)
  have mine := inv.own.uplink k isOpen
  have received := (inv.uplink isOpen).receivedDown
  have acked := (inv.setUplink q none nofun).ack q rfl stored ok.started (part.trans ok.within)
  refine ⟨_, acked.sendUp q mine (.inr ⟨z, message⟩) ?_⟩
  have down : (put w n { h with uplink := none } k.leader).sentDown = (put w n h k.leader).sentDown := by
    simp only [put]
    split <;> rfl
  have ⟨mark, marked, _⟩ := reaches
  simp only [message, UpOk, wire, down]
  exact ⟨_, {
    marked := received.isMarked (by simp) (isMarked_iff.2 ⟨s, mark, ok.known, marked⟩)
    epoch := received.offered ok.epoch
    leads := ok.valid.leads
    holds := fun _ => ⟨d.log, .inr ⟨mine, rfl, List.prefix_rfl⟩, ok.initial inv.ghost part reaches, covers⟩ }⟩

/-- The learner may send any message that `MaySendUp` allows. -/
theorem toLeader {packet} (isOpen : h.uplink = some k) (may : MaySendUp h c k (.of packet)) :
    ∃ g', At Q w cs n g' { h with uplink := some k, sentUp := h.sentUp.push k packet }
      { c with isFresh := c.isFresh && !(Message.of packet).isPromise } := by
  cases message : Message.of packet with
  | ackEpoch current z => simpa [Message.isPromise] using inv.sendAckEpoch q isOpen message (message ▸ may)
  | ack z => simpa [Message.isPromise] using inv.sendAck q isOpen message (message ▸ may)
  | _ =>
    have sent := inv.sendUp q (packet := packet) (inv.own.uplink k isOpen) (.inl isOpen) (by simp [message, UpOk])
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

/-- If `MayStart` holds, the epoch is new, and the server wins it by voting for itself. -/
theorem wins (may : MayStart Q n h c) :
    ¬g.started h.disk.acceptedEpoch ∧ (g.withVote n h.disk.acceptedEpoch n).HasWon Q n h.disk.acceptedEpoch h.disk := by
  have ⟨fresh, _, quorum⟩ := may
  have ⟨positive, first⟩ := inv.own.fresh fresh
  have reports : Q fun m =>
      m = n ∨ ∃ current z, Report Q g m h.disk.acceptedEpoch n current z ∧ IsNotAhead h.disk current z :=
    q.mono quorum fun m => Or.imp_right fun ⟨k, isOpen, epoch, _, received, counts, trusted, behind⟩ => by
      have meaning : AckEpochOk .. := inv.receivedMessage isOpen (reported_mem received)
      have ⟨f, same, report⟩ := meaning.report counts trusted
      obtain rfl : f = h.disk.acceptedEpoch := Option.some.inj (same.symm.trans epoch)
      have ⟨learner, leader⟩ := inv.own.downlink m k isOpen
      rw [learner, leader] at report
      exact ⟨_, _, report, behind⟩
  have votes := q.mono reports fun _ => Or.imp_right fun ⟨_, _, report, _⟩ => report.vote
  refine ⟨inv.ghost.unstarted q (by omega) first votes, .inr ⟨rfl, rfl, rfl⟩, q.mono reports fun _ => ?_⟩
  exact Or.imp_right fun ⟨current, z, report, behind⟩ =>
    ⟨current, z, report.mono q (inv.ghost.vote q n first).le, behind⟩

/-- The server votes for itself, starts the promised epoch with its own log, and adopts that epoch. -/
theorem start (token) (may : MayStart Q n h c) :
    ∃ g', At Q w cs n g' (h.run (.write token (.current h.disk.acceptedEpoch)))
      { lead := some ⟨h.disk.log, h.disk.log, h.disk.log, false⟩ } := by
  have ⟨fresh, durable, _⟩ := may
  have ⟨new, won⟩ := inv.wins q may
  have voted := inv.vote q n fresh durable
  have step := voted.ghost.start q new voted.own.disk rfl won
  refine ⟨_, adopt (h := h) (voted.change q step ?own) q token (.inr rfl) (by simp) (by simp)⟩
  refine { inv.own with
    disks := fun d member => (voted.own.disks d member).mono q step.le
    fresh := nofun
    proposals := fun proposal member => (voted.own.proposals proposal member).imp_left step.le.leads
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
  have step := inv.ghost.propose ok.leads (ok.history.trans logged ▸ later) epoch counter
  refine ⟨_, inv.change q step { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le
    lead := ?lead
    proposals := List.forall_mem_append.2 ⟨inv.own.proposals, List.forall_mem_singleton.2 ?proposal⟩
    broadcasts := fun e leads => ?broadcasts }⟩
  case lead =>
    simp only [Memory.next, leading]
    rintro _ ⟨⟩
    exact { ok with history := by simp [ok.history], floor_history := ok.floor_history.trans (List.prefix_append ..) }
  case proposal =>
    simp only [epoch, ← delivered]
    exact ⟨ok.leads, ok.established established⟩
  case broadcasts =>
    have old := inv.own.broadcasts e leads
    by_cases same : h.disk.acceptedEpoch = e
    · simp [Host.broadcasts, old, epoch, same]
    · simp [Host.broadcasts, old, epoch, same, Ne.symm same]

omit q in
/-- An ACK on an open connection means that the learner holds every prefix of the history that the ACK covers. -/
theorem holds_of_ack {lead log m} (ok : LeadOk g n h.disk.acceptedEpoch lead) (part : log <+: lead.history)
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
theorem commit {lead log} (leading : c.lead = some lead) (may : MayCommit Q n h lead log) :
    ∃ g', At Q w cs n g' h { c with lead := some { lead with floor := log, isEstablished := true } } := by
  have ⟨closed, more, part, quorum⟩ := may
  have ⟨g, inv, ownAck⟩ : ∃ g', At Q w cs n g' h c ∧ (h.HasStored log → g'.holds n h.disk.acceptedEpoch log) := by
    have ok := inv.own.lead lead leading
    by_cases stored : h.HasStored log
    · exact ⟨_, inv.ack q closed stored ok.leads.started (ok.history ▸ part), fun _ => .inr ⟨rfl, rfl, by simp⟩⟩
    · exact ⟨g, inv, (absurd · stored)⟩
  have ok := inv.own.lead lead leading
  have holders : Q (g.holds · h.disk.acceptedEpoch log) := q.mono quorum fun
    | _, .inl ⟨rfl, stored⟩ => ownAck stored
    | _, .inr acked => inv.holds_of_ack ok part acked
  have step := inv.ghost.choose ok.leads (ok.initial ▸ ok.initial_floor.trans more) holders
  refine ⟨_, inv.change q step { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le
    states := fun state member => step.le.committed (inv.own.states state member)
    proposals := fun proposal member => (inv.own.proposals proposal member).imp_right .inl
    lead := ?_ }⟩
  rintro _ ⟨⟩
  exact { ok with
    initial_floor := ok.initial_floor.trans more
    floor_history := part
    chosen := fun | L, .inl old => (ok.chosen L old).trans more | _, .inr ⟨_, rfl⟩ => List.prefix_rfl
    established := fun _ => .inr ⟨rfl, rfl⟩ }

/-! ## Messages to a learner -/

/-- The leader may send a message after which its stream is valid. -/
theorem sendDown {packet} (means : DownOk g k (wire (put w n h k.learner) h k) (h.sentDown.on k ++ [.of packet])) :
    At Q w cs n g { h with sentDown := h.sentDown.push k packet } c := by
  refine inv.asLeader q inv.own.downlink fun j _ ok => ?_
  have more : h.sentDown.on j <+: (h.sentDown.push k packet).on j := by simp; grind [List.prefix_append]
  refine ok.mono (n := n) q .refl
    ⟨List.prefix_rfl, more, fun _ isOpen _ => ⟨isOpen, fun _ _ => id⟩, fun _ served => ⟨served, fun _ _ _ => id⟩⟩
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
  refine inv.change q step (adds := .inr fun _ _ => And.left) (discards := fun m e L holds => ?_) { inv.own with
    disks := fun d member => (inv.own.disks d member).mono q step.le (holds := fun _ _ ⟨old, _⟩ => .inl old)
    lead := fun lead leading => { inv.own.lead lead leading with } }
  by_cases target : m = k.learner ∧ e = h.disk.acceptedEpoch
  · obtain ⟨rfl, rfl⟩ := target
    exact .inr ⟨ok.leads.leader, k, isOpen, unmarked⟩
  · exact .inl ⟨holds, fun server epoch => absurd ⟨server, epoch⟩ target⟩

/-- The leader may send any message that `MaySendDown` allows. A new mark is valid because it is not below the floor,
and the leader first discards the learner's ACKs beyond the floor. An old mark was valid before, and does not move. -/
theorem toLearner {id packet} (isOpen : h.downlink id = some k) (may : MaySendDown h c k (.of packet)) :
    ∃ g', At Q w cs n g' { h with sentDown := h.sentDown.push k packet } c := by
  by_cases mode : (h.sentDown.on k ++ [Message.of packet]).any (·.isMode)
  case neg => exact ⟨g, inv.sendDown q (absurd · mode)⟩
  have ⟨lead, leading, epoch, s, known, base, part, snapshot, commit, newMark⟩ := may mode
  obtain ⟨rfl, mine⟩ := inv.own.downlink id k isOpen
  -- The leader has received the learner's report, so both ends read the same stream.
  have same (down) : stream ((put w n h k.learner).sentUp.on k) down = stream (h.receivedUp.on k) down := by
    have ⟨_, received, _⟩ := Option.bind_eq_some_iff.1 known
    have sent : reported ((put w n h k.learner).sentUp.on k) = _ := (inv.downlink isOpen).reported received
    simp only [stream, sent, received]
  suffices marks : ∃ g', At Q w cs n g' h c ∧ ∀ z ∈ s.mark, last (g'.initial h.disk.acceptedEpoch) ≤ z ∧
      ((put w n h k.learner).uplink = some k ∧ acks ((put w n h k.learner).sentUp.on k) = [] →
        ∀ L, g'.holds k.learner h.disk.acceptedEpoch L → last L ≤ z) by
    have ⟨g, inv, mark⟩ := marks
    have ok := inv.own.lead lead leading
    refine ⟨g, inv.sendDown q fun _ => ⟨_, s, offered_mono (List.prefix_append ..) epoch, (same _).trans known, {
      leads := mine ▸ ok.leads
      log := ⟨_, base, ok.history ▸ part, fun S sent => ?_⟩
      commit := fun upToDate => ⟨_, (commit upToDate).imp_left ok.established⟩
      mark_initial := fun z marked => (mark z marked).left
      mark_holds := fun quiet z marked => (mark z marked).right quiet }⟩⟩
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
    have ⟨e, old', epoch', before', valid⟩ :=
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
  | .write token (.accepted _) => exact ⟨g, inv.promise q token may⟩
  | .write token (.current _) =>
    obtain ⟨rfl, ⟨closed, may⟩ | follows⟩ := may
    · simpa [Memory.next, closed] using inv.start q token may
    · have ⟨k, s, described, ok, part, reaches⟩ := inv.following follows
      have adopted := inv.adopt q token ok.started (part.trans ok.within) (ok.initial inv.ghost part reaches)
      exact ⟨g, by simpa [Memory.next, ok.isOpen] using adopted⟩
  | .write token (.append _) | .write token (.truncate _) => exact ⟨g, inv.log q token may⟩
  | .write token (.snapshot ..) => exact ⟨g, inv.log q token may.right⟩
  | .toLeader id message =>
    simp only [Host.run]
    cases found : h.uplink.filter (·.leader = id) with
    | none => exact ⟨g, inv.forget q rfl (by grind [Memory.next])⟩
    | some k =>
      have ⟨isOpen, _⟩ := Option.filter_eq_some_iff.1 found
      simpa only [← isOpen, Memory.next] using inv.toLeader q isOpen (may k isOpen)
  | .toLearner id message =>
    simp only [Host.run]
    cases isOpen : h.downlink id with
    | none => exact ⟨g, inv⟩
    | some k => exact inv.toLearner q isOpen (may k isOpen)
  | .closeLeader id => exact ⟨g, inv.closeLeader q id⟩
  | .closeLearner id => exact ⟨g, inv.closeLearner q id⟩
  | .deliver _ => exact ⟨g, inv.deliver q may⟩
  | .install _ => exact ⟨g, inv.install q may⟩
  | .proposed _ => exact inv.propose q may
  | .sendLog .. => exact may.elim

end Ensemble.At
