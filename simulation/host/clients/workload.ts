/** Writes and reads as an application does, and checks that no acknowledged write is lost. */
import { basename, dirname } from 'node:path'
import type { ClientOperation } from '../../../src/client/protocol.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { MultiOperation } from '../../../src/service/request.js'
import type { Network } from '../../../src/host/host.js'
import type { Call, History } from '../../../model/consistency/history/history.js'
import { historyOf, ClientLog } from '../../world/clients/client-log.js'
import { pick } from '../../world/random.js'
import { askConfiguration, Client, create, RECONNECT_DELAY_MS } from './clients.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isListed } from '../ensemble/installation.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import { reportUnless } from '../ensemble/run-log.js'
import type { Server } from '../ensemble/server.js'

/** Each write creates a child of this node, and no request deletes one. */
const PARENT = '/data'
/** Some of those writes also overwrite this node, in one multi. */
const SHARED = '/shared'

const SESSION_TIMEOUT_MS = 10_000
/** The time after which a writer gives up, counted from its last request. */
const WRITE_LIMIT_MS = 5000

const PIPELINED_READS = 8
const MAX_KEPT_BYTES = 10_000

const showWrite = ([name, zxid]: readonly [string, Zxid]): string => `${PARENT}/${name} at ${Zxids.show(zxid)}`

export class Workload {
  /** The children of `PARENT` whose creation was acknowledged, with the zxids of the replies. */
  readonly acknowledged = new Map<string, Zxid>()
  /** The number of writes and syncs in progress, counted by command. */
  writers = 0
  /** The children of `PARENT` that a read has returned although their creation was not acknowledged. */
  private readonly seen = new Map<string, 'listed' | 'located'>()
  private readonly logs: { readonly log: ClientLog }[] = []
  private clock = 0
  private names = 0

  constructor(
    private readonly ensemble: Ensemble,
    private readonly network: Network,
  ) {}

  /** Creates the parents of the other nodes. Returns false if the ensemble does not respond in time. */
  prepare(limitMs: number): Promise<boolean> {
    return this.retry(this.ensemble.members(), limitMs, async (client) => {
      const replies = await Promise.all([PARENT, SHARED].map((path) => client.request(create(path))))
      return !replies.includes(undefined)
    })
  }

  /** Creates `count` nodes, mixed with other requests, and partly pipelined. Each session starts at another member. */
  async write(count: number, bytes: number, sessions: number): Promise<void> {
    const { loop, log } = this.ensemble
    const members = this.ensemble.members()
    const first = loop.random.below(members.length)
    const names = this.newNames(count)
    const unsent = [...names]
    this.writers += 1
    await Promise.all(
      members.slice(0, sessions).map((_, nth) => {
        const index = (first + nth) % members.length
        return this.send(this.connect([...members.slice(index), ...members.slice(0, index)]), unsent, bytes)
      }),
    )
    this.writers -= 1
    const done = [...this.acknowledged].filter(([name]) => names.includes(name)).map(showWrite)
    const range = done.length > 1 ? `from ${done[0]} to ${done.at(-1)}` : done.join()
    log.note('helpful', `${done.length} of ${count} writes are acknowledged${range && ': '}${range}`)
  }

  /** Opens a session on one server, and injects a fault. The writes then continue in the background. */
  async writeAfter(server: Server, count: number, injectFault: () => void): Promise<void> {
    const client = this.connect([server])
    await this.ensemble.loop.waitFor(() => client.state !== 'connecting', WRITE_LIMIT_MS)
    injectFault()
    this.writers += 1
    void this.send(client, this.newNames(count), 1).then(() => (this.writers -= 1))
  }

  /** Sends syncs to one server without waiting for their responses. A read of the latest write follows each. */
  async sync(server: Server, count: number): Promise<void> {
    const { loop } = this.ensemble
    const client = this.connect([server])
    this.writers += 1
    await loop.waitFor(() => client.state !== 'connecting', WRITE_LIMIT_MS)
    for (let sent = 0; sent < count && client.state === 'connected'; sent += 1) {
      void client.request({ op: 'sync', path: '/' })
      void client.request({ op: 'exists', path: `${PARENT}/n${this.names}`, watch: false })
      await loop.sleep(pick(loop.random, [1, 5, 50, 200]))
    }
    client.close()
    this.writers -= 1
  }

