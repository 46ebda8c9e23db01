import Source.Notation
/-!
# The monitor of one process

The monitor sees the events and the effects of `step`, and infers what the disk holds. From the state, it reads only the
commit point of a sync batch. It is part of the statement `OneServerRules`, so this file is trusted.
-/

fields% durable lastZxid limits message
fields% acceptedEpoch committedWindow currentEpoch delivered learnerInbox token via V.int

abbrev V.writes (effect : V) (kind : String) : Prop := effect.kind = "Persist" ∧ effect.durable.kind = kind
abbrev V.sends (effect : V) (type : String) : Prop := effect.message.type = type

/-- The zxids that the message can add to a learner's history. -/
def V.newZxids (message : V) : List V :=
  if message.type ∈ ["PROPOSAL", "INFORM", "INFORMANDACTIVATE"] then [message.entry.zxid]
  else if message.type = "SNAP" then [message.zxid] else []

namespace Source

/-- The zxid of the last entry, or `start` if there are no entries. -/
def endOf (start : V) (entries : List V) : V := entries.foldl (fun _ entry => entry.zxid) start

structure Disk where
  (acceptedEpoch currentEpoch : Int)
  lastZxid : V
  /-- True from an AcceptedEpoch write until the next CurrentEpoch write. -/
  isSyncing : Bool := false

def Disk.write (disk : Disk) (write : V) : Disk :=
  if write.kind = "AcceptedEpoch" then { disk with acceptedEpoch := write.epoch, isSyncing := true }
  else if write.kind = "CurrentEpoch" then { disk with currentEpoch := write.epoch, isSyncing := false }
  else if write.kind = "Append" then { disk with lastZxid := endOf disk.lastZxid write.entries.list }
  else if write.kind ∈ ["Truncate", "Snapshot"] then { disk with lastZxid := endOf write.zxid write.entries.list }
  else disk

structure Monitor where
  /-- The disk after the writes that the caller has reported as durable. -/
  durable : Disk
  /-- The number of those writes. -/
  synced : Nat := 0
  /-- The later writes, oldest first. -/
  pending : List V := []
  /-- The zxid of the last delivered entry or installed snapshot. -/
  delivered : V
  /-- The recovered log was sorted, and no recovered or received zxid had an epoch above the promised one. -/
  isPlausible : Prop
  /-- The latest AcceptedEpoch write strictly increased the epoch, and no ACKEPOCH has followed it. -/
  isPromiseNew : Prop := False
  /-- The commit point of the sync batch since that write, if any. The learner sets it to the zxid at which the batch
  starts, and then to that of each COMMIT before NEWLEADER. -/
  commitPoint : V := .undefined

/-- The disk after all writes, including the pending ones. -/
def Monitor.written (m : Monitor) : Disk := m.pending.foldl Disk.write m.durable

/-- The latest promise is for this epoch, and it is durable. -/
def Monitor.hasPromised (m : Monitor) (epoch : Int) : Prop :=
  m.durable.acceptedEpoch = epoch ∧ m.written.acceptedEpoch = epoch

/-- In addition, a CurrentEpoch write of this epoch has followed the promise, and it is durable too. -/
def Monitor.hasAdopted (m : Monitor) (epoch : Int) : Prop :=
  m.hasPromised epoch ∧ m.durable.currentEpoch = epoch ∧ ¬m.durable.isSyncing ∧ ¬m.written.isSyncing

/-- The monitor for the recovered state `disk`, whose log has the entries `applied` and then `unapplied`. -/
def Monitor.start (disk : V) (applied unapplied : List V) : Monitor :=
  let log := applied ++ unapplied
  let last := endOf disk.base log
  { durable := { acceptedEpoch := disk.acceptedEpoch, currentEpoch := disk.currentEpoch, lastZxid := last }
    delivered := endOf disk.base applied
    isPlausible := Ascending log ∧ (∀ entry ∈ log, disk.base ≺ entry.zxid) ∧ last.epoch ≤ disk.acceptedEpoch }

def Monitor.onEvent (m : Monitor) (event : V) : Monitor :=
  if event.kind = "Persisted" then
    let done := m.pending.take (event.token - m.synced).toNat
    { m with durable := done.foldl Disk.write m.durable, synced := m.synced + done.length,
             pending := m.pending.drop done.length }
  else { m with isPlausible := m.isPlausible ∧ ∀ zxid ∈ event.message.newZxids, zxid.epoch ≤ m.written.acceptedEpoch }

def Monitor.onEffect (m : Monitor) (effect : V) : Monitor :=
  if effect.writes "AcceptedEpoch" then
    { m with pending := m.pending ++ [effect.durable], commitPoint := .undefined,
             isPromiseNew := m.written.acceptedEpoch < effect.durable.epoch }
  else if effect.kind = "Persist" then { m with pending := m.pending ++ [effect.durable] }
  else if effect.kind = "Deliver" then { m with delivered := effect.entry.zxid }
  else if effect.kind = "InstallSnapshot" then { m with delivered := effect.zxid }
  else if effect.sends "ACKEPOCH" then { m with isPromiseNew := False }
  else m

/-- A learner is in the phase Receiving from DIFF, TRUNC or SNAP until NEWLEADER. -/
def Monitor.onState (m : Monitor) (peer : V) : Monitor :=
  if peer.role.phase.kind = "Receiving" then { m with commitPoint := peer.role.phase.batch.committedZxid } else m

/-- The monitor sees the event, then each effect, and then the next state. -/
def Monitor.onStep (m : Monitor) (event step : V) : Monitor :=
  (step.effects.foldl Monitor.onEffect (m.onEvent event)).onState step.state

end Source
