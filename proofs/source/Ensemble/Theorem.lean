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
theorem isQuorumSystem {quorums} (valid : AreValid quorums) : IsQuorumSystem (Quorums quorums) where
  mono := fun ⟨servers, quorum, all⟩ weaker => ⟨servers, quorum, fun m member => weaker m (all m member)⟩
  voters := fun ⟨servers, quorum, all⟩ => ⟨fun m => Quorum.isVoter quorums m && servers m,
    (Source.Quorums.only_voters valid.ids (by simp +contextual)).trans quorum, by simp +contextual [Quorums, all]⟩
  meet := fun ⟨_, first, allFirst⟩ ⟨_, second, allSecond⟩ =>
    (Source.Quorums.quorums_intersect valid.weights first second).imp fun m => And.imp (allFirst m) (allSecond m)

/-- Every reachable world satisfies the invariant, because the translated `step` obeys the contract. -/
theorem always_worldOk : Always fun quorums w => ∃ g cs, WorldOk (Quorums quorums) quorums g w cs :=
  fun quorums _ valid =>
    WorldOk.of_reachable (isQuorumSystem valid) fun n config settings =>
      ⟨_, step_implements ⟨quorums, config, n, settings⟩⟩

/-- Every reachable world is safe. In particular, all states of all state machines are prefixes of one another. -/
theorem isSafe : IsSafe := fun quorums w valid reachable =>
  have ⟨_, _, ok⟩ := always_worldOk quorums w valid reachable
  ok.safe (isQuorumSystem valid) reachable id rfl

/-- Every reachable world has the six delivery properties of the Zab paper, and the two facts that the paper assumes. -/
theorem hasDeliveryProperties : HasDeliveryProperties := fun quorums w valid reachable =>
  have ⟨_, _, ok⟩ := always_worldOk quorums w valid reachable
  ok.inv.deliveryProperties (isQuorumSystem valid) (isSafe quorums w valid reachable)

end Ensemble
