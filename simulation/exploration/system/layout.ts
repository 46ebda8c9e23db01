/**
 * The layout of a state vector. The components before the budget are interned ids. In order, they are:
 * 1. the servers, including their disks
 * 2. the channels to leaders and to learners, for each ordered pair of servers
 * 3. the notification channels, with fast leader election only
 * 4. the abstract state
 * 5. the budget used
 * 6. with deadlines only, the set of hung servers and the timers of each server
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { TimerName } from '../../../src/core/timer.js'
import { timerNames } from '../../../src/core/timer.js'
import type { Semantics } from './semantics.js'

export interface Layout {
  /** Length of a state vector. */
  readonly width: number
  /** Index of the first channel. The servers precede it in id order. */
  readonly channels: number
  readonly abstract: number
  readonly budget: number
  readonly toLeader: (learner: ServerId, leader: ServerId) => number
  readonly toLearner: (learner: ServerId, leader: ServerId) => number
  /** Returns the index of a notification channel. Valid only with fast leader election. */
  readonly toVoter: (from: ServerId, to: ServerId) => number
  /** Index of a bit set. Bit n is set if server n hangs. */
  readonly hung: number
  /** Index of the first timer. The timers end the vector. */
  readonly timers: number
  /** Returns the index of a timer. It holds 0 if the timer is off, and otherwise 1 plus the remaining milliseconds. */
  readonly timer: (server: ServerId, name: TimerName) => number
}

/** Returns the vector layout for servers with ids 1 to n. */
export const layoutOf = (servers: readonly ServerId[], { hasElections, hasDeadlines }: Semantics): Layout => {
  const count = servers.length
  const pairs = count * (count - 1)
  /** Numbers the ordered pairs of distinct servers from 0 to `pairs` − 1. */
  const pair = (from: ServerId, to: ServerId): number => (from - 1) * (count - 1) + (to < from ? to - 1 : to - 2)
  // Each pair has a channel to the leader, one to the learner and, with real elections, one for notifications.
  const abstract = count + (hasElections ? 3 : 2) * pairs
  const hung = abstract + 2
  return {
    width: hasDeadlines ? hung + 1 + count * timerNames.length : hung,
    channels: count,
    abstract,
    budget: abstract + 1,
    toLeader: (learner, leader) => count + pair(learner, leader),
    toLearner: (learner, leader) => count + pairs + pair(learner, leader),
    toVoter: (from, to) => count + 2 * pairs + pair(from, to),
    hung,
    timers: hung + 1,
    timer: (server, name) => hung + 1 + (server - 1) * timerNames.length + timerNames.indexOf(name),
  }
}
