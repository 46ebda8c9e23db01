/**
 * Implements `zab local`. This module is loaded on demand.
 *
 * The command checks each step of one real server against the formal model (the *abstract* system). A *product state*
 * pairs a server state with an abstract state.
 */
import { noFault } from '../../../proofs/faults/fault.js'
import type { LocalCheck } from '../../../proofs/local/check.js'
import { checkLocally } from '../../../proofs/local/check.js'
import { showCounterexample, showLocalTransition } from '../../../proofs/local/counterexample.js'
import type { LocalBounds } from '../../../proofs/local/model.js'
import { coreFaults } from '../../../proofs/museum/catalogue.js'
import { reportUsageError } from '../output.js'
import type { SearchFlags, SearchReport } from './search.js'
import { runSearch } from './search.js'
import { showCount, showDuration } from '../../../src/service/format.js'

export interface Flags extends LocalBounds, SearchFlags {
  readonly fault?: string
}

/** Runs the local check, prints the result and returns the exit code. */
export const localCommand = (flags: Flags): number => {
  const { decides, epochs, transactions, writes, fault } = flags
  const subject = fault === undefined ? noFault : coreFaults.get(fault)
  if (subject === undefined)
    return reportUsageError(`unknown fault '${fault ?? ''}'. Choose one of:\n  ${[...coreFaults.keys()].join('\n  ')}`)
  const bounds = { decides, epochs, transactions, writes }
  return runSearch(
    flags,
    (shouldContinue) => checkLocally(bounds, { subject, shouldContinue }),
    (result, seconds) => reportOf(result, bounds, seconds),
  )
}

/** Formats the verdict, bounds and statistics of a finished check as text and as JSON. */
const reportOf = (
  { counterexample, servers, ...statistics }: LocalCheck,
  bounds: LocalBounds,
  seconds: number,
): SearchReport => {
  const { decides, epochs, transactions, writes } = bounds
  const { verdict, pairs, abstract, events, roles } = statistics
  const failure = counterexample && {
    violation: counterexample.violation,
    steps: counterexample.path.map(showLocalTransition),
  }
  return {
    verdict,
    counterexample: counterexample && showCounterexample(counterexample),
    details: [
      `the ${decides} can form a quorum alone; ` +
        `epochs: ${epochs}, transactions per epoch: ${transactions}, writes in flight: ${writes}`,
      `${showCount(pairs)} product states, ${showCount(servers.length)} server states, ` +
        `${showCount(abstract)} abstract states, ${showCount(events)} events; ${showDuration(seconds * 1000)}`,
      ...Object.entries(roles).map(([role, count]) => `${showCount(count).padStart(12)}  ${role}`),
    ],
    json: { bounds, seconds, servers: servers.length, ...statistics, ...failure },
  }
}
