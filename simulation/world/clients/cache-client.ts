/**
 * A client that caches a few nodes, and restores its watches as one of three public libraries does (SESS-9).
 *
 * src/client tracks which events it has received, so no zxid in a response can mislead it. These libraries keep only the
 * zxid of their last response. A server that advances it too early makes them lose an event, and one that lowers it gives
 * them a false event. This client reports both, because it reads a node again after each event and each reconnect.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import type { ConnectResponse, Reply } from '../../../src/service/response.js'
import type { Command, Library } from '../command.js'
import type { ClientLink, FromServer } from './client-link.js'
import * as Links from './client-link.js'
import type { SessionHost } from './session.js'

interface Habits {
  /** The real limit of the Java and Go clients is 128 KiB. */
  readonly watchesPerRequest: number
  /** Whether the client also adopts the zxids 0 and −1, which the others treat as missing. */
  readonly adoptsAnyZxid: boolean
  /** Whether the reads that have waited for the connection go ahead of setWatches. */
  readonly readsFirst: boolean
}

/** Apache ZooKeeper's Java client, go-zookeeper and node-zookeeper-client. */
const HABITS: Readonly<Record<Library, Habits>> = {
  java: { watchesPerRequest: 1, adoptsAnyZxid: false, readsFirst: false },
  go: { watchesPerRequest: 1, adoptsAnyZxid: false, readsFirst: true },
  node: { watchesPerRequest: Infinity, adoptsAnyZxid: true, readsFirst: true },
}

const TIMEOUT_MS = 10_000
const NO_SESSION: Pick<ConnectRequest, 'sessionId' | 'password'> = { sessionId: 0n, password: new Uint8Array(16) }

type CacheCommand = Extract<Command, { readonly kind: 'cache' }>

/** A node whose watch has not fired. */
interface Entry {
  readonly mzxid: Zxid
  /** True if a read has overtaken the restoration of this watch, and the connection then broke (docs/guarantees.md). */
  readonly mayBeLost: boolean
}

interface Connection {
  readonly link: ClientLink
  readonly command: CacheCommand
  readonly inFlight: Request[]
  /** The mzxid that each node had before its event. It is forgotten with the connection, because another may lag. */
  readonly fired: Map<string, Zxid>
  replies: number
  hasRead: boolean
}

export class CacheClient {
  private readonly entries = new Map<string, Entry>()
  private connection: Connection | undefined
  private session = NO_SESSION
  private zxid = Zxids.ZERO
  private xid = 0

  constructor(
    private readonly host: SessionHost,
    private readonly library: Library,
  ) {}

  /** Closes the connection. If the command names a server, connects to it. */
  run(command: CacheCommand): void {
    this.disconnect()
    if (command.server !== undefined && this.host.isUp(command.server)) this.connect(command.server, command)
  }

  private connect(server: ServerId, command: CacheCommand): void {
    const id = this.host.open(server, {
      deliver: (message) =>
        Links.deliver(link, message, (received) => {
          if (this.connection === connection) this.receive(connection, received)
        }),
      setPaused: (isPaused) => Links.setPaused(link, isPaused),
    })
    const link = Links.makeClientLink(this.host, id, server)
    const connection: Connection = { link, command, inFlight: [], fired: new Map(), replies: 0, hasRead: false }
    this.connection = connection
    Links.open(link, {
      protocolVersion: 0,
      lastZxidSeen: this.zxid,
      timeoutMs: TIMEOUT_MS,
      readOnly: false,
      ...this.session,
    })
  }

  private disconnect(): void {
    if (this.connection === undefined) return
    const { link, inFlight, hasRead } = this.connection
    this.connection = undefined
    Links.close(link)
    for (const path of hasRead ? inFlight.flatMap((each) => ('dataWatches' in each ? each.dataWatches : [])) : []) {
      const entry = this.entries.get(path)
      if (entry !== undefined) this.entries.set(path, { ...entry, mayBeLost: true })
    }
  }

  private receive(connection: Connection, message: FromServer): void {
    if (message === 'closed') this.disconnect()
    else if (message.kind === 'ConnectResponse') this.onSession(connection, message)
    else if (message.kind === 'Reply') this.onReply(connection, message)
    else this.onEvent(connection, message.path)
  }

  /** Restores the watches, and reads every node. An expired session has no watches, and the next command starts anew. */
  private onSession(connection: Connection, { sessionId, password, timeoutMs }: ConnectResponse): void {
    this.session = { sessionId, password }
    if (timeoutMs === 0) return this.entries.clear()
    const { watchesPerRequest, readsFirst } = HABITS[this.library]
    const watched = [...this.entries.keys()]
    const { paths = [] } = connection.command
    if (readsFirst) for (const path of paths) if (!this.entries.has(path)) this.read(connection, path)
    while (watched.length > 0) {
      const lists = { dataWatches: watched.splice(0, watchesPerRequest), existWatches: [], childWatches: [] }
      this.send(connection, { op: 'setWatches', relativeZxid: this.zxid, ...lists })
    }
    for (const path of new Set([...this.entries.keys(), ...paths])) this.read(connection, path)
  }

  private onEvent(connection: Connection, path: string): void {
    const entry = this.entries.get(path)
    if (entry !== undefined) connection.fired.set(path, entry.mzxid)
    this.entries.delete(path)
    this.read(connection, path)
  }

  private onReply(connection: Connection, reply: Reply): void {
    if (HABITS[this.library].adoptsAnyZxid || Zxids.isAfter(reply.zxid, Zxids.ZERO)) this.zxid = reply.zxid
    const request = connection.inFlight.shift()
    if (request?.op === 'getData') this.onRead(connection, request.path, reply)
    connection.replies += 1
    if (connection.replies === connection.command.cutAfter) this.disconnect()
  }

  /** Compares a node with the cache. It must have changed if and only if its event has arrived. */
  private onRead(connection: Connection, path: string, { body, error }: Reply): void {
    const mzxid = body?.op === 'getData' ? body.stat.mzxid : undefined
    const [entry, before] = [this.entries.get(path), connection.fired.get(path)]
    const hasChangedSince = (old: Zxid): boolean =>
      mzxid === undefined ? error === errorCode.NONODE : !Zxids.equals(mzxid, old)
    if (entry?.mayBeLost === false && hasChangedSince(entry.mzxid))
      this.report(`never gets the event for ${path}, which has changed since ${Zxids.show(entry.mzxid)}`)
    if (before !== undefined && mzxid !== undefined && !hasChangedSince(before))
      this.report(`gets a false event for ${path}, which is unchanged since ${Zxids.show(before)}`)
    connection.hasRead = true
    connection.fired.delete(path)
    if (mzxid === undefined) this.entries.delete(path)
    else this.entries.set(path, { mzxid, mayBeLost: false })
  }

  private report(what: string): void {
    this.host.report('SESS-6', `the cache of a ${this.library} client ${what}`)
  }

  private read(connection: Connection, path: string): void {
    this.send(connection, { op: 'getData', path, watch: true })
  }

  private send({ link, inFlight }: Connection, request: Request): void {
    inFlight.push(request)
    Links.request(link, (this.xid += 1), request)
  }
}
