/**
 * Applications that compete for one lock with the real `Client.lock`. They wait, time out, abort or only try, and they
 * drop some connections during a call. Their sessions outlive their calls, so that a forgotten node stays visible.
 */
import { ApplicationSession } from '../../../src/client/api/application-session.js'
import type { Client, Lock, LockOptions } from '../../../src/client/api/client.js'
import { protocolConfig } from '../../../src/client/api/options.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import type { ClientTransport } from '../../../src/client/api/transport.js'
import { isError } from '../../../src/client/error.js'
import { ClientSession } from '../../../src/client/shell/session.js'
import { limits } from '../../../src/configuration/limits.js'
import type { Network } from '../../../src/host/host.js'
import { showAddress } from '../../../src/transport/address.js'
import { inTurn, pick, shuffle } from '../../world/random.js'
import { askingFor, RECONNECT_DELAY_MS } from './clients.js'
import { bySequence, findOverlap } from './recipes/locks.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { lockTimeoutsMsOf, longestLockTimeoutMsOf, PORTS } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'

const PATH = '/locks/job'
const CONTENDERS = 3

/** The interval between two reads of the queue. It exceeds the lock's pause before a retry. */
const READ_MS = 200
/**
 * A session's requests are answered in order, so a lock finishes at least one request per read of the queue, however
 * slow the servers are. It needs far fewer requests than this to take its turn or to delete its node.
 */
const MAX_READS = 20

/** The error with which each kind of call may give up, and the probe that this reaches. */
const ENDINGS = {
  wait: undefined,
  timeOut: { code: 'REQUESTTIMEOUT', probe: 'a contender times out' },
  abort: { code: 'ABORTED', probe: 'a contender aborts its wait' },
  try: { code: 'LOCKBUSY', probe: 'a contender tries a busy lock' },
} as const

interface Application {
  readonly client: Client
  readonly dropConnection: () => void
}

export class Contenders {
  private running = 0
  private isStopped = false
  /** The latest grant. */
  private holder: Lock | undefined
  private readonly network: Network
  /** The longest session timeout that a contender can get. */
  private readonly sessionTimeoutMs: number

  constructor(
    private readonly ensemble: Ensemble,
    network: Network,
  ) {
    this.network = askingFor(network, inTurn(lockTimeoutsMsOf(ensemble.schedule)))
    this.sessionTimeoutMs = longestLockTimeoutMsOf(ensemble.schedule)
  }

  start(): void {
    for (; this.running < CONTENDERS; this.running += 1) void this.compete().then(() => (this.running -= 1))
  }

  /** Lets the pending calls finish, but starts no others, because the final phase needs idle periods. */
  stop(): void {
    this.isStopped = true
  }

  /** Reports a contender that does not finish. Call it after `stop`, when all members serve. */
  async check(): Promise<void> {
    const { ensemble } = this
    // Each contender may still take one turn, and hold the lock for long.
    const limitMs = recoveryLimitMs(ensemble) + CONTENDERS * this.longHoldMs
    if (!(await ensemble.loop.waitFor(() => this.running === 0, limitMs)))
      ensemble.log.report('STUCK-LOCK', `all servers serve, but a contender for ${PATH} does not finish`)
  }

  /** Takes turns, with a new session after each expiry. */
  private async compete(): Promise<void> {
    while (!this.isStopped) {
      const application = this.connect()
      const { client } = application
      while (!this.isStopped && client.state !== 'expired') {
        await this.takeTurn(application)
        await this.checkCleanup(client)
        await this.ensemble.loop.sleep(this.drawMs())
      }
      await client.close()
    }
  }

  /** Calls `Client.lock`. If the call succeeds, holds the lock for a while, and releases it. */
  private async takeTurn({ client, dropConnection }: Application): Promise<void> {
    const { log, loop } = this.ensemble
    const kind = pick<keyof typeof ENDINGS>(loop.random, ['wait', 'timeOut', 'abort', 'try'])
    const options: Record<typeof kind, () => LockOptions> = {
      wait: () => ({}),
      timeOut: () => ({ timeoutMs: this.drawMs() }),
      abort: () => ({ signal: AbortSignal.timeout(this.drawMs()) }),
      try: () => ({ timeoutMs: 0 }),
    }
    if (loop.random.below(4) === 0) setTimeout(dropConnection, this.drawMs())
    const ended = new AbortController()
    void this.checkWait(client, kind === 'try', ended.signal)
    try {
      const lock = await client.lock(PATH, options[kind]()).finally(() => ended.abort())
      this.checkGrant(lock)
      await loop.sleep(loop.random.below(10) === 0 ? this.longHoldMs : this.drawMs())
      if (lock.signal.aborted) log.reach('a holder loses its lock')
      await lock.release()
    } catch (error) {
      const ending = ENDINGS[kind]
      if (ending !== undefined && isError(error, ending.code)) log.reach(ending.probe)
      else if (!isError(error, 'SESSIONEXPIRED')) throw error
    }
  }

