/** Patches of the server's `step`, for bugs outside the core. catalogue.ts names those of the museum. */
import type { Program } from '../world/machines/node.js'
import * as Histories from '../../src/core/history.js'
import { isVoter } from '../../src/core/quorum.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { checkedStep } from '../../src/server/peers/claims.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ServerEvent } from '../../src/server/event.js'
import * as server from '../../src/server/server.js'
import type { Server } from '../../src/server/server.js'
import * as Databases from '../../src/service/database.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Transaction } from '../../src/service/transaction.js'
import {
  rewriteConfig,
  rewriteEffects,
  rewriteEvents,
  rewriteSteps,
  rewriteStepsWithState,
  withPremises,
} from './fault.js'

/** Violates SESS-6 by dropping all watch events. */
export const dropsWatchEvents = rewriteEffects((effect) =>
  effect.kind === 'ClientSend' && effect.message.kind === 'WatchNotification' ? [] : [effect],
)

/** Violates RECV-10 by resetting both epochs to 0 on recovery. */
export const forgetsEpochs = rewriteEvents((event) =>
  event.kind === 'Started' ? { ...event, durable: { ...event.durable, acceptedEpoch: 0, currentEpoch: 0 } } : event,
)

/** Violates SESS-7.1 and SESS-7.3. Only the lease uses the longer syncLimit, and the core keeps its timeouts. */
export const extendsLease = rewriteConfig(({ core, stepCore = checkedStep, ...config }) => ({
  ...config,
  core: { ...core, timing: { ...core.timing, syncLimit: core.timing.syncLimit + 1 } },
  stepCore: (_, peer, event) => stepCore(core, peer, event),
}))

/** Violates SESS-7.2, so a leader without a quorum keeps renewing the leases of its learners. */
export const grantsWithoutAge = rewriteEffects((effect) =>
  effect.kind === 'Send' && effect.packet.type === 'PING' && effect.packet.grant !== undefined
    ? [{ ...effect, packet: { ...effect.packet, grant: { ...effect.packet.grant, quorumAgeMs: 0 } } }]
    : [effect],
)

/** Violates ELEC-10.5: the commit of a proposal that was already outstanding lets a voter pass the fence. */
export const fencesAtCommit = rewriteSteps((_before, _event, step) => {
  const { peer } = step.server
  if (peer.role.kind !== 'Leading') return step
  const stage = { kind: 'Fenced', fence: Histories.committedZxid(peer.history) } as const
  const learners = peer.role.learners.map((each) =>
    each.stage.kind === 'Fenced' && each.stage.fence !== undefined ? { ...each, stage } : each,
  )
  return { ...step, server: { ...step.server, peer: { ...peer, role: { ...peer.role, learners } } } }
})

/**
 * Violates ELEC-16.5. An outdated server takes each voter that shows it a higher floor for outdated too, so that it finds no
 * quorum to wait for. The others count its vote.
 */
export const votesWhileOutdated: Program = {
  initial: server.initial,
  step: (config, before, event, now) => {
    if (event.kind !== 'Notified' || event.disk === undefined) return server.step(config, before, event, now)
    const isOutdated = Zxids.isAfter(event.disk.floor, Histories.lastZxid(before.peer.history))
    return server.step(config, before, { ...event, disk: { ...event.disk, isOutdated } }, now)
  },
}

/** Violates ELEC-16.2: the floor is the transaction after the reported one, so a healthy server seems outdated. */
export const raisesFloors = rewriteEvents((event) =>
  event.kind === 'Notified' && event.disk?.recorded !== undefined
    ? { ...event, disk: { ...event.disk, recorded: Zxids.next(event.disk.recorded) } }
    : event,
)

/** Violates ELEC-16.2: a voter forgets the floors of the others when it restarts. */
export const storesNoFloors = rewriteEffects((effect) => [
  effect.kind === 'RecordCommitted' ? { ...effect, floors: new Map() } : effect,
])

/** Violates RECFG-10: an empty observer skips the fence, although a later leader may have made it a voter. */
export const fencesOnlyVoters = rewriteConfig((config, event) => {
  const { core } = config
  if (event.kind !== 'Received' || isVoter(core.ensemble.quorums, event.from)) return config
  return { ...config, core: { ...core, rules: withPremises({ 'ELEC-10.fenced': () => false }, core.rules) } }
})

const isFromLeader = (event: ServerEvent, type: 'NEWLEADER' | 'UPTODATE'): boolean =>
  event.kind === 'Received' && event.side === 'leader' && event.packet.type === type

/**
 * ZOOKEEPER-1367. Transactions from a sync batch update the data tree but not the session table. The wrapper
 * stores the last zxid before the batch. Sessions are tracked correctly up to that zxid.
 */
