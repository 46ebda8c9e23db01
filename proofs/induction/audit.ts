/**
 * Checks that the proof obligations cover the whole induction and that no property has been weakened. A solver cannot
 * detect a missing obligation, so this module derives the expected obligations independently. It shares only spec/logic
 * with the generator.
 *
 * An *obligation* is one solver query. Its *step* is `initially`, an action or `properties`.
 */
import type { Formula } from '../../spec/logic/formula.js'
import { makeMonitor } from '../../spec/logic/monitor.js'
import { compileSystem } from '../../spec/logic/perform.js'
import { showFormula } from '../../spec/logic/smt-lib.js'
import { after, substitute, substituteIn, symbolsOf } from '../../spec/logic/substitute.js'
import type { Action, Statement, System } from '../../spec/logic/system.js'
import { broadcast, delivered, deliveredAtBroadcast, everDelivered, everDeliveredBefore } from '../../spec/symbols.js'
import { zab } from '../../spec/zab.js'
import { structureOf, threeServers } from './finite-instances.js'
import type { Obligation } from './obligations.js'
import { finalStateOf, violations } from './violations.js'

/** A reason why discharging every obligation would not prove the properties. */
export type Gap =
  | { readonly kind: 'MissingObligation'; readonly obligation: string }
  /**
   * The obligation assumes its own goal, or uses an unjustified hypothesis. Only axioms, guards, the induction
   * hypothesis and earlier lemmas are justified.
   */
  | { readonly kind: 'UnjustifiedHypothesis'; readonly obligation: string; readonly hypothesis: string }
  /** The obligation is named after a conjunct of the invariant, but its goal is not that conjunct after the step. */
  | { readonly kind: 'WrongGoal'; readonly obligation: string }
  /** The property fails to reject an execution that is known to be incorrect. */
  | { readonly kind: 'WeakenedProperty'; readonly property: string; readonly execution: string }
  /** The property reads state other than broadcasts and deliveries, so it could exempt the interesting runs. */
  | { readonly kind: 'InternalState'; readonly property: string; readonly symbol: string }
  /** Three servers with majority quorums violate the axiom, so the axioms may be contradictory. */
  | { readonly kind: 'FalseAxiom'; readonly axiom: string }

/** Returns every gap in the proof. `obligations` must be the whole list, with each lemma before its uses. */
export const audit = (
  system: System,
  invariant: readonly Statement[],
  obligations: readonly Obligation[],
): readonly Gap[] => {
  const present = new Set(obligations.map(({ step, goal }) => `${step} / ${goal.name}`))
  return [
    ...expectedObligations(system, invariant)
      .filter((name) => !present.has(name))
      .map((obligation): Gap => ({ kind: 'MissingObligation', obligation })),
    ...obligations.flatMap((each, index) => checkHypotheses(system, invariant, each, obligations.slice(0, index))),
    ...obligations.flatMap((each) => checkGoal(system, invariant, each)),
    ...obligations.filter(({ step }) => step === 'properties').flatMap(({ goal }) => checkProperty(system, goal)),
    ...checkAxioms(system),
  ]
}

/** Describes a gap in one line. */
export const showGap = (gap: Gap): string => {
  switch (gap.kind) {
    case 'MissingObligation':
      return `missing obligation: ${gap.obligation}`
    case 'UnjustifiedHypothesis':
      return `unjustified hypothesis: ${gap.obligation} assumes "${gap.hypothesis}"`
    case 'WrongGoal':
      return `wrong goal: ${gap.obligation} does not assert that its part of the invariant holds after the step`
    case 'WeakenedProperty':
      return `weakened property: ${gap.property} accepts the execution ${gap.execution}`
    case 'InternalState':
      return `weakened property: ${gap.property} reads ${gap.symbol}, which is neither a broadcast nor a delivery`
    case 'FalseAxiom':
      return `false axiom: "${gap.axiom}" does not hold for three servers with majority quorums`
  }
}

/**
 * Returns the names that the proof must cover: each conjunct initially and after each action that can affect it, and
 * each property.
 */
const expectedObligations = (system: System, invariant: readonly Statement[]): readonly string[] => [
  ...invariant.flatMap((statement) => [
    `initially / ${statement.name}`,
    ...system.actions.filter((action) => canAffect(action, statement)).map(({ name }) => `${name} / ${statement.name}`),
  ]),
  ...Object.keys(violations).map((property) => `properties / ${property}`),
]

/**
 * Returns whether the action updates a symbol that occurs in the statement's SMT-LIB text. If not, the action trivially
 * preserves the statement.
 */
