/** Checks register histories for linearizability. */
import type { Coverage, Evidence, Verdict } from '../../verdict.js'
import { all, inconclusive } from '../../verdict.js'
import type { RegisterCall, RegisterOperation } from './register.js'
import { orderOf } from './register.js'

export interface RegisterOptions {
  /** The value of a register before its first write. */
  readonly initial: string
  readonly maximumMoves: number
}

/**
 * Checks each register independently and returns the combined verdict.
 * @param source the name of the history in reports
 * @param failed the number of operations of type `:fail`
 */
export const checkRegisters = (
  source: string,
  registers: ReadonlyMap<string, readonly RegisterCall[]>,
  options: RegisterOptions,
  failed = 0,
): Verdict => {
  if (![...registers.values()].some((calls) => calls.some(isCompleted)))
    return inconclusive('the history has no operation of type :ok')
  const counts = new Map([['failed operations', failed]])
  const notChecked = failed === 0 ? [] : [`${source}: whether the operations of type :fail (${failed}) had to fail.`]
  return all([
    ...[...registers].map(([key, calls]) => checkRegister(source, key, calls, options)),
    // This extra verdict only adds the failed operations to the merged coverage.
    { kind: 'Consistent', coverage: { grain: [], counts, notChecked } },
  ])
}

const isCompleted = ({ returned }: RegisterCall): boolean => returned !== undefined

/** Searches for a linearization of one register's calls. The verdict is inconclusive if the search hits its limit. */
const checkRegister = (
  source: string,
  key: string,
  calls: readonly RegisterCall[],
  { initial, maximumMoves }: RegisterOptions,
): Verdict => {
  const { outcome, stuckAt, explained } = orderOf(calls, initial, maximumMoves)
  // A history with a single register uses the empty key.
  const named = key === '' ? 'the register' : `register ${key}`
  const coverage = coverageOf(calls)
  switch (outcome) {
    case 'solved':
      return { kind: 'Consistent', coverage }
    case 'bound':
      return {
        kind: 'Inconclusive',
        reasons: [
          `${source}:${stuckAt[0]?.returned ?? 1}: the search for a valid order reached its move limit after explaining ` +
            `${explained} of ${calls.filter(isCompleted).length} completed operations on ${named}`,
          `Registers that are not listed are linearizable. Raise --max-moves (now ${maximumMoves}), or use more keys with fewer operations each.`,
        ],
        coverage,
      }
    case 'impossible':
      return {
        kind: 'Violation',
        property: 'WRITE-LINEARIZABLE',
        clauses: ['WRITE-LINEARIZABLE', 'READ-2'],
        what: `No linearization of the operations on ${named} explains the observed results.`,
        instead: [],
        evidence: stuckAt.map((call) => evidenceOf(source, call)),
      }
  }
}

const evidenceOf = (source: string, { process, operation, invoked, returned }: RegisterCall): Evidence => ({
  place: { source, unit: 'line', position: returned ?? invoked },
  text: `process ${process}: ${showOperation(operation)}, invoked in line ${invoked}`,
})

const showOperation = (operation: RegisterOperation): string => {
  switch (operation.kind) {
    case 'Read':
      return `reads ${operation.value ?? 'an unknown value'}`
    case 'Write':
      return `writes ${operation.value}`
    case 'CompareAndSet':
      return `writes ${operation.to} if the value is ${operation.from}`
  }
}

/** Summarizes for the report which property was checked, and on how many operations of one register. */
const coverageOf = (calls: readonly RegisterCall[]): Coverage => {
  const known = calls.filter(isCompleted).length
  return {
    grain: ['registers are linearizable (this requires a sync before each read)'],
    counts: new Map([
      ['registers', 1],
      ['completed operations', known],
      ['operations of unknown outcome', calls.length - known],
    ]),
  }
}
