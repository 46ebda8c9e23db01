/**
 * Entry point of the load process: `node main.js <job as JSON>`. It runs one turn per input line, reports on stdout,
 * and exits when stdin closes.
 */
import { createInterface } from 'node:readline'
import { readLine } from '../line.js'
import { driveOneByOne, drivePipeline, timed } from './drive.js'
import { prepareHerd } from './herd.js'
import { awaitShareOfPingPeriod, IDLE_TIMEOUT_MS, prepareIdle } from './idle.js'
import type { Job, LoadOutcome, LoadReport, Turn } from './job.js'
import { loadJob, loadTurn } from './job.js'
import { makeRequests, prepareNodes } from './requests.js'
import type { Session } from './session.js'
import { openSession } from './session.js'
import { prepareSteady } from './steady.js'
import { awaitRestored, fireWatches, setWatches } from './watches.js'
import { problemOf } from '../../../src/host/runtime/problem.js'

const OPEN_LIMIT_MS = 30_000

const report = (line: LoadReport): unknown => process.stdout.write(`${JSON.stringify(line)}\n`)

const onProgress = (acknowledged: number): unknown => report({ event: 'progress', acknowledged })

/** Opens the job's sessions, assigning them to the servers round-robin. */
const openSessions = ({ addresses, kind, sessions }: Job): Promise<readonly Session[]> =>
  Promise.all(
    Array.from({ length: sessions }, async (_, index) => {
      const first = index % addresses.length
      const [address, ...others] = [...addresses.slice(first), ...addresses.slice(0, first)]
      if (address === undefined) throw new Error('the job has no server address')
      if (kind !== 'idle') return openSession(address, OPEN_LIMIT_MS, others)
      await awaitShareOfPingPeriod(index / sessions)
      return openSession(address, OPEN_LIMIT_MS, others, IDLE_TIMEOUT_MS)
    }),
  )

/** Creates the nodes that the job needs. Returns a function that runs one turn. */
const prepare = async (job: Job, sessions: readonly Session[]): Promise<(turn: Turn) => Promise<LoadOutcome>> => {
  if (job.kind === 'discovery' || job.kind === 'large-value') return prepareHerd(job.kind, sessions)
  if (job.kind === 'steady') return prepareSteady(job, sessions, onProgress)
  if (job.kind === 'idle') return prepareIdle(sessions)
  const requests = makeRequests(job.sizeBytes, `node-${process.pid}`)
  await prepareNodes(sessions, job.sizeBytes)
  return (turn) => {
    switch (turn.operation) {
      case 'create':
      case 'set':
      case 'read':
      case 'sync':
      case 'multi-read':
      case 'large-write':
      case 'large-multi':
        return job.kind === 'pipeline'
          ? drivePipeline(sessions, job.outstanding, requests[turn.operation], turn, onProgress)
          : driveOneByOne(sessions, requests[turn.operation], turn)
      case 'watch':
        return timed(() => setWatches(sessions, turn.operations))
      case 'restore':
        return timed(() => awaitRestored(sessions))
      case 'fire':
        return timed(() => fireWatches(sessions, turn.operations))
    }
  }
}

const run = async (job: Job): Promise<void> => {
  const sessions = await openSessions(job)
  const runTurn = await prepare(job, sessions)
  report({ event: 'ready' })
  for await (const line of createInterface(process.stdin))
    report({ event: 'done', outcome: await runTurn(readLine(loadTurn, line)) })
  // An unclosed session would expire during the next measurement.
  for (const session of sessions) await session.call({ op: 'closeSession' })
}

await run(readLine(loadJob, process.argv[2] ?? '')).catch((error: unknown) =>
  report({ event: 'failed', reason: problemOf(error) }),
)
process.stdout.write('', () => process.exit())
