/** Runs long work that has no way to stop by itself. Shows its progress, and abandons it on Ctrl-C. */
import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { runInNewContext } from 'node:vm'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { showDuration } from '../../src/text/quantities.js'
import { stopOnSignal } from './command.js'
import { EXIT } from './exit-code.js'
import type { JsonFlag } from './output.js'
import { printResult } from './output.js'
import { makeProgressLine } from './progress-line.js'

/** Replaces the description of what a task has done so far. */
export type SetStatus = (status: string) => void

const REFRESH_MS = 1000

/**
 * Resolves to the result of `work`, or to a Left with its last status if a signal interrupts it. The caller must then
 * end the process, because asynchronous work continues.
 *
 * `work` must be either synchronous or wait for I/O regularly. Signal handlers cannot run at other times.
 */
export const runTask = async <Result>(
  initialStatus: string,
  work: (setStatus: SetStatus) => Result | Promise<Result>,
): Promise<Either<string, Result>> => {
  const line = makeProgressLine(process.stderr)
  const startMs = performance.now()
  let status = initialStatus
  const describe = (): string => `${showDuration(performance.now() - startMs)}: ${status}`
  const started = startInterruptibly(() =>
    work((text) => {
      status = text
      line.tick(describe)
    }),
  )
  const stop = stopOnSignal()
  const refresh = setInterval(() => line.tick(describe), REFRESH_MS)
  try {
    if (started === undefined) stop.abort()
    else {
      await Promise.race([started, once(stop.signal, 'abort')])
      // Ctrl-C also ends a pipe that feeds the task. Let the handler run, so that partial input gets no verdict.
      await setImmediate()
      if (!stop.signal.aborted) return right(await started)
    }
    return left(`interrupted after ${describe()}`)
  } finally {
    clearInterval(refresh)
    stop.release()
    line.end()
  }
}

/** Calls `work`. Returns undefined if SIGINT arrives before the call returns, which aborts even a busy loop. */
const startInterruptibly = <Result>(work: () => Result | Promise<Result>): Promise<Result> | undefined => {
  let started: Promise<Result> | undefined
  const start = (): void => {
    started = Promise.try(work)
  }
  try {
    runInNewContext('start()', { start }, { breakOnSigint: true })
    return started
  } catch {
    // The promise captures every error of `work`, so only the signal leads here.
    return undefined
  }
}

/** Prints the summary of an interrupted task. Returns exit code 4, because the outcome is unknown. */
export const reportInterruption = async (flags: JsonFlag, summary: string): Promise<number> => {
  await printResult(flags, { outcome: 'interrupted', summary }, summary)
  return EXIT.unknown
}
