/**
 * The transition relation of the progress check. *Timely* steps satisfy the timing assumptions: messages and disk
 * writes take no time, and each timer fires at its deadline. Every other step is a fault or a request, and is bounded.
 *
 * The *probe* is the write that a client submits after the faults have stopped.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Sequences from '../../../src/core/sequence.js'
import { timerNames } from '../../../src/core/timer.js'
import type { State } from '../engine/transition-system.js'
import type { Successors } from '../system/actions.js'
import { beginTransition, crash, finishTransition, proposeOrDrop, receiveAny, sync } from '../system/actions.js'
import { unitOf } from '../system/budget-counters.js'
import { EMPTY } from '../system/channels.js'
import type { EnsembleModel } from '../system/ensemble.js'
import { hasBudget } from '../system/ensemble.js'
import type { Transaction } from '../system/node-state.js'

// --- timely steps

/** The value of a timer that has reached its deadline (layout.ts). */
const DUE = 1

/** Generates the timely steps. Time passes only if no message is in flight, no write is pending and no timer is due. */
const timelySuccessors = (ensemble: EnsembleModel, state: State, visit: Successors): void => {
  const { servers, layout, enabledAt } = ensemble
  let isIdle = true
  const visitBusy: Successors = (next, violation) => {
    isIdle = false
    visit(next, violation)
  }
  for (const server of servers) {
    sync(ensemble, state, server, enabledAt(state[server - 1] ?? 0), visitBusy)
    receiveAny(ensemble, state, server, visitBusy)
  }
  let earliest = Infinity
  for (let index = layout.timers; index < layout.width; index += 1)
    earliest = Math.min(earliest, state[index] || Infinity)
  if (!isIdle && earliest !== DUE) return
  for (let index = layout.timers; index < layout.width; index += 1)
    if (state[index] === earliest) expire(ensemble, state, index, 'Expire', visit)
}

/** Fires the timer at `index` of the state. With `Expire`, the time until its deadline first passes on all servers. */
const expire = (
  ensemble: EnsembleModel,
  state: State,
  index: number,
  kind: 'Expire' | 'ExpireEarly',
  visit: Successors,
): void => {
  const { layout, events, next } = ensemble
  const server = 1 + Math.floor((index - layout.timers) / timerNames.length)
  const timer = (index - layout.timers) % timerNames.length
  const [elapsedMs, cost] = kind === 'Expire' ? [(state[index] ?? DUE) - DUE, 0] : [0, unitOf.timeouts]
  beginTransition(ensemble, state, cost, kind, server, timer, elapsedMs)
  for (let other = layout.timers; other < layout.width; other += 1)
    if (next[other] !== 0) next[other] = (next[other] ?? 0) - elapsedMs
  next[index] = 0
  finishTransition(ensemble, server, events.timers[timer] ?? 0, visit)
}

// --- the fault phase

/** Generates the timely steps, and every fault and request that the budget allows. */
export const faultySuccessors = (ensemble: EnsembleModel, state: State, visit: Successors): void => {
  const { servers, bounds, enabledAt } = ensemble
  timelySuccessors(ensemble, state, visit)
  const running = servers.filter((server) => !isStopped(ensemble, state, server))
  for (const server of running) {
    const enabled = enabledAt(state[server - 1] ?? 0)
    proposeOrDrop(ensemble, state, server, enabled, visit)
    crash(ensemble, state, server, enabled, visit)
    if (servers.length - running.length < (bounds.stops ?? 0)) stop(ensemble, state, server, visit)
    if (hasBudget(ensemble, state, 'timeouts')) disturb(ensemble, state, server, visit)
  }
}

const isStopped = ({ enabledAt }: EnsembleModel, state: State, server: ServerId): boolean =>
  enabledAt(state[server - 1] ?? 0).role === 'Stopped'

/** Stops the server forever, once with its connections closed and once with them open. */
const stop = (ensemble: EnsembleModel, state: State, server: ServerId, visit: Successors): void => {
  const { layout, network, events, next } = ensemble
  beginTransition(ensemble, state, 0, 'Stop', server)
  network.closeAll(next, server)
  finishTransition(ensemble, server, events.stopped, visit)
  beginTransition(ensemble, state, 0, 'Hang', server)
  next[layout.hung] = (state[layout.hung] ?? 0) | (1 << server)
  finishTransition(ensemble, server, events.stopped, visit)
}

/** Fires one of the server's timers before its deadline, or loses the next notification from another server. */
const disturb = (ensemble: EnsembleModel, state: State, server: ServerId, visit: Successors): void => {
  const { servers, layout, channels, next } = ensemble
  for (const name of timerNames) {
    const index = layout.timer(server, name)
    if ((state[index] ?? 0) > DUE) expire(ensemble, state, index, 'ExpireEarly', visit)
  }
  for (const from of servers) {
    const index = layout.toVoter(from, server)
    if (from === server || state[index] === EMPTY) continue
    beginTransition(ensemble, state, unitOf.timeouts, 'MissNotification', server, from)
    next[index] = channels.tail(state[index] ?? EMPTY)
    visit(next, undefined)
  }
}

/**
 * Removes from `ensemble.next` the messages that a stopped server never reads. A server that does not hang still
 * refuses connections.
 */
export const dropUnreadMessages = (ensemble: EnsembleModel): undefined => {
  const { servers, layout, next } = ensemble
  for (const server of servers) {
    if (!isStopped(ensemble, next, server)) continue
    const isHung = ((next[layout.hung] ?? 0) & (1 << server)) !== 0
    for (const from of servers) {
      if (from === server) continue
      next[layout.toVoter(from, server)] = EMPTY
      if (isHung) next[layout.toLeader(from, server)] = next[layout.toLearner(server, from)] = EMPTY
    }
  }
}

// --- the stable phase

const probeOf = ({ bounds }: EnsembleModel): Transaction => bounds.transactions + 1

/** Returns how far the server has got with the probe, as the established leader of its current epoch. */
const probeStatusOf = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
): 'NotLeader' | 'Missing' | 'Proposed' | 'Committed' => {
  const node = state[server - 1] ?? 0
  if (ensemble.enabledAt(node).role !== 'Broadcasting') return 'NotLeader'
  const { history, currentEpoch } = ensemble.nodes.valueOf(node).peer
  // The probe is the only write of the stable phase, so it ends the log.
  const last = Sequences.at(history.entries, history.entries.length - 1)
  if (last?.transaction !== probeOf(ensemble) || last.zxid.epoch !== currentEpoch) return 'Missing'
  return history.delivered === history.entries.length ? 'Committed' : 'Proposed'
}

/** Returns whether an established leader has committed the probe that it proposed. */
export const hasCommittedProbe = (ensemble: EnsembleModel, state: State): boolean =>
  ensemble.servers.some((server) => probeStatusOf(ensemble, state, server) === 'Committed')

/**
 * Generates the steps after the last fault. The client submits the probe to each established leader as soon as that
 * leader accepts it. A leader that is handing over its role refuses writes, which leaves its state unchanged.
 */
export const stableSuccessors = (ensemble: EnsembleModel, state: State, visit: Successors): void => {
  const submitted = ensemble.events.submitted(probeOf(ensemble))
  const leader = ensemble.servers.find((server) => {
    const node = state[server - 1] ?? 0
    return probeStatusOf(ensemble, state, server) === 'Missing' && ensemble.steps.take(node, submitted).node !== node
  })
  if (leader === undefined) return timelySuccessors(ensemble, state, visit)
  beginTransition(ensemble, state, 0, 'Submit', leader, probeOf(ensemble))
  finishTransition(ensemble, leader, submitted, visit)
}
