/**
 * Monitors that check the six delivery properties and the invariant of proofs/induction after each action. They omit
 * the conjuncts that only the protocol's invariant has, because its proof shows that the checked guards preserve them.
 *
 * The proof assumes that any two quorums intersect. Quorums of different configurations need not intersect, so
 * conjuncts K1 to K4b of invariant.ts can fail under reconfiguration. With reconfiguration, the monitor therefore omits
 * the statements that quantify over quorums. It still checks that later epochs contain every committed transaction
 * (C1), and that a quorum supported each decision.
 */
import type { Monitor, Violation as BrokenStatement } from '../../spec/logic/monitor.js'
import { makeMonitor } from '../../spec/logic/monitor.js'
import type { Statement, System } from '../../spec/logic/system.js'
import { properties } from '../../spec/properties.js'
import { invariant } from '../induction/invariant.js'
import { quantifiesOver } from './quantifiers.js'
import type { Violation } from './violation.js'

export type Quorums = 'Fixed' | 'Changing'

/** Returns the statements that must hold with fixed or changing quorums. */
export const statementsFor = (quorums: Quorums): readonly Statement[] => {
  const all = [...properties, ...invariant]
  const hasQuorumQuantifier = quantifiesOver('quorum')
  return quorums === 'Fixed' ? all : all.filter(({ formula }) => !hasQuorumQuantifier(formula))
}

const monitors = { Fixed: new WeakMap<System, Monitor>(), Changing: new WeakMap<System, Monitor>() }

/** Returns the monitor for the states of a system, with fixed or changing quorums. Each is compiled only once. */
export const monitorFor = (system: System, quorums: Quorums): Monitor => {
  const known = monitors[quorums].get(system)
  if (known !== undefined) return known
  // The numbers are typical sizes of the sorts. They do not limit the model.
  const monitor = makeMonitor(system, statementsFor(quorums), { node: 4, quorum: 4, epoch: 10, transaction: 50 })
  monitors[quorums].set(system, monitor)
  return monitor
}

/** Describes a violated property or invariant, with the variable assignment that violates it. */
export const violationOfStatement = ({ statement: { name, why }, assignment }: BrokenStatement): Violation => {
  const where = Object.entries(assignment).map(([variable, element]) => `${variable} = ${element}`)
  return { id: name, what: `violated: ${name} (${why}), for ${where.join(', ')}`, clauses: [] }
}
