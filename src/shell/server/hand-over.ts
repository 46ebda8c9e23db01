/**
 * Graceful leader shutdown, which minimizes downtime and the number of requests with an unknown outcome.
 *
 * The leader stops accepting requests and completes its outstanding proposals. It then disconnects its followers and
 * helps them elect a successor (ELEC-14).
 */
import { defaultTiming } from '../../core/config.js'
import type { ServerId } from '../../core/configuration.js'
import type { ReceivedVotes } from '../../core/election/shutdown-vote.js'
import { shutdownVoteOf } from '../../core/election/shutdown-vote.js'
import { allVoters } from '../../core/membership.js'
import type { Notification } from '../../core/message.js'
import type { Server } from '../../server/server.js'
import type { Limits } from '../../configuration/limits.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import { waitAtMost } from '../runtime/wait.js'
import type { ServerEngine } from './engine.js'

export interface HandOver {
  /** Called after each step. */
  readonly onStep: (server: Server) => void
  /**
   * Waits for outstanding proposals to commit, or for a timeout. Returns true if this server was leading other voters.
   */
  readonly drain: () => Promise<boolean>
  /** Handles an election notification. */
  readonly onNotification: (from: ServerId, notification: Notification) => void
  /** Waits until the other voters agree on a successor and sends them a final vote. Also resolves on timeout. */
  readonly sendFinalVote: () => Promise<void>
}

/**
 * Creates the graceful shutdown logic for one server.
 * @param notify sends an election notification to another server
 */
export const makeHandOver = (
  engine: Pick<ServerEngine, 'drain' | 'server'>,
  turn: Pick<LoopTurn, 'later'>,
  limits: Limits,
  notify: (to: ServerId, notification: Notification) => void,
): HandOver => {
  /** Ends the wait in `drain`. Set once draining begins. */
  let onDrained: (() => void) | undefined
  /** Ends the wait in `sendFinalVote`. Set once that wait begins. */
  let onAgreed: (() => void) | undefined
  let votes: ReceivedVotes = new Map()
  const onStep = (server: Server): void => {
    if (onDrained !== undefined && !hasOutstandingProposals(server)) onDrained()
  }
  return {
    onStep,
    drain: async () => {
      const server = engine.server()
      if (server.peer.service.kind !== 'Leader' || allVoters(server.peer).length < 2) return false
      engine.drain()
      await waitAtMost(limits.intervalMs, (done) => {
        // Wait for a step that leaves no proposal outstanding. The current state may already qualify.
        onDrained = done
        onStep(server)
      })
      // The messages for the last commit are written at the end of this event loop iteration.
      await new Promise<void>((resolve) => turn.later(resolve))
      return true
    },
    onNotification: (from, notification) => {
      if (onAgreed === undefined) return
      const { peer } = engine.server()
      votes = new Map([...votes, [from, notification]])
      const voters = allVoters(peer)
      const finalVote = shutdownVoteOf(peer.self, voters, peer.configuration.committed.version, votes)
      if (finalVote === undefined) return
      for (const voter of voters) if (voter !== peer.self) notify(voter, finalVote)
      onAgreed()
    },
    // An ordinary election takes finalizeWait, so there is no benefit in helping for longer.
    sendFinalVote: () => waitAtMost(defaultTiming.finalizeWaitMs, (done) => (onAgreed = done)),
  }
}

/** True if this server is the leader and has proposals that it has not applied. */
const hasOutstandingProposals = ({ leadership }: Server): boolean => (leadership?.outstanding.length ?? 0) > 0
