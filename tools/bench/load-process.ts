/** Runs the load client in a child process, which keeps its sessions between turns. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { readLine } from './line.js'
import type { Job, LoadOutcome, LoadReport, Turn } from './load/job.js'
import { loadReport } from './load/job.js'
import type { BenchOptions } from './options.js'
import { showCount } from '../../src/text/quantities.js'

/** The time for opening or closing sessions, and the extra time of a turn for draining outstanding requests. */
const GRACE_MS = 60_000

/** Its disposal closes the sessions, and waits until the client has exited. */
export interface Load extends AsyncDisposable {
  /** Generates load for one turn. Rejects if a request fails, or if the client fails or times out. */
  readonly run: (turn: Turn) => Promise<LoadOutcome>
}

/** Starts the load client and waits until it is ready. The caller must dispose of it, unless this function rejects. */
export const startLoad = async ({ load, progress, stop }: BenchOptions, job: Job): Promise<Load> => {
  const child = spawn(process.execPath, [...load, JSON.stringify(job)], {
    stdio: ['pipe', 'pipe', 'inherit'],
    // A separate process group shields the child from Ctrl-C. The parent stops it instead.
    detached: true,
    signal: stop,
    killSignal: 'SIGKILL',
  })
  const ended = once(child, 'close').catch(() => undefined)
  // An abort or a broken pipe must not crash this process. Both end the child's output, which is reported below.
  child.on('error', () => undefined)
  child.stdin.on('error', () => undefined)
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  /** Kills the client unless `work` ends in time. */
  const within = <A>(seconds: number, work: Promise<A>): Promise<A> => {
    const timer = setTimeout(() => child.kill('SIGKILL'), seconds * 1000 + GRACE_MS)
    return work.finally(() => clearTimeout(timer))
  }
  /** Returns the next report that ends a step. */
  const nextResult = async (): Promise<LoadReport> => {
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      const report = readLine(loadReport, line.value)
      if (report.event === 'failed') throw new Error(`the load client failed: ${report.reason}`)
      if (report.event !== 'progress') return report
      progress.tick(`${showCount(report.acknowledged)} done`)
    }
    throw new Error('the load client timed out or exited unexpectedly')
  }
  await within(0, nextResult())
  return {
    run: async (turn) => {
      child.stdin.write(`${JSON.stringify(turn)}\n`)
      const report = await within(turn.seconds, nextResult())
      if (report.event !== 'done') throw new Error(`the load client reported "${report.event}" during a turn`)
      if (report.outcome.errors > 0) throw new Error(`${report.outcome.errors} ${turn.operation} requests failed`)
      return report.outcome
    },
    [Symbol.asyncDispose]: async () => {
      child.stdin.end()
      await within(0, ended)
    },
  }
}