  private checkGrant(lock: Lock): void {
    const overlap = this.holder && findOverlap(this.holder, lock)
    this.holder = lock
    if (overlap !== undefined) this.ensemble.log.report('TWO-HOLDERS', overlap)
  }

  /** Until the call ends, checks that it waits only for another contender. With `timeoutMs: 0`, it must not wait at all. */
  private async checkWait(client: Client, isTry: boolean, ended: AbortSignal): Promise<void> {
    const { log, loop } = this.ensemble
    for (let reads = 0; reads < MAX_READS;) {
      await loop.sleep(READ_MS)
      const place = ended.aborted ? undefined : await placeOf(client)
      if (ended.aborted) return
      const isBehind = place !== undefined && place > 0
      if (isBehind) log.reach('a contender waits for a lock')
      reads = place === undefined || (isBehind && !isTry) ? 0 : reads + 1
    }
    log.report('STUCK-LOCK', `session ${nameOf(client)} keeps waiting for ${PATH}, although its call should end`)
  }

  /** Waits until the session has no node, or has expired. */
  private async checkCleanup(client: Client): Promise<void> {
    const { log, loop } = this.ensemble
    if (client.state === 'connecting') log.reach('a contender leaves the queue while disconnected')
    for (let reads = 0; reads < MAX_READS;) {
      const place = await placeOf(client)
      if (place === NO_NODE || client.state === 'expired') return
      reads = place === undefined ? 0 : reads + 1
      await loop.sleep(READ_MS)
    }
    log.report('STUCK-LOCK', `session ${nameOf(client)} has given up or released ${PATH}, but keeps its node`)
  }

  /** Returns a time that ends within the requests of a call, or within another contender's turn. */
  private drawMs(): number {
    const { random } = this.ensemble.loop
    return random.between(1, pick(random, [20, 1000, 4000]))
  }

  /** A long hold outlasts the session of an isolated holder. */
  private get longHoldMs(): number {
    return 2 * this.sessionTimeoutMs
  }

  private connect(): Application {
    const { ensemble, network, sessionTimeoutMs } = this
    const { loop } = ensemble
    const members = shuffle(loop.random, ensemble.members())
    const servers = members.map(({ machine }) => ({ host: machine.node.ip, port: PORTS.client }))
    const windowBytes = ensemble.schedule.limits?.requestWindowBytes ?? limits.requestWindowBytes
    const config = {
      ...protocolConfig(servers.length, sessionTimeoutMs),
      reconnectDelayMs: RECONNECT_DELAY_MS,
      windowBytes,
    }
    let channel: Pick<ClientSession<never>, 'dropConnection'> | undefined
    const transport: ClientTransport = {
      servers: servers.map(showAddress),
      open: (onNotice) => (channel = new ClientSession({ network, servers, config, onNotice })),
      setTimer: (afterMs, run) => (afterMs === Infinity ? () => undefined : loop.schedule(loop.main, afterMs, run)),
      defer: (task) => void setImmediate(task),
      reportError: loop.main.onUncaught,
    }
    const client = new SessionClient(new ApplicationSession(transport, '', {}))
    return { client, dropConnection: () => channel?.dropConnection() }
  }
}

/** Returns the session's id as it appears in the names of its nodes. */
const nameOf = ({ sessionId }: Client): string => BigInt.asUintN(64, sessionId).toString(16)

const NO_NODE = -1

/** Returns the number of nodes before the session's own, or `NO_NODE`. Returns undefined if the read fails. */
const placeOf = async (client: Client): Promise<number | undefined> => {
  if (client.state !== 'connected') return undefined
  const names = await client.children(PATH).catch((error: unknown) => (isError(error, 'NONODE') ? [] : undefined))
  return names?.toSorted(bySequence).findIndex((name) => name.startsWith(`${nameOf(client)}-`))
}
