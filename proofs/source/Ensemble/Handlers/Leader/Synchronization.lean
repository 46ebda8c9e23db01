import Ensemble.Handlers.Leader.Links
/-!
# The leader's sync batch

Whichever of DIFF, TRUNC and SNAP the leader chooses, the batch describes the leader's history. So the contract allows
each of its messages, and the learner joins the forwarding set.

The variables are those of Coupling.lean. In addition, `v` is a learner as the core stores it.
-/

namespace Ensemble
open Source Core Unfolding LeaderSimp
variable {env : Env} {p q v z : V} {E : Expect} {h : Host} {c : Memory} {x : Context} {s : Stream} {lead : Lead}
  {e id current : Int} {t : Line} {log floor state whole : Log}

/-! ## The choice of the first message -/

attribute [folded] LeaderSyncMode.chooseSync

/-- After the message `mode`, a learner whose last zxid was `z` has the log `start`, and its stream is `s`. -/
structure Opens (z : Zxid) (mode : Message) (state floor start : Log) (s : Stream) : Prop where
  read : Stream.read z none mode = some s
  base : s.base = last start ∧ s.commit = last start
  empty : s.entries = [] ∧ s.isUpToDate = false
  snapshot : ∀ snapshot ∈ s.snapshot, snapshot = start ∧ snapshot <+: state
  mark : ∀ mark ∈ s.mark, last floor ≤ mark

/-- The committed entries of a sync batch: first those from the disk, then those from memory. -/
noncomputable def batchEntries (log : Log) (choice : V) : Log :=
  let range := choice.get "fromDisk"
  (if range = .undefined then []
    else (upTo (.of (range.get "upTo")) log).drop (upTo (.of (range.get "after")) log).length) ++
  (choice.get "entries").list

