/**
 * Checks the two ways in which a server can end an attempt to join or to lead: it closes a connection, or it fires the
 * initLimit timer early. The monitor checks the reasons of the core. `own` is the record of the checked server.
 */
import { limits } from '../../../src/configuration/limits.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Activity } from '../../checks/budgets/activity.js'
import type { Context } from '../../checks/budgets/context.js'
import { isQuorum } from '../../checks/budgets/context.js'
import { showExcess } from '../../checks/budgets/deadlines.js'
import type { Ensemble } from '../ensemble.js'
import { lastingHealthOf } from '../health.js'
import type { HostHooks, HostStep } from '../observe.js'
import type { Recorder } from '../run-log.js'

/** The facts about one process that the monitor does not record. */
class Attempts {
  /** When a learner's connection last ended here. contract/connections.ts checks why the shell has closed one. */
  readonly droppedAtMs = new Map<ServerId, number>()
  /** When each learner last sent a packet. */
  readonly receivedAtMs = new Map<ServerId, number>()
  /** When a connection from a learner last opened or closed. */
  changedAtMs = 0
  /** When the initLimit timer was last set. */
  limitedAtMs = 0
  /** When a LOOKING server last sent a vote to this one. */
  askedAtMs = -Infinity
  /** Bounds on the number of times that the limit has doubled. */
  doublings = { least: 0, most: 0 }
}

/** Returns the checker for one run. */
export const checkAttempts = (ensemble: Ensemble, log: Recorder, shared: Context): HostHooks => {
  const context: Context = { ...shared, health: lastingHealthOf(ensemble) }
  const records = new Map<ServerId, Attempts>()
  return {
    beforeEffects: (step) => {
      const { id, event } = step
      if (event.kind === 'Started') records.set(id, new Attempts())
      const [own, attempts] = [context.activities.get(id), records.get(id)]
      if (own === undefined || attempts === undefined) return
      if (event.kind === 'Disconnected' && event.side === 'leader')
        checkLoss(log, context, own, event.from, records.get(event.from))
      const { kind } = own.server.peer.role
      if (own.server.peer.service.kind === 'NotServing' && kind !== 'Looking' && kind !== 'Stopped')
        checkStall(ensemble, shared, own, attempts, event.kind === 'TimerFired' && event.timer === 'phase.limit')
      record(context, own, attempts, step)
    },
  }
}

const record = ({ nowMs }: Context, own: Activity, attempts: Attempts, step: HostStep): void => {
  const { event, effects } = step
  if (event.kind === 'Notified' && event.notification.state === 'LOOKING') attempts.askedAtMs = nowMs()
  if (event.kind === 'Connected' || event.kind === 'Disconnected') attempts.changedAtMs = nowMs()
  if (event.kind === 'Disconnected' && event.side === 'learner') attempts.droppedAtMs.set(event.from, nowMs())
  if (event.kind === 'Received' && event.side === 'learner') attempts.receivedAtMs.set(event.from, nowMs())
  for (const effect of effects) {
    if (effect.kind === 'SetTimer' && effect.timer === 'phase.limit') attempts.limitedAtMs = nowMs()
    if (effect.kind !== 'Disconnect' || effect.side !== 'learner') continue
    attempts.droppedAtMs.set(effect.from, nowMs())
    attempts.changedAtMs = nowMs()
  }
  if (own.server.peer.service.kind === 'NotServing') return
  attempts.doublings.least = 0
  if (own.server.service.kind !== 'NotServing') attempts.doublings.most = 0
}

