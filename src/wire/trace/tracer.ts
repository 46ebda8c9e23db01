/**
 * Derives a trace from the events and effects of one server process. Real and simulated servers use the same tracer.
 */
import type { ServerId } from '../../core/configuration.js'
import type { Durable, Token } from '../../core/effect.js'
import * as Histories from '../../core/history.js'
import type { ConnectionSide } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { ServerEffect } from '../../server/effect.js'
import type { ServerEvent } from '../../server/event.js'
import type { Packet } from '../../server/packet.js'
import type { Server } from '../../server/state.js'
import type { Transaction } from '../../service/transaction.js'
import type { TraceEventBody } from './line.js'
import type { ContentOf } from './render.js'
import { tracedMessage, tracedNotification, tracedStart, tracedWrite } from './render.js'

/** Hooks that the caller invokes for each server step, in the order listed. */
export interface Tracer {
  /** Called before the server handles an event. */
  readonly onEvent: (event: ServerEvent) => void
  /** Called after the server has handled the event, before any effect runs. */
  readonly afterStep: (server: Server) => void
  /** Called when an effect is executed. */
  readonly onEffect: (effect: ServerEffect) => void
}

export interface TracerOptions {
  readonly contentOf: ContentOf
  /** Returns the learner's source port, if known. */
  readonly connectionOf: (server: ServerId, side: ConnectionSide) => number | undefined
  readonly write: (body: TraceEventBody) => void
}

/** Creates a tracer for one process. The tracer must observe the process from its start. */
export const makeTracer = ({ contentOf, connectionOf, write }: TracerOptions): Tracer => {
  /** Writes that are not yet reported as durable. */
  let pending: { readonly token: Token; readonly durable: Durable<Transaction> }[] = []
  let applied: Zxid | undefined

  /** Returns the trace event for a packet exchanged with server `other`, or undefined if the packet is not traced. */
  const messageEvent = (
    event: 'send' | 'receive',
    other: ServerId,
    side: ConnectionSide,
    packet: Packet,
  ): TraceEventBody | undefined => {
    const message = tracedMessage(packet, contentOf)
    if (message === undefined) return undefined
    const connection = connectionOf(other, side)
    const where = { ...(connection === undefined ? {} : { connection }), message }
    return event === 'send' ? { event, to: other, ...where } : { event, from: other, ...where }
  }
  /** Traces the writes that are now durable. Tokens number the writes in order. */
  const onPersisted = (token: Token): void => {
    const done = pending.filter((request) => request.token <= token)
    pending = pending.filter((request) => request.token > token)
    for (const { durable } of done) for (const body of tracedWrite(durable, contentOf)) write(body)
  }
  return {
    onEvent: (event) => {
      if (event.kind === 'Started') write(tracedStart(event.durable))
      if (event.kind === 'Persisted') onPersisted(event.token)
      if (event.kind !== 'Received') return
      const { from, side, packet } = event
      const body = messageEvent('receive', from, side, packet)
      if (body !== undefined) write(body)
    },
    afterStep: ({ database, peer: { history } }) => {
      const before = applied
      applied = database.lastProcessed
      if (before === applied) return
      for (const body of advance(history, before, applied, contentOf)) write(body)
    },
    onEffect: (effect) => {
      if (effect.kind === 'Persist') pending.push({ token: effect.token, durable: effect.durable })
      if (effect.kind === 'Notify') write(tracedNotification(effect.to, effect.notification))
      if (effect.kind !== 'Send') return
      const body = messageEvent('send', effect.to, effect.side, effect.packet)
      if (body !== undefined) write(body)
    },
  }
}

/**
 * Returns the trace events for the state machine's progress since its previous position. Each transaction in the
 * in-memory history yields an apply event. A jump to any other state yields an install event.
 */
const advance = (
  history: Histories.History<Transaction>,
  before: Zxid | undefined,
  now: Zxid,
  contentOf: ContentOf,
): readonly TraceEventBody[] => {
  const install = (zxid: Zxid): TraceEventBody => ({ event: 'install', zxid: Zxids.show(zxid) })
  // The server has just started, or a snapshot has moved its state backward.
  if (before === undefined || Zxids.isBefore(now, before)) return [install(now)]
  // Transactions up to `history.base` are not in memory, so they appear as one jump. A learner that is
  // catching up may not have reached that base.
  const from = Zxids.max(before, Zxids.isBefore(now, history.base) ? now : history.base)
  return [
    ...(Zxids.isAfter(from, before) ? [install(from)] : []),
    ...Histories.between(history, from, now).map(({ zxid, transaction }) => ({
      event: 'apply' as const,
      zxid: Zxids.show(zxid),
      content: contentOf(transaction),
    })),
  ]
}
