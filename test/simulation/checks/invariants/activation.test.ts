// Tests the invariants on the committed and last seen configurations of each server.
import { describe, expect, it } from 'vitest'
import type { Checks } from '../../../../simulation/checks/invariants/checks.js'
import { makeChecks } from '../../../../simulation/checks/invariants/checks.js'
import { makeConfigurations } from '../../../../simulation/checks/invariants/configurations.js'
import type { Disk } from '../../../../simulation/world/disks/disk.js'
import { makeDisk } from '../../../../simulation/world/disks/disk.js'
import type { Configuration } from '../../../../src/core/configuration.js'
import type { Durable } from '../../../../src/core/effect.js'
import type { Entry } from '../../../../src/core/message.js'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { configuration, database, entry, reconfiguration } from '../../world/fixtures.js'

type Write = Durable<Transaction>

interface Bench {
  readonly checks: Checks
  readonly found: readonly string[]
  readonly store: (write: Write, ...servers: readonly number[]) => void
}

const VOTERS = [1, 2, 3] as const
const first = configuration(ZERO, VOTERS)
/** Creates a fixture in which server `leader` is leading. By default there is no leader. */
const bench = (leader = 0): Bench => {
  const disks = new Map([1, 2, 3, 4, 5].map((id) => [id, makeDisk(database(0, 0))]))
  const found: string[] = []
  const report = (clause: string): void => {
    found.push(clause)
  }
  const disk = (server: number): Disk => disks.get(server) ?? makeDisk(database(0, 0))
  const configurations = makeConfigurations(VOTERS, true, report)
  const checks = makeChecks({
    ...{ voters: VOTERS, disk, report, configurations, ensemble: first },
    isLeading: (server) => server === leader,
    digestOf: () => 0n,
  })
  const store = (write: Write, ...servers: readonly number[]): void => {
    for (const server of servers) {
      checks.persisting(server, write)
      disk(server).write({ kind: 'persist', token: 1, durable: write, snapshot: undefined })
      disk(server).sync(1)
      checks.synced(server)
    }
  }
  return { checks, found, store }
}

const append = (...entries: readonly Entry<Transaction>[]): Write => ({ kind: 'Append', entries })
const activate = (active: Configuration): Write => ({ kind: 'Configuration', configuration: active })
const change = reconfiguration(1, 1, [2, 4, 5])
const changed = configuration(zxid(1, 1), [2, 4, 5])
const both = (committed: Configuration, lastSeen = committed) => ({ committed, lastSeen })

describe('activating a configuration (RECFG-5)', () => {
  it('is a violation if the configuration is not yet committed', () => {
    const { store, found } = bench()
    store(append(change), 1, 2, 4, 5)
    store(activate(changed), 2)
    expect(found).toEqual(['RECFG-5'])
  })

  it('is allowed once the leader has quorums of the old and new voters', () => {
    const { store, checks, found } = bench(1)
    store(append(change), 1, 2, 4)
    store(activate(changed), 1, 2)
    checks.configured(2, both(changed))
    expect(found).toEqual([])
  })

  it.each([
    ['former', [1, 4, 5]],
    ['new', [1, 2, 3, 4]],
  ] as const)('violates Q2 without a quorum of the %s voters', (_, holders) => {
    const { store, found } = bench(1)
    store(append(reconfiguration(1, 1, [4, 5])), ...holders)
    store(activate(configuration(zxid(1, 1), [4, 5])), 1)
    expect(found).toEqual(['Q2'])
  })

  it('is a violation if its members differ from the proposed members', () => {
    const { store, found } = bench(1)
    store(append(change), 1, 2, 4)
    store(activate(configuration(zxid(1, 1), [2, 4])), 1)
    expect(found).toEqual(['RECFG-5'])
  })
})

describe('RECFG-5: a leader', () => {
  it('must not commit after removing itself from the ensemble', () => {
    const { store, checks, found } = bench(1)
    store({ kind: 'AcceptedEpoch', epoch: 1 }, 1, 2, 3)
    store({ kind: 'CurrentEpoch', epoch: 1 }, 1, 2, 3)
    checks.serving(1, { kind: 'Leader', epoch: 1 })
    store(append(change, entry(1, 2)), 1, 2, 4)
    checks.sending(1, { type: 'COMMITANDACTIVATE', zxid: zxid(1, 1), leader: 2 })
    expect(found).toEqual([])
    checks.sending(1, { type: 'COMMIT', zxid: zxid(1, 2) })
    expect(found).toEqual(['RECFG-5'])
  })
})

