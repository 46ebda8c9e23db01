import OneServer.StepLearner
import OneServer.StepPersisted
import OneServer.StepRoles
/-! Every run of `step` obeys the rules of one server. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {v : View} {config peer event : V}
set_option maxHeartbeats 2000000 -- One call of `walk` follows dozens of paths.

/-- Covers `Submitted` and the events of a LOOKING server, and passes the other events on. -/
theorem handle_safe : Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    config.limits.learnerInbox < 2 ^ 31 → event.kind ≠ "Started" → event.kind ≠ "Persisted" →
    IsRecorded m peer event.message → Safe m Any (Peer.handle config peer event) := by
  walk [leaderEvent_safe, learnerEvent_safe, notification_safe]

theorem step_safe (handled : Safe m Any (Peer.handle config peer event)) :
    Safe m Any (Peer.step config peer event) :=
  branch _ _ _ _ (fun _ => handled) fun _ => enter_safe handled

/-- An implausible message only weakens the invariant. -/
theorem Invariant.doubt (invariant : Invariant m v) (condition : Prop) :
    Invariant { m with isPlausible := m.isPlausible ∧ condition } v :=
  { invariant with
    historyIsSorted := (invariant.historyIsSorted ·.1)
    awaitsProposals := fun phase => (invariant.awaitsProposals phase).imp_right (· ∘ Or.imp_right And.left)
    batchIsSorted := fun phase => (invariant.batchIsSorted phase).imp_right (And.imp_right (· ∘ And.left))
    epochIsFresh := (invariant.epochIsFresh · · ·.1)
    proposalsAreFresh := fun role phase => (invariant.proposalsAreFresh role phase).imp_right (· ∘ And.left)
    ownAckIsDurable := (invariant.ownAckIsDurable · · ·.1) }

/-- Any event after `Started` is handled safely. -/
theorem event_safe (invariant : Invariant m (view peer)) (window : 0 ≤ config.limits.committedWindow)
    (inbox : config.limits.learnerInbox < 2 ^ 31) (follows : CanFollow event) :
    Safe (m.onEvent event) Any (Peer.handle config peer event) := by
  have ⟨running, typed⟩ := follows
  unfold Monitor.onEvent
  split <;> rename_i kind
  · have persisted := persisted_safe (token := event.token) invariant window
    simp only [V.kind] at kind
    simpa [Peer.handle, kind, sync, writeAll, ← List.take_eq_take_min] using persisted
  refine handle_safe (invariant.doubt _) window inbox running kind ?_
  have promised : peer.acceptedEpoch = m.written.acceptedEpoch := invariant.epochsAreWritten.1
  have recorded {zxid} (member : zxid ∈ event.message.newZxids) : zxid ≠ .undefined ∧
      ((m.isPlausible ∧ ∀ zxid ∈ event.message.newZxids, zxid.epoch ≤ m.written.acceptedEpoch) →
        zxid.epoch ≤ peer.acceptedEpoch) :=
    ⟨fun missing => typed (missing ▸ member), fun ⟨_, bounded⟩ => promised ▸ bounded _ member⟩
  refine ⟨fun type => recorded ?_, fun type => recorded (by simp [V.newZxids, type, -V.type])⟩
  rw [V.newZxids, if_pos type]
  exact .head _

theorem trim_keeps (invariant : Invariant m (view peer)) (weigh maxWeight) :
    Invariant m (view (Peer.trimWindow peer weigh maxWeight)) := by
  have trimmed := IsLog.trim (history := peer.get "history") invariant.historyIsWritten.1 weigh maxWeight
  revert invariant trimmed
  walk []

theorem Invariant.stateRules (invariant : Invariant m (view peer)) : StateRules m peer where
  changesAreWritten := ⟨invariant.epochsAreWritten.1, invariant.epochsAreWritten.2, invariant.historyIsWritten.2⟩
  ownAckIsDurable plausible role phase := invariant.ownAckIsDurable role (.inr (.inr phase)) plausible

theorem Invariant.onState (invariant : Invariant m (view peer)) : Invariant (m.onState peer) (view peer) := by
  unfold Monitor.onState
  split <;> rename_i phase
  · exact { invariant with batchIsWritten := by simp [phase, -V.kind] }
  · exact invariant

/-- A step whose event is handled safely obeys the rules, and leads to the invariant. -/
theorem obeys (handled : Safe (m.onEvent event) Any (Peer.handle config peer event)) :
    let step := Peer.step config peer event
    Obeys config peer m event ∧ Invariant (m.onStep event step) (view step.state) :=
  have ⟨allowed, invariant, _⟩ := step_safe handled
  ⟨⟨allowed, invariant.onState.stateRules⟩, invariant.onState⟩

/-- `Started` establishes the invariant. -/
theorem started_safe {last plausible delivered} :
    let disk := event.durable
    let history := ((V.empty.set "base" disk.base).set "entries" disk.entries).set "delivered"
      (Js.orElse (disk.get "delivered") (.number 0))
    event.kind = "Started" → disk.currentEpoch ≤ disk.acceptedEpoch → IsLog history → History.lastZxid history = last →
    (plausible → IsSorted history ∧ History.committedZxid history = delivered ∧ last.epoch ≤ disk.acceptedEpoch) →
    Safe ⟨⟨disk.acceptedEpoch, disk.currentEpoch, last, false⟩, 0, [], delivered, plausible, False, .undefined⟩ Any
      (Peer.handle config (Peer.initial config) event) := by
  have empty : IsSequence Sequence.empty ∧ IsPast 0 [] := ⟨empty_batch.1.1, nofun⟩
  walk []

theorem first_safe {applied unapplied} (given : StartHypotheses config event applied unapplied) :
    Safe ((Monitor.start event.durable applied unapplied).onEvent event) Any
      (Peer.handle config (Peer.initial config) event) := by
  have ⟨started, ⟨entries, delivered⟩, typed, consistent, _, _⟩ := given
  rw [Monitor.onEvent, if_neg (by rw [started]; decide)]
  have splits : Splits (((V.empty.set "base" event.durable.base).set "entries" event.durable.entries).set "delivered"
      (Js.orElse (event.durable.get "delivered") (.number 0))) applied unapplied := by
    refine ⟨by simpa [-V.entries, -V.durable, entries] using holds_fromArray (applied ++ unapplied), typed, ?_⟩
    rw [← delivered]
    simp
    split <;> simp [*, V.int]
  have ⟨isLog, last, committed, sorted⟩ := splits.summary
  refine started_safe started consistent isLog (by simpa [Monitor.start] using last) ?_
  intro ⟨⟨ascending, later, bounded⟩, _⟩
  refine ⟨sorted.2 ?_, by simpa [Monitor.start] using committed, bounded⟩
  simpa using extends_of_ascending ascending later

end OneServer

open OneServer in
theorem oneServerRules : OneServerRules := by
  intro config start applied unapplied given first
  have started := obeys (first_safe given)
  have invariant {peer m} (reachable : Reachable config start first peer m) : Invariant m (view peer) := by
    induction reachable with
    | start step => exact step ▸ started.2
    | step _ _ follows step ih => exact step ▸ (obeys (event_safe ih given.window given.inbox follows)).2
    | trim _ _ _ ih => exact trim_keeps ih _ _
    | configure _ _ ih => simpa using ih
  exact ⟨started.1, fun _ _ _ reachable follows =>
    (obeys (event_safe (invariant reachable) given.window given.inbox follows)).1⟩

end Source
