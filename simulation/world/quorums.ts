/**
 * The checkers' quorum predicate (QUO-1, QUO-2). It is deliberately independent of src/core/quorum.ts, which is under
 * test.
 */
import type { QuorumSystem, ServerId } from '../../src/core/quorum.js'

export interface WeightedVoter {
  readonly voter: ServerId
  readonly weight: number
}

/** Groups of weighted voters. Each voter is in exactly one group. */
export type Groups = readonly (readonly WeightedVoter[])[]

/** Returns whether the servers form a quorum. */
export type QuorumPredicate = (servers: readonly ServerId[]) => boolean

/**
 * Returns the quorum predicate. Without groups, a quorum is a majority of the voters. With groups, a quorum must win a
 * majority of the groups. It wins a group if it holds more than half of that group's weight. Groups of weight 0 are
 * ignored.
 */
export const quorumPredicateOf = (voters: readonly ServerId[], groups: Groups | undefined): QuorumPredicate => {
  // Both cases count what is absent: the servers form a quorum if less than half is missing.
  if (groups === undefined)
    return (servers) => 2 * voters.filter((voter) => !servers.includes(voter)).length < voters.length
  const weightedGroups = groups.filter((group) => weightOf(group) > 0)
  return (servers) => {
    const lostGroups = weightedGroups.filter(
      (group) => 2 * weightOf(group.filter(({ voter }) => !servers.includes(voter))) >= weightOf(group),
    )
    return 2 * lostGroups.length < weightedGroups.length
  }
}

const weightOf = (group: readonly WeightedVoter[]): number => group.reduce((sum, { weight }) => sum + weight, 0)

/** Returns the quorum system for a server's configuration. Omits group members that are not in `voters`. */
export const quorumsOf = (voters: readonly ServerId[], groups: Groups | undefined): QuorumSystem =>
  groups === undefined
    ? { kind: 'Majority', voters }
    : {
        kind: 'Hierarchical',
        groups: groups.map((group, index) => ({
          id: index + 1,
          members: group.flatMap(({ voter, weight }) => (voters.includes(voter) ? [{ id: voter, weight }] : [])),
        })),
      }
