/**
 * Checks that one process executes all effects in order (HOST-2), and applies exactly what is delivered (HOST-6). It
 * must also give its core the configuration of each state that it loads (HOST-1, HOST-5), and keep the core's state
 * valid.
 */
import type { Configuration } from '../../../../src/core/configuration.js'
import type { Effect } from '../../../../src/core/effect.js'
import { isEnabled } from '../../../../src/core/membership.js'
import * as Sequences from '../../../../src/core/sequence.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import { configurationOf } from '../../../../src/service/configuration-node.js'
import type { Database } from '../../../../src/service/database.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { checkPeer } from '../../../checks/core-state.js'
import { isSameValue } from '../../../world/equality.js'
import { isCorePacket } from '../../../world/machines/node.js'
import type { CoreStep, HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'
import type { Log } from './logs.js'
import { describeStateDifferences, isStateOf, lastReconfiguration, upTo } from './logs.js'
import { lastApplied } from './promised-disk.js'

type AnyEffect = Effect<Transaction> | ServerEffect

/** Returns the disk or the connection on which the order of an effect matters. PINGs are exempt. */
const channelOf = (effect: AnyEffect): string | undefined => {
  if (effect.kind === 'Persist') return 'its disk'
  if (effect.kind === 'SendLog') return `learner ${effect.to}`
  if (effect.kind === 'Disconnect') return `${effect.side} ${effect.from}`
  if (effect.kind !== 'Send') return undefined
  const isEssential =
    'packet' in effect ? isCorePacket(effect.packet) && effect.packet.type !== 'PING' : effect.message.type !== 'PING'
  return isEssential ? `${effect.side} ${effect.to}` : undefined
}

export class StepCheck implements HostHooks {
  private last: HostStep | undefined
  /** The number of effects of the last step that the shell has executed. */
  private executed = 0
  /** The entries that the core has delivered. The server may apply them later. */
  private delivered: Log
  /** For each channel, the core's effects that the server has postponed, with the entries delivered before each. */
  private readonly postponed = new Map<string, { readonly effect: Effect<Transaction>; readonly delivered: Log }[]>()

  constructor(private readonly context: Context) {
    this.delivered = context.logs.empty
  }

  beforeEffects(step: HostStep): void {
    if (step.after.peer !== step.before.peer)
      checkPeer(step.after.peer, (clause, what) => this.context.ensemble.log.report(clause, what))
    const { last, context } = this
    if (last !== undefined && (step.before !== last.after || step.config !== last.config))
      context.report('HOST-2', 'takes a step from another state or configuration than that of its last step')
    if (this.executed < (last?.effects.length ?? 0))
      context.report('HOST-2', `takes a step before it has executed ${last?.effects[this.executed]?.kind}`)
    this.last = step
    this.executed = 0
    for (const each of step.core) this.follow(each)
    if (isEnabled(step.config.core)) for (const each of step.core) this.checkConfiguration(each)
    for (const effect of step.effects) this.match(effect)
    this.checkStateMachine(step)
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    if (effect !== this.last?.effects[this.executed++])
      this.context.report('HOST-2', `executes ${effect.kind} out of order`)
  }

  /** Records the effects of one step of the core. */
  private follow({ event, effects }: CoreStep): void {
    const { logs } = this.context
    if (event.kind === 'Connected' || event.kind === 'Disconnected')
      this.postponed.delete(`${event.side} ${event.from}`)
    if (event.kind === 'Started') this.deliver(logs.endingAt(lastApplied(event.durable)))
    for (const effect of effects) {
      if (effect.kind === 'Deliver') this.deliver(logs.extend(this.delivered, effect.entry))
      if (effect.kind === 'InstallSnapshot') this.deliver(logs.endingAt(effect.zxid))
      const channel = channelOf(effect)
      if (channel === undefined) continue
      this.postponed.getOrInsert(channel, []).push({ effect, delivered: this.delivered })
    }
  }

  private checkConfiguration({ event }: CoreStep): void {
    const { logs, report } = this.context
    if (event.kind === 'Started' && !isReadFrom(logs.endingAt(lastApplied(event.durable)), event.durable.configuration))
      report('HOST-1', 'starts with a configuration that is not the last one that it has applied')
    if (event.kind !== 'Received' || event.message.type !== 'SNAP') return
    if (!isReadFrom(logs.endingAt(event.message.zxid), event.message.configuration))
      report('HOST-5', 'reports a SNAP with a configuration that is not the last one in its history')
  }

  /** Checks the conclusion of the theorem: of any two delivered logs, one is a prefix of the other. */
  private deliver(log: Log | undefined): void {
    const { logs, report } = this.context
    if (log === undefined || !logs.deliver(log))
      return report(
        'TOTAL-ORDER',
        `delivers a history that conflicts with another after ${Zxids.show(this.delivered.zxid)}`,
      )
    this.delivered = log
  }

  /** Checks that an effect of the server is the oldest one of the core on its channel. Closing drops the older ones. */
  private match(actual: ServerEffect): void {
    const channel = channelOf(actual)
    if (channel === undefined) return
    const queue = this.postponed.get(channel) ?? []
    if (actual.kind === 'Disconnect')
      return void queue.splice(0, queue.findIndex(({ effect }) => effect.kind === 'Disconnect') + 1)
    const { report } = this.context
    const next = queue.shift()
    if (next === undefined || !isExecutionOf(actual, next.effect))
      return report('HOST-2', `executes a ${actual.kind} for ${channel} that is not the next one of its core`)
    // A SNAP must carry the state of the entries that the core had delivered when it sent the message.
    if (actual.kind === 'Send' && actual.packet.type === 'SNAP' && !isStateOf(actual.packet.snapshot, next.delivered))
      report('HOST-6', `sends ${channel} a SNAP that ${describeWrongState(actual.packet.snapshot, next.delivered)}`)
  }

  private checkStateMachine({ before, after }: HostStep): void {
    const { report } = this.context
    const { database, deferred } = after
    const isCaughtUp = Sequences.isEmpty(deferred)
    for (const [channel, [first]] of isCaughtUp ? this.postponed : [])
      if (first !== undefined) report('HOST-2', `omits a ${first.effect.kind} of its core for ${channel}`)
    const applied = isCaughtUp ? this.delivered : upTo(this.delivered, database.lastProcessed)
    const isUnchanged = database === before.database && Zxids.equals(database.lastProcessed, applied.zxid)
    if (!isUnchanged && !isStateOf(database, applied))
      report('HOST-6', `has a state machine that ${describeWrongState(database, applied)}`)
  }
}

const describeWrongState = (database: Database, delivered: Log): string =>
  `is not the result of its deliveries up to ${Zxids.show(delivered.zxid)}: ${describeStateDifferences(database, delivered)}`

/** Returns whether the configuration has the zxid and quorums of the log's last reconfiguration, or both are absent. */
const isReadFrom = (log: Log | undefined, configuration: Configuration | undefined): boolean => {
  const entry = log && lastReconfiguration(log)
  const quorums = entry && configurationOf(entry.transaction)?.quorums
  return isSameValue(configuration?.version, entry?.zxid) && isSameValue(configuration?.quorums, quorums)
}

const isExecutionOf = (actual: ServerEffect, expected: Effect<Transaction>): boolean => {
  if (actual.kind === 'Persist')
    return expected.kind === 'Persist' && actual.durable === expected.durable && actual.token === expected.token
  if (actual.kind !== 'Send' || expected.kind !== 'Send') return actual === expected
  const { packet } = actual
  // The server adds a configuration for Apache ZooKeeper's learners.
  if (packet.type === 'NEWLEADER')
    return expected.message.type === 'NEWLEADER' && packet.epoch === expected.message.epoch
  return packet.type === 'SNAP' ? expected.message.type === 'SNAP' : packet === expected.message
}
