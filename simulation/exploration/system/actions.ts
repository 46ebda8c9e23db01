/**
 * The transition relation of the ensemble, including faults. Actions are enumerated in a fixed order, because the
 * visited set identifies a transition by its index.
 *
 * Each action generates its transitions in the same way. `beginTransition` copies `state` to the buffer
 * `ensemble.next`, and `finishTransition` applies an event there and passes the result to `visit`. The *budget* counts
 * the bounded actions taken so far, such as timeouts and restarts. The *oracle* replaces the election and may choose
 * any leader. A `cost` of 0 in `beginTransition` means that the action counts toward no bound.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { unitOf, usageOf } from './budget-counters.js'
import { EMPTY, NO_ITEM } from './channels.js'
import { transactionFor } from './configurations.js'
import type { State, Visit } from '../engine/transition-system.js'
import type { EnsembleModel } from './ensemble.js'
import { hasBudget, applyEvent } from './ensemble.js'
import type { PackedTransition } from './transition.js'
import type { EnabledActions } from './enabled.js'
import { isLeader } from './enabled.js'
import type { Violation } from '../../refinement/violation.js'

export type Successors = Visit<Violation>

/** Calls `visit` with the result of each action that is enabled in `state`. */
export const successors = (ensemble: EnsembleModel, state: State, visit: Successors): void => {
  const { servers, hasElections } = ensemble
  for (const server of servers) {
    const enabled = ensemble.enabledAt(state[server - 1] ?? 0)
    if (enabled.role === 'Looking' && hasElections) fireElectionTimers(ensemble, state, server, enabled, visit)
    else if (enabled.role === 'Looking') electByOracle(ensemble, state, server, enabled, visit)
    else if (enabled.role === 'Connecting') connect(ensemble, state, server, enabled.leader, visit)
    else if (enabled.role === 'Following') timeOut(ensemble, state, server, visit)
    else if (isLeader(enabled.role)) lead(ensemble, state, server, enabled, visit)
    sync(ensemble, state, server, enabled, visit)
    crash(ensemble, state, server, enabled, visit)
    damage(ensemble, state, server, enabled, visit)
    receiveAny(ensemble, state, server, visit)
  }
}

/** Generates the arrivals from each of the server's incoming channels. */
export const receiveAny = (ensemble: EnsembleModel, state: State, server: ServerId, visit: Successors): void => {
  for (const other of ensemble.servers) {
    if (other === server) continue
    // Receive from `other` as a learner (true), then as a leader (false).
    receive(ensemble, state, server, other, true, visit)
    receive(ensemble, state, server, other, false, visit)
    if (ensemble.hasElections) receiveNotification(ensemble, state, server, other, visit)
  }
}

// --- building a transition

/**
 * Copies the state to `next` and adds `cost`, such as one restart, to the budget that it has used. The remaining
 * parameters label the transition in counterexamples (see `PackedTransition`).
 */
export const beginTransition = (
  ensemble: EnsembleModel,
  state: State,
  cost: number,
  kind: PackedTransition['kind'],
  server: ServerId,
  other = 0,
  item = 0,
): void => {
  const { next, layout, taken } = ensemble
  next.set(state)
  next[layout.budget] = (state[layout.budget] ?? 0) + cost
  if (!ensemble.isRecording) return
  taken.length = 0
  taken.push({ kind, server, other, item })
}

/**
 * Applies the event and the reductions to the successor state, then visits that state. Skips a state that exceeds the
 * election bound, unless there is a violation.
 */
export const finishTransition = (ensemble: EnsembleModel, server: ServerId, event: number, visit: Successors): void => {
  const { next, bounds, layout } = ensemble
  const violation = applyEvent(ensemble, server, event) ?? ensemble.reduce(ensemble)
  const exceedsBound =
    violation === undefined &&
    bounds.elections !== undefined &&
    usageOf(next[layout.budget] ?? 0, 'elections') > bounds.elections
  if (!exceedsBound) visit(next, violation)
}

// --- election oracle

/**
 * An incoming connection stays pending while the server is LOOKING, and is accepted once the server leads. A follower
 * would refuse the connection without changing state.
 */
const canAcceptConnection = ({ enabledAt }: EnsembleModel, state: State, leader: ServerId): boolean => {
  const { role } = enabledAt(state[leader - 1] ?? 0)
  return isLeader(role) || role === 'Looking'
}

/**
 * Generates one transition for each leader that the oracle may assign to a LOOKING server. With reconfiguration, that
 * leader need not be a voter in this server's configuration. Other servers may have a newer configuration (RECFG-7),
 * and complete servers must be safe with any election result (ELEC-12).
 */
