/**
 * The model of fast leader election, with the core's own rules, notifications and timers. The abstract election in
 * oracle.ts allows any outcome, so it checks safety in more cases. This model checks the election itself and its
 * interaction with the later phases.
 *
 * Modelling assumptions:
 * - All servers start together, with their first notifications in flight.
 * - Notification channels are FIFO and lose messages only when the receiver crashes. The abstract election covers any
 *   result that further losses could cause (ELEC-12).
 * - The timer `election.finalize` ends the wait for a better vote. Once set, it may fire at any time, even before a
 *   message in flight arrives.
 * - `election.resend` fires only when no notification to or from the server is in flight.
 * - A server that has decided connects to its leader at any later time, or times out first.
 *
 * The model bounds how often servers enter LOOKING. A transition that exceeds the bound is checked, but the search does
 * not continue from it. Each election is finite, because a notification gets at most one response and votes only
 * increase.
 */
import { defaultLimits } from '../../../src/core/config.js'
import type { Event } from '../../../src/core/event.js'
import { step } from '../../../src/core/peer.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Peer } from '../../../src/core/peer.js'
import type { Role } from '../../../src/core/state.js'
import { checkVoteOrder, checkWinningRound } from '../../checks/elections.js'
import type { Violation } from '../../refinement/violation.js'
import type { Semantics } from './semantics.js'
import { configurationOf } from './oracle.js'
import type { Transaction } from './node-state.js'
import { normalizePeer } from './node-state.js'

/** Normalizes a peer like `normalizePeer`, but keeps the round, the received votes and the winning vote. */
const normalizeWithVotes = (peer: Peer<Transaction>): Peer<Transaction> => {
  const normalized = normalizePeer(peer)
  return { ...normalized, round: peer.round, role: withVotes(normalized.role, peer.role) }
}

/** Copies the election state of `role`, which normalization erased, back into the `normalized` role. */
const withVotes = (normalized: Role<Transaction>, role: Role<Transaction>): Role<Transaction> => {
  switch (role.kind) {
    case 'Stopped':
      return role
    case 'Looking':
      // The model ignores timer durations.
      return { ...role, resendAfterMs: 0 }
    case 'Following':
    case 'Observing':
    case 'Leading':
      return 'finalVote' in normalized ? { ...normalized, finalVote: role.finalVote } : normalized
  }
}

/** Checks ELEC-3 and ELEC-7 with the simulator's election checkers. */
const violationOf: Semantics['violationOf'] = (before, event, after) => {
  let violation: Violation | undefined
  const report = (id: string, what: string): void => {
    violation ??= { id, what, clauses: [id] }
  }
  checkWinningRound(before, after, votersOf(before.configuration.committed.quorums).length, report)
  checkVoteOrder(before, beforeDecision(before, event, after), report)
  return violation
}

/**
 * One notification can both change a server's vote and end the election. In that case, returns the state between the
 * two, so that the new vote can be checked. Otherwise returns `after`.
 */
const beforeDecision = (
  { role }: Peer<Transaction>,
  event: Event<Transaction>,
  after: Peer<Transaction>,
): Peer<Transaction> =>
  role.kind === 'Looking' &&
  // A role has a `finalVote` once the election has ended.
  'finalVote' in after.role &&
  event.kind === 'Notified' &&
  event.notification.state === 'LOOKING'
    ? { ...after, role: { ...role, proposal: after.role.finalVote.vote } }
    : after

export const fastElection: Semantics = {
  hasElections: true,
  hasDeadlines: false,
  step,
  configurationOf: (rules, self, members, voters, window = defaultLimits.committedWindow, reconfiguration) => ({
    ...configurationOf(rules, self, members, voters, window, reconfiguration),
    rules,
  }),
  normalize: normalizeWithVotes,
  violationOf,
}
