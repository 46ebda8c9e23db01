/**
 * Gives each quorum an id, because the abstract system treats a quorum as a single value rather than as a set.
 *
 * The minimal quorums of the initial configuration exist from the start. Those of later configurations are created on
 * first use.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import { isQuorum, votersOf } from '../../src/core/quorum.js'

export interface QuorumElement {
  readonly id: number
  readonly members: readonly ServerId[]
}

/** The quorums that can authorize an action. */
export interface QuorumRequirement {
  readonly quorums: readonly QuorumElement[]
  /** A description of the voters or configurations, for violation messages. */
  readonly description: string
  readonly clauses: readonly string[]
}

/**
 * Returns the minimal sets of servers that contain a quorum of each of `systems`, with their ids. The server
 * `including` is added to every set, even if it is not a voter.
 */
export type QuorumsOf = (systems: readonly QuorumSystem[], including?: ServerId) => readonly QuorumElement[]

/** Returns the minimal sets that contain a quorum of every system. Checking these sets covers all larger quorums. */
export const minimalQuorums = (systems: readonly QuorumSystem[]): readonly (readonly ServerId[])[] => {
  const voters = [...new Set(systems.flatMap(votersOf))]
  // Each subset corresponds to one bit mask over the voters.
  const subsets = Array.from({ length: 2 ** voters.length }, (_, bits) =>
    voters.filter((__, index) => (bits >> index) & 1),
  )
  const isJointQuorum = (members: readonly ServerId[]): boolean =>
    systems.every((system) => isQuorum(system, (server) => members.includes(server)))
  return subsets.filter(
    (members) =>
      isJointQuorum(members) &&
      members.every((removed) => !isJointQuorum(members.filter((member) => member !== removed))),
  )
}

/**
 * Returns the quorums that exist at the start of a run. For majorities, these are the minimal quorums. A leader needs a
 * quorum that contains it, but a voter with a low weight may be in no minimal quorum. With weights, the result
 * therefore also includes every minimal quorum with one extra voter.
 */
export const initialQuorums = (system: QuorumSystem): readonly (readonly ServerId[])[] => {
  const minimal = minimalQuorums([system])
  if (system.kind === 'Majority') return minimal
  const larger = minimal.flatMap((members) =>
    votersOf(system).flatMap((voter) => (members.includes(voter) ? [] : [[...members, voter]])),
  )
  // Remove duplicate sets.
  return [...new Map([...minimal, ...larger].map((members) => [keyOf(members), members])).values()]
}

/**
 * Returns a quorum lookup that always gives the same id to the same set of servers. `first` lists the existing quorums.
 * `make` adds a new quorum to the model and returns its id.
 */
export const makeQuorumsOf = (
  first: readonly QuorumElement[],
  make: (members: readonly ServerId[]) => number,
): QuorumsOf => {
  const elements = new Map(first.map((element) => [keyOf(element.members), element]))
  const cache = new Map<string, readonly QuorumElement[]>()
  /** Returns the quorum with these members, and adds it to the model on first use. */
  const elementOf = (members: readonly ServerId[]): QuorumElement => {
    const known = elements.get(keyOf(members))
    if (known !== undefined) return known
    const element = { id: make(members), members }
    elements.set(keyOf(members), element)
    return element
  }
  return (systems, including) => {
    const key = JSON.stringify([systems, including])
    const known = cache.get(key)
    if (known !== undefined) return known
    const sets = minimalQuorums(systems).map((members) =>
      including === undefined || members.includes(including) ? members : [...members, including],
    )
    const result = sets.map(elementOf)
    cache.set(key, result)
    return result
  }
}

const keyOf = (members: readonly ServerId[]): string => members.toSorted((one, other) => one - other).join()
