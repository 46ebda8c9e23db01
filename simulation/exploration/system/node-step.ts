/**
 * The host of the core for the explorer. It runs the core's `step` on one event and executes the effects on a model of
 * the disk and the connections. The caller is the scheduler: it chooses the next event.
 *
 * The result depends only on the server state and the event, so callers can memoize it.
 *
 * A *node* is a server with its disk and its unsynced writes. An *observation* is a fact about a step that the
 * refinement check maps to actions of the specification. `semantics` selects real elections or an *oracle*, which may
 * choose any leader. A server *is linked* while it has an open connection to its leader.
 */
import type { CoreConfig } from '../../../src/core/config.js'
import type { ConnectionSide, Notification, QuorumMessage } from '../../../src/core/message.js'
import type { Effect } from '../../../src/core/effect.js'
import type { Event } from '../../../src/core/event.js'
import { initial } from '../../../src/core/peer.js'
import { isEnabled } from '../../../src/core/known-configurations.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { NO_SERVER } from '../../../src/core/configuration.js'
import * as Histories from '../../../src/core/history.js'
import * as Sequences from '../../../src/core/sequence.js'
import { timerNames } from '../../../src/core/timer.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { PendingWrite, StorageStep } from '../../refinement/disk.js'
import { completeWrite, emptyDisk, issueWrite, lastZxidOn, observeRecovery } from '../../refinement/disk.js'
import type { Observation } from '../../refinement/mapping.js'
import type { Context } from '../../refinement/observe.js'
import { contextOfStep, NO_CONTEXT, observeMessage, observeStep } from '../../refinement/observe.js'
import type { Violation } from '../../refinement/violation.js'
import type { Semantics } from './semantics.js'
import { oracle } from './oracle.js'
import type { NodeState, Transaction } from './node-state.js'
import { checkDeliveries, checkProposals } from './state-machine.js'
import { isLinked } from './node-state.js'

export type LocalEvent =
  /** A core event. `isLinked` is false if the connection to the leader is closed before the event is handled. */
  | { readonly kind: 'Core'; readonly event: Event<Transaction>; readonly isLinked: boolean }
  /** Pending writes become durable, oldest first. `count` is the number of writes. */
  | { readonly kind: 'Sync'; readonly count: number }
  /**
   * The server crashes and restarts. `kept` is the number of unsynced writes that survive, oldest first. If the next
   * write is an append, `entries` is the number of its entries that also survive.
   */
  | { readonly kind: 'Crash'; readonly kept: number; readonly entries?: number }
  /** Like `Crash`, but only the first `entries` entries of the whole log survive. */
  | { readonly kind: 'Damage'; readonly kept: number; readonly entries: number }
  /** The server crashes and restarts with an empty disk. */
  | { readonly kind: 'Wipe' }
  /** The server stops forever. */
  | { readonly kind: 'Stop' }

export type Output =
  | {
      readonly kind: 'Send'
      readonly to: ServerId
      readonly side: ConnectionSide
      readonly message: QuorumMessage<Transaction>
    }
  | { readonly kind: 'Open'; readonly to: ServerId }
  | { readonly kind: 'Close'; readonly to: ServerId; readonly side: ConnectionSide }
  | { readonly kind: 'Notify'; readonly to: ServerId; readonly notification: Notification }

export type TimerEffect = Extract<Effect<Transaction>, { readonly kind: 'SetTimer' | 'CancelTimer' }>

export interface LocalStep {
  readonly node: NodeState
  /** The network operations, in order. */
  readonly outputs: readonly Output[]
  /** The changes to the server's timers, in order. */
  readonly timers: readonly TimerEffect[]
  /** The input of the refinement mapping, in order. */
  readonly observations: readonly Observation[]
  /** Whether the server starts an election. */
  readonly isElection: boolean
  /** A violation that does not depend on the abstract state. */
  readonly violation: Violation | undefined
}

