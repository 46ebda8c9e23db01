/** The short form on real servers: every column has a figure, planted faults are noticed, and nothing is left. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { longestWaitMs, missed } from '../../../../cli/bench/hostile/aims.js'
import { itemOf } from '../../../../cli/bench/hostile/menu.js'
import type { HostileOptions } from '../../../../cli/bench/hostile/options.js'
import { runHostile } from '../../../../cli/bench/hostile/run.js'
import { COLUMNS, renderText } from '../../../../cli/bench/hostile/table.js'
import { programOf } from '../../../support/zab-process.js'
import { firstPort } from '../support.js'
import { numbersIn } from '../../../support/messages.js'

let dataDir: string
let stop: AbortController

beforeEach(() => {
  dataDir = mkdtempSync(path.join(tmpdir(), 'zab-hostile-test-'))
  stop = new AbortController()
})

afterEach(() => {
  rmSync(dataDir, { recursive: true, force: true })
})

const silent = { step: () => undefined, tick: () => undefined, note: () => undefined, end: () => undefined }

const run = (names: readonly string[], change: Partial<HostileOptions> = {}) =>
  runHostile({
    items: names.flatMap((name) => itemOf(name) ?? []),
    ours: {
      name: 'zab',
      command: (zooCfg) => [process.execPath, ...programOf('main'), 'server', zooCfg],
    },
    theirs: undefined,
    brief: true,
    seed: 1,
    seconds: 20,
    boundMs: 10_000,
    firstPort,
    dataDir,
    attacker: programOf('bench/hostile/attacker'),
    innocent: programOf('bench/hostile/innocent'),
    progress: silent,
    stop: stop.signal,
    ...change,
  })

describe('a hostile run', () => {
  it('measures each item with every column, beside a client that is answered', async () => {
    const rows = await run(['idle', 'honest-pipeline', 'garbage'])
    expect(rows.map(({ item }) => item)).toEqual(['idle', 'honest-pipeline', 'garbage'])
    for (const { item, ours } of rows) {
      expect(ours.ended, item).toBe('done')
      expect(ours.innocent.attacked.answers, item).toBeGreaterThan(0)
      expect(ours.innocent.other.answers, item).toBeGreaterThan(0)
      expect(ours.residentBeforeBytes, item).toBeGreaterThan(0)
      expect(ours.residentPeakBytes, item).toBeGreaterThanOrEqual(ours.residentBeforeBytes)
      expect(ours.deaths, item).toEqual([])
    }
    expect(rows[0]?.ours.restart?.isUnfinished).toBe(false)
    expect(rows[0]?.ours.restart?.withoutMs).toBeGreaterThan(0)
    const [head = ''] = renderText(rows, 'other').split('\n')
    for (const column of COLUMNS) expect(head).toContain(column)
    expect(readdirSync(dataDir)).toEqual([])
  })

  it('sees a server that is stopped for a second, and one that dies', async () => {
    const [paused, dead] = await run(['control-pause', 'control-death'])
    if (paused === undefined || dead === undefined) throw new Error('a row is missing')
    // The server is still for a second by construction: a request that it is asked then waits for what is left of it.
    expect(longestWaitMs(paused.ours)).toBeGreaterThan(250)
    expect(paused.ours.deaths).toEqual([])
    expect(missed(paused).map(numbersIn)).toContainEqual([Math.round(longestWaitMs(paused.ours)), 250])
    expect(missed(dead)).toContainEqual(expect.stringContaining('SIGKILL'))
    expect(dead.ours.epochs).toBe(1)
  })

  it('ends all that it has started when it is stopped', async () => {
    const progress = {
      ...silent,
      step: () => {
        setTimeout(() => stop.abort(), 1500)
      },
    }
    await expect(run(['idle', 'garbage'], { progress })).rejects.toThrow()
    expect(readdirSync(dataDir)).toEqual([])
  })
})
