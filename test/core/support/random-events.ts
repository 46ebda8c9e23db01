/** Generates arbitrary events. Numbers are small, so that some events are valid by chance. */
import { emptyDisk } from './server.js'
import type { Event } from '../../../src/core/event.js'
import type { ConnectionSide, QuorumMessage, ServerState } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Peer } from '../../../src/core/state.js'
import type { TimerName } from '../../../src/core/timer.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'

const TIMERS: readonly TimerName[] = [
  'election.finalize',
  'election.resend',
  'learner.reconnect',
  'leader.ping',
  'liveness',
  'phase.limit',
]
const STATES: readonly ServerState[] = ['LOOKING', 'LOOKING', 'FOLLOWING', 'LEADING', 'OBSERVING']
const TYPES = [
  'FOLLOWERINFO',
  'ACKEPOCH',
  'ACK',
  'PING',
  'LEADERINFO',
  'DIFF',
  'TRUNC',
  'SNAP',
  'PROPOSAL',
  'COMMIT',
  'INFORM',
  'NEWLEADER',
  'UPTODATE',
] as const

/** The message types, with extra weight on PROPOSAL. */
const WEIGHTED_TYPES = [...TYPES, 'PROPOSAL', 'PROPOSAL'] as const

/**
 * Returns a random event. Persisted events use tokens near the receiver's `nextToken`. If `follower` is given, half of
 * the messages come from that follower's leader, and half of the zxids use the follower's epoch. Without this bias,
 * most messages would be rejected early.
 */
export const randomEvent = (
  random: (bound: number) => number,
  nextToken: number,
  follower?: Peer<string>,
): Event<string> => {
  const pick = <A>(elements: readonly A[], fallback: A): A => elements[random(elements.length)] ?? fallback
  const zxid = (): Zxid =>
    random(20) === 0
      ? Zxids.UNTRUSTED
      : Zxids.zxid(follower !== undefined && random(2) === 0 ? follower.currentEpoch : random(4), random(4))
  const leader = follower?.role.kind === 'Following' && random(2) === 0 ? follower.role.leader : undefined
  const from = leader ?? pick([1, 2, 2, 3, 3, 3, 4, 5], 3)
  const side = leader === undefined ? pick<ConnectionSide>(['leader', 'learner'], 'leader') : 'leader'
  switch (random(12)) {
    case 0:
      return random(20) === 0
        ? {
            kind: 'Started',
            durable: { ...emptyDisk, acceptedEpoch: random(3), currentEpoch: random(3), entries: Sequences.empty() },
          }
        : { kind: 'Submitted', transaction: 'wild' }
    case 1:
    case 2: {
      const vote = { leader: 1 + random(4), zxid: zxid(), peerEpoch: random(3) }
      const notification = {
        state: pick(STATES, 'LOOKING'),
        vote,
        round: BigInt(random(4)),
        configurationVersion: Zxids.ZERO,
      }
      return { kind: 'Notified', from, notification }
    }
    case 3:
      return { kind: 'Connected', from, side }
    case 4:
      return random(3) === 0 ? { kind: 'Disconnected', from, side } : { kind: 'Submitted', transaction: 'wild' }
    case 5: {
      const which = random(3)
      if (which === 0) return { kind: 'TimerFired', timer: pick(TIMERS, 'liveness') }
      return which === 1 ? { kind: 'Progressed', from, side } : { kind: 'Submitted', transaction: 'wild' }
    }
    case 6:
    case 7:
      return { kind: 'Persisted', token: nextToken - 3 + random(5) }
    default:
      return {
        kind: 'Received',
        from,
        side,
        message: randomMessage(random, pick(follower === undefined ? TYPES : WEIGHTED_TYPES, 'UPTODATE'), zxid),
      }
  }
}

const randomMessage = (
  random: (bound: number) => number,
  type: (typeof WEIGHTED_TYPES)[number],
  zxid: () => Zxid,
): QuorumMessage<string> => {
  switch (type) {
    case 'FOLLOWERINFO':
      return {
        type,
        role: random(4) === 0 ? 'observer' : 'participant',
        acceptedEpoch: random(4),
        configurationVersion: random(9) === 0 ? zxid() : Zxids.ZERO,
      }
    case 'ACKEPOCH':
      return { type, currentEpoch: random(4) - 1, lastZxid: zxid() }
    case 'LEADERINFO':
    case 'NEWLEADER':
      return { type, epoch: random(5) }
    case 'PROPOSAL':
    case 'INFORM':
      return { type, entry: { zxid: zxid(), transaction: 'wild' } }
    case 'UPTODATE':
      return { type }
    default:
      return { type, zxid: zxid() }
  }
}
