/** Decides which received packets the quorum port may delay or skip. It passes on all others in order. */
import type { ConnectionSide } from '../../core/message.js'
import * as Zxids from '../../core/zxid.js'
import type { SessionId } from '../../service/session.js'
import type { Packet } from '../packet.js'

/**
 * Returns whether back-pressure holds a packet back, behind the packets that it already holds. `side` is the role of
 * the sender.
 *
 * A learner handles only its leader's PINGs meanwhile. A leader holds back only forwarded requests, because it needs
 * the other packets to keep its quorum.
 */
export const isHeldBack = (side: ConnectionSide, packet: Packet, held: readonly Packet[]): boolean => {
  if (side === 'leader') return packet.type !== 'PING'
  // If it overtook a write of its session, the leader could accept that write after the session has moved (SESS-8).
  if (packet.type === 'REVALIDATE') return held.some((each) => sessionOf(each) === packet.sessionId)
  return packet.type === 'REQUEST'
}

const sessionOf = (packet: Packet): SessionId | undefined =>
  packet.type === 'REQUEST' ? packet.request.sessionId : 'sessionId' in packet ? packet.sessionId : undefined

/**
 * Returns whether `packet` is an ACK that the next packet makes redundant. The ACK of NEWLEADER is never redundant.
 *
 * ACKs are cumulative (BCAST-3). Followers still send one per proposal, because an Apache ZooKeeper leader counts ACKs
 * per zxid. Under load, skipping them saves dozens of steps per socket read.
 */
export const isRedundantAck = (packet: Packet, next: Packet | undefined): boolean =>
  packet.type === 'ACK' &&
  next?.type === 'ACK' &&
  // Counter 0 marks the ACK of NEWLEADER.
  packet.zxid.counter !== 0 &&
  packet.zxid.epoch === next.zxid.epoch &&
  Zxids.isAfter(next.zxid, packet.zxid)
