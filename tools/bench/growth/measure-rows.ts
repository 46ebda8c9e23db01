/** Measures the rows of the table of growth, each in a process of its own. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { signalGroup } from '../../../src/launcher/node/launched-server.js'
import { checkout } from '../../../src/host/node/project.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { readLine } from '../line.js'
import type { BenchOptions } from '../options.js'
import type { Figures } from './growth.js'
import { figuresOf, isWithinLimit, Sample } from './growth.js'
import type { Row } from './row.js'
import { SUITES } from './suites.js'

const SAMPLE_LIMIT_MS = 300_000
/** A median needs three samples to discard an outlier. */
const SAMPLES_ABOVE_LIMIT = 3

export interface GrowthOptions extends Pick<BenchOptions, 'dataDir' | 'progress' | 'stop'> {
  /** Selects the rows whose title contains one of these texts. */
  readonly filters: readonly string[]
}

export type RowOutcome =
  ({ readonly kind: 'WithinLimit' | 'AboveLimit' } & Figures) | { readonly kind: 'Failed'; readonly problem: string }

export interface RowLabel extends Pick<Row, 'feature' | 'unit' | 'usual'> {
  readonly interface: string
}

export interface GrowthReport {
  readonly rows: readonly (RowLabel & { readonly outcome: RowOutcome })[]
}

export const titleOf = (row: RowLabel): string => `${row.interface} ${row.feature}`

/** Returns the selected rows. Throws if a filter selects none. */
const selectRows = async (filters: readonly string[]): Promise<readonly RowLabel[]> => {
  const bySuite = Object.entries(SUITES).map(async ([name, load]) =>
    (await load()).rows.map(({ feature, unit, usual }) => ({ interface: name, feature, unit, usual })),
  )
  const rows = (await Promise.all(bySuite)).flat()
  const unused = filters.find((filter) => !rows.some((row) => titleOf(row).includes(filter)))
  if (unused !== undefined)
    throw new Error(`no row contains "${unused}". The rows are:\n${rows.map(titleOf).join('\n')}`)
  return rows.filter((row) => filters.some((filter) => titleOf(row).includes(filter)))
}

/** Runs sample.ts. Rejects with its error output if it fails, and leaves no process or file behind. */
const takeSample = async (row: RowLabel, { dataDir, stop }: GrowthOptions): Promise<Sample> => {
  const directory = mkdtempSync(path.join(dataDir, 'zab-growth-'))
  const args = [path.join(checkout(), 'dist/tools/bench/growth/sample.js'), row.interface, row.feature, directory]
  // Extra certificates would add 0.1 s to each start of Node.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }
  const child = spawn(process.execPath, args, { env, detached: true, signal: stop, timeout: SAMPLE_LIMIT_MS })
  try {
    const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
    if (child.killed) throw new Error(`no result within ${SAMPLE_LIMIT_MS / 1000} s`)
    if (child.exitCode !== 0) throw new Error(errors.trim() || `ended by ${child.signalCode ?? child.exitCode}`)
    return readLine(Sample, output)
  } finally {
    signalGroup(child, 'SIGKILL')
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
}

/** Takes one sample, and more if it is above the limit, so that one disturbed sample does not report a row. */
export const judgeRow = async (sample: () => Promise<Sample>): Promise<RowOutcome> => {
  try {
    const samples = [await sample()]
    if (!isWithinLimit(figuresOf(samples))) while (samples.length < SAMPLES_ABOVE_LIMIT) samples.push(await sample())
    const figures = figuresOf(samples)
    return { kind: isWithinLimit(figures) ? 'WithinLimit' : 'AboveLimit', ...figures }
  } catch (error) {
    return { kind: 'Failed', problem: problemOf(error) }
  }
}

/** Measures the selected rows, and continues after a row that fails. Rejects if the run is aborted. */
export const runGrowth = async (options: GrowthOptions): Promise<GrowthReport> => {
  const { filters, progress, stop } = options
  const rows = []
  try {
    for (const row of await selectRows(filters)) {
      progress.step(titleOf(row))
      const outcome = await judgeRow(() => takeSample(row, options))
      stop.throwIfAborted()
      rows.push({ ...row, outcome })
    }
  } finally {
    progress.end()
  }
  return { rows }
}
