/** Records one round: concurrent clients send a fixed number of requests under a fresh root, and then delete it. */
import { isRight } from 'fp-ts/lib/Either.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { errorCode, errorNameOf } from '../../../src/service/error.js'
import { fourLetter } from '../../../src/client/shell/four-letter.js'
import type { Address } from '../../../src/transport/address.js'
import type { Transport } from '../../../src/host/transport.js'
import type { RoundPlan } from '../../api/round-plans.js'
import { showConditions } from '../../api/round-plans.js'
import type { HistoryEvent } from '../../history/event.js'
import { createRoot, drive, removeRoot } from './drive.js'
import { RecordedClient } from './recorded-client.js'

export interface Target {
  readonly servers: readonly Address[]
  readonly dial: Transport['dial']
}

export interface RoundOptions extends Target {
  readonly plan: RoundPlan
  readonly root: string
  readonly seed: number
  /** The time for which a client waits for a reply or for a session. */
  readonly timeoutMs: number
  /** The clients send no further requests after this time. */
  readonly maxDurationMs: number
  readonly stop: AbortSignal
  /** The time allowed for the cleanup after an interrupt. */
  readonly cleanupMs: number
}

export interface Round {
  readonly events: readonly HistoryEvent[]
  /** The reasons why connections failed, apart from those that the clients cut. */
  readonly losses: readonly string[]
  /** The reason why the clients could not do their work, if any. */
  readonly obstacle: string | undefined
  readonly isRemoved: boolean
}

/** A client disconnects after two thirds of the session timeout without a message. A server may grant another value. */
const CONFIG = { sessionTimeoutMs: 20_000, reconnectDelayMs: 20, maxPending: 1000 }
/** The time allowed for a handshake if there is another server to try. */
const CONNECT_TIMEOUT_MS = 2000
/** A round's history has about 100,000 characters. The round ends early if a server floods the clients. */
const MAX_CHARACTERS = 2_000_000
/** The clients send no further requests after this many unknown outcomes, because each can double the checker's work. */
const MAX_UNKNOWN_OUTCOMES = 16
/** The time allowed for the last replies and the cleanup, in multiples of `timeoutMs`. */
const DRAIN_TIMEOUTS = 3

/** Runs a round. It leaves no socket or timer behind. */
export const recordRound = (options: RoundOptions): Promise<Round> => new RoundRecorder(options).run()

class RoundRecorder {
  private readonly events: HistoryEvent[] = []
  private readonly losses: string[] = []
  private readonly sessions = new Set<string>()
  private readonly clients: RecordedClient[] = []
  /** The reason for the first failed handshake. */
  private refusal: string | undefined
  private characters = 0
  private unknownOutcomes = 0

  constructor(private readonly options: RoundOptions) {
    const note = `zab conform, ${showConditions(options.plan.conditions)} round, seed ${options.seed}`
    this.events.push({ event: 'history', version: 1, records: ['connections', 'watches'], note })
  }

  async run(): Promise<Round> {
    const { stop, maxDurationMs, timeoutMs, cleanupMs } = this.options
    const deadlines: NodeJS.Timeout[] = []
    const stopAfter = (delayMs: number): void => void deadlines.push(setTimeout(() => this.stopClients(), delayMs))
    const onInterrupt = (): void => stopAfter(cleanupMs)
    stopAfter(maxDurationMs + DRAIN_TIMEOUTS * timeoutMs)
    stop.addEventListener('abort', onInterrupt)
    try {
      const outcome = await this.exercise()
      await this.reportCrash()
      return { events: this.events, losses: this.losses, ...outcome }
    } finally {
      stop.removeEventListener('abort', onInterrupt)
      for (const deadline of deadlines) clearTimeout(deadline)
      this.stopClients()
    }
  }

