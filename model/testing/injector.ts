/** Validates faults, holds each one until its moment, and carries it out through the gateway and the simulator. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { ZooKeeperError } from '../../src/client/error.js'
import { isRecord } from '../../src/client/validation.js'
import type { ServerId } from '../../src/core/configuration.js'
import { ZERO } from '../../src/core/zxid.js'
import { pluralize } from '../../src/service/format.js'
import type { Request } from '../../src/service/request.js'
import type { WatchNotification } from '../../src/service/response.js'
import type { SessionId } from '../../src/service/session.js'
import { passwordOf } from '../../src/service/session.js'
import * as SortedMaps from '../../src/service/sorted-map.js'
import { showErrors } from '../../src/wire/json.js'
import { requestOf } from '../simulator/clients/client-wire.js'
import type { World } from '../simulator/world.js'
import type { ClientFault, ImmediateFault, MessageFault } from './fault.js'
import { amount, immediateFault, isClientFault, isMessageFault, serversIn, showFault } from './fault.js'
import type { Caller, Connection, Fate, Interceptor } from './gateway.js'
import { Gateway } from './gateway.js'
import { leaderOf, servingIn } from './servers.js'
import type { Story } from './story.js'

export interface Injection {
  readonly fault: ImmediateFault
  /** The client that the fault names, if any. */
  readonly client: Caller | undefined
  /** The number of responses for which the fault still waits. */
  after: number
  /** Called after the last of those responses. */
  readonly onDue?: () => void
  /** A fault is `active` from its start until its effect is complete. `heal` cancels the faults that are `waiting`. */
  state: 'waiting' | 'active' | 'done' | 'cancelled'
}

/** Returns whether the fault has taken effect, or waits for a response, a write or a watch event. */
export const isInForce = ({ fault, after, state }: Injection): boolean =>
  state === 'waiting' ? after > 0 || isMessageFault(fault) : state !== 'active'

/** The default duration of a fault. It is shorter than the servers' `syncLimit`, so it causes no election. */
const DEFAULT_MS = 1000
/** A delayed write must outlast the reconnection, for which the Java client waits up to 1.1 s. */
const DEFAULT_REQUEST_DELAY_MS = 1500
/** The time that a client has to notice its broken connection, before its ephemeral nodes are deleted. */
const EXPIRY_NOTICE_MS = 200
const POLL_MS = 10

export class Injector implements Interceptor {
  readonly gateway: Gateway
  /** The faults that have not started yet, oldest first. */
  readonly waiting = new Set<Injection>()
  /** The number of faults that have started. */
  startedCount = 0
  /** The client that got the latest response. */
  private latest: Caller | undefined
  /** The clients whose next connection goes to a lagging server, with the duration of the lag. */
  private readonly moving = new Map<Caller, number>()

  constructor(
    private readonly world: World,
    private readonly story: Story,
  ) {
    this.gateway = new Gateway(world, story, this)
  }

  /**
   * Returns an injection that `submit` accepts.
   *
   * @throws ZooKeeperError BADARGUMENTS if the fault is malformed, or names an unknown server or client. An ignored
   * fault would let a test pass by mistake.
   */
  prepare(value: unknown): Injection {
    if (!isRecord(value)) return refuse('a fault must be an object, such as { kind: "loseResponse" }')
    const { after = 0, ...fields } = value
    const decoded = immediateFault.decode(fields)
    if (isLeft(decoded)) return refuse(showErrors(decoded.left))
    if (!amount.is(after)) return refuse(`after: expected ${amount.name}`)
    const fault = decoded.right
    const { servers } = this.world
    const unknown = serversIn(fault).find((server) => !servers.includes(server))
    if (unknown !== undefined) refuse(`server ${unknown} does not exist. The servers are ${servers.join(', ')}`)
    const name = 'client' in fault ? fault.client : undefined
    if (name === undefined && isClientFault(fault) && after === 0 && this.latest === undefined)
      refuse(`${fault.kind} needs a client, because no client has received a response yet`)
    return { fault, client: name === undefined ? undefined : this.find(name), after: after ?? 0, state: 'waiting' }
  }