/** Starts a server with an empty disk. */
export const startNode = (config: CoreConfig, semantics: Semantics): LocalStep => {
  const builder = beginStep({ peer: initial<Transaction>(config), disk: emptyDisk, writes: [] }, semantics)
  start(config, builder)
  return finishStep(builder)
}

/** Applies one event to a server. Returns its normalized next state, its outputs and its observations. */
export const takeStep = (
  config: CoreConfig,
  node: NodeState,
  event: LocalEvent,
  semantics: Semantics = oracle,
): LocalStep => {
  const builder = beginStep(node, semantics)
  switch (event.kind) {
    case 'Core':
      // If the event reports that the connection to the leader has closed, unlink the server before the core runs.
      builder.isLinked &&= event.isLinked
      runCore(config, builder, event.event)
      break
    case 'Sync':
      persistOldestWrites(builder, event.count)
      // Normalization numbers the pending writes from 1, so the token of the last synced write equals the count.
      runCore(config, builder, { kind: 'Persisted', token: event.count })
      break
    case 'Crash':
      // A crash keeps a prefix of the unsynced writes: `kept` whole writes, then the first `entries` entries of the
      // next append. The server loses the other writes and restarts from its disk.
      persistOldestWrites(builder, event.kept)
      persistPartOfAppend(builder, event.entries ?? 0)
      restart(config, builder)
      break
    case 'Damage':
      persistOldestWrites(builder, event.kept)
      builder.disk = damageLog(builder.disk, event.entries)
      restart(config, builder)
      break
    case 'Wipe':
      builder.disk = { ...emptyDisk, loss: { kind: 'Empty' } }
      restart(config, builder)
      break
    case 'Stop':
      // The server never reads its disk again, so one state stands for all stopped states.
      builder.peer = initial(config)
      builder.disk = emptyDisk
      discardVolatileState(builder)
      break
  }
  return finishStep(builder)
}

/** The mutable state of a step in progress. */
interface StepBuilder {
  readonly semantics: Semantics
  peer: NodeState['peer']
  disk: NodeState['disk']
  writes: NodeState['writes']
  isLinked: boolean
  readonly outputs: Output[]
  readonly timers: TimerEffect[]
  readonly observations: Observation[]
  isElection: boolean
  violation: Violation | undefined
}

const beginStep = (node: NodeState, semantics: Semantics): StepBuilder => ({
  ...node,
  semantics,
  outputs: [],
  timers: [],
  observations: [],
  isLinked: isLinked(node.peer),
  isElection: false,
  violation: undefined,
})

/** Returns the result of the step, with the server's state normalized so that equivalent states compare equal. */
const finishStep = ({
  semantics,
  peer,
  disk,
  writes,
  outputs,
  timers,
  observations,
  isElection,
  violation,
}: StepBuilder): LocalStep => ({
  node: { peer: semantics.normalize(peer), disk, writes },
  outputs,
  timers,
  observations,
  isElection,
  violation,
})

/**
 * Runs the core on one event, checks its deliveries and proposals, and executes its effects. The new state, the
 * observations and the first violation go into `builder`.
 */
const runCore = (config: CoreConfig, builder: StepBuilder, event: Event<Transaction>): void => {
  const before = builder.peer
  const { state, effects, clauses } = builder.semantics.step(config, before, event)
  builder.peer = state
  // The core cites ELEC-1 whenever it enters LOOKING.
  builder.isElection ||= clauses.includes('ELEC-1')
  builder.violation ??= builder.semantics.violationOf(before, event, state)
  // Quorums can change only if reconfiguration is enabled.
  const observations = observeStep(before, state, isEnabled(config) ? 'Changing' : 'Fixed', () =>
    effects.filter((effect) => effect.kind === 'Send'),
  )
  builder.observations.push(...observations)
  builder.violation ??=
    checkDeliveries(Histories.committedZxid(before.history), before, state, effects) ??
    checkProposals(state, observations, effects)
  const context = contextOfStep(before, state)
  builder.violation ??= checkPromises(state.self, context, event, effects)
  // A leader chosen by the oracle is always reachable. After a real election, connecting is a separate transition. With
  // deadlines, a server that does not lead closes the connection, and the core retries.
  const canConnect = !builder.semantics.hasElections || builder.semantics.hasDeadlines || isRedial(event)
  const executed = effects.filter(({ kind }) => kind !== 'Connect' || canConnect)
  for (const effect of executed) executeEffect(builder, effect, context)
  // Connecting is modelled as one atomic step, because nothing that the server does while connecting can affect the
  // outcome.
  for (const effect of executed)
    if (effect.kind === 'Connect') runCore(config, builder, { kind: 'Connected', from: effect.to, side: 'leader' })
}

