/** Tests the directory lock with real processes, covering races, crashes, zombies, namespaces and connection floods. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import * as net from 'node:net'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { acquireLock } from '../../../src/storage/node/lock.js'
import type { Contender } from './support/lock-contender.js'
import { race, startContenders } from './support/lock-contender.js'
import { temporaryDirectory } from '../../support/ensemble.js'

let directory: string
const started: Contender[] = []

beforeEach(() => {
  directory = temporaryDirectory()
})

afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.kill()))
})

const contenders = async (count: number, wrapper: readonly string[] = []): Promise<readonly Contender[]> => {
  const some = await startContenders(count, directory, wrapper)
  started.push(...some)
  return some
}

const contender = async (wrapper: readonly string[] = []): Promise<Contender> => {
  const [one] = await contenders(1, wrapper)
  if (one === undefined) throw new Error('no contender')
  return one
}

describe('a dangling symlink with the name of a lock file', () => {
  it('is reported as an I/O error, not as a held lock', async () => {
    symlinkSync('nowhere', path.join(directory, 'zab.lock.3'))
    await expect(acquireLock(directory)).rejects.toMatchObject({
      error: { kind: 'Io', operation: 'connect', code: 'ELOOP', path: path.join(directory, 'zab.lock.3') },
    })
    expect(readdirSync(directory)).toEqual(['zab.lock.3'])
  })
})

describe('a directory lock without a live owner', () => {
  it('is acquired by exactly one process in each of 100 races', async () => {
    expect(await race(await contenders(4), 100)).toEqual({ rounds: 100, wrong: [] })
  })

  it('stays available if a process is killed at any point while acquiring the lock', { tags: 'full' }, async () => {
    // Acquiring the lock takes seven steps: list, probe, announce, link, remove, list and remove. The loop ends when
    // the process survives all of them.
    for (let steps = 0; ; steps += 1) {
      const first = await contender()
      expect(await first.request('take')).toBe('owner')
      await first.kill()
      const dying = await contender()
      dying.send(`take ${steps}`)
      const got = await dying.next().catch(() => 'died')
      if (got === 'owner') {
        expect(steps).toBeGreaterThanOrEqual(7)
        return
      }
      expect(got).toBe('died')
      const next = await contender()
      expect(await next.request('take')).toBe('owner')
      expect(await next.request('check')).toBe('held')
      expect(readdirSync(directory).filter((name) => name.startsWith('zab.lock'))).toHaveLength(1)
      await next.kill()
    }
  })

  it('can be acquired while its previous owner is a zombie process', async () => {
    const parent = spawn('/usr/bin/python3', ['-c', ZOMBIE, process.execPath, WORKER, directory], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const lines = createInterface({ input: parent.stdout })[Symbol.asyncIterator]()
    const pid = Number((await lines.next()).value)
    expect(readFileSync(`/proc/${pid}/stat`, 'utf8')).toMatch(/\) Z /)
    expect(readdirSync(directory)).toEqual(['zab.lock.1'])
    await (await acquireLock(directory)).release()
    expect(readFileSync(`/proc/${pid}/stat`, 'utf8')).toMatch(/\) Z /)
    parent.stdin.end()
    await once(parent, 'exit')
  })
})

const WORKER = path.join(import.meta.dirname, 'support', 'lock-worker.ts')

/** Starts a process that acquires the lock, then kills the process and leaves it as a zombie. */
const ZOMBIE = `
import os, signal, subprocess, sys
node, worker, directory = sys.argv[1:]
child = subprocess.Popen([node, '--import', 'tsx', worker, directory], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
child.stdout.readline()
child.stdin.write(b'take\\n')
child.stdin.flush()
assert child.stdout.readline() == b'owner\\n'
os.kill(child.pid, signal.SIGKILL)
os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
print(child.pid, flush=True)
sys.stdin.read()
`

describe('a live lock owner', () => {
  it('excludes processes in other PID and network namespaces', async () => {
    const unshare = ['unshare', '--map-root-user', '--pid', '--fork', '--kill-child', '--net', '--mount-proc']
    const first = await contender(unshare)
    const second = await contender(unshare)
    expect(await first.request('take')).toBe('owner')
    expect(await second.request('take')).toBe('Locked')
    expect(await (await contender()).request('take')).toBe('Locked')
    await first.kill()
    expect(await second.request('take')).toBe('owner')
  })

  it('keeps the lock while paused', async () => {
    const first = await contender()
    expect(await first.request('take')).toBe('owner')
    process.kill(first.pid, 'SIGSTOP')
    expect(await (await contender()).request('take')).toBe('Locked')
  })

  it('detects that it has lost the lock', async () => {
    const first = await contender()
    expect(await first.request('take')).toBe('owner')
    expect(await first.request('check')).toBe('held')
    writeFileSync(path.join(directory, 'zab.lock.2'), '')
    expect(await first.request('check')).toBe('LockLost')
    rmSync(path.join(directory, 'zab.lock.2'))
    expect(await first.request('check')).toBe('held')
    rmSync(path.join(directory, 'zab.lock.1'))
    writeFileSync(path.join(directory, 'zab.lock.1'), '')
    expect(await first.request('check')).toBe('LockLost')
    rmSync(directory, { recursive: true })
    expect(await first.request('check')).toBe('LockLost')
  })

  it('does not leak connections when it is probed repeatedly', async () => {
    const first = await contender()
    expect(await first.request('take')).toBe('owner')
    const before = readdirSync(`/proc/${first.pid}/fd`).length
    for (let index = 0; index < 500; index += 1) {
      const socket = net.connect(path.join(directory, 'zab.lock.1'))
      await once(socket.resume(), 'close')
    }
    expect(await first.request('check')).toBe('held')
    expect(readdirSync(`/proc/${first.pid}/fd`)).toHaveLength(before)
    expect(await (await contender()).request('take')).toBe('Locked')
  })
})

it('locks a directory whose path exceeds the length limit for Unix sockets', async () => {
  const deep = path.join(directory, 'd'.repeat(100), 'é'.repeat(60))
  mkdirSync(deep, { recursive: true })
  const lock = await acquireLock(deep)
  await expect(acquireLock(deep)).rejects.toMatchObject({ error: { kind: 'Locked' } })
  await lock.check()
  await lock.release()
  await (await acquireLock(deep)).release()
  expect(readdirSync(deep)).toEqual(['zab.lock.2'])
})
