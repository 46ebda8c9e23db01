import OneServer.Walk
/-!
The handlers of a leader are safe. A handler has its own theorem if it is recursive or takes an outcome, or if `walk`
would otherwise visit it many times.
-/

namespace Source.OneServer
open Core
variable {m : Monitor} {config peer outcome event message : V}
set_option maxHeartbeats 2000000 -- One call of `walk` follows dozens of paths.

/-- The server leads, and its adoption of the epoch is durable. -/
@[simp] def IsAdoptedLeader (peer : V) : Prop := peer.role.kind = "Leading" ∧ IsAdopted peer.role.phase.kind

theorem commitUpTo_safe {zxid} : Invariant m (view peer) → 0 ≤ config.limits.committedWindow → IsAdoptedLeader peer →
    Safe m (Like peer) (Broadcast.commitUpTo config peer zxid) := by
  walk []

theorem tryCommit_safe : ∀ {m peer}, Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    IsAdoptedLeader peer → Safe m (Like peer) (Broadcast.tryCommit config peer) := by
  refine @fix_induction _ _ _ _ _ (fun tryCommit : V → V → V => ∀ {m peer}, Invariant m (view peer) →
    0 ≤ config.limits.committedWindow → IsAdoptedLeader peer →
    Safe m (Like peer) (tryCommit config peer)) (fun invariant _ _ => .idle invariant (by simp)) fun _ recursive => ?_
  walk [recursive, commitUpTo_safe]

theorem sendSyncBatch_safe {learner request : V} : Invariant m (view peer) → IsAdoptedLeader peer →
    request.epoch = peer.acceptedEpoch →
    Safe m (Like peer) (Synchronization.sendSyncBatch config peer learner request) := by
  walk []

theorem afterAck_safe (acked : Safe m (·.role.kind = "Leading") outcome) :
    Safe m Any (Synchronization.afterAck config outcome) := by
  walk [acked, acked.andThen_exact, sendSyncBatch_safe]

theorem leaderMessage_safe {sender} : Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    peer.role.kind = "Leading" → Safe m Any (LeaderLeading.onMessage config peer sender message) := by
  walk [commitUpTo_safe, tryCommit_safe, sendSyncBatch_safe, afterAck_safe]

theorem leaderEvent_safe : Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    peer.role.kind = "Leading" → Safe m Any (LeaderLeading.onLeaderEvent config peer event) := by
  walk [leaderMessage_safe, sendSyncBatch_safe]

end Source.OneServer
