import Source.Core
import OneServer.Monitor
/-!
# The rules that one server can break alone

The monitor `m` of Monitor.lean follows a run. `m.durable` is the disk after the durable writes, and `m.written`
includes those in `m.pending` too. A disk `isSyncing` from a promise until the next CurrentEpoch write.

Three rules assume `m.isPlausible`: the recovered log was sorted, and no zxid exceeded the promised epoch (EDGE-2).
The other rules hold even if messages are forged. Functions.lean has the statements about single functions.
-/

namespace Source
open Core

/-- The rules for each effect. `m` has seen all earlier events and effects. -/
structure EffectRules (m : Monitor) (effect : V) : Prop where
  /-- The tokens number the writes from 1. -/
  consecutiveTokens : effect.kind = "Persist" → effect.token = m.synced + m.pending.length + 1
  /-- DISC-4: acceptedEpoch never decreases. -/
  promiseNeverDecreases : effect.writes "AcceptedEpoch" → m.written.acceptedEpoch ≤ effect.durable.epoch
  /-- RECV-1: the leader offers an epoch only after its own promise of that epoch is durable. -/
  promiseBeforeLeaderInfo : effect.sends "LEADERINFO" → m.hasPromised effect.message.epoch
  /-- RECV-2: a learner sends ACKEPOCH only if no write is pending, and it has adopted no epoch since its promise. -/
  promiseBeforeAckEpoch : effect.sends "ACKEPOCH" → m.pending = [] ∧ m.durable.isSyncing
  /-- DISC-4: an ACKEPOCH that counts is the first one after a write that strictly increased acceptedEpoch. -/
  promiseCountsOnce : effect.sends "ACKEPOCH" → effect.message.currentEpoch ≠ Zxid.REPEATED_PROMISE → m.isPromiseNew
  /-- DISC-4, ELEC-10: ACKEPOCH reports the durable currentEpoch and last zxid, or withholds them with a marker. -/
  ackEpochIsTruthful : effect.sends "ACKEPOCH" →
    effect.message.currentEpoch ∈ [m.durable.currentEpoch, Zxid.REPEATED_PROMISE, Zxid.NO_EPOCH] ∧
    (Same effect.message.lastZxid m.durable.lastZxid ∨ effect.message.lastZxid = Zxid.UNTRUSTED)
  /-- RECV-3: a server adopts only the promised epoch. No earlier write is then pending, except for a truncation. -/
  historyBeforeEpoch : effect.writes "CurrentEpoch" →
    m.hasPromised effect.durable.epoch ∧ ∀ write ∈ m.pending, write.kind = "Truncate"
  /-- SYNC-2, ZOOKEEPER-4643: by then, a learner has written its history up to the commit point of its sync batch. -/
  batchBeforeEpoch : effect.writes "CurrentEpoch" → m.commitPoint ≠ .undefined → m.commitPoint ≼ m.written.lastZxid
  /-- SYNC-2, ZOOKEEPER-4643: no truncation or snapshot follows the CurrentEpoch write. -/
  noSyncAfterEpoch : effect.writes "Truncate" ∨ effect.writes "Snapshot" → m.written.isSyncing
  /-- BCAST-2, ZOOKEEPER-4643: after that write, a server logs only proposals of the promised and adopted epoch. -/
  proposalInPromisedEpoch : effect.writes "Append" → ¬m.written.isSyncing →
    ∀ entry ∈ effect.durable.entries.list, m.hasAdopted entry.zxid.epoch
  /-- RECV-5: the leader sends NEWLEADER only after it has adopted that epoch. -/
  epochBeforeNewLeader : effect.sends "NEWLEADER" → m.hasAdopted effect.message.epoch
  /-- RECV-4: a learner acknowledges NEWLEADER or a proposal only after it has adopted the epoch of that zxid. -/
  epochBeforeAck : effect.sends "ACK" → m.hasAdopted effect.message.zxid.epoch
  /-- RECV-6: a learner acknowledges a proposal only after it is durable. Counter 0 stands for NEWLEADER. -/
  entryBeforeAck : effect.sends "ACK" → effect.message.zxid.counter ≠ 0 → effect.message.zxid ≼ m.durable.lastZxid
  /-- BCAST-6: each delivered zxid exceeds the previous one, or that of a snapshot installed since. This rule excludes
  neither a skipped entry nor a delivery before COMMIT. -/
  deliveryInOrder : m.isPlausible → effect.kind = "Deliver" → m.delivered ≺ effect.entry.zxid
  /-- SYNC-9: a server never truncates a delivered entry. -/
  deliveredIsKept : m.isPlausible → effect.writes "Truncate" → m.delivered ≼ effect.durable.zxid

