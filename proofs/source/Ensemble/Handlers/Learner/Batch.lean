import Ensemble.Handlers.Learner.Broadcast
/-!
# How a learner collects its batch

DIFF, TRUNC or SNAP starts an empty batch. Later proposals and commits extend it, so the batch always matches the
leader's stream. Only TRUNC writes to the disk here.

`p` and `q` are states of the core, `h` is the host, `c` is the contract's memory, `k` is the connection to the leader,
and `s` is its stream. `x` is an entry, and `z` is a zxid. `E` says what a completed write may cause.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q x z : V} {E : Expect} {h : Host} {c : Memory} {k : Connection} {s : Stream}
  {todo buffer log snapshot : Log} {late : List Zxid} {up down : List Message} {message : Message} {batch : Batch}

/-! ## Writes to the log before the learner adopts the epoch -/

/-- The contract allows the writes, and they leave `log` on the disk. -/
def WritesLog (env : Env) (h : Host) (c : Memory) (log : Log) (writes : List Write) : Prop := ∀ token post,
  (∀ unsynced, (∀ old ∈ unsynced, old ∈ h.unsynced ∨ old.1 = token) →
    post { h with disk := { h.disk with log }, unsynced } c) → env.Accepts post h c (writes.map (.write token))

theorem WritesLog.truncate {zxid} (may : MayLog h c (upTo zxid h.disk.log)) :
    WritesLog env h c (upTo zxid h.disk.log) [.truncate zxid] :=
  fun _ _ next => .effect may (.done (next _ (by simp +contextual)))

theorem WritesLog.install {later} (may : MayLog h c (h.snapshot ++ later)) :
    WritesLog env h c (h.snapshot ++ later) [.snapshot (last h.snapshot) later] :=
  fun _ _ next => .effect ⟨rfl, may⟩ (.done (next _ (by simp +contextual)))

theorem WritesLog.append {entries : Log} (tracks : Tracks s h.disk.log (entries ++ buffer)) (uplink : h.uplink = some k)
    (streams : Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c) :
    WritesLog env h c (h.disk.log ++ entries) (entries.map .append) := by
  intro token post next
  induction entries generalizing h with
  | nil => exact .done (by simpa using next h.unsynced fun _ => .inl)
  | cons x entries ih =>
    refine .rely fun sane => .effect (.inr (tracks.following sane.sorted uplink streams (by simp [Host.written])))
      (ih (tracks.append (more := [x])) uplink streams fun unsynced tokens => ?_)
    simpa [Host.run, Host.written, Memory.next] using next unsynced (by simp only [Host.run] at tokens; grind)

/-- `f` holds the fields of `p`, but with a new history and the configurations of its log. -/
def HasReplaced (env : Env) (f : Fields) (p history : V) (log state : Log) : Prop := Sorted log → log.length < 2 ^ 53 →
  ∃ known, f = { fields p with history, known } ∧ Configured env.config known log state

