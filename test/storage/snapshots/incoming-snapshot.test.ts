/** The leader's snapshot is stored while it arrives, and changes the history only when it is installed (SYNC-8). */
import { describe, expect, it, vi } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { limits } from '../../../src/configuration/limits.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import { databaseAt, entries, errorOf, open, receive } from '../support/harness.js'
import { makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'

const AT = zxid(2, 7)
const DATABASE = databaseAt(AT)
const INSTALL = { kind: 'Snapshot', zxid: AT, entries: [] } as const

const temporaryFiles = (disk: SimulatedDisk): readonly string[] =>
  disk.listing().filter((file) => file.includes('-snapshot'))

describe('a snapshot from the leader', () => {
  it('becomes the same file as a local snapshot, without being written again', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    disk.refuse('open', 'installing-snapshot', 'EIO')
    receive(each, DATABASE).end(DATABASE)
    await each.persist(INSTALL, DATABASE)
    const stored = Buffer.from(disk.read('/data/version-2/snapshot.200000007'))
    expect(stored).toEqual(Buffer.concat([...snapshotChunks(AT, DATABASE, true)]))
    expect(temporaryFiles(disk)).toEqual([])
  })

  it.each(['discard', 'close', 'crash'] as const)('leaves no trace of a transfer that ends with a %s', async (end) => {
    const disk = makeDisk()
    const each = await open(disk)
    receive(each, DATABASE)
    await each.append(entries(1, 1, 1))
    expect(temporaryFiles(disk)).toHaveLength(1)
    if (end === 'discard') each.storage.discardIncoming()
    await (end === 'close' ? each.storage.close() : each.append([]))
    if (end !== 'crash') expect(temporaryFiles(disk)).toEqual([])
    expect((await open(disk)).names()).toEqual(['1:1'])
    expect(temporaryFiles(disk)).toEqual([])
  })

  it('is installed although an interrupted transfer had the same zxid and the connection ends', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.persist({ kind: 'AcceptedEpoch', epoch: 2 })
    await each.persist({ kind: 'CurrentEpoch', epoch: 2 })
    receive(each, DATABASE).write(new Uint8Array(1000))
    await each.append(entries(1, 1, 1))
    receive(each, DATABASE).end(DATABASE)
    const installed = each.persist(INSTALL, DATABASE)
    each.storage.discardIncoming()
    await installed
    expect((await open(disk)).recovered).toMatchObject({ damage: [], durable: { base: AT } })
  })

  it.each(['is in progress', 'has failed'])('postpones an own snapshot that %s', async (state) => {
    const disk = makeDisk()
    const each = await open(disk)
    const { append, storage } = each
    const own = zxid(1, 1)
    await append(entries(1, 1, 1))
    const endRefusal = disk.refuse('write', 'saving-snapshot', 'ENOSPC')
    if (state === 'is in progress') endRefusal()
    storage.saveSnapshot(own, databaseAt(own))
    while (state === 'has failed' && storage.statistics.failedSnapshots === 0) await append([])
    if (state === 'has failed') endRefusal()
    receive(each, DATABASE)
    await append(entries(1, 2, 2 + limits.snapshotRetryRecords))
    for (let round = 0; round < 20; round += 1) await append([])
    expect([storage.statistics.snapshots, storage.snapshotter.isNeeded]).toEqual([0, true])
  })

  it('pauses the socket while the disk is behind', async () => {
    const source = { pause: vi.fn(), resume: vi.fn() }
    const copy = receive(await open(makeDisk()), DATABASE, source)
    expect(source.pause).not.toHaveBeenCalled()
    copy.write(new Uint8Array(limits.syncBytes))
    expect(source.pause).toHaveBeenCalledOnce()
    await new Promise((resolve) => source.resume.mockImplementation(resolve))
  })

  it.each(['ends', 'is discarded', 'cannot be written'])('resumes the socket when the transfer %s', async (end) => {
    const [disk, source] = [makeDisk(), { pause: vi.fn(), resume: vi.fn() }]
    const each = await open(disk)
    if (end === 'cannot be written') disk.refuse('open', 'receiving-snapshot', 'ENOSPC')
    const copy = receive(each, DATABASE, source)
    copy.write(new Uint8Array(limits.syncBytes))
    if (end === 'ends') copy.end(DATABASE)
    else if (end === 'is discarded') each.storage.discardIncoming()
    else await each.append(entries(1, 1, 1))
    expect(source.resume).toHaveBeenCalledOnce()
    // The bytes that follow a cancellation must not pause the socket for ever.
    if (end !== 'ends') copy.write(new Uint8Array(limits.syncBytes))
    expect(source.pause).toHaveBeenCalledOnce()
  })

  it('keeps the old history and fails the installation if the file cannot be written', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append(entries(1, 1, 1))
    disk.refuse('write', 'receiving-snapshot', 'ENOSPC')
    receive(each, DATABASE).end(DATABASE)
    expect(await errorOf(each.persist(INSTALL, DATABASE))).toMatchObject({ kind: 'Io', code: 'ENOSPC' })
    expect((await open(disk)).names()).toEqual(['1:1'])
  })
})
