/** Tests the text, Markdown and JSON reports, including warnings. */
import { describe, expect, it } from 'vitest'
import type { Phase } from '../../../tools/bench/options.js'
import { PHASES } from '../../../tools/bench/options.js'
import { render } from '../../../tools/bench/render.js'
import { renderMarkdown, renderText } from '../../../tools/bench/table.js'
import { METRICS } from '../../../tools/bench/metric.js'
import { numbersIn } from '../../support/messages.js'

const machine = {
  date: '2024-05-06',
  cores: 2,
  processor: 'Some CPU',
  memoryGiB: 8,
  system: 'linux 6.1.0',
  node: 'v20.19.0',
}

const setting = {
  phases: new Set<Phase>(PHASES),
  servers: 3,
  observers: 0,
  sessions: 8,
  outstanding: 64,
  size: 100,
  write: 'create',
  seconds: 10,
  operations: 1000,
  nodes: 100_000,
  markdown: false,
} as const

const both = {
  ours: { writesPerSecond: [20_000, 30_000, 25_000], latencyP50Ms: [1.234] },
  theirs: { name: 'other', samples: { writesPerSecond: [50_000], failoverMs: [800] } },
}

/** Asserts that a text table is aligned and returns its cells. */
const cellsOf = (table: string): readonly (readonly string[])[] => {
  const lines = table.split('\n').slice(0, -1)
  expect(new Set(lines.map(({ length }) => length)).size).toBe(1)
  return lines.map((line) => line.split(/ {2,}/))
}

describe('table', () => {
  it('has a row for each metric measured on either implementation', () => {
    expect(cellsOf(renderText(both))).toEqual([
      ['', 'zab', 'other', 'zab / other'],
      [METRICS.writesPerSecond.title, '25,000/s', '50,000/s', '0.50 worse'],
      [METRICS.latencyP50Ms.title, '1.23 ms', '-', '-'],
      [METRICS.failoverMs.title, '-', '800 ms', '-'],
    ])
  })

  it('has one result column for a single implementation', () => {
    expect(cellsOf(renderText({ ours: { startMs: [600] }, theirs: undefined }))).toEqual([
      ['', 'zab'],
      [METRICS.startMs.title, '600 ms'],
    ])
  })

  it('renders as Markdown', () => {
    expect(renderMarkdown(both, ['A note.']).split('\n').slice(0, 5)).toEqual([
      'A note.',
      '',
      '|  | zab | other | zab / other |',
      '|---|---:|---:|---:|',
      `| ${METRICS.writesPerSecond.title} | 25,000/s | 50,000/s | 0.50 worse |`,
    ])
  })
})

describe('report', () => {
  const report = (zxidGrowth: number, isInMemory = false) => ({
    ...both,
    written: [{ acknowledged: 1000, zxidGrowth }],
    isInMemory,
  })

  /** Returns the notes of a report. They describe the machine, the settings and each warning. */
  const notesIn = ({ text }: { readonly text: string }): readonly string[] =>
    text
      .split('\n\n')
      .find((paragraph) => paragraph.includes(machine.date))
      ?.trimEnd()
      .split('\n') ?? []

  it('describes the machine and the load', () => {
    const [hardware, load, ...warnings] = notesIn(render(report(1000), machine, setting))
    expect(hardware).toContain(machine.processor)
    expect(numbersIn(hardware)).toEqual(expect.arrayContaining([machine.cores, machine.memoryGiB]))
    expect(load).toMatch(/\bcreate\b/)
    expect(warnings).toEqual([])
  })

  it.each<readonly [readonly Phase[], readonly number[], boolean]>([
    [PHASES, [3, 8, 64, 100, 100_000, 100_000], true],
    [['start', 'failover', 'pause'], [3], false],
    [['reads'], [3, 8, 64, 100], false],
    [['restart'], [3, 100, 100_000], false],
  ])('lists only the settings that apply to phases %j', (phases, figures, hasWrites) => {
    const [, load] = notesIn(render(report(1000), machine, { ...setting, write: 'set', phases: new Set(phases) }))
    expect(numbersIn(load)).toEqual(figures)
    expect(load?.includes('setData')).toBe(hasWrites)
  })

  it('warns if the number of logged writes differs from the number of acknowledged writes', () => {
    for (const markdown of [false, true]) {
      const warnings = notesIn(render(report(999), machine, { ...setting, markdown })).slice(2)
      expect(warnings.map(numbersIn)).toEqual([[1000, 999]])
    }
  })

  it('warns about an in-memory file system', () => {
    expect(notesIn(render(report(1000, true), machine, setting)).slice(2)).toEqual([expect.stringContaining('fsync')])
  })

  it('includes every sample in the JSON output', () => {
    const json = JSON.parse(render(report(1000), machine, setting).json)
    expect(json.ours.samples.writesPerSecond).toEqual([20_000, 30_000, 25_000])
    expect(json.ours.medians.writesPerSecond).toBe(25_000)
    expect(json.theirs.name).toBe('other')
    expect(json.machine.node).toBe('v20.19.0')
  })
})
