/** Decides whether some servers must elect a leader by themselves, although their configurations differ (RECFG-7). */
import type { ServerId } from '../../src/core/configuration.js'
import { lastZxid } from '../../src/core/history.js'
import type { Peer } from '../../src/core/state.js'
import * as Zxids from '../../src/core/zxid.js'
import { quorumPredicateOf } from '../world/quorums.js'
import { votersIn } from './members.js'

type Survivor = Peer<unknown>

/**
 * Applies Raft's rule: a candidate wins if a majority of its own last configuration is complete, and not ahead of it.
 * The only exception is a voter that has missed the candidate's addition, if no survivor vouches for the candidate.
 */
export const canElect = (survivors: readonly Survivor[]): boolean => {
  const complete = survivors.filter(({ incomplete }) => incomplete === undefined)
  return complete.some((candidate) => {
    const supporters = complete.filter(
      (voter) => !isAhead(voter, candidate) && votersKnownTo(voter, survivors).has(candidate.self),
    )
    const isQuorum = quorumPredicateOf(votersIn(candidate.configuration.lastSeen), undefined)
    return loggedVotersOf(candidate).includes(candidate.self) && isQuorum(supporters.map(({ self }) => self))
  })
}

const isAhead = (one: Survivor, other: Survivor): boolean =>
  one.currentEpoch === other.currentEpoch
    ? Zxids.isAfter(lastZxid(one.history), lastZxid(other.history))
    : one.currentEpoch > other.currentEpoch

const loggedVotersOf = ({ configuration: { committed, lastSeen } }: Survivor): readonly ServerId[] =>
  [committed, lastSeen].flatMap(votersIn)

/** Returns the voters in the server's history, and those for which one of them vouches, directly or not. */
const votersKnownTo = (server: Survivor, survivors: readonly Survivor[]): ReadonlySet<ServerId> => {
  const known = new Set(loggedVotersOf(server))
  // The loop also visits the ids that it adds.
  for (const id of known) {
    const hint = survivors.find(({ self }) => self === id)?.configuration.lastSeen
    if (hint !== undefined && Zxids.isAfter(hint.version, server.configuration.committed.version))
      for (const vouched of votersIn(hint)) known.add(vouched)
  }
  return known
}