/**
 * Checks that a learner promises only an epoch that its leader offers in this step. The dead-variable reduction relies
 * on that, because it removes the LEADERINFO of a leader that has stepped down (reductions/dead-messages.ts).
 */
const checkPromises = (
  server: ServerId,
  { leader }: Context,
  event: Event<Transaction>,
  effects: readonly Effect<Transaction>[],
): Violation | undefined => {
  if (leader === server || leader === NO_CONTEXT.leader) return undefined
  const isFromLeader = event.kind === 'Received' && event.from === leader
  const offered = isFromLeader && event.message.type === 'LEADERINFO' ? event.message.epoch : undefined
  const isUnoffered = (effect: Effect<Transaction>): boolean =>
    effect.kind === 'Persist' && effect.durable.kind === 'AcceptedEpoch' && effect.durable.epoch !== offered
  if (!effects.some(isUnoffered)) return undefined
  const what = `server ${server} promises an epoch without a LEADERINFO for it from server ${leader}`
  return { id: 'promise', what, clauses: ['DISC-4'] }
}

const isRedial = (event: Event<Transaction>): boolean =>
  event.kind === 'TimerFired' && event.timer === 'learner.reconnect'

/**
 * Executes one effect of the core on the model of the disk and the network. `context` is the epoch and the leader under
 * which the server acts.
 */
const executeEffect = (builder: StepBuilder, effect: Effect<Transaction>, context: Context): void => {
  const server = builder.peer.self
  switch (effect.kind) {
    case 'Send': {
      const message = builder.semantics.hasElections ? effect.message : withoutSuccessor(server, effect.message)
      builder.observations.push(...observeMessage(effect.to, context.epoch, message))
      builder.outputs.push({ kind: 'Send', to: effect.to, side: effect.side, message })
      return
    }
    case 'Persist': {
      const { durable } = effect
      const snapshotConfiguration = durable.kind === 'Snapshot' ? configurationInSnapshot(builder.peer) : undefined
      const write = { durable, ...context, ...(snapshotConfiguration && { snapshotConfiguration }) }
      return applyStorageStep(builder, issueWrite(builder, write))
    }
    case 'Disconnect':
      // `side` names the other end. A connection to the leader that is already closed needs no second close.
      if (effect.side === 'learner' || builder.isLinked)
        builder.outputs.push({ kind: 'Close', to: effect.from, side: effect.side })
      if (effect.side === 'leader') builder.isLinked = false
      return
    case 'Connect':
      builder.isLinked = true
      builder.outputs.push({ kind: 'Open', to: effect.to })
      return
    // Every disk holds a verified history, so diverging histories mean that a committed transaction was lost.
    case 'HistoriesDiffer':
    case 'Fatal':
      builder.violation = {
        id: 'fatal',
        what: `server ${server} stops with a fatal error: ${effect.reason}`,
        clauses: ['SYNC-9', 'RECV-10'],
      }
      return
    case 'Notify':
      if (builder.semantics.hasElections)
        builder.outputs.push({ kind: 'Notify', to: effect.to, notification: effect.notification })
      return
    case 'SetTimer':
    case 'CancelTimer':
      builder.timers.push(effect)
      return
    // state-machine.ts checks deliveries and proposals.
    case 'Deliver':
    case 'InstallSnapshot':
    case 'ServiceChanged':
    case 'Proposed':
    case 'Refused':
    // Servers in this model send snapshots instead of reading the log.
    case 'SeekLog':
    case 'SendLog':
      return
  }
}

