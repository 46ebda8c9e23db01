/** Load generation loops. Each loop stops at its operation limit or time limit, then waits for outstanding requests. */
import { performance } from 'node:perf_hooks'
import type { ClientOperation } from '../../../src/client/protocol.js'
import type { Reply } from '../../../src/service/response.js'
import type { LoadOutcome, Turn } from './job.js'
import type { Session } from './session.js'

/** Keeps a fixed number of requests in flight per session and returns the totals. Rejects if a connection is lost. */
export const drivePipeline = (
  sessions: readonly Session[],
  outstanding: number,
  next: () => ClientOperation,
  turn: Turn,
  onProgress: (acknowledged: number) => void,
): Promise<LoadOutcome> =>
  new Promise((resolve, reject) => {
    const pipeline = new Pipeline(next, turn, onProgress)
    for (const session of sessions) {
      session.onReply = ({ error }) => {
        pipeline.countReply(error)
        pipeline.sendNext(session)
        // Each response triggers a new request, so nothing is in flight only after a limit has been reached.
        if (pipeline.inFlight === 0) resolve(pipeline.finish())
      }
      session.onClose = (reason) => {
        pipeline.stopTimers()
        reject(new Error(reason))
      }
      for (let count = 0; count < outstanding; count += 1) pipeline.sendNext(session)
    }
  })

/** The counters and timers of one pipelined run. */
class Pipeline {
  inFlight = 0
  private remaining: number
  private acknowledged = 0
  private errors = 0
  private readonly cpuBefore = process.cpuUsage()
  private readonly startMs = performance.now()
  private readonly deadline: NodeJS.Timeout
  private readonly ticker: NodeJS.Timeout

  /** Starts the time limit and the progress reports. `next` returns the next request to send. */
  constructor(
    private readonly next: () => ClientOperation,
    { operations, seconds }: Turn,
    onProgress: (acknowledged: number) => void,
  ) {
    this.remaining = operations
    this.deadline = setTimeout(() => (this.remaining = 0), seconds * 1000)
    this.ticker = setInterval(() => onProgress(this.acknowledged), 500)
  }

  /** Sends the session's next request, unless a limit has been reached. */
  sendNext(session: Session): void {
    if (this.remaining <= 0) return
    this.remaining -= 1
    this.inFlight += 1
    session.send(this.next())
  }

  /** Counts a response. An error code of 0 means success. */
  countReply(error: number): void {
    this.inFlight -= 1
    if (error === 0) this.acknowledged += 1
    else this.errors += 1
  }

  stopTimers(): void {
    clearTimeout(this.deadline)
    clearInterval(this.ticker)
  }

  /** Stops the timers and returns the totals. */
  finish(): LoadOutcome {
    this.stopTimers()
    const { acknowledged, errors } = this
    const seconds = (performance.now() - this.startMs) / 1000
    return { acknowledged, errors, seconds, cpuUs: cpuSince(this.cpuBefore), latenciesMs: [] }
  }
}

/** The operations of a multi or multiRead fail one by one, without an error in the header. */
const isSuccess = ({ body, error }: Reply): boolean =>
  error === 0 && (body === undefined || !('results' in body) || body.results.every(({ op }) => op !== 'error'))

/** Sends one request at a time and returns the latencies. Each session sends an equal share of the requests. */
export const driveOneByOne = async (
  sessions: readonly Session[],
  next: () => ClientOperation,
  { operations, seconds }: Turn,
): Promise<LoadOutcome> => {
  const cpuBefore = process.cpuUsage()
  const start = performance.now()
  const latenciesMs: number[] = []
  let errors = 0
  for (const [index, session] of sessions.entries()) {
    // The fraction of both limits that is used up when this session stops.
    const share = (index + 1) / sessions.length
    while (latenciesMs.length < operations * share) {
      const before = performance.now()
      if (before - start >= seconds * 1000 * share) break
      if (isSuccess(await session.call(next()))) latenciesMs.push(Number((performance.now() - before).toFixed(4)))
      else errors += 1
    }
  }
  return {
    acknowledged: latenciesMs.length,
    errors,
    seconds: (performance.now() - start) / 1000,
    cpuUs: cpuSince(cpuBefore),
    latenciesMs,
  }
}

/** Measures `work`, which returns its number of operations and rejects if one fails. */
export const timed = async (work: () => Promise<number>): Promise<LoadOutcome> => {
  const cpuBefore = process.cpuUsage()
  const startMs = performance.now()
  const acknowledged = await work()
  const seconds = (performance.now() - startMs) / 1000
  return { acknowledged, errors: 0, seconds, cpuUs: cpuSince(cpuBefore), latenciesMs: [] }
}

const cpuSince = (before: NodeJS.CpuUsage): number => {
  const { system, user } = process.cpuUsage(before)
  return system + user
}
