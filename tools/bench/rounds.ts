/**
 * Runs the benchmark in rounds. Each round starts new ensembles, because two starts of one program can differ in speed.
 *
 * A *contender* is a server implementation: `ours` is this one, and `theirs` is the optional one to compare with.
 */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
import path from 'node:path'
import { type Round, tasksOfRound, type WriteCounts } from './measure.js'
import type { Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions, Contender } from './options.js'
import { FAULT_PHASES } from './options.js'
import type { Comparison } from './table.js'
import type { Ending, Task } from './tasks.js'
import { runTasks } from './tasks.js'

export interface BenchReport extends Comparison {
  readonly ending: Ending
  /** This implementation's write counts, one entry per round that measured writes. */
  readonly written: readonly WriteCounts[]
  /** Whether the data was on an in-memory file system, where fsync has no effect. */
  readonly isInMemory: boolean
}

/** The smallest ensemble that keeps a quorum after one failure. */
const MIN_FAULT_TOLERANT_SERVERS = 3

/** The Linux `statfs` type of tmpfs. */
const TMPFS = 0x0102_1994

/**
 * Runs all rounds and returns the report. After an interruption, it has the samples that were complete. Rejects if a
 * process fails. In each case, all child processes have stopped.
 */
export const runBench = async (options: BenchOptions): Promise<BenchReport> => {
  const { dataDir, floor, ours, progress, rounds, theirs } = options
  const directory = mkdtempSync(path.join(dataDir, 'zab-bench-'))
  const isInMemory = statfsSync(directory).type === TMPFS
  if (isInMemory)
    progress.note(`${dataDir} is on an in-memory file system, where fsync has no effect. Point --data at a disk.`)
  const measured = new Map<Contender, Samples>()
  const samplesOf = (contender: Contender): Samples => measured.get(contender) ?? {}
  const written: WriteCounts[] = []
  const round: Round = {
    ...options,
    phases: feasiblePhases(options),
    directory,
    record: (contender, samples) => measured.set(contender, joinSamples(samplesOf(contender), samples)),
    recordWrites: (contender, counts) => contender === ours && written.push(counts),
  }
  const contenders = theirs === undefined ? [ours] : [ours, theirs]
  const tasks = Array.from({ length: rounds }, (_, index): readonly Task[] => [
    ...(rounds > 1 ? [announcing(`round ${index + 1} of ${rounds}`)] : []),
    ...tasksOfRound(index % 2 === 0 ? contenders : contenders.toReversed(), round),
  ])
  const ending = await runTasks(tasks.flat(), options).finally(() =>
    rmSync(directory, { recursive: true, force: true }),
  )
  return {
    ending,
    ours: samplesOf(ours),
    theirs: theirs && { name: theirs.name, samples: samplesOf(theirs) },
    floor: samplesOf(floor),
    written,
    isInMemory,
  }
}

const announcing = (text: string): Task => ({ expectedSeconds: 0, run: ({ note }) => Promise.try(note, text) })

/** Returns the requested phases. If the ensemble is too small to tolerate a failure, skips those that inject one. */
const feasiblePhases = ({ phases, progress, servers }: BenchOptions): BenchOptions['phases'] => {
  const skipped = servers < MIN_FAULT_TOLERANT_SERVERS ? FAULT_PHASES.filter((phase) => phases.has(phase)) : []
  const reason = `tolerating a failure requires at least ${MIN_FAULT_TOLERANT_SERVERS} servers`
  if (skipped.length > 0) progress.note(`skipping ${skipped.join(', ')}: ${reason}`)
  return new Set([...phases].filter((phase) => !skipped.includes(phase)))
}
