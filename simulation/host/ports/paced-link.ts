/**
 * Joins the pacers of a leader and a learner by a slow link with an unlimited buffer, and checks SESS-7.8 at each step.
 * A simulated socket buffers too little for a wrong window to delay a heartbeat, and only a long burst lets a window grow.
 */
import { limitsFor } from '../../../src/configuration/limits.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { paceOf, Pacer } from '../../../src/transport/pacer.js'
import type { Writer } from '../../../src/wire/jute.js'
import { encodePacket } from '../../../src/wire/quorum.js'
import { isSameValue } from '../../world/equality.js'
import { pick, shuffle } from '../../world/random.js'
import { bytesOf } from '../clients/frames.js'
import type { Recorder } from '../ensemble/run-log.js'
import type { EventLoop } from '../system/event-loop.js'

const LIMITS = { ...limitsFor(2 ** 30), unpacedBytes: 1024, sliceBytes: 900, transitBytes: 2048, backlogBytes: 100_000 }
const CONTEXT = { self: 1, configurationText: '', limits: LIMITS }
const MAX_WINDOW_BYTES = LIMITS.backlogBytes / 8
const TICK_MS = 500

interface Conditions {
  readonly loop: EventLoop
  readonly bytesPerMs: number
  readonly roundTripMs: number
  readonly leaseMs: number
  /** The bytes that have passed in each direction before the trial. The counter of a receipt wraps at 2³². */
  readonly earlierBytes: number
  readonly require: (isKept: boolean, otherwise: string) => void
}

/** The production pacer of one end, with a connection that checks its output. */
class End extends Pacer {
  peer: End = this
  isSynced = false
  /** True while the end must send no receipt. */
  isSilent = true
  /** The unwritten bytes of each packet that is not urgent. */
  readonly waiting: { bytes: Uint8Array; readonly sinceMs: number }[] = []
  private readonly marks: { readonly atMs: number; readonly written: number }[] = []
  private urgent: Packet | undefined
  private received: number
  private confirmed = 0
  private busyUntilMs = 0
  private isInPacket = false

  constructor(
    private readonly link: Conditions,
    private readonly output = {
      writtenBytes: link.earlierBytes,
      heldBytes: 0,
      write: (encode: (writer: Writer) => void): void => this.transmit(bytesOf(encode, undefined)),
      writeBytes: (bytes: Uint8Array): void => this.transmit(bytes),
      setHeldOutput: (bytes: number): void => void (output.heldBytes = bytes),
    },
  ) {
    super(output, { ...CONTEXT, ...paceOf({ leaseMs: link.leaseMs, tickMs: TICK_MS }) })
    this.received = link.earlierBytes
    this.receive([], link.earlierBytes, false)
  }

  override send(packet: Packet): void {
    const { loop, require } = this.link
    require(!this.isSilent || packet.type !== 'PING' || packet.zxid.epoch >= 0, 'sends a receipt that it must withhold')
    if (packet.type === 'PING' || packet.type === 'ACK') this.urgent = packet
    else
      this.waiting.push({
        bytes: bytesOf((writer) => encodePacket(writer, packet, CONTEXT), packet),
        sinceMs: loop.nowMs,
      })
    super.send(packet)
    require(this.urgent === undefined, `lets a ${packet.type} wait`)
    const waitingBytes = this.waiting.reduce((sum, { bytes }) => sum + bytes.length, 0)
    require(this.output.heldBytes === waitingBytes, `counts ${waitingBytes} waiting bytes as ${this.output.heldBytes}`)
  }

  /** Returns the window, for a period that is longer or shorter by `slackMs`. A pacer measures only at PINGs and receipts. */
  private windowBytes(slackMs: number): number {
    const { leaseMs, loop, roundTripMs } = this.link
    const nearMs = (leaseMs - TICK_MS) / 4
    const startMs = loop.nowMs - Math.max(nearMs, Math.min(4 * roundTripMs, 2.5 * nearMs)) - slackMs
    const before = this.marks.findLast(({ atMs }) => atMs < startMs)?.written ?? this.link.earlierBytes
    return Math.max(LIMITS.unpacedBytes, Math.min(this.confirmed - before, MAX_WINDOW_BYTES))
  }

  private transmit(bytes: Uint8Array): void {
    const { link, output, urgent } = this
    const { loop, require } = link
    const unconfirmed = output.writtenBytes - this.confirmed
    if (urgent === undefined && !this.isInPacket && this.confirmed > 0)
      require(unconfirmed < this.windowBytes(TICK_MS / 2 + 1), `sends more after ${unconfirmed} unconfirmed bytes`)
    if (urgent === undefined) this.takeWaiting(bytes)
    this.urgent = undefined
    output.writtenBytes += bytes.length
    this.marks.push({ atMs: loop.nowMs, written: output.writtenBytes })
    this.busyUntilMs = Math.max(this.busyUntilMs, loop.nowMs) + bytes.length / link.bytesPerMs
    const [{ length }, { received }] = [bytes, this]
    const arrive = (): void => this.peer.onInput(urgent, length, received)
    loop.schedule(loop.main, this.busyUntilMs + link.roundTripMs / 2 - loop.nowMs, arrive)
  }

