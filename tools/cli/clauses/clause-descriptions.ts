/** Reads the descriptions of clause and invariant ids from the checkout or installed package. */
import type { ClauseDescriptions } from '../../../oracle/report/descriptions.js'
import { descriptionsOf } from '../../../oracle/report/descriptions.js'
import type { Invariant } from '../../../spec/clauses/invariants.js'
import type { Clause } from '../../../spec/clauses/parse.js'
import { readClauses, readInvariants } from './clause-files.js'
import { checkout } from '../../../src/host/node/project.js'
import { problemOf } from '../../../src/host/runtime/problem.js'

/** Returns the clauses and invariants. If their files are unreadable, it only warns: a verdict may have taken hours. */
export const readRules = (): { readonly clauses: readonly Clause[]; readonly invariants: readonly Invariant[] } => {
  try {
    return { clauses: readClauses(), invariants: readInvariants(checkout()) }
  } catch (error) {
    process.stderr.write(`warning: the verdict lacks the descriptions of its clauses: ${problemOf(error)}\n`)
    return { clauses: [], invariants: [] }
  }
}

/** Returns the descriptions, or none if their files are unreadable. */
export const readClauseDescriptions = (): ClauseDescriptions => {
  const { clauses, invariants } = readRules()
  return descriptionsOf(clauses, invariants)
}
