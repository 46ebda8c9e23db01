/**
 * The refinement mapping: the abstract actions (spec/zab.ts) for each fact that can be observed about a server.
 * protocol-mapping.ts has the actions of spec/protocol for the same facts. Both tables are part of the trusted base.
 *
 * Checkers differ only in how they obtain the observations. The simulator's checker and the explorer read them from the
 * core's state and writes (observe.ts, disk.ts). The oracle infers them from messages.
 * Elections, timers and pings produce no observation, so they are stuttering steps.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import * as Symbols from '../../spec/symbols.js'
import type { AbstractSystem } from './abstract-system.js'
import type { Actor } from './actor.js'
import { actorOf } from './actor.js'
import type { SentClaim } from './messages.js'
import { checkClaim } from './messages.js'

/** The details of each kind of observation. `among` lists the servers that a leader counted toward its quorum. */
interface Details {
  /** The server offers a new epoch, so it must have promised that epoch to itself. */
  readonly Offered: { readonly epoch: Epoch }
  /** acceptedEpoch is durable. */
  readonly Promised: { readonly epoch: Epoch; readonly leader: ServerId }
  /** The leader has completed discovery. */
  readonly Discovered: { readonly epoch: Epoch; readonly among: readonly ServerId[] }
  /** The learner sends ACKEPOCH with its last zxid, after a new or a repeated promise. */
  readonly Joined: { readonly epoch: Epoch; readonly leader: ServerId; readonly zxid: Zxid }
  /** The log now ends at `zxid`. It need not be durable yet. The oracle also uses this for the next two cases. */
  readonly Logged: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** The log on disk is truncated after `zxid`. */
  readonly Truncated: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** A snapshot and the entries up to `zxid` have replaced the history on disk. */
  readonly Replaced: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** The log is durable up to `zxid`. */
  readonly Flushed: { readonly zxid: Zxid }
  /** currentEpoch is durable. */
  readonly Adopted: { readonly epoch: Epoch }
  readonly Established: { readonly epoch: Epoch; readonly among: readonly ServerId[] }
  readonly Proposed: { readonly epoch: Epoch; readonly entry: Entry<unknown> }
  /** The server sends the ACK of a proposal, or the leader counts its own durable log. */
  readonly Acknowledged: { readonly zxid: Zxid }
  readonly Committed: { readonly zxid: Zxid; readonly among: readonly ServerId[] }
  /**
   * The state machine is now at `zxid`. `entries` lists the newly applied zxids that are still in memory. Only with a
   * snapshot may the state be older than before.
   */
  readonly Delivered: { readonly zxid: Zxid; readonly entries: readonly Zxid[]; readonly hasSnapshot: boolean }
  /** The server keeps its log up to `zxid`, and its state machine up to `applied`. */
  readonly Crashed: { readonly zxid: Zxid; readonly applied: Zxid }
  /** After a crash, the state machine restarts from the server's own snapshot at `zxid`. */
  readonly Restored: { readonly zxid: Zxid }
  readonly SteppedDown: unknown
  readonly Sent: { readonly to: ServerId; readonly claim: SentClaim }
  /** `log` lists the zxid of the snapshot, followed by the zxids of the entries. */
  readonly HasLog: { readonly log: readonly Zxid[] }
  readonly HasEntries: { readonly entries: readonly Entry<unknown>[] }
  readonly HasEpochs: { readonly acceptedEpoch: Epoch; readonly currentEpoch: Epoch }
}

/** A fact about one server. Observations are plain data, so the explorer can apply them to many abstract states. */
export type Observation<Kind extends keyof Details = keyof Details> = {
  [K in Kind]: { readonly kind: K } & Details[K]
}[Kind]

/** The actions and comparisons for each kind of observation. */
export type Mapping = { readonly [Kind in keyof Details]: (actor: Actor, observation: Observation<Kind>) => void }

