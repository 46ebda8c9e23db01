import Ensemble.Handlers.Learner.Coupling
/-!
# A learner's handlers of proposals and commits

These handlers of broadcast.ts obey the contract. The learner logs only the entries of its
leader's stream, acknowledges only durable ones, and delivers only those that the stream has committed.

`p` and `q` are states of the core, `h` is the host, `c` is the contract's memory, `k` is the connection to the leader,
and `s` is its stream. `x` is an entry, and `z` is a zxid.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q v x z : V} {h : Host} {c : Memory} {k : Connection} {s : Stream}
  {K : V → Host → Memory → Prop} {todo buffer log : Log}

/-! ## The log and the stream -/

/-- To establish `Following`, prove its rule for the log followed by the buffer. -/
theorem Tracks.following {rule : Connection → Stream → Log → Prop} (tracks : Tracks s h.disk.log buffer)
    (sorted : Sorted h.disk.log) (uplink : h.uplink = some k)
    (streams : Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c) (holds : rule k s (h.disk.log ++ buffer)) :
    Following h c rule := by
  have ⟨start, part, base, snapshot, same⟩ := tracks
  have first : s.snapshot.getD (upTo s.base h.disk.log) = start := by
    cases found : s.snapshot
    · exact base ▸ sorted.upTo_last part
    · exact snapshot _ found
  exact ⟨by simp [streams.lead], k, uplink, streams.offered, s, streams.stream, by rwa [first], by rwa [first, same]⟩

theorem Tracks.append {more} (tracks : Tracks s log (more ++ buffer)) : Tracks s (log ++ more) buffer :=
  have ⟨start, part, base, snapshot, same⟩ := tracks
  ⟨start, part.trans (List.prefix_append ..), base, snapshot, by simpa using same⟩

/-- The leader's stream is sorted, so a learner never sees a duplicate. -/
theorem Tracks.sorted (tracks : Tracks s h.disk.log buffer) (sane : Sane h c) (uplink : h.uplink = some k)
    (streams : Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c) : Sorted (h.disk.log ++ buffer) := by
  have ⟨start, part, base, _, same⟩ := tracks
  have ⟨other, ends, sorted, _⟩ := sane.stream k uplink s streams.stream
  rw [← same]
  generalize s.entries = entries at sorted
  induction entries using log_induction with
  | nil => simpa using sane.sorted.prefix part
  | concat A x ih =>
    rw [← List.append_assoc] at sorted ⊢
    exact (ih (sorted.prefix (List.prefix_append ..))).concat
      (last_append (ends.trans base.symm) ▸ sorted.after (by simp))

/-! ## A learner that has acknowledged NEWLEADER -/

theorem Adopted.following {rule : Connection → Stream → Log → Prop} (adopted : Adopted env k s todo p h c)
    (sane : Sane h c) (holds : rule k s (h.disk.log ++ todo)) : Following h c rule :=
  adopted.tracks.following sane.sorted adopted.linked.uplink adopted.streams holds

/-- The next entry of the stream comes after the learner's history. -/
theorem Adopted.isNew (adopted : Adopted env k s (x :: todo) p h c) (sane : Sane h c) :
    Zxid.of (History.lastZxid p.history) = last h.disk.log ∧ last h.disk.log < zxidOf x :=
  ⟨adopted.linked.base.mem.lastZxid sane.sorted,
    (adopted.tracks.sorted sane adopted.linked.uplink adopted.streams).after (by simp)⟩