  /** Starts the fault, or holds it until its moment. */
  submit(injection: Injection): void {
    this.waiting.add(injection)
    if (injection.after === 0) this.start(injection, this.latest)
  }

  /** Cancels the waiting faults, restores all links, clocks and disks, and restarts the stopped servers. */
  heal(): void {
    const { world } = this
    for (const injection of this.waiting) injection.state = 'cancelled'
    this.waiting.clear()
    this.moving.clear()
    world.driver.cancelCrashes()
    this.story.add('fault', undefined, 'heal everything')
    for (const server of world.servers) world.run({ kind: 'repair', server })
    for (const server of world.servers) world.run({ kind: 'restart', server })
    this.healLinks()
  }

  /** Runs `action` as soon as the condition holds. */
  when(condition: () => boolean, action: () => void): void {
    if (condition()) action()
    else this.world.driver.schedule(POLL_MS, () => this.when(condition, action))
  }

  // --- the gateway's hooks

  route(client: Caller, server: ServerId): ServerId {
    if (!this.moving.has(client)) return server
    const learners = servingIn(this.world).filter((id) => id !== leaderOf(this.world))
    return learners.includes(server) ? server : (learners[0] ?? server)
  }

  onConnected({ client, server }: Connection): void {
    const ms = this.moving.get(client)
    this.moving.delete(client)
    if (ms !== undefined) this.world.driver.lag(server, ms)
  }

  onWrite(client: Caller, request: Request): Fate {
    const paths = (request.op === 'multi' ? request.operations : [request]).map((each) =>
      'path' in each ? each.path : null,
    )
    const fault = this.take(client, paths, ['loseResponse', 'loseRequest', 'delayRequest'])
    if (fault?.kind === 'loseResponse' || fault?.kind === 'loseRequest') return fault.kind
    if (fault === undefined) return 'deliver'
    // A write that reaches the leader after its session has reconnected is refused (SESS-4). To take effect late, it
    // must be proposed now and committed later.
    this.world.driver.stallDisks(fault.ms ?? DEFAULT_REQUEST_DELAY_MS)
    return 'abandon'
  }

  onWatchEvent(client: Caller, { path }: WatchNotification): number {
    const fault = this.take(client, [path], ['delayWatchEvent'])
    return fault?.kind === 'delayWatchEvent' ? (fault.ms ?? DEFAULT_MS) : 0
  }

  onResponse(client: Caller): void {
    this.latest = client
    for (const injection of this.waiting) {
      if (injection.after === 0) continue
      injection.after -= 1
      // The server must finish its step first.
      if (injection.after === 0) this.world.driver.schedule(0, () => this.start(injection, client))
    }
  }

  // --- faults

  private find(name: number | string): Caller {
    const { gateway } = this
    const found = typeof name === 'number' ? gateway.clients[name] : gateway.clientOf(BigInt.asIntN(64, BigInt(name)))
    const known = `The ensemble has ${pluralize(gateway.clients.length, 'client')}, numbered from 0`
    return found ?? refuse(`${typeof name === 'number' ? 'client' : 'session'} ${name} does not exist. ${known}`)
  }

  /** Starts and returns the oldest waiting fault of these kinds that matches a message. */
  private take(client: Caller, paths: readonly (string | null)[], kinds: readonly string[]): MessageFault | undefined {
    for (const injection of this.waiting) {
      const { fault, after, client: target = client } = injection
      if (!isMessageFault(fault) || !kinds.includes(fault.kind) || after > 0 || target !== client) continue
      if (fault.path !== undefined && !paths.some((path) => path?.startsWith(fault.path ?? ''))) continue
      this.begin(injection, client)
      injection.state = 'done'
      return fault
    }
    return undefined
  }

  private begin(injection: Injection, client: Caller | undefined, detail = ''): void {
    this.waiting.delete(injection)
    injection.state = 'active'
    this.startedCount += 1
    this.story.add('fault', client?.number, showFault(injection.fault) + detail)
  }

