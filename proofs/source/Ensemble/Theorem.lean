import Ensemble.Protocol.Delivery
import Ensemble.Handlers.Step
import Source.Quorums
/-!
# The end-to-end theorems

This file joins the two halves of the proof. Handlers/ shows that the translated `step` obeys the contract. Protocol/
shows that an ensemble of such servers satisfies an invariant, which implies `Safe` and the delivery properties.

`n` and `m` are servers, `w` is a world, `g` is the ghost state, and `cs` gives the memories of the contract.
-/

namespace Ensemble
open Source Core

/-- Any two sets of servers that the core's `isQuorum` accepts intersect, if no weight is negative. -/
theorem isQuorumSystem {quorums} (weights : HasValidWeights quorums) : IsQuorumSystem (Quorums quorums) where
  mono := fun ⟨servers, quorum, all⟩ weaker => ⟨servers, quorum, fun m member => weaker m (all m member)⟩
  meet := fun ⟨_, first, allFirst⟩ ⟨_, second, allSecond⟩ =>
    (Source.Quorums.quorums_intersect weights first second).imp fun m => And.imp (allFirst m) (allSecond m)

/-- Every reachable world satisfies the invariant, because the translated `step` obeys the contract. -/
theorem always_worldOk : Always fun quorums w => ∃ g cs, WorldOk (Quorums quorums) g w cs :=
  fun quorums _ weights =>
    WorldOk.of_reachable (isQuorumSystem weights) fun n config settings =>
      ⟨_, step_implements ⟨quorums, config, n, settings⟩⟩

/-- Every reachable world is safe. In particular, all states of all state machines are prefixes of one another. -/
theorem isSafe : IsSafe := fun quorums w weights reachable =>
  have ⟨_, _, ok⟩ := always_worldOk quorums w weights reachable
  ok.safe (isQuorumSystem weights) reachable id

/-- Every reachable world has the six delivery properties of the Zab paper, and the two facts that the paper assumes. -/
theorem hasDeliveryProperties : HasDeliveryProperties := fun quorums w weights reachable =>
  have ⟨_, _, ok⟩ := always_worldOk quorums w weights reachable
  ok.inv.deliveryProperties (isQuorumSystem weights) (isSafe quorums w weights reachable)

end Ensemble