/-- The learner logs the next entry of the stream. `q` is `p` with that entry in its history and configurations. -/
theorem Adopted.append {durable then'} (adopted : Adopted env k s (x :: todo) p h c) (role : q.role = p.role)
    (appended : fields q = { fields p with
      history := History.append p.history x, known := (fields p).known.log env.config x })
    (write : Write.of durable = [.append x] ∧ (then' = .undefined ∨ then' = .string "ProposalStored")) :
    Good env 5 (fun next h c => next.role = p.role ∧ Adopted env k s todo next h c) h c
      (Step.persist q durable then') := by
  refine .rely fun sane => ?_
  have later := (adopted.isNew sane).2
  have ⟨mark, marked, reaches⟩ := adopted.marked
  refine log_good adopted.linked.base (.inr (adopted.following sane (by simp))) later
    (fun next token same _ base => ?_) write appended
  have same : next.role = p.role := same.trans role
  exact ⟨same, ⟨adopted.linked.move base (by path [same]), adopted.streams, same ▸ adopted.epoch⟩, same ▸ adopted.kind,
    adopted.tracks.append (more := [x]), mark, marked, reaches.append later⟩

/-- PROPOSAL appends the entry to the log. -/
theorem onProposal_good (adopted : Adopted env k s (x :: todo) p h c) :
    Good env 5 (fun q h c => q.role = p.role ∧ Adopted env k s todo q h c) h c
      (Broadcast.onProposal env.config p x) := by
  refine .rely fun sane => ?_
  have leaving := adopted.linked.leaving
  walk [adopted.append] given [adopted.isNew sane, adopted.kind]

/-- A learner that has received UPTODATE may deliver the entries that the stream has committed. -/
theorem deliverUpTo_good (adopted : Adopted env k s [] p h c)
    (serving : p.role.phase.kind = "Broadcasting") (sent : .of z ≤ s.commit) :
    Good env 5 (fun q h c => q.role = p.role ∧ Adopted env k s [] q h c) h c
      (Broadcast.deliverUpTo env.config p z) := by
  refine .rely fun sane => ?_
  have base := adopted.linked.base
  have ⟨part, early, _⟩ := Mem.undelivered (history := p.history) base.mem sane.sorted sane.small z
  walk given [serving] with
  | Step.stay _ _ => exact .stay ⟨rfl, adopted⟩
  | Step.outcome ?next _ _ =>
    have role : next.role = p.role := by path
    read_effects
    refine .deliverAll _ (fun done x states short => .inr ?_) fun states => ⟨role,
      ⟨adopted.linked.move (base.deliver sane.sorted part).1, adopted.streams, role ▸ adopted.epoch⟩,
      role ▸ adopted.toLogging⟩
    refine Tracks.following (buffer := []) adopted.tracks sane.sorted adopted.linked.uplink adopted.streams
      ⟨by path [adopted.kind, serving], ?_, Zxid.le_trans (early x (short.subset (by simp))) sent⟩
    simpa using ((List.prefix_append_right_inj h.state).2 short).trans part

/-- After a reconfiguration, the learner keeps its leader or starts an election. -/
theorem checkMembership_good (adopted : Adopted env k s [] p h c) :
    Good env 5 (Adopted env k s []) h c (Broadcast.checkMembership env.config p) := by
  have leaving := adopted.linked.leaving
  walk

/-- COMMIT delivers at most the entry that it names. -/
theorem onCommit_good (adopted : Adopted env k s [] p h c)
    (serving : p.role.phase.kind = "Broadcasting") (sent : .of z ≤ s.commit) :
    Good env 5 (Adopted env k s []) h c (Broadcast.onCommit env.config p z) := by
  have leaving := adopted.linked.leaving
  walk [deliverUpTo_good, checkMembership_good] given [serving, sent]

/-- INFORM is a proposal and its commit in one message. -/
theorem onInform_good (adopted : Adopted env k s [x] p h c)
    (serving : p.role.phase.kind = "Broadcasting") (sent : zxidOf x ≤ s.commit) :
    Good env 5 (Adopted env k s []) h c (Broadcast.onInform env.config p x) := by
  refine .rely fun sane => ?_
  have leaving := adopted.linked.leaving
  walk [adopted.append, onCommit_good] given [adopted.isNew sane, serving, sent]

/-! ## Acknowledgements -/

/-- Among disks whose logs are prefixes of one log, one disk has the shortest log. -/
private theorem shortest_disk (disks : List Disk) (first : Disk) (parts : ∀ disk ∈ first :: disks, disk.log <+: log) :
    ∃ disk ∈ first :: disks, ∀ other ∈ first :: disks, disk.log <+: other.log := by
  induction disks generalizing first with
  | nil => simp
  | cons second disks ih =>
    have ⟨disk, member, all⟩ := ih second fun disk member => parts disk (.tail _ member)
    rcases List.prefix_or_prefix_of_prefix (parts disk (.tail _ member)) (parts first (.head _)) with short | long
    · exact ⟨disk, .tail _ member, List.forall_mem_cons.2 ⟨short, all⟩⟩
    · exact ⟨first, .head _, List.forall_mem_cons.2 ⟨by simp, fun other member => long.trans (all other member)⟩⟩

/-- The learner may acknowledge NEWLEADER, and any entry that every possible disk has. -/
theorem Adopted.mayAck {zxid : Zxid} (adopted : Adopted env k s todo p h c) (sane : Sane h c)
    (durable : zxid.counter = 0 ∨ Reaches h.disk h.unsynced zxid) : MaySendUp h c k (.ack zxid) := by
  have ⟨⟨current, intact⟩, chain⟩ := adopted.linked.base.chain rfl
  have ⟨mark, marked, reaches⟩ := adopted.marked
  have all : ∀ disk ∈ h.disks, disk.currentEpoch = h.disk.acceptedEpoch ∧ disk.log <+: h.disk.log :=
    List.forall_mem_cons.2 ⟨⟨current, by simp⟩, List.forall_mem_map.2 chain⟩
  have ⟨disk, member, shortest⟩ := shortest_disk _ _ fun disk member => (all disk member).2
  have has {zxid} (reaches : Reaches h.disk h.unsynced zxid) : ∀ disk ∈ h.disks, zxid ≤ last disk.log :=
    List.forall_mem_cons.2 ⟨reaches.1, List.forall_mem_map.2 reaches.2⟩
  simp only [MaySendUp]
  exact adopted.following sane ⟨disk, member,
    ⟨intact, fun other member => ⟨(all other member).1, shortest other member⟩⟩,
    (all disk member).2.trans (by simp), ⟨mark, marked, has reaches disk member⟩, durable.imp_right (has · disk member)⟩

@[path_simp] theorem zxidOf_set {key} : zxidOf (v.set key x) = if "zxid" = key then .of x else zxidOf v := by
  simp only [zxidOf, get_set, Zxid.of_ite]

/-- The effect sends PING, the ACK of NEWLEADER, or the ACK of a durable entry to the leader. -/
@[path_simp] def IsReply (leader : Int) (disk : Disk) (unsynced : List (Int × Disk)) : Effect → Prop
  | .toLeader id message => id = leader ∧ (message.type = "PING" ∨
    message.type = "ACK" ∧ ((Zxid.of message.zxid).counter = 0 ∨ Reaches disk unsynced (.of message.zxid)))
  | _ => False

/-- `IsReply` holds for all of the effects that matter. -/
@[path_simp] def AreReplies (leader : Int) (disk : Disk) (unsynced : List (Int × Disk)) (effects : List V) : Prop :=
  ∀ effect ∈ effects, ∀ meaning ∈ Effect.of effect, IsReply leader disk unsynced meaning

/-- A learner that has adopted the epoch may send any number of replies. -/
theorem Adopted.reply {effects clauses} (adopted : Adopted env k s todo p h c)
    (replies : AreReplies p.role.leader h.disk h.unsynced effects)
    (next : ∀ h c, Adopted env k s todo p h c → K p h c) : Good env 5 K h c (Step.outcome p effects clauses) := by
  refine .outcome ?_
  replace replies := List.forall_mem_flatMap.2 replies
  generalize effects.flatMap Effect.of = meanings at replies
  induction meanings generalizing h c with
  | nil => exact .done (next h c adopted)
  | cons effect rest ih =>
    have ⟨reply, later⟩ := List.forall_mem_cons.1 replies
    cases effect with
    | toLeader id message =>
      have streams := adopted.streams
      refine .rely fun sane => adopted.linked.send ?_ (ih ?_ later) reply.1
      · rcases reply.2 with type | ⟨type, durable⟩
        · simp [Message.of, type, MaySendUp]
        · simpa [Message.of, type] using adopted.mayAck sane durable
      · exact { adopted with
          linked := { adopted.linked with }
          streams := ⟨streams.lead, streams.offered, stream_mono (by simp) streams.stream⟩ }
    | _ => exact reply.elim

end Ensemble
