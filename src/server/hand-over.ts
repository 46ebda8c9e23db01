/**
 * Graceful leader shutdown, which minimizes downtime and the number of requests with an unknown outcome.
 *
 * The leader stops accepting requests and completes its outstanding proposals. It then disconnects its followers and
 * helps them elect a successor (ELEC-14).
 */
import { quorumsOf } from '../core/membership.js'
import { votersOf } from '../core/quorum.js'
import type { ServerEvent } from './event.js'
import type { Server } from './state.js'

/** Returns whether the server leads other voters, so that a hand-over shortens their outage. */
export const canHandOver = ({ peer }: Server): boolean =>
  peer.service.kind === 'Leader' && votersOf(quorumsOf(peer)).length > 1

/** Returns whether the current stage of a hand-over has nothing left to wait for. */
export const isStageComplete = ({ handOver, leadership, peer: { role } }: Server): boolean =>
  handOver === 'Draining'
    ? (leadership?.outstanding.length ?? 0) === 0
    : handOver === 'Voting' && (role.kind !== 'Stopped' || role.votes === undefined)

/** Returns whether a hand-over keeps an event from its handler. A client then reconnects to another server. */
export const isWithheld = ({ handOver }: Server, event: ServerEvent): boolean =>
  handOver !== undefined &&
  (handOver !== 'Draining' ||
    event.kind === 'ClientConnect' ||
    event.kind === 'ClientRequested' ||
    (event.kind === 'Received' && event.packet.type === 'REQUEST'))
