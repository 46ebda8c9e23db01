/** Infers the clauses that a failure report names. */
import type { Violation } from '../world/state.js'
import type { ClauseId } from '../../src/core/clause.js'
import { clauseIds } from '../../src/core/clause.js'

/**
 * Returns the violated clause, and then the clauses in the checker's message. A violated invariant adds none, because
 * its check cannot tell which clause has failed.
 *
 * If there are none and a server threw an exception (TOTAL), returns the clauses that the last step cited. Other
 * checks can fail long after the cause, so the last step says nothing about them.
 */
export const clausesOf = ({ clause, what }: Violation, lastStep: readonly ClauseId[] = []): readonly ClauseId[] => {
  const named = Array.from(what.matchAll(/\b[A-Z]+-\d+\b/g)).map(([id]) => id)
  const known = [clause, ...named].flatMap((id) => clauseIds.find((other) => other === id) ?? [])
  const about = [...new Set(known)]
  return about.length === 0 && clause === 'TOTAL' ? lastStep : about
}
