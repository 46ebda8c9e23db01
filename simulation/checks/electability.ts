/** Decides whether some servers must elect a leader by themselves, although their configurations differ (RECFG-7). */
import type { ServerId } from '../../src/core/configuration.js'
import { lastZxid } from '../../src/core/history.js'
import type { Peer } from '../../src/core/state.js'
import * as Zxids from '../../src/core/zxid.js'
import { quorumPredicateOf } from '../world/quorums.js'
import { votersIn } from './members.js'

type AnyPeer = Peer<unknown>

/**
 * Applies Raft's rule: a candidate wins if a majority of its own last configuration is complete, and not ahead of it. A
 * voter that has missed the candidate's addition counts only if it learns of the candidate from a voter that it knows.
 */
export const canElect = (peers: readonly AnyPeer[]): boolean => {
  const complete = peers.filter(({ incomplete }) => incomplete === undefined)
  return complete.some((candidate) => {
    const supporters = complete.filter(
      (voter) => !isAhead(voter, candidate) && votersKnownTo(voter, peers).has(candidate.self),
    )
    const isQuorum = quorumPredicateOf(votersIn(candidate.configuration.lastSeen), undefined)
    return loggedVotersOf(candidate).includes(candidate.self) && isQuorum(supporters.map(({ self }) => self))
  })
}

const isAhead = (one: AnyPeer, other: AnyPeer): boolean =>
  one.currentEpoch === other.currentEpoch
    ? Zxids.isAfter(lastZxid(one.history), lastZxid(other.history))
    : one.currentEpoch > other.currentEpoch

const loggedVotersOf = ({ configuration: { committed, lastSeen } }: AnyPeer): readonly ServerId[] =>
  [committed, lastSeen].flatMap(votersIn)

/** Returns the voters in the server's history, and transitively those in the newer configurations of such voters. */
const votersKnownTo = (server: AnyPeer, peers: readonly AnyPeer[]): ReadonlySet<ServerId> => {
  const known = new Set(loggedVotersOf(server))
  // The loop also visits the ids that it adds.
  for (const id of known) {
    const hint = peers.find(({ self }) => self === id)?.configuration.lastSeen
    if (hint !== undefined && Zxids.isAfter(hint.version, server.configuration.committed.version))
      for (const vouched of votersIn(hint)) known.add(vouched)
  }
  return known
}
