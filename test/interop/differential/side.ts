/** Drives one of the two servers. Executes each step and collects the frames from every connection. */
import { zxid as zxidOf } from '../../../src/core/zxid.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import type { Request } from '../../../src/service/request.js'
import { passwordOf } from '../../../src/service/session.js'
import { buffer, int, Reader } from '../../../src/wire/jute.js'
import { decodeRequestBody, opcodeOf } from '../../../src/wire/client.js'
import { bytesOf, connectRequest } from '../../support/raw.js'
import { ConfigurationNames } from './configuration-names.js'
import { Link } from './link.js'
import type { Tamper } from './link.js'
import { logIn, showToken } from './login.js'
import { showConnectResponse, showData, showReply } from './reply.js'
import type { Normalizer } from './reply.js'
import { CONNECT, hexOf, OWN, ROOT } from './step.js'
import type { Claim, Connect, DifferentialStep } from './step.js'
import type { Witness } from './witness.js'

/** A received frame or a disconnect, as normalized text and raw bytes. */
export interface Observation {
  readonly text: string
  readonly hex: string
}

const UNKNOWN_SESSION = 0x0123456789n

export interface SideOptions {
  readonly tamper?: Tamper
  readonly witness?: Witness
  /** The server's addresses in the ensemble configuration. */
  readonly own?: string
}

export class Side {
  private links = new Map<number, Link>()
  private sessions: bigint[] = []
  private root = ROOT
  /** The latest zxid seen in a response. `base` is the zxid counter at the start of the program. */
  private last: Zxid = zxidOf(0, 0)
  private base = 0
  private readonly skipped: number[] = []
  private readonly times = new Map<number, bigint>()
  private readonly configuration: ConfigurationNames
  /** The `rspauth` values expected from the server for the SASL logins so far. */
  private readonly proofs = new Set<string>()

  constructor(
    private readonly port: number,
    private readonly options: SideOptions = {},
  ) {
    this.configuration = new ConfigurationNames(options.own ?? OWN)
  }

  /** Starts a program under a new root. Drops all connections and resets the zxid base. */
  async begin(root: string): Promise<void> {
    this.end()
    this.root = root
    this.sessions = []
    const request: Request = { op: 'create', path: root, data: null, acl: OPEN, flags: 0 }
    await this.perform({ kind: 'requests', on: 0, requests: [request] })
    this.end()
    this.sessions = []
    this.base = this.last.counter
  }

  /** Ignores the latest zxid in later comparisons, because only this server consumed it. */
  skipZxid(): void {
    this.skipped.push(this.last.counter)
  }

  end(): void {
    for (const link of this.links.values()) link.close()
    this.links = new Map()
  }

  /** Executes a step and returns its observations, ordered by connection and then by arrival. */
  async perform(step: DifferentialStep): Promise<readonly Observation[]> {
    await this.act(step)
    await this.settle()
    return this.collect()
  }

  private async act(step: DifferentialStep): Promise<void> {
    if (step.kind === 'connect') return this.connect(step)
    if (step.kind === 'drop') {
      this.links.get(step.on)?.close()
      this.links.delete(step.on)
      return
    }
    const link = await (step.kind === 'bytes' && step.first ? this.open(step.on) : this.linkOf(step.on))
    if (link !== undefined) await this.send(link, step)
  }

  /** Sends the requests of a step and waits for their responses. */
  private async send(
    link: Link,
    step: Exclude<DifferentialStep, { readonly kind: 'connect' | 'drop' }>,
  ): Promise<void> {
    switch (step.kind) {
      case 'requests':
        return link.call(step.requests)
      case 'setWatches': {
        const [dataWatches, existWatches, childWatches] = step.paths
        const relativeZxid = this.zxidAt(-step.back)
        return link.call([{ op: 'setWatches', relativeZxid, dataWatches, existWatches, childWatches }])
      }
      case 'reconfigure':
        return link.call([this.configuration.request(step)])
      case 'login': {
        const proof = await logIn(link, step)
        if (proof !== undefined) this.proofs.add(proof)
        return
      }
      case 'frame': {
        const body = Buffer.from(step.body, 'hex')
        link.requests.set(++link.xid, decodeRequestBody(step.opcode, new Reader(body)))
        return link.callRaw(buffer.encode(Buffer.concat([int.encode(link.xid), int.encode(step.opcode), body])))
      }
      case 'bytes':
        return link.callRaw(Buffer.from(step.hex, 'hex'))
    }
  }

  /** Returns the connection, reconnecting first if it is closed. */
  private async linkOf(on: number): Promise<Link | undefined> {
    if (this.links.get(on)?.isClosed !== false) await this.connect({ ...CONNECT, on })
    return this.links.get(on)
  }

  private async open(on: number): Promise<Link> {
    this.links.get(on)?.close()
    const link = await Link.open(this.port)
    link.tamper = this.options.tamper
    this.links.set(on, link)
    return link
  }

  private async connect({ on, claim, timeoutMs, readOnly, ahead }: Connect): Promise<void> {
    const link = await this.open(on)
    const sessionId = this.claimed(claim)
    const lastZxidSeen = ahead === undefined ? zxidOf(0, 0) : this.zxidAt(ahead)
    const password = claim === 'wrong password' ? new Uint8Array(16) : passwordOf(sessionId)
    link.mayRestore = sessionId !== 0n || ahead !== undefined
    const bytes = bytesOf([connectRequest({ lastZxidSeen, timeoutMs, sessionId, password, readOnly })])
    await link.callRaw(claim === 'null password' ? withoutPassword(bytes) : bytes)
    const response = link.frames[0]
    if (response === undefined) return
    const reader = new Reader(response)
    reader.int()
    // The server disconnects a rejected client. Wait for the disconnect so that it is compared too.
    if (reader.int() === 0) return link.end()
    const id = reader.long()
    if (!this.sessions.includes(id)) this.sessions.push(id)
    this.options.witness?.onConnect(on, id, claim === 'new')
    link.isOpen = true
  }

