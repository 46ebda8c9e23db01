/**
 * Monitors that check the six delivery properties and the whole invariant of spec/zab.ts after each action. They omit
 * the conjuncts that only the protocol's invariant has, because its proof shows that the checked guards preserve them.
 */
import type { Monitor, Violation as BrokenStatement } from '../../spec/logic/monitor.js'
import { makeMonitor } from '../../spec/logic/monitor.js'
import type { System } from '../../spec/logic/system.js'
import { properties } from '../../spec/properties.js'
import { invariant } from '../induction/configurations.js'
import type { Violation } from './violation.js'

/** Typical sizes of the sorts. They affect only speed. */
const SIZES = { node: 4, quorum: 4, configuration: 2, epoch: 10, transaction: 50 }

const monitors = new WeakMap<System, Monitor>()

/** Returns the monitor for a system that has the symbols of spec/zab.ts. Each is compiled only once. */
export const monitorFor = (system: System): Monitor => {
  const monitor = monitors.get(system) ?? makeMonitor(system, [...properties, ...invariant], SIZES)
  monitors.set(system, monitor)
  return monitor
}

/** Describes a violated property or invariant, with the variable assignment that violates it. */
export const violationOfStatement = ({ statement: { name, why }, assignment }: BrokenStatement): Violation => {
  const where = Object.entries(assignment).map(([variable, element]) => `${variable} = ${element}`)
  return { id: name, what: `violated: ${name} (${why}), for ${where.join(', ')}`, clauses: [] }
}
