/** Takes files away from running servers, and checks that they lose no acknowledged write (RECV-14). */
import { describe, expect, it, vi } from 'vitest'
import type { SimulatedDisk } from '../../../simulation/host/system/disk.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { ioFailure, withFile } from '../../../src/storage/files/file-operations.js'
import { filesOf } from '../../../src/storage/files/names.js'
import { alarmsIn, DATA, namesOf, nodesOf, simulate } from './scenario.js'

const LOSSES: Readonly<Record<string, (disk: SimulatedDisk, path: string) => unknown>> = {
  deleted: (disk, path) => disk.remove(path),
  renamed: (disk, path) => disk.rename(path, `${path}.old`),
  'replaced by a copy': (disk, path) => disk.put(path, disk.read(path)),
  emptied: (disk, path) => withFile(disk, path, (file) => file.truncate(0)),
}

describe.each(Object.entries(LOSSES))('a standalone server with a file that is %s', (_, lose) => {
  it.each(['log.1', 'log.2', 'snapshot', 'superblock'])('keeps every write without %s*', (prefix) =>
    simulate({ voters: 1, settings: 'snapCount=1000' }, async (zab) => {
      for (const name of ['a', 'b']) {
        zab.kill(1)
        await zab.serve(1)
        await zab.write(1, [name])
      }
      await zab.loop.sleep(1500)
      const { disk } = zab.server(1).machine
      const path = disk.paths().find((each) => each.startsWith(`${DATA}/${prefix}`)) ?? expect.fail(disk.paths().join())
      await lose(disk, path)
      await zab.write(1, ['c'])
      await zab.stop(1)
      expect(zab.find(1, 'storage.lost', path)).toHaveLength(1)
      expect(await zab.read(1)).toEqual(nodesOf(['a', 'b', 'c']))
    }),
  )
})

it.each(['', 'currentEpoch.tmp'])('keeps every write if %s* is deleted during the copy of an epoch', (prefix) => {
  let isHeld = false
  let resume = (): void => undefined
  const patch: HostPatch = (host) => {
    const rename = async (from: string, to: string): Promise<void> => {
      if (isHeld && to.endsWith('currentEpoch')) await new Promise<void>((resolve) => (resume = resolve))
      await host.files.rename(from, to)
    }
    return { ...host, files: { ...host.files, rename } }
  }
  return simulate({ voters: 1, patch }, async (zab) => {
    await zab.serve(1)
    await zab.stop(1)
    isHeld = true
    await zab.serve(1)
    await zab.write(1, ['a'])
    await zab.until('the copy has begun', () => zab.dataOf(1).has('currentEpoch.tmp'))
    const { disk } = zab.server(1).machine
    for (const path of disk.paths()) if (path.startsWith(`${DATA}/${prefix}`)) await disk.remove(path)
    isHeld = false
    resume()
    await zab.logs(1, 'storage.lost')
    await zab.stop(1)
    expect(Number(Buffer.from(disk.read(`${DATA}/currentEpoch`)))).toBe(2)
    expect(await zab.read(1)).toEqual(nodesOf(['a']))
  })
})

it('exits without saving its files again if its directory has no lock', () => {
  const patch: HostPatch = (host) => ({
    ...host,
    lock: async (directories) => ({ ...(await host.lock(directories)), unsupported: directories }),
  })
  return simulate({ voters: 1, patch }, async (zab) => {
    await zab.serve(1)
    await zab.logs(1, 'storage.unlocked')
    await zab.server(1).machine.disk.remove(`${DATA}/snapshot.0`)
    expect(await zab.exitCodeOf(1)).toBe(14)
    expect(filesOf('snapshot', [...zab.dataOf(1).keys()])).toEqual([])
  })
})

it('keeps every write if all servers lose all files under load, and later lose power', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(1, ['a'])
    const { servers } = zab.ensemble
    for (const { machine, id } of servers) {
      for (const name of zab.dataOf(id).keys()) await machine.disk.remove(`${DATA}/${name}`)
      // With a slow disk, the repair meets uncommitted writes.
      machine.diskSlowdown = 20
    }
    const names = namesOf('b', 100)
    await zab.write(1, names)
    for (const { id } of servers) expect(zab.find(id, 'storage.lost')).toHaveLength(1)
    for (const server of servers) server.stop('powerCut')
    expect(await zab.read(1, 2, 3)).toEqual(nodesOf(['a', ...names]))
  }))

it('lets an operator delete the files that recovery does not need', () =>
  simulate({ voters: 1, settings: 'snapCount=10' }, async (zab) => {
    await zab.serve(1)
    await zab.write(1, namesOf('a', 40))
    for (const family of ['log', 'snapshot'] as const) {
      const oldest = filesOf(family, [...zab.dataOf(1).keys()])[0] ?? expect.fail(family)
      await zab.server(1).machine.disk.remove(`${DATA}/${oldest.name}`)
    }
    await zab.stop(1)
    expect(alarmsIn(zab.log)).toEqual([])
  }))

it.each([
  ['EIO', 0],
  ['ESTALE', 1],
])('keeps serving after a check fails with %s, and repairs %i times', (code, repairs) =>
  simulate({ voters: 1 }, async (zab) => {
    await zab.serve(1)
    await zab.write(1, ['a'])
    await zab.loop.sleep(1500)
    vi.spyOn(zab.server(1).machine.disk, 'status').mockRejectedValueOnce(
      ioFailure('stat', DATA, { code, message: code }),
    )
    await zab.loop.sleep(1500)
    expect([zab.find(1, 'storage.lost').length, zab.find(1, 'storage.failed')]).toEqual([repairs, []])
    await zab.write(1, ['b'])
  }),
)
