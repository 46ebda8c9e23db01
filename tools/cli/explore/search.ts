/** Runs the search of `zab explore`: progress, resource limits, verdicts and exit codes. */
import v8 from 'node:v8'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Exploration, Progress } from '../../../simulation/exploration/explore.js'
import { EXIT } from '../exit-code.js'
import { printResult } from '../output.js'
import { reportInterruption, runTask } from '../task.js'
import { showBytes, showCount } from '../../../src/service/format.js'

export interface SearchFlags {
  /** The time limit, in milliseconds. */
  readonly budget?: number
  readonly maxMegabytes?: number
  readonly json?: true
}

/** The result of a search in both output formats. */
export interface SearchReport {
  /** The formatted counterexample, if any. */
  readonly counterexample: string | undefined
  /** The lines that follow the verdict. */
  readonly details: readonly string[]
  readonly json: object
}

/** The limits that can end a search, each with advice for the user. */
const LIMITS = {
  budget: 'the time limit. Raise --budget',
  states: 'the state limit. Raise --max-states',
  memory: 'the memory limit. Raise --max-megabytes',
  length: 'the limit on the length of a run, with neither a commit nor a cycle. Suspect a livelock',
  heap: "Node's heap limit. Raise it with NODE_OPTIONS=--max-old-space-size=<megabytes>",
} as const

type Limit = keyof typeof LIMITS

const EXIT_CODES = { Held: EXIT.held, Violated: EXIT.violated, Ended: EXIT.budget } as const

/** V8 aborts the process near its heap limit, which can be far below `--max-megabytes`. */
const USABLE_HEAP_FRACTION = 0.75

/** Runs a search within the limits, prints its report and returns the exit code. */
export const runSearch = async <Result extends Exploration & { readonly endedBy?: Limit }>(
  flags: SearchFlags,
  search: (shouldContinue: (progress: Progress) => boolean) => Result,
  reportOf: (result: Result, seconds: number) => SearchReport,
): Promise<number> => {
  const startMs = performance.now()
  const seconds = (): number => (performance.now() - startMs) / 1000
  let reached: Limit | undefined
  const result = await runTask('no states visited', (setStatus) =>
    // The search calls back periodically, and stops as soon as the callback returns false.
    search((progress) => {
      const megabytes = process.memoryUsage.rss() / 1e6
      setStatus(showProgress(progress, seconds(), megabytes))
      reached = reachedLimit(flags, seconds(), megabytes)
      return reached === undefined
    }),
  )
  if (isLeft(result)) return reportInterruption(flags, result.left)
  const { verdict } = result.right
  const { counterexample, details, json } = reportOf(result.right, seconds())
  // The search checks the limits on states and on the length of a run itself.
  const endedBy = verdict === 'Ended' ? (result.right.endedBy ?? reached ?? 'states') : undefined
  const headline = endedBy === undefined ? verdict.toLowerCase() : `incomplete: the search reached ${LIMITS[endedBy]}`
  const lines = [...(counterexample === undefined ? [] : [counterexample]), headline, ...details]
  await printResult(flags, { ...json, endedBy }, lines.join('\n'))
  return EXIT_CODES[verdict]
}

const reachedLimit = (
  { budget = Infinity, maxMegabytes = Infinity }: SearchFlags,
  seconds: number,
  megabytes: number,
): Limit | undefined => {
  const heap = v8.getHeapStatistics()
  if (heap.used_heap_size > USABLE_HEAP_FRACTION * heap.heap_size_limit) return 'heap'
  if (megabytes >= maxMegabytes) return 'memory'
  return seconds * 1000 >= budget ? 'budget' : undefined
}

const showProgress = ({ states, depth, queue }: Progress, seconds: number, megabytes: number): string =>
  `${showCount(states)} states, depth ${depth}, queue ${showCount(queue)}, ` +
  `${showCount(states / Math.max(seconds, 0.001))} states/s, ${showBytes(megabytes * 1e6)}`
