/** Tests that the checks excuse no more than each documented exception allows. */
import { describe, expect, it } from 'vitest'
import { damageFiles, isSetAside, isTemporary } from '../../../simulation/host/ensemble/damage.js'
import { ZOO_CFG } from '../../../simulation/host/ensemble/installation.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { Damage, HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { ioFailure, temporaryOf } from '../../../src/storage/files/file-operations.js'
import { check, start, stop, wait, write } from './commands.js'
import { namesOf, simulate } from './scenario.js'
import { withFiles } from './tampering.js'

/** Returns the violated clause or `held`, followed by the excuses that the schedule has needed. */
const outcomeOf = async (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}, patch?: HostPatch) => {
  const schedule = { level: 'host', seed: 1, voters: 3, observers: 0, settings: [], commands, ...setup } as const
  const { excused, violation } = await runHostSchedule(schedule, patch)
  return [violation?.clause ?? 'held', ...excused.keys()].filter((name) => name !== 'unrecordedEndOfCopy')
}

const damage = (server: number, file: Damage): HostCommand => ({ kind: 'damage', server, files: [file] })
const wipe = (server: number): HostCommand => ({ kind: 'replaceData', server })

/** By this simulated time, a new ensemble has served its first reads. */
const SERVED_MS = 900

it('damages a configuration file only under its final name', () =>
  simulate({}, async (zab) => {
    zab.server(1).machine.disk.put(temporaryOf(ZOO_CFG), new Uint8Array(1))
    await damageFiles(zab.ensemble, zab.server(1), [{ how: 'spoil', family: 'zoo', isConfiguration: true }])
    expect([...zab.server(1).lostConfiguration.keys()]).toEqual([ZOO_CFG])
  }))

it.each(['superblock.tmp', 'installing-log.1'])('does not damage the temporary file %s', (name) =>
  simulate({}, async (zab) => {
    await zab.setData(1, new Map([[name, Buffer.alloc(1)]]))
    expect(await damageFiles(zab.ensemble, zab.server(1), [{ how: 'delete' }])).toEqual([])
  }),
)

it('treats the files that servers rename as temporary, and no file that they keep', { tags: 'gate' }, () => {
  const renamed: string[] = []
  const patch = withFiles(({ rename }) => ({
    rename: (from, to) => {
      if (!isSetAside(to)) renamed.push(from)
      return rename(from, to)
    },
  }))
  return simulate({ settings: 'snapCount=5', patch }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(1, namesOf('a', 20))
    await zab.stop(1, 2, 3)
    await zab.wipe(1)
    await zab.serve(1, 2, 3)
    await zab.stop(1)
    for (const part of ['superblock', 'saving-', 'receiving-', 'installing-', 'installed-'])
      expect(renamed).toContainEqual(expect.stringContaining(part))
    expect(renamed.filter((path) => !isTemporary(path))).toEqual([])
    expect(zab.server(1).machine.disk.paths().filter(isTemporary)).toEqual([])
  })
})

describe('the excuses for damage', { tags: 'gate' }, () => {
  it('cover a shortened end of a log that is not recorded yet, but no flipped bit in it', async () => {
    const withDamage = (how: Damage['how']) => outcomeOf([write, damage(1, { how, family: 'log', permille: 990 })])
    expect(await withDamage('shorten')).toEqual(['held', 'unrecordedEnd'])
    expect(await withDamage('flip')).toEqual(['held', 'damagedFiles'])
  })

  it('cover a refusal to start with a damaged configuration, but not the exit of a running server', async () => {
    const files = [{ how: 'empty', family: 'zoo', isConfiguration: true }] as const
    const damaged = [wait(SERVED_MS), { kind: 'damage', server: 1, files, isLive: true }] as const
    let hasFailed = false
    const failsOnce = withFiles(({ open, readFile }) => ({
      open: async (path, mode) => {
        if (hasFailed || mode !== 'createDurable' || (await readFile(ZOO_CFG)).length > 0) return open(path, mode)
        hasFailed = true
        throw ioFailure('open', path, { code: 'EBADF', message: 'injected' })
      },
    }))
    expect(await outcomeOf([...damaged, stop(1), start(1), check])).toEqual(['held', 'needsOperator'])
    expect(await outcomeOf([...damaged, write, write], { settings: ['snapCount=5'] }, failsOnce)).toEqual(['ALARM'])
  })

  it('end when the server is repaired, so that another server may be damaged', async () => {
    expect(await outcomeOf([write, wipe(1), wipe(2)])).toContain('damagedMajority')
    expect(await outcomeOf([write, wipe(1), start(1), check, wipe(2)])).toEqual(['held', 'damagedFiles'])
  })

  it.each([true, false])('follow a renamed temporary snapshot, and not its name (renamed: %s)', (isRenamed) =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(1)
      const server = zab.server(1)
      const { disk } = server.machine
      const saved = disk.paths().find((path) => path.includes('/snapshot.')) ?? expect.fail()
      const temporary = saved.replace('/snapshot.', '/saving-snapshot.')
      disk.put(temporary, disk.read(saved))
      server.noteDamage(temporary)
      if (isRenamed) await disk.rename(temporary, saved)
      disk.writeBack()
      server.stop('powerCut')
      await zab.serve(1)
      expect(server.isDamaged).toBe(isRenamed)
    }),
  )

  it('last while the server keeps a damaged log that its recovery does not read', async () => {
    const oldLog = damage(1, { how: 'flip', family: 'log', age: 2, permille: 500 })
    const commands = [write, write, write, write, oldLog, start(1), check, wipe(2)]
    const settings = ['snapCount=5 autopurge.purgeInterval=0']
    expect(await outcomeOf(commands, { settings })).toContain('damagedMajority')
  })
})

