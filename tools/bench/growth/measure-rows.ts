/** Measures the rows of the table of growth, each in a process of its own. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { checkout } from '../../../src/host/node/project.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { readLine } from '../line.js'
import type { BenchOptions } from '../options.js'
import type { Ending, Task } from '../tasks.js'
import { runTasks } from '../tasks.js'
import type { Figures } from './growth.js'
import { figuresOf, isWithinLimit, medianOf, Sample } from './growth.js'
import { killTree } from './process-tree.js'
import type { Row } from './row.js'
import { SUITES } from './suites.js'

const SAMPLE_LIMIT_MS = 300_000
/** The median of this many samples withstands two disturbed ones. */
const MAX_SAMPLES = 5
const EXPECTED_SECONDS_PER_ROW = 7

export interface GrowthOptions extends Pick<BenchOptions, 'dataDir' | 'progress' | 'stop'> {
  /** Selects the rows whose title contains one of these texts. */
  readonly filters: readonly string[]
}

export type RowOutcome =
  ({ readonly kind: 'WithinLimit' | 'AboveLimit' } & Figures) | { readonly kind: 'Failed'; readonly problem: string }

export interface RowLabel extends Pick<Row, 'feature' | 'unit' | 'usual'> {
  readonly interface: string
  readonly hasReference: boolean
}

export interface GrowthReport {
  readonly ending: Ending
  readonly rows: readonly (RowLabel & { readonly outcome: RowOutcome })[]
}

export const titleOf = (row: RowLabel): string => `${row.interface} ${row.feature}`

/** Returns the selected rows. Throws if a filter selects none. */
const selectRows = async (filters: readonly string[]): Promise<readonly RowLabel[]> => {
  const bySuite = Object.entries(SUITES).map(async ([name, load]) =>
    (await load()).rows.map(({ feature, reference, unit, usual }) => ({
      interface: name,
      feature,
      unit,
      usual,
      hasReference: reference !== undefined,
    })),
  )
  const rows = (await Promise.all(bySuite)).flat()
  const unused = filters.find((filter) => !rows.some((row) => titleOf(row).includes(filter)))
  if (unused !== undefined)
    throw new Error(`no row contains "${unused}". The rows are:\n${rows.map(titleOf).join('\n')}`)
  return rows.filter((row) => filters.some((filter) => titleOf(row).includes(filter)))
}

/** Runs sample.ts. Rejects with its error output if it fails, and leaves no process or file behind. */
const takeSample = async (row: RowLabel, variant: 'run' | 'reference', options: GrowthOptions): Promise<Sample> => {
  const directory = mkdtempSync(path.join(options.dataDir, 'zab-growth-'))
  const program = path.join(checkout(), 'dist/tools/bench/growth/sample.js')
  // Extra certificates would add 0.1 s to each start of Node.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }
  const child = spawn(process.execPath, [program, row.interface, row.feature, directory, variant], {
    env,
    detached: true,
  })
  const timeout = AbortSignal.timeout(SAMPLE_LIMIT_MS)
  try {
    const closed = once(child, 'close', { signal: AbortSignal.any([options.stop, timeout]) })
    const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), closed])
    if (child.exitCode !== 0) throw new Error(errors.trim() || `ended by ${child.signalCode ?? child.exitCode}`)
    return readLine(Sample, output)
  } catch (error) {
    throw timeout.aborted ? new Error(`no result within ${SAMPLE_LIMIT_MS / 1000} s`) : error
  } finally {
    if (child.pid !== undefined && (child.exitCode ?? child.signalCode) === null) await killTree(child.pid)
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
}

const measureRow = async (row: RowLabel, options: GrowthOptions): Promise<Figures> =>
  figuresOf(
    await takeSample(row, 'run', options),
    row.hasReference ? await takeSample(row, 'reference', options) : undefined,
  )

/** Measures a row again while its median is above the limit, so that a disturbed sample does not report it. */
export const judgeRow = async (measure: () => Promise<Figures>): Promise<RowOutcome> => {
  try {
    const all = [await measure()]
    while (all.length < MAX_SAMPLES && !isWithinLimit(medianOf(all))) all.push(await measure())
    const figures = medianOf(all)
    return { kind: isWithinLimit(figures) ? 'WithinLimit' : 'AboveLimit', ...figures }
  } catch (error) {
    return { kind: 'Failed', problem: problemOf(error) }
  }
}

/** Measures the selected rows, and continues after a row that fails. After an interruption, returns the finished rows. */
export const runGrowth = async (options: GrowthOptions): Promise<GrowthReport> => {
  const rows: GrowthReport['rows'][number][] = []
  const taskOf = (row: RowLabel): Task => ({
    expectedSeconds: EXPECTED_SECONDS_PER_ROW,
    run: async ({ step }) => {
      const outcome = await judgeRow(() => {
        step(titleOf(row))
        return measureRow(row, options)
      })
      options.stop.throwIfAborted()
      rows.push({ ...row, outcome })
    },
  })
  const ending = await runTasks((await selectRows(options.filters)).map(taskOf), options)
  return { ending, rows }
}
