/**
 * One application with one session of the public `Client`. It checks what holds for every call: the call ends in time, and
 * fails only for a reason that has occurred. It also checks the states of the session.
 */
import { type Either, isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Client, ClientState, RequestOptions, SessionOptions } from '../../../../src/client/api/index.js'
import { isError, type ZooKeeperError } from '../../../../src/client/api/index.js'
import { pick } from '../../../world/random.js'
import { countEntries, countWatches, Signals } from './leaks.js'
import { ClientMachine, type Stage } from './stage.js'
import type { Tap } from './tap.js'

/** docs/client.md: `close` and a lock's `release` wait at most 4 s. */
export const CLEANUP_MS = 4000
/** Computation takes no time, so a few turns of the event loop suffice for a client to react. */
const PROMPT_MS = 5
/** The number of responses that arrive slowly at the start of an outage. */
const SLOW_RESPONSES = 3
/** The servers have no such scheme. */
const WRONG = { scheme: 'unknown', auth: 'secret' }

export interface Call {
  /** The call as a report shows it. */
  readonly name: string
  /** A `recipe` survives connection losses, and has no default timeout. Each of several `requests` has its own timeout. */
  readonly kind: 'request' | 'requests' | 'recipe'
  /** The path that each error must name. */
  readonly path?: string
  /** The errors that the caller checks itself. */
  readonly codes?: readonly ZooKeeperError['code'][]
  /** By default, the application draws a signal or a timeout. */
  readonly options?: RequestOptions
  /** The time that the call may take after an abort or a timeout. */
  readonly graceMs?: number
}

interface Settings extends Pick<SessionOptions, 'maxPending' | 'maxPendingBytes'> {
  readonly requestTimeoutMs: number
}

/** Each admits two requests without a path, but not three. */
const SMALL_LIMITS = [{ maxPending: 2 }, { maxPendingBytes: 250 }] as const

export class Application {
  readonly tap: Tap
  readonly signals = new Signals()
  /** The calls that have not ended. */
  readonly pending = new Set<Call>()
  /** The number of times that the client has left the state `connected`, or has ended. */
  interruptions = 0
  isClosing = false
  private mayBeRefused = false
  private hasSlept = false
  private stateSinceMs: number
  private state: ClientState = 'connected'
  /** Many calls share this signal, which never fires. */
  private readonly lifetime = this.signals.create().signal
  private readonly initialEntries: number

  private constructor(
    readonly stage: Stage,
    readonly name: string,
    readonly client: Client,
    readonly machine: ClientMachine,
    private readonly settings: Settings,
  ) {
    this.tap = machine.tap
    this.stateSinceMs = stage.loop.nowMs
    client.onStateChange((state) => this.checkState(state))
    stage.history.listeners.add(() => this.checkExpiry())
    this.initialEntries = countEntries(client)
  }

  /** Connects, and tries again until a server responds. */
  static async open(stage: Stage, name: string): Promise<Application> {
    const { log, random } = stage
    const settings = {
      requestTimeoutMs: pick(random, [30_000, 150]),
      ...(stage.oneIn(3) && pick<Partial<Settings>>(random, SMALL_LIMITS)),
    }
    if (stage.oneIn(6)) await failToConnect(stage, name)
    for (;;) {
      const machine = new ClientMachine(stage)
      const onConnectionLost = (server: string, reason: string): void => {
        if (machine.tap.isHealthy) log.report('CLIENT-SESSION', `${name} leaves ${server}, which responds: ${reason}`)
      }
      try {
        return new Application(stage, name, await machine.connect({ ...settings, onConnectionLost }), machine, settings)
      } catch (error) {
        if (!isError(error, 'CONNECTIONLOSS')) throw error
      }
    }
  }

  get hasEnded(): boolean {
    return this.isClosing || (this.client.state !== 'connected' && this.client.state !== 'connecting')
  }

  private get hasSmallLimit(): boolean {
    return (this.settings.maxPending ?? this.settings.maxPendingBytes) !== undefined
  }

  report(clause: string, what: string): void {
    this.stage.log.report(clause, `${this.name}: ${what}`)
  }

  // --- Calls

