/** Checks real data directories while real storage changes them, and directories of different ensembles. */
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { DirectoryOptions } from '../../../oracle/runners/directories/check.js'
import { checkInPlace } from '../../../oracle/runners/directories/in-place.js'
import type { Verdict } from '../../../oracle/verdict.js'
import type { Entry } from '../../../src/core/message.js'
import { zxid } from '../../../src/core/zxid.js'
import { ID_PATH } from '../../../src/service/path.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { type Disk, diskOf } from '../../../src/storage/inspection/disk.js'
import { acquireLock } from '../../../src/storage/node/lock.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { listing, open, type Opened } from '../../storage/support/harness.js'
import { temporaryDirectory } from '../../support/ensemble.js'

const entryOf = (epoch: number, counter: number, record: Transaction['record']): Entry<Transaction> => {
  const fields = { sessionId: 0n, cxid: 0, timeMs: 1, record, digest: undefined }
  const at = zxid(epoch, counter)
  return { zxid: at, transaction: { ...fields, bytes: encodeTransaction(at, fields) } }
}

/** Changes the files of the servers at these indexes, and resolves when the changes are on disk. */
type Change = (indexes: readonly number[], change: (server: Opened) => Promise<void>) => Promise<void>

const write = (server: Opened, epoch: number, counter: number): Promise<void> =>
  server.append([entryOf(epoch, counter, { type: 'error', error: -101 })])

const adopt = async (server: Opened, epoch: number): Promise<void> => {
  for (const kind of ['AcceptedEpoch', 'CurrentEpoch'] as const) await server.persist({ kind, epoch })
}

const commit = async (server: Opened): Promise<void> => {
  await write(server, 1, 2)
  server.storage.noteCommitted(zxid(1, 2))
}

const elect = async (server: Opened): Promise<void> => {
  await adopt(server, 2)
  await write(server, 2, 1)
}

const ALL = [0, 1, 2]

/** Creates three directories with the transaction 1:1. Like those of Apache ZooKeeper, they have no lock. */
const setUp = async (ensembleIds: readonly (string | undefined)[] = []) => {
  const root = temporaryDirectory()
  const dataDirOf = (index: number): string => join(root, String(index))
  const change: Change = async (indexes, work) => {
    for (const index of indexes) {
      const listed = listing([1, 2, 3], { self: index + 1, ensembleId: ensembleIds[index] })
      const dataDir = dataDirOf(index)
      const server = await open(nodeHost.files, { dataDir, dataLogDir: dataDir, listed, forceSync: false })
      await work(server)
      await server.storage.close()
    }
  }
  await change(ALL, (server) => adopt(server, 1).then(() => write(server, 1, 1)))
  const locations = ALL.map((index) => {
    const directory = join(dataDirOf(index), 'version-2')
    return { name: dataDirOf(index), dataDirectory: directory, directory, server: index + 1, configuration: undefined }
  })
  return {
    change,
    lock: async () => onTestFinished((await acquireLock(dataDirOf(0))).release),
    /** @param meanwhile runs after the first two directories are frozen, and before the third one is */
    check: (options: DirectoryOptions = {}, meanwhile?: () => Promise<void>): Promise<Verdict> => {
      const real = diskOf(nodeHost)
      let stage: 'Before' | 'Due' | 'Done' = 'Before'
      const reach = async (location: string): Promise<void> => {
        if (stage === 'Before' && location.startsWith(join(dataDirOf(1), 'version-2', 'log.'))) stage = 'Due'
        if (stage !== 'Due' || !location.startsWith(dataDirOf(2))) return
        stage = 'Done'
        await meanwhile?.()
      }
      const disk: Disk = {
        ...real,
        has: (location) => reach(location).then(() => real.has(location)),
        list: (location) => reach(location).then(() => real.list(location)),
        open: (location) => reach(location).then(() => real.open(location)),
      }
      return checkInPlace(disk, locations, { voters: [1, 2, 3], ...options })
    },
  }
}

describe('running servers', { tags: 'gate' }, () => {
  it('are consistent although they commit during the check', async () => {
    const { change, check } = await setUp()
    expect(await check({}, () => change(ALL, commit))).toMatchObject({ kind: 'Consistent' })
  })

  it('give no violation if they elect a leader during the check', async () => {
    const { change, check } = await setUp()
    expect(await check({}, () => change(ALL, elect))).toMatchObject({ kind: 'Inconclusive' })
  })

  it('are recognized by a lock, even if no file changes', async () => {
    const { change, check, lock } = await setUp()
    await change([2], elect)
    expect(await check()).toMatchObject({ kind: 'Violation', property: 'Q1' })
    await lock()
    expect(await check()).toMatchObject({ kind: 'Inconclusive' })
  })

  it.each<readonly [string, string, (change: Change) => Promise<void>, DirectoryOptions]>([
    ['COMMITTED-DURABLE', 'recorded commit', (change) => change([2], commit), {}],
    ['COMMITTED-DURABLE', 'acknowledged write', () => Promise.resolve(), { acknowledged: [zxid(1, 2)] }],
    ['H4', 'truncation', (change) => change([2], (server) => write(server, 1, 2)).then(() => change(ALL, elect)), {}],
  ])('violate %s after a lost %s', async (property, _, fault, options) => {
    const { change, check, lock } = await setUp()
    await fault(change)
    await lock()
    expect(await check(options)).toMatchObject({ kind: 'Violation', property })
  })
})

describe('directories of different ensembles', { tags: 'gate' }, () => {
  const expectIds = (verdict: Verdict, ids: readonly string[]): void =>
    expect(verdict).toMatchObject({
      property: 'RECV-16',
      evidence: ids.map((id): unknown => ({ text: expect.stringContaining(id) })),
    })

  it('are named by their ensembleId', async () => {
    const ids = ['production', 'production', 'staging']
    expectIds(await (await setUp(ids)).check(), ids)
  })

  it('are named by the ids that their histories have confirmed', async () => {
    const { change, check } = await setUp()
    const ids = ['production', 'production', 'staging']
    for (const [index, id] of ids.entries()) {
      const record = { type: 'setData', path: ID_PATH, data: new TextEncoder().encode(id), version: 1 } as const
      await change([index], (server) => server.append([entryOf(1, 2, record)]))
    }
    expectIds(await check(), ids)
  })
})
