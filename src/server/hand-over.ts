/**
 * Graceful leader shutdown, which minimizes downtime and the number of requests with an unknown outcome.
 *
 * The leader stops accepting requests and completes its outstanding proposals. It then disconnects its followers and
 * helps them elect a successor (ELEC-14).
 */
import { shutdownVoteOf } from '../core/election/shutdown-vote.js'
import { committedZxid } from '../core/history.js'
import { allVoters } from '../core/membership.js'
import type { Notified, ServerEvent } from './event.js'
import type { Server, Turn } from './state.js'

/** Returns whether the server leads other voters, so that a hand-over shortens their outage. */
export const canHandOver = ({ peer }: Server): boolean => peer.service.kind === 'Leader' && allVoters(peer).length > 1

/** Returns whether the current stage of a hand-over has nothing left to wait for. */
export const isStageComplete = ({ handOver, leadership }: Server): boolean =>
  handOver?.stage === 'Draining' ? (leadership?.outstanding.length ?? 0) === 0 : handOver?.stage === 'Voted'

/** Returns whether a hand-over keeps an event from its handler. A client then reconnects to another server. */
export const isWithheld = ({ handOver }: Server, event: ServerEvent): boolean =>
  handOver !== undefined &&
  (handOver.stage !== 'Draining' ||
    event.kind === 'ClientConnect' ||
    event.kind === 'ClientRequested' ||
    (event.kind === 'Received' && event.packet.type === 'REQUEST'))

/** Records a vote, and casts the final one once the other voters agree on a successor. */
export const collectVote = ({ clauses, effects, server }: Turn, { from, notification }: Notified): void => {
  const { handOver, peer } = server
  const voters = allVoters(peer)
  if (handOver?.stage !== 'Voting' || !voters.includes(from)) return
  const votes = new Map(handOver.votes).set(from, notification)
  const { version } = peer.configuration.committed
  const finalVote = shutdownVoteOf(peer.self, voters, version, committedZxid(peer.history), votes)
  server.handOver = { stage: finalVote === undefined ? 'Voting' : 'Voted', votes }
  if (finalVote === undefined) return
  clauses.push('ELEC-14')
  for (const to of voters) if (to !== peer.self) effects.push({ kind: 'Notify', to, notification: finalVote })
}
