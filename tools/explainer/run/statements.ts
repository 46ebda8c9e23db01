/** Evaluates the delivery properties and the invariant in an abstract state. */
import { invariant } from '../../../proofs/induction/invariant.js'
import type { Monitor, Violation } from '../../../spec/logic/monitor.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { properties } from '../../../spec/properties.js'
import { zab } from '../../../spec/zab.js'

/** Maps the name of each violated property or invariant to a description of the violation. */
export type ViolatedStatements = ReadonlyMap<string, string>

let monitors: readonly Monitor[] | undefined

/**
 * Returns every property and invariant that the state violates. Each has its own monitor, because a monitor reports
 * only one violation.
 */
export const violatedStatementsIn = (structure: Structure): ViolatedStatements => {
  monitors ??= [...properties, ...invariant].map((statement) => makeMonitor(zab, [statement]))
  return new Map(
    monitors.flatMap((monitor) => {
      const violation = monitor.checkAll(structure)
      return violation === undefined ? [] : [[violation.statement.name, describeViolation(violation)] as const]
    }),
  )
}

/** Returns the description of a statement and the variable assignment that violates it. */
export const describeViolation = ({ statement: { why }, assignment }: Violation): string =>
  `${why}. Violated for ${Object.entries(assignment)
    .map(([variable, element]) => `${variable} = ${element}`)
    .join(', ')}`
