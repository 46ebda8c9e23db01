/**
 * Checks the election notifications of all servers. The theorem allows any notification, but a lost one delays an
 * election, and a stale one can mislead an incomplete server (ELEC-10).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification } from '../../../src/core/message.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { isSameValue } from '../../world/equality.js'
import type { Ensemble } from '../ensemble.js'
import { PORTS } from '../installation.js'
import type { HostHooks, HostStep } from '../observe.js'
import { isRateLimited } from '../promises.js'
import type { Server } from '../server.js'
import type { TcpSocket } from '../tcp-socket.js'
import type { Obligations } from './obligations.js'

interface Sent {
  readonly from: ServerId
  readonly to: ServerId
  readonly notification: Notification
  /** The time at which the sender adopted an epoch or stopped. It must not repeat the notification afterwards. */
  staleAtMs: number
  /** Ends the obligation to deliver the notification. */
  readonly end: () => void
}

/**
 * A request for a link takes three packets, the link that the other server dials takes three, and the notification takes
 * one. Each of the three messages may be split in two.
 */
const LINK_PACKETS = 10

const isSame = (one: Notification, other: Notification): boolean =>
  one.state === other.state && one.round === other.round && isSameValue(one.vote, other.vote)

/** Returns false for a socket that is being dialled, has been reset, or has lost its other end on these servers. */
const mayWork = ({ isClosed, peer }: TcpSocket, servers: readonly Server[]): boolean =>
  !isClosed && peer !== undefined && !(peer.isClosed && servers.some(({ machine }) => machine.node === peer.node))

/** Returns whether a configuration lists the other server, or this step responds to it. */
const hasAddress = ({ after, config, event }: HostStep, other: ServerId): boolean => {
  const { committed, lastSeen } = after.peer.configuration
  const isListed = [committed, lastSeen, config.core.ensemble].some(({ members }) =>
    members.some(({ id }) => id === other),
  )
  return isListed || (event.kind === 'Notified' && event.from === other)
}

export class NotificationCheck implements HostHooks {
  private readonly sent: Sent[] = []
  private readonly sockets = new Map<ServerId, Set<TcpSocket>>()
  private readonly lastSteps = new Map<ServerId, HostStep>()

  constructor(
    private readonly ensemble: Ensemble,
    private readonly obligations: Obligations,
  ) {}

  opened(id: ServerId, socket: TcpSocket): void {
    if (socket.port !== PORTS.election) return
    const sockets = this.sockets.get(id) ?? new Set()
    this.sockets.set(id, sockets.add(socket))
    socket.once('close', () => sockets.delete(socket))
  }

  stopped(id: ServerId): void {
    this.sockets.delete(id)
    this.makeStale(id)
  }

  beforeEffects(step: HostStep): void {
    const { id, event } = step
    this.lastSteps.set(id, step)
    if (event.kind === 'Notified') this.receive(event.from, id, event.notification)
  }

  beforeEffect(id: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Notify') this.send(id, effect.to, effect.notification)
    if (effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') this.makeStale(id)
    if (effect.kind === 'ServiceChanged' && effect.service.kind !== 'NotServing') this.makeStale(id)
  }

  /** Returns the sockets that a server regards as open. It uses a failed socket until the `close` event. */
  private openSockets(id: ServerId): readonly TcpSocket[] {
    return [...(this.sockets.get(id) ?? [])].filter(({ destroyed, errored }) => !destroyed || errored !== null)
  }

  private makeStale(id: ServerId): void {
    for (const each of this.sent) {
      if (each.from !== id || each.staleAtMs < Infinity) continue
      each.staleAtMs = this.ensemble.loop.nowMs
      each.end()
    }
  }

  /** The latest notification must arrive if the receiver admits the sender, unless a link is broken or being dialled. */
  private send(from: ServerId, to: ServerId, notification: Notification): void {
    const { ensemble, obligations } = this
    const { nowMs } = ensemble.loop
    const servers = ensemble.select([from, to])
    this.sent.findLast((each) => each.from === from && each.to === to)?.end()
    const receiver = this.lastSteps.get(to)
    const isRefused = receiver?.config.core.reconfiguration === 'Disabled' && !hasAddress(receiver, from)
    const isReliable =
      !isRefused &&
      servers.every(({ id, isRunning, isStarting }) => id === from || (isRunning && !isStarting)) &&
      this.openSockets(from).every((socket) => mayWork(socket, servers))
    const step = this.lastSteps.get(from)
    const isUnknownCandidate = to === notification.vote.leader && step !== undefined && !hasAddress(step, to)
    const end = obligations.add({
      clause: 'NOTIFICATION',
      servers,
      outstanding: () => {
        if (isReliable && Math.max(ensemble.network.dnsHealthySinceMs, obligations.health.link(from, to)) < nowMs)
          return `server ${to} has not received the last notification of server ${from}`
        end()
        return undefined
      },
      progress: () => this.openSockets(to).length,
      packets: LINK_PACKETS,
      excuse: () => {
        if (isRateLimited(ensemble, from, to, nowMs)) return 'replacedLink'
        return isUnknownCandidate ? 'unknownLeader' : undefined
      },
    })
    this.sent.push({ from, to, notification, staleAtMs: Infinity, end })
  }

  /** Only the core sends votes of the state LOOKING, except for the last vote of a leader that stops (ELEC-14). */
  private receive(from: ServerId, to: ServerId, notification: Notification): void {
    const { ensemble } = this
    const sent = this.sent.findLast(
      (each) => each.from === from && each.to === to && isSame(each.notification, notification),
    )
    sent?.end()
    const [sender, receiver] = [from, to].map((id) => ensemble.select([id])[0])
    if (notification.state !== 'LOOKING' || sender === undefined || receiver === undefined) return
    const mayBeLastVote = sender.isStopping || sender.stoppedAtMs >= receiver.startedAtMs
    if (!mayBeLastVote && (sent === undefined || sent.staleAtMs < receiver.startedAtMs))
      ensemble.log.report('NOTIFICATION', `server ${to} receives a vote that is not a recent one of server ${from}`)
  }
}
