/** Client traffic statistics: packets, bytes and request latency, for the server and for each connection. */
import { UNTRUSTED, type Zxid } from '../core/zxid.js'
import { errorCode } from '../service/error.js'
import type { ClientMessage } from '../service/response.js'
import { type Distribution, Histogram, type Measurements, Meter, MILLISECONDS, Peak } from './meter.js'
import type { ReasonCode, Subject } from '../server/reason.js'

interface EndingCount {
  readonly subject: Subject
  readonly reason: ReasonCode
  readonly count: number
}

class Counters {
  /** Frames received from clients, including session requests and four-letter words. */
  packetsReceived = 0
  packetsSent = 0
  /** Includes each frame's length prefix. */
  bytesReceived = 0
  /** `replyBytes` and `eventBytes` exclude the length prefix. */
  replyBytes = 0
  eventBytes = 0
  /** Requests for a new or existing session. `sessionResumptions` counts only the second kind. */
  sessionRequests = 0
  sessionResumptions = 0
  /** The sessions, connections, leases and roles that have ended. */
  endings = new Map<`${Subject}_${ReasonCode}`, EndingCount>()
  authenticationFailures = 0
  /** `snapshot` commands that the rate limit rejected. */
  throttledSnapshots = 0
}

/** The statistics of all clients together. `srst` resets them. */
export interface Statistics extends Readonly<Counters> {
  readonly replySizes: Measurements
  readonly latency: Measurements
  readonly readLatency: Measurements
  readonly writeLatency: Measurements
  /** Latency in milliseconds since startup, keyed by the operation names that `cons` prints. */
  readonly operations: ReadonlyMap<string, Distribution>
  /** The server's start time on the monotonic clock. */
  readonly startedAtMs: number
}

export class StatisticsRecorder extends Counters implements Statistics {
  readonly replySizes = new Meter(0)
  readonly latency = new Meter(0)
  readonly readLatency = new Meter()
  readonly writeLatency = new Meter()
  readonly operations = new Map<string, Histogram>()
  /** For the status page: the requests since startup and their latency, without pings and four-letter words. */
  requests = 0
  readonly requestLatency = new Meter()
  readonly slowestRequest = new Peak()

  constructor(readonly startedAtMs: number) {
    super()
  }

  recordEnding(subject: Subject, reason: ReasonCode): void {
    const key = `${subject}_${reason}` as const
    this.endings.set(key, { subject, reason, count: (this.endings.get(key)?.count ?? 0) + 1 })
  }

  /** Records the size of an encoded message, excluding the length prefix. */
  recordSize(kind: ClientMessage['kind'], bytes: number): void {
    if (kind === 'WatchNotification') this.eventBytes += bytes
    if (kind !== 'Reply') return
    this.replyBytes += bytes
    this.replySizes.add(bytes)
  }

  /** Records one request's latency: overall, as a read or a write, and in the histogram of its operation. */
  recordLatency(latencyMs: number, { isWrite, name }: Operation): void {
    this.latency.add(latencyMs)
    this.slowestRequest.add(latencyMs)
    if (name !== 'PING') this.requestLatency.add(latencyMs)
    if (isWrite) this.writeLatency.add(latencyMs)
    else this.readLatency.add(latencyMs)
    this.operations.getOrInsertComputed(name, makeLatencyHistogram).add(latencyMs)
  }

  reset(): void {
    Object.assign(this, new Counters())
    for (const meter of [this.replySizes, this.latency, this.readLatency, this.writeLatency]) meter.reset()
  }
}

/**
 * The statistics of one connection, which `stat` and `cons` report and `crst` resets. They count toward the totals.
 * Only one request is timed at a time, so the latency of pipelined requests is sampled.
 */
export class ConnectionStatistics {
  received = 0
  sent = 0
  /** The last timed response. */
  last: { readonly operation: string; readonly xid: number; readonly zxid: Zxid; readonly atMs: number } | undefined
  readonly latency = new Meter(0)
  private timed: { readonly xid: number; readonly operation: Operation; readonly sinceMs: number } | undefined

