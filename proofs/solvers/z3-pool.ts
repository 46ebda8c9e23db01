/**
 * Runs Z3 from npm in a process pool, because one process can run only one check at a time. If a process crashes or
 * hangs, it is replaced and the check that it was running yields `unknown`.
 */
import type { ChildProcess } from 'node:child_process'
import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { SolverResponse, Check, Engine } from './engine.js'
import type { FromWorker } from './z3-worker.js'
import { pluralize } from '../../src/service/format.js'

/** `z3-worker.ts` under tsx, `z3-worker.js` when built. */
const WORKER = fileURLToPath(new URL(`./z3-worker${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url))
const LOADER = WORKER.endsWith('.ts') ? ['--import', 'tsx'] : []

/** How long a solver may overrun its own timeout before it is killed. */
const GRACE_MS = 10_000

interface Job {
  readonly check: Check
  readonly resolve: (response: SolverResponse) => void
}

interface Worker {
  readonly child: ChildProcess
  job: Job | undefined
}

/** The worker processes of one engine and their queue of pending jobs. */
interface Pool {
  readonly script: string
  readonly queue: Job[]
  readonly workers: Set<Worker>
  isClosed: boolean
}

/** Starts the process pool. Rejects if z3-solver is not installed or a process fails to start. */
export const startZ3Pool = async (processes: number, script: string = WORKER): Promise<Engine> => {
  const pool: Pool = { script, queue: [], workers: new Set(), isClosed: false }
  const version = await startWorker(pool)
  await Promise.all(Array.from({ length: processes - 1 }, () => startWorker(pool)))
  return {
    name: `${version} (npm z3-solver, ${pluralize(processes, 'process', 'processes')})`,
    check: (check) =>
      new Promise((resolve) => {
        pool.queue.push({ check, resolve })
        for (const worker of pool.workers) assignJob(pool, worker)
      }),
    close: () => {
      pool.isClosed = true
      for (const { child } of pool.workers) child.kill('SIGKILL')
    },
  }
}

/** Starts a worker and resolves with its solver version when it is ready. A worker that exits later is replaced. */
const startWorker = (pool: Pool): Promise<string> =>
  new Promise((resolve, reject) => {
    const child = fork(pool.script, { execArgv: LOADER, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
    const worker: Worker = { child, job: undefined }
    child.on('message', (received) => {
      const message = received as FromWorker // Only z3-worker.ts writes to this channel.
      switch (message.kind) {
        case 'ready':
          pool.workers.add(worker)
          resolve(message.version)
          assignJob(pool, worker)
          break
        case 'missing':
          child.kill()
          reject(new Error(message.reason))
          break
        case 'answer':
          finishJob(pool, worker, message.answer)
          break
        case 'failed':
          finishJob(pool, worker, unknownResponse(message.reason))
      }
    })
    child.once('error', reject)
    child.once('exit', () => {
      const wasReady = pool.workers.delete(worker)
      worker.job?.resolve(unknownResponse('the solver process died'))
      // This has no effect if the worker was ready, because the promise is then already resolved.
      reject(new Error('the solver process died before it was ready'))
      if (wasReady && !pool.isClosed) startWorker(pool).catch(() => failQueueIfNoWorkers(pool))
    })
  })

/** Sends the oldest queued job to the worker, if the worker is idle. */
const assignJob = ({ queue }: Pool, worker: Worker): void => {
  const job = worker.job === undefined ? queue.shift() : undefined
  if (job === undefined) return
  worker.job = job
  worker.child.send(job.check)
  // Kill the worker if the solver ignores its own timeout.
  const guard = setTimeout(() => {
    if (worker.job === job) worker.child.kill('SIGKILL')
  }, job.check.timeoutMs + GRACE_MS)
  guard.unref()
}

/** Resolves the worker's current job and gives it the next one. */
const finishJob = (pool: Pool, worker: Worker, response: SolverResponse): void => {
  const { job } = worker
  worker.job = undefined
  job?.resolve(response)
  assignJob(pool, worker)
}

/** Resolves all queued jobs as `unknown` if no worker is left to run them. */
const failQueueIfNoWorkers = ({ queue, workers }: Pool): void => {
  if (workers.size === 0)
    for (const job of queue.splice(0)) job.resolve(unknownResponse('cannot start a solver process'))
}

const unknownResponse = (reason: string): SolverResponse => ({ verdict: 'unknown', reason, core: [], model: '', ms: 0 })
