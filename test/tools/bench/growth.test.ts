/** Checks that the table of growth covers every interface, and that it reports the right rows. */
import { Command } from 'commander'
import { describe, expect, it } from 'vitest'
import * as model from '../../../model/index.js'
import * as oracle from '../../../oracle/index.js'
import * as testing from '../../../simulation/testing/index.js'
import { ALL_COMMANDS } from '../../../src/admin/commands.js'
import * as client from '../../../src/client/node/index.js'
import * as core from '../../../src/core/index.js'
import { opcode } from '../../../src/wire/client.js'
import type { Sample } from '../../../tools/bench/growth/growth.js'
import { figuresOf } from '../../../tools/bench/growth/growth.js'
import { problemsOf } from '../../../tools/bench/growth/render.js'
import { judgeRow } from '../../../tools/bench/growth/measure-rows.js'
import { SUITES } from '../../../tools/bench/growth/suites.js'
import { commandGroups } from '../../../tools/cli/command-groups.js'

/** Returns the commands that run something, such as `cli`, `cli dump` and `check data`. */
const commandsOfZab = async (): Promise<readonly string[]> => {
  const program = new Command()
  for (const load of Object.values(commandGroups).flatMap((loaders) => Object.values(loaders)))
    (await load())(program, () => undefined)
  return program.commands.flatMap((command) => [
    ...(command.commands.length === 0 || command.registeredArguments.length > 0 ? [command.name()] : []),
    ...command.commands.map((subcommand) => `${command.name()} ${subcommand.name()}`),
  ])
}

const NAMES: Readonly<Record<string, readonly string[]>> = {
  server: Object.keys(opcode),
  admin: ALL_COMMANDS.map(({ names, word }) => word?.[0] ?? names[0]),
  'zab/client': Object.keys(client),
  'zab/core': Object.keys(core),
  'zab/model': Object.keys(model),
  'zab/oracle': Object.keys(oracle),
  'zab/testing': Object.keys(testing),
  zab: await commandsOfZab(),
}

describe('the rows', () => {
  it.each(Object.keys(NAMES))(
    'give each name of %s a row, or a reason for having none',
    { tags: 'gate' },
    async (name) => {
      const { rows = [], withoutRow = {} } = (await SUITES[name]?.()) ?? {}
      const named = [...new Set(rows.flatMap(({ covers }) => covers)), ...Object.values(withoutRow).flat()]
      expect(named.toSorted()).toEqual(NAMES[name]?.toSorted())
      expect(new Set(rows.map(({ feature }) => feature)).size).toBe(rows.length)
    },
  )
})

/** Returns a sample whose start-up costs far more than its work at the usual size. */
const sampleOf = (timeGrowth: number, memoryGrowth: number): Sample => ({
  startUp: { cpuMs: 1000, peakMiB: 500 },
  usual: { cpuMs: 1100, peakMiB: 550 },
  tenfold: { cpuMs: 1000 + 100 * timeGrowth, peakMiB: 500 + 50 * memoryGrowth },
})

const [LINEAR, QUADRATIC] = [sampleOf(10, 10), sampleOf(100, 10)]

const always = (sample: Sample, reference?: Sample) => judgeRow(() => Promise.resolve(figuresOf(sample, reference)))

const judge = (...samples: Sample[]) =>
  judgeRow(() => {
    const sample = samples.shift()
    return sample === undefined ? Promise.reject(new Error('no sample')) : Promise.resolve(figuresOf(sample))
  })

describe('the check of growth', () => {
  it('accepts a linear row after one sample', async () => {
    const figures = {
      cpuMs: { usual: 100, tenfold: 1000, factor: 10, limit: 15 },
      peakMiB: { usual: 50, tenfold: 500, factor: 10, limit: 15 },
    }
    expect(await judge(LINEAR)).toEqual({ kind: 'WithinLimit', ...figures })
  })

  it.each([
    [15, 15, 'WithinLimit'],
    [16, 1, 'AboveLimit'],
    [1, 16, 'AboveLimit'],
    [100, 10, 'AboveLimit'],
  ])('takes %d times the time and %d times the memory as %s, despite a long start-up', async (time, memory, kind) => {
    const sample = sampleOf(time, memory)
    expect((await always(sample)).kind).toBe(kind)
  })

  it.each([
    [45, 30, 'WithinLimit'],
    [46, 30, 'AboveLimit'],
    [15, 2, 'WithinLimit'],
    [16, 2, 'AboveLimit'],
  ])('takes %d times the time, where the reference takes %d times, as %s', async (time, reference, kind) => {
    expect((await always(sampleOf(time, 1), sampleOf(reference, 1))).kind).toBe(kind)
  })

  it('withstands two disturbed samples, but not three', async () => {
    expect((await judge(QUADRATIC, QUADRATIC, LINEAR, LINEAR, LINEAR)).kind).toBe('WithinLimit')
    expect((await judge(QUADRATIC, QUADRATIC, LINEAR, QUADRATIC, LINEAR)).kind).toBe('AboveLimit')
  })

  it('ignores the growth of figures that are only noise, but not the growth from such a figure', async () => {
    const from = (tenfold: Sample['tenfold']): Sample => ({ ...LINEAR, usual: { cpuMs: 1001, peakMiB: 499 }, tenfold })
    expect((await judge(from({ cpuMs: 1019, peakMiB: 530 }))).kind).toBe('WithinLimit')
    expect((await always(from({ cpuMs: 1400, peakMiB: 500 }))).kind).toBe('AboveLimit')
  })

  it('gives a failed row no figure', async () => {
    expect(await judge(QUADRATIC)).toEqual({ kind: 'Failed', problem: 'no sample' })
  })

  it('reports the quadratic and the failed row', async () => {
    const outcomes = { a: await judge(LINEAR), b: await always(QUADRATIC), c: await judge() }
    const rows = Object.entries(outcomes).map(([feature, outcome]) => ({
      interface: 'zab',
      feature,
      unit: 'nodes',
      usual: 1,
      hasReference: false,
      outcome,
    }))
    expect(problemsOf({ rows })).toEqual([expect.stringContaining('"zab b"'), expect.stringContaining('"zab c"')])
  })
})