  constructor(
    private readonly totals: StatisticsRecorder,
    private readonly nowMs: () => number,
  ) {}

  /** Counts a frame. `bytes` includes the length prefix. */
  recordReceived(bytes: number): void {
    this.received += 1
    this.totals.packetsReceived += 1
    this.totals.bytesReceived += bytes
  }

  /** Counts a request to create or resume a session. Only a creation is timed, under xid 0. */
  recordSessionRequest(isNew: boolean): void {
    this.totals.sessionRequests += 1
    this.totals.requests += 1
    if (isNew) this.startTiming(0, CREATE_SESSION)
    else this.totals.sessionResumptions += 1
  }

  /** Counts a request within a session, and may time it. */
  recordRequest(xid: number, opcode: number): void {
    if (opcode !== PING) this.totals.requests += 1
    this.startTiming(xid, opcode)
  }

  /** Times a request, unless another one is being timed. Authentication and unknown requests are not timed. */
  private startTiming(xid: number, opcode: number): void {
    if (this.timed !== undefined) return
    const operation = OPERATIONS.get(opcode)
    if (operation !== undefined) this.timed = { xid, operation, sinceMs: this.nowMs() }
  }

  /** Counts an outgoing message. A response also ends the timing of its request. */
  recordSent(message: ClientMessage): void {
    const { totals } = this
    this.sent += 1
    totals.packetsSent += 1
    if (message.kind === 'ConnectResponse') this.stopTiming(0, UNTRUSTED)
    if (message.kind !== 'Reply') return
    if (message.error === errorCode.AUTHFAILED) totals.authenticationFailures += 1
    this.stopTiming(message.xid, message.zxid)
  }

  reset(): void {
    this.received = this.sent = 0
    this.last = undefined
    this.latency.reset()
  }

  /** Records the latency if `xid` identifies the request that is being timed. `zxid` comes from the response. */
  private stopTiming(xid: number, zxid: Zxid): void {
    if (this.timed?.xid !== xid) return
    const { operation, sinceMs } = this.timed
    const atMs = this.nowMs()
    this.timed = undefined
    this.latency.add(atMs - sinceMs)
    this.totals.recordLatency(atMs - sinceMs, operation)
    // Pings use a reserved negative xid, so keep the previous xid.
    this.last = { operation: operation.name, xid: xid < 0 ? (this.last?.xid ?? -1) : xid, zxid, atMs }
  }
}

interface Operation {
  /** The name that `cons` prints. */
  readonly name: string
  readonly isWrite: boolean
}

/** The opcode of createSession. Only servers send it, on behalf of their clients. */
const CREATE_SESSION = -10
const PING = 11

const operationsOf = (isWrite: boolean, opcodesByName: Readonly<Record<string, readonly number[]>>) =>
  Object.entries(opcodesByName).flatMap(([name, opcodes]) => opcodes.map((code) => [code, { name, isWrite }] as const))

/** The operations by opcode, including those that this server does not implement. */
const OPERATIONS: ReadonlyMap<number, Operation> = new Map([
  ...operationsOf(false, {
    PING: [PING],
    MLTR: [22],
    SYNC: [9],
    EXIS: [3],
    GETD: [4],
    GETA: [6],
    GETC: [8, 12],
    GETACN: [104],
    GETE: [103],
    SETW: [101],
    STW2: [105],
    ADDW: [106],
    CHKW: [17],
    REMW: [18],
    HOMI: [107],
  }),
  ...operationsOf(true, {
    SESS: [CREATE_SESSION],
    CLOS: [-11],
    MULT: [14],
    CREA: [1, 15, 19, 21],
    DELE: [2, 20],
    SETD: [5],
    SETA: [7],
    RECO: [16],
    CHEC: [13],
  }),
])

const makeLatencyHistogram = (): Histogram => new Histogram(MILLISECONDS)