/-- The first message and the committed entries bring the learner to `floor`, the committed part of the log. -/
theorem chooseSync_spec {source choice} (chosen : LeaderSyncMode.chooseSync v source z = choice)
    (mem : Mem (source.get "history") log state) (sorted : Sorted log) (small : log.length < 2 ^ 53)
    (low : state <+: floor) (high : floor <+: log) (ends : Zxid.of (source.get "end") = last floor)
    (applied : source.get "applied" = History.committedZxid (source.get "history"))
    (found : ((source.get "log").get "isWhole").bool → ∃ part, part <+: log ∧ last part = .of z)
    (original : (Zxid.of z).counter = 0 → ∃ part, part <+: log ∧ last part = .of z) :
    ∃ start s, Opens (.of z) (.of ⟨choice.get "mode", state⟩) state floor start s ∧
      start ++ batchEntries log choice = floor := by
  have ⟨committed, defined, inMemory⟩ := mem.committed sorted
  let history := source.get "history"
  let range := choice.get "fromDisk"
  let mode := Message.of ⟨choice.get "mode", state⟩
  let entries := (choice.get "entries").list
  have cases : range = .undefined ∧ (
      mode = .diff ∧ entries = [] ∧ .of z = last floor ∨
      mode = .trunc (last floor) ∧ entries = [] ∨
      mode = .snap (last state) state ∧
        entries = History.between history (History.committedZxid history) (source.get "end") ∨
      mode = .diff ∧ entries = History.between history z (source.get "end") ∧ .of z ≤ last floor ∧
        (History.contains history z ∨ (Zxid.of z).counter = 0 ∧ Zxid.of (history.get "base") ≤ .of z)) ∨
      range ≠ .undefined ∧ range.get "after" = z ∧ range.get "upTo" = history.get "base" ∧ mode = .diff ∧
        entries = History.between history z (source.get "end") ∧ ((source.get "log").get "isWhole").bool ∧
        Zxid.of z < .of (history.get "base") := by
    simp only [range, mode, entries, history]
    clear mode entries range
    revert chosen
    simp [LeaderSyncMode.chooseSync]
    repeat' with_reducible refine of_branches (holds := fun result => result = choice → _) ?_ ?_ <;> intro_path
    all_goals rintro rfl; path [applied, committed, defined, ends]
  simp only [range, mode, entries, history] at cases
  have diff {start} (ends : last start = .of z) : ∃ s, Opens (.of z) .diff state floor start s :=
    ⟨_, rfl, by simp [ends], by simp, by simp, by simp⟩
  obtain ⟨absent, ⟨mode, entries, equal⟩ | ⟨mode, entries⟩ | ⟨mode, entries⟩ | ⟨mode, entries, behind, member⟩⟩ |
    ⟨present, after, until', mode, entries, whole, evicted⟩ := cases <;> rw [batchEntries, mode, entries]
  · exact ⟨floor, (diff equal.symm).imp fun _ opens => ⟨opens, by simp [absent]⟩⟩
  · exact ⟨floor, _, ⟨rfl, by simp, by simp, by simp, by simp⟩, by simp [absent]⟩
  · exact ⟨state, _, ⟨rfl, by simp, by simp, by simp, by simp⟩,
      by simpa [absent] using mem.between sorted small low high committed ends inMemory⟩
  · have ⟨part, short, same, inMemory⟩ := member.elim (mem.contains sorted small)
      fun ⟨zero, inMemory⟩ => (original zero).imp fun _ ⟨short, same⟩ => ⟨short, same, inMemory⟩
    have := mem.between sorted small (sorted.prefix_of_le short high (same ▸ behind)) high same.symm ends
      (same ▸ inMemory)
    exact ⟨part, (diff same).imp fun _ opens => ⟨opens, by simpa [absent]⟩⟩
  · have ⟨part, short, same⟩ := found whole
    have ⟨old, applied, base, skips⟩ := mem.evicted sorted small
    have kept := (applied.trans low).trans high
    obtain ⟨read, rfl⟩ := sorted.prefix_of_le short kept (by grind)
    have rest := mem.between sorted small (applied.trans low) high base ends (by simp [base])
    rw [← skips z _ (by grind), List.append_assoc] at rest
    exact ⟨part, (diff same).imp fun _ opens => ⟨opens, by
      simpa [present, after, until', base, ← same, sorted.upTo_last short, sorted.upTo_last kept] using rest⟩⟩

/-! ## The rest of the batch -/

/-- The leader may send these messages. The stream then has its mark, and describes the log `whole`. -/
def Completes (c : Memory) (e : Int) (lead : Lead) (state whole : Log) (t : Line)
    (messages : List Message) : Prop :=
  MaySend c e state t messages ∧
    ∃ s, stream t.up (t.down ++ messages) = some s ∧ s.mark.isSome ∧ Flow lead state whole s

/-- The messages of a sync batch after the first one. -/
@[path_simp] def batchMessages (committed outstanding : Log) : List Message :=
  (committed.flatMap fun entry => [.proposal entry, .commit (zxidOf entry)]) ++
    ((outstanding.flatMap fun entry => [.proposal entry]) ++ [.newLeader])

section
variable (leads : c.lead = some lead) (sorted : Sorted lead.history)
include leads sorted

theorem Completes.cons {message rest now} (flow : Flow lead state now (s.next message))
    (offer : offered t.down = some e) (known : stream t.up t.down = some s)
    (mark : ∀ z ∈ (s.next message).mark, last lead.floor ≤ z)
    (later : offered (t.add [message]).down = some e → stream t.up (t.add [message]).down = some (s.next message) →
      Completes c e lead state whole (t.add [message]) rest) :
        Completes c e lead state whole t (message :: rest) :=
  have later := later (offered_mono (List.prefix_append ..) offer) (stream_push known)
  ⟨flow.maySend leads sorted offer known (fun _ => mark) later.1, by simpa [Line.add] using later.2⟩

theorem Completes.outstanding (entries : Log) (flow : Flow lead state whole s) (offer : offered t.down = some e)
    (known : stream t.up t.down = some s) (mark : ∀ z ∈ s.mark, last lead.floor ≤ z)
    (commit : last lead.floor ≤ s.commit) (part : whole ++ entries <+: lead.history) :
    Completes c e lead state (whole ++ entries) t (batchMessages [] entries) := by
  induction entries generalizing whole s t with
  | nil =>
    have flow : Flow lead state whole (s.next .newLeader) := { flow with }
    exact .cons leads sorted flow offer known (by cases found : s.mark <;> simp_all [Stream.next]) fun _ known =>
      ⟨trivial, _, by simpa [Line.add] using known, rfl, by simpa using flow⟩
  | cons entry entries ih =>
    have flow := flow.proposal (entry := entry) (.trans (by simp) part)
    exact .cons leads sorted flow offer known mark fun offer known =>
      List.append_cons .. ▸ ih flow offer known mark commit (by simpa using part)

theorem Completes.committed (entries outstanding : Log) (flow : Flow lead state whole s)
    (offer : offered t.down = some e) (known : stream t.up t.down = some s) (mark : ∀ z ∈ s.mark, last lead.floor ≤ z)
    (commit : last whole ≤ s.commit) (floor : whole ++ entries = lead.floor)
    (part : lead.floor ++ outstanding <+: lead.history) :
    Completes c e lead state (lead.floor ++ outstanding) t (batchMessages entries outstanding) := by
  induction entries generalizing whole s t with
  | nil =>
    obtain rfl : whole = lead.floor := by simpa using floor
    exact .outstanding leads sorted outstanding flow offer known mark commit part
  | cons entry entries ih =>
    have short : whole ++ [entry] <+: lead.floor := by simp [← floor]
    have high := (List.prefix_append ..).trans part
    have proposed := flow.proposal (short.trans high)
    have committed := proposed.committed (z := zxidOf entry) (by simpa using (sorted.prefix high).last_le short)
    exact .cons leads sorted proposed offer known mark fun offer known =>
      .cons leads sorted committed offer known mark fun offer known =>
        ih committed offer known mark (by simp [Stream.next, Zxid.max]; grind) (by simpa using floor)

/-- The contract allows the whole sync batch. -/
theorem Completes.batch {z mode start entries outstanding} (opens : Opens z mode state lead.floor start s)
    (promised : Promised x t current z) (epoch : x.epoch = some e) (floor : start ++ entries = lead.floor)
    (part : lead.floor ++ outstanding <+: lead.history) (passed : z ≠ .untrusted ∨ lead.Admits t.link) :
    Completes c e lead state (lead.floor ++ outstanding) t (mode :: batchMessages entries outstanding) := by
  have offer := promised.offer.trans epoch
  have high := (List.prefix_append ..).trans part
  have first : stream t.up (t.down ++ [mode]) = some s := by
    simpa [stream, promised.report, read_none promised.quiet] using opens.read
  have short : start <+: lead.floor := floor ▸ List.prefix_append ..
  have flow : Flow lead state start s := ⟨short.trans high, opens.base.2 ▸ (sorted.prefix high).last_le short,
    by simp [opens.empty], start, opens.base.1.symm, by simp [opens.empty], opens.snapshot⟩
  have ⟨may, final⟩ := Completes.committed (t := t.add [mode]) leads sorted entries outstanding flow
    (offered_mono (List.prefix_append ..) offer) first opens.mark (by simp [opens.base]) floor part
  have mayOpen : MayOpen c e t.link t.up t.down mode := fun _ =>
    ⟨(by rintro _ rfl; cases opens.read), fun _ ⟨_, untrusted⟩ =>
      ⟨lead, leads, passed.resolve_left (by have := promised.report; grind)⟩⟩
  exact ⟨⟨fun _ => ⟨lead, leads, offer, s, first, flow.describes sorted fun _ => opens.mark⟩, mayOpen, may⟩,
    by simpa [Line.add] using final⟩
end

/-! ## The handlers -/

/-- In both phases with a forwarding set, the leader has started its epoch, and its log is the epoch history. -/
theorem Leader.whenForwarding (leader : Leader env E x p h c) (sane : Sane h c) (late : x.lead.isSome) :
    ∃ lead, x = .leading h.disk.acceptedEpoch lead h.state ∧ c.lead = some lead ∧ lead.history = h.disk.log ∧
      h.state <+: lead.floor ∧ (top p).floor ≤ last lead.floor ∧
      ((top p).floor = last lead.floor ∨ last h.state = last lead.floor) := by
  have short := leader.base.mem.state_prefix
  rcases leader.hasLead.1 late with kind | kind
  · obtain ⟨_, rfl, prospective, _, floor, _⟩ := leader.whenSyncing kind
    exact ⟨_, rfl, prospective.leads, rfl, short, by simp [floor]⟩
  · obtain ⟨_, _, _, rfl, serving⟩ := leader.whenServing kind
    have := (sane.sorted.prefix short).last_le (sane.lead _ serving.leads).2.1
    exact ⟨_, rfl, serving.leads, rfl, by simp, by simpa [serving.floor]⟩

/-- `request` has the epoch, the learner's last zxid, and the result of a search of the disk. -/
theorem sendSyncBatch_good {request : V} {z} (leader : Leader env E x p h c) (isOpen : (lines% h) (idOf v) = some t)
    (promised : Promised x t current z) (serving : x.lead.isSome)
    (asks : Zxid.of (request.get "learnerZxid") = z ∧ (request.get "epoch").int = h.disk.acceptedEpoch)
    (found : ((request.get "log").get "isWhole").bool = true → ∃ part, part <+: h.disk.log ∧ last part = z)
    (passed : z ≠ .untrusted ∨ ∀ lead ∈ x.lead, lead.Admits t.link) :
    Good env 5 (Replaces env E x p h (idOf v)) h c (Synchronization.sendSyncBatch env.config p v request) := by
  refine .rely fun sane => ?_
  obtain ⟨rfl, epoch⟩ := asks
  obtain ⟨lead, rfl, leads, history, low, floor⟩ := leader.whenForwarding sane serving
  have mem : Mem (p.get "history") _ _ := leader.base.mem
  have ⟨sorted, _, high⟩ := sane.lead lead leads
  have ⟨committed, _, inMemory⟩ := mem.committed sane.sorted
  have applied := (sorted.prefix high).last_le low
  have ends : (Zxid.of ((p.get "role").get "committedFloor")).max (last h.state) = last lead.floor ∧
    (last h.state).max (.of ((p.get "role").get "committedFloor")) = last lead.floor := by
    path [Zxid.max, floor, applied]
  have original : (Zxid.of (request.get "learnerZxid")).counter = 0 →
      ∃ part, part <+: h.disk.log ∧ last part = .of (request.get "learnerZxid") := by
    obtain ⟨k, link, rfl⟩ := Option.map_eq_some_iff.1 isOpen
    exact sane.original leader.intact _ k link _ promised.report
  have ⟨outstanding, all⟩ := high
  have between (a b) (first : Zxid.of a = last lead.floor) (second : Zxid.of b = last h.disk.log) :
      History.between (p.get "history") a b = outstanding :=
    List.append_cancel_left ((mem.between sane.sorted sane.small (history ▸ high) (List.prefix_refl _) first second
      (Zxid.le_trans inMemory applied)).trans (all.trans history).symm)
  walk [leader.unchanged] given [leader.role] with
  | Step.outcome p _ _ => walk [leader.unchanged]
  | Step.outcome ?next _ _ =>
    have new : (recordOf next (idOf v)).stage = "Synchronizing" ∧
        (recordOf next (idOf v)).isObserver = (record v).isObserver ∧
        ((recordOf next (idOf v)).acked = ⟨h.disk.acceptedEpoch, 0⟩ ∨
          (recordOf next (idOf v)).acked = last lead.floor) := by path [committed, floor, applied, epoch, Zxid.max]
    read_loops
    generalize chosen : LeaderSyncMode.chooseSync _ _ _ = choice
    have ⟨start, s, opens, whole⟩ := chooseSync_spec chosen (by simpa using mem) sane.sorted sane.small low
      (history ▸ high) (by simp [committed, ends]) (by simp) (by simpa using found) original
    have ⟨may, final, known, marked, flow⟩ := Completes.batch
      (outstanding := if (record v).isObserver then [] else outstanding)
      leads sorted opens promised rfl whole (by split <;> simp [high, all]) (by simpa using passed)
    refine leader.send (messages := .of ⟨choice.get "mode", h.state⟩ ::
      batchMessages (batchEntries h.disk.log choice) (if (record v).isObserver then [] else outstanding))
      (by path) ?sends (by rw [isOpen]; rintro _ ⟨⟩; exact may) ?ok
    case sends =>
      by_cases absent : choice.get "fromDisk" = .undefined <;> cases observer : (v.get "isObserver").bool <;>
        simp [path_simp, batchEntries, withCommits, absent, observer, between, committed, ends,
          mem.lastZxid sane.sorted]
    case ok =>
      refine .forwarding (.inl new.1) (congrArg _ isOpen) ⟨rfl, rfl,
        offered_mono (List.prefix_append ..) promised.offer, known, marked, ?_, by grind [Acked], by simp [new.1]⟩
      rw [new.2.1]
      cases observer : (record v).isObserver <;> simpa [observer, all] using flow

/-- A learner that has lost data waits until the leader has committed an entry after the fence. That entry is fresh,
because the leader places the fence at the end of its history. -/
theorem tryPassFence_good {z} (leader : Leader env E x p h c) (isOpen : (lines% h) (idOf v) = some t)
    (promised : Promised x t current z) (serving : x.lead.isSome) (untrusted : z = .untrusted)
    (placed : (record v).stage ≠ "Fenced" ∨
      ((record v).fence ≠ .undefined → ∀ lead ∈ x.lead, lead.IsFence t.link (.of (record v).fence))) :
    Good env 5 (Replaces env E x p h (idOf v)) h c (Synchronization.tryPassFence env.config p v) := by
  refine .rely fun sane => ?_
  subst untrusted
  obtain ⟨lead, rfl, _, history, low, _⟩ := leader.whenForwarding sane serving
  have mem : Mem (p.get "history") _ _ := leader.base.mem
  have atEnd : lead.IsFence t.link (last h.disk.log) := fun _ part beyond =>
    absurd (sane.sorted.last_le (history ▸ part)) (Std.not_le.2 beyond)
  have passes (z) (fence : lead.IsFence t.link z) (beyond : z < last h.state) : lead.Admits t.link :=
    (fence _ (history ▸ mem.state_prefix) beyond).imp fun _ => And.imp_left (low.subset ·)
  have waits {q} (stage : (recordOf q (idOf v)).stage = "Fenced")
      (placed : (recordOf q (idOf v)).fence = .undefined ∨ lead.IsFence t.link (.of (recordOf q (idOf v)).fence))
      (puts : Puts p (idOf v) q) :=
    leader.put puts (.fenced stage isOpen promised serving (by simpa using placed.resolve_left))
  walk [leader.unchanged, sendSyncBatch_good leader isOpen promised serving, waits]
    given [leader.role, placed, atEnd, passes, mem.lastZxid sane.sorted, (mem.committed sane.sorted).1,
      show (p.get "acceptedEpoch").int = _ from leader.base.accepted]

theorem synchronize_good (leader : Leader env E x p h c) (member : record v ∈ records p)
    (kind : (top p).kind = "CollectingAcks" ∨ (top p).kind = "Broadcasting") (epoch : e = h.disk.acceptedEpoch) :
    Good env 5 (Replaces env E x p h (idOf v)) h c (Synchronization.synchronize env.config p v e) := by
  have serving := leader.hasLead.2 kind
  by_cases stage : (record v).stage = "AcknowledgedEpoch"
  case neg => walk [leader.unchanged] given [stage]
  have ⟨t, current, isOpen, promised, counted, _⟩ := (leader.links.each _ member).whenPromised stage
  have search {q} (new : { recordOf q (idOf v) with isSearching := true } = { record v with isSearching := true })
      (trusted : (record v).lastZxid ≠ .untrusted) (puts : Puts p (idOf v) q) :
        Replaces env E x p h (idOf v) q h c := by
    have ok : LinkOk x { record v with isSearching := (recordOf q (idOf v)).isSearching } _ :=
      .promised stage isOpen promised counted fun _ => ⟨serving, trusted⟩
    exact leader.put puts (by rw [show recordOf q (idOf v) = _ from
      congrArg ({ · with isSearching := (recordOf q (idOf v)).isSearching }) new]; exact ok)
  walk [leader.unchanged, sendSyncBatch_good leader isOpen promised serving,
    tryPassFence_good leader isOpen promised serving, search] given [leader.role, stage, epoch]

/-- After any outcome, the leader may send a snapshot to the learners at the fence. -/
theorem afterAck_good {acked} (good : Good env 5 (Leading env) h c acked) :
    Good env 5 (Leading env) h c (Synchronization.afterAck env.config acked) := by
  have withState : Good env 5 (fun q h c => acked.get "state" = q ∧ Leading env q h c) h c acked :=
    Accepts.mono good fun _ _ => by simp [Ends]
  walk [withState] with
  | Step.forEach _ _ ?next =>
    obtain ⟨E, x, leader⟩ := ‹Leading env _ _ _›
    have same : acked.get "state" = next := by path
    rw [same]
    refine leader.forEach (by path) (fun q v h c leader _ _ member listed => ?_)
      fun _ _ _ leader _ _ => leader.leading
    have ⟨t, current, isOpen, promised, serving, placed⟩ := (leader.links.each _ member).whenFenced (by path [listed])
    walk [leader.unchanged, tryPassFence_good leader isOpen promised serving rfl (.inr placed)]

end Ensemble
