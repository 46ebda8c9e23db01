import OneServer.Walk
/-! Elections and changes of role are safe. -/

namespace Source.OneServer
open Core
variable {m : Monitor} {config peer outcome : V}
set_option maxHeartbeats 2000000 -- One call of `walk` follows dozens of paths.

theorem enter_safe : Safe m Any outcome → Safe m Any (Peer.enter config outcome) := by
  refine fix_induction (fun enter : V → V → V => ∀ outcome, Safe m Any outcome → Safe m Any (enter config outcome))
    (fun _ => id) (fun _ recursive outcome before => ?_) outcome
  walk [recursive, before.effects, Safe.andThen_outcome]

theorem notification_safe {sender notification} :
    Invariant m (view peer) → Safe m Any (ElectionElection.onNotification config peer sender notification) := by
  walk []

end Source.OneServer
