/**
 * Tests a live server (the subject) in an ensemble under client load. The run delays and drops traffic, closes
 * connections, and kills, pauses and restarts processes.
 *
 * Traffic between servers is checked live. The subject's disk is checked after each kill, and the client history is
 * checked at the end.
 */
import { openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { isRight } from 'fp-ts/lib/Either.js'
import type { Commit } from '../../../model/consistency/history/history.js'
import { makeRandom } from '../../../simulation/world/random.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { logFile } from '../../../src/launcher/node/directory.js'
import type { ServerLocation } from '../../../src/launcher/plan.js'
import type { HistoryEvent } from '../../history/event.js'
import { checkParsedHistory, MAXIMUM_MOVES } from '../../history/checker.js'
import { createParsedHistory, read } from '../../history/reader.js'
import type { Mix } from '../../history/workload.js'
import { INGREDIENTS } from '../../history/workload.js'
import type { CheckResult } from '../../report/results.js'
import type { Verdict } from '../../verdict.js'
import { all, inconclusive, unchecked } from '../../verdict.js'
import { createRoot, drive } from '../api/drive.js'
import { RecordedClient } from '../api/recorded-client.js'
import { checkDisks, DRAIN_MS } from './member.js'
import { CoverageTracker } from './coverage-tracker.js'
import type { RelayedEnsemble } from './ensemble.js'
import { IDS, makeRelayedEnsemble } from './ensemble.js'
import type { Move, ActiveFaults, TimedMove } from './walk.js'
import { NO_FAULTS, nextMove, faultsAfter } from './walk.js'
import type { PeerTestOutcome, PeerTestOptions } from './options.js'

/** The server under test must serve clients within this time after all faults end. */
const RECOVERY_TIMEOUT_MS = 60_000
const CLIENTS = 4
/** If the server exits this many times without ever serving, its start command is assumed to be wrong. */
const MAX_FAILED_STARTS = 5

/** Runs the server under test alongside real servers, with random or replayed faults. */
export const runWithFaults = async (options: PeerTestOptions): Promise<PeerTestOutcome> => {
  // The seed picks the subject's id, because ids break ties in elections.
  const subject = (options.seed % IDS.length) + 1
  const coverage = new CoverageTracker(subject)
  const violationFound = new AbortController()
  const exits: string[] = []
  const exitVerdicts = new Map<string, Verdict>()
  // Whether the subject's current process has sent a message. A failed start may have a transient cause.
  let hasTakenPart = false
  const ensemble = await makeRelayedEnsemble({
    ...options,
    subject,
    onEvent: (event) => {
      coverage.onEvent(event)
      if (event.kind === 'Started') hasTakenPart = false
      if (event.kind === 'Sent' && event.from === subject) hasTakenPart = true
    },
    onViolation: () => violationFound.abort(),
    onExit: (server, how) => {
      const what = `server ${server} exited unexpectedly (${how}). See its output in ${options.directory}`
      if (server === subject && hasTakenPart) exitVerdicts.set(`crash ${how}`, inconclusive(what))
      else exitVerdicts.set(what, unchecked([`why ${what}`]))
      if (server !== subject) return
      hasTakenPart = false
      if (exits.push(how) > MAX_FAILED_STARTS) exits.shift()
      coverage.count(`exited unexpectedly: ${how}`)
    },
  })
  try {
    const stop = AbortSignal.any([options.stop, violationFound.signal])
    const outcome = await exercise({ options, ensemble, subject, coverage, exits, stop })
    const processes =
      exitVerdicts.size === 0 ? [] : [{ subject: 'processes', verdict: all([...exitVerdicts.values()]) }]
    return {
      subject,
      ...outcome,
      results: [...outcome.results, ...processes],
      failures: [],
      eventCounts: coverage.counts,
    }
  } finally {
    await ensemble.close()
  }
}

/** A run in progress. */
interface FaultRun {
  readonly options: PeerTestOptions
  readonly ensemble: RelayedEnsemble
  readonly subject: ServerId
  readonly coverage: CoverageTracker
  /** Describes the subject's latest unexpected exits, at most `MAX_FAILED_STARTS`. */
  readonly exits: readonly string[]
  /** Fires when the user interrupts the run or the traffic shows a violation. */
  readonly stop: AbortSignal
}

/** Starts the servers and the clients, injects faults, waits for the subject to recover, and checks the recordings. */
const exercise = async (run: FaultRun): Promise<Pick<PeerTestOutcome, 'results' | 'script' | 'walkMs'>> => {
  const { options, ensemble, subject, exits, stop } = run
  for (const member of ensemble.members.values()) member.start()
  const clients = new Clients(ensemble, options.seed, join(options.directory, 'history.ndjson'))
  const responseCount = (): number => clients.responseCount(subject)
  const hasFailedToStart = (): boolean => responseCount() === 0 && exits.length === MAX_FAILED_STARTS
  const isServing = await heal(ensemble, subject, responseCount, () => stop.aborted || hasFailedToStart())
  if (hasFailedToStart()) {
    clients.stop()
    return { results: [startupFailure(run)], script: [], walkMs: 0 }
  }

  const startMs = performance.now()
  const script = isServing ? await injectFaults(run) : []
  const walkMs = performance.now() - startMs
  const hasRecovered = isServing && (await heal(ensemble, subject, responseCount, () => stop.aborted))

  const results = await stopAndCheck(ensemble, clients)
  if (!hasRecovered) results.push({ subject: 'liveness', verdict: livenessViolation(subject, exits.at(-1)) })
  return { results, script, walkMs }
}

/** Explains that the subject kept exiting before it served a client. */
const startupFailure = ({ ensemble, subject, exits }: FaultRun): CheckResult => {
  const how = exits.at(-1) ?? ''
  const hint = how === 'exit code 0' ? ' (the command must keep the server in the foreground)' : ''
  const member = ensemble.members.get(subject)
  const file = member === undefined ? '' : logFile(member.location)
  const why = `server ${subject} exited before serving any client: ${how}${hint}. See its output in ${file}`
  return { subject: 'server startup', verdict: inconclusive(why) }
}

/** Stops the clients and the servers, and then checks the traffic, the client history and the disks. */
const stopAndCheck = async (ensemble: RelayedEnsemble, clients: Clients): Promise<CheckResult[]> => {
  const members = [...ensemble.members.values()]
  await clients.end()
  // A leader may respond to its client before the COMMIT reaches the followers.
  await pause(DRAIN_MS)
  await Promise.all(members.map((member) => member.kill()))
  const directories = members.map(({ location }) => location.dataDirectory)
  const countsQuorums = true
  return [
    { subject: 'traffic between servers', verdict: ensemble.recorder.end() },
    { subject: 'client history', verdict: clients.check(ensemble.recorder.commits()) },
    { subject: 'data directories', verdict: await checkDisks(directories, countsQuorums) },
  ]
}

// --- fault injection

/** Applies random faults until the budget ends, or replays a saved schedule. Returns the moves that it applied. */
const injectFaults = async ({
  options,
  ensemble,
  subject,
  coverage,
  stop,
}: FaultRun): Promise<readonly TimedMove[]> => {
  const { seed, budgetMs, plan, progress } = options
  const random = makeRandom(seed)
  const script = plan.kind === 'Replay' ? plan.script : undefined
  const done: TimedMove[] = []
  const endMs = performance.now() + budgetMs
  let faults: ActiveFaults = NO_FAULTS
  const hasMoreMoves = (): boolean => (script === undefined ? performance.now() < endMs : done.length < script.length)
  while (!stop.aborted && hasMoreMoves()) {
    const drawn = script?.[done.length] ?? nextMove(random, IDS, faults)
    const startMs = performance.now()
    await pause(drawn.afterMs)
    // Prefer a crash point that is not covered yet, provided that no other server is down.
    const suggested = script === undefined && faults.down.size === 0 ? coverage.takeSuggestion() : undefined
    const next = suggested === undefined ? drawn : { afterMs: Math.round(performance.now() - startMs), move: suggested }
    await applyMove(ensemble, next.move, subject)
    faults = faultsAfter(faults, next.move)
    done.push(next)
    progress(done.length, showMove(next.move))
  }
  return done
}

const showMove = (move: Move): string => ('server' in move ? `${move.kind} server ${move.server}` : move.kind)

/** Injects or ends one fault. Killing the subject also checks its disk. */
const applyMove = async (
  { members, relaysOf, recorder }: RelayedEnsemble,
  move: Move,
  subject: ServerId,
): Promise<void> => {
  if (!('server' in move)) return
  const { server } = move
  const member = members.get(server)
  switch (move.kind) {
    case 'kill':
      return server === subject ? member?.killAndInspect(recorder) : member?.kill().then(() => pause(DRAIN_MS))
    case 'start':
      return member?.start()
    case 'pause':
      return member?.signal('SIGSTOP')
    case 'resume':
      return member?.signal('SIGCONT')
    case 'cut':
      for (const relay of relaysOf(server)) relay.cut()
      return
    case 'hold':
    case 'drop':
    case 'delay':
      for (const relay of relaysOf(server)) relay.setFault(move)
      return
    case 'release':
      for (const relay of relaysOf(server)) relay.setFault(undefined)
  }
}

/** Ends all faults and waits for the server under test to serve clients. Resolves to false on timeout. */
const heal = async (
  { members, relaysOf }: RelayedEnsemble,
  subject: ServerId,
  responseCount: () => number,
  shouldStop: () => boolean,
): Promise<boolean> => {
  // Resume paused servers, start killed servers and end network faults.
  for (const id of IDS) {
    members.get(id)?.signal('SIGCONT')
    members.get(id)?.start()
    for (const relay of relaysOf(id)) relay.setFault(undefined)
  }
  const before = responseCount()
  const endMs = performance.now() + RECOVERY_TIMEOUT_MS
  while (performance.now() < endMs && !shouldStop()) {
    // Require several new responses, because a few may have been in flight before the faults ended.
    if (responseCount() > before + CLIENTS) return true
    // Restart the subject if it has exited. This does nothing while it runs.
    members.get(subject)?.start()
    await pause(DRAIN_MS)
  }
  // A run that was stopped early does not count as a timeout.
  return shouldStop()
}

/** Returns a liveness violation. `lastExit` describes the server's last unexpected exit, if any. */
const livenessViolation = (subject: ServerId, lastExit: string | undefined): Verdict => ({
  kind: 'Violation',
  property: 'LIVENESS',
  clauses: ['LIVE-1'],
  what:
    `Server ${subject} did not serve clients within ${RECOVERY_TIMEOUT_MS / 1000} s, although all members were ` +
    `started and connected${lastExit === undefined ? '' : `. It exited unexpectedly (${lastExit})`}.`,
  instead: [],
  evidence: [],
})

// --- clients

/** The timeouts are short, so that clients detect a lost leader quickly and sessions can expire. */
const CLIENT_CONFIG = { sessionTimeoutMs: 6000, connectTimeoutMs: 2000, reconnectDelayMs: 100, maxPending: 1000 }
const MIX: Mix = { ingredients: new Set(INGREDIENTS), nodes: 6, maxInFlight: 8, maxPauseMs: 20, disruption: 'None' }
const ROOT = '/conform'

/** A recorded workload against each server. Events go to `file` and into one combined history. */
class Clients {
  private readonly descriptor: number
  private readonly history = createParsedHistory('wire')
  private readonly responseCounts = new Map<ServerId, number>()
  private readonly sessions = new Set<string>()
  private readonly clients: readonly RecordedClient[]
  private readonly workloads: readonly Promise<void>[]
  private isEnding = false
  private line = 0
  private parseError: string | undefined

  constructor(
    ensemble: RelayedEnsemble,
    seed: number,
    private readonly file: string,
  ) {
    this.descriptor = openSync(file, 'w')
    this.append({
      event: 'history',
      version: 1,
      records: ['connections', 'watches'],
      note: `zab conform, seed ${seed}`,
    })
    const members = [...ensemble.members.values()]
    this.clients = [...members, ...members].slice(0, CLIENTS).map(({ location }) => this.connectTo(location))
    this.workloads = this.clients.map((client, index) => this.run(client, String(index + 1), seed * CLIENTS + index))
  }

  /** Returns the number of responses that clients have received from `server`. */
  responseCount(server: ServerId): number {
    return this.responseCounts.get(server) ?? 0
  }

  /** Stops the workload. Clients of an unresponsive server may never finish, so the wait is bounded. */
  async end(): Promise<void> {
    this.isEnding = true
    await Promise.race([Promise.all(this.workloads), pause(10_000, undefined, { ref: false })])
    this.stop()
  }

  /** Stops the clients at once. */
  stop(): void {
    for (const client of this.clients) client.stop()
  }

  /** Checks the combined client history. `commits` lists the committed transactions, if they are known. */
  check(commits: readonly Commit[] | undefined): Verdict {
    const { file, history, parseError } = this
    return parseError === undefined
      ? checkParsedHistory(file, history, MAXIMUM_MOVES, commits)
      : inconclusive(parseError)
  }

  private connectTo({ id: server, client: address }: ServerLocation): RecordedClient {
    return new RecordedClient({
      servers: [address],
      config: CLIENT_CONFIG,
      canResume: true,
      responseTimeoutMs: RECOVERY_TIMEOUT_MS,
      // A fault may last for any time. The run checks the recovery itself.
      recoveryTimeoutMs: Infinity,
      sessions: this.sessions,
      write: (event) => {
        if (event.event === 'return') this.responseCounts.set(server, this.responseCount(server) + 1)
        this.append(event)
      },
    })
  }

  /** Runs the workload of one client until `end` is called. */
  private async run(client: RecordedClient, name: string, seed: number): Promise<void> {
    await createRoot(client, ROOT)
    const shouldContinue = (): boolean => !this.isEnding
    await drive({ client, name, root: ROOT, mix: MIX, random: makeRandom(seed), shouldContinue, canSync: () => true })
    await client.close()
  }

  /** Appends an event to the file and the history. */
  private append(event: HistoryEvent): void {
    this.line += 1
    writeSync(this.descriptor, `${JSON.stringify(event)}\n`)
    const parsed = read(this.history, this.line, event)
    if (!isRight(parsed)) this.parseError ??= parsed.left
  }
}
