/**
 * Follows each sync through one server, and checks that it completes only for the reasons in READ-2. The clients would
 * notice a missing confirmation only beside a deposed leader. The barrier of a resumed session is a sync too (SESS-8).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { committedZxid, lastZxid } from '../../../src/core/history.js'
import { isQuorum } from '../../../src/core/quorum.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ConnectionId } from '../../../src/server/event.js'
import type { Packet } from '../../../src/server/packet.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import type { ObservedStep } from '../step.js'
import { isSynced, isSyncedVoter } from '../members.js'

type Source = { readonly connection: ConnectionId } | { readonly learner: ServerId }

interface Sync {
  readonly source: Source
  readonly isBarrier: boolean
  /** The last transaction that the sync must cover. A learner knows it once the leader has responded. */
  covers: Zxid
  /** On a leader, a quorum has confirmed it. On a learner, the leader has responded. */
  isConfirmed: boolean
  /** The PINGs that the leader has sent since the sync arrived, and the servers that have confirmed the leader. */
  readonly pings: Set<string>
  readonly confirmers: Set<ServerId>
}

const keyOf = (learner: ServerId, zxid: Zxid): string => `${learner} ${zxid.epoch} ${zxid.counter}`

const isSyncRequest = (packet: Packet): boolean => packet.type === 'REQUEST' && packet.request.request.op === 'sync'

const isGrantedSession = (effect: ServerEffect): effect is Extract<ServerEffect, { readonly kind: 'ClientSend' }> =>
  effect.kind === 'ClientSend' && effect.message.kind === 'ConnectResponse' && effect.message.timeoutMs > 0

/** Returns the sync that arrives in a step, if any. */
const arrivalOf = ({ before, effects, event }: ObservedStep): Pick<Sync, 'source' | 'isBarrier'> | undefined => {
  if (event.kind === 'ClientRequested' && event.request.request.op === 'sync')
    return { source: { connection: event.connection }, isBarrier: false }
  const packet = event.kind === 'Received' ? event.packet : undefined
  if (event.kind === 'Received' && packet?.type === 'REQUEST' && isSyncRequest(packet) && isSynced(before, event.from))
    return { source: { learner: event.from }, isBarrier: packet.request.cxid === 0 }
  const isResuming = event.kind === 'ClientConnect' ? event.request.sessionId !== 0n : packet?.type === 'REVALIDATED'
  const granted = isResuming ? effects.find(isGrantedSession) : undefined
  return granted && { source: { connection: granted.connection }, isBarrier: true }
}

/** Create one for each role in which a server serves. */
export class SyncCheck {
  /** The syncs without a response, oldest first. */
  private pending: Sync[] = []
  /** On a learner, the syncs that wait for the leader's SYNC, in order. */
  private readonly forwarded: (Sync | undefined)[] = []
  /** On a leader, the round of confirmation that each voter has yet to answer. Its PING has that label as its epoch. */
  private readonly pendingRounds = new Map<ServerId, number>()

  observe(step: ObservedStep): void {
    const { after, before, effects, event } = step
    const arrived = this.add(step)
    if (event.kind === 'Received') this.receive(step, event.from, event.packet)
    if ((event.kind === 'Connected' || event.kind === 'Disconnected') && event.side === 'learner') this.drop(event.from)
    if (before.service.kind === 'Leader') for (const sync of this.pending) sync.isConfirmed ||= hasQuorum(step, sync)
    for (const effect of effects) {
      if (effect.kind === 'Disconnect' && effect.side === 'learner') this.drop(effect.from)
      if (effect.kind === 'Send' && isSyncRequest(effect.packet)) this.forwarded.push(arrived)
      if (effect.kind === 'Send' && effect.side === 'learner') this.send(step, effect.to, effect.packet)
      if (effect.kind === 'ClientSend' && effect.message.kind === 'Reply' && effect.message.body?.op === 'sync')
        this.respond(step, effect.connection, effect.message.zxid)
    }
    if (this.pending.length === 0) return
    this.pending = this.pending.filter((sync) => isStillWaiting(step, sync))
    if (after.leadership !== undefined) this.checkAsked(step)
  }

  private add(step: ObservedStep): Sync | undefined {
    const arrival = arrivalOf(step)
    if (arrival === undefined) return undefined
    const covers = lastZxid(step.before.peer.history)
    const confirmers = new Set([step.config.core.self])
    const sync: Sync = { ...arrival, covers, isConfirmed: false, pings: new Set(), confirmers }
    this.pending.push(sync)
    return sync
  }

