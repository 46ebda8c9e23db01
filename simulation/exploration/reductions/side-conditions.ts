/**
 * Side conditions: the assumptions that the reductions make about the implementation. A reduction could hide a bug that
 * breaks such an assumption. The side conditions are therefore checked in every reachable server state.
 *
 * A *write completion* is the core's note of what to do once a pending write is durable. `incarnation` numbers the
 * server's roles: 0 is the current role, and negative values are earlier roles.
 */
import type { CoreConfig } from '../../../src/core/config.js'
import type { Effect } from '../../../src/core/effect.js'
import * as Histories from '../../../src/core/history.js'
import type { Peer, Step } from '../../../src/core/peer.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Completion } from '../../../src/core/state.js'
import type { Violation } from '../../refinement/violation.js'
import { serialize } from '../engine/intern.js'
import type { Reductions } from '../reductions.js'
import type { Semantics } from '../system/semantics.js'
import type { SideConditionCheck } from '../system/ensemble.js'
import { takeStep } from '../system/node-step.js'
import type { NodeState, Transaction } from '../system/node-state.js'

/** Returns a checker for the side conditions of the enabled reductions, or undefined if they have none. */
export const makeSideConditionCheck = ({
  syncsAtOnce,
  syncWhatIsAwaited,
}: Reductions): SideConditionCheck | undefined => {
  if (!syncsAtOnce && !syncWhatIsAwaited) return undefined
  return (config, node, semantics) => {
    if (!isUnaffectedByStaleCompletions(config, node.peer, semantics))
      return makeViolation(node, 'acts on a write completion that belongs to an earlier role', 'RECV-13')
    return syncWhatIsAwaited ? checkSyncBatching(config, node, semantics) : undefined
  }
}

const makeViolation = ({ peer }: NodeState, what: string, clause: string): Violation => ({
  id: 'side condition of a reduction',
  what: `server ${peer.self} ${what}`,
  clauses: [clause],
})

/** Checks that one fsync of all n pending writes has the same result as an fsync of n − 1 and then of the last. */
const checkSyncBatching = (config: CoreConfig, node: NodeState, semantics: Semantics): Violation | undefined => {
  const count = node.writes.length
  if (count < 2) return undefined
  const all = takeStep(config, node, { kind: 'Sync', count }, semantics)
  if (all.violation !== undefined) return all.violation
  const first = takeStep(config, node, { kind: 'Sync', count: count - 1 }, semantics)
  const last = takeStep(config, first.node, { kind: 'Sync', count: 1 }, semantics)
  return serialize([all.node, all.outputs]) === serialize([last.node, [...first.outputs, ...last.outputs]])
    ? undefined
    : makeViolation(node, 'behaves differently when two writes are synced together instead of separately', 'RECV-6')
}

/**
 * Checks that the server ignores write completions from earlier roles, which makes their timing irrelevant (RECV-13).
 * It inserts stale completions before the pending ones and expects the same behaviour as without them.
 */
const isUnaffectedByStaleCompletions = (config: CoreConfig, peer: Peer<Transaction>, semantics: Semantics): boolean => {
  const stale = staleCompletions(peer)
  const withStale: Peer<Transaction> = {
    ...peer,
    nextToken: peer.nextToken + stale.length,
    pending: Sequences.fromArray([...stale, ...Sequences.toArray(peer.pending)]),
  }
  /** Serializes the step in which all stale writes and the first `count` real writes become durable. */
  const after = (count: number): string =>
    serializeStep(semantics, semantics.step(config, withStale, { kind: 'Persisted', token: stale.length + count }))
  // The stale completions alone must change nothing. Followed by the real ones, they must act like the real ones alone.
  const pendingCount = peer.pending.length
  return (
    after(0) === serializeStep(semantics, { state: peer, effects: [], clauses: [] }) &&
    (pendingCount === 0 ||
      after(pendingCount) ===
        serializeStep(semantics, semantics.step(config, peer, { kind: 'Persisted', token: pendingCount })))
  )
}

/** Returns sample write completions from an earlier role, one of each kind. */
const staleCompletions = ({ history }: Peer<Transaction>): readonly Completion[] => [
  { kind: 'PromiseStored', incarnation: -1 },
  { kind: 'HistoryStored', incarnation: -1 },
  { kind: 'EpochStored', incarnation: -1 },
  { kind: 'Entry', incarnation: -1, zxid: Histories.lastZxid(history) },
]

/** Serializes a step without its write tokens, because inserting stale completions changes the token numbers. */
const serializeStep = (semantics: Semantics, { state, effects }: Step<Transaction>): string =>
  serialize([semantics.normalize(state), effects.map(withoutToken)])

const withoutToken = (effect: Effect<Transaction>): Effect<Transaction> =>
  effect.kind === 'Persist' ? { ...effect, token: 0 } : effect
