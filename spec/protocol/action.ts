/** The form of the protocol's actions, and the parameters and formulas that several phases share. */
import type { Formula, Relation, Term } from '../logic/formula.js'
import { all, and, choose, different, equal, not, or, variable, when } from '../logic/formula.js'
import type { Action, Definition } from '../logic/system.js'
import { add, define, defineFunction, guard, replace } from '../logic/system.js'
import type { Connection, Epoch, Node, Transaction } from './symbols.js'
import * as Symbols from './symbols.js'

const { atMost, committed, committedIn, committer, earliest, epochBelow, epochOn, isOpen, isSynced } = Symbols
const { learnerOf, c, e, n, t } = Symbols

/** The process that takes an action. A leader that uses its server's disk or state machine also names `server`. */
export interface Actor {
  readonly server?: Term<Node>
  readonly leaderOf?: Term<Epoch>
  /** The server is about to lead this epoch. It may write the leader's memory, but not read what a rival left there. */
  readonly candidateFor?: Term<Epoch>
}

export interface ProtocolAction extends Action {
  readonly actor: Actor
  /** The functions that implement the action. Each is a file in `src/core`, a colon and a name. */
  readonly implementedBy: readonly `${string}.ts:${string}`[]
}

// --- parameters. The one-letter variables n, e, t and c are different: an update ranges over all their values.

export const connection = variable('connection', 'connection')
export const server = variable('server', 'node')
export const quorum = variable('quorum', 'quorum')
export const epoch = variable('epoch', 'epoch')
export const [zxid, point] = [variable('zxid', 'transaction'), variable('point', 'transaction')]
export const [last, commitPoint] = [variable('last', 'transaction'), variable('commitPoint', 'transaction')]

// --- connections

/** The two ends of `connection`: a learner, and the epoch of its leader. */
export const [learner, ownEpoch] = [learnerOf(connection), epochOn(connection)]
export const theLearner: Actor = { server: learner }
export const theLeader: Actor = { leaderOf: ownEpoch }

/** Restricts an update to `connection`. */
export const here = equal(c, connection)

/** A learner ignores every message on a connection that it has abandoned, such as a stale TRUNC. */
export const connectionIsOpen = guard('the connection is open', isOpen(connection))
/** A learner handles DIFF, TRUNC or SNAP before any other message of the sync batch. */
export const batchHasStarted = guard('the learner has started the sync batch', isSynced(connection))

/** The learner starts to use `connection`, and abandons its previous one. */
export const switchTo = (isInUse: Relation<[Connection]>): Definition =>
  define(isInUse, c)(or(here, and(isInUse(c), different(learnerOf(c), learner))))

// --- formulas

/** The server writes `value` to `acceptedEpoch` or to `currentEpoch`. */
export const store = (file: Relation<[Node, Epoch]>, at: Term<Node>, value: Term<Epoch>): Definition =>
  replace(file, n, e)(equal(n, at), equal(e, value))

/** States that `greatest` is the greatest zxid that satisfies the condition. */
export const isGreatest = (greatest: Term<Transaction>, condition: (each: Term<Transaction>) => Formula): Formula =>
  and(condition(greatest), all(t)(when(condition(t)).then(atMost(t, greatest))))

/** The leader of `inEpoch` commits every transaction `t` that satisfies the condition. */
export const commitAll = (inEpoch: Term<Epoch>, condition: Formula): readonly Definition[] => {
  const isEarliest = or(not(committed(t)), epochBelow(inEpoch, earliest(t)))
  return [
    add(committedIn, e, t)(equal(e, inEpoch), condition),
    // Ghost state.
    add(committed, t)(condition),
    defineFunction(committer, t)(choose(and(condition, not(committed(t))), inEpoch, committer(t))),
    defineFunction(earliest, t)(choose(and(condition, isEarliest), inEpoch, earliest(t))),
  ]
}
