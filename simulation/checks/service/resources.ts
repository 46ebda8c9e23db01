/** Checks that one server process enforces its limits, keeps exact counters, and schedules the work that it defers. */
import { between } from '../../../src/core/history.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { ServerConfig } from '../../../src/server/config.js'
import { isOrdered } from '../../../src/server/ordered.js'
import { sizeOf } from '../../../src/server/replies.js'
import type { ConnectionId } from '../../../src/server/event.js'
import type { Connection } from '../../../src/server/state.js'
import type { Request } from '../../../src/service/request.js'
import { watchCountOf } from '../../../src/service/set-watches.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import * as Watches from '../../../src/service/watch.js'
import { lengthOf } from '../../../src/service/watchers.js'
import { violatedInvariants } from './invariant.js'
import type { ObservedStep } from '../step.js'
import { expectAtMost, expectEqual, sumOf } from '../step.js'
import { hasPersisted, sentBy } from '../effects.js'

export class ResourceCheck {
  private readonly paused = new Set<ConnectionId>()
  /** Connections for which the server has requested a ClientReady event. */
  private readonly awaited = new Set<ConnectionId>()
  private isContinuationScheduled = false
  /** The forwarded syncs and revalidations that the current leader has not answered. */
  private unanswered = 0

  /** Checks the server's memory limits and counters after a step, and that any unfinished work is scheduled. */
  observe(step: ObservedStep): void {
    const { before, after, config, event } = step
    this.record(step)
    // The server removes the watches of closed connections and the nodes of ended sessions over several steps.
    const hasDeferredWork = !Watches.isSwept(after.watches) || (after.leadership?.closing.length ?? 0) > 0
    if (after.deferred.length > 0 && !this.isContinuationScheduled) step.report('LIMITS', 'stopped applying')
    checkApplied(step)
    this.checkForwarding(step)
    if (hasDeferredWork && !this.isContinuationScheduled) step.report('LIMITS', 'did not schedule deferred work')
    expectAtMost(step, 'bytes of committed transactions kept in memory', after.windowBytes, config.limits.windowBytes)
    expectAtMost(step, 'transactions since the last snapshot', after.snapshotSchedule.applied, config.snapCount)
    // The state is immutable, so identical objects have already been checked.
    if (after.connections === before.connections && after.watches === before.watches) return
    checkWatchTable(step)
    for (const claim of violatedInvariants(after)) step.report('ACCOUNTING', `invariant violated: ${claim}`)
    expectAtMost(step, 'bytes of pending requests', after.outstandingBytes, config.limits.outstandingBytesAtMost)
    if (event.kind === 'ClientReady' || event.kind === 'ClientRequested') checkResponseBatch(step)
    SortedMaps.forEach(after.connections, (_, connection) => this.checkQueue(step, connection))
  }

  /** Tracks from a step's event and effects which connections are paused and which continuations are outstanding. */
  private record({ event, effects, report }: ObservedStep): void {
    if (event.kind === 'Continued') this.isContinuationScheduled = false
    if (event.kind === 'ClientReady') this.awaited.delete(event.connection)
    for (const effect of effects) {
      const isRepeated =
        effect.kind === 'ClientContinue'
          ? this.awaited.has(effect.connection)
          : effect.kind === 'Continue' && this.isContinuationScheduled
      if (isRepeated) report('LIMITS', `repeats ${effect.kind} while one is outstanding`)
      if (effect.kind === 'Continue') this.isContinuationScheduled = true
      if (effect.kind === 'ClientContinue') this.awaited.add(effect.connection)
      if (effect.kind === 'ClientPause') this.paused.add(effect.connection)
      if (effect.kind === 'ClientResume') this.paused.delete(effect.connection)
    }
  }

  /** Checks that a learner forwards one request per step at most, and keeps only unanswered syncs and revalidations. */
  private checkForwarding(step: ObservedStep): void {
    const { after, before, effects, event } = step
    let requests = 0
    for (const packet of sentBy(effects)) {
      const op = packet.type === 'REQUEST' ? packet.request.request.op : undefined
      // The upgrade of a local session precedes its request.
      if (op !== undefined && op !== 'createSession') requests += 1
      if (op === 'sync' || packet.type === 'REVALIDATE') this.unanswered += 1
    }
    expectAtMost(step, 'requests forwarded in one step', requests, 1)
    if (event.kind === 'Received' && (event.packet.type === 'SYNC' || event.packet.type === 'REVALIDATED'))
      this.unanswered -= 1
    if (after.service !== before.service || after.service.kind === 'NotServing') this.unanswered = 0
    const { syncs, validations } = after.learnership
    const known =
      syncs.length +
      (validations.size === 0 ? 0 : sumOf(SortedMaps.entries(validations), ([, count]) => Math.max(1, count)))
    if (known !== this.unanswered)
      step.report('ACCOUNTING', `waits for ${known} responses of its leader, instead of ${this.unanswered}`)
  }

