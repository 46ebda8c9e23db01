/** Feeds scripted disk writes to the invariant checks. Servers 1 to 3 vote, and servers 4 and 5 may join. */
import type { Checks } from '../../../../simulation/checks/invariants/checks.js'
import { makeChecks } from '../../../../simulation/checks/invariants/checks.js'
import type { Disk } from '../../../../simulation/world/disks/disk.js'
import { makeDisk } from '../../../../simulation/world/disks/disk.js'
import type { Durable } from '../../../../src/core/effect.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import type { entry } from '../../world/fixtures.js'
import { database } from '../../world/fixtures.js'

export interface Bench {
  readonly checks: Checks
  readonly found: readonly string[]
  /** The message of each violation in `found`. */
  readonly messages: readonly string[]
  readonly disk: (server: number) => Disk
  /** Writes and fsyncs the record on each of the servers. */
  readonly store: (durable: Durable<Transaction>, ...servers: readonly number[]) => void
}

export const bench = ({ isReconfigurable = false } = {}): Bench => {
  const disks = new Map([1, 2, 3, 4, 5].map((id) => [id, makeDisk(database(0, 0))]))
  const found: string[] = []
  const messages: string[] = []
  const disk = (server: number): Disk => disks.get(server) ?? makeDisk(database(0, 0))
  const checks = makeChecks({
    voters: [1, 2, 3],
    disk,
    isReconfigurable,
    report: (clause, what) => {
      found.push(clause)
      messages.push(what)
    },
  })
  const store = (durable: Durable<Transaction>, ...servers: readonly number[]): void => {
    for (const server of servers) {
      checks.persisting(server, durable)
      disk(server).write({ kind: 'persist', token: 1, durable, snapshot: undefined })
      disk(server).sync(1)
      checks.synced(server)
    }
  }
  return { checks, found, messages, disk, store }
}

export const append = (...entries: readonly ReturnType<typeof entry>[]): Durable<Transaction> => ({
  kind: 'Append',
  entries,
})