  private claimed(claim: Claim): bigint {
    if (claim === 'new') return 0n
    return claim === 'unknown' ? UNKNOWN_SESSION : (this.sessions.at(-1) ?? UNKNOWN_SESSION)
  }

  /** Returns the zxid at a distance from the latest one. No skipped zxid may lie between them. */
  private zxidAt(distance: number): Zxid {
    return zxidOf(this.last.epoch, this.last.counter + distance)
  }

  /** Pings every connection. The ping response arrives after all effects of the step. */
  private async settle(): Promise<void> {
    await Promise.all(
      [...this.links.values()].map(async (link) => {
        if (!link.isOpen || link.isClosed) return
        // A ping would race with the close.
        if (link.frames.some((frame) => announcesClose(link, frame))) return link.end()
        link.send([{ op: 'ping' }])
        await link.until(() => link.pongs >= link.pings)
      }),
    )
  }

  private collect(): readonly Observation[] {
    return [...this.links.entries()]
      .toSorted(([one], [other]) => one - other)
      .flatMap(([on, link]) => {
        const observations = link.frames.map((frame, index) => this.show(on, link, frame, index))
        link.frames = []
        if (link.isOpen && !link.isClosed) return observations
        this.links.delete(on)
        const end = link.isClosed ? 'closed' : 'left waiting'
        link.close()
        return [...observations, { text: `connection ${on}: ${end}`, hex: '' }]
      })
  }

  private show(on: number, link: Link, frame: Uint8Array, index: number): Observation {
    const isFirst = !link.hasResponded && index === 0
    link.hasResponded = true
    if (isFirst) return { text: `connection ${on}: ${showConnectResponse(frame, this.names)}`, hex: hexOf(frame) }
    this.note(frame)
    const request = link.requests.get(new Reader(frame).int())
    if (request !== undefined) this.options.witness?.onResponse(on, request, frame)
    const shown = showReply(frame, request && opcodeOf(request), this.names)
    const text = request !== undefined && repeatsZxid(link, request) ? shown.replace(/zxid=\S+/, 'zxid=any') : shown
    return { text: `connection ${on}: ${text}`, hex: hexOf(frame) }
  }

  /** Returns the number of zxids up to `counter` that both servers used. */
  private ordinal(counter: number): number {
    return counter - this.skipped.filter((skipped) => skipped <= counter).length
  }

  private note(frame: Uint8Array): void {
    const reader = new Reader(frame, 4)
    const seen = reader.zxid()
    if (seen.epoch !== -1 && seen.counter > 0 && seen.counter >= this.last.counter) this.last = seen
  }

  private readonly names: Normalizer = {
    zxid: ({ epoch, counter }) => {
      if (epoch === -1) return '-1'
      const distance = this.ordinal(counter) - this.ordinal(this.base)
      return counter === 0 ? '0' : distance > 0 ? `+${distance}` : String(distance)
    },
    session: (id) => {
      const index = this.sessions.indexOf(id)
      return id === 0n ? 'none' : index < 0 ? 'other' : `#${index}`
    },
    time: ({ counter }, timeMs) => {
      if (timeMs === 0n) return '0'
      // The initial configuration node may be stamped with the server's local clock.
      if (counter === 0) return 'local'
      const known = this.times.get(counter)
      if (known === undefined) this.times.set(counter, timeMs)
      return known === undefined || known === timeMs ? 'its' : 'ANOTHER'
    },
    password: (id, password) => {
      if (password === null) return 'null'
      const expected = id === 0n ? new Uint8Array(16) : passwordOf(id)
      return hexOf(password) === hexOf(expected) ? 'right' : 'WRONG'
    },
    data: (data) => this.configuration.show(data, this.names.zxid) ?? showData(data),
    token: (token) => showToken(token, this.proofs),
    path: (path) => (path === null ? 'null' : JSON.stringify(path.replace(this.root.slice(1), ROOT.slice(1)))),
  }
}

/**
 * Notes the next response. Returns whether zab repeats the client's zxid in it, where Apache ZooKeeper sends its own
 * (SESS-9).
 */
const repeatsZxid = (link: Link, { op }: Request): boolean => {
  if (op === 'setWatches' || op === 'setWatches2') link.mayRestore = true
  else if (!['ping', 'auth', 'sasl', 'unimplemented'].includes(op)) link.mayRestore = false
  return link.mayRestore
}

/**
 * Returns whether the server disconnects after this response. That is the case after an unknown opcode (zxid −1),
 * AUTHFAILED or closeSession.
 */
const announcesClose = (link: Link, frame: Uint8Array): boolean => {
  const reader = new Reader(frame)
  const xid = reader.int()
  const { epoch } = reader.zxid()
  const error = reader.int()
  const op = link.requests.get(xid)?.op
  const isUnknown = op === 'unimplemented' || (error === -6 && epoch === -1)
  return xid !== -1 && (isUnknown || error === -115 || op === 'closeSession')
}

/** Replaces the password in an encoded ConnectRequest with null. */
const withoutPassword = (bytes: Uint8Array): Uint8Array => {
  const cut = Buffer.concat([bytes.subarray(0, 28), Buffer.from('ffffffff', 'hex'), bytes.subarray(48)])
  cut.writeInt32BE(cut.length - 4, 0)
  return cut
}
