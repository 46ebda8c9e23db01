/** Runs an attack on its mutant and on the intact system, and tells the result as a counterexample. */
import type { Violation } from '../../spec/logic/monitor.js'
import { makeMonitor } from '../../spec/logic/monitor.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Structure } from '../../spec/logic/structure.js'
import { copy } from '../../spec/logic/structure.js'
import { properties } from '../../spec/properties.js'
import { protocol } from '../../spec/protocol/system.js'
import { structureOf } from '../induction/finite-instances.js'
import type { RejectedStep, ScriptStep } from '../induction/script.js'
import { play } from '../induction/script.js'
import type { Attack } from './attack.js'
import { instanceOf, mutantOf } from './attack.js'
import type { Message } from './narration.js'
import { describeStep, describeVerdict, messagesOf } from './narration.js'

/** A step after it has run, with all arguments filled in. */
export interface NarratedStep extends ScriptStep {
  readonly text: string
  readonly messages: readonly Message[]
  /** The state after the step. */
  readonly state: Structure
}

/** A passage of the script after it has run. */
export interface Line {
  readonly text: string
  readonly steps: readonly NarratedStep[]
}

export interface Counterexample {
  readonly initial: Structure
  readonly lines: readonly Line[]
  /** The index of the first line that the intact system refuses, and each failed `action / guard`. */
  readonly refusal: { readonly at: number; readonly guards: readonly string[] } | undefined
  /** An axiom that the instance violates. */
  readonly axiom: Violation | undefined
  /** The violation of `attack.violates` in the last state. `describeVerdict` puts it into words. */
  readonly violation: Violation | undefined
}

const intact = compileSystem(protocol)

const failedGuards = ({ step, guards }: RejectedStep): readonly string[] =>
  guards.map(({ name }) => `${step.action} / ${name}`)

/**
 * Runs the attack on its mutant, and replays the same steps on the intact system.
 * @throws RangeError if the mutant refuses a step.
 */
export const runAttack = (attack: Attack): Counterexample => {
  const mutant = compileSystem(mutantOf(attack.bug))
  const state = structureOf(mutant, instanceOf(attack))
  const initial = copy(state)
  const lines = attack.script.map((passage, at): Line => {
    const steps: NarratedStep[] = []
    const refused = play(mutant, state, passage.steps, {
      reference: intact,
      observe: ({ step }) =>
        steps.push({ ...step, text: describeStep(step, state), messages: messagesOf(step, state), state: copy(state) }),
    })
    if (refused !== undefined)
      throw new RangeError(`the mutant "${attack.mutant}" refuses line ${at + 1}: ${failedGuards(refused).join('; ')}`)
    return { text: passage.kind === 'Stretch' ? passage.text : steps.map(({ text }) => text).join(), steps }
  })
  const property = properties.filter(({ name }) => name === attack.violates)
  return {
    initial,
    lines,
    axiom: makeMonitor(protocol, protocol.axioms).checkAll(initial),
    refusal: firstRefusal(initial, lines),
    violation: makeMonitor(protocol, property).checkAll(state),
  }
}

const firstRefusal = (initial: Structure, lines: readonly Line[]): Counterexample['refusal'] => {
  const state = copy(initial)
  for (const [at, { steps }] of lines.entries()) {
    const refused = play(intact, state, steps)
    if (refused !== undefined) return { at, guards: failedGuards(refused) }
  }
  return undefined
}

/** Turns `action / guard` into a sentence. */
const showRequirement = (guard: string): string => `${guard.replace(' / ', ' requires "')}"`

/** Returns the counterexample as text that ends with a newline. */
export const renderCounterexample = (attack: Attack, { lines, refusal, axiom, violation }: Counterexample): string =>
  [
    `Mutant: ${attack.mutant}`,
    attack.summary,
    '',
    ...lines.flatMap(({ text }, at) => {
      const numbered = `${String(at + 1).padStart(2)}. ${text}.`
      return refusal?.at === at
        ? [`> ${numbered}`, `>     The protocol forbids this step: ${refusal.guards.map(showRequirement).join('; ')}.`]
        : [`  ${numbered}`]
    }),
    '',
    violation === undefined
      ? `Not violated: ${attack.violates}.`
      : `Violated: ${violation.statement.name}, because ${describeVerdict(violation)}.`,
    ...(axiom === undefined ? [] : [`The theorem excludes this run by an axiom: ${axiom.statement.name}.`]),
    '',
  ].join('\n')
