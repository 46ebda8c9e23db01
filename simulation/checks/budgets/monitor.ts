/**
 * Checks the progress budgets at every step, also during faults. It draws no random numbers and schedules nothing.
 *
 * Time counts only while the processes, disks and links that it needs are healthy. An election has no budget during a
 * partial partition, because the ensemble may have no leader until that ends. A run with `--bug` has no budgets,
 * because they could end it before the bug shows.
 *
 * The same record of each process's messages also shows what it may know (knowledge.ts) and keep (resources.ts).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { Command } from '../../world/command.js'
import type { WorldHooks } from '../../world/world-hooks.js'
import type { Activity, ObservedStep } from './activity.js'
import { hasChangedRole, makeActivity, recordEvent, recordOutcome } from './activity.js'
import { checkAttempts } from './attempts.js'
import { budgetsOf } from './budgets.js'
import { type BudgetHost, type Context, longestAmongRunning } from './context.js'
import { checkDeadlines } from './deadlines.js'
import { checkDepartures, checkLeftovers, isCounterExhausted } from './departures.js'
import { makeHealth } from './health.js'
import { checkRecords } from './knowledge.js'
import { checkAddition, checkRecovery, healthyGroup } from './recovery.js'
import { checkTraffic, findExcess } from './resources.js'
import { checkSuspicion } from './suspicion.js'
import { checkTimeouts } from './timeouts.js'
import { checkTransfers } from './transfers.js'
import { checkVoting } from './voting.js'

export interface BudgetMonitor extends WorldHooks {
  readonly isRecovering: () => boolean
  /** Describes the collections that would be too large if the servers were idle. */
  readonly excesses: () => readonly string[]
}

interface MonitorState extends Context {
  /** One record per running process. */
  readonly activities: Map<ServerId, Activity>
  /** The times at which leaders were established. */
  readonly epochsAtMs: number[]
  /** The time of the latest fault, repair, start, stop or exhaustion of zxids. Recovery is timed from it. */
  disturbedAtMs: number
  /** The highest number of times that a server has doubled its initLimit. */
  timeouts: number
}

export const makeBudgetMonitor = (host: BudgetHost): BudgetMonitor => {
  const health = makeHealth(host)
  const state: MonitorState = { ...host, health, activities: new Map(), epochsAtMs: [], disturbedAtMs: 0, timeouts: 0 }
  return {
    beforeCommand: (command) => beforeCommand(state, command),
    beforeEffect: (id, effect) => {
      if (effect.kind === 'Fatal' || effect.kind === 'HistoriesDiffer')
        host.report('LIVENESS', `server ${id} stops itself: ${effect.reason}`)
    },
    stepped: ({ id, config, event, before, after, effects }) => {
      const own = state.activities.getOrInsertComputed(id, () =>
        makeActivity(id, before, budgetsOf(host.nodeOf(id) ?? host.options)),
      )
      checkStep(state, { own, nowMs: host.nowMs(), event, before, after, effects }, config)
    },
    stopped: (id) => {
      state.activities.delete(id)
      state.disturbedAtMs = host.nowMs()
    },
    isRecovering: () => isRecovering(state),
    excesses: () => [...state.activities.values()].flatMap((own) => findExcess(state, own) ?? []),
  }
}

/** Checks all deadlines, because a server without timers may never take another step. Then records the command. */
const beforeCommand = (state: MonitorState, command: Command): void => {
  for (const own of state.activities.values()) checkDeadlines(state, own)
  checkRecovery(state, state.disturbedAtMs, state.epochsAtMs, state.timeouts)
  const isFaultOrRepair = state.health.record(command)
  if (isFaultOrRepair) state.disturbedAtMs = state.nowMs()
}

/** Runs every check on one step of a server, and updates the monitor's record of that server (`step.own`). */
const checkStep = (state: MonitorState, step: ObservedStep, config: ServerConfig): void => {
  const { own, event, before, after, nowMs } = step
  checkDeadlines(state, own)
  // The next checks need a record that includes the step's event but not yet its outcome.
  recordEvent(step)
  checkDepartures(state, step)
  checkTimeouts(state, step)
  checkAttempts(state, step)
  checkVoting(state, step)
  checkSuspicion(state, step)
  checkTraffic(state, step)
  checkAddition(state, step)
  checkTransfers(state, step, config)
  recordOutcome(step)
  checkLeftovers(state, step)
  checkRecords(state, step)
  state.timeouts = Math.max(state.timeouts, own.attempts.timeouts)
  const wasLeader = before.service.kind === 'Leader'
  if (!wasLeader && after.service.kind === 'Leader') state.epochsAtMs.push(nowMs)
  const hasRunOutOfZxids = wasLeader && hasChangedRole(step) && isCounterExhausted(step)
  if (event.kind === 'Started' || hasRunOutOfZxids) state.disturbedAtMs = nowMs
}

/** Returns whether a recent fault may still cause a timeout, or a healthy member does not serve yet. */
const isRecovering = (context: Context): boolean => {
  const healthySinceMs = context.health.all()
  if (healthySinceMs > context.nowMs() - longestAmongRunning(context, 'leaveMs')) return true
  return (healthyGroup(context)?.waiting.length ?? 0) > 0
}
