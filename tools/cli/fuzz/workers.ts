/** The threads on which `zab fuzz` runs its cases. */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { CaseRunner } from '../../../simulation/fuzzing/case-runner.js'
import type { CaseResult, CaseWorker, Workers } from '../../../simulation/fuzzing/server-search.js'
import { resultOf } from '../../../simulation/fuzzing/server-search.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { machineBytes } from '../../../src/shell/node/memory.js'
import { FUZZ_WORKER } from '../executable.js'
import type { FuzzFlags } from './flags.js'

const MIB = 1024 * 1024
/** The memory to allow for the main thread, and for each worker in a long search. */
const MAIN_BYTES = 200 * MIB
const WORKER_BYTES = 400 * MIB

/** The interval at which a waiting search checks its budget and shows its progress. */
const POLL_MS = 100

/** The error of a search whose worker has died, for example for lack of memory. The search has no verdict. */
export class WorkerDeath extends Error {}

/** Returns the default of `--jobs`: one per core, as far as the workers fit into the memory. */
export const defaultJobs = (cores: number, memoryBytes: number): number =>
  Math.max(1, Math.min(cores, Math.floor((memoryBytes - MAIN_BYTES) / WORKER_BYTES)))

/** Starts the workers of a search, which the caller must stop. A single job needs no second thread. */
export const startWorkers = (flags: FuzzFlags, runner: CaseRunner): Workers => {
  const jobs = Math.min(flags.jobs ?? defaultJobs(availableParallelism(), machineBytes()), flags.cases ?? Infinity)
  return jobs > 1
    ? inThreads(Array.from({ length: jobs }, () => new Worker(FUZZ_WORKER, { workerData: flags })))
    : {
        all: [(next) => runner.run(next).then(resultOf)],
        waitBriefly: (promise) => promise,
        stop: () => Promise.resolve(),
      }
}

/** Returns the workers that run in these threads. */
export const inThreads = (threads: readonly Worker[]): Workers => ({
  all: threads.map(workerIn),
  waitBriefly: (promise) => {
    const { promise: timeout, resolve } = Promise.withResolvers<undefined>()
    const timer = setTimeout(() => resolve(undefined), POLL_MS)
    return Promise.race([promise, timeout]).finally(() => clearTimeout(timer))
  },
  stop: () => Promise.all(threads.map((thread) => thread.terminate())),
})

const workerIn = (thread: Worker): CaseWorker => {
  let reply: PromiseWithResolvers<CaseResult> | undefined
  /** The first reason for the thread's end. Node reports an error before the exit. */
  let death: string | undefined
  const die = (why: string): void => {
    death ??= why
    reply?.reject(new WorkerDeath(`a worker has died: ${death}. Repeat the search with --jobs 1`))
  }
  thread.on('message', (result: CaseResult) => reply?.resolve(result))
  thread.on('error', (error) => die(problemOf(error)))
  thread.on('exit', (code) => die(`exit code ${code}`))
  return (next) => {
    reply = Promise.withResolvers()
    if (death === undefined) thread.postMessage(next)
    else die(death)
    return reply.promise
  }
}
