import Ensemble.Protocol.Contract
/-!
# What it means that `step` obeys the contract

The two halves of the proof meet in `Implements`. The files in Handlers/ prove it, and Safety.lean assumes it.

`n` is a server, `config` its settings, `h` its host and `c` its memory.
-/

namespace Ensemble

/-- The contract accepts the effects of `step`, a result of `Peer.step`. Afterwards, the new state is coupled. -/
abbrev Obeys (config : V) (n : Int) (Coupled : V → Host → Memory → Prop) (h : Host) (c : Memory) (step : V) :=
  Accepts config n (Coupled (step.get "state")) h c ((step.get "effects").list.flatMap Effect.of)

/-- The core of server `n` obeys the contract. `Coupled` may be any relation between the state of the core, the host and
the memory. It holds whenever the host has executed all effects. -/
structure Implements (config : V) (n : Int) (Coupled : V → Host → Memory → Prop) : Prop where
  restart : ∀ (h : Host) event disk snapshot applied rest, Recovers config n event disk snapshot applied rest →
    Obeys config n Coupled (h.restart config disk (snapshot ++ applied)) {}
      (Core.Peer.step config (Core.Peer.initial config) event)
  event : ∀ peer h c event h', Coupled peer h c → h.MayReport n event h' → h.config = config →
    Obeys config n Coupled h' c (Core.Peer.step config peer event)
  trim : ∀ peer h c weigh maxWeight, Coupled peer h c →
    Accepts config n (Coupled (Core.Peer.trimWindow peer weigh maxWeight)) h c []
  applied : ∀ peer h c, Coupled peer h c → h.state <+: h.disk.log

end Ensemble
