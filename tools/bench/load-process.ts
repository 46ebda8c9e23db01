/** Runs the load client in a child process and reports its progress. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { readLine } from './line.js'
import type { Job, LoadOutcome } from './load/job.js'
import { loadReport } from './load/job.js'

/** Extra time for opening sessions, creating nodes and draining outstanding requests. */
const GRACE_MS = 60_000

export interface LoadHooks {
  /** Called after the warm-up. The measurement starts when the promise resolves. */
  readonly onReady: () => Promise<void>
  readonly onProgress: (acknowledged: number) => void
  /** Called after the last response. */
  readonly onDone: () => Promise<void>
}

/**
 * Runs the job and returns its outcome. `load` holds the Node.js arguments that start the load client. Rejects if the
 * client fails or times out.
 */
export const runLoad = async (
  load: readonly string[],
  job: Job,
  hooks: LoadHooks,
  stop: AbortSignal,
): Promise<LoadOutcome> => {
  const limit = AbortSignal.timeout((job.seconds + job.warmupSeconds) * 1000 + GRACE_MS)
  const child = spawn(process.execPath, [...load, JSON.stringify(job)], {
    stdio: ['pipe', 'pipe', 'inherit'],
    // A separate process group shields the child from Ctrl-C. The parent stops it instead.
    detached: true,
    signal: AbortSignal.any([stop, limit]),
    killSignal: 'SIGKILL',
  })
  const ended = once(child, 'close').catch(() => undefined)
  // An abort or a broken pipe must not crash this process. Both end the child's output, which is reported below.
  child.on('error', () => undefined)
  child.stdin.on('error', () => undefined)
  try {
    for await (const line of createInterface(child.stdout)) {
      const report = readLine(loadReport, line)
      switch (report.event) {
        case 'ready':
          await hooks.onReady()
          // The child waits for one input line before it measures, and for another before it closes its sessions.
          child.stdin.write('go\n')
          break
        case 'progress':
          hooks.onProgress(report.acknowledged)
          break
        case 'done':
          await hooks.onDone()
          child.stdin.write('close\n')
          await ended
          return report.outcome
        case 'failed':
          throw new Error(`the load client failed: ${report.reason}`)
      }
    }
    throw new Error(limit.aborted ? 'the load client timed out' : 'the load client exited unexpectedly')
  } finally {
    child.stdin.end()
    child.kill('SIGKILL')
  }
}
