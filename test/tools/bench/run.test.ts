/** Runs short benchmarks on real servers and checks the write counts and the cleanup. */
import { appendFileSync, existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { beforeEach, describe, expect, it } from 'vitest'
import type { BenchOptions, Contender } from '../../../tools/bench/options.js'
import { runBench } from '../../../tools/bench/run.js'
import { zabContender, shortBench, temporaryData } from './support.js'

const started: string[] = []

const contender = (name: string): Contender => zabContender(name, (zooCfg) => started.push(zooCfg))

let dataDir: string

beforeEach(() => {
  dataDir = temporaryData()
  started.length = 0
})

const run = (change: Partial<BenchOptions>) => runBench(shortBench({ ours: contender('zab'), dataDir, ...change }))

describe('runBench', () => {
  it('measures every metric, and the number of acknowledged writes matches the growth of the zxid', {
    tags: 'full',
  }, async () => {
    // A longer syncLimit tolerates a busy machine.
    const zab = zabContender('zab', (zooCfg) => appendFileSync(zooCfg, 'syncLimit=4\n'))
    const { ours, theirs, written } = await run({ ours: zab })
    expect(theirs).toBeUndefined()
    expect(written).toHaveLength(1)
    expect(written[0]?.acknowledged).toBeGreaterThan(0)
    expect(written[0]?.acknowledged).toBeLessThanOrEqual(500)
    expect(written[0]?.zxidGrowth).toBe(written[0]?.acknowledged)
    for (const [name, samples] of Object.entries(ours)) {
      expect(samples, name).toHaveLength(1)
      expect(samples[0], name).toBeGreaterThan(0)
    }
    expect(Object.keys(ours)).toHaveLength(23)
    expect(readdirSync(dataDir)).toEqual([])
  })

  it('skips the benchmark phases that need more servers, and names them', async () => {
    const notes: string[] = []
    const progress = {
      ...shortBench({ ours: contender('zab'), dataDir }).progress,
      note: (text: string) => notes.push(text),
    }
    const phases = new Set(['pause', 'catch-up'] as const)
    expect((await run({ phases, progress, servers: 1 })).ours).toEqual({})
    expect(notes).toEqual([expect.stringContaining('pause, catch-up')])
    expect(started).toEqual([])
  })

  it('alternates between two implementations', async () => {
    const phases = new Set(['writes'] as const)
    const { ours, theirs } = await run({ phases, theirs: contender('other'), rounds: 2, servers: 1, write: 'set' })
    expect(ours.writesPerSecond).toHaveLength(2)
    expect(theirs?.samples.writesPerSecond).toHaveLength(2)
    const order = started.map((zooCfg) => zooCfg.split(path.sep).find((part) => /^\d-/.test(part)))
    expect(order).toEqual(['1-zab', '1-other', '2-other', '2-zab'])
  })

  it('fails with the last log lines of a server that exits', async () => {
    const broken: Contender = {
      name: 'broken',
      command: () => [process.execPath, '-e', 'process.exitCode = 1; console.error("no disk")'],
    }
    await expect(run({ ours: broken, servers: 1 })).rejects.toThrow(/broken.*\b1\b[^]*no disk/)
    expect(readdirSync(dataDir)).toEqual([])
  })

  it('fails if the server program does not exist', async () => {
    const absent: Contender = { name: 'absent', command: () => ['/nowhere/server'] }
    await expect(run({ ours: absent })).rejects.toThrow('/nowhere/server')
    expect(existsSync(dataDir) && readdirSync(dataDir)).toEqual([])
  })

  it('cleans up when it is aborted', async () => {
    const stop = new AbortController()
    const progress = {
      step: (text: string): void => {
        if (text.includes('writes')) setImmediate(() => stop.abort())
      },
      tick: () => undefined,
      note: () => undefined,
      end: () => undefined,
    }
    await expect(run({ progress, seconds: 60, operations: 100_000_000, stop: stop.signal })).rejects.toThrow()
    expect(readdirSync(dataDir)).toEqual([])
  })
})
