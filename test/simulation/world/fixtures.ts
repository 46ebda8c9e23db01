// Shared fixtures for the simulator tests.
import { reconfigurableMemberOf } from '../../../simulation/world/options.js'
import type { Configuration } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { zxid } from '../../../src/core/zxid.js'
import type { ServerEvent } from '../../../src/server/event.js'
import { encodeConfiguration } from '../../../src/service/configuration-node.js'
import { CONFIGURATION_PATH } from '../../../src/service/path.js'
import type { Database } from '../../../src/service/database.js'
import { empty, withLastProcessed } from '../../../src/service/database.js'
import type { Transaction } from '../../../src/service/transaction.js'

export const database = (epoch: number, counter: number): Database => withLastProcessed(empty, zxid(epoch, counter))

/** Builds a log entry. `mark` distinguishes transactions with the same zxid. */
export const entry = (epoch: number, counter: number, mark = 0): Entry<Transaction> => ({
  zxid: zxid(epoch, counter),
  transaction: {
    sessionId: 1n,
    cxid: counter,
    timeMs: mark,
    record: { type: 'error', error: -101 },
    digest: undefined,
    bytes: new Uint8Array(0),
  },
})

/** Builds a disk write that appends entries of epoch 1. */
export const append = (token: number, ...counters: readonly number[]) =>
  ({
    kind: 'persist',
    token,
    durable: { kind: 'Append', entries: counters.map((counter) => entry(1, counter)) },
    snapshot: undefined,
  }) as const

/** Names an event by its kind or packet type. NEWLEADER is shown as its epoch, which tests use to number packets. */
export const showEvent = (event: ServerEvent): string => {
  if (event.kind !== 'Received') return event.kind
  return event.packet.type === 'NEWLEADER' ? `${event.packet.epoch}` : event.packet.type
}

/** Builds a configuration of simulated servers. */
export const configuration = (
  version: Zxid,
  voters: readonly number[],
  observers: readonly number[] = [],
): Configuration => ({
  version,
  members: [
    ...voters.map((id) => reconfigurableMemberOf(id, 'participant')),
    ...observers.map((id) => reconfigurableMemberOf(id, 'observer')),
  ].toSorted((first, second) => first.id - second.id),
  quorums: { kind: 'Majority', voters },
})

/** Builds a reconfiguration entry that proposes `voters`, with the decoded configuration attached. */
export const reconfiguration = (epoch: number, counter: number, voters: readonly number[]): Entry<Transaction> => {
  const plain = entry(epoch, counter)
  const proposed = configuration(plain.zxid, voters)
  const record = {
    type: 'reconfig',
    path: CONFIGURATION_PATH,
    data: encodeConfiguration(proposed),
    version: -1,
  } as const
  return { ...plain, transaction: { ...plain.transaction, record }, configuration: proposed }
}
