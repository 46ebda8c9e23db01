/** A service registers itself, and leads in successive sessions. Both must resume after a deletion and after an expiry. */
import type { Client, Lock } from '../../../../src/client/api/index.js'
import { register, type Registration } from '../../../../src/client/node/registration.js'
import { runInSessions } from '../../../../src/client/node/sessions.js'
import { type Application, CLEANUP_MS } from './application.js'
import type { Exercise, Problem } from './exercise.js'
import { fired } from './locks.js'
import { ClientMachine, type Stage } from './stage.js'

const MEMBER = '/members/a'
const ADDRESS = '10.0.0.1:80'
const ELECTION = '/election'
/** `runInSessions` opens its sessions at least a second apart. */
const INTERVAL_MS = 1000
const SESSION_TIMEOUT_MS = 5000

interface Session {
  readonly machine: ClientMachine
  readonly startMs: number
  client?: Client
}

export class Services implements Exercise {
  private readonly registered: Session[] = []
  private readonly elected: Session[] = []
  private readonly shutdown = new AbortController()
  private registration: Registration | undefined
  private election: Promise<void> | undefined
  private lock: Lock | undefined
  private round = -1

  constructor(private readonly stage: Stage) {}

  /** The first application of each round waits for the service. */
  async play(application: Application, round: number): Promise<void> {
    if (round === this.round) return
    this.round = round
    const { acl, history } = this.stage
    this.election ??= this.elect()
    this.registration ??= await register((signal) => this.open(this.registered, signal), MEMBER, ADDRESS, { acl })
    if (round === 0 && history.find(0, (at) => history.text(MEMBER, at) === ADDRESS) === undefined)
      this.report(`register returns before it has created ${MEMBER}`)
    const leaderPath = (): string | undefined => (this.lock?.signal.aborted === false ? this.lock.path : undefined)
    await Promise.all([
      this.disturb(application, this.registered, () => MEMBER),
      this.disturb(application, this.elected, leaderPath),
    ])
  }

  findProblem(): Problem | undefined {
    if (!this.shutdown.signal.aborted)
      return this.registration?.signal.aborted === true
        ? { clause: 'CLIENT-SESSION', what: `the registration ends: ${String(this.registration.signal.reason)}` }
        : undefined
    const isLeaked = [...this.registered, ...this.elected].some(({ machine }) => machine.timers.size > 0)
    return isLeaked
      ? { clause: 'CLIENT-LEAK', what: 'a service has stopped, but one of its clients still runs' }
      : undefined
  }

  async finish(): Promise<void> {
    const { history, loop } = this.stage
    const owner = this.ownerOf(this.registered, MEMBER)
    const cancel = loop.schedule(loop.main, 2 * CLEANUP_MS + INTERVAL_MS, () => this.report('a service does not stop'))
    this.shutdown.abort()
    await Promise.all([this.election, this.registration?.release()]).finally(cancel)
    if (owner?.machine.tap.isHealthy === true && history.node(MEMBER) !== undefined)
      this.report(`the registration is released, but ${MEMBER} remains`)
  }

  private async elect(): Promise<void> {
    const { signal } = this.shutdown
    let isRunning = false
    const open = (stop: AbortSignal): Promise<Client> => {
      const previous = this.elected.at(-1)
      const isOpen = previous?.client?.state === 'connected' || previous?.client?.state === 'connecting'
      if (isRunning || isOpen || this.stage.loop.nowMs + 1 < (previous?.startMs ?? -Infinity) + INTERVAL_MS)
        this.report('runInSessions opens a session too soon after the last one')
      return this.open(this.elected, stop)
    }
    const lead = async (client: Client, stop: AbortSignal): Promise<void> => {
      await using lock = await client.lock(ELECTION, { signal: stop })
      this.lock = lock
      const either = AbortSignal.any([lock.signal, stop])
      await fired(either)
      either.throwIfAborted()
    }
    const work: typeof lead = (...values) => {
      isRunning = true
      return lead(...values).finally(() => (isRunning = false))
    }
    await runInSessions(open, work, { signal })
    if (!signal.aborted || isRunning) this.report('runInSessions returns too early')
  }

  private async open(sessions: Session[], signal: AbortSignal): Promise<Client> {
    const session: Session = { machine: new ClientMachine(this.stage), startMs: this.stage.loop.nowMs }
    sessions.push(session)
    session.client = await session.machine.connect({ signal })
    return session.client
  }

  /** Deletes a service's node or cuts its session off, and waits until a connected session of the service has one again. */
  private async disturb(
    application: Application,
    sessions: readonly Session[],
    pathOf: () => string | undefined,
  ): Promise<void> {
    const { stage } = this
    const findOwner = (): Session | undefined => this.ownerOf(sessions, pathOf())
    const awaitOwner = () =>
      application.call(
        { name: `the wait for the node of a service (${pathOf() ?? ELECTION})`, kind: 'recipe', options: {} },
        () => stage.loop.waitFor(() => findOwner() !== undefined, Infinity),
      )
    await awaitOwner()
    const [path, tap] = [pathOf() ?? ELECTION, findOwner()?.machine.tap]
    if (tap !== undefined && stage.oneIn(4) && stage.takeOutage()) {
      tap.isolate(2 * tap.timeoutMs)
      await stage.loop.sleep(tap.timeoutMs)
    } else if (stage.oneIn(2)) await stage.interfere((rival) => rival.delete(path))
    await awaitOwner()
  }

  private ownerOf(sessions: readonly Session[], path: string | undefined): Session | undefined {
    const owner = path === undefined ? undefined : this.stage.history.stat(path)?.ephemeralOwner
    return sessions.find(({ client }) => client?.state === 'connected' && client.sessionId === owner)
  }

  private report(what: string): void {
    this.stage.log.report('CLIENT-SESSION', what)
  }
}

/** A registration keeps its node through an outage, after which only a new call of `open` finds the server. */
export const tryMove = async (stage: Stage): Promise<void> => {
  const { ensemble, history, log, loop } = stage
  const machines: ClientMachine[] = []
  const open = (signal: AbortSignal) => {
    const machine = new ClientMachine(stage)
    machines.push(machine)
    return machine.connect({ signal, sessionTimeoutMs: SESSION_TIMEOUT_MS })
  }
  await using _registration = await register(open, '/moved', '')
  const start = history.now
  log.note('essential', 'the server of a registration stops, and returns at another address')
  for (const { tap } of machines) tap.isolate(Infinity)
  for (const server of ensemble.servers) server.stop('kill')
  await loop.sleep(stage.random.between(1.5 * SESSION_TIMEOUT_MS, 2 * SESSION_TIMEOUT_MS))
  await stage.startServers()
  await loop.sleep(2 * SESSION_TIMEOUT_MS)
  if (history.changes(history.content('/moved'), start).length > 0)
    log.report('CLIENT-SESSION', 'a registration loses its node after an outage of the server')
}
