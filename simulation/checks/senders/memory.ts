/**
 * Records what one process has received and sent. The checks of its messages read this record instead of the server's
 * own, so a server cannot justify a wrong field with a wrong state.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Vote } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Connection } from '../../../src/server/state.js'
import type { SessionId } from '../../../src/service/session.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import type { WorldStep } from '../../world/world-hooks.js'
import { KnownTerms } from '../terms.js'
import { hasFired } from '../step.js'

/** What a leader has exchanged with one learner since its last NEWLEADER. Times are on the leader's monotonic clock. */
class LearnerRecord {
  /** The leader's clock in the last PING that the learner has answered. */
  stamp: number | undefined
  /** The time of the last report, or of the ACK of NEWLEADER. */
  heardAtMs = Infinity
  shortestRoundTripMs: number | undefined
  /** The learner's sessions that have expired since its last grant. */
  expired: readonly SessionId[] = []
  /** The number of forwarded syncs that have no response yet. */
  syncs = 0

  constructor(readonly offeredAtMs: number) {}
}

const keyOf = ({ leader, peerEpoch, zxid }: Vote): string => `${leader} ${peerEpoch} ${Zxids.show(zxid)}`

/** Returns the connection whose request or validation a step handles: before that step and after it, if it exists then. */
export const connectionsOf = ({ after, before, event }: WorldStep): readonly Connection[] => {
  const isValidation = event.kind === 'Received' && event.packet.type === 'REVALIDATED'
  const validated = isValidation ? SortedMaps.get(before.connectionOf, event.packet.sessionId) : undefined
  const id = 'connection' in event ? event.connection : validated
  return id === undefined ? [] : [before, after].flatMap(({ connections }) => SortedMaps.get(connections, id) ?? [])
}

export class SenderMemory {
  readonly learners = new Map<ServerId, LearnerRecord>()
  /** The global sessions whose clients have been active at this learner since its last report. */
  readonly active = new Set<SessionId>()
  /** The timeouts that each session has had on this server's connections. */
  readonly timeoutsMs = new Map<SessionId, ReadonlySet<number>>()
  readonly terms = new KnownTerms()
  private readonly votes = new Set<string>()

  hasReceived(vote: Vote): boolean {
    return this.votes.has(keyOf(vote))
  }

  /** Records the input of a step. */
  receive(step: WorldStep): void {
    const { after, before, clauses, event, now } = step
    if (after.service !== before.service) this.active.clear()
    this.terms.observe(step)
    this.receiveFromClient(step)
    if (hasFired(step, 'session.expiry')) this.recordExpiries(step)
    if (event.kind === 'Received' && event.side === 'learner')
      this.receiveFromLearner(event.from, event.packet, now.monotonicMs)
    if (event.kind !== 'Notified') return
    this.votes.add(keyOf(event.notification.vote))
    // EDGE-2 lowers the epoch of an implausible vote, and the server may adopt the result.
    if (clauses.includes('EDGE-2') && after.peer.role.kind === 'Looking')
      for (const { vote } of [...after.peer.role.received.values(), ...after.peer.role.outOfElection.values()])
        this.votes.add(keyOf(vote))
  }

  /** Records a packet whose fields have been checked. */
  send({ now }: WorldStep, to: ServerId, packet: Packet): void {
    if (packet.type === 'NEWLEADER') this.learners.set(to, new LearnerRecord(now.monotonicMs))
    if (packet.type === 'PING') for (const { id } of packet.touched ?? []) this.active.delete(id)
    const learner = this.learners.get(to)
    if (learner === undefined) return
    if (packet.type === 'PING' && packet.grant !== undefined) learner.expired = []
    if (packet.type === 'SYNC') learner.syncs -= 1
  }

  private receiveFromClient(step: WorldStep): void {
    const { after, event } = step
    const connections = connectionsOf(step)
    for (const { sessionId, timeoutMs } of connections)
      this.timeoutsMs.set(sessionId, new Set(this.timeoutsMs.get(sessionId)).add(timeoutMs))
    const [earlier, later] = connections
    const isActivity = event.kind === 'ClientRequested' || event.kind === 'ClientHeld'
    if (isActivity && later !== undefined && earlier?.isLocal === false && after.leadership === undefined)
      this.active.add(later.sessionId)
  }

  private receiveFromLearner(from: ServerId, packet: Packet, nowMs: number): void {
    const learner = this.learners.get(from)
    if (learner === undefined) return
    if (packet.type === 'REQUEST' && packet.request.request.op === 'sync') learner.syncs += 1
    if (packet.type === 'ACK' && packet.zxid.counter === 0) learner.heardAtMs = nowMs
    // A PING with the epoch 0 is unprompted (LIVE-3).
    if (packet.type !== 'PING' || packet.zxid.epoch === 0) return
    learner.stamp = packet.zxid.counter
    learner.heardAtMs = nowMs
    const roundTripMs = (Math.floor(nowMs) - learner.stamp) >>> 0
    learner.shortestRoundTripMs = Math.min(roundTripMs, learner.shortestRoundTripMs ?? Infinity)
  }

  /** Records the sessions that the expiry timer has ended, for each learner that has served them. */
  private recordExpiries({ after, before }: WorldStep): void {
    if (before.leadership === undefined || after.leadership === undefined) return
    for (const [id, { isClosing, owners }] of SortedMaps.entries(before.leadership.sessions)) {
      if (isClosing || SortedMaps.get(after.leadership.sessions, id)?.isClosing === false) continue
      for (const [owner, learner] of this.learners)
        if (owners.includes(owner)) learner.expired = [...learner.expired, id]
    }
  }
}
