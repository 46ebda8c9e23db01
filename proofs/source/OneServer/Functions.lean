import Source.Core
import Source.Notation
/-! # The statements about single functions of the core. Statement.lean has the one about `step`. -/

namespace Source
open Core

/-- ELEC-3: the higher epoch wins, then the higher zxid, then the higher id. A candidate of weight zero never wins. -/
def VotesAreOrdered : Prop := ∀ (offered current : V) (weight : Int),
  Rules.«ELEC-3.better» offered current weight ↔ weight > 0 ∧
    if offered.peerEpoch ≠ current.peerEpoch then current.peerEpoch < offered.peerEpoch
    else if ¬Same offered.zxid current.zxid then current.zxid ≺ offered.zxid
    else current.leader < offered.leader

/-- SYNC-10: after a COMMIT in its sync batch, a learner changes role or has a commit point of at least that zxid.
The rule `batchBeforeEpoch` of Statement.lean relies on this commit point. -/
def CommitIsRecorded : Prop := ∀ config learner message : V,
  let outcome := LearnerLearning.onMessage config learner message
  learner.role.phase.kind = "Receiving" → message.type = "COMMIT" → outcome.become = .undefined →
  message.zxid ≼ outcome.state.role.phase.batch.committedZxid

end Source
