import Source.Functions
import Source.Values
/-! Proves `VotesAreOrdered`, by unfolding the fp-ts combinators of vote.ts and summary.ts. -/

namespace Source
open Core

theorem votesAreOrdered : VotesAreOrdered := by
  intro offered current weight
  simp [Rules.«ELEC-3.better», Rules.beats, Vote.Ord, Vote.summaryOf, Summary.Ord, Zxid.Ord, Zxid.compare,
    Zxid.difference, Js.gt, Js.thenBy, Js.contramap, Js.numbers, Js.fromCompare, Before, Same]
  grind (splits := 30)

end Source