describe('a slow disk', { tags: 'gate' }, () => {
  it('excuses an exit only after a long stall', async () => {
    const slow = (factor: number) => [wait(SERVED_MS), { kind: 'slowDisk', server: 1, factor }, write] as const
    const failsAfterStall = withFiles(({ syncDirectory }) => ({
      syncDirectory: async (path) => {
        const startMs = performance.now()
        await syncDirectory(path)
        if (performance.now() - startMs > 50) throw ioFailure('fsync', path, { code: 'EIO', message: 'injected' })
      },
    }))
    expect(await outcomeOf([...slow(300), wait(5000)], { settings: ['snapCount=5'] }, failsAfterStall)).toEqual([
      'ALARM',
    ])
    expect(await outcomeOf([...slow(500_000), wait(32_000)])).toEqual(['held', 'failedDisk'])
  })

  it.each(['diskStallMs', 'diskTimeoutMs'])('violates RECV-14 if %s is too long', async (limit) => {
    const commands = [wait(SERVED_MS), { kind: 'slowDisk', server: 1, factor: 500_000 }, write, wait(35_000)] as const
    const patch: HostPatch = (host) => ({ ...host, limits: { ...host.limits, [limit]: 60_000 } })
    expect(await outcomeOf(commands, {}, patch)).toEqual(['RECV-14'])
  })

  it('needs no excuse in a bare majority if it is sufficient', async () => {
    expect(await outcomeOf([stop(3), check, write, wait(2500)], { slowDiskOf: 1 })).toEqual(['held'])
  })
})

describe('a failed snapshot', { tags: 'gate' }, () => {
  it('does not excuse a later exit for another reason', async () => {
    const commands = [{ kind: 'failFile', server: 1, part: 'snapshot' } as const, write, write, write, write]
    const setup = { settings: ['snapCount=8'] }
    const failsAfterSnapshot = withFiles(({ open, remove }) => {
      let hasFailed = false
      return {
        remove: (path) => remove(path).then(() => void (hasFailed ||= path.includes('saving-snapshot'))),
        open: (path, mode) =>
          hasFailed && mode === 'createDurable'
            ? Promise.reject(ioFailure('open', path, { code: 'EBADF', message: 'injected' }))
            : open(path, mode),
      }
    })
    expect((await outcomeOf(commands, setup, failsAfterSnapshot))[0]).toBe('ALARM')
    expect((await outcomeOf(commands, setup))[0]).toBe('held')
  })
})

describe('a server whose tree has diverged', { tags: 'gate' }, () => {
  it.each<[string, HostCommand, string]>([
    ['fails', { kind: 'failFile', server: 1, part: 'superblock' }, 'failedDisk'],
    ['stalls', { kind: 'slowDisk', server: 1, factor: 50_000 }, 'slowShutdown'],
  ])('exits instead of reopening its storage if the disk %s', async (_, fault, excuse) => {
    const locksOnce: HostPatch = (host) => {
      let locks = 0
      return { ...host, lock: (paths) => ((locks += 1) > 1 ? new Promise(() => undefined) : host.lock(paths)) }
    }
    const commands = [wait(1500), fault, { kind: 'diverge', server: 1 } as const, wait(13_000)]
    expect(await outcomeOf(commands, {}, locksOnce)).toEqual(expect.arrayContaining(['held', 'divergedTree', excuse]))
  })
})