  /**
   * Checks back-pressure on one connection. The server must pause reading at a limit, and resume at half of it.
   * `reading` is `on`, or gives the reason for the pause: this connection's queue is `full`, or the whole server is
   * `busy`.
   */
  private checkQueue(step: ObservedStep, connection: Connection): void {
    const { id, pending, reading } = connection
    if (connection.phase !== 'open') return
    if (reading === 'busy' && !isServerLoadAbove(step, 1 / 2))
      step.report('LIMITS', `connection ${id} stays paused on an idle server`)
    const former = SortedMaps.get(step.before.connections, id)
    if (connection === former) return
    // The cost of the queued requests that this server answers without the leader.
    const localWork = localWorkOf(step, connection)
    this.checkBookkeeping(step, connection, localWork)
    if (former !== undefined) checkCredit(step, former, connection)
    // The fraction of its limits that the queue uses. It is full at 1.
    const load = queueLoadOf(step, connection, localWork)
    // The server decides whether to pause when it queues a request.
    if (former?.reading === 'on' && pending.length > former.pending.length)
      expectEqual(step, 'LIMITS', 'back-pressure', this.paused.has(id), load >= 1 || isServerLoadAbove(step, 1))
    if (former?.reading === 'full') {
      const subject = 'whether a connection stays paused (required until its load is below half of the limits)'
      expectEqual(step, 'LIMITS', subject, reading === 'full', load >= 1 / 2)
    }
  }

  /** Checks that the server's record of a connection agrees with its queue and with the effects seen so far. */
  private checkBookkeeping(step: ObservedStep, connection: Connection, localWork: number): void {
    // `paused` and `awaited` come from the effects. An awaited connection gets no more responses until its client has
    // read the last batch (ClientReady).
    const { id, reading, responses } = connection
    expectEqual(
      step,
      'ACCOUNTING',
      `connection ${id}`,
      { queuedLoad: connection.localWeight, isPaused: this.paused.has(id), awaitsClient: this.awaited.has(id) },
      { queuedLoad: localWork, isPaused: reading !== 'on', awaitsClient: responses === 'awaiting' },
    )
  }
}

/**
 * Checks a connection's credit, which is the number of bytes left in its batch of responses, against one step's
 * messages. The server may wait for the client to read only after a full batch, because each wait delays the next
 * responses.
 */
const checkCredit = (
  { config: { limits }, effects, event, report }: ObservedStep,
  former: Connection,
  connection: Connection,
): void => {
  const { credit, id, responses, restored } = connection
  const sent = effects.flatMap((effect) => (effect.kind === 'ClientSend' && effect.connection === id ? [effect] : []))
  const queued = Sequences.toArray(former.pending).map(({ xid }) => xid)
  const isQueued = ({ message }: (typeof sent)[number]): boolean =>
    message.kind === 'Reply' && queued.includes(message.xid)
  const isRead = event.kind === 'ClientReady' && event.connection === id
  const isRenewed = former.responses === 'barrier' ? responses !== 'barrier' : isRead
  const spent = (isRenewed ? limits.answerBytesPerStep : former.credit) - credit
  const least = sumOf(sent.filter(isQueued), ({ message }) => sizeOf(message))
  // A getEphemerals also pays for the nodes that it has skipped.
  const hasScanned = sent.some(({ message }) => message.kind === 'Reply' && message.body?.op === 'getEphemerals')
  const most = hasScanned ? Infinity : sumOf(sent, ({ message }) => sizeOf(message))
  if (spent < least || spent > most)
    report('ACCOUNTING', `connection ${id} pays ${spent} bytes for responses of ${least} to ${most}`)
  const isRestoring = restored > 0 || sent.some(({ restoredAt }) => restoredAt !== undefined)
  const isFull = credit <= 0 || sent.length >= limits.answersPerStep || isRestoring
  if (responses === 'awaiting' && (former.responses !== 'awaiting' || isRead) && !isFull)
    report('LIMITS', `connection ${id} waits for its client, although the batch is not full`)
  if (responses === 'flowing' && credit <= 0)
    report('LIMITS', `connection ${id} has no credit, but does not wait for its client`)
}

