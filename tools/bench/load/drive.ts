/** Load generation loops. Each loop stops at its operation limit or time limit, then waits for outstanding requests. */
import { performance } from 'node:perf_hooks'
import type { ClientOperation } from '../../../src/client/protocol.js'
import type { LoadOutcome, Turn } from './job.js'
import type { Session } from './session.js'

/** Keeps a fixed number of requests in flight per session and returns the totals. Rejects if a connection is lost. */
export const drivePipeline = async (
  sessions: readonly Session[],
  outstanding: number,
  next: () => ClientOperation,
  { operations, seconds }: Turn,
  onProgress: (acknowledged: number) => void,
): Promise<LoadOutcome> => {
  const elapsed = startClocks()
  const counts = { acknowledged: 0, errors: 0 }
  let remaining = operations
  const deadline = setTimeout(() => (remaining = 0), seconds * 1000)
  const ticker = setInterval(() => onProgress(counts.acknowledged), 500)
  const nextWithinLimits = () => (remaining-- > 0 ? next() : undefined)
  /** An error code of 0 means success. */
  const countReply = (error: number): void => {
    if (error === 0) counts.acknowledged += 1
    else counts.errors += 1
  }
  try {
    await Promise.all(sessions.map((session) => session.pipeline(outstanding, nextWithinLimits, countReply)))
    return { ...counts, ...elapsed(), latenciesMs: [] }
  } finally {
    clearTimeout(deadline)
    clearInterval(ticker)
  }
}

/** Sends one request at a time and returns the latencies. Each session sends an equal share of the requests. */
export const driveOneByOne = async (
  sessions: readonly Session[],
  next: () => ClientOperation,
  { operations, seconds }: Turn,
): Promise<LoadOutcome> => {
  const elapsed = startClocks()
  const start = performance.now()
  const latenciesMs: number[] = []
  let errors = 0
  for (const [index, session] of sessions.entries()) {
    // The fraction of both limits that is used up when this session stops.
    const share = (index + 1) / sessions.length
    while (latenciesMs.length < operations * share) {
      const before = performance.now()
      if (before - start >= seconds * 1000 * share) break
      const { error } = await session.call(next())
      if (error === 0) latenciesMs.push(Number((performance.now() - before).toFixed(4)))
      else errors += 1
    }
  }
  return { acknowledged: latenciesMs.length, errors, ...elapsed(), latenciesMs }
}

/** Returns a function that reads the time, and the CPU time of this process, since this call. */
const startClocks = (): (() => Pick<LoadOutcome, 'seconds' | 'cpuUs'>) => {
  const cpuBefore = process.cpuUsage()
  const startMs = performance.now()
  return () => {
    const { system, user } = process.cpuUsage(cpuBefore)
    return { seconds: (performance.now() - startMs) / 1000, cpuUs: system + user }
  }
}