/-- The learner replaces its log. `q` is `p` with the new history and the new phase. -/
theorem Linked.write {durable then' writes history state states} (linked : Linked env k .idle p h)
    (streams : Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c)
    (allowed : WritesLog env { h with state, states } c log writes) (mem : Mem history log state)
    (phase : ∀ unsynced, Syncing env q.role.phase { h.disk with log } unsynced h.snapshot (h.sentUp.on k) s [] [] E)
    (write : Write.of durable = writes ∧
      (E = .idle ∧ then' = .undefined ∨ E = .last ∧ then' = .string "HistoryStored"))
    (changed : HasReplaced env (fields q) p history log state)
    (same : HasSameLeader q p ∧ q.role.phase.epoch = h.disk.acceptedEpoch := by path) :
    Good env 5 (Follows env k s [] []) { h with state, states } c (Step.persist q durable then') := by
  refine .persist fun stored (role : stored.role = q.role) pushed => write.1 ▸ ?_
  refine Accepts.bind (allowed _ (fun h c => Sane h c → Follows env k s [] [] stored h c)
    fun unsynced tokens sane => ?_) fun _ _ follows => .rely (.done <| follows ·)
  have ⟨known, changed, configured⟩ := changed sane.sorted sane.small
  refine ⟨⟨linked.move ?_ (by path [role, same.1]), streams, role ▸ same.2⟩, role ▸ phase unsynced⟩
  have base := linked.base
  have incarnation : (q.get "incarnation").int = _ := congrArg Fields.incarnation changed
  rw [changed] at pushed tokens
  rw [pushed]
  rcases write.2 with ⟨rfl, rfl⟩ | ⟨rfl, rfl⟩ <;>
    exact base.write ⟨base.accepted, base.current⟩ mem configured tokens nofun
      (by simp [Expect.Allows, incarnation]) base.aware

/-- The learner reads the configurations from its new history. `q` is `p` in any phase. -/
theorem Linked.replaced {history given state start v part} (linked : Linked env k E p h) (mem : Mem history log state)
    (starts : AllowsReconfiguration env.config → ∃ A, state <+: A ∧ A <+: part ∧ env.StartsWith A start)
    (kept : part <+: log) (same : fields q = fields p ∧ given = history ∧ v = start) :
    HasReplaced env (fields (Membership.withReplacedHistory env.config q given v)) p history log state := by
  obtain ⟨same, rfl, rfl⟩ := same
  intro sorted small
  rw [← same]
  refine mem.replaced sorted small (same ▸ linked.base.configured.listed) fun enabled => ?_
  have ⟨A, delivered, short, starts⟩ := starts enabled
  exact ⟨A, short.trans kept,
    Zxid.le_trans (mem.committed sorted).2.2 ((sorted.prefix (short.trans kept)).last_le delivered), starts⟩

/-- The learner may start from its committed configuration, if the part of the log that it keeps has that entry. -/
theorem Linked.starts {part} (linked : Linked env k E p h) (sorted : Sorted h.disk.log)
    (enabled : AllowsReconfiguration env.config) (delivered : h.state <+: part) (short : part <+: h.disk.log)
    (keeps : (fields p).known.committed.version ≤ last part) :
    ∃ A, h.state <+: A ∧ A <+: part ∧ env.StartsWith A p.configuration.committed := by
  have ⟨A, applied, logged, same, _⟩ := linked.base.configured.committed enabled
  have starts : env.StartsWith A p.configuration.committed := by
    by_cases missing : p.configuration.committed = .undefined
    · have zero : Zxid.of (p.configuration.committed.get "version") = versionOf A := congrArg Voters.version same
      have plain : lastReconfiguration A = none := by
        rw [lastReconfiguration_none, ← (sorted.prefix logged).version_pos, ← zero, missing]
        exact Std.lt_irrefl
      exact IsReadFrom.starts (by rwa [IsReadFrom, plain]) (sorted.prefix logged) enabled
    · simpa [Env.StartsWith, missing, fields, Known.of] using same
  obtain within | ⟨dropped, rfl⟩ := List.prefix_or_prefix_of_prefix logged short
  · exact ⟨A, applied, within, starts⟩
  rw [same] at keeps
  exact ⟨part, delivered, List.prefix_rfl, Eq.trans starts <| (sorted.prefix logged).voters_eq fun _ member =>
    Std.lt_of_le_of_lt keeps ((sorted.prefix logged).after member)⟩

/-- SYNC-9.1: if no entry lies between `z` and the committed configuration, then truncating at `z` keeps it. -/
theorem Linked.keepsCommitted (linked : Linked env k E p h) (sane : Sane h c)
    (enabled : AllowsReconfiguration env.config) (found : History.contains p.history z)
    (nothing : History.between p.history z (p.configuration.committed.get "version") = []) :
    (fields p).known.committed.version ≤ .of z := by
  have mem : Mem p.history _ _ := linked.base.mem
  have ⟨part, short, ends, inMemory⟩ := mem.contains sane.sorted sane.small found
  have ⟨A, _, logged, same, _⟩ := linked.base.configured.committed enabled
  have ⟨B, within, version⟩ := version_prefix A
  have version := (congrArg Voters.version same).trans version.symm
  rw [version, ← ends]
  obtain kept | longer := List.prefix_or_prefix_of_prefix (within.trans logged) short
  · exact (sane.sorted.prefix short).last_le kept
  · rw [← mem.between sane.sorted sane.small longer (within.trans logged) ends.symm version (ends ▸ inMemory)]
    simp [nothing]

/-! ## DIFF, TRUNC and SNAP -/

/-- A stream starts at the end of some log, so its base is not negative. -/
theorem Sane.zero_le_base (sane : Sane h c) (uplink : h.uplink = some k)
    (known : Ensemble.stream (h.sentUp.on k) (h.receivedDown.on k) = some s) : Zxid.zero ≤ s.base :=
  have ⟨_, base, sorted, _⟩ := sane.stream k uplink s known
  base ▸ (sorted.prefix (List.prefix_append ..)).last_le List.nil_prefix

/-- DIFF, TRUNC or SNAP starts the stream `s`. A leader never sends DIFF to a learner that does not trust its disk. -/
theorem Discovers.join (discovers : Discovers env k E down p h c) (sane : Sane h c)
    (received : h.receivedDown.on k = down ++ [message]) (read : Stream.read (last h.disk.log) none message = some s)
    (awaiting : p.role.phase.kind = "AwaitingSync" := by path) :
    Linked env k .idle p h ∧ Streams k s h.disk.acceptedEpoch h.sentUp h.receivedDown c ∧
      p.role.phase.epoch = h.disk.acceptedEpoch := by
  have ⟨linked, _, early, phase⟩ := discovers
  cases phase with
  | asking kind | storing kind => path [awaiting, kind]
  | promised _ promise truthful =>
    have ⟨sent, report, which⟩ := truthful
    have known : stream (h.sentUp.on k) (h.receivedDown.on k) = Stream.read sent.2 none message := by
      simp [stream, Option.mem_def.1 report, received, read_none early]
    refine ⟨linked, ⟨promise.lead, received ▸ offered_mono (by simp) promise.offered, known.trans ?_⟩, promise.epoch⟩
    rcases which with untrusted | same
    · cases message with
      | diff => simpa [untrusted, Zxid.le_iff, Zxid.zero, Zxid.untrusted] using sane.zero_le_base linked.uplink known
      | _ => exact read
    · exact same ▸ read

/-- The empty batch after DIFF or TRUNC. -/
theorem Receiving.afterLog {mark : Option Zxid} {ends} (quiet : acks up = []) (same : last log = ends)
    (marks : ∀ zxid ∈ mark, zxid ≤ ends) :
    Receiving env ⟨Sequence.empty, .undefined, .undefined, ends⟩ [] log snapshot up
      { base := ends, commit := ends, mark } [] [] :=
  ⟨quiet, holds_empty, by simp, rfl, by simp, by simp, .inl rfl, marks, by simp [same], by simp⟩

/-- DIFF starts a stream that continues the log. -/
theorem onDiff_good (discovers : Discovers env k E down p h c) (received : h.receivedDown.on k = down ++ [.diff]) :
    Good env 5 (Learning env) h c (Synchronization.onDiff p) := by
  refine .rely fun sane => ?_
  have leaving := discovers.linked.leaving
  have ends : Zxid.of (History.lastZxid p.history) = last h.disk.log := discovers.linked.base.mem.lastZxid sane.sorted
  walk given [discovers.kind] with
  | Step.stay _ _ =>
    have ⟨linked, streams, epoch⟩ := discovers.join sane received rfl
    exact .stay (.follows ⟨⟨linked.move (by simpa using linked.base), streams, by path [epoch]⟩,
      .receiving (.afterLog discovers.quiet rfl nofun) (by path [ends])⟩)

/-- SNAP starts a stream that continues the snapshot. -/
theorem onSnap_good {snap : V} {state} (discovers : Discovers env k E down p h c)
    (received : h.receivedDown.on k = down ++ [.snap (if snap.zxid = .undefined then ⟨-1, 0⟩ else zxidOf snap) state])
    (kept : h.snapshot = state) (voters : AllowsReconfiguration env.config → IsReadFrom state snap.configuration) :
    Good env 5 (Learning env) h c (Synchronization.onSnap p snap) := by
  subst kept
  refine .rely fun sane => ?_
  have leaving := discovers.linked.leaving
  walk given [discovers.kind] with
  | Step.stay _ _ =>
    have ⟨linked, streams, epoch⟩ := discovers.join sane received rfl
    have defined : snap.zxid ≠ .undefined := fun missing => by
      simpa [missing, Zxid.le_iff, Zxid.zero] using sane.zero_le_base linked.uplink streams.stream
    simp only [defined, if_false] at streams
    refine .stay (.follows ⟨⟨linked.move (by simpa using linked.base), streams, by path [epoch]⟩,
      .receiving (buffer := []) (batch := ⟨Sequence.empty, snap.zxid, snap.configuration, zxidOf snap⟩) ?_ (by path)⟩)
    exact ⟨discovers.quiet, holds_empty, by simp, rfl, by simp, by simp, .inl rfl, nofun, by simp [defined],
      fun _ => voters⟩

/-- TRUNC drops the entries after `z`, which the learner has not delivered. -/
theorem onTrunc_good (discovers : Discovers env k E down p h c)
    (received : h.receivedDown.on k = down ++ [.trunc (.of z)]) :
    Good env 5 (Learning env) h c (Synchronization.onTrunc env.config p z) := by
  refine .rely fun sane => ?_
  have leaving := discovers.linked.leaving
  have mem : Mem p.history _ _ := discovers.linked.base.mem
  walk given [discovers.kind] with
  | Step.persist ?next _ _ =>
    have ⟨linked, streams, epoch⟩ := discovers.join sane received rfl
    have ⟨part, short, ends, _⟩ := mem.contains (z := z) sane.sorted sane.small (by path)
    have truncated := mem.truncate sane.sorted sane.small short ends (by path [(mem.committed sane.sorted).1])
    obtain rfl : upTo (.of z) h.disk.log = part := ends ▸ sane.sorted.upTo_last short
    have may : MayLog h c (upTo (.of z) h.disk.log) := .inr ⟨by simp [streams.lead], k, linked.uplink, streams.offered,
      _, streams.stream, ends, by simp, .inr ⟨discovers.quiet, _, rfl, by simp [ends]⟩⟩
    have starts (enabled) := linked.starts sane.sorted enabled truncated.state_prefix short
      (ends.symm ▸ linked.keepsCommitted sane enabled (by path) (by path [isEnabled_iff.2 enabled]))
    exact (linked.write streams (.truncate may) truncated
      (fun _ => .receiving (.afterLog discovers.quiet ends (by simp))
        (by path [truncated.lastZxid (sane.sorted.prefix short), ends]))
      (by path) (fields_role.symm ▸ linked.replaced truncated starts List.prefix_rfl (by path))
      (by path [epoch])).mono fun _ _ _ => .follows

/-! ## Proposals and commits -/

theorem Receiving.append (receiving : Receiving env batch buffer log snapshot up s [x] late)
    (room : buffer.length + 1 < 2 ^ 53) :
    Receiving env { batch with entries := Sequence.append x batch.entries } (buffer ++ [x]) log snapshot up s [] late :=
  { receiving with
    holds := by simpa using receiving.holds.append x
    small := by simp; omega
    entries := by simpa using receiving.entries
    member := receiving.member.imp_right fun ⟨entry, member, same⟩ => ⟨entry, by simp [member], same⟩ }

theorem Acknowledging.append (acknowledging : Acknowledging batch buffer log s [x])
    (room : buffer.length + 1 < 2 ^ 53) :
    Acknowledging { batch with entries := Sequence.append x batch.entries } (buffer ++ [x]) log s [] :=
  { acknowledging with
    holds := by simpa using acknowledging.holds.append x
    small := by simp; omega
    tracks := by simpa using acknowledging.tracks }

/-- The core compares a proposal with the last entry of the batch, or else with the snapshot or the history. -/
private theorem last_before {entries start} (holds : Holds entries buffer)
    (sorted : Sorted (start ++ (buffer ++ x :: todo))) : last start < zxidOf x ∧
    (Sequence.last entries = .undefined ∧ (Sequence.last entries).zxid = .undefined ∨
      zxidOf (Sequence.last entries) < zxidOf x) := by
  refine ⟨sorted.after (by simp), ?_⟩
  rw [← List.append_assoc] at sorted
  have later := sorted.after (x := x) (by simp)
  rcases log_cases buffer with rfl | ⟨front, entry, rfl⟩
  · simp [holds.last]
  · exact .inr (by simpa [holds.last, ← List.append_assoc] using later)

/-- A proposal joins the batch. It is never a duplicate, because the stream is sorted. -/
theorem onEarlyProposal_good (follows : Follows env k s [x] late p h c) :
    Good env 5 (Follows env k s [] late) h c (Synchronization.onEarlyProposal env.config p x) := by
  refine .rely fun sane => ?_
  have leaving := follows.leaving
  obtain ⟨joined, phase⟩ := follows
  have ends : Zxid.of (History.lastZxid p.history) = last h.disk.log := joined.linked.base.mem.lastZxid sane.sorted
  have inbox := env.settings.inbox
  cases phase with
  | logging logging => walk given [logging.kind]
  | @receiving batch buffer receiving shape =>
    obtain ⟨kind, rfl⟩ := shape
    have ⟨start, base, sorted, _⟩ := sane.stream k joined.linked.uplink s joined.streams.stream
    have holds : Holds p.role.phase.batch.entries buffer := receiving.holds
    have ⟨first, later⟩ := last_before holds (receiving.entries ▸ sorted)
    have first : Zxid.of (Js.orElse (Batch.of p.role.phase).snapshot (History.lastZxid p.history)) < zxidOf x := by
      path [first, ends, base, receiving.start]
    walk given [kind, joined.epoch, first, later] with
    | Step.stay _ _ =>
      exact .stay ⟨joined.move, .receiving (receiving.append (by path [holds.length, inbox])) (by path)⟩
  | @acknowledging batch buffer acknowledging shape =>
    obtain ⟨kind, rfl⟩ := shape
    have sorted := acknowledging.tracks.sorted sane joined.linked.uplink joined.streams
    have holds : Holds p.role.phase.batch.entries buffer := acknowledging.holds
    walk given [kind, joined.epoch, ends, acknowledging.noSnapshot, last_before holds sorted] with
    | Step.stay _ _ =>
      exact .stay ⟨joined.move, .acknowledging (acknowledging.append (by path [holds.length, inbox])) (by path)⟩

/-- A commit before UPTODATE only moves the commit point of the phase. -/
theorem onEarlyCommit_good (follows : Follows env k s [] [.of z] p h c) (sent : .of z ≤ s.commit) :
    Good env 5 (Follows env k s [] []) h c (Synchronization.onEarlyCommit env.config p z) := by
  have leaving := follows.leaving
  obtain ⟨joined, phase⟩ := follows
  cases phase with
  | @receiving batch buffer receiving shape =>
    obtain ⟨kind, rfl⟩ := shape
    have holds : Holds p.role.phase.batch.entries buffer := receiving.holds
    walk given [kind, joined.epoch, sent, receiving.committed, receiving.complete] with
    | Step.stay p _ =>
      exact .stay ⟨joined, .receiving { receiving with complete := by path } ⟨kind, rfl⟩⟩
    | Step.stay _ _ =>
      refine .stay ⟨joined.move, .receiving (batch := { Batch.of p.role.phase with committed := .of z })
        { receiving with committed := sent, complete := by path, member := .inr ?_ } (by path)⟩
      path [holds.at, @index_mem]
  | @acknowledging batch buffer acknowledging shape =>
    obtain ⟨kind, rfl⟩ := shape
    walk given [kind, joined.epoch, sent, acknowledging.committed] with
    | Step.stay ?next _ =>
      exact .stay ⟨joined.move, .acknowledging
        (batch := { Batch.of p.role.phase with committed := (Batch.of next.role.phase).committed })
        { acknowledging with committed := by path } (by path)⟩
  | logging logging =>
    walk given [logging.kind, joined.epoch, sent] with
    | Step.stay _ _ => exact .stay ⟨joined.move, .logging { logging with kind := by path }⟩

end Ensemble
