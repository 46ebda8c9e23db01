/** Tests how recovery handles empty directories and the `initialize` file. */
import * as fs from 'node:fs'
import * as path from 'node:path'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { loseUnsynced, makeDisk } from '../../../simulation/host/system/disk.js'
import * as Zxids from '../../../src/core/zxid.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { Storage, StorageOptions } from '../../../src/storage/storage.js'
import { messageWith } from '../../support/messages.js'
import type { LoggedLine, Opened } from '../support/harness.js'
import { databaseAt, entries, errorOf, listing, open, openOn } from '../support/harness.js'
import { temporaryDirectory } from '../../support/ensemble.js'

let root: string
let lines: LoggedLine[]

beforeEach(() => {
  root = temporaryDirectory()
  lines = []
})

const dataDir = (): string => path.join(root, 'data')
const logDir = (): string => path.join(root, 'log')

/** Opens the directory, uses it, and closes it. */
const run = async <A>(options: Partial<StorageOptions>, use: (opened: Opened) => A | Promise<A>): Promise<A> => {
  const log = (...line: LoggedLine): void => void lines.push(line)
  const opened = await openOn(nodeHost, { dataDir: dataDir(), dataLogDir: logDir(), log, ...options })
  try {
    return await use(opened)
  } finally {
    await opened.storage.close()
  }
}

const stateOf = (options: Partial<StorageOptions> = {}): Promise<readonly [string, string | undefined]> =>
  run(options, ({ recovered }) => [recovered.label, recovered.durable.loss?.kind] as const)

describe('an empty directory', () => {
  const lossOf = (autocreate: boolean) => run({ autocreate }, ({ recovered }) => recovered.durable.loss)

  test('takes part in a first start, except with db.autocreate=false', async () => {
    expect(await lossOf(true)).toEqual({ kind: 'Empty' })
    expect(await lossOf(false)).toEqual({ kind: 'Empty', firstStart: 'Never' })
  })

  test('does not start as the only voter of a restored ensemble, even if declared', async () => {
    fs.mkdirSync(dataDir())
    fs.writeFileSync(path.join(dataDir(), 'initialize'), '')
    const listed = listing([1], { ensembleId: 'restored-1002-00000000-00000000' })
    expect(await errorOf(stateOf({ listed }))).toMatchObject({ label: 'no-peer' })
  })

  test.each([
    ['dataLogDir, where ZooKeeper reads it', logDir],
    ["dataDir, where ZooKeeper's script writes it", dataDir],
  ])('keeps the "initialize" file in %s, until it adopts an epoch', async (_, location) => {
    const file = path.join(location(), 'initialize')
    fs.mkdirSync(location())
    fs.writeFileSync(file, '')
    for (const autocreate of [true, false])
      expect(await lossOf(autocreate)).toEqual({ kind: 'Empty', firstStart: 'Quorum' })
    await run({}, ({ storage }) => {
      storage.persist(0, { kind: 'AcceptedEpoch', epoch: 1 }, undefined)
      storage.persist(1, { kind: 'CurrentEpoch', epoch: 1 }, undefined)
    })
    expect(fs.existsSync(file)).toBe(false)
    fs.writeFileSync(file, '')
    expect([await lossOf(false), fs.existsSync(file)]).toEqual([undefined, false])
  })

  test('withdraws a declaration on request', async () => {
    const disk = makeDisk()
    const log = vi.fn()
    const { append, storage } = await open(disk, { log })
    disk.put('/data/initialize', new Uint8Array())
    storage.withdrawDeclaration()
    await append([])
    expect(disk.restart(loseUnsynced).paths()).not.toContain('/data/initialize')
    expect(log).toHaveBeenLastCalledWith('info', messageWith('/data/initialize'), 'initialize.removed')
  })
})

describe('logging of discarded history', () => {
  const historyLines = (): readonly LoggedLine[] => lines.filter(([, , event]) => event.startsWith('history.'))

  const linesAfter = async (change: Parameters<Storage['persist']>[1]): Promise<readonly LoggedLine[]> => {
    await run({}, async ({ append, persist }) => {
      await append(entries(1, 1, 5))
      await persist(change, change.kind === 'Snapshot' ? databaseAt(change.zxid) : undefined)
    })
    return historyLines()
  }

  test('warns about a truncation', { tags: 'gate' }, async () => {
    expect(await linesAfter({ kind: 'Truncate', zxid: Zxids.zxid(1, 2) })).toEqual([
      ['warn', messageWith('1:2', '1:5'), 'history.dropped'],
    ])
  })

  test('logs nothing if a truncation removes no records', async () => {
    expect(await linesAfter({ kind: 'Truncate', zxid: Zxids.zxid(1, 5) })).toEqual([])
  })

  test.each([
    ['that is older than the local history', Zxids.zxid(1, 3), 'warn', 'history.dropped'],
    ['from a later epoch', Zxids.zxid(2, 3), 'warn', 'history.dropped'],
    ['that extends the local history in the same epoch', Zxids.zxid(1, 9), 'info', 'history.replaced'],
  ])('reports a snapshot %s', async (_, zxid, level, event) => {
    expect(await linesAfter({ kind: 'Snapshot', zxid, entries: [] })).toEqual([
      [level, messageWith('1:5', Zxids.show(zxid)), event],
    ])
  })

  test('logs nothing when an empty server installs its first snapshot', async () => {
    const zxid = Zxids.zxid(3, 1)
    await run({}, ({ persist }) => persist({ kind: 'Snapshot', zxid, entries: [] }, databaseAt(zxid)))
    expect(historyLines()).toEqual([])
  })
})

describe('dataDir and dataLogDir', () => {
  test('are both locked against other servers', async () => {
    await run({}, async () => {
      for (const options of [
        { dataDir: path.join(root, 'other'), dataLogDir: logDir() },
        { dataDir: dataDir(), dataLogDir: path.join(root, 'another') },
      ]) {
        expect(await errorOf(openOn(nodeHost, options))).toMatchObject({ kind: 'Locked' })
      }
    })
  })

  test('share one lock if they resolve to the same directory', async () => {
    fs.mkdirSync(dataDir())
    fs.symlinkSync(dataDir(), path.join(root, 'alias'))
    expect(await stateOf({ dataLogDir: path.join(root, 'alias') })).toEqual(['empty', 'Empty'])
  })
})
