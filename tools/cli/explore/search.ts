/** Runs the search of `zab explore`: progress, resource limits, verdicts and exit codes. */
import v8 from 'node:v8'
import type { Exploration, Progress } from '../../../proofs/exploration/explore.js'
import { EXIT } from '../exit-code.js'
import { makeProgressLine } from '../progress-line.js'
import { showBytes, showCount } from '../../../src/service/format.js'

export interface SearchFlags {
  /** The time limit, in milliseconds. */
  readonly budget?: number
  readonly maxMegabytes?: number
  readonly json?: true
}

/** The result of a search in both output formats. */
export interface SearchReport {
  readonly verdict: Exploration['verdict']
  /** The formatted counterexample, if any. */
  readonly counterexample: string | undefined
  /** The lines that follow the verdict. */
  readonly details: readonly string[]
  readonly json: object
}

const verdicts: Readonly<Record<Exploration['verdict'], { readonly text: string; readonly exitCode: number }>> = {
  Held: { text: 'held', exitCode: EXIT.held },
  Violated: { text: 'violated', exitCode: EXIT.violated },
  Ended: { text: 'incomplete: the search reached a resource limit without finding a violation', exitCode: EXIT.budget },
}

/** V8 aborts the process near its heap limit, which can be far below `--max-megabytes`. */
const USABLE_HEAP_FRACTION = 0.75

/**
 * Runs a search within the limits, prints its report and returns the exit code. Do not install SIGINT or SIGTERM
 * handlers: the search is synchronous, so they would never run.
 */
export const runSearch = <Result>(
  { budget = Infinity, maxMegabytes = Infinity, json }: SearchFlags,
  search: (shouldContinue: (progress: Progress) => boolean) => Result,
  reportOf: (result: Result, seconds: number) => SearchReport,
): number => {
  const line = makeProgressLine(process.stderr)
  const startMs = performance.now()
  const seconds = (): number => (performance.now() - startMs) / 1000
  // The search calls back periodically, and stops as soon as the callback returns false.
  const result = search((progress) => {
    const megabytes = process.memoryUsage.rss() / 1e6
    line.tick(() => showProgress(progress, seconds(), megabytes))
    const heap = v8.getHeapStatistics()
    const hasFreeHeap = heap.used_heap_size <= USABLE_HEAP_FRACTION * heap.heap_size_limit
    if (hasFreeHeap) return seconds() * 1000 < budget && megabytes < maxMegabytes
    line.note("Node's heap is nearly full. Raise its limit with NODE_OPTIONS=--max-old-space-size=<megabytes>.")
    return false
  })
  line.end()
  const report = reportOf(result, seconds())
  const { text, exitCode } = verdicts[report.verdict]
  const lines = [...(report.counterexample === undefined ? [] : [report.counterexample]), text, ...report.details]
  process.stdout.write(`${json === true ? JSON.stringify(report.json) : lines.join('\n')}\n`)
  return exitCode
}

const showProgress = ({ states, depth, queue }: Progress, seconds: number, megabytes: number): string =>
  `${showCount(states)} states, depth ${depth}, queue ${showCount(queue)}, ` +
  `${showCount(states / Math.max(seconds, 0.001))} states/s, ${showBytes(megabytes * 1e6)}`
