/**
 * Compares the data directories of three servers. Each inconsistency must be reported with the property that it
 * violates.
 */
import { describe, expect, it } from 'vitest'
import type { DirectoryOptions } from '../../../oracle/runners/directories/check.js'
import { checkDirectories } from '../../../oracle/runners/directories/check.js'
import type { Location } from '../../../src/operator/node/location.js'
import type { Verdict } from '../../../oracle/verdict.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { staticConfiguration } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { open } from '../../storage/support/harness.js'
import type { SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { makeDisk } from '../../../simulation/host/system/disk.js'

/** Builds an entry from a zxid such as `1:3`. `1:3=x` gives a different transaction with the same zxid. */
const entry = (text: string): Entry<Transaction> => {
  const [name = '', data = name] = text.split('=')
  const [epoch = 0, counter = 0] = name.split(':').map(Number)
  const zxid = Zxids.zxid(epoch, counter)
  const fields = {
    sessionId: 0x100n,
    cxid: counter,
    timeMs: 1_700_000_000_000 + counter,
    record: { type: 'error', error: -101 },
    digest: undefined,
  } as const
  const other = { ...fields, timeMs: data === name ? fields.timeMs : 1 }
  return { zxid, transaction: { ...other, bytes: encodeTransaction(zxid, other) } }
}

interface Server {
  readonly epochs: readonly [accepted: number, current: number]
  readonly log: readonly string[]
}

const write = async (
  disk: SimulatedDisk,
  id: ServerId,
  { epochs: [accepted, current], log }: Server,
): Promise<void> => {
  const directory = `/${id}`
  const { persist, append, storage } = await open(disk, { dataDir: directory, dataLogDir: directory })
  if (accepted > 0) await persist({ kind: 'AcceptedEpoch', epoch: accepted })
  if (log.length > 0) await append(log.map(entry))
  if (current > 0) await persist({ kind: 'CurrentEpoch', epoch: current })
  await storage.close()
}

const locationsOf = (servers: number): readonly Location[] =>
  Array.from({ length: servers }, (_, index) => {
    const directory = `/${index + 1}/version-2`
    return { name: `/${index + 1}`, dataDirectory: directory, directory, server: index + 1, configuration: undefined }
  })

const check = async (servers: readonly Server[], options: DirectoryOptions = {}): Promise<Verdict> => {
  const disk = makeDisk()
  for (const [index, server] of servers.entries()) await write(disk, index + 1, server)
  return checkDirectories(disk.nextProcess(), locationsOf(servers.length), { voters: [1, 2, 3], ...options })
}

const FIRST = ['1:1', '1:2', '1:3']
const at = (accepted: number, current: number, ...log: readonly string[]): Server => ({
  epochs: [accepted, current],
  log,
})

describe('consistent directories', () => {
  it.each<readonly [string, readonly Server[]]>([
    ['identical histories', [at(1, 1, ...FIRST), at(1, 1, ...FIRST), at(1, 1, ...FIRST)]],
    ['one lagging server', [at(1, 1, ...FIRST), at(1, 1, '1:1'), at(1, 1, ...FIRST)]],
    [
      'an uncommitted tail on one server',
      [at(1, 1, ...FIRST, '1:4'), at(2, 2, ...FIRST, '2:1'), at(2, 2, ...FIRST, '2:1')],
    ],
    [
      'a crash between persisting the history and currentEpoch',
      [at(2, 1, ...FIRST, '2:1'), at(2, 2, ...FIRST, '2:1'), at(2, 2, ...FIRST, '2:1')],
    ],
  ])('are accepted with %s', async (_, servers) => {
    expect(await check(servers)).toMatchObject({ kind: 'Consistent' })
  })
})

describe('inconsistent directories', () => {
  const same = at(2, 2, ...FIRST, '2:1')
  it.each<readonly [property: string, what: string, servers: readonly Server[], options: DirectoryOptions]>([
    [
      'H2',
      'two transactions that share a zxid',
      [at(1, 1, ...FIRST), at(1, 1, '1:1', '1:2=x', '1:3'), at(1, 1, ...FIRST)],
      {},
    ],
    ['E1', 'a currentEpoch above acceptedEpoch', [at(1, 2, ...FIRST), at(2, 2, ...FIRST), at(2, 2, ...FIRST)], {}],
    ['E2', 'transactions from an epoch above acceptedEpoch', [at(1, 1, ...FIRST, '2:1'), same, same], {}],
    [
      'H4',
      'an uncommitted tail that was not truncated in the next epoch',
      [at(2, 2, ...FIRST, '1:4', '2:1'), same, same],
      {},
    ],
    ['Q1', 'an epoch that no quorum has adopted', [same, at(1, 1, ...FIRST), at(1, 1, ...FIRST)], {}],
    ['Q1', 'an epoch that a quorum has skipped', [same, at(3, 1, ...FIRST), at(3, 1, ...FIRST)], {}],
    [
      'C1',
      'a server that lacks an acknowledged write and can still win an election',
      [at(3, 1, ...FIRST), at(2, 2, '1:1'), at(3, 3, ...FIRST)],
      { acknowledged: [Zxids.zxid(1, 3)] },
    ],
    [
      'COMMITTED-DURABLE',
      'an acknowledged write that only one server has',
      [at(1, 1, ...FIRST), at(1, 1, '1:1'), at(1, 1, '1:1')],
      { acknowledged: [Zxids.zxid(1, 3)] },
    ],
  ])('violate %s with %s', async (property, _, servers, options) => {
    const verdict = await check(servers, options)
    expect(verdict).toMatchObject({ kind: 'Violation', property })
    expect(verdict.kind === 'Violation' && verdict.evidence.length > 0 && verdict.clauses.length > 0).toBe(true)
  })
})

it.each([
  ['names the server that lacks a transaction that a quorum has', ['1:1', '1:2'], ['server 3']],
  ['names no server if only one has the transaction', [...FIRST, '1:4'], []],
])('%s', async (_, third, named) => {
  const same = at(2, 2, ...FIRST, '2:1')
  const verdict = await check([same, same, at(2, 2, ...third, '2:1')])
  expect(verdict.kind === 'Violation' && verdict.what.match(/server \d/g)?.slice(4)).toEqual(named)
})

it.each([
  ['Consistent', 'an abandoned epoch', at(2, 2, '1:1')],
  ['Violation', 'the newest epoch', at(3, 3, '1:1')],
])('gives the verdict %s if a server has adopted %s without a committed transaction', async (kind, _, last) => {
  const same = at(3, 3, ...FIRST, '3:1')
  expect(await check([same, same, same, at(2, 1, '1:1'), last], { voters: [1, 2, 3, 4, 5] })).toMatchObject({ kind })
})

it('reports a gap if a log file is missing', async () => {
  const disk = makeDisk()
  for (const text of FIRST) await write(disk, 1, at(1, 1, text))
  await disk.remove('/1/version-2/log.100000002')
  for (const id of [2, 3]) await write(disk, id, at(1, 1, ...FIRST))
  expect(await checkDirectories(disk.nextProcess(), locationsOf(3), { voters: [1, 2, 3] })).toMatchObject({
    kind: 'Violation',
    property: 'H3',
  })
})

describe('files that the checker cannot use', () => {
  const checkWith = async (change: (disk: SimulatedDisk) => void | Promise<void>): Promise<Verdict> => {
    const disk = makeDisk()
    for (const id of [1, 2, 3]) await write(disk, id, at(1, 1, ...FIRST))
    await change(disk)
    return checkDirectories(disk.nextProcess(), locationsOf(3), { voters: [1, 2, 3] })
  }

  it.each([
    ['log.100000004.gz', 'Inconclusive'],
    ['snapshot.100000003.bak', 'Inconclusive'],
    ['snapshot.100000003.tmp', 'Consistent'],
  ])('include %s, with the verdict %s', async (name, kind) => {
    expect(await checkWith((disk) => disk.put(`/1/version-2/${name}`, Uint8Array.of(1)))).toMatchObject({ kind })
  })

  it('are listed as not checked if an epoch file is missing', async () => {
    expect(await checkWith(() => undefined)).not.toHaveProperty('coverage.notChecked')
    expect(await checkWith((disk) => disk.remove('/1/version-2/acceptedEpoch'))).toHaveProperty('coverage.notChecked')
  })
})

it.each([
  ['Q1', true, at(1, 1, ...FIRST)],
  ['H4', false, at(2, 2, ...FIRST, '1:4', '2:1')],
])(
  'are reported with a --running hint only if copies from different times could explain the violation: %s',
  async (property, isSuggested, other) => {
    const verdict = await check([at(2, 2, ...FIRST, '2:1'), other, other], {})
    expect(verdict).toMatchObject({ kind: 'Violation', property })
    expect(JSON.stringify(verdict).includes('--running')).toBe(isSuggested)
  },
)

describe('the directory checker', () => {
  it.each<readonly [string, readonly Server[], DirectoryOptions]>([
    ['only one directory is given', [at(1, 1, ...FIRST)], { voters: [1] }],
    ["a voter's directory is missing", [at(1, 1, ...FIRST), at(1, 1, ...FIRST)], {}],
    [
      'the servers were running during the copy',
      [at(1, 1, ...FIRST), at(1, 1, ...FIRST), at(1, 1, ...FIRST)],
      { timing: 'Copied' },
    ],
    [
      'the copies were taken before and after an election',
      [at(2, 2, ...FIRST, '2:1'), at(1, 1, ...FIRST), at(1, 1, ...FIRST)],
      { timing: 'Copied' },
    ],
    ['there are no transactions', [at(0, 0), at(0, 0), at(0, 0)], {}],
  ])('gives an inconclusive verdict if %s', async (_, servers, options) => {
    expect(await check(servers, options)).toMatchObject({ kind: 'Inconclusive' })
  })
})

it.each([
  ['Violation', 'fixed', Zxids.ZERO],
  ['Inconclusive', 'reconfigurable', Zxids.zxid(1, 1)],
])('gives the verdict %s for a commit on two of four %s voters', async (kind, _, version) => {
  const disk = makeDisk()
  for (const id of [1, 2, 3, 4]) await write(disk, id, id <= 2 ? at(1, 1, ...FIRST) : at(1, 1, '1:1'))
  const configuration = { ...staticConfiguration([1, 2, 3, 4]), version }
  const locations = locationsOf(4).map((each) => ({ ...each, configuration }))
  const options = { acknowledged: [Zxids.zxid(1, 3)] }
  expect(await checkDirectories(disk.nextProcess(), locations, options)).toMatchObject({ kind })
})
