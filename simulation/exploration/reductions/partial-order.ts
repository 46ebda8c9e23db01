/**
 * Partial-order reduction. A step is *invisible* if other servers cannot observe it, so its order among their steps
 * does not matter. The explorer takes such a step at once, as part of the transition that enables it.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { EMPTY, NO_ITEM } from '../system/channels.js'
import type { Classify, EnsembleModel } from '../system/ensemble.js'
import { hasBudget, applyEvent } from '../system/ensemble.js'
import type { LocalEvent } from '../system/node-step.js'
import { takeStep } from '../system/node-step.js'
import type { Violation } from '../../refinement/violation.js'

/**
 * Applies invisible steps to `ensemble.next`, the successor state under construction, until none is enabled. There are
 * two kinds: fsyncs once no more restarts are allowed, and arrivals of messages that have no external effect. Returns
 * the first violation, if any.
 */
export const takeInvisibleSteps = (ensemble: EnsembleModel): Violation | undefined => {
  const { servers, reductions, next } = ensemble
  if (!reductions.invisibleArrivalsFirst && !reductions.syncsAtOnce) return undefined
  for (let hasMoved = true; hasMoved; ) {
    hasMoved = false
    for (const server of servers) {
      const canSync = reductions.syncsAtOnce && !hasBudget(ensemble, next, 'restarts')
      const count = canSync ? eagerSyncCount(ensemble, server) : 0
      if (count > 0) {
        record(ensemble, 'Sync', server, count)
        const violation = applyEvent(ensemble, server, ensemble.events.synced(count))
        if (violation !== undefined) return violation
        hasMoved = true
      }
      if (reductions.invisibleArrivalsFirst && takeInvisibleArrivals(ensemble, server)) hasMoved = true
    }
  }
  return undefined
}

/** Delivers to the server at most one invisible message from each peer. Returns whether it delivered any. */
const takeInvisibleArrivals = (ensemble: EnsembleModel, server: ServerId): boolean => {
  let hasMoved = false
  for (const from of ensemble.servers) {
    if (from === server) continue
    // Try the channel from `from` as a leader (false), then as a learner (true).
    if (tryInvisibleReceive(ensemble, server, from, false) || tryInvisibleReceive(ensemble, server, from, true))
      hasMoved = true
  }
  return hasMoved
}

/** Adds a step to the labels of the current transition. `other` is the write count of a sync, or the sender. */
const record = (ensemble: EnsembleModel, kind: 'Sync' | 'Arrive', server: ServerId, other: number, item = 0): void => {
  if (ensemble.isRecording) ensemble.taken.push({ kind, server, other, item })
}

/**
 * Returns how many pending writes the explorer can fsync at once, instead of trying every later time.
 *
 * Once no more restarts are allowed, a non-leader's fsync is observable only through the messages that it triggers.
 * Those messages can still be delayed, or lost with the connection. Other servers cannot distinguish a delayed message
 * from a slow disk, so the reduction does not hide bugs in those servers.
 */
const eagerSyncCount = ({ next, enabledAt, steps, events }: EnsembleModel, server: ServerId): number => {
  const node = next[server - 1] ?? 0
  let { writes } = enabledAt(node)
  // Find the longest prefix of the pending writes whose fsync qualifies (see `isEagerSync`).
  while (writes > 0 && !steps.take(node, events.synced(writes)).isEagerSync) writes -= 1
  return writes
}

/**
 * Receives the next message if it changes only the in-memory state of the receiver's current role. Such a step commutes
 * with all other steps. Other servers cannot distinguish it from losing the message. Updates `ensemble.next` and
 * returns true if a message was received.
 */
const tryInvisibleReceive = (
  ensemble: EnsembleModel,
  server: ServerId,
  from: ServerId,
  isFromLearner: boolean,
): boolean => {
  const { next, layout, channels, steps, events } = ensemble
  const index = isFromLearner ? layout.toLeader(from, server) : layout.toLearner(server, from)
  const channel = next[index] ?? EMPTY
  const item = channels.head(channel)
  // The loss of a connection is always explored as a transition of its own.
  if (item === NO_ITEM || item === channels.closed) return false
  const cached = steps.take(next[server - 1] ?? 0, events.arrived(item, from, isFromLearner))
  if (!cached.isInvisible) return false
  next[index] = channels.tail(channel)
  next[server - 1] = cached.node
  record(ensemble, 'Arrive', server, from, item)
  return true
}

/** Determines whether a step is invisible to other servers, and whether the step is an fsync that can run eagerly. */
export const classify: Classify = (step) => ({
  isInvisible: isInvisible(step),
  isEagerSync: step.event.kind === 'Sync' && isEagerSync(step, step.event),
})

const PHASE_TIMEOUT: LocalEvent = { kind: 'Core', event: { kind: 'TimerFired', timer: 'phase.limit' }, isLinked: true }

/**
 * Returns true if the explorer can run this fsync at once without missing a behaviour. The server must not be a leader,
 * and the fsync must trigger no further write. It must also give the same state whether it runs before or after the
 * server leaves its role. A chain of writes, such as the history and then `currentEpoch`, does not qualify: leaving the
 * role cancels the later writes (SYNC-14).
 */
const isEagerSync = (
  { config, node, result, semantics, textOfNode }: Parameters<Classify>[0],
  sync: Extract<LocalEvent, { readonly kind: 'Sync' }>,
): boolean => {
  // A longer queue than expected means that the fsync triggered another write.
  if (result.node.writes.length !== node.writes.length - sync.count) return false
  switch (node.peer.role.kind) {
    case 'Leading':
      return false
    case 'Looking':
    case 'Stopped':
      return result.outputs.length === 0
    case 'Following':
    case 'Observing': {
      // A timeout ends the role. Compare "time out, then fsync" (late) with "fsync, then time out" (early).
      const late = takeStep(config, takeStep(config, node, PHASE_TIMEOUT, semantics).node, sync, semantics)
      const early = takeStep(config, result.node, PHASE_TIMEOUT, semantics)
      return textOfNode(late.node) === textOfNode(early.node)
    }
  }
}

/**
 * Returns true if the step has no external effect and is one of the following:
 * - A learner starts or extends its sync batch. It awaits no write, and discards the batch when its role ends.
 * - A leader accepts a connection, which carries no information before FOLLOWERINFO.
 * - A leader receives a redundant message (SYNC-12).
 */
const isInvisible = ({ event, node: { peer, writes }, result, isUnchanged }: Parameters<Classify>[0]): boolean => {
  const { node, outputs, observations, violation } = result
  if (outputs.length > 0 || observations.length > 0 || violation !== undefined || node.writes.length !== writes.length)
    return false
  const before = peer.role
  const after = node.peer.role
  if (before.kind === 'Following' && after.kind === 'Following')
    return (
      (before.phase.kind === 'AwaitingSync' || before.phase.kind === 'Receiving') && after.phase.kind === 'Receiving'
    )
  if (before.kind !== 'Leading' || after.kind !== 'Leading') return false
  const isConnected = event.kind === 'Core' && event.event.kind === 'Connected'
  return isConnected || (before.phase.kind === 'Broadcasting' && isUnchanged)
}
