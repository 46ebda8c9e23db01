/** Gives each event that a server can handle an integer id. Equal events get the same id. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Event } from '../../../src/core/event.js'
import { timerNames } from '../../../src/core/timer.js'
import type { Channels, Item } from './channels.js'
import { configurationWith, votersFor } from './configurations.js'
import { memoize } from '../engine/hash.js'
import { makeInterner, serialize } from '../engine/intern.js'
import type { LocalEvent } from './node-step.js'
import { electionNotification, configurationNotification } from './oracle.js'
import type { Transaction } from './node-state.js'
import type { StepCache } from './step-cache.js'

export interface Events {
  readonly reconnect: number
  readonly phaseLimit: number
  readonly finalize: number
  readonly resend: number
  readonly leaderPing: number
  /** The expiry of each timer, in the order of `timerNames`. */
  readonly timers: readonly number[]
  /** A notification from server `through` that makes the receiver accept `leader` as elected (oracle.ts). */
  readonly elected: (through: ServerId, leader: ServerId) => number
  readonly submitted: (transaction: Transaction) => number
  readonly reconfigured: (transaction: Transaction) => number
  readonly lostLearner: (from: ServerId) => number
  readonly synced: (count: number) => number
  /**
   * A crash. `kept` is the number of unsynced writes that survive, oldest first. If the next write is an append,
   * `entries` is the number of its entries that also survive.
   */
  readonly crashed: (kept: number, entries: number) => number
  /** A crash that damages the log. `entries` is the number of log entries that survive. */
  readonly damaged: (kept: number, entries: number) => number
  readonly wiped: number
  readonly stopped: number
  /** The arrival of a channel item from a leader or a learner. */
  readonly arrived: (item: number, from: ServerId, isFromLearner: boolean) => number
  readonly announced: (configuration: number, from: ServerId) => number
  /** Interns a configuration and returns its id. */
  readonly internConfiguration: (configuration: Configuration) => number
  readonly configurationOf: (number: number) => Configuration
}

/** An exclusive upper bound on server ids, used to pack cache keys. */
const SERVER_RADIX = 16

/** An exclusive upper bound on the entries per append, used to pack cache keys. */
const ENTRY_RADIX = 64

/** Memoizes a function of two integers, of which the second is less than `radix`. */
const memoizePair = (
  radix: number,
  compute: (high: number, low: number) => number,
): ((high: number, low: number) => number) => {
  const lookUp = memoize((key) => compute(Math.floor(key / radix), key % radix))
  return (high, low) => lookUp(radix * high + low)
}

/**
 * Creates the ids of all events. A timer has one fixed id. Every other event has a memoized function from its arguments
 * to its id, so the search builds each event only once. `memoizePair` takes an upper bound on the second argument, and
 * packs both arguments into one cache key.
 */
export const makeEvents = (
  steps: Pick<StepCache<unknown>, 'internEvent'>,
  channels: Pick<Channels, 'itemOf'>,
): Events => {
  // Returns the id of a core event that leaves the connection to the leader open.
  const core = (event: Event<Transaction>): number => steps.internEvent({ kind: 'Core', event, isLinked: true })
  const arrivalsFrom = (side: 'leader' | 'learner') =>
    memoizePair(SERVER_RADIX, (item, from) => steps.internEvent(arrival(channels.itemOf(item), from, side)))
  const [fromLeader, fromLearner] = [arrivalsFrom('leader'), arrivalsFrom('learner')]
  const configurations = makeInterner<Configuration>(serialize)
  return {
    reconnect: core({ kind: 'TimerFired', timer: 'learner.reconnect' }),
    phaseLimit: core({ kind: 'TimerFired', timer: 'phase.limit' }),
    finalize: core({ kind: 'TimerFired', timer: 'election.finalize' }),
    resend: core({ kind: 'TimerFired', timer: 'election.resend' }),
    leaderPing: core({ kind: 'TimerFired', timer: 'leader.ping' }),
    timers: timerNames.map((timer) => core({ kind: 'TimerFired', timer })),
    elected: memoizePair(SERVER_RADIX, (through, leader) => core(electionNotification(leader, through))),
    submitted: memoize((transaction) => core({ kind: 'Submitted', transaction })),
    reconfigured: memoize((transaction) =>
      core({ kind: 'Submitted', transaction, configuration: configurationWith(votersFor(transaction) ?? []) }),
    ),
    lostLearner: memoize((from) => core({ kind: 'Disconnected', from, side: 'learner' })),
    synced: memoize((count) => steps.internEvent({ kind: 'Sync', count })),
    crashed: memoizePair(ENTRY_RADIX, (kept, entries) =>
      steps.internEvent({ kind: 'Crash', kept, ...(entries === 0 ? {} : { entries }) }),
    ),
    damaged: memoizePair(ENTRY_RADIX, (kept, entries) => steps.internEvent({ kind: 'Damage', kept, entries })),
    wiped: steps.internEvent({ kind: 'Wipe' }),
    stopped: steps.internEvent({ kind: 'Stop' }),
    arrived: (item, from, isFromLearner) => (isFromLearner ? fromLearner(item, from) : fromLeader(item, from)),
    announced: memoizePair(SERVER_RADIX, (configuration, from) =>
      core(configurationNotification(from, configurations.valueOf(configuration))),
    ),
    internConfiguration: configurations.intern,
    configurationOf: configurations.valueOf,
  }
}

/**
 * Returns the event for an item that arrives from server `from`, whose end of the connection is `side`. `isLinked` is
 * false only if the item closes the receiver's connection to its leader.
 */
const arrival = (item: Item, from: ServerId, side: 'leader' | 'learner'): LocalEvent => {
  switch (item.kind) {
    case 'Open':
      return { kind: 'Core', event: { kind: 'Connected', from, side }, isLinked: true }
    case 'Closed':
      return { kind: 'Core', event: { kind: 'Disconnected', from, side }, isLinked: side === 'learner' }
    case 'Message':
      return { kind: 'Core', event: { kind: 'Received', from, side, message: item.message }, isLinked: true }
    case 'Notification':
      return { kind: 'Core', event: { kind: 'Notified', from, notification: item.notification }, isLinked: true }
  }
}
