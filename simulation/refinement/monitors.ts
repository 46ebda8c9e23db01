/**
 * Monitors that check the six delivery properties and the invariant after each action. They omit the protocol's
 * conjuncts about messages, because its proof shows that the checked guards preserve them.
 */
import type { Monitor, Violation as BrokenStatement } from '../../spec/logic/monitor.js'
import { makeMonitor } from '../../spec/logic/monitor.js'
import type { Statement, System } from '../../spec/logic/system.js'
import { properties } from '../../spec/properties.js'
import { protocol } from '../../spec/protocol/system.js'
import { abstractInvariant } from '../../proofs/induction/invariant.js'
import { fixedQuorumInvariant } from '../../proofs/protocol/invariant.js'
import type { Violation } from './violation.js'

/** Typical sizes of the sorts. They affect only speed. */
const SIZES = { node: 4, quorum: 4, epoch: 10, transaction: 50 }

/** Returns the properties, and the invariant of the protocol or else of spec/zab.ts. They differ in K1 and K4. */
export const statementsOf = ({ name }: System): readonly Statement[] => [
  ...properties,
  ...(name === protocol.name ? fixedQuorumInvariant : abstractInvariant),
]

const monitors = new WeakMap<System, Monitor>()

/** Returns the monitor for a system. Each is compiled only once. */
export const monitorFor = (system: System): Monitor => {
  const monitor = monitors.get(system) ?? makeMonitor(system, statementsOf(system), SIZES)
  monitors.set(system, monitor)
  return monitor
}

/** Describes a violated property or invariant, with the variable assignment that violates it. */
export const violationOfStatement = ({ statement: { name, why }, assignment }: BrokenStatement): Violation => {
  const where = Object.entries(assignment).map(([variable, element]) => `${variable} = ${element}`)
  return { id: name, what: `violated: ${name} (${why}), for ${where.join(', ')}`, clauses: [] }
}
