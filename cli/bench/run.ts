/** The whole benchmark: alternating rounds, never two ensembles at once. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
import path from 'node:path'
import type { BenchRound } from './measure.js'
import { measureRound } from './measure.js'
import type { Samples } from './metric.js'
import { joinSamples } from './metric.js'
import type { BenchOptions, Contender } from './options.js'
import { PHASES_WITHOUT_ONE } from './options.js'
import type { Comparison } from './table.js'

export interface BenchReport extends Comparison {
  /** Of ours, a number for each round that wrote. */
  readonly written: readonly Written[]
  /** The data was on a file system in memory, where fsync does nothing. */
  readonly isInMemory: boolean
}

type Written = NonNullable<BenchRound['written']>

/** Of one contender, over all rounds. */
interface Measured {
  readonly samples: Samples
  readonly written: readonly Written[]
}

/** With fewer servers the others have no quorum without one. */
const LEAST_TO_LOSE_ONE = 3

/** What Linux calls a tmpfs. */
const TMPFS = 0x0102_1994

/** Rejects when a server or the load fails, or when the run is stopped; every process that it started is gone then. */
export const runBench = async (options: BenchOptions): Promise<BenchReport> => {
  const { dataDir, ours, progress, theirs } = options
  const directory = mkdtempSync(path.join(dataDir, 'zab-bench-'))
  const isInMemory = statfsSync(directory).type === TMPFS
  if (isInMemory) progress.note(`${dataDir} is in memory, where fsync does nothing; give --data on a disk`)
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

/** In the order of the contenders. Who goes first changes from round to round, so that a machine that warms or slows favours nobody. */
const measureInTurn = async (
  contenders: readonly Contender[],
  options: BenchOptions,
  directory: string,
): Promise<readonly Measured[]> => {
  const { progress, rounds, servers } = options
  const impossible = servers < LEAST_TO_LOSE_ONE ? PHASES_WITHOUT_ONE.filter((phase) => options.phases.has(phase)) : []
  if (impossible.length > 0)
    progress.note(`no ${impossible.join(', ')}: fewer than ${LEAST_TO_LOSE_ONE} servers do not survive the loss of one`)
  const phases = new Set([...options.phases].filter((phase) => !impossible.includes(phase)))
  const measured = new Map<Contender, Measured>()
  for (let round = 1; round <= rounds; round += 1) {
    for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
      if (rounds > 1) progress.note(`round ${round} of ${rounds}: ${contender.name}`)
      const { samples, written } = await measureRound(
        contender,
        { ...options, phases },
        path.join(directory, nameOf(round, contender)),
      )
      const before = measured.get(contender)
      measured.set(contender, {
        samples: joinSamples(before?.samples ?? {}, samples),
        written: [...(before?.written ?? []), ...(written === undefined ? [] : [written])],
      })
    }
  }
  return contenders.map((contender) => measured.get(contender) ?? { samples: {}, written: [] })
}

/** The contender may be called anything. */
const nameOf = (round: number, { name }: Contender): string => `${round}-${name.replace(/[^\w.-]/g, '_')}`
