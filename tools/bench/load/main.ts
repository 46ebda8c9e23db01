/** Entry point of the load process: `node main.js <job as JSON>`. It reports on stdout and exits when stdin closes. */
import { once } from 'node:events'
import { readLine } from '../line.js'
import { driveOneByOne, drivePipeline } from './drive.js'
import type { Job, LoadOutcome, LoadReport } from './job.js'
import { loadJob } from './job.js'
import { makeRequests, prepareNodes } from './requests.js'
import type { Session } from './session.js'
import { openSession } from './session.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'

const OPEN_LIMIT_MS = 30_000

const report = (line: LoadReport): unknown => process.stdout.write(`${JSON.stringify(line)}\n`)

/** Opens the job's sessions, assigning them to the servers round-robin. */
const openSessions = ({ addresses, sessions }: Job): Promise<readonly Session[]> =>
  Promise.all(
    Array.from({ length: sessions }, async (_, index) => {
      const address = addresses[index % addresses.length]
      if (address === undefined) throw new Error('the job has no server address')
      return openSession(address, OPEN_LIMIT_MS)
    }),
  )

/** Generates the job's load for at most `seconds`. `name` keeps the paths of the warm-up and the measurement apart. */
const drive = (job: Job, sessions: readonly Session[], seconds: number, name: string): Promise<LoadOutcome> => {
  const next = makeRequests(job.operation, job.sizeBytes, `${name}-${process.pid}`)
  const bounds = { operations: job.operations, seconds }
  const onProgress = (acknowledged: number): unknown => report({ event: 'progress', acknowledged })
  return job.kind === 'pipeline'
    ? drivePipeline(sessions, job.outstanding, next, bounds, onProgress)
    : driveOneByOne(sessions, next, bounds, onProgress)
}

/**
 * Generates load for the whole warm-up time. Pipelined creates continue as updates after the job's operation limit, so
 * that a faster server does not end up with a larger tree.
 */
const warmUp = async (job: Job, sessions: readonly Session[]): Promise<void> => {
  const isGrowing = job.kind === 'pipeline' && job.operation === 'create'
  const createSeconds = isGrowing ? (await drive(job, sessions, job.warmupSeconds, 'warmup')).seconds : 0
  const unlimited = { ...job, operation: isGrowing ? 'set' : job.operation, operations: Infinity }
  if (createSeconds < job.warmupSeconds) await drive(unlimited, sessions, job.warmupSeconds - createSeconds, 'warmup')
}

/** Warms up, measures and closes the sessions. Before each of the last two steps, waits for a line from the parent. */
const run = async (job: Job): Promise<void> => {
  const sessions = await openSessions(job)
  await prepareNodes(sessions, job.sizeBytes)
  if (job.warmupSeconds > 0) await warmUp(job, sessions)
  report({ event: 'ready' })
  await once(process.stdin, 'data')
  report({ event: 'done', outcome: await drive(job, sessions, job.seconds, 'measured') })
  await once(process.stdin, 'data')
  // An unclosed session would expire during the next measurement.
  for (const session of sessions) await session.call({ op: 'closeSession' })
  process.exit()
}

process.stdin.on('end', () => process.exit())
try {
  await run(readLine(loadJob, process.argv[2] ?? ''))
} catch (error) {
  report({ event: 'failed', reason: problemOf(error) })
}
