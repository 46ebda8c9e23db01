/** The promises of a leader to a learner on a busy link (SESS-7.8, BCAST-8). The trial plays that learner. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { limits } from '../../../src/configuration/limits.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { databaseFold } from '../../../src/service/snapshot.js'
import { encodePacket, QuorumDecoder } from '../../../src/wire/quorum.js'
import { create } from '../clients/clients.js'
import { bytesOf } from '../clients/frames.js'
import { ABSENT, type Bench, type Line, PROMPT_MS, TIGHT, type Trials } from './bench.js'
import { openSession, perform } from './client-trials.js'
import { registrationOf } from './peer-trials.js'

/** A fifth of the output that all learners may leave unread. */
const LARGE_BYTES = Math.floor((4 * TIGHT.bufferUnitBytes) / 5)
const CONTEXT = { self: ABSENT.observer, configurationText: '' }

/** An observer that responds to every PING, but confirms its input only on request. */
class Observer {
  readonly received: Packet[] = []

  constructor(readonly line: Line) {
    const decoder = new QuorumDecoder({ sender: 'leader', maximumLength: limits.fieldBytes, fold: databaseFold })
    line.socket.on('data', (chunk: Uint8Array) => {
      const decoded = decoder.feed(chunk)
      if (isLeft(decoded)) throw new Error('a leader has sent bytes that are no packet')
      for (const { packet } of decoded.right) this.handle(packet)
    })
    line.socket.write(registrationOf(ABSENT.observer))
  }

  count(type: Packet['type']): number {
    return this.received.filter((packet) => packet.type === type).length
  }

  /** Sends a receipt for all input so far. */
  confirm(): void {
    this.send({ type: 'PING', zxid: { epoch: -1, counter: this.line.input.length }, touched: [] })
  }

  private handle(packet: Packet): void {
    this.received.push(packet)
    if (packet.type === 'LEADERINFO') this.send({ type: 'ACKEPOCH', currentEpoch: 0, lastZxid: ZERO })
    if (packet.type === 'NEWLEADER') this.send({ type: 'ACK', zxid: { epoch: packet.epoch, counter: 0 } })
    if (packet.type === 'PING' && packet.zxid.epoch >= 0) this.send({ type: 'PING', zxid: packet.zxid, touched: [] })
  }

  private send(packet: Packet): void {
    this.line.socket.write(bytesOf((writer) => encodePacket(writer, packet, CONTEXT), packet))
  }
}

/** Joins as an observer. Its first receipt starts the pacing, and the window of the idle link shrinks to its minimum. */
const join = async (bench: Bench): Promise<Observer> => {
  const observer = new Observer(await bench.connect('quorum'))
  await bench.await(() => observer.count('UPTODATE') > 0, 'an observer does not synchronize', 10 * PROMPT_MS)
  observer.confirm()
  await bench.loop.sleep(2 * bench.leader.timeouts.tickTimeMs)
  return observer
}

export const LEARNER_TRIALS: Trials = {
  'paces a learner, and drops it only if it lags for initLimit or its buffers are full': async (bench) => {
    const { loop, random } = bench
    const { initLimit, tickTimeMs } = bench.leader.timeouts
    const writer = await openSession(bench)
    await perform(bench, writer, [create('/paced')])
    const observer = await join(bench)
    const { line } = observer
    /** Each change fills the smallest window. */
    const change = (count: number, bytes: number = limits.unpacedBytes): Promise<void> => {
      const request = { op: 'setData', path: '/paced', data: new Uint8Array(bytes), version: -1 } as const
      return perform(
        bench,
        writer,
        Array.from({ length: count }, () => request),
      )
    }
    const dataBytes = (): number => line.input.length
    const [startMs, startBytes, pings] = [loop.nowMs, dataBytes(), observer.count('PING')]
    await change(3)
    await loop.sleep(startMs + initLimit * tickTimeMs - PROMPT_MS - loop.nowMs)
    bench.require(dataBytes() < startBytes + 2 * limits.unpacedBytes, 'it sends beyond the window')
    bench.require(observer.count('PING') >= pings + initLimit, 'its PINGs wait behind other packets')
    observer.confirm()
    await bench.await(() => dataBytes() >= startBytes + 2 * limits.unpacedBytes, 'a receipt releases no packet')
    await bench.requireClosed([], [line], 'before initLimit')
    if (random.below(2) === 0) {
      // One change has waited since the start.
      await loop.sleep(2 * PROMPT_MS)
      observer.confirm()
      await bench.requireClosed([line], [], 'after initLimit')
      bench.requireReason('learner_lagging')
      return
    }
    await change(4, LARGE_BYTES)
    await bench.requireClosed([], [line], 'whose output fits')
    await change(1, LARGE_BYTES)
    await bench.requireClosed([line], [], 'whose output is too large')
    bench.requireReason('output_unread')
  },
}
