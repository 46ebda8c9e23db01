/** Fixtures for cores with reconfiguration. The first entry, 1:1, records the voters 1, 2 and 3. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { DurableState } from '../../../src/core/effect.js'
import type { Entry } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Server, Setting } from './server.js'
import { ack, broadcasting, commit, configuration, diskOf, enabled, entry, established } from './server.js'

/** Returns a log entry that sets the members. */
export const change = (zxid: string, voters: readonly ServerId[], observers?: readonly ServerId[]): Entry<string> => ({
  ...entry(zxid),
  configuration: configuration(voters, zxid, observers),
})

export const proposed = (entry: Entry<string>) => ({ type: 'PROPOSAL', entry }) as const

/** Returns a disk in epoch 1 whose snapshot ends with a configuration. */
export const diskWith = (inSnapshot: Configuration, ...log: readonly Entry<string>[]): DurableState<string> => ({
  ...diskOf(1, 1),
  base: inSnapshot.version,
  configuration: inSnapshot,
  entries: Sequences.fromArray(log),
})

export const FIRST = configuration([1, 2, 3], '1:1')

/** Returns leader 3, which has committed the first entry with server 2. */
export const foundingLeader = (setting: Setting = {}): Server =>
  established({ ...enabled, ...setting })
    .reconfigures(FIRST, 'first')
    .syncs()
    .receives(2, 'learner', ack('1:1'))

/** Returns follower 1, which has delivered the first entry. */
export const foundingFollower = (): Server =>
  broadcasting(enabled)
    .receives(3, 'leader', proposed(change('1:1', [1, 2, 3])), commit('1:1'))
    .syncs()
