/**
 * Fast equivalents of `{ ...state, field }`, for the fields that change with every transaction. A spread would more
 * than double the core's CPU time per write, so these functions list each field. The file also holds the core's
 * other V8 workarounds. The protocol does not depend on them.
 */
import { flatten } from 'fp-ts/lib/ReadonlyArray.js'
import type { History } from './history.js'
import type { Leading, Learner, LearnerStage, Peer, Role } from './state.js'

/** Returns `{ ...peer, history, nextToken, pending, role }`. */
const copyPeer = <T, R extends Role<T>>(
  peer: Peer<T>,
  { history, nextToken, pending, role }: Pick<Peer<T, R>, 'history' | 'nextToken' | 'pending' | 'role'>,
): Peer<T, R> => ({
  self: peer.self,
  configuration: peer.configuration,
  acceptedEpoch: peer.acceptedEpoch,
  currentEpoch: peer.currentEpoch,
  history,
  incomplete: peer.incomplete,
  round: peer.round,
  failedLeaders: peer.failedLeaders,
  missedPromise: peer.missedPromise,
  attempt: peer.attempt,
  incarnation: peer.incarnation,
  nextToken,
  pending,
  role,
  service: peer.service,
})

/** Returns `{ ...peer, history }`. */
export const withHistory = <T, R extends Role<T>>(peer: Peer<T, R>, history: History<T>): Peer<T, R> =>
  copyPeer(peer, { history, nextToken: peer.nextToken, pending: peer.pending, role: peer.role })

/** Returns `{ ...peer, role }`. */
export const withRole = <T, R extends Role<T>>(peer: Peer<T>, role: R): Peer<T, R> =>
  copyPeer(peer, { history: peer.history, nextToken: peer.nextToken, pending: peer.pending, role })

/** Returns `{ ...peer, nextToken, pending }`. */
export const withWrites = <T, R extends Role<T>>(
  peer: Peer<T, R>,
  { nextToken, pending }: Pick<Peer<T>, 'nextToken' | 'pending'>,
): Peer<T, R> => copyPeer(peer, { history: peer.history, nextToken, pending, role: peer.role })

/** Returns `{ ...role, phase, learners, ownAck }`. */
export const copyLeading = (
  role: Leading,
  { phase, learners, ownAck }: Pick<Leading, 'phase' | 'learners' | 'ownAck'>,
): Leading => ({
  kind: 'Leading',
  finalVote: role.finalVote,
  summary: role.summary,
  phase,
  learners,
  committedFloor: role.committedFloor,
  ownAck,
  lagMark: role.lagMark,
  overdueMark: role.overdueMark,
  lagMarkAge: role.lagMarkAge,
})

/** Returns `{ ...learner, stage }`. */
export const copyLearner = (learner: Learner, { stage }: { readonly stage: LearnerStage }): Learner => {
  const { id, isObserver, isCounted, activity, isOverdue } = learner
  return { id, isObserver, isCounted, stage, activity, isOverdue }
}

/** Returns `elements.flatMap(expand)`, which is slow in V8. Most commits have a single entry. */
export const concatMap = <A, B>(elements: readonly A[], expand: (element: A) => readonly B[]): readonly B[] => {
  const [only] = elements
  return only !== undefined && elements.length === 1 ? expand(only) : flatten(elements.map(expand))
}
