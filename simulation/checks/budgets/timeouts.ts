/**
 * Checks that a server has a timer running whenever it waits. This detects a missing timer even if the run never
 * injects the rare fault that would make the timer fire. No timer may outlive its role.
 */
import type { Role } from '../../../src/core/state.js'
import type { TimerName } from '../../../src/core/timer.js'
import { timerNames } from '../../../src/core/timer.js'
import { worldTiming } from '../../world/options.js'
import type { ObservedStep } from './activity.js'
import { hasChangedRole } from './activity.js'
import type { Budgets } from './budgets.js'
import type { Context } from './context.js'
import { hasEffect } from '../effects.js'
import { hasFired } from '../step.js'

interface Timeout {
  readonly clause: string
  /** The expected duration of the timer. Absent if the duration varies. */
  readonly ms?: (budgets: Budgets, step: ObservedStep) => number | undefined
  /** The roles in which the timer may run. */
  readonly roles: readonly Role<unknown>['kind'][]
  readonly isNeeded: (role: Role<unknown>, step: ObservedStep) => boolean
}

const isBroadcasting = (role: Role<unknown>): boolean => 'phase' in role && role.phase.kind === 'Broadcasting'

const LEARNERS = ['Following', 'Observing'] as const

const timeouts: Readonly<Record<TimerName, Timeout>> = {
  'election.resend': { clause: 'ELEC-11', roles: ['Looking'], isNeeded: (role) => role.kind === 'Looking' },
  'election.finalize': {
    clause: 'ELEC-5',
    roles: ['Looking'],
    ms: () => worldTiming.finalizeWaitMs,
    isNeeded: (role) => role.kind === 'Looking' && role.finalizing,
  },
  'phase.limit': {
    clause: 'LIVE-2',
    roles: ['Leading', ...LEARNERS],
    // attempts.ts checks the duration that a poll sets.
    ms: ({ initMs }, { event }) => (event.kind === 'Polled' ? undefined : initMs),
    isNeeded: (role) => role.kind === 'Leading' || ('leader' in role && !isBroadcasting(role)),
  },
  'leader.ping': {
    clause: 'LIVE-3',
    roles: ['Leading'],
    ms: ({ heartbeatMs }) => heartbeatMs,
    isNeeded: (role) => role.kind === 'Leading' && isBroadcasting(role),
  },
  liveness: {
    clause: 'LIVE-3',
    roles: ['Leading', ...LEARNERS],
    ms: ({ syncMs }, { after }) => (after.peer.role.kind === 'Leading' ? syncMs / 2 : undefined),
    isNeeded: isBroadcasting,
  },
  'learner.reconnect': {
    clause: 'DISC-1',
    roles: LEARNERS,
    ms: () => worldTiming.reconnectDelayMs,
    isNeeded: (role, { event }) =>
      'leader' in role && event.kind === 'Disconnected' && event.side === 'leader' && event.from === role.leader,
  },
}

/** Checks that the timers which the role needs run with the right durations, if the step may have changed them. */
export const checkTimeouts = ({ nodeOf, report }: Context, step: ObservedStep): void => {
  const { own, event, before, after, effects } = step
  const timerEffects = effects.filter((effect) => 'timer' in effect)
  const isRoutine = event.kind !== 'TimerFired' && event.kind !== 'Disconnected' && before.service === after.service
  if (isRoutine && timerEffects.length === 0 && !hasChangedRole(step)) return
  const timers = nodeOf(own.id)?.timers
  const { role } = after.peer
  for (const name of timerNames) {
    const { clause, roles, isNeeded } = timeouts[name]
    const ms = timeouts[name].ms?.(own.budgets, step)
    if (timers?.isSet(name) === true) {
      if (!roles.includes(role.kind)) report(clause, `server ${own.id} keeps the timer ${name} of an earlier role`)
    } else if (isNeeded(role, step)) report(clause, `server ${own.id} is waiting but has not set the timer ${name}`)
    // One step can set a timer in one role and cancel it in the next, as when a follower succeeds a removed leader.
    const change = timerEffects.findLast(({ timer }) => timer === name)
    if (change?.kind === 'SetTimer' && ms !== undefined && change.afterMs !== ms)
      report(clause, `server ${own.id} sets the timer ${name} to ${change.afterMs} ms instead of ${ms} ms`)
  }
  if (hasFired(step, 'learner.reconnect') && !hasEffect(effects, 'Connect'))
    report('DISC-1', `server ${own.id} does not retry the connection to its leader`)
}