export const sessionsNotTracked = rewriteStepsWithState<Zxid | undefined>(
  undefined,
  (before, event, step, trackedUpTo) => {
    const { role, history } = before.peer
    const isLearning = role.kind === 'Following' || role.kind === 'Observing'
    if (isLearning && isFromLeader(event, 'NEWLEADER') && role.phase.kind === 'Receiving')
      // On NEWLEADER, remember the zxid at which the sync batch starts.
      return [step, role.phase.batch.snapshot ?? Histories.lastZxid(history)]
    if (trackedUpTo === undefined || !isFromLeader(event, 'UPTODATE')) return [step, trackedUpTo]
    // On UPTODATE, rebuild the session table from only the transactions before the batch.
    const sessions = Histories.between(history, Histories.committedZxid(history), trackedUpTo).reduce(
      (table, { transaction: { sessionId, record } }) =>
        record.type === 'createSession'
          ? SortedMaps.set(table, sessionId, record.timeoutMs)
          : record.type === 'closeSession'
            ? SortedMaps.remove(table, sessionId)
            : table,
      before.database.sessions,
    )
    const { server } = step
    return [{ ...step, server: { ...server, database: { ...server.database, sessions } } }, undefined]
  },
)

/**
 * ZOOKEEPER-3104. NEWLEADER overtook the snapshot, so a learner could adopt the epoch with an incomplete
 * snapshot on disk. Here, the learner first persists an empty snapshot and saves the complete one on UPTODATE.
 */
export const snapshotIncomplete = rewriteSteps((before, event, step) => {
  const partial = step.effects.map(
    (effect): ServerEffect =>
      effect.kind === 'Persist' && effect.durable.kind === 'Snapshot'
        ? { ...effect, snapshot: Databases.withLastProcessed(Databases.empty, effect.durable.zxid) }
        : effect,
  )
  return { ...step, effects: isSnapComplete(before, event) ? [saveFullSnapshot(before), ...partial] : partial }
})

/** Returns whether the event ends a SNAP synchronization. The learner holds `snapshot` until it starts serving. */
const isSnapComplete = ({ snapshot }: Server, event: ServerEvent): boolean =>
  snapshot !== undefined && isFromLeader(event, 'UPTODATE')

/** Returns the effect that writes the server's current database to disk as a snapshot. */
const saveFullSnapshot = ({ database }: Server): ServerEffect => ({
  kind: 'SaveSnapshot',
  zxid: database.lastProcessed,
  database,
})

type History = Histories.History<Transaction>

/** A change to the history, applied once the server has delivered a transaction after `end`. */
interface Corruption {
  readonly end: Zxid
  readonly apply: (history: History) => History
}

/**
 * Returns a program that corrupts the history after a synchronization. At NEWLEADER, `corruptionOf` compares the
 * histories before and after the step, and may return a corruption. That corruption stays `pending` until the server
 * commits a transaction after its `end`, so that the server's last zxid stays correct.
 */
const corruptAfterSync = (corruptionOf: (before: History, after: History) => Corruption | undefined): Program =>
  rewriteStepsWithState<Corruption | undefined>(undefined, (before, event, step, pending) => {
    const { peer } = step.server
    if (event.kind === 'Received' && event.packet.type === 'NEWLEADER')
      // Each result pairs the step with the corruption that is still to be applied.
      return [step, corruptionOf(before.peer.history, peer.history) ?? pending]
    if (pending === undefined || !Zxids.isAfter(Histories.committedZxid(peer.history), pending.end))
      return [step, pending]
    return [{ ...step, server: { ...step.server, peer: { ...peer, history: pending.apply(peer.history) } } }, undefined]
  })

/**
 * ZOOKEEPER-2846. After SNAP, the server keeps its old entries, including an uncommitted tail. A gap separates
 * them from the entries that follow the snapshot.
 */
export const logKeptAfterSnapshot = corruptAfterSync((old, { base }) =>
  // An unchanged `base` (snapshot zxid) means that this synchronization was not a SNAP.
  Zxids.equals(base, old.base)
    ? undefined
    : {
        end: base,
        apply: (history) => ({
          base: old.base,
          entries: Sequences.appendAll(Sequences.toArray(history.entries))(old.entries),
          delivered: old.entries.length + history.delivered,
        }),
      },
)

/** ZOOKEEPER-4925. The server applies the transactions of a DIFF, but omits them from its committed window. */
export const diffOmittedFromWindow = corruptAfterSync((before, after) => {
  const [start, end] = [Histories.lastZxid(before), Histories.lastZxid(after)]
  // A changed `base` means SNAP, and an unchanged last zxid means an empty DIFF. The bug affects neither.
  if (!Zxids.equals(before.base, after.base) || Zxids.equals(start, end)) return undefined
  /** Removes the entries that the DIFF added, which are those in the range (`start`, `end`]. */
  const omitDiff = ({ base, entries, delivered }: History): History => {
    const kept = Sequences.toArray(entries).filter(
      ({ zxid }) => !Zxids.isAfter(zxid, start) || Zxids.isAfter(zxid, end),
    )
    return { base, entries: Sequences.fromArray(kept), delivered: delivered - (entries.length - kept.length) }
  }
  return { end, apply: omitDiff }
})