/** Returns whether the server's outstanding requests or bytes exceed this share of their limit. */
const isServerLoadAbove = ({ after, config }: ObservedStep, share: number): boolean =>
  after.outstandingRequests > share * config.globalOutstandingLimit ||
  after.outstandingBytes > share * config.limits.outstandingBytes

/** Returns the work for a request, counted in responses. A full batch of watches equals a full batch of responses. */
const weightOf = ({ limits }: ServerConfig, request: Request): number => {
  if ('relativeZxid' in request)
    return Math.ceil((watchCountOf(request) * limits.answersPerStep) / limits.watchesPerStep) || 1
  if (request.op === 'multiRead') return request.operations.length || 1
  return isOrdered(request) ? 0 : 1
}

/** Returns the weight of the connection's queued requests that this server answers without the leader. */
const localWorkOf = ({ config }: ObservedStep, { pending }: Connection): number =>
  sumOf(Sequences.toArray(pending), ({ request }) => weightOf(config, request))

/** Returns the highest share of a limit that the connection's queue uses. The queue is full at 1. */
const queueLoadOf = ({ config: { limits } }: ObservedStep, connection: Connection, localWork: number): number =>
  Math.max(
    connection.pending.length / limits.pendingRequests,
    connection.pendingBytes / limits.pendingBytes,
    localWork / limits.answersPerStep,
  )

/**
 * Checks that the server's watch totals equal the sums over its connections, and stay within the memory limits. The
 * index by path must agree too. Once it is swept, at most half of its entries may be stale.
 */
const checkWatchTable = (step: ObservedStep): void => {
  const { watches, connections } = step.after
  const { limits } = step.config
  if (watches === step.before.watches && connections.size === step.before.connections.size) return
  const usages = SortedMaps.keys(connections).map((id) => Watches.usageOf(watches, id))
  expectEqual(
    step,
    'ACCOUNTING',
    'totals of all watches',
    { size: watches.size, pathLength: watches.pathLength },
    { size: sumOf(usages, ({ size }) => size), pathLength: sumOf(usages, ({ pathLength }) => pathLength) },
  )
  expectEqual(
    step,
    'ACCOUNTING',
    'connections with watches',
    watches.byConnection.size,
    usages.filter(({ size }) => size > 0).length,
  )
  expectAtMost(step, 'bytes of all watches', Watches.costOf(watches), limits.watchBytes)
  const registered = sumOf(Watches.KINDS, (kind) =>
    sumOf(SortedMaps.keys(watches[kind]), (path) => Watches.connectionsOf(watches, kind, path).length),
  )
  expectEqual(step, 'ACCOUNTING', 'watches indexed by path', registered, watches.size)
  const entries = sumOf(Watches.KINDS, (kind) => sumOf(SortedMaps.entries(watches[kind]), ([, each]) => lengthOf(each)))
  if (Watches.isSwept(watches)) expectAtMost(step, 'entries in the index by path', entries, 2 * watches.size)
}

/** Checks one batch of responses. Only the last response may take the batch over its byte limit. */
const checkResponseBatch = (step: ObservedStep): void => {
  const { answersPerStep, answerBytesPerStep, watchesPerStep } = step.config.limits
  const replies = step.effects.flatMap((effect) =>
    effect.kind === 'ClientSend' && effect.message.kind === 'Reply' ? [effect.message] : [],
  )
  expectAtMost(step, 'responses sent in one step', replies.length, answersPerStep)
  expectAtMost(step, 'response bytes sent in one step', sumOf(replies.slice(0, -1), sizeOf), answerBytesPerStep)
  if (step.event.kind === 'ClientRequested')
    expectAtMost(
      step,
      'watches restored in one step',
      step.after.watches.size - step.before.watches.size,
      watchesPerStep,
    )
}

/** Checks the number of transactions that one step applies. Each costs at least one unit of credit. */
const checkApplied = (step: ObservedStep): void => {
  const { before, after, config, effects } = step
  if (hasPersisted(effects, 'Snapshot')) return
  const { length } = between(before.peer.history, before.lastProcessed, after.lastProcessed)
  expectAtMost(step, 'transactions applied in one step', length, config.limits.applyCredit)
}
