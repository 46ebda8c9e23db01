/** Passes the events of traces at any level to the checker of the six delivery properties. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { TracedMessage, TraceEvent } from '../../src/wire/trace/line.js'
import { createDeliveryChecker } from '../delivery/checker.js'
import type { Place, Verdict } from '../verdict.js'
import { all, inconclusive } from '../verdict.js'
import { readZxid } from './convert.js'

/** The delivery check of merged traces. */
export class TracedDeliveries {
  private readonly checker = createDeliveryChecker()
  /** The file of each server's latest event. */
  private readonly sources = new Map<ServerId, string>()
  /** The epoch of the last NEWLEADER that each server sent. */
  private readonly ledEpochs = new Map<ServerId, Epoch>()
  private readonly serversWithGaps = new Set<ServerId>()
  /** The lowest zxid in a `broadcast` event. */
  private firstBroadcast: Zxid | undefined

  add(place: Place, event: TraceEvent): void {
    const { server } = event
    if (event.event === 'gap') return this.addGap(place, server)
    // Several files of one server have no reliable order.
    if (event.event === 'start' || this.sources.get(server) !== place.source)
      this.checker.add({ kind: 'Unknown', place, server })
    this.sources.set(server, place.source)
    if (event.event === 'start' && event.lastZxid === '0:0')
      this.checker.add({ kind: 'Installed', place, server, zxid: Zxids.ZERO })
    if (event.event === 'send' && this.firstBroadcast === undefined) this.addMessage(place, server, event.message)
    if (event.event === 'install') this.checker.add({ kind: 'Installed', place, server, zxid: readZxid(event.zxid) })
    if (event.event !== 'apply' && event.event !== 'broadcast') return
    const zxid = readZxid(event.zxid)
    this.checker.add({
      kind: event.event === 'apply' ? 'Applied' : 'Broadcast',
      place,
      server,
      zxid,
      content: event.content,
    })
    if (event.event === 'broadcast' && !Zxids.isAfter(zxid, this.firstBroadcast ?? zxid)) this.firstBroadcast = zxid
  }

  /** Returns the verdict. `hasAllTraces` says that every voter's trace was read to its end. */
  end(hasAllTraces: boolean): Verdict {
    const gaps = [...this.serversWithGaps].map((server) =>
      inconclusive(`events of server ${server} are missing, so some applied transactions may be unchecked`),
    )
    return all([this.checker.end(hasAllTraces && gaps.length === 0 ? this.firstBroadcast : undefined), ...gaps])
  }

  private addGap(place: Place, server: ServerId): void {
    this.serversWithGaps.add(server)
    // A gap in another server's file means a message without a `send` event. The sender's `seq` shows any other loss.
    if (this.sources.get(server) === place.source) this.checker.add({ kind: 'Unknown', place, server })
  }

  /**
   * Without `broadcast` events, a PROPOSAL of the sender's own epoch shows a broadcast. That record is not complete,
   * because a leader may log a transaction and never send it.
   */
  private addMessage(place: Place, server: ServerId, message: TracedMessage): void {
    if (message.type === 'NEWLEADER') this.ledEpochs.set(server, readZxid(message.zxid).epoch)
    if (message.type !== 'PROPOSAL') return
    const zxid = readZxid(message.zxid)
    if (zxid.epoch === this.ledEpochs.get(server))
      this.checker.add({ kind: 'Broadcast', place, server, zxid, content: message.content })
  }
}