  /** Makes a call, and returns its result. */
  async call<A>(call: Call, run: (options: RequestOptions) => Promise<A>): Promise<Either<ZooKeeperError, A>> {
    const { interruptions, settings, stage } = this
    const { options = this.drawOptions() } = call
    const { signal, timeoutMs = call.kind === 'recipe' ? Infinity : settings.requestTimeoutMs } = options
    const startMs = stage.loop.nowMs
    const cancel = this.limit(call, signal, call.kind === 'requests' ? Infinity : timeoutMs)
    this.tap.unpromptedRequests = 0
    this.pending.add(call)
    try {
      return right(await run(options))
    } catch (error) {
      if (!isError(error)) throw error
      const isExplained = (): boolean => {
        if (error.code === 'ABORTED') return signal?.aborted === true && error.cause === signal.reason
        if (error.code === 'REQUESTTIMEOUT') return stage.loop.nowMs + PROMPT_MS >= startMs + timeoutMs
        if (this.isEndedBy(error) || call.kind === 'recipe') return this.isEndedBy(error)
        if (error.code === 'CONNECTIONLOSS') return this.interruptions > interruptions && error.outcome !== 'refused'
        if (error.code === 'THROTTLEDOP') return error.outcome === 'refused' || this.hasSmallLimit
        return error.code === 'SESSIONMOVED'
      }
      if (call.codes?.includes(error.code) !== true && !isExplained())
        this.report(
          'CLIENT-CALL',
          `${call.name} fails with ${error.code} (${error.outcome}), and nothing explains that`,
        )
      if (call.path !== undefined && error.path !== call.path)
        this.report('CLIENT-CALL', `${call.name} fails with an error that names the path ${error.path}`)
      return left(error)
    } finally {
      cancel()
      this.pending.delete(call)
    }
  }

  /** Returns whether the error reports the end of the session correctly. */
  private isEndedBy(error: unknown): boolean {
    if (this.isClosing && isError(error, 'SESSIONEXPIRED')) return true
    return this.hasEnded && isError(error, this.client.state === 'refused' ? 'AUTHFAILED' : 'SESSIONEXPIRED')
  }

  /** Reports work that takes longer than `limitMs`. */
  within<A>(limitMs: number, clause: string, what: string, work: Promise<A>): Promise<A> {
    const { loop } = this.stage
    const report = (): void => this.report(clause, `${what} takes more than ${limitMs} ms`)
    return work.finally(loop.schedule(loop.main, limitMs + PROMPT_MS, report))
  }

  /** Returns a controller that may abort just after one of the client's next frames. */
  drawController(): AbortController {
    const controller = this.signals.create()
    if (this.stage.oneIn(4)) this.tap.soon(() => controller.abort(), 8)
    return controller
  }

  private drawOptions(): RequestOptions {
    const { random } = this.stage
    return pick<() => RequestOptions>(random, [
      () => ({}),
      () => ({ signal: this.lifetime }),
      () => ({ signal: this.lifetime, timeoutMs: pick(random, [1, 20, 300, 20_000, 20_000]) }),
      () => ({ signal: this.drawController().signal }),
      () => ({ signal: this.stage.oneIn(8) ? AbortSignal.abort() : this.drawController().signal }),
    ])()
  }

  /** Reports a call that outlasts its signal or its timeout, until the caller runs the result. */
  private limit({ name, graceMs = 0 }: Call, signal: AbortSignal | undefined, timeoutMs: number): () => void {
    const { loop } = this.stage
    const cancels: (() => void)[] = []
    const expectEnd = (afterMs: number, cause: string): void => {
      const report = (): void => this.report('CLIENT-CALL', `${name} continues after its ${cause}`)
      cancels.push(loop.schedule(loop.main, afterMs + graceMs + PROMPT_MS, report))
    }
    const onAbort = (): void => expectEnd(0, 'signal has fired')
    if (timeoutMs < Infinity) expectEnd(timeoutMs, `timeout of ${timeoutMs} ms`)
    if (signal?.aborted === true) onAbort()
    signal?.addEventListener('abort', onAbort)
    return () => {
      signal?.removeEventListener('abort', onAbort)
      for (const cancel of cancels) cancel()
    }
  }

  // --- The session

  async close(): Promise<void> {
    const { client, stage, tap } = this
    const wasConnected = client.state === 'connected'
    this.isClosing = true
    await this.within(wasConnected ? CLEANUP_MS : 0, 'CLIENT-CALL', 'close', client.close())
    if (wasConnected && tap.isHealthy && !this.mayBeRefused && stage.history.isAlive(client.sessionId))
      this.report('CLIENT-SESSION', 'close has returned, but the session still exists')
  }

  /** Sends a credential that the servers reject, which ends the session. */
  async logInWrongly(): Promise<void> {
    this.mayBeRefused = true
    const result = await this.call({ name: 'addAuth', kind: 'request', codes: ['AUTHFAILED'] }, (options) =>
      this.client.addAuth(WRONG.scheme, WRONG.auth, options),
    )
    if (isRight(result) || (result.left.code === 'AUTHFAILED' && this.client.state !== 'refused'))
      this.report('CLIENT-SESSION', 'the session continues after a rejected credential')
  }

  /**
   * Loses all requests for less or more than a session timeout. The responses to the last ones may still arrive slowly,
   * which must not make the client trust its session for longer.
   */
  async isolate(): Promise<void> {
    const { client, stage, tap } = this
    stage.log.note('helpful', `${this.name} is cut off from the servers`)
    if (stage.oneIn(2) && client.state === 'connected') {
      tap.slowDown(0.6 * tap.timeoutMs)
      for (let count = 0; count < SLOW_RESPONSES; count += 1)
        void this.call({ name: 'whoami', kind: 'request', options: {} }, () => client.whoami())
      await stage.loop.sleep(1)
    }
    const { interruptions } = this
    tap.isolate(pick(stage.random, [0.5, 1.25, 10]) * tap.timeoutMs)
    await stage.loop.waitFor(() => this.interruptions > interruptions || client.state !== 'connected', Infinity)
  }

