/** The museum bugs that the tests of the core inject. */
import { faults } from '../../../simulation/bugs/catalogue.js'
import type { Fault } from '../../../simulation/bugs/fault.js'

/** Safety bugs, which random schedules detect. */
export const mutants = {
  'ZK-335 histories are compared by zxid only': faults['histories are compared by zxid only'],
  'ZK-1154 range instead of membership': faults['leader assumes that its window contains every zxid in its range'],
  'ZK-1291 epoch offered before it is durable': faults['leader sends LEADERINFO before acceptedEpoch is durable'],
  'ZK-1282 currentEpoch after the ACK': faults['learner acknowledges NEWLEADER before currentEpoch is durable'],
  'ZK-1319 an empty server is treated as up to date': faults['leader treats an empty learner as in sync'],
  'ZK-2959 observers counted': faults['observers count toward quorums'],
  'ZK-3911 NEWLEADER acknowledged before the history is durable':
    faults['learner acknowledges NEWLEADER before the history is durable'],
  'ZK-4643 currentEpoch before the history': faults['learner persists currentEpoch before the history'],
  'ACKEPOCH is sent before the promise is durable': faults['learner sends ACKEPOCH before acceptedEpoch is durable'],
  'ACK is sent before the proposal is durable': faults['follower acknowledges a proposal before it is durable'],
  'the leader does not store the epoch that it adopts': faults['leader does not persist currentEpoch'],
  'the leader ignores a follower with a more recent history': faults['histories are never compared'],
  'commit without a quorum': faults['one voter commits a proposal'],
  'established without a quorum': faults['one voter establishes an epoch'],
  'discovery without a quorum': faults['one voter completes discovery'],
  'an older epoch is accepted': faults['learner promises an older epoch'],
  'a learner behind the committed window receives DIFF': faults['leader sends DIFF to a learner behind its window'],
} as const satisfies Readonly<Record<string, Fault>>
