/** Runs the tools that read a server's files while real storage changes them, between any two of their calls. */
import { describe, expect, it } from 'vitest'
import { checkDirectories } from '../../../oracle/runners/directories/check.js'
import { diagnose } from '../../../oracle/runners/directories/diagnosis.js'
import { withFrozenFiles } from '../../../src/storage/inspection/frozen-disk.js'
import type { Location } from '../../../src/operator/node/location.js'
import type { Disk } from '../../../src/storage/inspection/disk.js'
import { readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import { isBefore, show, ZERO, type Zxid, zxid } from '../../../src/core/zxid.js'
import { purge } from '../../../src/storage/history/cleaning.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { makeRecordBatch } from '../../../src/storage/log/log-writer.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { readDirectory } from '../../../src/operator/backup/read-directory.js'
import { databaseAt, entries, entry, errorOf, flipped, open, type Opened } from '../../storage/support/harness.js'
import { type DiskState, recordingFiles, replayedDisk } from './recorded-disk.js'

interface Server extends Opened {
  readonly adopt: (epoch: number) => Promise<void>
  readonly commit: (point: Zxid) => Promise<void>
  readonly snapshot: (point: Zxid) => Promise<void>
  readonly purge: () => Promise<void>
  /** Declares that every later reader must reach this zxid. */
  readonly promise: (point: Zxid) => void
}

interface Moment extends DiskState {
  readonly promised: Zxid
}

interface Recording {
  readonly location: Location
  readonly moments: readonly Moment[]
}

/** Memory completes all background writes before the next turn, but a snapshot takes several turns. */
const settle = async ({ storage }: Opened): Promise<void> => {
  for (let turn = 0; turn < 10; turn += 1) await storage.inOrder(() => undefined)
}

/** Records the files during `change`. The server starts with 1:1 to 1:6 in two logs, and a snapshot at 1:3. */
const record = async (
  dataLogDir: string,
  change: (server: Server) => Promise<void>,
  preAllocSizeKiB = 1,
): Promise<Recording> => {
  const directories = { dataDirectory: '/data/version-2', directory: `${dataLogDir}/version-2` }
  const moments: Moment[] = []
  let promised = ZERO
  const fileSystem = recordingFiles((state) => moments.push({ ...state, promised }))
  const opened = await open(fileSystem, { dataLogDir, preAllocSizeKiB })
  const server: Server = {
    ...opened,
    adopt: async (epoch) => {
      for (const kind of ['AcceptedEpoch', 'CurrentEpoch'] as const) await opened.persist({ kind, epoch })
      await settle(opened)
    },
    commit: (point) => {
      opened.storage.noteCommitted(point)
      return settle(opened)
    },
    snapshot: (point) => {
      opened.storage.saveSnapshot(point, databaseAt(point))
      return settle(opened)
    },
    purge: () => purge({ ...directories, host: nodeHost, fileSystem, log: () => undefined }, 1, []),
    promise: (point) => {
      promised = point
      moments.push(...moments.splice(-1).map((last) => ({ ...last, promised })))
    },
  }
  await server.adopt(1)
  await server.append(entries(1, 1, 3))
  await server.snapshot(zxid(1, 3))
  await server.append(entries(1, 4, 6))
  await server.commit(zxid(1, 4))
  server.promise(zxid(1, 4))
  moments.splice(0, moments.length - 1)
  await change(server)
  await opened.storage.close()
  return { location: { ...directories, name: 'server', server: 1, configuration: undefined }, moments }
}

/** Returns a transaction whose data contains valid log records, so that half of it looks like damage. */
const nested = (counter: number): ReturnType<typeof entry> => {
  const batch = makeRecordBatch()
  for (const { transaction } of entries(9, 1, 2)) batch.add(transaction.bytes)
  const outer = entry(1, counter)
  const record = { type: 'setData', path: '/node', data: batch.records(), version: counter } as const
  const fields = { ...outer.transaction, record }
  return { ...outer, transaction: { ...fields, bytes: encodeTransaction(outer.zxid, fields) } }
}

const appendAndCommit = async (server: Server): Promise<void> => {
  await server.append([nested(7)])
  server.promise(zxid(1, 7))
  // These records exceed the preallocated space.
  await server.append(entries(1, 8, 9, 5000))
  server.promise(zxid(1, 9))
  await server.commit(zxid(1, 9))
}

const rollAndPurge = async (server: Server): Promise<void> => {
  for (const counter of [6, 7]) {
    await server.snapshot(zxid(1, counter))
    await server.append([entry(1, counter + 1)])
    server.promise(zxid(1, counter + 1))
    await server.commit(zxid(1, counter + 1))
    await server.purge()
  }
}

const CHANGES: Readonly<Record<string, (server: Server) => Promise<void>>> = {
  'appends and commits': appendAndCommit,
  'rolls, saves snapshots and purges': rollAndPurge,
  'continues its log in a new epoch': async (server) => {
    await server.adopt(2)
    await server.append(entries(2, 1, 2))
    server.promise(zxid(2, 2))
  },
  'truncates two logs': async (server) => {
    await server.snapshot(zxid(1, 4))
    await server.append(entries(1, 7, 8))
    await server.persist({ kind: 'AcceptedEpoch', epoch: 2 })
    await server.persist({ kind: 'Truncate', zxid: zxid(1, 5) })
    await server.adopt(2)
    await server.append(entries(2, 1, 2))
  },
  "installs the leader's snapshot": async (server) => {
    await server.persist({ kind: 'AcceptedEpoch', epoch: 2 })
    await server.persist({ kind: 'Snapshot', zxid: zxid(1, 20), entries: entries(1, 21, 22) }, databaseAt(zxid(1, 20)))
    server.promise(zxid(1, 22))
    await server.adopt(2)
  },
}

/** The last zxid that a tool has read, and everything that it has reported. */
interface Reading {
  readonly end: Zxid | undefined
  readonly findings: readonly string[]
}

type Tool = (disk: Disk, location: Location) => Promise<Reading>

const backUp: Tool = async (disk, location) => {
  const findings: string[] = []
  const warn = (text: string): void => void findings.push(text)
  const { lastProcessed } = await readDirectory(nodeHost, { location, allowsIncomplete: true, warn }, disk)
  // A crash can also leave ZooKeeper's epoch files behind the superblock.
  return { end: lastProcessed, findings: findings.filter((text) => !text.includes('acceptedEpoch')) }
}

const explain: Tool = async (disk, location) => {
  const { end, problems, start } = await withFrozenFiles(disk, [location], (frozen) =>
    diagnose(frozen, location, () => undefined),
  )
  return { end, findings: start.kind === 'Starts' && start.label === 'intact' ? problems : [JSON.stringify(start)] }
}

/** Compares the server with itself under another id, because a verdict needs two directories. */
const check: Tool = async (disk, location) => {
  const verdict = await withFrozenFiles(disk, [location], (frozen) =>
    checkDirectories(readOnlyFiles(frozen), [location, { ...location, server: 2 }], { voters: [1, 2] }),
  )
  return { end: undefined, findings: verdict.kind === 'Consistent' ? [] : [JSON.stringify(verdict)] }
}

const TOOLS = Object.entries({ backUp, explain, check })

/** Runs a tool. The server also takes one step whenever the tool waits. Returns the number of calls too. */
const run = async (tool: Tool, { location, moments }: Recording, indexAt: (call: number) => number) => {
  const momentAt = (index: number): Moment => moments[Math.min(index, moments.length - 1)] ?? expect.fail('no moment')
  const disk = replayedDisk((call, waits) => momentAt(indexAt(call) + waits))
  const { end, findings } = await tool(disk, location)
  const isBehind = end !== undefined && isBefore(end, momentAt(indexAt(0)).promised)
  const faults = [...findings, ...(isBehind ? [show(end)] : []), ...(disk.openFiles() > 0 ? ['an open file'] : [])]
  return { calls: disk.calls(), faults }
}

/** Yields one run per call and distance. Before that call, the server takes a few steps at once, or all its steps. */
async function* jumps(tool: Tool, recording: Recording, from: number) {
  const { calls } = await run(tool, recording, () => from)
  for (const to of [from + 3, recording.moments.length])
    for (let at = 1; at <= calls; at += 1)
      yield { from, to, at, ...(await run(tool, recording, (call) => (call < at ? from : to))) }
}

/** Starts the tool at every moment, beside a server that is fast, slow, or proceeds only while the tool waits. */
const expectNoFaults = async (tool: Tool, recording: Recording): Promise<void> => {
  for (const from of recording.moments.keys())
    for (const callsPerStep of [1, 5, Infinity]) {
      const { faults } = await run(tool, recording, (call) => from + Math.floor(call / callsPerStep))
      expect(faults, JSON.stringify({ from, callsPerStep })).toEqual([])
    }
  await expectNoFaultsInJumps(tool, recording, 0)
}

const expectNoFaultsInJumps = async (tool: Tool, recording: Recording, from: number): Promise<void> => {
  for await (const { faults, ...jump } of jumps(tool, recording, from)) expect(faults, JSON.stringify(jump)).toEqual([])
}

describe.each(['/data', '/logs'])('with the logs in %s', (dataLogDir) => {
  describe.each(TOOLS)('%s', (_, tool) => {
    it.each(Object.entries(CHANGES))('finds all earlier writes and no damage while the server %s', async (_, change) =>
      expectNoFaults(tool, await record(dataLogDir, change)),
    )

    it('reports a damaged record in the log that the server is appending to', async () => {
      const recording = await record(dataLogDir, appendAndCommit)
      const log = `${recording.location.directory}/log.100000004`
      const moments = recording.moments.map((moment) => ({
        ...moment,
        contents: moment.contents.map((bytes, id) => (id === moment.ids.get(log) ? flipped(bytes, 8 * 230) : bytes)),
      }))
      for await (const { faults } of jumps(tool, { ...recording, moments }, 0))
        expect(faults).toContainEqual(expect.stringContaining(log))
    })
  })

  it.each(Object.entries(CHANGES))(
    'backs up from every moment of a server that %s',
    { tags: 'full' },
    async (_, change) => {
      const recording = await record(dataLogDir, change)
      for (const from of recording.moments.keys()) await expectNoFaultsInJumps(backUp, recording, from)
    },
  )
})

it('does not take a growing log without preallocation for a partial copy', async () =>
  expectNoFaults(backUp, await record('/data', appendAndCommit, 0)))

it('reports a record that is never completed as torn', async () => {
  const { location, moments } = await record('/data', (server) => server.append([entry(1, 7)]))
  // The last two steps complete the write and trim the log.
  const disk = replayedDisk(() => moments.at(-3) ?? expect.fail('no moment'))
  expect(
    await withFrozenFiles(disk, [location], (frozen) => diagnose(frozen, location, () => undefined)),
  ).toMatchObject({
    end: zxid(1, 6),
    start: { label: 'torn-write' },
  })
})

it('does not follow a server that keeps adding records, logs and snapshots', async () => {
  const { location, moments } = await record('/data', async (server) => {
    for (let counter = 6; counter < 30; counter += 1) {
      await server.snapshot(zxid(1, counter))
      await server.append([entry(1, counter + 1)])
    }
  })
  const disk = replayedDisk((call) => moments[call] ?? expect.fail('the reader has followed the server to its end'))
  expect(await backUp(disk, location)).toMatchObject({ findings: [] })
})

it('gives up if files disappear during every attempt', async () => {
  const { location, moments } = await record('/data', appendAndCommit)
  const [first = expect.fail('no moment')] = moments
  const disk = replayedDisk((call) => ({
    ...first,
    ids: new Map([...first.ids, [`${location.directory}/log.${(call + 1).toString(16)}`, 0]]),
  }))
  expect(await errorOf(backUp(disk, location))).toMatchObject({ kind: 'Refused', label: 'changing-files' })
  expect(disk.openFiles()).toBe(0)
})
