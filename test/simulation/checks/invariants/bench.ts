/** Feeds handwritten disk writes to the invariant checks. Servers 1 to 3 vote, and servers 4 and 5 may join. */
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
  readonly disk: (server: number) => Disk
  /** Writes and fsyncs the record on each of the servers. */
  readonly store: (durable: Durable<Transaction>, ...servers: readonly number[]) => void
}

export const bench = ({ digestOf = (): bigint => 0n, isReconfigurable = false } = {}): Bench => {
  const disks = new Map([1, 2, 3, 4, 5].map((id) => [id, makeDisk(database(0, 0))]))
  const found: string[] = []
  const disk = (server: number): Disk => disks.get(server) ?? makeDisk(database(0, 0))
  const checks = makeChecks({
    voters: [1, 2, 3],
    disk,
    digestOf,
    isReconfigurable,
    report: (clause) => found.push(clause),
  })
  const store = (durable: Durable<Transaction>, ...servers: readonly number[]): void => {
    for (const server of servers) {
      checks.persisting(server, durable)
      disk(server).write({ kind: 'persist', token: 1, durable, snapshot: undefined })
      disk(server).sync(1)
      checks.synced(server)
    }
  }
  return { checks, found, disk, store }
}

export const append = (...entries: readonly ReturnType<typeof entry>[]): Durable<Transaction> => ({
  kind: 'Append',
  entries,
})
