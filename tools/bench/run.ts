/**
 * Runs the benchmark in alternating rounds. Only one ensemble runs at a time.
 *
 * A *contender* is a server implementation: `ours` is this one, and `theirs` is the optional one to compare with.
 */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
import path from 'node:path'
import type { BenchRound } from './measure.js'
import { measureRound } from './measure.js'
import type { Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions, Contender } from './options.js'
import { FAULT_PHASES } from './options.js'
import type { Comparison } from './table.js'

export interface BenchReport extends Comparison {
  /** This implementation's write counts, one entry per round that measured writes. */
  readonly written: readonly WriteCounts[]
  /** Whether the data was on an in-memory file system, where fsync has no effect. */
  readonly isInMemory: boolean
}

type WriteCounts = NonNullable<BenchRound['written']>

/** One implementation's results from all rounds. */
interface Measurements {
  readonly samples: Samples
  readonly written: readonly WriteCounts[]
}

/** The smallest ensemble that keeps a quorum after one failure. */
const MIN_FAULT_TOLERANT_SERVERS = 3

/** The Linux `statfs` type of tmpfs. */
const TMPFS = 0x0102_1994

/**
 * Runs all rounds and returns the report. If a process fails or the run is aborted, stops all child processes and
 * rejects.
 */
export const runBench = async (options: BenchOptions): Promise<BenchReport> => {
  const { dataDir, ours, progress, theirs } = options
  const directory = mkdtempSync(path.join(dataDir, 'zab-bench-'))
  const isInMemory = statfsSync(directory).type === TMPFS
  if (isInMemory)
    progress.note(`${dataDir} is on an in-memory file system, where fsync has no effect. Point --data at a disk.`)
  try {
    const contenders = theirs === undefined ? [ours] : [ours, theirs]
    const [own, other] = await measureInTurn(contenders, options, directory)
    return {
      ours: own?.samples ?? {},
      theirs: theirs && { name: theirs.name, samples: other?.samples ?? {} },
      written: own?.written ?? [],
      isInMemory,
    }
  } finally {
    progress.end()
    rmSync(directory, { recursive: true, force: true })
  }
}

/**
 * Returns one result per contender, in the given order. The execution order alternates between rounds to cancel out
 * drift in machine speed.
 */
const measureInTurn = async (
  contenders: readonly Contender[],
  options: BenchOptions,
  directory: string,
): Promise<readonly Measurements[]> => {
  const { progress, rounds } = options
  const roundOptions = { ...options, phases: feasiblePhases(options) }
  const measured = new Map<Contender, Measurements>()
  const measuredSoFar = (contender: Contender): Measurements => measured.get(contender) ?? { samples: {}, written: [] }
  for (let round = 1; round <= rounds; round += 1) {
    for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
      if (rounds > 1) progress.note(`round ${round} of ${rounds}: ${contender.name}`)
      const result = await measureRound(contender, roundOptions, path.join(directory, nameOf(round, contender)))
      measured.set(contender, addRound(measuredSoFar(contender), result))
    }
  }
  return contenders.map(measuredSoFar)
}

const addRound = (before: Measurements, { samples, written }: BenchRound): Measurements => ({
  samples: joinSamples(before.samples, samples),
  written: written === undefined ? before.written : [...before.written, written],
})

/** Returns the requested phases. If the ensemble is too small to tolerate a failure, skips those that inject one. */
const feasiblePhases = ({ phases, progress, servers }: BenchOptions): BenchOptions['phases'] => {
  const skipped = servers < MIN_FAULT_TOLERANT_SERVERS ? FAULT_PHASES.filter((phase) => phases.has(phase)) : []
  const reason = `tolerating a failure requires at least ${MIN_FAULT_TOLERANT_SERVERS} servers`
  if (skipped.length > 0) progress.note(`skipping ${skipped.join(', ')}: ${reason}`)
  return new Set([...phases].filter((phase) => !skipped.includes(phase)))
}

/** Returns a safe directory name. The contender's name may contain any character. */
const nameOf = (round: number, { name }: Contender): string => `${round}-${name.replace(/[^\w.-]/g, '_')}`