/**
 * Erases the id of the successor that an outgoing leader designates (RECFG-5). The followers then enter LOOKING, and
 * the oracle may immediately elect any server. This covers every successor that the leader could have chosen.
 */
const withoutSuccessor = (server: ServerId, message: QuorumMessage<Transaction>): QuorumMessage<Transaction> =>
  (message.type === 'COMMITANDACTIVATE' || message.type === 'INFORMANDACTIVATE') && message.leader !== server
    ? { ...message, leader: NO_SERVER }
    : message

/** Returns the configuration in a received snapshot, which must survive a restart (RECFG-4). */
const configurationInSnapshot = ({ role }: NodeState['peer']): Configuration | undefined =>
  role.kind === 'Following' && 'batch' in role.phase ? role.phase.batch.snapshotConfiguration : undefined

const applyStorageStep = (builder: StepBuilder, { disk, writes, observations }: StorageStep<Transaction>): void => {
  builder.disk = disk
  builder.writes = writes
  builder.observations.push(...observations)
}

const complete = (builder: StepBuilder, write: PendingWrite<Transaction>): void =>
  applyStorageStep(builder, completeWrite(builder.peer.self, builder, write))

/** Makes the `count` oldest writes durable. */
const persistOldestWrites = (builder: StepBuilder, count: number): void => {
  for (const write of builder.writes.slice(0, count)) complete(builder, write)
}

/** Makes the first `count` entries of the oldest write durable, if that write is an append. */
const persistPartOfAppend = (builder: StepBuilder, count: number): void => {
  const [oldest] = builder.writes
  if (count === 0 || oldest?.durable.kind !== 'Append') return
  complete(builder, { ...oldest, durable: { kind: 'Append', entries: oldest.durable.entries.slice(0, count) } })
}

/** Keeps the first `count` log entries. The evidence of the loss is the weakest possible: the last surviving zxid. */
const damageLog = (disk: NodeState['disk'], count: number): NodeState['disk'] => {
  const damaged = { ...disk, entries: Sequences.fromArray(Sequences.toArray(disk.entries).slice(0, count)) }
  return { ...damaged, loss: { kind: 'Bounded', upTo: lastZxidOn(damaged) } }
}

/** Discards the unsynced writes, the connection to the leader and the timers. */
const discardVolatileState = (builder: StepBuilder): void => {
  builder.writes = []
  builder.isLinked = false
  for (const timer of timerNames) builder.timers.push({ kind: 'CancelTimer', timer })
}

/** Records the crash, and starts from the disk. */
const restart = (config: CoreConfig, builder: StepBuilder): void => {
  const { disk, peer, observations } = builder
  discardVolatileState(builder)
  // `applied` is zero because the state machine is lost. Recovery then reloads it from the snapshot on disk.
  observations.push({ kind: 'Crashed', zxid: lastZxidOn(disk), applied: Zxids.ZERO }, ...observeRecovery(disk))
  if (peer.role.kind === 'Leading') observations.push({ kind: 'SteppedDown' })
  start(config, builder)
}

/** Starts a new core from `builder.disk` and executes its first effects. Every start begins an election. */
const start = (config: CoreConfig, builder: StepBuilder): void => {
  const initialPeer = initial<Transaction>(config)
  const { state, effects } = builder.semantics.step(config, initialPeer, { kind: 'Started', durable: builder.disk })
  builder.peer = state
  builder.violation ??= checkDeliveries(builder.disk.base, initialPeer, state, effects)
  builder.isElection = true
  for (const effect of effects) executeEffect(builder, effect, contextOfStep(initialPeer, state))
}

/** Returns, for each unsynced write, whether the current role (incarnation 0) is waiting for it. */
export const awaitedWrites = ({ peer }: NodeState): readonly boolean[] =>
  Sequences.toArray(peer.pending).map((completion) => completion.kind !== 'Nothing' && completion.incarnation === 0)
