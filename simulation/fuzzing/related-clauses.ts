/** Infers the clauses that a failure report names. */
import type { Violation } from '../world/state.js'
import type { ClauseId } from '../../src/core/clause.js'
import { clauseIds } from '../../src/core/clause.js'

/** Maps each property that the simulator checks to the clause that maintains it. */
const clauseOfProperty: ReadonlyMap<string, ClauseId> = new Map([
  ['H1', 'BCAST-1'],
  ['H2', 'BCAST-1'],
  ['H3', 'BCAST-2'],
  ['H4', 'SYNC-4'],
  ['E1', 'SYNC-2'],
  ['E2', 'DISC-4'],
  ['Q1', 'SYNC-3'],
  ['Q2', 'BCAST-5'],
  ['COMMITTED-DURABLE', 'SYNC-4'],
  ['INTEGRITY', 'BCAST-2'],
  ['TOTAL-ORDER', 'BCAST-6'],
  ['PRIMARY-INTEGRITY', 'DISC-5'],
  ['LEADERSHIP', 'DISC-2'],
  ['LIVENESS', 'BCAST-8'],
])

/**
 * Returns the clauses related to a violation, most relevant first:
 * 1. the violated clause
 * 2. clauses mentioned in the checker's message
 * 3. the clause that maintains the violated property
 *
 * If there are none and a server threw an exception (TOTAL), returns the clauses that the last step cited. Other
 * checks can fail long after the cause, so the last step says nothing about them.
 */
export const clausesOf = ({ clause, what }: Violation, lastStep: readonly ClauseId[] = []): readonly ClauseId[] => {
  const property = clauseOfProperty.get(clause)
  const named = Array.from(what.matchAll(/\b[A-Z]+-\d+\b/g)).map(([id]) => id)
  const known = [clause, ...named].flatMap((id) => clauseIds.find((other) => other === id) ?? [])
  const about = [...new Set([...known, ...(property === undefined ? [] : [property])])]
  return about.length === 0 && clause === 'TOTAL' ? lastStep : about
}