describe('a damaged log', { tags: 'gate' }, () => {
  const files = [{ how: 'flip', family: 'log', permille: 200 }] as const
  const damaged = [write, wait(1200), { kind: 'damage', server: 3, files, isLive: true }] as const

  it('excuses the exit of a server that must truncate it', async () => {
    const deposed = [{ kind: 'isolateLeader', count: 3 }, wait(2500), { kind: 'heal' }, wait(9000)] as const
    expect(await outcomeOf([...damaged, ...deposed])).toEqual(['held', 'unreadableData', 'damagedFiles'])
  })

  it('excuses that exit even if the damage has deleted the whole history', async () => {
    const isolated = [write, wait(1200), { kind: 'isolateLeader', count: 3 }, wait(2500)] as const
    // The slow disk lets the deletion happen just before the truncation.
    const rejoining = [{ kind: 'slowDisk', server: 3, factor: 100 }, { kind: 'heal' }, wait(600)] as const
    const history = ['snapshot', 'log'].map((family): Damage => ({ how: 'delete', family }))
    const deleted = [{ kind: 'damage', server: 3, files: history, isLive: true }, wait(9000)] as const
    expect(await outcomeOf([...isolated, ...rejoining, ...deleted])).toEqual(['held', 'unreadableData', 'damagedFiles'])
  })

  it('does not excuse a failed append to it', async () => {
    let processes = 0
    const failsToAppend = withFiles(({ open }) => {
      const id = (processes += 1)
      return {
        open: async (path, mode) => {
          const file = await open(path, mode)
          const failure = ioFailure('write', path, { code: 'EBADF', message: 'injected' })
          const fails = (): boolean => id === 3 && mode === 'createDurable' && performance.now() > 3000
          return { ...file, write: (...request) => (fails() ? Promise.reject(failure) : file.write(...request)) }
        },
      }
    })
    expect(await outcomeOf([...damaged, wait(2000), write], {}, failsToAppend)).toEqual(['ALARM'])
  })
})

describe('a lone voter', { tags: 'gate' }, () => {
  it('need not start from a damaged copy of its disk', async () => {
    const setup = { voters: 1, settings: ['reconfigEnabled=false'] }
    expect(await outcomeOf([write, write, stop(1), start(1), write, stop(1), start(1), write], setup)).toEqual(
      expect.arrayContaining(['held', 'loneVoter']),
    )
  })
})

describe('a power cut during a write', { tags: 'gate' }, () => {
  const cut: readonly HostCommand[] = [
    ...[check, { ...write, count: 30, isBackground: true } as const, wait(35)],
    ...[{ kind: 'stop', how: 'powerCut', group: [1, 2] } as const, start(1, 2)],
  ]
  // Not every cut tears a write. With several, the test does not depend on the seed.
  const commands = [stop(3), ...Array.from({ length: 8 }, () => cut).flat(), check]
  const setup = { settings: ['initLimit=10'], syncMicros: 10_000 }

  it('is harmless if the disk keeps only later sectors', async () => {
    expect((await outcomeOf(commands, { ...setup, tearsSectors: true }))[0]).toBe('held')
  })

  it('is harmless if the disk keeps a prefix', async () => {
    expect((await outcomeOf(commands, setup))[0]).toBe('held')
  })
})

describe('the files of a process', { tags: 'gate' }, () => {
  const closing = (close: (real: () => Promise<void>) => Promise<void>): HostPatch =>
    withFiles(({ open }) => ({
      open: (path, mode) => open(path, mode).then((file) => ({ ...file, close: () => close(file.close) })),
    }))
  const leak = closing(async () => {})
  const releaseEarly: HostPatch = (host) => ({
    ...host,
    lock: (directories) => host.lock(directories).then((lock) => lock.release().then(() => lock)),
  })

  it.each<[string, string, readonly HostCommand[], HostPatch]>([
    ['COUNTERS', 'an idle server has leaked a descriptor', [], leak],
    ['DISK-USE', 'a server stops with a leaked descriptor', [stop(1)], leak],
    [
      'TOTAL',
      'a server closes a file twice',
      [],
      closing((close) =>
        close()
          .then(close)
          .catch(() => {}),
      ),
    ],
    ['TOTAL', 'a server writes without the lock', [], releaseEarly],
  ])('cause %s if %s', async (clause, _, commands, patch) => {
    expect(await outcomeOf(commands, {}, patch)).toEqual([clause])
  })
})