/-- The rules for the state after a step. -/
structure StateRules (m : Monitor) (peer : V) : Prop where
  /-- A server writes every change of its epochs and of its last zxid. -/
  changesAreWritten : peer.acceptedEpoch = m.written.acceptedEpoch ∧ peer.currentEpoch = m.written.currentEpoch ∧
    Same (History.lastZxid peer.history) m.written.lastZxid
  /-- BCAST-4: an established leader counts itself only for its durable entries. -/
  ownAckIsDurable : m.isPlausible → peer.role.kind = "Leading" → peer.role.phase.kind = "Broadcasting" →
    peer.role.ownAck ≼ m.durable.lastZxid

/-- Each of these effects obeys the rules. -/
def Monitor.Allows (m : Monitor) : List V → Prop
  | [] => True
  | effect :: later => EffectRules m effect ∧ (m.onEffect effect).Allows later

/-- The step from the state `peer` on this event obeys all rules. -/
def Obeys (config peer : V) (m : Monitor) (event : V) : Prop :=
  let step := Peer.step config peer event
  (m.onEvent event).Allows step.effects ∧ StateRules (m.onStep event step) step.state

/-- Any event may follow the start, except another start. The types of TypeScript guarantee that zxids are present. -/
def CanFollow (event : V) : Prop := event.kind ≠ "Started" ∧ .undefined ∉ event.message.newZxids

/-- `Reachable config start first peer m`: some run leads to the state `peer`, and from the monitor `first` to `m`. -/
inductive Reachable (config start : V) (first : Monitor) : V → Monitor → Prop
  /-- A run begins with the event `start`. -/
  | start {step} : step = Peer.step config (Peer.initial config) start →
    Reachable config start first step.state (first.onStep start step)
  /-- The server handles an event. -/
  | step {peer m step} event : Reachable config start first peer m → CanFollow event →
    step = Peer.step config peer event → Reachable config start first step.state (m.onStep event step)
  /-- Between two steps, the caller may evict entries from memory, any number of times. -/
  | trim {peer m} weigh maxWeight : Reachable config start first peer m →
    Reachable config start first (Peer.trimWindow peer weigh maxWeight) m
  /-- It may also replace `peer.configuration` with any value. -/
  | configure {peer m} configuration : Reachable config start first peer m →
    Reachable config start first (peer.set "configuration" configuration) m

/-- Assumed of the settings and of the first event. `start.durable` is the recovered state. -/
structure StartHypotheses (config start : V) (applied unapplied : List V) : Prop where
  started : start.kind = "Started"
  /-- The recovered log has the entries `applied`, which count as delivered, and then `unapplied`. -/
  log : start.durable.entries = Sequence.fromArray (applied ++ unapplied) ∧ start.durable.delivered = applied.length
  /-- The types of TypeScript guarantee that each entry has a zxid. -/
  typed : ∀ entry ∈ applied ++ unapplied, entry.zxid ≠ .undefined
  /-- RECV-10: the server refuses to start otherwise. -/
  epochs : start.durable.currentEpoch ≤ start.durable.acceptedEpoch
  window : 0 ≤ config.limits.committedWindow
  /-- The binary search in a sync batch computes with 32 bits. -/
  inbox : config.limits.learnerInbox < 2 ^ 31

/-- The first step of a server obeys the rules, and so does every later step, whatever the order of the events. -/
def OneServerRules : Prop := ∀ config start applied unapplied, StartHypotheses config start applied unapplied →
  let first := Monitor.start start.durable applied unapplied
  Obeys config (Peer.initial config) first start ∧
  ∀ peer m event, Reachable config start first peer m → CanFollow event → Obeys config peer m event

end Source
