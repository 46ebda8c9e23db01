/**
 * The search of this project's servers. It hands its cases to workers, and counts the results in the order of the cases.
 * So the number of workers decides only how far the search gets within its budget.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Run } from '../checks/schedule.js'
import type { HostRun } from '../host/run-schedule.js'
import type { CaseRunner, FinishedCase } from './case-runner.js'
import type { Case } from './cases.js'
import type { Search } from './fuzz.js'
import type { Level } from './levels.js'
import type { Tally } from './tally.js'
import { addTallies, NO_TALLY } from './tally.js'

/** What a worker reports about a case. A run cannot leave its thread, so the search repeats a case that has failed. */
export interface CaseResult {
  readonly hasFailed: boolean
  readonly tally: Tally
}

/** Returns the part of a finished case that can leave its thread. */
export const resultOf = ({ run, tally }: FinishedCase): CaseResult => ({
  hasFailed: run.violation !== undefined,
  tally,
})

/** Runs one case at a time. Rejects if the worker dies. */
export type CaseWorker = (next: Case) => Promise<CaseResult>

export interface Workers {
  readonly all: readonly CaseWorker[]
  /** Waits for the promise, but only so long that the caller notices a signal or the end of the budget in time. */
  readonly waitBriefly: (promise: Promise<unknown>) => Promise<unknown>
  /** Ends the workers, and abandons their cases. */
  readonly stop: () => Promise<unknown>
}

/** A case that a worker has begun. Its result is Left if the worker has died. */
interface Job {
  readonly case: Case
  result?: Either<unknown, CaseResult>
}

/** Creates a search of the first `limit` of the cases. Its `next` rejects if a worker dies. */
export const makeServerSearch = (
  runner: CaseRunner,
  levels: readonly Level[],
  { cases, limit }: { readonly cases: Iterator<Case, never>; readonly limit: number },
  workers: Workers,
): Search<Run | HostRun> => {
  /** The jobs that are not yet in the tally, in the order of their cases. */
  const jobs: Job[] = []
  const idle = [...workers.all]
  let tally = levels.map(runner.emptyTally).reduce(addTallies, NO_TALLY)
  let change = Promise.withResolvers<undefined>()

  const start = async (worker: CaseWorker): Promise<void> => {
    const job: Job = { case: cases.next().value }
    jobs.push(job)
    job.result = await worker(job.case).then(right<unknown, CaseResult>, left<unknown, CaseResult>)
    idle.push(worker)
    change.resolve(undefined)
  }

  const firstFailure = (): Job | undefined =>
    jobs.find(({ result }) => result !== undefined && (isLeft(result) || result.right.hasFailed))

  const repeat = async ({ case: failed, result }: Job): Promise<Run | HostRun> => {
    await workers.stop()
    if (result !== undefined && isLeft(result)) throw result.left
    const { run, tally: own } = await runner.run(failed)
    if (run.violation === undefined)
      throw new Error(
        `the case ${JSON.stringify(failed)} has failed, but holds in a second run. The simulator is not deterministic`,
      )
    tally = addTallies(tally, own)
    return run
  }

  const next: Search<Run | HostRun>['next'] = async (isOver) => {
    const wanted = firstFailure() === undefined && !isOver() ? limit - tally.progress.cases - jobs.length : 0
    for (const worker of idle.splice(0, wanted)) void start(worker)
    if (jobs.length === 0) return undefined
    await workers.waitBriefly(change.promise)
    change = Promise.withResolvers()
    const failed = firstFailure()
    for (let [first] = jobs; first !== failed && first?.result !== undefined && isRight(first.result); [first] = jobs) {
      tally = addTallies(tally, first.result.right.tally)
      jobs.shift()
    }
    // An earlier case may fail too, so the search waits for it while the budget lasts.
    return failed !== undefined && (failed === jobs[0] || isOver()) ? repeat(failed) : undefined
  }

  return {
    next,
    isBusy: () => jobs.length > 0,
    progress: () => tally.progress,
    coverage: () => {
      const { progress: _progress, ...coverage } = tally
      return coverage
    },
  }
}
