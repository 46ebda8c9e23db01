/**
 * The configurations in the model. A proposed configuration is a set of voters with no other members. A reconfiguration
 * is an ordinary transaction whose number encodes that set.
 */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Bounds } from './bounds.js'
import { membersOf, serversOf, votersOf } from './bounds.js'
import type { Transaction } from './node-state.js'

export type Voters = readonly ServerId[]

/** A reconfiguration is this offset plus a bit mask: voters 1 and 3 give 128 + 0b101. Other transactions are lower. */
const RECONFIGURATION_OFFSET = 128

/** This limit keeps an encoded reconfiguration within one byte. */
export const MAX_SERVERS = 7

/** Returns a configuration with majority quorums and placeholder addresses. */
export const configurationWith = (
  voters: Voters,
  observers: readonly ServerId[] = [],
  version: Zxids.Zxid = Zxids.ZERO,
): Configuration => ({
  version,
  members: [...voters, ...observers]
    .toSorted((one, other) => one - other)
    .map((id) => ({
      id,
      role: voters.includes(id) ? 'participant' : 'observer',
      host: `server-${id}`,
      quorumPort: 2888,
      electionPort: 3888,
    })),
  quorums: { kind: 'Majority', voters: voters.toSorted((one, other) => one - other) },
})

/** Returns the static configuration with which every server starts, including joiners (RECFG-10). */
export const initialConfiguration = (bounds: Bounds): Configuration => {
  const voters = votersOf(bounds)
  return configurationWith(
    voters,
    membersOf(bounds).filter((id) => !voters.includes(id)),
  )
}

/** Applies a permutation of server ids to a configuration. */
export const permuteConfiguration = (
  { version, members }: Configuration,
  image: (server: ServerId) => ServerId,
): Configuration => {
  const imagesOf = (role: 'participant' | 'observer'): Voters =>
    members.filter((member) => member.role === role).map(({ id }) => image(id))
  return configurationWith(imagesOf('participant'), imagesOf('observer'), version)
}

/** Encodes a reconfiguration to `voters` as a transaction. */
export const transactionFor = (voters: Voters): Transaction =>
  RECONFIGURATION_OFFSET + voters.reduce((sum, voter) => sum + 2 ** (voter - 1), 0)

/** Decodes the voters of a reconfiguration. Returns undefined for any other transaction. */
export const votersFor = (transaction: Transaction): Voters | undefined =>
  transaction <= RECONFIGURATION_OFFSET
    ? undefined
    : Array.from({ length: MAX_SERVERS }, (_, index) => index + 1).filter(
        (server) => ((transaction - RECONFIGURATION_OFFSET) >> (server - 1)) & 1,
      )

/** Applies a permutation of server ids to a reconfiguration. Other transactions are unchanged. */
export const permuteTransaction = (transaction: Transaction, image: (server: ServerId) => ServerId): Transaction => {
  const voters = votersFor(transaction)
  return voters === undefined ? transaction : transactionFor(voters.map(image))
}

/**
 * Returns the voter sets that leaders may propose. By default, these are all non-empty sets. Otherwise they are the
 * sets in `reconfigureTo`, plus every set obtained by swapping interchangeable servers.
 */
export const candidatesOf = (bounds: Bounds): readonly Voters[] => {
  const all = nonEmptySubsetsOf(serversOf(bounds))
  const { reconfigureTo } = bounds
  if (reconfigureTo === undefined) return all
  const wanted = new Set(reconfigureTo.map((voters) => orbitOf(bounds, voters)))
  return all.filter((voters) => wanted.has(orbitOf(bounds, voters)))
}

/** Returns a key that symmetric voter sets share. For example, any two initial voters plus one joiner give `2,1`. */
const orbitOf = (bounds: Bounds, voters: Voters): string =>
  symmetrySetsOf(bounds)
    .map((group) => group.filter((server) => voters.includes(server)).length)
    .join()

/** Returns the non-empty groups of interchangeable servers: initial voters, observers and joiners. */
export const symmetrySetsOf = (bounds: Bounds): readonly (readonly ServerId[])[] => {
  const [voters, members] = [votersOf(bounds), membersOf(bounds)]
  const among = (isIn: (server: ServerId) => boolean): readonly ServerId[] => serversOf(bounds).filter(isIn)
  return [
    voters,
    among((server) => members.includes(server) && !voters.includes(server)),
    among((server) => !members.includes(server)),
  ].filter((group) => group.length > 0)
}

/** Returns all non-empty subsets. Each corresponds to a bit mask from 1 to 2^n − 1. */
const nonEmptySubsetsOf = (servers: readonly ServerId[]): readonly Voters[] =>
  Array.from({ length: 2 ** servers.length - 1 }, (_, bits) => servers.filter((__, index) => ((bits + 1) >> index) & 1))