  /** A learner confirms the leader by answering a PING, or acknowledging a proposal, from after the sync (READ-2.3). */
  private receive({ before }: ObservedStep, from: ServerId, packet: Packet): void {
    if (packet.type === 'SYNC') {
      const sync = this.forwarded.shift()
      if (sync !== undefined) [sync.isConfirmed, sync.covers] = [true, committedZxid(before.peer.history)]
    }
    if (before.service.kind !== 'Leader' || (packet.type !== 'PING' && packet.type !== 'ACK')) return
    const { type, zxid } = packet
    if (type === 'PING' && this.pendingRounds.get(from) === zxid.epoch) this.pendingRounds.delete(from)
    for (const { confirmers, covers, pings } of this.pending)
      if (type === 'PING' ? pings.has(keyOf(from, zxid)) : zxid.counter > 0 && Zxids.isAfter(zxid, covers))
        confirmers.add(from)
  }

  private send(step: ObservedStep, to: ServerId, packet: Packet): void {
    if (packet.type === 'SYNC') {
      const sync = this.take(({ source }) => 'learner' in source && source.learner === to)
      checkCompletion(step, sync, committedZxid(step.after.peer.history))
    }
    if (packet.type !== 'PING') return
    for (const { isConfirmed, pings } of this.pending) if (!isConfirmed) pings.add(keyOf(to, packet.zxid))
    // A negative epoch is the label of a round.
    const [label, open] = [packet.zxid.epoch, this.pendingRounds.get(to)]
    if (label >= 0 || label === open) return
    if (open !== undefined)
      step.report('READ-2', `asks server ${to} a second question before it has answered the first`)
    if (!isSyncedVoter(step.before, to) && !isSyncedVoter(step.after, to))
      step.report('READ-2', `asks server ${to} to confirm a sync, although it is no synchronized voter`)
    this.pendingRounds.set(to, label)
  }

  private respond(step: ObservedStep, connection: ConnectionId, shown: Zxid): void {
    const sync = this.take(
      ({ isBarrier, source }) => !isBarrier && 'connection' in source && source.connection === connection,
    )
    checkCompletion(step, sync, shown)
  }

  private take(isMatch: (sync: Sync) => boolean): Sync | undefined {
    const index = this.pending.findIndex(isMatch)
    return index < 0 ? undefined : this.pending.splice(index, 1)[0]
  }

  /** Forgets the syncs and the pending round of a learner whose connection has ended. */
  private drop(learner: ServerId): void {
    this.pending = this.pending.filter(({ source }) => !('learner' in source) || source.learner !== learner)
    this.pendingRounds.delete(learner)
  }

  /** Checks that the leader has asked each voter that a sync lacks, without waiting for a periodic PING. */
  private checkAsked({ after, report }: ObservedStep): void {
    const sync = this.pending.findLast(({ isConfirmed }) => !isConfirmed)
    if (sync === undefined || after.peer.role.kind !== 'Leading') return
    for (const { id } of after.peer.role.learners)
      if (isSyncedVoter(after, id) && !sync.confirmers.has(id) && !this.pendingRounds.has(id))
        report('READ-2', `does not ask server ${id} to confirm a sync`)
  }
}

/** Returns whether a quorum has confirmed the sync, among the voters before or after the step. */
const hasQuorum = ({ after, before }: ObservedStep, { confirmers }: Sync): boolean =>
  [before, after].some(({ peer }) => isQuorum(peer.configuration.lastSeen.quorums, (id) => confirmers.has(id)))

/** Returns false once a client has left, or its barrier has ended. A barrier ends without a response. */
const isStillWaiting = (step: ObservedStep, sync: Sync): boolean => {
  if ('learner' in sync.source) return true
  const connection = SortedMaps.get(step.after.connections, sync.source.connection)
  if (connection === undefined) return false
  if (!sync.isBarrier || connection.responses === 'barrier') return true
  checkCompletion(step, sync, step.after.lastProcessed)
  return false
}

/** Checks that a completed sync is confirmed, and that the zxid `reached` covers it. */
const checkCompletion = ({ report }: ObservedStep, sync: Sync | undefined, reached: Zxid): void => {
  if (sync === undefined) return report('READ-2', 'answers a sync that it has not received')
  const [clause, name] = sync.isBarrier ? ['SESS-8', 'the barrier of a resumed session'] : ['READ-2', 'a sync']
  if (!sync.isConfirmed) report(clause, `completes ${name} before a quorum has confirmed the leader`)
  if (Zxids.isBefore(reached, sync.covers))
    report(clause, `completes ${name} at ${Zxids.show(reached)}, although it must cover ${Zxids.show(sync.covers)}`)
}