  /** Starts a fault whose `after` has elapsed, as soon as it has a target. A message fault keeps waiting. */
  private start(injection: Injection, latest: Caller | undefined): void {
    const { fault, client = latest } = injection
    injection.onDue?.()
    if (isMessageFault(fault)) return
    const hasTarget = (): boolean =>
      fault.kind === 'crashLeader'
        ? leaderOf(this.world) !== undefined
        : fault.kind !== 'expireSession' || client?.sessionId !== 0n
    const finish = (): void => {
      injection.state = 'done'
    }
    this.when(
      () => injection.state !== 'waiting' || hasTarget(),
      () => {
        if (injection.state === 'waiting') this.when(this.perform(injection, fault, client), finish)
      },
    )
  }

  /** Carries out a fault. Returns the condition under which its effect is complete. */
  private perform(
    injection: Injection,
    fault: Exclude<ImmediateFault, MessageFault>,
    client: Caller | undefined,
  ): () => boolean {
    const { world } = this
    if (isClientFault(fault)) {
      this.begin(injection, client)
      return client === undefined ? always : this.performOnClient(fault, client)
    }
    if (fault.kind === 'crashLeader') {
      const server = leaderOf(world) ?? 1
      this.begin(injection, undefined, `: server ${server}`)
      world.run({ kind: 'crash', server })
      world.driver.schedule(fault.ms ?? DEFAULT_MS, () => world.run({ kind: 'restart', server }))
      return () => leaderOf(world) !== undefined
    }
    this.begin(injection, undefined)
    if (fault.kind === 'heal') this.healLinks()
    else world.run(fault)
    return always
  }

  private performOnClient(fault: ClientFault, client: Caller): () => boolean {
    const { world, gateway, moving } = this
    if (fault.kind !== 'cutClient') gateway.disconnect(client)
    switch (fault.kind) {
      case 'dropClient':
        return always
      case 'cutClient':
        client.cutUntilMs = Math.max(client.cutUntilMs, world.nowMs() + (fault.ms ?? Infinity))
        if (fault.ms !== undefined) world.driver.schedule(fault.ms, () => gateway.flush(client))
        return always
      case 'moveToLaggingServer':
        moving.set(client, fault.ms ?? DEFAULT_MS)
        return () => !moving.has(client) || hasEnded(world, client.sessionId)
      case 'expireSession':
        client.isExpiring = true
        world.driver.schedule(EXPIRY_NOTICE_MS, () => this.expire(client))
        return () => !client.isExpiring
    }
  }

  /** Asks the leader to close the client's session, and repeats that until the session has ended. */
  private expire(client: Caller): void {
    const { world } = this
    client.isExpiring = !hasEnded(world, client.sessionId)
    if (!client.isExpiring) return
    const leader = leaderOf(world)
    if (leader !== undefined) closeSession(world, leader, client.sessionId)
    world.driver.schedule(5 * POLL_MS, () => this.expire(client))
  }

  private healLinks(): void {
    this.world.run({ kind: 'heal' })
    for (const client of this.gateway.clients) {
      client.cutUntilMs = 0
      this.gateway.flush(client)
    }
  }
}

const always = (): boolean => true

const refuse = (reason: string): never => {
  throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: `invalid fault: ${reason}` })
}

/** Returns whether the ensemble serves, and no serving server has the session. */
const hasEnded = (world: World, sessionId: SessionId): boolean => {
  const states = servingIn(world).flatMap((id) => world.stateOf(id) ?? [])
  return (
    sessionId !== 0n &&
    leaderOf(world) !== undefined &&
    !states.some(({ database }) => SortedMaps.has(database.sessions, sessionId))
  )
}

/** Takes over a session at the leader and closes it. With xid 0, the transaction is the same as for a timeout. */
const closeSession = ({ driver, stateOf }: World, leader: ServerId, sessionId: SessionId): void => {
  const state = stateOf(leader)
  const timeoutMs = state && SortedMaps.get(state.database.sessions, sessionId)
  if (timeoutMs === undefined) return
  const connection = driver.open(leader, { deliver: () => undefined, setPaused: () => undefined })
  const password = passwordOf(sessionId)
  const request = { protocolVersion: 0, lastZxidSeen: ZERO, timeoutMs, sessionId, password, readOnly: false }
  driver.receive(leader, { kind: 'ClientOpened', connection, address: '127.0.0.1' })
  driver.receive(leader, { kind: 'ClientConnect', connection, request })
  driver.receive(leader, requestOf(connection, 0, { op: 'closeSession' }))
}