const electByOracle = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { configurationView }: EnabledActions,
  visit: Successors,
): void => {
  const { servers, bounds, events } = ensemble
  // Without reconfiguration (no `configurationView`), only the initial voters can lead. They have the lowest ids.
  const isElectable = (leader: ServerId): boolean => configurationView !== undefined || leader <= bounds.servers
  /** Returns the notification that elects `leader`. Its sender must be a voter in this server's configuration. */
  const electionEventOf = (leader: ServerId): number => {
    const sender =
      configurationView === undefined || configurationView.voters.includes(leader)
        ? leader
        : (configurationView.voters[0] ?? leader)
    return events.elected(sender, leader)
  }
  // The server either leads, or follows another server.
  if (isElectable(server) && hasBudget(ensemble, state, 'leaderships')) {
    beginTransition(ensemble, state, unitOf.leaderships, 'Lead', server)
    finishTransition(ensemble, server, electionEventOf(server), visit)
  }
  for (const leader of servers) {
    if (leader === server || !isElectable(leader) || !canAcceptConnection(ensemble, state, leader)) continue
    beginTransition(ensemble, state, 0, 'Follow', server, leader)
    finishTransition(ensemble, server, electionEventOf(leader), visit)
  }
  if (configurationView !== undefined)
    for (const other of servers)
      if (other !== server) learnConfigurations(ensemble, state, server, other, configurationView.committed, visit)
}

/**
 * Lets the server learn a configuration that another server has committed (RECFG-7). This step needs no bound, because
 * versions only increase. A real notification can also name a leader. The model splits that case into this step and
 * `electByOracle`.
 */
const learnConfigurations = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  from: ServerId,
  committed: Zxid,
  visit: Successors,
): void => {
  const { enabledAt, events } = ensemble
  for (const configuration of enabledAt(state[from - 1] ?? 0).configurationView?.announced ?? []) {
    if (!Zxids.isAfter(configuration.version, committed)) continue
    const configurationId = events.internConfiguration(configuration)
    beginTransition(ensemble, state, 0, 'LearnConfiguration', server, from, configurationId)
    finishTransition(ensemble, server, events.announced(configurationId, from), visit)
  }
}

// --- fast leader election (fast-election.ts describes the model)

/**
 * Generates the timer transitions of a LOOKING server. It may stop waiting for a better vote once a quorum supports its
 * own. It may resend its vote if no notification to or from it is in flight.
 */
const fireElectionTimers = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { isFinalizing }: EnabledActions,
  visit: Successors,
): void => {
  const { servers, layout, events } = ensemble
  if (isFinalizing) {
    beginTransition(ensemble, state, 0, 'Finalize', server)
    finishTransition(ensemble, server, events.finalize, visit)
  }
  const hasEmptyChannels = (other: ServerId): boolean =>
    other === server ||
    (state[layout.toVoter(server, other)] === EMPTY && state[layout.toVoter(other, server)] === EMPTY)
  if (!servers.every(hasEmptyChannels)) return
  beginTransition(ensemble, state, 0, 'Resend', server)
  finishTransition(ensemble, server, events.resend, visit)
}

/** Receives the oldest notification in the channel. */
const receiveNotification = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  from: ServerId,
  visit: Successors,
): void => {
  const { channels, layout, events, next } = ensemble
  const index = layout.toVoter(from, server)
  const channel = state[index] ?? EMPTY
  const item = channels.head(channel)
  if (item === NO_ITEM) return
  beginTransition(ensemble, state, 0, 'Arrive', server, from, item)
  next[index] = channels.tail(channel)
  // A notification belongs to no leader-learner connection, so the flag has no effect.
  const isFromLearner = false
  finishTransition(ensemble, server, events.arrived(item, from, isFromLearner), visit)
}

// --- following and leading

/** Generates the transitions of a learner that is not yet connected to its leader: it connects, or it gives up. */
const connect = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  leader: ServerId,
  visit: Successors,
): void => {
  const { events, hasElections } = ensemble
  if (canAcceptConnection(ensemble, state, leader)) {
    // With the oracle, the first connection is part of the election step, so any later one is a reconnect.
    beginTransition(ensemble, state, 0, hasElections ? 'Dial' : 'Redial', server, leader)
    finishTransition(ensemble, server, events.reconnect, visit)
  }
  // The server runs out of connection attempts.
  beginTransition(ensemble, state, 0, 'TimeOut', server)
  finishTransition(ensemble, server, events.phaseLimit, visit)
}

/** Fires the phase timeout, if the budget allows it. */
const timeOut = (ensemble: EnsembleModel, state: State, server: ServerId, visit: Successors): void => {
  if (!hasBudget(ensemble, state, 'timeouts')) return
  beginTransition(ensemble, state, unitOf.timeouts, 'TimeOut', server)
  finishTransition(ensemble, server, ensemble.events.phaseLimit, visit)
}

/** Generates a leader's own transitions. `Preparing` means that the leader is not yet established. */
const lead = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  enabled: EnabledActions,
  visit: Successors,
): void => {
  const { role, hasQuorum } = enabled
  if (role === 'Preparing') timeOut(ensemble, state, server, visit)
  if (role === 'Broadcasting' && !hasQuorum) {
    // This timeout does not count toward the bound. The failures that disconnected the followers already counted.
    beginTransition(ensemble, state, 0, 'TimeOut', server)
    finishTransition(ensemble, server, ensemble.events.leaderPing, visit)
  }
  proposeOrDrop(ensemble, state, server, enabled, visit)
}