  private takeWaiting(bytes: Uint8Array): void {
    for (let rest = bytes; rest.length > 0;) {
      const [first = { bytes: Uint8Array.of(0) }] = this.waiting
      const length = Math.min(rest.length, first.bytes.length)
      this.link.require(isSameValue(rest.subarray(0, length), first.bytes.subarray(0, length)), 'changes its output')
      ;[rest, first.bytes] = [rest.subarray(length), first.bytes.subarray(length)]
      this.isInPacket = first.bytes.length > 0
      if (!this.isInPacket) this.waiting.shift()
    }
  }

  /** @param peerReceived the input that the peer had when it sent these bytes */
  private onInput(packet: Packet | undefined, length: number, peerReceived: number): void {
    const { loop, require } = this.link
    const isReceipt = packet?.type === 'PING' && packet.zxid.epoch < 0
    const waitedMs = isReceipt ? loop.nowMs - (this.waiting[0]?.sinceMs ?? Infinity) : 0
    let reportedMs = 0
    this.onDelayed = (ms) => void (reportedMs = ms)
    this.received += length
    if (isReceipt && this.isSynced) this.confirmed = peerReceived
    const passed = this.receive(packet ? [{ packet }] : [], length, this.isSynced)
    require(passed.length === Number(packet !== undefined && !isReceipt), 'passes on the wrong packets')
    if (!isReceipt || !this.isSynced) return
    const isLate = waitedMs > this.queueMs + 1
    require(isLate
      ? Math.abs(reportedMs - waitedMs) < 1
      : reportedMs <= Math.max(0, waitedMs + 1), `reports a wait of ${waitedMs} ms as ${reportedMs} ms`)
    const unconfirmed = this.output.writtenBytes - this.confirmed
    require(this.waiting.length === 0 ||
      unconfirmed >= this.windowBytes(-TICK_MS / 2 - 1), `waits after only ${unconfirmed} unconfirmed bytes`)
  }
}

export const tryPacedLink = async (loop: EventLoop, log: Recorder): Promise<void> => {
  const { random } = loop
  const drawn = {
    bytesPerMs: pick(random, [3, 10, 30]),
    roundTripMs: pick(random, [2, 100, 300, 800]),
    leaseMs: TICK_MS * pick(random, [5, 10, 20]),
    earlierBytes: pick(random, [0, 2 ** 32 - 10_000]),
  }
  const require = (isKept: boolean, otherwise: string): void => {
    if (!isKept) log.report('PORTS', `a server paces a link with ${JSON.stringify(drawn)}, but it ${otherwise}`)
  }
  const ends = [new End({ ...drawn, loop, require }), new End({ ...drawn, loop, require })] as const
  const [leader, learner] = ends
  ;[leader.peer, learner.peer] = [learner, leader]
  let grant: Extract<Packet, { readonly type: 'PING' }>['grant']
  setInterval(() => {
    leader.send({ type: 'PING', zxid: ZERO, touched: undefined, grant })
    learner.send({ type: 'PING', zxid: ZERO, touched: [] })
    learner.send({ type: 'ACK', zxid: ZERO })
  }, TICK_MS / 2)
  // Apache ZooKeeper sends no grants, and must get no receipt. Neither must a peer that is not synchronized.
  const grants = (): void =>
    void (grant = { stamp: 0, quorumAgeMs: 0, roundTripMs: drawn.roundTripMs, expired: [], isSecretInUse: false })
  const synchronize = (): void => void (leader.isSynced = learner.isSynced = true)
  for (const step of shuffle(random, [grants, synchronize])) {
    await loop.sleep(2 * TICK_MS)
    step()
  }
  leader.isSilent = learner.isSilent = false
  await loop.sleep(drawn.leaseMs + 2 * drawn.roundTripMs)
  require(leader.isActive && learner.isActive, 'does not begin')
  for (const sender of [leader, pick(random, ends)]) {
    for (let counter = 0; counter < 120; counter += 1) {
      const bytes = new Uint8Array(random.below(pick(random, [100, 1000, 2000]))).fill(counter)
      const transaction = {
        sessionId: 0n,
        cxid: 0,
        timeMs: 0,
        record: { type: 'error', error: -1 },
        digest: undefined,
        bytes,
      } as const
      sender.send({ type: 'PROPOSAL', entry: { zxid: { epoch: 1, counter }, transaction } })
      if (random.below(16) === 0) await loop.sleep(random.below(TICK_MS))
    }
    // A receiver whose backlog is full stops the sender by withholding its receipts.
    sender.peer.pauseInput()
    sender.peer.isSilent = true
    await loop.sleep(random.below(drawn.leaseMs))
    require(sender.peer.isInputBounded, 'does not stop its peer in time')
    sender.peer.isSilent = false
    sender.peer.resumeInput()
    require(await loop.waitFor(() => sender.waiting.length === 0, 100 * drawn.leaseMs), 'stops sending')
    await loop.sleep(random.below(drawn.leaseMs))
  }
}
