import Ensemble.Statement
/-!
# The six delivery properties of the Zab paper

This file is trusted. Read Statement.lean first. The quoted sentences paraphrase Junqueira, Reed and Serafini, "Zab:
High-performance broadcast for primary-backup systems", DSN 2011. We checked their wording against published quotations,
not against the paper itself.

The paper's *process* is a server, and its *transaction* is an entry: a value together with its zxid. A *primary* is the
leader of one epoch, so a server that leads twice counts as two primaries. The zxid of an entry names that epoch.

A primary *broadcasts* an entry when the core emits `Proposed` for it. That the core proposes each `Submitted`
transaction unchanged, in order and at most once is only tested.

The paper has no snapshots, and its processes never deliver an entry twice. Here, a server *delivers* an entry when the
entry enters its state machine, by `Deliver` or inside a snapshot. After a restart it may deliver the entry again. The
properties cover all these deliveries. With these definitions, each holds in the paper's form, or in a stronger one.
-/

namespace Ensemble

/-- The epoch of the primary that created the entry. -/
def epochOf (entry : V) : Int := (zxidOf entry).epoch

/-- In the list, `t` comes before `u`. Other entries may lie between them. -/
def Precedes (t u : V) (entries : List V) : Prop := [t, u].Sublist entries

/-- The server has delivered `t` at some time. -/
def Host.Delivers (host : Host) (t : V) : Prop := ∃ state ∈ host.states, t ∈ state

/-- The server has delivered `t` and later `u`, at least once. -/
def Host.OnceDeliversBefore (host : Host) (t u : V) : Prop := ∃ state ∈ host.states, Precedes t u state

/-- In every state of the server that contains `u`, `t` comes before `u`. -/
def Host.AlwaysDeliversBefore (host : Host) (t u : V) : Prop :=
  ∀ state ∈ host.states, u ∈ state → Precedes t u state

/--
The six properties, and then two facts that the paper assumes. `m` and `n` are any two servers, or the same one. `t` and
`u` are any entries.
-/
structure DeliveryProperties (origin : Origin) (world : World) : Prop where
  /-- "If some process delivers t, then some process has broadcast t." A restored ensemble also delivers its backup. -/
  integrity : ∀ m t, (world m).host.Delivers t → t ∈ origin.history ∨ ∃ n, t ∈ (world n).host.broadcasts
  /-- "If some process delivers t before u, then any process that delivers u must also deliver t, and before u." -/
  totalOrder : ∀ m n t u, (world m).host.OnceDeliversBefore t u → (world n).host.AlwaysDeliversBefore t u
  /-- "If process m delivers t and process n delivers u, then m delivers u or n delivers t." This is weaker than
  `Safe.agreement`, which also covers the order. -/
  agreement : ∀ m n t u, (world m).host.Delivers t → (world n).host.Delivers u →
    (world m).host.Delivers u ∨ (world n).host.Delivers t
  /-- "If a primary broadcasts t before u, then a process that delivers u must also deliver t before u." -/
  localPrimaryOrder : ∀ m n t u, epochOf t = epochOf u → Precedes t u (world m).host.broadcasts →
    (world n).host.AlwaysDeliversBefore t u
  /-- "If a primary broadcasts t and a later primary broadcasts u, then a process that delivers both must deliver t
  before u." -/
  globalPrimaryOrder : ∀ n t u, epochOf t < epochOf u → (world n).host.Delivers t →
    (world n).host.AlwaysDeliversBefore t u
  /-- "If a primary broadcasts u, and some process delivers t from an earlier primary, then the primary must deliver t
  before it broadcasts u." This holds even if the other process delivers t only afterwards. -/
  primaryIntegrity : ∀ m n t, ∀ proposal ∈ (world m).host.proposals, epochOf t < epochOf proposal.entry →
    (world n).host.Delivers t → t ∈ proposal.state
  /-- Only one server broadcasts in each epoch, so it makes sense to speak of the primary of an epoch. -/
  onePrimaryPerEpoch : ∀ m n, ∀ t ∈ (world m).host.broadcasts, ∀ u ∈ (world n).host.broadcasts,
    epochOf t = epochOf u → m = n
  /-- A primary numbers its broadcasts in their order, so it never uses a zxid twice, not even after a restart. -/
  zxidsIncrease : ∀ n t u, epochOf t = epochOf u → Precedes t u (world n).host.broadcasts → zxidOf t < zxidOf u

/-- The corollary. It has the same assumptions as the theorem. -/
def HasDeliveryProperties : Prop := Always DeliveryProperties

end Ensemble
