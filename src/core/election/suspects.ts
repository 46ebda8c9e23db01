/**
 * Suspicion of elected servers that fail to lead (ELEC-15).
 *
 * The best candidate wins every election. If its disk hangs or its quorum port is unreachable, the other servers must
 * pass it over for one election.
 */
import type { Timing } from '../config.js'
import type { ServerId } from '../configuration.js'
import type { FailedLeaders, Looking, Peer } from '../state.js'

/** The time for which a suspect is ignored. It allows the other voters to elect another candidate. */
const SUSPICION_MS = 600

/** The same time if another voter lags behind. It outlasts that voter's connection retries (DISC-1). */
const LONG_SUSPICION_MS = 3_000

/** The initial record. A server returns to it once it has served clients. */
export const NO_FAILED_LEADERS: FailedLeaders = new Map()

/** Returns whether this server neither votes for the candidate nor joins it. */
export const isSuspected = ({ failedLeaders }: Peer<unknown>, candidate: ServerId): boolean =>
  (failedLeaders.get(candidate) ?? 'Failed') !== 'Failed'

/** Returns whether this server excludes any candidate. */
export const hasSuspects = (peer: Peer<unknown>): boolean =>
  [...peer.failedLeaders.keys()].some((leader) => isSuspected(peer, leader))

/** How a leader failed: it accepted no connection, it exceeded initLimit, or the synchronization broke off. */
export type Failure = 'Unreachable' | 'TimedOut' | 'Aborted'

/**
 * Records that the leader did not synchronize this server (ELEC-15.1). A leader with the standing `Suspected` or
 * `Unreachable` is a suspect, which this server neither votes for nor joins. The standing `Failed` is only a record.
 */
export const recordFailure = <T>(peer: Peer<T>, leader: ServerId, failure: Failure): Peer<T> => {
  // The map is ordered by recency, so the leader is removed here and appended below.
  const others = [...peer.failedLeaders].filter(([id]) => id !== leader)
  if (failure === 'Aborted') {
    // One aborted synchronization is normal (DISC-2, DISC-5), so only a second failure makes the leader a suspect.
    const standing = peer.failedLeaders.has(leader) ? 'Suspected' : 'Failed'
    return { ...peer, failedLeaders: new Map([...others, [leader, standing]]) }
  }
  const standing = failure === 'Unreachable' ? 'Unreachable' : 'Suspected'
  // The last key is the previous failed leader. It becomes a suspect again, or two faulty candidates could take turns.
  const renewed = [...peer.failedLeaders.keys()].slice(-1).map((id) => [id, standing] as const)
  return { ...peer, failedLeaders: new Map([...others, ...renewed, [leader, standing]]) }
}

/**
 * Returns whether there are suspects, and their suspicion ends after `lookingMs` in this election (ELEC-15.3). It never
 * ends while a quorum agrees on another candidate, because the new round would discard that agreement.
 */
export const hasSuspicionEnded = (timing: Timing, peer: Peer<unknown>, role: Looking, lookingMs: number): boolean =>
  hasSuspects(peer) && !role.finalizing && lookingMs >= suspicionMs(timing, peer, role)

/**
 * Returns how long this server excludes suspects, the leaders that failed to synchronize it. The time is longer while
 * another voter still follows a suspect, because that voter cannot vote for a replacement yet.
 */
const suspicionMs = (timing: Timing, peer: Peer<unknown>, { received, outOfElection }: Looking): number => {
  const latest = new Map([...outOfElection, ...received])
  // A suspect that reports LOOKING has stopped trying to lead, although a voter may still follow it.
  const hasGivenUp = (leader: ServerId): boolean => isSuspected(peer, leader) && latest.get(leader)?.state === 'LOOKING'
  const isUnreachable = (leader: ServerId): boolean => peer.failedLeaders.get(leader) === 'Unreachable'
  // A voter follows a suspect that has stopped leading. It votes again when its initLimit expires (LIVE-2).
  if (followedLeaders(latest).some(hasGivenUp)) return timing.initLimit * timing.tickTimeMs
  // A voter followed such a suspect earlier, or is dialling an unreachable one. It needs a few seconds to receive this
  // server's next resend, or to run out of connection retries.
  return followedLeaders(outOfElection).some((leader) => hasGivenUp(leader) || isUnreachable(leader))
    ? LONG_SUSPICION_MS
    : SUSPICION_MS
}

/** Returns the leader of each server that reported FOLLOWING. */
const followedLeaders = (votes: Looking['received']): readonly ServerId[] =>
  [...votes.values()].filter(({ state }) => state === 'FOLLOWING').map(({ vote }) => vote.leader)

/** Ends all suspicion. The failures stay on record, so one more failure renews it. */
export const endSuspicion = <T>(peer: Peer<T>): Peer<T> => ({
  ...peer,
  failedLeaders: new Map([...peer.failedLeaders.keys()].map((leader) => [leader, 'Failed'])),
})
