/**
 * The state of one server and its disk. States are normalized, so that irrelevant differences do not enlarge the state
 * space.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Peer } from '../../../src/core/peer.js'
import * as Sequences from '../../../src/core/sequence.js'
import { NO_FAILED_LEADERS } from '../../../src/core/election/suspects.js'
import type { Completion, FinalVote, Looking, Role } from '../../../src/core/state.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Storage } from '../../refinement/disk.js'
import { serialize } from '../engine/intern.js'

/** Transactions are numbered from 1 in submission order. */
export type Transaction = number

/** For each unsynced write, `peer.pending` records what the core does once that write is durable. */
export interface NodeState extends Storage<Transaction> {
  readonly peer: Peer<Transaction>
}

// --- normalization

/**
 * Resets the fields that depend only on elections, clocks or memory layout, so that equivalent states compare equal:
 * - The round, the votes and the record of past failures are reset, because oracle.ts replaces the election. See
 *   fast-election.ts for the variant that keeps votes.
 * - Pending writes are renumbered from 1. `incarnation`, which counts role changes, becomes 0. Earlier roles that still
 *   have pending writes become −1, −2, and so on.
 * - The fields that detect silent or slow peers are reset, and so are connection attempts. The explorer fires timeouts
 *   regardless of them.
 * - Learners are sorted by id, and each `Sequence` is rebuilt so that equal contents have equal layouts.
 */
export const normalizePeer = (peer: Peer<Transaction>): Peer<Transaction> => ({
  ...peer,
  history: { ...peer.history, entries: Sequences.fromArray(Sequences.toArray(peer.history.entries)) },
  round: 0n,
  failedLeaders: NO_FAILED_LEADERS,
  incarnation: 0,
  nextToken: peer.pending.length + 1,
  pending: normalizePending(peer),
  role: normalizeRole(peer.role),
})

/**
 * Renumbers the role that issued each pending write: 0 for the current role, and −1, −2, etc. for earlier ones. The
 * writes of earlier roles are kept, to test that the core ignores their completion (RECV-13).
 */
const normalizePending = ({ pending, incarnation }: Peer<Transaction>): Sequences.Sequence<Completion> => {
  const completions = Sequences.toArray(pending)
  const incarnations = new Set([incarnation, ...completions.flatMap(incarnationOf)])
  const latestFirst = [...incarnations].toSorted((one, other) => other - one)
  return Sequences.fromArray(
    completions.map((completion) =>
      completion.kind === 'Nothing'
        ? completion
        : {
            ...completion,
            incarnation: latestFirst.indexOf(incarnation) - latestFirst.indexOf(completion.incarnation),
          },
    ),
  )
}

const incarnationOf = (completion: Completion): readonly number[] =>
  completion.kind === 'Nothing' ? [] : [completion.incarnation]

type LearnerPhase = Extract<Role<Transaction>, { readonly kind: 'Following' | 'Observing' }>['phase']

/** Resets a learner's connection attempts, and rebuilds its received entries so that equal lists serialize equally. */
const normalizePhase = (phase: LearnerPhase): LearnerPhase => {
  if (phase.kind === 'Connecting' || phase.kind === 'AwaitingLeaderInfo') return { ...phase, attemptsLeft: ATTEMPTS }
  if (!('batch' in phase)) return phase
  const entries = Sequences.fromArray(Sequences.toArray(phase.batch.entries))
  return { ...phase, batch: { ...phase.batch, entries } }
}

/**
 * Resets the parts of a role that the explorer ignores: votes, activity tracking and connection attempts. Also sorts
 * the learners, so that equal roles serialize equally.
 */
const normalizeRole = (role: Role<Transaction>): Role<Transaction> => {
  switch (role.kind) {
    case 'Stopped':
      return role
    case 'Looking':
      return { ...looking, waiting: role.waiting }
    case 'Following':
    case 'Observing':
      return { ...role, finalVote: voteFor(role.leader), activity: 'active', phase: normalizePhase(role.phase) }
    case 'Leading':
      return {
        ...role,
        finalVote: voteFor(role.finalVote.vote.leader),
        lagMark: Zxids.ZERO,
        lagMarkAge: 0,
        learners: role.learners
          .map((learner) => ({ ...learner, activity: 'active' as const, isOverdue: false }))
          .sort((a, b) => a.id - b.id),
      }
  }
}

/** A constant number of remaining connection attempts. The explorer makes a learner give up with a timeout instead. */
const ATTEMPTS = 20

/** Returns the normalized winning vote for `leader`. */
export const voteFor = (leader: ServerId): FinalVote => ({
  vote: { leader, zxid: Zxids.ZERO, peerEpoch: 0 },
  round: 0n,
})

/**
 * The normalized LOOKING role. The caller keeps the list of waiting learners, because they may have connected while
 * this server was the leader.
 */
const looking: Looking = {
  kind: 'Looking',
  proposal: { leader: 0, zxid: Zxids.ZERO, peerEpoch: 0 },
  received: new Map(),
  outOfElection: new Map(),
  resendAfterMs: 0,
  finalizing: true,
  waiting: new Map(),
}

/** Serializes a normalized server state without its configuration. Used for models without reconfiguration. */
export const serializeNode = ({ peer, disk, writes }: NodeState): string =>
  // The configuration never changes here, so a short placeholder replaces it.
  serialize([{ ...withoutConstantFields(peer), configuration: 0 }, disk, writes])

/** Serializes a normalized server state including its configuration. */
export const serializeNodeWithConfiguration = ({ peer, disk, writes }: NodeState): string =>
  serialize([withoutConstantFields(peer), disk, writes])

/** Omits fields that are constant after normalization, to shorten the serialized state. */
const withoutConstantFields = (peer: Peer<Transaction>): object => ({
  ...peer,
  failedLeaders: undefined,
  role: { ...peer.role, lagMarkAge: undefined },
})

/** Returns true if the server has an open connection to its leader. */
export const isLinked = ({ role }: Peer<Transaction>): boolean =>
  (role.kind === 'Following' || role.kind === 'Observing') && role.phase.kind !== 'Connecting'
