/**
 * Passes every packet and notification between simulated servers through the src/wire codecs. A decoding error or a
 * changed value is a violation. The receiver gets the decoded value, so a buffer reuse bug corrupts the receiver's
 * state just as in production.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ConnectionSide, Notification } from '../../../src/core/message.js'
import type { Packet } from '../../../src/server/packet.js'
import { databaseFold, itemsOf } from '../../../src/service/snapshot.js'
import { decodeNotification, encodeNotification, MAXIMUM_NOTIFICATION_LENGTH } from '../../../src/wire/election.js'
import { showWireError } from '../../../src/wire/error.js'
import { FrameSplitter } from '../../../src/wire/frame.js'
import { encodePacket, encodeSnapshotStream, QuorumDecoder } from '../../../src/wire/quorum.js'
import { Writer } from '../../../src/wire/jute.js'
import * as Zxids from '../../../src/core/zxid.js'
import { describeDifferences } from '../differences.js'
import { contentOfDatabase, contentOfEntry } from '../equality.js'
import type { Report } from '../world-hooks.js'

/** The decoder for one end of a connection. */
export interface PacketDecoder {
  /** Records a sent packet. Decoded packets must equal the recorded ones, in order. */
  readonly expect: (packet: Packet) => void
  /** Consumes bytes and returns the completed packets. */
  readonly feed: (bytes: Uint8Array) => readonly Packet[]
}

export interface Codec {
  readonly encode: (packet: Packet, from: ServerId) => Uint8Array
  /** Creates a decoder for packets sent to `server`. `side` is the sender's role. */
  readonly decoderFor: (server: ServerId, from: ServerId, side: ConnectionSide) => PacketDecoder
  /** Encodes and decodes a notification. Returns undefined if the round trip fails. */
  readonly roundTripNotification: (notification: Notification) => Notification | undefined
}

const MAXIMUM_FIELD_BYTES = 1 << 22

/** Creates a codec that reports failed round trips as WIRE violations. */
export const makeCodec = (report: Report): Codec => {
  const writer = new Writer(4096)
  return {
    encode: (packet, from) => encode(writer, packet, from),
    decoderFor: (server, from, side) => makeDecoder(report, server, from, side),
    roundTripNotification: (notification) => roundTripNotification(report, notification),
  }
}

/** Returns the bytes of a packet. A SNAP packet is followed by the snapshot itself. */
const encode = (writer: Writer, packet: Packet, from: ServerId): Uint8Array => {
  writer.reset()
  encodePacket(writer, packet, { self: from, configurationText: '' })
  if (packet.type === 'SNAP') for (const chunk of encodeSnapshotStream(itemsOf(packet.snapshot))) writer.raw(chunk)
  return writer.written()
}

/** Creates the decoder for packets from `from` to `server`. It reports any difference from the packets sent. */
const makeDecoder = (report: Report, server: ServerId, from: ServerId, side: ConnectionSide): PacketDecoder => {
  const decoder = new QuorumDecoder({ sender: side, maximumLength: MAXIMUM_FIELD_BYTES, fold: databaseFold })
  const sent: Packet[] = []
  const fail = (what: string): void => report('WIRE', `server ${server} ${what}`)
  const feed = (bytes: Uint8Array): readonly Packet[] => {
    const chunk = bytes.slice()
    const decoded = decoder.feed(chunk)
    // Overwrite the input with garbage, to expose decoded values that share memory with it.
    chunk.fill(0xee)
    if (isLeft(decoded)) {
      fail(`cannot decode data from server ${from}: ${showWireError(decoded.left)}`)
      return []
    }
    if (decoder.ignored > 0) fail(`ignores a packet from server ${from}`)
    // A learner's first packet carries its server id, which must be the sender's.
    for (const { learner } of decoded.right)
      if (learner !== undefined && learner.id !== from) fail(`decodes the id of server ${from} as ${learner.id}`)
    const packets = decoded.right.map(({ packet }) => packet)
    for (const packet of packets) {
      const differences = describeDifferences(contentOf(sent.shift()), contentOf(packet))
      if (differences !== undefined) fail(`decodes a ${packet.type} from server ${from} wrongly: ${differences}`)
    }
    return packets
  }
  return { expect: (packet) => void sent.push(packet), feed }
}

/** Returns the notification after encoding and decoding. Reports a difference and returns undefined. */
const roundTripNotification = (report: Report, notification: Notification): Notification | undefined => {
  // On the wire, the configuration version travels in hexadecimal inside the configuration text.
  const text = `version=${Zxids.toBigInt(notification.configurationVersion).toString(16)}`
  const frames = new FrameSplitter(MAXIMUM_NOTIFICATION_LENGTH).split(encodeNotification(notification, text))
  const [frame] = isLeft(frames) ? [] : frames.right
  const decoded = frame === undefined ? undefined : decodeNotification(frame)
  const copy = decoded === undefined || isLeft(decoded) ? undefined : decoded.right
  const differences = describeDifferences(notification, copy)
  if (differences === undefined) return copy
  report('WIRE', `a notification does not decode to the value that was sent: ${differences}`)
  return undefined
}

/** Returns what the decoded copy of a packet must preserve. Snapshots and entries may change their representation. */
const contentOf = (packet: Packet | undefined): unknown => {
  if (packet?.type === 'SNAP') return { type: 'SNAP', zxid: packet.zxid, snapshot: contentOfDatabase(packet.snapshot) }
  return packet !== undefined && 'entry' in packet ? { ...packet, entry: contentOfEntry(packet.entry) } : packet
}