/** Lets a leader propose a transaction, propose a reconfiguration or lose a learner, if the budget allows it. */
export const proposeOrDrop = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  enabled: EnabledActions,
  visit: Successors,
): void => {
  const { events, layout } = ensemble
  const { role, configurationView } = enabled
  if (role === 'Broadcasting' && hasBudget(ensemble, state, 'transactions')) {
    // Transactions are numbered from 1 in submission order.
    const transaction = 1 + usageOf(state[layout.budget] ?? 0, 'transactions')
    beginTransition(ensemble, state, unitOf.transactions, 'Submit', server, transaction)
    finishTransition(ensemble, server, events.submitted(transaction), visit)
  }
  if (configurationView !== undefined && hasBudget(ensemble, state, 'reconfigurations'))
    for (const voters of configurationView.proposable) {
      const transaction = transactionFor(voters)
      beginTransition(ensemble, state, unitOf.reconfigurations, 'Reconfigure', server, transaction)
      finishTransition(ensemble, server, events.reconfigured(transaction), visit)
    }
  if (hasBudget(ensemble, state, 'timeouts')) dropLearners(ensemble, state, server, enabled, visit)
}

/** Generates one transition per learner, in which the leader loses the connection to that learner. */
const dropLearners = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { learners }: EnabledActions,
  visit: Successors,
): void => {
  for (const learner of learners) {
    beginTransition(ensemble, state, unitOf.timeouts, 'Drop', server, learner)
    ensemble.network.leaderCloses(ensemble.next, learner, server)
    finishTransition(ensemble, server, ensemble.events.lostLearner(learner), visit)
  }
}

// --- disks, crashes, connections

/** Generates one transition per possible fsync. Each makes the server's `count` oldest pending writes durable. */
export const sync = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { syncs }: EnabledActions,
  visit: Successors,
): void => {
  for (const count of syncs) {
    beginTransition(ensemble, state, 0, 'Sync', server, count)
    finishTransition(ensemble, server, ensemble.events.synced(count), visit)
  }
}

/**
 * Generates one crash and restart per possible disk state, if the budget allows it. The `kept` oldest unsynced writes
 * survive, and so do the first `entries` entries of the next write. `records` has the entry count of each write.
 */
export const crash = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { records }: EnabledActions,
  visit: Successors,
): void => {
  if (!hasBudget(ensemble, state, 'restarts')) return
  for (let kept = 0; kept <= records.length; kept += 1)
    // Any prefix of an append can survive a crash. All other writes are atomic. If every write is kept, there is no
    // next write, and `?? 1` gives the one case `entries = 0`.
    for (let entries = 0; entries < (records[kept] ?? 1); entries += 1) {
      beginTransition(ensemble, state, unitOf.restarts, 'Crash', server, kept, entries)
      ensemble.network.closeAll(ensemble.next, server)
      finishTransition(ensemble, server, ensemble.events.crashed(kept, entries), visit)
    }
}

/**
 * Generates the restarts from a wiped or damaged disk, if the bounds allow them. Damage occurs after the `kept` oldest
 * unsynced writes have reached the disk. It leaves the first `entries` entries of the log.
 */
const damage = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  { writes }: EnabledActions,
  visit: Successors,
): void => {
  const { bounds, events, network, next } = ensemble
  if (bounds.damaged?.includes(server) !== true || !hasBudget(ensemble, state, 'restarts')) return
  beginTransition(ensemble, state, unitOf.restarts, 'Wipe', server)
  network.closeAll(next, server)
  finishTransition(ensemble, server, events.wiped, visit)
  for (let kept = 0; kept <= writes; kept += 1)
    for (let entries = 0; entries <= bounds.transactions; entries += 1) {
      beginTransition(ensemble, state, unitOf.restarts, 'Damage', server, kept, entries)
      network.closeAll(next, server)
      finishTransition(ensemble, server, events.damaged(kept, entries), visit)
    }
}

/**
 * Receives the head of the channel. If the sender has closed the connection, also generates a transition that loses the
 * messages in flight.
 */
const receive = (
  ensemble: EnsembleModel,
  state: State,
  server: ServerId,
  from: ServerId,
  isFromLearner: boolean,
  visit: Successors,
): void => {
  const { layout, channels, events, next } = ensemble
  const index = isFromLearner ? layout.toLeader(from, server) : layout.toLearner(server, from)
  const channel = state[index] ?? EMPTY
  const item = channels.head(channel)
  if (item === NO_ITEM) return
  beginTransition(ensemble, state, 0, 'Arrive', server, from, item)
  next[index] = channels.tail(channel)
  finishTransition(ensemble, server, events.arrived(item, from, isFromLearner), visit)
  // If a close marker waits behind the head, the messages before that marker may be lost instead.
  if (item === channels.closed || !channels.isClosed(channel)) return
  beginTransition(ensemble, state, 0, 'Lost', server, from)
  next[index] = channels.afterClosed(channel)
  finishTransition(ensemble, server, events.arrived(channels.closed, from, isFromLearner), visit)
}
