/**
 * The model of a server for the progress check. It runs the real election, and its timers have real deadlines. Unlike
 * the safety models, it keeps everything that recovery reads: retries, backoff, suspects and the failure detectors.
 */
import type { Peer } from '../../../src/core/peer.js'
import { serialize } from '../engine/intern.js'
import type { Abstraction } from './abstraction.js'
import { fastElection } from './fast-election.js'
import type { NodeState, Transaction } from './node-state.js'
import { normalizePeer } from './node-state.js'
import type { Semantics } from './semantics.js'

/** Renumbers the pending writes like `normalizePeer`, and sorts the learners. Erases nothing. */
const normalize = (peer: Peer<Transaction>): Peer<Transaction> => {
  const { round, failedLeaders, role } = peer
  const sorted = role.kind === 'Leading' ? { ...role, learners: role.learners.toSorted((a, b) => a.id - b.id) } : role
  return { ...normalizePeer(peer), round, failedLeaders, role: sorted }
}

export const timed: Semantics = { ...fastElection, hasDeadlines: true, normalize, violationOf: () => undefined }

/** Serializes a server state. The failed leaders become a list, because their order matters (ELEC-15). */
export const serializeTimedNode = ({ peer, disk, writes }: NodeState): string =>
  serialize([{ ...peer, failedLeaders: [...peer.failedLeaders] }, disk, writes])

/** A specification with one state, which allows every step. The progress check leaves safety to the other models. */
export const noAbstraction: Abstraction = {
  initial: 0,
  applyStep: () => 0,
  permute: () => 0,
  textOf: () => '',
  highOf: () => 0,
  lowOf: () => 0,
  size: () => 1,
}