  /**
   * Opens a session on the leader, and deposes it. In the background, the client then interrupts a write at a server of
   * the next epoch, resumes its session at the deposed leader, and looks for that write (SESS-8).
   */
  async returnToDeposed(leader: Server, follower: Server, depose: () => void): Promise<void> {
    const { loop } = this.ensemble
    const client = this.connect([leader, follower], 0)
    await loop.waitFor(() => client.state !== 'connecting', WRITE_LIMIT_MS)
    const service = follower.state?.service
    depose()
    const reconnect = (): Promise<void> =>
      new Promise((resolve) => {
        client.onChange = () => (client.state === 'connecting' ? undefined : resolve())
        client.dropConnection()
      })
    const interrupt = async ([name = '']: readonly string[]): Promise<void> => {
      if (!(await loop.waitFor(() => follower.isServing && follower.state?.service !== service, WRITE_LIMIT_MS))) return
      await reconnect()
      void client.request(create(`${PARENT}/${name}`)).then((reply) => {
        if (reply?.error === errorCode.OK) this.acknowledge(name, reply.zxid)
      })
      await loop.sleep(1)
      await reconnect()
      await client.request({ op: 'exists', path: `${PARENT}/${name}`, watch: false })
    }
    this.writers += 1
    void Promise.race([interrupt(this.newNames(1)), loop.sleep(WRITE_LIMIT_MS)]).then(() => {
      client.close()
      this.writers -= 1
    })
  }

  private newNames(count: number): string[] {
    return Array.from({ length: count }, () => `n${(this.names += 1)}`)
  }

  /** Takes names from a shared list and creates them, until the list is empty or the connection ends. */
  private async send(client: Client, unsent: string[], bytes: number): Promise<void> {
    const { loop } = this.ensemble
    let pending = 0
    await loop.waitFor(() => client.state !== 'connecting' || unsent.length === 0, WRITE_LIMIT_MS)
    while (client.state === 'connected') {
      const name = unsent.shift()
      if (name === undefined) break
      pending += 1
      void client.request(this.creation(name, bytes)).then((reply) => {
        pending -= 1
        if (reply?.error === errorCode.OK) this.acknowledge(name, reply.zxid)
      })
      if (loop.random.below(5) === 0) for (const each of this.otherRequests(name)) void client.request(each)
      if (loop.random.below(3) === 0) await loop.sleep(pick(loop.random, [1, 1, 3, 20]))
    }
    await loop.waitFor(() => pending === 0, WRITE_LIMIT_MS)
    client.close()
  }

  /**
   * Records a write, and checks that it would survive a power cut of all servers. A real power cut rarely strikes
   * between a reply and a late fsync. Logs and snapshots contain the path, but a damaged server may have lost it.
   */
  private acknowledge(name: string, zxid: Zxid): void {
    const { ensemble } = this
    this.acknowledged.set(name, zxid)
    const path = `${PARENT}/${name}`
    // The length precedes a stored path, and tells /data/n1 from /data/n10.
    const stored = String.fromCharCode(path.length) + path
    const isMajority = (servers: readonly Server[]): boolean =>
      ensemble
        .memberships()
        .some(({ voters }) => 2 * servers.filter(({ id }) => voters.includes(id)).length > voters.length)
    const copies = ensemble.servers.filter(({ machine, newerDisk }) =>
      [machine.disk, newerDisk].some((disk) => disk?.hasDurably(stored)),
    )
    if (isMajority(copies)) return
    const isExcused = isMajority(ensemble.servers.filter((each) => each.isDamaged || copies.includes(each)))
    const what = `${showWrite([name, zxid])} is acknowledged before a majority has synced it`
    reportUnless(ensemble.log, isExcused ? 'lostCopy' : undefined, 'Q2', what)
  }

  /**
   * Reads from one server, and reports a lost write or wrong members. Returns false if it does not serve in time.
   * The read needs no sync, because the creation of its session is a write that the server has applied.
   */
  read(server: Server, limitMs: number): Promise<boolean> {
    // A running `zab member` appends to this list during the read.
    const { membership, requested } = this.ensemble
    return this.retry([server], limitMs, async (client, expected) => {
      void client.request({ op: 'getData', path: SHARED, watch: false })
      void client.request({ op: 'getData', path: `${PARENT}/${expected.at(-1) ?? 'none'}`, watch: false })
      const children = await client.request({ op: 'getChildren', path: PARENT, watch: false })
      if (children === undefined) return false
      const found = new Set(children.body?.op === 'getChildren' ? children.body.children : [])
      const lost = expected.filter((name) => !found.has(name))
      if (lost.length > 0) this.reportLoss(server, lost, expected.length)
      const [used] = await Promise.all([askConfiguration(this.network, server), this.locate(client, found)])
      if (used !== undefined && ![membership, ...requested].some((each) => isListed(each, used))) {
        const ids = used.members.map(({ id, role }) => (role === 'observer' ? `${id} (observer)` : id))
        this.ensemble.log.report('WRONG-MEMBERS', `server ${server.id} serves with the members ${ids.join(', ')}`)
      }
      return used !== undefined
    })
  }

