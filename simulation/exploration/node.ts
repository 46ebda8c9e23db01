/**
 * Runs one server. This file is the host of the core: it turns an action into an event, calls `step`, and executes the
 * effects. The result depends only on the node and the action.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import * as Histories from '../../src/core/history.js'
import type { Peer } from '../../src/core/peer.js'
import { initial } from '../../src/core/peer.js'
import * as Zxids from '../../src/core/zxid.js'
import type { PendingWrite, Storage, StorageStep } from '../refinement/disk.js'
import {
  completeWrite,
  emptyDisk,
  issueWrite,
  lastZxidOn,
  logOf,
  observeRecovery,
  truncateHalfway,
} from '../refinement/disk.js'
import type { Observation } from '../refinement/observation.js'
import type { Context } from '../refinement/observe.js'
import { contextOfStep, observeMessage, observeStep } from '../refinement/observe.js'
import type { Violation } from '../refinement/violation.js'
import { checkDeliveries, checkElection, checkProposals, checkState } from './checks.js'
import type { Output, Transaction } from './network.js'
import { normalize } from './normalize.js'
import type { Setup } from './setup.js'
import { electionOf } from './setup.js'
import type { Action, Node } from './state.js'
import { connectedLeaderOf } from './state.js'

export interface NodeStep {
  readonly node: Node
  readonly outputs: readonly Output[]
  /** What the step means for the specification, such as "the server has logged 1:2". */
  readonly observations: readonly Observation[]
  readonly startsElection: boolean
  /** The first failure of a check that needs only this server. */
  readonly violation: Violation | undefined
}

/** Starts a server with an empty disk. */
export const startNode = (setup: Setup, server: ServerId): NodeStep =>
  new Host(setup, { peer: initial(setup.configOf(server)), disk: emptyDisk, writes: [] }).run((host) => host.start())

/** Lets a server take an action. */
export const takeStep = (setup: Setup, node: Node, action: Action): NodeStep =>
  new Host(setup, node).run((host) => {
    if (action.kind === 'Crash') return host.crash(action.kept, action.entries)
    // The writes become durable before the core receives `Persisted`.
    if (action.kind === 'Fsync') host.persist(action.count)
    host.handle(eventOf(action))
  })

const eventOf = (action: Exclude<Action, { kind: 'Crash' }>): Event<Transaction> => {
  switch (action.kind) {
    case 'Lead':
      return electionOf(action.server)
    case 'Follow':
      return electionOf(action.leader)
    case 'Finalize':
      return { kind: 'TimerFired', timer: 'election.finalize' }
    case 'Resend':
      return { kind: 'TimerFired', timer: 'election.resend' }
    case 'Dial':
      return { kind: 'TimerFired', timer: 'learner.reconnect' }
    case 'TimeOut':
      return { kind: 'TimerFired', timer: 'phase.limit' }
    case 'GiveUp':
      return { kind: 'TimerFired', timer: action.timer }
    case 'Drop':
      return { kind: 'Disconnected', from: action.learner, side: 'learner' }
    case 'Submit':
      return { kind: 'Submitted', transaction: action.transaction }
    case 'Fsync':
      // `normalize` numbers the pending writes from 1, so the count is the token of the last one.
      return { kind: 'Persisted', token: action.count }
    case 'Arrive':
    case 'Lose':
      return action.event
  }
}

/** A server during one action. It collects the parts of a `NodeStep`. */
class Host {
  private peer: Peer<Transaction>
  private storage: Storage<Transaction>
  private isConnected: boolean
  private readonly outputs: Output[] = []
  private readonly observations: Observation[] = []
  private startsElection = false
  private violation: Violation | undefined

  constructor(
    private readonly setup: Setup,
    node: Node,
  ) {
    this.peer = node.peer
    this.storage = node
    this.isConnected = connectedLeaderOf(node) !== undefined
  }

  /** Runs the action and returns its result. An exception is a violation, so that it gets a counterexample too. */
  run(act: (host: Host) => void): NodeStep {
    try {
      act(this)
    } catch (error) {
      this.violation ??= { id: 'TOTAL', what: `server ${this.peer.self} throws ${String(error)}`, clauses: [] }
    }
    const { storage, outputs, observations, startsElection, violation } = this
    const node = { peer: normalize(this.peer, this.setup.hasElections), disk: storage.disk, writes: storage.writes }
    return { node, outputs, observations, startsElection, violation }
  }

