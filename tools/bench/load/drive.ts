/** Load generation loops. Each loop stops at its operation limit or time limit, then waits for outstanding requests. */
import type { ClientOperation } from '../../../src/client/protocol.js'
import { errorCode } from '../../../src/service/error.js'
import type { Reply } from '../../../src/service/response.js'
import type { LoadOutcome, Turn } from './job.js'
import type { Session } from './session.js'

const PROGRESS_INTERVAL_MS = 500

/** Keeps a fixed number of requests in flight per session and returns the totals. Rejects if a connection is lost. */
export const drivePipeline = async (
  sessions: readonly Session[],
  outstanding: number,
  next: () => ClientOperation,
  { operations, seconds }: Turn,
  onProgress: (acknowledged: number) => void,
): Promise<LoadOutcome> => {
  let [remaining, inFlight, acknowledged, errors] = [operations, 0, 0, 0]
  using _deadline = setTimeout(() => (remaining = 0), seconds * 1000)
  using _ticker = setInterval(() => onProgress(acknowledged), PROGRESS_INTERVAL_MS)
  /** Sends the session's next request, unless a limit has been reached. */
  const sendNext = (session: Session): void => {
    if (remaining <= 0) return
    remaining -= 1
    inFlight += 1
    session.send(next())
  }
  const outcome = await timed(() => {
    const { promise, reject, resolve } = Promise.withResolvers<number>()
    for (const session of sessions) {
      session.onReply = ({ error }) => {
        inFlight -= 1
        if (error === errorCode.OK) acknowledged += 1
        else errors += 1
        sendNext(session)
        // Each response triggers a new request, so nothing is in flight only after a limit has been reached.
        if (inFlight === 0) resolve(acknowledged)
      }
      session.onClose = (reason) => reject(new Error(reason))
      for (let count = 0; count < outstanding; count += 1) sendNext(session)
    }
    return promise
  })
  return { ...outcome, errors }
}

/** The operations of a multi or multiRead fail one by one, without an error in the header. */
const isSuccess = ({ body, error }: Reply): boolean =>
  error === errorCode.OK &&
  (body === undefined || !('results' in body) || body.results.every(({ op }) => op !== 'error'))

/** Sends one request at a time and returns the latencies. Each session sends an equal share of the requests. */
export const driveOneByOne = async (
  sessions: readonly Session[],
  next: () => ClientOperation,
  { operations, seconds }: Turn,
): Promise<LoadOutcome> => {
  const latenciesMs: number[] = []
  let errors = 0
  const outcome = await timed(async () => {
    const startMs = performance.now()
    for (const [index, session] of sessions.entries()) {
      // The fraction of both limits that is used up when this session stops.
      const share = (index + 1) / sessions.length
      while (latenciesMs.length < operations * share) {
        const before = performance.now()
        if (before - startMs >= seconds * 1000 * share) break
        if (isSuccess(await session.call(next()))) latenciesMs.push(Number((performance.now() - before).toFixed(4)))
        else errors += 1
      }
    }
    return latenciesMs.length
  })
  return { ...outcome, errors, latenciesMs }
}

/** Measures `work`, which returns its number of successful operations. */
export const timed = async (work: () => Promise<number>): Promise<LoadOutcome> => {
  const cpuBefore = process.cpuUsage()
  const startMs = performance.now()
  const acknowledged = await work()
  const seconds = (performance.now() - startMs) / 1000
  const { system, user } = process.cpuUsage(cpuBefore)
  return { acknowledged, errors: 0, seconds, cpuUs: system + user, latenciesMs: [] }
}
