import Ensemble.Handlers.Learner.Batch
/-!
# A learner's handlers of NEWLEADER and UPTODATE

On NEWLEADER, the learner writes the committed part of its batch, then adopts the epoch, then acknowledges, and then
logs the rest of the batch. The contract requires this order. On UPTODATE, the learner delivers and starts to serve.

`p` and `q` are states of the core, `h` is the host, `c` is the contract's memory, `k` is the connection to the leader,
and `s` is its stream.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q : V} {h : Host} {c : Memory} {k : Connection} {s : Stream} {buffer todo : Log} {batch : Batch}

/-- The learner adopts the epoch, once its log has reached the mark. `q` is `p` with that currentEpoch. -/
theorem Joined.adopt {durable then'} (joined : Joined env k s .idle p h c)
    (acknowledging : Acknowledging batch buffer h.disk.log s [])
    (shape : q.role.phase.kind = "Acknowledging" ∧ Batch.of q.role.phase = batch := by path)
    (write : Write.of durable = [.current h.disk.acceptedEpoch] ∧ then' = .string "EpochStored" := by path)
    (changed : fields q = { fields p with current := h.disk.acceptedEpoch, incomplete := .undefined } :=
      by path [fields])
    (same : HasSameLeader q p ∧ q.role.phase.epoch = h.disk.acceptedEpoch := by path) :
    Good env 5 (Follows env k s [] []) h c (Step.persist q durable then') := by
  have ⟨linked, streams, _⟩ := joined
  refine .rely fun sane => adopt_good linked.base rfl
    ⟨rfl, .inr (acknowledging.tracks.following sane.sorted linked.uplink streams ⟨by simp, acknowledging.marked⟩)⟩
    (fun stored unsynced (role : stored.role = q.role) base => ?_) write changed
  rw [show c.next h (.write 0 (.current h.disk.acceptedEpoch)) = c by simp [Memory.next, linked.uplink]]
  exact ⟨⟨linked.move base (by path [role, same.1]), streams, role ▸ same.2⟩,
    .acknowledging acknowledging (role ▸ shape)⟩

/-- The commit point divides the batch into `early` and `rest`, and the first part reaches the stream's mark. -/
theorem Receiving.divide {log snapshot up start} (receiving : Receiving env batch buffer log snapshot up s [] [])
    (base : last start = s.base) (sorted : Sorted (start ++ s.entries)) (marked : s.mark.isSome) :
    ∃ early rest, buffer = early ++ rest ∧ (∃ mark ∈ s.mark, mark ≤ last (start ++ early)) ∧
      ∀ history zxid, history.get "entries" = batch.entries → Zxid.of zxid = batch.committed →
        History.indexAfter history zxid = early.length := by
  rw [receiving.entries, List.append_nil] at sorted
  obtain ⟨early, rest, rfl, before, after⟩ := sorted.split batch.committed
  have ⟨mark, marked⟩ := Option.isSome_iff_exists.1 marked
  refine ⟨early, rest, rfl, ⟨mark, marked, ?_⟩, fun history zxid entries point => indexAfter_eq
    (entries ▸ receiving.holds) sorted receiving.small (point ▸ before) (point ▸ after)⟩
  have sorted := sorted.prefix (A := start ++ early) (by simp)
  refine Zxid.le_trans (receiving.marks mark marked) (Zxid.le_trans (receiving.complete.resolve_right nofun) ?_)
  rcases receiving.member with same | ⟨entry, member, same⟩
  · exact same ▸ base ▸ sorted.last_le (by simp)
  · exact same ▸ sorted.le_last (by grind)

/-- NEWLEADER makes the learner write the snapshot, if there is one, and the committed part of its batch. -/
theorem onNewLeader_good {message} (follows : Follows env k s [] [] p h c) (marked : s.mark.isSome) :
    Good env 5 (Follows env k s [] []) h c (Synchronization.onNewLeader env.config p message) := by
  refine .rely fun sane => ?_
  have leaving := follows.leaving
  obtain ⟨joined, phase⟩ := follows
  cases phase with
  | acknowledging _ shape => walk given [shape.1]
  | logging logging => walk given [logging.kind]
  | @receiving batch buffer receiving shape =>
  obtain ⟨kind, rfl⟩ := shape
  have ⟨linked, streams, _⟩ := joined
  have accepted : (p.get "acceptedEpoch").int = h.disk.acceptedEpoch := linked.base.accepted
  have ⟨start, base, sorted, snapshot⟩ := sane.stream k linked.uplink s streams.stream
  obtain ⟨early, rest, rfl, reaches, index⟩ := receiving.divide base sorted marked
  have entries : s.entries = early ++ rest := by simpa using receiving.entries
  have holds : Holds p.role.phase.batch.entries (early ++ rest) := receiving.holds
  simp only [Batch.of] at index
  have acknowledging {log} (tracks : Tracks s log rest) (ends : last log = last (start ++ early)) : Acknowledging
      ⟨Sequence.drop early.length p.role.phase.batch.entries, .undefined,
        p.role.phase.batch.get "snapshotConfiguration", .of p.role.phase.batch.committedZxid⟩ rest log s [] :=
    ⟨by simpa using holds.drop early.length, by path [receiving.small], by simpa, rfl, receiving.committed,
      ends ▸ reaches⟩
  rcases receiving.start with ⟨absent, plain, ends⟩ | ⟨present, installs, ends⟩
  · have tracks : Tracks s h.disk.log (early ++ rest) := ⟨_, List.prefix_refl _, ends, by simp [plain], by rw [entries]⟩
    have ends := last_append (l := early) (ends.trans base.symm)
    have mem := Mem.appendAll (history := p.history) linked.base.mem early
    have starts (enabled) := linked.starts sane.sorted enabled linked.base.mem.state_prefix List.prefix_rfl
      (linked.base.configured.committed_le enabled sane.sorted)
    walk given [accepted, absent] with
    | Step.persist _ _ (.string "EpochStored") =>
      obtain rfl : early = [] := by path [index, holds.slice]
      exact joined.adopt (acknowledging tracks (by simpa using ends)) (by path [index])
    | Step.persist _ _ _ =>
      exact linked.write (E := .last) streams (.append tracks linked.uplink streams) mem
        (fun _ => .acknowledging (acknowledging tracks.append ends) (by path [index]))
        (by path [index, holds.slice])
        (linked.replaced mem starts (by simp) (by path [index, holds.slice]))
  · obtain rfl := snapshot _ installs
    have following {rule : Connection → Stream → Log → Prop} {state states}
        (holds : rule k s (h.snapshot ++ (early ++ rest))) : Following { h with state, states } c rule :=
      ⟨by simp [streams.lead], k, linked.uplink, streams.offered, s, streams.stream, by simpa [installs],
        by simpa [installs, entries]⟩
    have tracks : Tracks s (h.snapshot ++ early) rest := ⟨_, by simp, base, by simp [installs], by simp [entries]⟩
    have label : Zxid.of (p.role.phase.batch.get "snapshot") = last h.snapshot := ends.trans base.symm
    have mem := (Mem.fromBase label present).appendAll early
    have starts (enabled) := (receiving.configuration present enabled).starts (sorted.prefix (by simp)) enabled
    walk given [accepted, present, label] with
    | Step.outcome _ _ _ =>
      refine .prepend persist_become ?_
      conv => arg -1; simp [Effect.of]
      refine .effect ⟨by path, following (rule := fun _ s _ => s.snapshot = some h.snapshot) installs⟩ (.done ?_)
      exact linked.write (E := .last) streams (.install (later := early) (.inr (following
          ⟨by simp, .inr ⟨receiving.quiet, reaches⟩⟩))) mem
        (fun _ => .acknowledging (acknowledging tracks rfl) (by path [index]))
        (by path [index, holds.slice])
        (linked.replaced mem (⟨_, List.prefix_rfl, List.prefix_rfl, starts ·⟩) (by simp) (by path [index, holds.slice]))

/-- After the epoch is durable, the learner logs the batch like proposals that have just arrived. -/
theorem Joined.startLogging (joined : Joined env k s .idle p h c)
    (acknowledging : Acknowledging batch buffer h.disk.log s []) (durable : h.unsynced = [])
    (current : h.disk.HasAdopted) (same : IsRephased q p h.disk.acceptedEpoch)
    (kind : q.role.phase.kind = "AwaitingUptodate" ∧ Zxid.of q.role.phase.committedZxid = batch.committed) :
    Adopted env k s buffer q h c :=
  have ⟨linked, streams, epoch⟩ := joined.move same
  have ⟨mark, marked, reaches⟩ := acknowledging.marked
  { linked := { linked with base := durable ▸ (durable ▸ linked.base).adopted current }
    streams, epoch
    kind := .inl ⟨kind.1, kind.2 ▸ acknowledging.committed⟩
    tracks := by simpa using acknowledging.tracks
    marked := ⟨mark, marked, reaches, by simp [durable]⟩ }

/-- A completed write moves the learner to its next write, or causes ACKs. `h` already reflects the event. -/
theorem Follows.persisted {token} (follows : Follows env k s [] [] p h c) (done : ∀ old ∈ h.unsynced, token < old.1) :
    Good env 5 (Follows env k s [] []) h c (Peer.onPersisted env.config p token) := by
  have ⟨joined, phase⟩ := follows
  have moved {E q} (role : V.role q = p.role) (base) : Joined env k s E q h c :=
    ⟨joined.linked.move base (by path [role]), joined.streams, role ▸ joined.epoch⟩
  refine persisted_good joined.linked.base done
    (fun q (role : q.role = p.role) _ base => ⟨moved role base, role ▸ phase⟩)
    ?_ ?_ fun h c follows => Learning.defined h c (.follows follows)
  · rintro rfl q _ role _ base durable current
    obtain _ | @⟨batch, buffer, acknowledging, kind, rfl⟩ := phase
    have joined := moved role base
    have holds : Holds p.role.phase.batch.entries buffer := acknowledging.holds
    walk [Adopted.reply (todo := buffer), joined.startLogging acknowledging durable]
      given [role, joined.linked.role, joined.epoch, kind, current] with
    | Step.persist _ _ _ => exact joined.adopt acknowledging
    | Step.forEach ?entries _ _ =>
      rw [show entries = buffer by path [holds.toArray]]
      refine (Good.forEach (Adopted env k s) ‹_› (by defined) (fun _ _ _ _ _ _ => ?_)
        (.inl (by path [acknowledging.small]))).mono fun _ _ _ => Adopted.follows
      walk [onProposal_good]
  · rintro rfl q zxids (role : q.role = p.role) _ base durable
    obtain _ | _ | logging := phase
    have adopted : Adopted env k s [] q h c := ⟨moved role base, role ▸ logging⟩
    walk [adopted.reply, Adopted.follows] given [adopted.linked.role, durable]

attribute [local grind =] get_set in
/-- UPTODATE makes the learner deliver up to the commit point of its phase. -/
theorem onUptodate_good (follows : Follows env k s [] [] p h c) (sent : s.isUpToDate) :
    Good env 5 (Follows env k s [] []) h c (Synchronization.onUptodate env.config p) := by
  have leaving := follows.leaving
  obtain ⟨joined, phase⟩ := follows
  cases phase with
  | receiving _ shape | acknowledging _ shape => walk given [shape.1]
  | logging logging =>
    have serves {q} (same : IsRephased q p h.disk.acceptedEpoch) (kind : q.role.phase.kind = "Broadcasting") :
      Adopted env k s [] q h c := ⟨joined.move same, { logging with kind := .inr ⟨kind, sent⟩ }⟩
    walk [deliverUpTo_good, Adopted.reply (todo := []), Adopted.follows, serves, checkMembership_good]
      given [logging.kind, joined.epoch]

end Ensemble
