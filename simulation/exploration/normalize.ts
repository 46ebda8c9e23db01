/** Resets the fields of a server that do not affect the explored behaviour, so that equivalent states are equal. */
import { NO_FAILED_LEADERS } from '../../src/core/election/suspects.js'
import type { Peer } from '../../src/core/peer.js'
import type { Sequence } from '../../src/core/sequence.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Completion, Role } from '../../src/core/state.js'
import * as Zxids from '../../src/core/zxid.js'

/** Without `hasElections`, the election oracle decides, so the round and the votes are reset too. */
export const normalize = <T>(peer: Peer<T>, hasElections: boolean): Peer<T> => ({
  ...peer,
  history: { ...peer.history, entries: rebuild(peer.history.entries) },
  round: hasElections ? peer.round : 0n,
  failedLeaders: NO_FAILED_LEADERS,
  // Tokens and incarnations grow forever, but only their order matters.
  nextToken: peer.pending.length + 1,
  incarnation: 0,
  pending: renumberIncarnations(peer),
  role: withoutClocks(hasElections ? peer.role : withoutVotes(peer.role)),
})

/** Equal sequences may have different layouts in memory. Rebuilt ones do not. */
const rebuild = <A>(sequence: Sequence<A>): Sequence<A> => Sequences.fromArray(Sequences.toArray(sequence))

/** Numbers the roles that have pending writes: 0 for the current one, and −1, −2 and so on for earlier ones. */
const renumberIncarnations = ({ pending, incarnation }: Peer<unknown>): Sequence<Completion> => {
  const completions = Sequences.toArray(pending)
  const waiting = completions.flatMap((each) => (each.kind === 'Nothing' ? [] : [each.incarnation]))
  const latestFirst = [...new Set([incarnation, ...waiting])].toSorted((one, other) => other - one)
  const numberOf = (other: number): number => latestFirst.indexOf(incarnation) - latestFirst.indexOf(other)
  return Sequences.fromArray(
    completions.map((each) => (each.kind === 'Nothing' ? each : { ...each, incarnation: numberOf(each.incarnation) })),
  )
}

const withoutVotes = <T>(role: Role<T>): Role<T> => {
  const blank = { zxid: Zxids.ZERO, peerEpoch: 0 }
  if (role.kind === 'Stopped') return role
  // With `finalizing`, the oracle's notification ends the election at once.
  if (role.kind === 'Looking')
    return {
      ...role,
      proposal: { ...blank, leader: 0 },
      received: new Map(),
      outOfElection: new Map(),
      finalizing: true,
    }
  return {
    ...role,
    finalVote: { ...role.finalVote, vote: { ...blank, leader: role.finalVote.vote.leader }, round: 0n },
  }
}

/** Resets the fields that measure time or count attempts. The explorer's timeouts occur regardless of them. */
const withoutClocks = <T>(role: Role<T>): Role<T> => {
  switch (role.kind) {
    case 'Stopped':
      return role
    case 'Looking':
      return { ...role, resendAfterMs: 0, lookingMs: 0, overdueAfterMs: 1 }
    case 'Following':
    case 'Observing': {
      const { phase } = role
      const active = { ...role, activity: 'active' } as const
      if ('attemptsLeft' in phase) return { ...active, phase: { ...phase, attemptsLeft: ATTEMPTS } }
      if (!('batch' in phase)) return active
      return { ...active, phase: { ...phase, batch: { ...phase.batch, entries: rebuild(phase.batch.entries) } } }
    }
    case 'Leading': {
      const learners = role.learners.map((learner) => ({ ...learner, activity: 'active', isOverdue: false }) as const)
      return {
        ...role,
        lagMark: Zxids.ZERO,
        overdueMark: Zxids.ZERO,
        lagMarkAge: 0,
        learners: learners.sort((one, other) => one.id - other.id),
      }
    }
  }
}

/** A learner never runs out of attempts to connect. The action `GiveUp` covers that case. */
const ATTEMPTS = 20