  /** Creates the root, runs the workload and deletes the root. The cleanup is recorded, so it checks the final state. */
  private async exercise(): Promise<Pick<Round, 'obstacle' | 'isRemoved'>> {
    const { root, plan, maxDurationMs } = this.options
    const owner = this.openClient(0)
    const created = await createRoot(owner, root)
    // An earlier attempt with an unknown outcome explains NODEEXISTS.
    if (created?.error !== errorCode.OK && created?.error !== errorCode.NODEEXISTS) {
      const isRemoved = created !== undefined || this.sessions.size === 0 || (await removeRoot(owner, root))
      await owner.close()
      const why = created === undefined ? 'no reply' : errorNameOf(created.error)
      return { obstacle: `the clients could not create a node under /: ${why}`, isRemoved }
    }
    const endMs = performance.now() + maxDurationMs
    await Promise.all(Array.from({ length: plan.clients }, (_, index) => this.runClient(index, endMs)))
    const isRemoved = await removeRoot(owner, root)
    await owner.close()
    return { obstacle: this.characters > MAX_CHARACTERS ? 'the server sent too much data' : undefined, isRemoved }
  }

  private async runClient(index: number, endMs: number): Promise<void> {
    const { root, plan, seed, stop } = this.options
    if (stop.aborted || this.clients.some(({ isStopped }) => isStopped)) return
    const isOver = (): boolean =>
      stop.aborted || performance.now() >= endMs || this.unknownOutcomes >= MAX_UNKNOWN_OUTCOMES
    const client = this.openClient(index)
    await drive({
      client,
      name: String(index + 1),
      root,
      mix: plan.mix,
      random: makeRandom(seed * 1000 + index),
      shouldContinue: (count) => count < plan.requestsPerClient && !isOver(),
      canSync: await this.syncPermissionOf(client),
    })
    await client.close()
  }

  /**
   * Returns a test of whether the client may send a sync, which can miss a write at Apache ZooKeeper's leader
   * (docs/findings/README.md). The role is known only for this connection, which a change of the role closes.
   */
  private async syncPermissionOf(client: RecordedClient): Promise<() => boolean> {
    const { servers, dial, plan } = this.options
    if (servers.length === 1 || !plan.mix.ingredients.has('sync')) return () => true
    await client.untilConnected()
    const { connection } = client
    const mode = connection?.server === undefined ? undefined : await modeOf(connection.server, dial)
    return () => mode !== undefined && mode !== 'leader' && client.connection === connection
  }

  /** Reports an outage of a standalone server. A member of an ensemble may stop serving, for example in an election. */
  private async reportCrash(): Promise<void> {
    const [server, ...others] = this.options.servers
    const { refusal } = this
    if (refusal === undefined || server === undefined || others.length > 0) return
    if (this.events.some((event) => event.event === 'violation' && event.kind === 'unavailable')) return
    if (['leader', 'follower', 'observer'].includes((await modeOf(server, this.options.dial)) ?? '')) return
    const text = `the server stopped accepting sessions, as after a crash (${refusal})`
    this.events.push({ event: 'violation', kind: 'crash', text })
  }

  /** Opens a client. The clients start at different servers, and the first server varies between rounds. */
  private openClient(index: number): RecordedClient {
    const { servers, dial, plan, seed, timeoutMs } = this.options
    const first = (seed + index) % servers.length
    const client = new RecordedClient({
      servers: [...servers.slice(first), ...servers.slice(0, first)],
      dial,
      config: { ...CONFIG, connectTimeoutMs: servers.length > 1 ? CONNECT_TIMEOUT_MS : 2 * timeoutMs },
      canResume: plan.canResume,
      responseTimeoutMs: timeoutMs,
      recoveryTimeoutMs: timeoutMs,
      sessions: this.sessions,
      write: (event) => {
        this.events.push(event)
        if (event.event === 'unknown') this.unknownOutcomes += 1
        this.characters += JSON.stringify(event).length
        if (this.characters > MAX_CHARACTERS) this.stopClients()
      },
      onConnectionLost: ({ hadSession, reason }) => {
        if (hadSession) this.losses.push(reason)
        else this.refusal ??= reason
      },
    })
    this.clients.push(client)
    return client
  }

  private stopClients(): void {
    for (const client of this.clients) client.stop()
  }
}

/** Returns the server's role, or an empty string if its response names none. Returns undefined without a response. */
export const modeOf = async (server: Address, dial: Target['dial']): Promise<string | undefined> => {
  const response = await fourLetter(server, 'srvr', CONNECT_TIMEOUT_MS, dial)
  return isRight(response) ? (/^Mode: (\w+)/m.exec(response.right)?.[1] ?? '') : undefined
}