/** Checks that a learner loses its connection only if its leader has decided so, or a fault has struck. */
const checkLoss = (
  log: Recorder,
  { activities, budgets, health, options, report }: Context,
  own: Activity,
  leader: ServerId,
  atLeader: Attempts | undefined,
): void => {
  if (atLeader === undefined) return
  // Without reconfiguration, a leader refuses a new voter until it restarts with that voter's line.
  const listed = activities.get(leader)?.server.peer.configuration.committed.members
  if (options.reconfiguration !== true && listed?.some(({ id }) => id === own.id) === false) return
  const { droppedAtMs, receivedAtMs } = atLeader
  const startedAtMs = activities.get(leader)?.startedAtMs ?? Infinity
  const faultsAtMs = [startedAtMs + budgets.joinMs, health.process(own.id), health.process(leader)]
  if (Math.max(...faultsAtMs, droppedAtMs.get(own.id) ?? 0) >= own.dialledAtMs) return
  // A learner does not read while its disk is behind, so it may notice a reset late.
  if (health.link(own.id, leader) > Math.max(own.dialledAtMs, own.receivedAtMs) - budgets.heartbeatMs - budgets.joinMs)
    return
  const isAnswered = own.receivedAtMs > own.dialledAtMs
  const wasActive = (receivedAtMs.get(own.id) ?? -Infinity) > own.dialledAtMs - budgets.timing.tickTimeMs
  if (!isAnswered && wasActive && log.excuse('activeConnection')) return
  const { committed, lastSeen } = own.server.peer.configuration
  const isKnown = [...committed.members, ...lastSeen.members].some(({ id }) => id === leader)
  if (!isKnown && log.excuse('unknownLeader')) return
  report('LIVE-4', `server ${own.id} loses its connection to leader ${leader}, and no fault explains that`)
}

/** Checks that a server ends a stalled attempt at the times that docs/operate.md gives (LIVE-2). */
const checkStall = (
  ensemble: Ensemble,
  context: Context,
  own: Activity,
  attempts: Attempts,
  isExpired: boolean,
): void => {
  const { budgets, health, nowMs, report } = context
  const { doublings } = attempts
  const { pending, role } = own.server.peer
  const { least, most } = stallLimitsOf(context, own, attempts)
  const learners = [...own.learners.values()]
  // A slow link may still bring progress, but a peer without power does not.
  const peers = ensemble
    .select('leader' in role ? [role.leader] : [...own.learners.keys()])
    .filter(({ machine }) => machine.node.isOn)
  const stalledMs =
    nowMs() -
    Math.max(
      ...[own.roleAtMs, own.receivedAtMs, attempts.changedAtMs, health.process(own.id), health.disk(own.id)],
      ...learners.map(({ receivedAtMs }) => receivedAtMs),
      ...peers.map(({ id }) => health.link(own.id, id)),
    )
  const latestMs = most * 2 ** doublings.most + budgets.timing.tickTimeMs + budgets.joinMs
  if (stalledMs > latestMs)
    report('LIVE-2', `server ${own.id} has kept a stalled attempt for ${showExcess(stalledMs, latestMs)}`)
  if (!isExpired) return
  doublings.most += 1
  if (nowMs() - attempts.limitedAtMs >= budgets.initMs - budgets.timerMs) return
  // The server compares byte counts, so it may overlook a connection that has replaced an equal one.
  const earliestMs = least * 2 ** doublings.least - budgets.heartbeatMs - budgets.timerMs
  const isOld = (atMs: number): boolean => nowMs() - atMs >= earliestMs
  const isQuiet = learners.every(({ openedAtMs, receivedAtMs }) => !isOld(openedAtMs) || isOld(receivedAtMs))
  if (!isOld(own.roleAtMs) || !isOld(own.receivedAtMs) || !isQuiet || pending.length > 0)
    report('LIVE-2', `server ${own.id} abandons an attempt that has not stalled for long enough`)
  doublings.least += 1
}

/** Returns the times without progress after which the server may and must end its first attempt. */
const stallLimitsOf = (
  { budgets, options }: Context,
  { id, learners, roleAtMs, server }: Activity,
  { askedAtMs }: Attempts,
): { readonly least: number; readonly most: number } => {
  const { role } = server.peer
  const shortMs = Math.max(budgets.syncMs, limits.intervalMs)
  const voters = [...learners].filter(([, { info }]) => info?.role === 'participant').map(([learner]) => learner)
  if (role.kind === 'Leading' && !isQuorum(options, server, [id, ...voters])) return { least: shortMs, most: shortMs }
  const longMs = 'leader' in role ? Math.max(budgets.leaderSyncMs, budgets.timing.minAckTimeoutMs) : Infinity
  const mayWaitLong =
    'leader' in role &&
    (role.phase.kind === 'AwaitingUptodate' ||
      (server.peer.acceptedEpoch > role.finalVote.vote.peerEpoch && role.phase.kind === 'AwaitingLeaderInfo'))
  // A voter that still looks for a leader is a second sign of failure.
  return { least: askedAtMs >= roleAtMs ? shortMs : longMs, most: mayWaitLong ? Infinity : longMs }
}