const canAffect = ({ updates }: Action, { formula }: Statement): boolean => {
  const words = showFormula(formula).split(/[ ()]/)
  return updates.some(({ symbol }) => words.includes(symbol.name))
}

const isSame = (one: Formula, other: Formula): boolean => showFormula(one) === showFormula(other)

/** Maps the action's first parameter to the obligation's first constant, its second to the second, and so on. */
const bindingsOf = (action: Action | undefined, constants: Obligation['constants']): Parameters<typeof substitute>[0] =>
  new Map(action?.parameters.map((parameter, index) => [parameter.name, constants[index] ?? parameter]))

/**
 * Returns a gap if the obligation is named after a conjunct, but its goal differs from that conjunct with the step's
 * updates substituted. Lemmas and properties are not checked here.
 */
const checkGoal = (
  system: System,
  invariant: readonly Statement[],
  { name, step, goal, constants }: Obligation,
): readonly Gap[] => {
  const conjunct = invariant.find((each) => each.name === goal.name)
  if (conjunct === undefined || step === 'properties') return []
  const action = system.actions.find((each) => each.name === step)
  // The step `initially` has no action. Its updates are the definitions of the initial state.
  const updates = action?.updates.map(substituteIn(bindingsOf(action, constants))) ?? system.initial
  return isSame(goal.formula, after(updates)(conjunct.formula)) ? [] : [{ kind: 'WrongGoal', obligation: name }]
}

/**
 * Returns a gap for each hypothesis that the obligation may not assume. It may assume axioms, its action's guards, the
 * goals of `earlier` obligations of the same step and, except initially, the invariant. It may never assume its own
 * goal.
 */
const checkHypotheses = (
  system: System,
  invariant: readonly Statement[],
  { name, step, goal, constants, context, premises }: Obligation,
  earlier: readonly Obligation[],
): readonly Gap[] => {
  const action = system.actions.find((each) => each.name === step)
  const guards = action?.guards.map(({ formula }) => substitute(bindingsOf(action, constants))(formula)) ?? []
  const justified = new Set([
    ...system.axioms,
    ...(step === 'initially' ? [] : invariant),
    ...earlier.filter((lemma) => lemma.step === step).map((lemma) => lemma.goal),
  ])
  const isJustified = (hypothesis: Statement): boolean =>
    justified.has(hypothesis) || guards.some((guard) => isSame(guard, hypothesis.formula))
  const isGoal = (hypothesis: Statement): boolean =>
    hypothesis.name === goal.name && isSame(hypothesis.formula, goal.formula)
  return [...context, ...premises]
    .filter((hypothesis) => !isJustified(hypothesis) || isGoal(hypothesis))
    .map((hypothesis) => ({ kind: 'UnjustifiedHypothesis', obligation: name, hypothesis: hypothesis.name }))
}

/** Returns a gap if an axiom fails in a small ensemble. Contradictory axioms would prove every obligation. */
const checkAxioms = (system: System): readonly Gap[] => {
  const connections = system.sorts.includes('connection') ? ['1@1', '2@1', "2@1'"] : []
  const structure = structureOf(compileSystem(system), { ...threeServers, connections })
  const violation = makeMonitor(system, system.axioms).checkAll(structure)
  return violation === undefined ? [] : [{ kind: 'FalseAxiom', axiom: violation.statement.name }]
}

const OBSERVABLE: ReadonlySet<string> = new Set(
  [broadcast, deliveredAtBroadcast, delivered, everDelivered, everDeliveredBefore].map(({ symbol }) => symbol.name),
)

/** Returns a gap for each internal symbol that the property reads. If there is none, checks its strength. */
const checkProperty = ({ state }: System, property: Statement): readonly Gap[] => {
  const internal = state.filter(({ name }) => symbolsOf(property.formula).has(name) && !OBSERVABLE.has(name))
  return internal.length === 0
    ? checkStrength(property)
    : internal.map(({ name }) => ({ kind: 'InternalState', property: property.name, symbol: name }))
}

/** Returns a gap for each execution that is known to violate the property, but that its formula accepts. */
const checkStrength = (property: Statement): readonly Gap[] => {
  // The executions have the vocabulary of the abstract system, and so do the properties.
  const monitor = makeMonitor(zab, [property])
  return (violations[property.name] ?? [])
    .filter((script) => monitor.checkAll(finalStateOf(script)) === undefined)
    .map((script) => ({
      kind: 'WeakenedProperty',
      property: property.name,
      execution: script.map(({ action, of }) => `${action}(${Object.values(of).join(', ')})`).join(' '),
    }))
}
