import OneServer.Walk
/-! The handlers of a follower or an observer are safe. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {config peer event : V}
set_option maxHeartbeats 2000000 -- One call of `walk` follows dozens of paths.

/-- What the statement assumes about the zxids in a message, and what the monitor has recorded about them. -/
@[simp] def IsRecorded (m : Monitor) (peer message : V) : Prop :=
  (message.type ∈ ["PROPOSAL", "INFORM", "INFORMANDACTIVATE"] →
    message.entry.zxid ≠ .undefined ∧ (m.isPlausible → message.entry.zxid.epoch ≤ peer.acceptedEpoch)) ∧
  (message.type = "SNAP" → message.zxid ≠ .undefined ∧ (m.isPlausible → message.zxid.epoch ≤ peer.acceptedEpoch))

/-- Three messages carry a proposal, so this lemma saves two walks. -/
theorem proposal_safe {entry : V} : Invariant m (view peer) → config.limits.learnerInbox < 2 ^ 31 →
    LearnerLearner.isLearning peer → entry.zxid ≠ .undefined → (m.isPlausible → entry.zxid.epoch ≤ peer.acceptedEpoch) →
    Safe m (Like peer) (LearnerLearning.dispatchProposal config peer entry) := by
  walk [Safe.andThen_beforeLogging]

theorem learnerEvent_safe : Invariant m (view peer) → 0 ≤ config.limits.committedWindow →
    config.limits.learnerInbox < 2 ^ 31 → LearnerLearner.isLearning peer → IsRecorded m peer event.message →
    Safe m Any (LearnerLearning.onLearnerEvent config peer event) := by
  walk [proposal_safe]

end Source.OneServer
