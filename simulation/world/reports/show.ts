/** Formats packets, events and server states for the journal. */
import { isAbstention } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Configuration, MemberRole } from '../../../src/core/configuration.js'
import type { Durable, ServiceState } from '../../../src/core/effect.js'
import type { Entry } from '../../../src/core/message.js'
import type { Packet } from '../../../src/server/packet.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { Server } from '../../../src/server/state.js'
import { errorNameOf } from '../../../src/service/error.js'
import type { ConnectRequest } from '../../../src/service/request.js'
import type { ClientMessage } from '../../../src/service/response.js'
import { showSessionId } from '../../../src/service/session.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Weight } from './journal.js'
import { showRequest } from './show-request.js'

/** Formats a packet's type and main fields. */
export const showPacket = (packet: Packet): string => {
  switch (packet.type) {
    case 'FOLLOWERINFO':
      return `${packet.role === 'observer' ? 'OBSERVERINFO' : 'FOLLOWERINFO'} accepted ${packet.acceptedEpoch}`
    case 'ACKEPOCH':
      return `ACKEPOCH current ${packet.currentEpoch}, last ${Zxids.show(packet.lastZxid)}`
    case 'LEADERINFO':
    case 'NEWLEADER':
      return `${packet.type} ${packet.epoch}`
    case 'PROPOSAL':
    case 'INFORM':
      return `${packet.type} ${Zxids.show(packet.entry.zxid)} ${packet.entry.transaction.record.type}`
    case 'COMMITANDACTIVATE':
      return `${packet.type} ${Zxids.show(packet.zxid)}, designated leader ${packet.leader}`
    case 'INFORMANDACTIVATE':
      return `${packet.type} ${Zxids.show(packet.entry.zxid)}, designated leader ${packet.leader}`
    case 'UPTODATE':
    case 'SYNC':
      return packet.type
    case 'REQUEST':
      return `REQUEST ${packet.request.request.op}`
    case 'REVALIDATE':
    case 'REVALIDATED':
      return packet.type
    default:
      return `${packet.type} ${Zxids.show(packet.zxid)}`
  }
}

/** Returns a short description of an event. */
export const showEvent = (event: ServerEvent): string => {
  switch (event.kind) {
    case 'Received':
      return `receives ${showPacket(event.packet)} from ${event.from}`
    case 'Notified':
      return `receives a vote from ${event.from} for ${event.notification.vote.leader}`
    case 'Connected':
    case 'Disconnected':
      return `is ${event.kind.toLowerCase()}: ${event.side} ${event.from}`
    case 'TimerFired':
      return `timer ${event.timer}`
    case 'Persisted':
      return `completes its disk writes up to token ${event.token}`
    default:
      return event.kind
  }
}

/** The xid of a ping and of its response. */
const PING_XID = -2

/** Describes a server's exchange with a client. Returns undefined for pings, and for other events and effects. */
export const showClientTraffic = (traffic: ServerEvent | ServerEffect): string | undefined => {
  switch (traffic.kind) {
    case 'ClientConnect':
      return `connection ${traffic.connection} asks for ${showHandshake(traffic.request)}`
    case 'ClientRequested': {
      const { xid, request } = traffic.request
      return xid === PING_XID ? undefined : `connection ${traffic.connection} requests #${xid} ${showRequest(request)}`
    }
    case 'ClientSend': {
      const { connection, message } = traffic
      const isPing = message.kind === 'Reply' && message.xid === PING_XID
      return isPing ? undefined : `sends ${showClientMessage(message)} on connection ${connection}`
    }
    case 'ClientClose':
      return `closes connection ${traffic.connection}`
    default:
      return undefined
  }
}

const showHandshake = ({ sessionId, lastZxidSeen }: ConnectRequest): string =>
  `${sessionId === 0n ? 'a new session' : `session ${showSessionId(sessionId)}`}, last seen ${Zxids.show(lastZxidSeen)}`

const showClientMessage = (message: ClientMessage): string => {
  switch (message.kind) {
    case 'ConnectResponse':
      return message.timeoutMs === 0
        ? 'a session rejection'
        : `session ${showSessionId(message.sessionId)} (timeout ${message.timeoutMs} ms)`
    case 'Reply':
      return `#${message.xid} ${errorNameOf(message.error)} @${Zxids.show(message.zxid)}`
    case 'WatchNotification':
      return `${message.type} ${message.path}`
  }
}

/** Describes the role in which a server serves clients, as in `follows 3 in epoch 1`. */
export const showService = (service: ServiceState): string => {
  switch (service.kind) {
    case 'NotServing':
      return 'serves no clients'
    case 'Leader':
      return `LEADS epoch ${service.epoch}`
    case 'Follower':
      return `follows ${service.leader} in epoch ${service.epoch}`
    case 'Observer':
      return `observes ${service.leader} in epoch ${service.epoch}`
  }
}

/** Formats a configuration's version, voters and observers. */
const showConfiguration = ({ version, members }: Configuration): string => {
  const named = (what: string, role: MemberRole): readonly string[] => {
    const ids = members.filter((member) => member.role === role).map(({ id }) => id)
    return ids.length === 0 ? [] : [`${what} ${ids.join(', ')}`]
  }
  const roles = [...named('voters', 'participant'), ...named('observers', 'observer')]
  return `configuration ${Zxids.show(version)}: ${roles.join('; ')}`
}

/** Formats a server's role and phase. */
export const showRole = ({ peer: { role } }: Server): string => {
  switch (role.kind) {
    case 'Stopped':
      return 'stopped'
    case 'Looking':
      return isAbstention(role.proposal) ? 'looking, abstains' : `looking, votes for ${role.proposal.leader}`
    case 'Following':
    case 'Observing':
      return `${role.kind.toLowerCase()} ${role.leader}: ${role.phase.kind}`
    case 'Leading':
      return `leading: ${role.phase.kind}`
  }
}

const showLogged = ({ zxid, configuration }: Entry<Transaction>): string =>
  configuration === undefined ? Zxids.show(zxid) : `(${showConfiguration(configuration)})`

/** Describes a disk write, as in `appends 1:2`. */
export const showDurable = (durable: Durable<Transaction>): string => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
    case 'CurrentEpoch':
      return `writes ${durable.kind} ${durable.epoch}`
    case 'Append':
      return `appends ${durable.entries.map(showLogged).join(' ')}`
    case 'Truncate':
      return `truncates to ${Zxids.show(durable.zxid)}`
    case 'Snapshot':
      return `stores the snapshot of ${Zxids.show(durable.zxid)}`
  }
}

/** Returns the journal priority of a disk write. Configuration changes rank highest because they change the quorums. */
export const weightOf = (durable: Durable<Transaction>): Weight => {
  if (durable.kind !== 'Append') return 'helpful'
  return durable.entries.some(({ configuration }) => configuration !== undefined) ? 'essential' : 'detail'
}