/** Commits `zxid` as part of the observed step. A violation names the step's last zxid, which the ACKs belong to. */
export const commit = (actor: Actor, zxid: Zxid, { zxid: last, among }: Observation<'Committed'>): void => {
  const parameters = { zxid: actor.reader.transactionOf(zxid) }
  const required = actor.system.configurations.toCommit(zxid)
  actor.performWithQuorum('commit', `commits ${Zxids.show(last)} with ACKs`, parameters, among, required)
}

/** Performs the actions for an observation, or reports a violation if the state of the system forbids it. */
export const applyObservation = <Kind extends keyof Details>(
  system: AbstractSystem,
  server: ServerId,
  observation: Observation<Kind>,
  mapping: Mapping = abstractMapping,
): void => {
  if (!system.isOver()) mapping[observation.kind](actorOf(system, server), observation)
}

export const abstractMapping: Mapping = {
  Offered: ({ perform, node, reader }, { epoch }) =>
    perform('promise', `offers epoch ${epoch}`, { server: node, leader: node, epoch: reader.epochOf(epoch) }),

  // Writing the same acceptedEpoch again is not a new promise.
  Promised: ({ perform, node, reader, system }, { epoch, leader }) => {
    if (reader.rowOf(Symbols.promised, node).at(-1) === system.universe.epochOf(epoch)) return
    const parameters = { server: node, leader: reader.nodeOf(leader), epoch: reader.epochOf(epoch) }
    perform('promise', `persists acceptedEpoch ${epoch} for leader ${leader}`, parameters)
  },

  // The leader itself is the source of the initial history.
  Discovered: ({ performWithQuorum, server, node, reader, system }, { epoch, among }) => {
    const id = reader.epochOf(epoch)
    const parameters = { ...reader.reportOf(node, id), leader: node, source: node, epoch: id }
    const required = system.configurations.toStart(server, node, id)
    performWithQuorum('startEpoch', `starts epoch ${epoch} with promises`, parameters, among, required)
  },

  Logged: ({ perform, node, reader }, { epoch, zxid }) =>
    perform('synchronize', `synchronizes its log up to ${Zxids.show(zxid)} in epoch ${epoch}`, {
      server: node,
      epoch: reader.epochOf(epoch),
      point: reader.transactionOf(zxid),
      former: reader.lineageOf(node),
    }),

  Truncated: (actor, { epoch, zxid }) => abstractMapping.Logged(actor, { kind: 'Logged', epoch, zxid }),

  Replaced: (actor, { epoch, zxid }) => abstractMapping.Logged(actor, { kind: 'Logged', epoch, zxid }),

  Flushed: ({ perform, node, reader }, { zxid }) => {
    const point = reader.transactionOf(zxid)
    if (!reader.holds(Symbols.durable, node, point)) perform('flush', 'has synced its log', { server: node, point })
  },

  // An empty DIFF synchronizes the log without any write.
  Adopted: (actor, { epoch }) => {
    const { perform, node, reader } = actor
    const id = reader.epochOf(epoch)
    if (reader.lineageOf(node) !== id)
      abstractMapping.Logged(actor, { kind: 'Logged', epoch, zxid: reader.lastZxidOf(Symbols.log, node) })
    perform('adopt', `persists currentEpoch ${epoch}`, { server: node, epoch: id })
  },

  Established: ({ performWithQuorum, reader, system }, { epoch, among }) => {
    const id = reader.epochOf(epoch)
    const required = system.configurations.toEstablish(id)
    performWithQuorum('establish', `establishes epoch ${epoch} with ACKs`, { epoch: id }, among, required)
  },

  Proposed: ({ perform, server, reader, system }, { epoch, entry: { zxid, transaction, configuration } }) => {
    const id = system.universe.transactionOf(zxid) ?? system.universe.propose(zxid)
    system.contents[id] = transaction
    if (configuration !== undefined) system.configurations.proposed(server, zxid, configuration.quorums)
    perform('propose', `proposes ${Zxids.show(zxid)}`, { epoch: reader.epochOf(epoch), zxid: id })
  },

  Acknowledged: ({ perform, node, reader }, { zxid }) =>
    perform('acknowledge', `acknowledges ${Zxids.show(zxid)}`, { server: node, zxid: reader.transactionOf(zxid) }),

  Committed: (actor, observation) => commit(actor, observation.zxid, observation),

  // The state machine has reached `zxid`, by applying `entries` or by installing a snapshot. Moving forward maps to one
  // `deliver` action per transaction. Only a snapshot may move it back, which has the same effect as a crash.
  Delivered: (actor, { zxid, entries, hasSnapshot }) => {
    const { violated, node, reader, system } = actor
    const former = reader.lastZxidOf(Symbols.delivered, node)
    if (Zxids.isBefore(zxid, former)) {
      const rollback = `has delivered up to ${Zxids.show(former)} but rolls back to ${Zxids.show(zxid)}`
      if (!hasSnapshot) return violated('deliver', rollback, ['BCAST-9', 'SYNC-9'])
      return abstractMapping.Crashed(actor, {
        kind: 'Crashed',
        zxid: reader.lastZxidOf(Symbols.log, node),
        applied: zxid,
      })
    }
    // `entries` may omit transactions that are no longer in memory. Take those from the epoch history up to the first
    // entry, and then deliver every transaction in (former, zxid].
    const firstInMemory = entries[0] ?? zxid
    const fresh = [...new Set(reader.transactionsOf([firstInMemory, ...entries]))]
      .map(system.universe.zxidOf)
      .filter((each) => Zxids.isAfter(each, former) && !Zxids.isAfter(each, zxid))
    for (const each of fresh.sort(Zxids.compare))
      actor.perform('deliver', `delivers ${Zxids.show(each)}`, { server: node, zxid: reader.transactionOf(each) })
  },

  Crashed: ({ perform, node, reader }, { zxid, applied }) =>
    perform('crash', `restarts with its log up to ${Zxids.show(zxid)} and its state at ${Zxids.show(applied)}`, {
      server: node,
      point: reader.transactionOf(zxid),
      snapshot: reader.transactionOf(applied),
    }),

  Restored: (actor, { zxid }) =>
    abstractMapping.Delivered(actor, { kind: 'Delivered', zxid, entries: [], hasSnapshot: true }),

  // The remaining observations perform no action. They only compare the server with the abstract state.

  Joined: () => undefined,

  SteppedDown: () => undefined,

  Sent: ({ system, server }, { to, claim }) => checkClaim(system, server, to, claim),

  HasLog: ({ violated, node, reader, system }, { log }) => {
    const [concrete, abstract] = [reader.transactionsOf(log), new Set(reader.rowOf(Symbols.log, node))]
    if (concrete.length === abstract.size && concrete.every((id) => abstract.has(id))) return
    const show = (ids: Iterable<number>): string => [...ids].map(system.universe.zxidOf).map(Zxids.show).join(' ')
    const what = `has the log [${show(concrete)}], but the abstract log is [${show(abstract)}]`
    violated('log', what, ['SYNC-4', 'BCAST-2'])
  },

  HasEntries: ({ violated, reader, system }, { entries }) => {
    for (const { zxid, transaction } of entries)
      if (!system.isSame(system.contents[reader.transactionOf(zxid)], transaction))
        violated('H2', `logs a transaction at ${Zxids.show(zxid)} that differs from the proposal`, ['BCAST-1'])
  },

  HasEpochs: ({ violated, node, reader }, { acceptedEpoch, currentEpoch }) => {
    const [promised, adopted] = [reader.lastEpochOf(Symbols.promised, node), reader.lastEpochOf(Symbols.adopted, node)]
    // Compare indices, because all epochs from before the run share index 0.
    const isSame = (one: Epoch, other: Epoch): boolean => reader.epochOf(one) === reader.epochOf(other)
    if (isSame(promised, acceptedEpoch) && isSame(adopted, currentEpoch)) return
    const found = `has acceptedEpoch ${acceptedEpoch} and currentEpoch ${currentEpoch}`
    violated('epochs', `${found}, but it has promised ${promised} and adopted ${adopted}`, ['RECV-10'])
  },
}
