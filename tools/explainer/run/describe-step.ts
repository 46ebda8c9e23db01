/** Describes a server's step in English. */
import { showDurable, showEvent, showPacket, showRole, showService } from '../../../simulation/world/reports/show.js'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Histories from '../../../src/core/history.js'
import type { Notification } from '../../../src/core/message.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { Server } from '../../../src/server/state.js'

/** Describes an event as a verb phrase whose subject is the server. */
export const describeEvent = (event: ServerEvent, { peer: { role } }: Server): string => {
  switch (event.kind) {
    case 'Started':
      return 'starts and recovers its state from disk'
    case 'Persisted':
      return 'finishes syncing to disk'
    case 'Notified':
      return `receives a vote from ${event.from}: ${showNotification(event.notification)}`
    case 'Connected':
      // `side` is the role of the other end. Learners connect to the leader.
      return event.side === 'leader'
        ? `establishes a connection to ${event.from}`
        : `accepts a connection from ${event.from}`
    case 'Disconnected':
      return 'phase' in role && role.phase.kind === 'Connecting'
        ? `fails to connect to ${event.from}`
        : `loses its connection to ${event.from}`
    case 'TimerFired':
      return `handles the ${event.timer} timer`
    case 'ClientConnect':
      return 'receives a session request'
    case 'ClientRequested':
      return `receives a client request: ${event.request.request.op}`
    default:
      return showEvent(event)
  }
}

/** Formats the state, candidate and round of an election notification. */
const showNotification = ({ state, vote, round }: Notification): string =>
  `${state}, votes for ${vote.leader} in round ${round}`

/** Describes a step's role change, effects and deliveries, in that order. A broadcast is listed once. */
export const describeOutcome = (before: Server, after: Server, effects: readonly ServerEffect[]): readonly string[] => {
  const recipientsByText = new Map<string, ServerId[]>()
  for (const effect of effects) {
    const description = describeEffect(effect)
    if (description === undefined) continue
    const [what, to] = typeof description === 'string' ? [description, undefined] : description
    const recipients = recipientsByText.getOrInsert(what, [])
    if (to !== undefined) recipients.push(to)
  }
  return [
    ...(showRole(before) === showRole(after) ? [] : [`is now ${showRole(after)}`]),
    ...[...recipientsByText].map(([what, to]) => (to.length === 0 ? what : `${what} to ${to.join(', ')}`)),
    ...deliveries(before, after),
  ]
}

/** Returns a line that names the last delivered zxid, or no line if the step delivered nothing. */
const deliveries = (before: Server, after: Server): readonly string[] => {
  const [zxidBefore, zxidAfter] = [before, after].map(({ peer }) => Histories.committedZxid(peer.history))
  return zxidBefore === undefined || zxidAfter === undefined || !Zxids.isAfter(zxidAfter, zxidBefore)
    ? []
    : [`delivers up to ${Zxids.show(zxidAfter)}`]
}

type EffectDescription = string | readonly [what: string, to: ServerId]

/** Describes an effect, or returns undefined if the page does not show it. */
const describeEffect = (effect: ServerEffect): EffectDescription | undefined => {
  switch (effect.kind) {
    case 'Notify':
      return [`sends "${showNotification(effect.notification)}"`, effect.to]
    case 'Send':
      return effect.packet.type === 'PING' ? undefined : [`sends ${showPacket(effect.packet)}`, effect.to]
    case 'Persist':
      return showDurable(effect.durable)
    case 'Connect':
      return `starts connecting to ${effect.to}`
    case 'Disconnect':
      return `disconnects from ${effect.from}`
    case 'ServiceChanged':
      return showService(effect.service)
    case 'SaveSnapshot':
      return `saves a snapshot at ${Zxids.show(effect.zxid)}`
    case 'HistoriesDiffer':
    case 'Fatal':
      return `stops: ${effect.reason}`
    case 'ClientSend':
      return effect.message.kind === 'Reply' ? 'responds to a client' : undefined
    default:
      return undefined
  }
}
