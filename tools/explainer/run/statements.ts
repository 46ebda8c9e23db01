/** Evaluates the delivery properties and the invariant of a system. */
import { statementsOf } from '../../../simulation/refinement/monitors.js'
import type { Monitor, Violation } from '../../../spec/logic/monitor.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import type { Structure } from '../../../spec/logic/structure.js'
import type { System } from '../../../spec/logic/system.js'

/** Maps the name of each violated property or invariant to a description of the violation. */
export type ViolatedStatements = ReadonlyMap<string, string>

/**
 * Returns a function that finds every property and invariant that a state of the system violates. Each has its own
 * monitor, because a monitor reports only one violation.
 */
export const violationsIn = (system: System): ((structure: Structure) => ViolatedStatements) => {
  let monitors: readonly Monitor[] | undefined
  return (structure) => {
    monitors ??= statementsOf(system).map((statement) => makeMonitor(system, [statement]))
    return new Map(
      monitors.flatMap((monitor) => {
        const violation = monitor.checkAll(structure)
        return violation === undefined ? [] : [[violation.statement.name, describeViolation(violation)] as const]
      }),
    )
  }
}

/** Returns the description of a statement and the variable assignment that violates it. */
const describeViolation = ({ statement: { why }, assignment }: Violation): string =>
  `${why}. Violated for ${Object.entries(assignment)
    .map(([variable, element]) => `${variable} = ${element}`)
    .join(', ')}`
