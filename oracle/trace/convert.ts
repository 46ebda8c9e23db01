/** Converts trace events to the input of the protocol checker. */
import { NO_SERVER } from '../../src/core/configuration.js'
import type { Durable } from '../../src/core/effect.js'
import type { Entry, QuorumMessage } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { TracedEntry, TraceEvent, TracedMessage, ZxidText } from '../../src/wire/trace/line.js'
import type { Content, EventDetail, ReportedState } from '../protocol/event.js'
import { asConfiguration } from '../protocol/members.js'
import { membersOf } from './members.js'

/** Converts a trace event. Returns undefined if the protocol checker does not use it. */
export const eventDetailOf = (event: TraceEvent): EventDetail | undefined => {
  const { server } = event
  switch (event.event) {
    case 'start':
      return { kind: 'Started', server, found: recoveredOf(event) }
    case 'stop':
      return { kind: 'Stopped', server }
    case 'gap':
      return { kind: 'Gap', server }
    case 'apply': {
      const { content } = event
      return { kind: 'Delivered', server, zxid: readZxid(event.zxid), ...(content === undefined ? {} : { content }) }
    }
    case 'broadcast':
      // The protocol checker learns of a proposal from a message or a disk write.
      return undefined
    case 'install':
      return { kind: 'Installed', server, zxid: readZxid(event.zxid) }
    case 'send': {
      const message = messageOf(event.message)
      return message && { kind: 'Sent', from: server, to: event.to, message }
    }
    case 'receive': {
      const message = messageOf(event.message)
      return message && { kind: 'Received', from: event.from, to: server, message }
    }
    case 'notify':
      return notifiedOf(event)
    default:
      return { kind: 'Persisted', server, durable: durableOf(event) }
  }
}

type Of<K extends TraceEvent['event']> = Extract<TraceEvent, { readonly event: K }>

const recoveredOf = ({ acceptedEpoch, currentEpoch, lastZxid }: Of<'start'>): ReportedState => ({
  ...(acceptedEpoch === undefined ? {} : { acceptedEpoch }),
  ...(currentEpoch === undefined ? {} : { currentEpoch }),
  ...(lastZxid === undefined ? {} : { lastZxid: readZxid(lastZxid) }),
})

/** Converts a traced election notification. A non-voter's placeholder candidate and epoch are normalized. */
const notifiedOf = ({ server, to, state, leader, zxid, peerEpoch, round }: Of<'notify'>): EventDetail => ({
  kind: 'Notified',
  from: server,
  to,
  notification: {
    state,
    // A non-voter sends a large negative id, which becomes `NO_SERVER`.
    vote: { leader: Math.max(leader, NO_SERVER), zxid: readZxid(zxid), peerEpoch: epochOf(peerEpoch) },
    round: BigInt(round),
    configurationVersion: Zxids.ZERO,
  },
})

/** Converts a traced disk write. */
const durableOf = (
  event: Of<'acceptedEpoch' | 'currentEpoch' | 'append' | 'truncate' | 'snapshot'>,
): Durable<Content> => {
  switch (event.event) {
    case 'acceptedEpoch':
      return { kind: 'AcceptedEpoch', epoch: event.epoch }
    case 'currentEpoch':
      return { kind: 'CurrentEpoch', epoch: event.epoch }
    case 'append':
      return { kind: 'Append', entries: [entryOf(event)] }
    case 'truncate':
      return { kind: 'Truncate', zxid: readZxid(event.zxid) }
    case 'snapshot':
      return { kind: 'Snapshot', zxid: readZxid(event.zxid), entries: (event.entries ?? []).map(entryOf) }
  }
}

/** Converts a traced message. Returns undefined if the message does not affect replication. */
export const messageOf = (message: TracedMessage): QuorumMessage<Content> | undefined => {
  switch (message.type) {
    case 'FOLLOWERINFO':
    case 'OBSERVERINFO':
      return {
        type: 'FOLLOWERINFO',
        role: message.type === 'OBSERVERINFO' ? 'observer' : 'participant',
        // The zxid field carries an epoch. Traces omit the configuration version, so zero is a placeholder.
        acceptedEpoch: readZxid(message.zxid).epoch,
        configurationVersion: Zxids.ZERO,
      }
    case 'LEADERINFO':
    case 'NEWLEADER':
      return { type: message.type, epoch: readZxid(message.zxid).epoch }
    case 'ACKEPOCH':
      return { type: message.type, currentEpoch: message.currentEpoch, lastZxid: readZxid(message.zxid) }
    case 'DIFF':
    case 'TRUNC':
    case 'SNAP':
    case 'ACK':
    case 'COMMIT':
      return { type: message.type, zxid: readZxid(message.zxid) }
    case 'COMMITANDACTIVATE':
      // Traces omit the designated leader, and the checker does not use it.
      return { type: message.type, zxid: readZxid(message.zxid), leader: NO_SERVER }
    case 'PROPOSAL':
    case 'INFORM':
      return { type: message.type, entry: entryOf(message) }
    case 'INFORMANDACTIVATE':
      // The checker treats both alike, because the entry carries the new configuration.
      return { type: 'INFORM', entry: entryOf(message) }
    case 'UPTODATE':
      return { type: message.type }
    case 'PING':
    case 'REQUEST':
    case 'REVALIDATE':
    case 'SYNC':
      return undefined
  }
}

/** Converts a traced log entry. It gets a configuration only if the trace lists the new members. */
const entryOf = ({ zxid: text, content: transaction, reconfiguration }: TracedEntry): Entry<Content> => {
  const zxid = readZxid(text)
  return reconfiguration === undefined || reconfiguration === true
    ? { zxid, transaction }
    : { zxid, transaction, configuration: asConfiguration(membersOf(reconfiguration), zxid) }
}

/** Parses an `epoch:counter` string that the codec has already validated. */
export const readZxid = (text: ZxidText): Zxid => {
  const colon = text.indexOf(':')
  return Zxids.zxid(epochOf(Number(text.slice(0, colon))), Number(text.slice(colon + 1)))
}

/** Normalizes the epoch of a non-voter, which may be the minimum 64-bit or 32-bit integer. */
const epochOf = (epoch: Epoch): Epoch => Math.max(epoch, Zxids.MINIMAL.epoch)
