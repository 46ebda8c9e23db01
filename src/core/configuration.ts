/**
 * The configuration of an ensemble: its members and its quorum system.
 *
 * Reconfiguration changes it, so it is part of the server's state. The core does not interpret addresses.
 */
import type { QuorumSystem, ServerId } from './quorum.js'
import type { Zxid } from './zxid.js'
import * as Zxids from './zxid.js'

export type { ServerId } from './quorum.js'

/** The placeholder candidate in a non-voter's initial vote (ELEC-1). It is −2^63 on the wire. */
export const NO_SERVER: ServerId = Number.MIN_SAFE_INTEGER

/** ZooKeeper's names for a voter and a non-voting member. */
export type MemberRole = 'participant' | 'observer'

/** An address for server-to-server connections. */
export interface MemberAddress {
  /** A host name or IP address. */
  readonly host: string
  /** The port on which the server accepts learners. */
  readonly quorumPort: number
  /** The port on which the server receives notifications. */
  readonly electionPort: number
}

/** One server of the ensemble, as described by a `server.N` line. */
export interface Member extends MemberAddress {
  /** The N of `server.N`. */
  readonly id: ServerId
  /** Only a participant counts toward quorums (OBS-1). */
  readonly role: MemberRole
  /** Additional addresses of the same server. Absent if there are none. */
  readonly otherAddresses?: readonly MemberAddress[]
  /** The address for client connections, if the `server.N` line specifies one. */
  readonly clientAddress?: { readonly host: string; readonly port: number }
}

/** One version of the ensemble's membership. */
export interface Configuration {
  /** The zxid of the transaction that proposed this configuration, or zero for a static file (RECFG-9). */
  readonly version: Zxid
  /** The voters and observers, sorted by id and without duplicates. */
  readonly members: readonly Member[]
  /** The voters and the rule for forming quorums from them. */
  readonly quorums: QuorumSystem
}

/**
 * Returns a configuration with majority quorums, for a caller that reaches servers by id. The addresses are empty,
 * because the core never reads them.
 */
export const staticConfiguration = (
  voters: readonly ServerId[],
  observers: readonly ServerId[] = [],
): Configuration => ({
  version: Zxids.ZERO,
  members: [...voters, ...observers]
    .toSorted((one, other) => one - other)
    .map((id) => ({
      id,
      role: voters.includes(id) ? 'participant' : 'observer',
      host: '',
      quorumPort: 0,
      electionPort: 0,
    })),
  quorums: { kind: 'Majority', voters },
})

/** Returns false for a configuration that only a zoo.cfg lists, which has version zero (RECFG-9). */
export const isReplicated = ({ version }: Configuration): boolean => Zxids.isAfter(version, Zxids.ZERO)
