/**
 * Reads the descriptions of clause and invariant ids from the checkout or installed package.
 *
 * A *clause* is a numbered rule of the specification in spec/clauses, such as SYNC-4.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ClauseDescriptions } from '../../../oracle/report/descriptions.js'
import { NO_DESCRIPTIONS, descriptionsOf } from '../../../oracle/report/descriptions.js'
import { parseClauses } from '../../../spec/clauses/parse.js'
import { readClauseTexts, readInvariants } from './clause-files.js'
import { checkout } from '../../../src/shell/node/project.js'

/**
 * Returns the descriptions, or none if the clause files cannot be read. A verdict is still useful if it shows only the
 * clause ids.
 */
export const readClauseDescriptions = (): ClauseDescriptions => {
  try {
    const root = checkout()
    const clauses = parseClauses(readClauseTexts(root))
    return isLeft(clauses) ? NO_DESCRIPTIONS : descriptionsOf(clauses.right, readInvariants(root))
  } catch {
    return NO_DESCRIPTIONS
  }
}
