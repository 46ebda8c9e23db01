/**
 * The invariants of one server's state (state.ts), which hold after every step. The fuzzer and the explorer check them.
 * `step` does not, because some take time in proportion to the history in memory.
 */
import type { Configuration } from './configuration.js'
import { lastZxid } from './history.js'
import { isVotingMember } from './membership.js'
import type { Entry } from './message.js'
import type { Sequence } from './sequence.js'
import * as Sequences from './sequence.js'
import type { Leading, Learning, Peer } from './state.js'
import type { Zxid } from './zxid.js'
import { isAfter, isBefore } from './zxid.js'

/** Named conditions. */
type Invariants = Readonly<Record<string, boolean>>

/** Returns the names of the invariants that the state violates. The list is empty for every state of a correct run. */
export const validate = <T>(peer: Peer<T>): readonly string[] =>
  [ofServer(peer), ofRole(peer)].flatMap((all) => Object.keys(all).filter((name) => !all[name]))

const ofServer = <T>({
  acceptedEpoch,
  currentEpoch,
  history,
  configuration,
  pending,
  nextToken,
}: Peer<T>): Invariants => ({
  'the adopted epoch is promised': currentEpoch <= acceptedEpoch,
  'the epoch of each entry is promised': lastZxid(history).epoch <= acceptedEpoch,
  'the zxids increase from the base': eachFollows(history.base, history.entries, isBefore),
  'the delivered entries are a prefix': history.delivered >= 0 && history.delivered <= history.entries.length,
  'each pending write has a token': pending.length < nextToken,
  'the committed configuration is not after the last one': !isAfter(
    configuration.committed.version,
    configuration.lastSeen.version,
  ),
  'the members are sorted by id': isSorted(configuration.committed) && isSorted(configuration.lastSeen),
  'the sequences have whole chunks': Sequences.isWellFormed(history.entries) && Sequences.isWellFormed(pending),
})

const ofRole = <T>(peer: Peer<T>): Invariants => {
  const { role, acceptedEpoch } = peer
  if (!('phase' in role)) return {}
  return {
    'the phase is in the promised epoch': !('epoch' in role.phase) || role.phase.epoch === acceptedEpoch,
    ...(role.kind === 'Leading' ? ofLeader(peer, role) : ofLearner(peer, role)),
  }
}

const ofLeader = <T>(peer: Peer<T>, { learners, ownAck }: Leading): Invariants => ({
  'the leader acknowledges only its own history': !isAfter(ownAck, lastZxid(peer.history)),
  'each learner has one connection': learners.every(
    ({ id }, index) => learners.findIndex((other) => other.id === id) === index,
  ),
  'only voting followers count': learners.every(
    ({ id, isCounted, isObserver }) => !isCounted || (!isObserver && isVotingMember(peer, id)),
  ),
})

const ofLearner = <T>({ history }: Peer<T>, { leader, finalVote, phase }: Learning<T>): Invariants => ({
  'the learner follows the elected server': leader === finalVote.vote.leader,
  'the sync batch has no gap within an epoch':
    !('batch' in phase) || eachFollows(phase.batch.snapshot ?? lastZxid(history), phase.batch.entries, isGapless),
})

/** An epoch may begin with any counter, because the simulator skips some to reach their overflow. */
const isGapless = (previous: Zxid, next: Zxid): boolean =>
  next.epoch === previous.epoch && previous.counter > 0
    ? next.counter === previous.counter + 1
    : isAfter(next, previous)

/** Returns whether each entry may follow its predecessor. That of the first entry is `start`. */
const eachFollows = <T>(
  start: Zxid,
  entries: Sequence<Entry<T>>,
  mayFollow: (previous: Zxid, next: Zxid) => boolean,
): boolean => Sequences.toArray(entries).every(({ zxid }, index, all) => mayFollow(all[index - 1]?.zxid ?? start, zxid))

const isSorted = ({ members }: Configuration): boolean =>
  members.slice(1).every(({ id }, index) => id > (members[index]?.id ?? id))