  /** Starts a new core from the disk. */
  start(): void {
    const { disk } = this.storage
    const config = this.setup.configOf(this.peer.self)
    const before = initial<Transaction>(config)
    const { state, effects } = this.setup.step(config, before, { kind: 'Started', durable: disk })
    this.peer = state
    this.startsElection = true
    this.violation ??=
      checkDeliveries(disk.base, before, state, effects) ?? (this.setup.checksState ? checkState(state) : undefined)
    for (const effect of effects) this.execute(effect, contextOfStep(before, state))
  }

  /** Runs the core on one event, checks the step and executes its effects. */
  handle(event: Event<Transaction>): void {
    if (event.kind === 'Disconnected' && event.side === 'leader') this.isConnected = false
    const before = this.peer
    const { state, effects, clauses } = this.setup.step(this.setup.configOf(before.self), before, event)
    const observations = observeStep(before, state)
    this.peer = state
    this.observations.push(...observations)
    // The core cites ELEC-1 whenever it enters LOOKING.
    this.startsElection ||= clauses.includes('ELEC-1')
    this.violation ??=
      (this.setup.hasElections ? checkElection(before, event, state) : undefined) ??
      checkDeliveries(Histories.committedZxid(before.history), before, state, effects) ??
      checkProposals(state, event, observations, effects) ??
      (this.setup.checksState ? checkState(state) : undefined)

    // Connecting is atomic. After a real election, the leader may be unreachable, so only `Dial` connects.
    const canConnect = !this.setup.hasElections || (event.kind === 'TimerFired' && event.timer === 'learner.reconnect')
    const executed = effects.filter(({ kind }) => kind !== 'Connect' || canConnect)
    for (const effect of executed) this.execute(effect, contextOfStep(before, state))
    for (const effect of executed)
      if (effect.kind === 'Connect') this.handle({ kind: 'Connected', from: effect.to, side: 'leader' })
  }

  /** Makes the `count` oldest pending writes durable. */
  persist(count: number): void {
    for (const write of this.storage.writes.slice(0, count)) this.complete(write)
  }

  crash(kept: number, entries: number): void {
    this.persist(kept)
    const [torn] = this.storage.writes
    if (torn?.durable.kind === 'Append' && entries > 0)
      this.complete({ ...torn, durable: { kind: 'Append', entries: torn.durable.entries.slice(0, entries) } })
    const end = entries > 0 ? logOf(this.storage.disk).at(-1 - entries) : undefined
    const halfway =
      torn?.durable.kind === 'Truncate' && end !== undefined ? truncateHalfway(this.storage, end) : undefined
    if (halfway !== undefined) this.store(halfway)
    const { disk } = this.storage
    this.storage = { disk, writes: [] }
    this.isConnected = false
    // The state machine is lost too. Recovery reloads it from the snapshot on disk.
    this.observations.push({ kind: 'Crashed', zxid: lastZxidOn(disk), applied: Zxids.ZERO }, ...observeRecovery(disk))
    this.start()
  }

  /** `context` is the epoch and the leader under which the server acts. */
  private execute(effect: Effect<Transaction>, context: Context): void {
    switch (effect.kind) {
      case 'Persist':
        return this.store(issueWrite(this.storage, { durable: effect.durable, ...context }))
      case 'Send':
        this.observations.push(...observeMessage(effect.to, context.epoch, effect.message))
        this.outputs.push(effect)
        return
      case 'Notify':
        if (this.setup.hasElections) this.outputs.push(effect)
        return
      case 'Connect':
        this.isConnected = true
        this.outputs.push(effect)
        return
      case 'Disconnect':
        // A connection to the leader that has already ended needs no second close.
        if (effect.side === 'learner' || this.isConnected) this.outputs.push(effect)
        if (effect.side === 'leader') this.isConnected = false
        return
      // No disk is damaged, so a correct server never has a reason to stop.
      case 'HistoriesDiffer':
      case 'Fatal': {
        const what = `server ${this.peer.self} stops with a fatal error: ${effect.reason}`
        this.violation ??= { id: 'fatal', what, clauses: ['SYNC-9', 'RECV-10'] }
        return
      }
      // checks.ts covers the state machine. Timers are actions, and a leader sends a snapshot instead of its log file.
      case 'Deliver':
      case 'InstallSnapshot':
      case 'ServiceChanged':
      case 'Proposed':
      case 'Refused':
      case 'SetTimer':
      case 'CancelTimer':
      case 'SeekLog':
      case 'SendLog':
        return
    }
  }

  private complete(write: PendingWrite<Transaction>): void {
    this.store(completeWrite(this.peer.self, this.storage, write))
  }

  private store(step: StorageStep<Transaction>): void {
    this.storage = step
    this.observations.push(...step.observations)
  }
}