  /** Reads from these servers, and reports one that does not serve in time. Returns whether all of them serve. */
  async expectService(servers: readonly Server[]): Promise<boolean> {
    const limitMs = recoveryLimitMs(this.ensemble)
    const results = await Promise.all(servers.map((each) => this.read(each, limitMs)))
    for (const { id } of servers.filter((_, index) => !results[index]))
      this.ensemble.log.report(
        'NO-RECOVERY',
        `a healthy quorum runs, but server ${id} did not serve for ${limitMs / 1000} s`,
      )
    return !results.includes(false)
  }

  /**
   * Returns the requests and replies of all sessions. Call it after a final read. It omits each unanswered creation
   * that no read has returned, because that creation did not take effect.
   */
  history(): History {
    const { commits: _, calls, ...history } = historyOf(this.logs, [])
    const isUnseen = (operation: Call['operation'] | MultiOperation): boolean =>
      operation.op === 'multi'
        ? operation.operations.some(isUnseen)
        : operation.op === 'create' && dirname(operation.path) === PARENT && !this.seen.has(basename(operation.path))
    return {
      ...history,
      calls: calls.filter(({ operation, outcome }) => outcome.kind === 'ok' || !isUnseen(operation)),
    }
  }

  /** Reads the stat of each unacknowledged node once. It shows the zxid, which keeps the checker's search short. */
  private async locate(client: Client, names: ReadonlySet<string>): Promise<void> {
    const locateOne = async (name: string): Promise<void> => {
      if (this.acknowledged.has(name) || this.seen.get(name) === 'located') return
      this.seen.set(name, 'listed')
      if (await client.request({ op: 'exists', path: `${PARENT}/${name}`, watch: false }))
        this.seen.set(name, 'located')
    }
    await Promise.all([...names].map(locateOne))
  }

  private reportLoss({ id }: Server, lost: readonly string[], total: number): void {
    const [first = ''] = lost
    const write = showWrite([first, this.acknowledged.get(first) ?? Zxids.ZERO])
    const what = `server ${id} serves without ${lost.length} of ${total} acknowledged writes`
    this.ensemble.log.report('LOST-WRITE', `${what}, starting with ${write}`)
  }

  /** Calls `attempt` with new sessions, and the writes that precede them, until it succeeds or the time is over. */
  private async retry(
    servers: readonly Server[],
    limitMs: number,
    attempt: (client: Client, acknowledged: readonly string[]) => Promise<boolean>,
  ): Promise<boolean> {
    const { loop } = this.ensemble
    const endMs = loop.nowMs + limitMs
    let isDone = false
    while (!isDone && loop.nowMs < endMs) {
      const acknowledged = [...this.acknowledged.keys()]
      const client = this.connect(servers)
      const cancel = loop.schedule(loop.main, endMs - loop.nowMs, () => client.abandon())
      isDone = await attempt(client, acknowledged)
      cancel()
      client.close()
    }
    return isDone
  }

  private connect(servers: readonly Server[], reconnectDelayMs = RECONNECT_DELAY_MS): Client {
    const log = new ClientLog(() => (this.clock += 1))
    this.logs.push({ log })
    return new Client(this.network, { servers, sessionTimeoutMs: SESSION_TIMEOUT_MS, reconnectDelayMs, log })
  }

  /** Returns a request that creates a node. One in six is a multi that also overwrites `SHARED`. */
  private creation(name: string, bytes: number): ClientOperation {
    const nonZeroByte = 1 + (this.names % 255)
    const node = create(`${PARENT}/${name}`, new Uint8Array(bytes).fill(nonZeroByte))
    // A large value only has to fill the links. In the tree, a burst of them would exceed the smallest heap.
    if (bytes > MAX_KEPT_BYTES) return { op: 'multi', operations: [node, this.overwrite(node.path)] }
    return this.ensemble.loop.random.below(6) > 0 ? node : { op: 'multi', operations: [node, this.overwrite(SHARED)] }
  }

  private overwrite(path: string) {
    return { op: 'setData', path, data: new TextEncoder().encode(String(this.clock)), version: -1 } as const
  }

  /** Returns requests that follow a creation. Unanswered writes to a common node would make the search too long. */
  private otherRequests(name: string): readonly ClientOperation[] {
    const path = `${PARENT}/${name}`
    return pick<readonly ClientOperation[]>(this.ensemble.loop.random, [
      [this.overwrite(path)],
      [create(`${path}/child`), { op: 'delete', path: `${path}/child`, version: -1 }],
      [{ op: 'getData', path: SHARED, watch: false }],
      [{ op: 'sync', path: '/' }],
      // These reads wait for the creation, so the server has their large and small replies at once.
      Array.from({ length: PIPELINED_READS }, (_, nth) => ({
        op: nth % 3 === 2 ? 'exists' : 'getData',
        path,
        watch: false,
      })),
    ])
  }
}