describe('RECFG-9: the initial configuration', () => {
  it('must not be replaced by the provisional configuration of a joining server', () => {
    const { store, found } = bench(4)
    store(activate(configuration(zxid(1, 0), [...VOTERS, 4])), 4)
    expect(found).toEqual(['RECFG-9'])
  })

  it('may get its version only from a leader', () => {
    const { store, found } = bench(1)
    store(activate(configuration(zxid(1, 0), VOTERS)), 1, 2)
    expect(found).toEqual([])
    store(activate(configuration(zxid(2, 0), VOTERS)), 2)
    expect(found).toEqual(['RECFG-5'])
  })
})

describe('RECFG-4: a server', () => {
  it('must not revert to an older committed configuration', () => {
    const { store, checks, found } = bench(1)
    store(activate(configuration(zxid(1, 0), VOTERS)), 1)
    checks.configured(1, both(configuration(zxid(1, 0), VOTERS)))
    checks.configured(1, both(first))
    expect(found).toEqual(['RECFG-4'])
  })

  it('must recover its stored configuration after a crash', () => {
    const { store, checks, found } = bench(1)
    store(activate(configuration(zxid(1, 0), VOTERS)), 1)
    checks.started(1, [ZERO], database(0, 0))
    checks.configured(1, both(first))
    expect(found).toEqual(['RECFG-4'])
  })

  it('must keep track of a pending configuration that it has logged', () => {
    const { store, checks, found } = bench()
    store(append(change), 2)
    checks.configured(2, both(first, changed))
    expect(found).toEqual([])
    checks.configured(2, both(first))
    expect(found).toEqual(['RECFG-4'])
  })

  it('may drop a pending configuration when the corresponding log entry is truncated', () => {
    const { store, checks, found } = bench()
    store(append(change), 2)
    checks.configured(2, both(first, changed))
    store({ kind: 'Truncate', zxid: ZERO }, 2)
    checks.configured(2, both(first))
    expect(found).toEqual([])
  })
})

describe('RECFG-3: a committed reconfiguration', () => {
  it('must stay durable on a quorum of the old voters', () => {
    const { store, found } = bench(1)
    store(append(change), 1, 2, 4, 5)
    store(activate(changed), 1)
    // Server 2 becomes the only old voter with the entry. Servers 1 and 3 could then form a quorum without it.
    store({ kind: 'Truncate', zxid: ZERO }, 1)
    expect(found).toEqual(['COMMITTED-DURABLE'])
  })

  it('must stay durable on a quorum of the new voters', () => {
    const { store, found } = bench(1)
    store(append(change), 1, 2, 3, 4)
    store(activate(changed), 1)
    store({ kind: 'Truncate', zxid: ZERO }, 4)
    expect(found).toEqual(['COMMITTED-DURABLE'])
  })
})

describe('RECFG-6: establishing a leader', () => {
  const epoch = [{ kind: 'AcceptedEpoch', epoch: 2 } as const, { kind: 'CurrentEpoch', epoch: 2 } as const]
  const lead = (...adopters: readonly number[]): readonly string[] => {
    const { store, checks, found } = bench(2)
    store(append(change), 2, 4, 5)
    store(append(change), ...adopters.filter((server) => ![2, 4, 5].includes(server)))
    for (const write of epoch) store(write, ...adopters)
    checks.sending(2, { type: 'NEWLEADER', epoch: 2 })
    checks.serving(2, { kind: 'Leader', epoch: 2 })
    return found
  }

  it('succeeds with quorums of both the committed and the pending configuration', () => {
    expect(lead(1, 2, 4)).toEqual([])
  })

  it.each([[[2, 4, 5]], [[1, 2, 3]]])('violates Q1 if only servers [%s] adopt the epoch', (adopters) => {
    expect(lead(...adopters)).toEqual(['Q1'])
  })
})
