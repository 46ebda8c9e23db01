/** Runs short benchmarks on real servers and checks the write counts and the cleanup. */
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { beforeEach, describe, expect, it } from 'vitest'
import type { BenchOptions, Contender } from '../../../tools/bench/options.js'
import { PHASES } from '../../../tools/bench/options.js'
import { runBench } from '../../../tools/bench/rounds.js'
import { zabContender, shortBench } from './support.js'
import { temporaryDirectory } from '../../support/ensemble.js'

const started: string[] = []

const contender = (name: string): Contender => zabContender(name, (zooCfg) => started.push(zooCfg))

let dataDir: string

beforeEach(() => {
  dataDir = temporaryDirectory()
  started.length = 0
})

const run = (change: Partial<BenchOptions>) => runBench(shortBench({ ours: contender('zab'), dataDir, ...change }))

describe('runBench', () => {
  it('measures every metric of the servers, and the number of acknowledged writes matches the growth of the zxid', {
    tags: 'full',
  }, async () => {
    // A longer syncLimit tolerates a busy machine.
    const zab = zabContender('zab', (zooCfg) => appendFileSync(zooCfg, 'syncLimit=4\n'))
    const { ours, theirs, written } = await run({
      ours: zab,
      phases: new Set(PHASES.filter((phase) => phase !== 'cache')),
    })
    expect(theirs).toBeUndefined()
    expect(written).toHaveLength(1)
    expect(written[0]?.acknowledged).toBeGreaterThan(0)
    expect(written[0]?.acknowledged).toBeLessThanOrEqual(500)
    expect(written[0]?.zxidGrowth).toBe(written[0]?.acknowledged)
    for (const [name, samples] of Object.entries(ours)) {
      expect(samples, name).toHaveLength(1)
      expect(samples[0], name).toBeGreaterThan(0)
    }
    expect(Object.keys(ours)).toHaveLength(44)
    expect(readdirSync(dataDir)).toEqual([])
  })

  it('skips the benchmark phases that need more servers, and names them', async () => {
    const notes: string[] = []
    const progress = {
      ...shortBench({ ours: contender('zab'), dataDir }).progress,
      note: (text: string) => notes.push(text),
    }
    const phases = new Set(['pause', 'catch-up', 'watch-failover'] as const)
    expect((await run({ phases, progress, servers: 1 })).ours).toEqual({})
    expect(notes).toEqual([expect.stringContaining('pause, catch-up, watch-failover')])
    expect(started).toEqual([])
  })

  it('lets two running implementations take turns, in a rotating order', async () => {
    // This load client only records its turns.
    const client = `
      const report = (line) => console.log(JSON.stringify(line))
      report({ event: 'ready' })
      require('node:readline').createInterface(process.stdin).on('line', () => {
        require('node:fs').appendFileSync(${JSON.stringify(`${dataDir}/turns`)}, process.pid + ' ')
        report({ event: 'done', outcome: { acknowledged: 1, errors: 0, seconds: 1, cpuUs: 0, latenciesMs: [] } })
      })`
    const phases = new Set(['writes'] as const)
    const change = { phases, load: ['-e', client], servers: 1, warmupSeconds: 1, seconds: 3 }
    const { ours, theirs, written } = await run({ ...change, theirs: contender('other'), rounds: 2 })
    expect([ours.writesPerSecond, theirs?.samples.writesPerSecond]).toEqual([
      [1, 1],
      [1, 1],
    ])
    expect(written.map(({ acknowledged }) => acknowledged)).toEqual([3, 3])
    const pids = readFileSync(`${dataDir}/turns`, 'utf8').trim().split(' ')
    expect(pids.map((pid) => [...new Set(pids)].indexOf(pid)).join('')).toBe('01011001' + '23233223')
  })

  it('measures single writes on the floor too', { tags: 'full' }, async () => {
    const { floor, ours } = await run({ phases: new Set(['latency']), seconds: 0.4 })
    expect(Object.keys(floor)).toEqual(['latencyP50Ms', 'latencyP99Ms', 'cpuUsPerLoneWrite'])
    expect(Object.keys(ours)).toHaveLength(6)
    expect(readdirSync(dataDir)).toEqual([])
  })

  it('measures syncs, even on a single server', async () => {
    const { ours } = await run({ phases: new Set(['sync']), servers: 1, seconds: 0.2 })
    expect(Object.keys(ours)).toEqual(['syncsPerSecond', 'syncLatencyP50Ms', 'syncLatencyP99Ms', 'cpuUsPerLoneSync'])
    expect(ours.syncsPerSecond?.[0]).toBeGreaterThan(0)
  })

  it('measures the cache three times, and fails if a cache lacks a node', async () => {
    const change = { phases: new Set(['cache'] as const), servers: 1 }
    const { ours } = await run(change)
    expect(Object.keys(ours)).toEqual(['cacheLoadMs', 'cacheFollowMs', 'cacheBacklogMs', 'cacheCpuMs'])
    expect(ours.cacheLoadMs).toHaveLength(3)
    // The tree has a root, one folder and 300 leaves.
    const lossy = [process.execPath, '-e', 'process.stdin.on("data", () => console.log(301))']
    await expect(run({ ...change, holders: { ours: lossy, curator: undefined } })).rejects.toThrow(/301\D+302/)
    expect(readdirSync(dataDir)).toEqual([])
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

  it('returns the finished measurements when it is aborted, and cleans up', async () => {
    const stop = new AbortController()
    const progress = {
      step: (text: string): void => {
        if (text.includes('pipelined')) setImmediate(() => stop.abort())
      },
      tick: () => undefined,
      note: () => undefined,
      end: () => undefined,
    }
    const { ending, ours } = await run({ progress, seconds: 60, operations: 100_000_000, stop: stop.signal })
    expect([ending, Object.keys(ours)]).toEqual(['Interrupted', ['startMs', 'freshMiB']])
    expect(readdirSync(dataDir)).toEqual([])
  })
})
