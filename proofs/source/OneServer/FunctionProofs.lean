import OneServer.Functions
import Source.Values
/-! Proves the statements of Functions.lean, by unfolding the functions that they mention. -/

namespace Source
open Core

theorem votesAreOrdered : VotesAreOrdered := by
  intro offered current weight
  simp [Rules.«ELEC-3.better», Rules.beats, Vote.Ord, Vote.summaryOf, Summary.Ord, Zxid.Ord, Zxid.compare,
    Zxid.difference, Js.gt, Js.thenBy, Js.contramap, Js.numbers, Js.fromCompare, Before, Same]
  grind (splits := 30)

theorem commitIsRecorded : CommitIsRecorded := by
  intro config learner message outcome phase type
  simp only [V.kind, V.phase, V.role, V.type] at phase type
  simp [outcome, LearnerLearning.onMessage, LearnerLearning.dispatchCommit, Synchronization.onEarlyCommit,
    LearnerBatch.commitPoint, LearnerBatch.commit, LearnerLearner.abandon, LearnerLearner.withPhase, Step.become,
    Step.stay, isAfter_eq, phase, type]
  grind [Before, set_defined]

end Source
