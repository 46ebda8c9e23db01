/** A run of our core, as the fuzzer and the explorer check it: against the specification, and per connection. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { State } from '../../spec/state.js'
import { initialState, put } from '../../spec/state.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { Connection } from './connections.js'
import { connectionKeyOf, connectionStepOf, findMiscounted, showConnection } from './connections.js'
import type { IsSame } from './mapping.js'
import { explain } from './mapping.js'
import type { Observation } from './observation.js'
import type { Explained, Refusal } from './refusal.js'
import { firstFalse, refusalOf } from './refusal.js'

/** What the check remembers of the observations so far. It is plain, immutable data. */
export interface Run {
  readonly state: State
  readonly connections: ReadonlyMap<string, Connection>
  /** The servers that have crashed, and have since neither joined a leader nor begun to lead. */
  readonly idle: ReadonlySet<ServerId>
}

/** Returns a run without observations. All servers have the history `origin`. */
export const startRun = (quorums: QuorumSystem, origin: Zxid): Run => ({
  state: initialState(quorums, origin),
  connections: new Map(),
  idle: new Set(),
})

/** Returns the run after an observation and the step that explains it, or the first guard that forbids it. */
export const advance = (
  { state, connections, idle }: Run,
  id: ServerId,
  seen: Observation,
  isSame?: IsSame,
): Either<Refusal, { readonly run: Run; readonly step: Explained }> => {
  const explained = explain(state, id, seen, isSame)
  if (isLeft(explained)) return explained
  const step = explained.right
  // A restarted server must follow or lead again before it takes a step of the protocol.
  if (idle.has(id) && step.next !== state && !WITHOUT_ROLE.includes(seen.kind))
    return left(refusalOf(id, step, 'a crash ends all connections', ['the server has not rejoined since its restart']))
  const miscounted = findMiscounted(state, connections, id, seen)
  if (miscounted !== undefined)
    return left(
      refusalOf(id, step, 'each counted server has responded on its current connection', [
        `server ${miscounted} has not`,
      ]),
    )
  const key = connectionKeyOf(state, id, seen)
  const connection = connections.get(key)
  const { guards, next } = connectionStepOf(state, connection, id, seen)
  const guard = firstFalse(guards)
  if (guard !== undefined) return left(refusalOf(id, step, guard, showConnection(connection)))
  const updated = next === undefined || next === connection ? connections : put(connections, key, next)
  return right({ step, run: { state: step.next, connections: updated, idle: idleAfter(idle, id, seen) } })
}

/** The steps that a server may take before it follows or leads again. */
const WITHOUT_ROLE: readonly Observation['kind'][] = [
  'Crashed',
  'Restored',
  'Flushed',
  'Promised',
  'LostDisk',
  'ReportedLoss',
]

const idleAfter = (idle: Run['idle'], id: ServerId, seen: Observation): Run['idle'] => {
  if (seen.kind === 'Crashed') return new Set(idle).add(id)
  const hasRole =
    seen.kind === 'Joined' || seen.kind === 'ReportedLoss' || (seen.kind === 'Promised' && seen.leader === id)
  return hasRole ? new Set([...idle].filter((each) => each !== id)) : idle
}