  /** Reports a sleep of the machine. No simulated time passes, but the client must assume that its session is at risk. */
  async wake(): Promise<void> {
    const { client, interruptions, machine, stage, tap } = this
    const wasConnected = client.state === 'connected'
    this.hasSlept = true
    tap.isolate(0)
    for (const listener of machine.wakeListeners) listener(pick(stage.random, [0.7, 2]) * tap.timeoutMs)
    await stage.loop.sleep(PROMPT_MS)
    if (wasConnected && this.interruptions === interruptions)
      this.report('TWO-HOLDERS', 'the state stays connected after a long sleep')
  }

  /** Checks that a change of state has a cause. A client must expire its session, but only after a long outage. */
  private checkState(state: ClientState): void {
    const { client, stage, tap } = this
    const [previous, lastedMs] = [this.state, Math.round(stage.loop.nowMs - this.stateSinceMs)]
    this.state = state
    this.stateSinceMs = stage.loop.nowMs
    if (state !== 'connected') this.interruptions += 1
    if (state === 'expired') stage.log.reach('the session of an application expires')
    const isExplained: Record<ClientState, boolean> = {
      connected: previous === 'connecting',
      connecting: previous === 'connected',
      closed: this.isClosing,
      refused: this.mayBeRefused,
      expired:
        !stage.history.isAlive(client.sessionId) ||
        (previous === 'connecting' && (this.hasSlept || lastedMs >= tap.timeoutMs / 2)),
    }
    if (!isExplained[state] || (previous === 'connecting' && lastedMs > (4 / 3) * tap.timeoutMs + PROMPT_MS))
      this.report('CLIENT-SESSION', `the state becomes ${state} after ${lastedMs} ms of ${previous}`)
  }

  private checkExpiry(): void {
    if (this.client.state === 'connected' && !this.isClosing && !this.stage.history.isAlive(this.client.sessionId))
      this.report('TWO-HOLDERS', 'the session expires while its state is connected')
  }

  // --- Resources

  /** Checks that the limits on pending requests still count correctly. Call it while no request is pending. */
  async checkLimits(): Promise<void> {
    const call = { name: 'whoami', kind: 'request', options: {} } as const
    const results = await Promise.all([1, 2, 3].map(() => this.call({ ...call }, () => this.client.whoami())))
    const refused = results.filter((each) => !isRight(each) && each.left.code === 'THROTTLEDOP').length
    if (refused !== Number(this.hasSmallLimit))
      this.report(
        'CLIENT-CALL',
        `an idle client refuses ${refused} of 3 requests, with ${JSON.stringify(this.settings)}`,
      )
  }

  /** Describes what the client still uses. Call it once the application has stopped all its recipes and watchers. */
  findLeak(): string | undefined {
    const { client, hasEnded, machine, signals, stage } = this
    const counts = {
      'listeners of signals': signals.listenerCount,
      'entries in its collections': countEntries(client) - this.initialEntries,
      'watches on the servers': hasEnded ? 0 : countWatches(stage.ensemble.members(), client),
      timers: hasEnded ? machine.timers.size + machine.wakeListeners.size : 0,
    }
    const leak = Object.entries(counts).find(([, count]) => count > 0)
    return leak && `${this.name}: the client keeps ${leak[0]} that nothing needs (${leak[1]})`
  }
}

/** Connects with a wrong credential, and perhaps aborts. The attempt must fail for that reason, and leave nothing running. */
const failToConnect = async (stage: Stage, name: string): Promise<void> => {
  const machine = new ClientMachine(stage)
  const controller = new AbortController()
  const [{ signal }, startMs] = [controller, stage.loop.nowMs]
  if (stage.oneIn(2)) machine.tap.soon(() => controller.abort(), 2)
  const error: unknown = await machine.connect({ credentials: [WRONG], signal }).catch((reason: unknown) => reason)
  // A session can also expire while faults keep striking its login.
  const hasWaited = stage.loop.nowMs > startMs + machine.tap.timeoutMs / 2
  const isExplained = (signal.aborted && isError(error, 'ABORTED')) || (hasWaited && isError(error, 'CONNECTIONLOSS'))
  if (!isError(error, 'AUTHFAILED') && !isExplained)
    stage.log.report('CLIENT-SESSION', `${name} connects with a wrong credential, and gets ${String(error)}`)
  if (machine.timers.size > 0) stage.log.report('CLIENT-LEAK', `${name} fails to connect, but keeps a timer`)
}
