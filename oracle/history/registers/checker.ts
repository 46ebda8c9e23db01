/** Checks register histories for linearizability. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Coverage, Evidence, Verdict } from '../../verdict.js'
import { all, inconclusive } from '../../verdict.js'
import type { CitedCall, Layout } from './interpret.js'
import { registersOf } from './interpret.js'
import type { JepsenCall } from './jepsen.js'
import type { RegisterCall, RegisterOperation } from './register.js'
import { orderOf, relevantOf } from './register.js'

export interface RegisterOptions {
  /** The value of a register before its first write. The default is nil. */
  readonly initial?: string | undefined
  /** By default, the checker infers the layout from the values. */
  readonly registers?: Layout | undefined
  /** The limit on the steps of the search for a valid order. */
  readonly maxMoves: number
}

/**
 * Checks each register independently and returns the combined verdict. The verdict states each assumption about the
 * meaning of the history.
 * @param source the name of the history in reports
 */
export const checkRegisters = (source: string, history: readonly JepsenCall[], options: RegisterOptions): Verdict => {
  const registers = registersOf(history, options.registers)
  if (isLeft(registers)) return inconclusive(`${source}:${registers.left}`)
  if (!history.some(({ outcome }) => outcome.type === ':ok'))
    return inconclusive('the history has no operation of type :ok')
  const { layout, calls } = registers.right
  const { initial = 'nil', maxMoves } = options
  const failed = history.filter(({ outcome }) => outcome.type === ':fail').length
  const assumptions = [
    ...(options.initial === undefined ? ['a register starts as nil (see --initial)'] : []),
    ...(options.registers === undefined && layout === 'independent'
      ? ['each value is [key value] (see --registers)']
      : []),
    ...(failed === 0 ? [] : [`the operations of type :fail (${failed}) had to fail and had no effect`]),
  ]
  const notChecked = assumptions.map((assumption) => `${source}: whether ${assumption}.`)
  const verdict = all([
    ...[...calls].map(([key, own]) => checkRegister(source, key, own, initial, maxMoves)),
    // This extra verdict only adds to the merged coverage.
    { kind: 'Consistent', coverage: { grain: [], counts: new Map([['failed operations', failed]]), notChecked } },
  ])
  if (verdict.kind !== 'Violation') return verdict
  const premises = [...assumptions, 'a read of nil saw an empty register (Knossos accepts nil in any state)']
  return { ...verdict, what: `${verdict.what} This assumes that ${premises.join(', and that ')}.` }
}

const isCompleted = ({ returned }: RegisterCall): boolean => returned !== undefined

/** Searches for a linearization of one register's calls. The verdict is inconclusive if the search hits its limit. */
const checkRegister = (
  source: string,
  key: string,
  calls: readonly CitedCall[],
  initial: string,
  maximumMoves: number,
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
          `${source}:${stuckAt === undefined ? 1 : lineOf(stuckAt)}: the search for a valid order reached its move limit after explaining ` +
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
        evidence:
          stuckAt === undefined
            ? []
            : [...writesAround(stuckAt, calls), stuckAt].map((call) => evidenceOf(source, call)),
      }
  }
}

/** The maximum number of concurrent writes in the evidence. */
const MAX_CONCURRENT = 6

/** Returns the last write that completed before the call, and the writes that may have run concurrently with it. */
const writesAround = (stuck: CitedCall, calls: readonly CitedCall[]): readonly CitedCall[] => {
  const writes = relevantOf(calls)
    .filter((call) => call !== stuck && call.operation.kind !== 'Read' && call.invoked < (stuck.returned ?? Infinity))
    .sort((one, other) => one.invoked - other.invoked)
  const isBefore = ({ returned = Infinity }: CitedCall): boolean => returned < stuck.invoked
  return [...writes.filter(isBefore).slice(-1), ...writes.filter((call) => !isBefore(call)).slice(-MAX_CONCURRENT)]
}

const lineOf = ({ origin: { invocation, outcome } }: CitedCall): number =>
  (outcome.type === ':ok' ? outcome.completion : invocation).line

const evidenceOf = (source: string, call: CitedCall): Evidence => ({
  place: { source, unit: 'line', position: lineOf(call) },
  text:
    `process ${call.process}: ${showOperation(call.operation)}, ` +
    (isCompleted(call) ? `invoked in line ${call.origin.invocation.line}` : 'with unknown outcome'),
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
