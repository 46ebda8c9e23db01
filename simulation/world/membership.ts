/** Follows the reconfigurations of a run, as an operator who can read every disk would. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable } from '../../src/core/effect.js'
import { votersOf } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Transaction } from '../../src/service/transaction.js'

export interface Membership {
  /** The voters of the initial configuration and of all configurations proposed so far. */
  readonly everVoters: readonly ServerId[]
  /** The zxid of the last reconfiguration that a server has activated, or zero before the first one. */
  readonly version: Zxid
}

/** Returns the membership after some server has issued a disk write. */
export const afterWrite = (membership: Membership, durable: Durable<Transaction>): Membership => {
  if (durable.kind === 'Configuration') {
    const { version } = durable.configuration
    // A version with counter 0 only labels the initial configuration.
    const isNewer = version.counter !== 0 && Zxids.isAfter(version, membership.version)
    return isNewer ? { ...membership, version } : membership
  }
  if (durable.kind !== 'Append' && durable.kind !== 'Snapshot') return membership
  const proposed = durable.entries.flatMap(({ configuration }) =>
    configuration ? votersOf(configuration.quorums) : [],
  )
  if (proposed.length === 0) return membership
  return { ...membership, everVoters: [...new Set([...membership.everVoters, ...proposed])] }
}
