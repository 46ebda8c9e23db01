/**
 * Runs the abstract system alongside the observed events.
 * A failed guard or message predicate becomes a violation. The violation lists the facts that caused the failure and
 * the valid alternatives.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import { zab } from '../../spec/zab.js'
import type { AbstractSystem, FailedGuard } from '../../simulation/refinement/abstract-system.js'
import { makeAbstractSystem } from '../../simulation/refinement/abstract-system.js'
import { describeFacts, factsOf } from '../../simulation/refinement/facts.js'
import type { Observation } from '../../simulation/refinement/mapping.js'
import { applyObservation } from '../../simulation/refinement/mapping.js'
import { makeUniverse } from '../../simulation/refinement/universe.js'
import { Histories } from './histories.js'
import type { Journal } from './journal.js'
import { makeJournal } from './journal.js'
import type { Members } from './members.js'
import { quorumsOf } from './members.js'
import type { ViolationReport } from './violations.js'
import { Violations } from './violations.js'
import { checkedSystem } from './system.js'
import type { Window } from './window.js'
import { makeWindow } from './window.js'

export interface Abstract extends Pick<AbstractSystem, 'reader' | 'isOver' | 'configurations'> {
  readonly window: Window
  readonly histories: Histories
  readonly violations: Violations
  /** The number of times each action was performed. */
  readonly counts: ReadonlyMap<string, number>
  /** Applies the refinement mapping to a fact that the checker has seen or inferred. */
  readonly observe: (server: { readonly id: ServerId }, observation: Observation) => void
  readonly refute: (found: ViolationReport) => void
}

/** The maximum number of epochs. This is enough for several days of a real ensemble. */
const MAX_EPOCHS = 5000

/**
 * Returns the abstract system in its initial state, with the stores that explain its violations.
 * @param origin the last zxid of the history before the first event
 * @param except clauses with known violations. The checker skips a step that violates one and continues.
 */
export const makeAbstract = (members: Members, origin: Zxid, except: readonly string[] = []): Abstract => {
  const histories = new Histories(origin)
  const universe = makeUniverse([...members.voters, ...members.observers], quorumsOf(members), MAX_EPOCHS, origin)
  const window = makeWindow(universe, histories, origin)
  const journal = makeJournal()
  const counts = new Map<string, number>(zab.actions.map(({ name }) => [name, 0]))
  const violations = new Violations(except)
  const system = makeAbstractSystem({
    universe: window,
    specification: checkedSystem,
    isOver: () => violations.isOver,
    onViolation: ({ id: property, what, clauses }, failed) =>
      violations.refute({ property, clauses, what, ...(failed && explain(window, journal, failed)) }),
    onChange: (changes, step) => {
      // Count and record only the changes that an action makes.
      if (step === undefined) return
      counts.set(step.action, (counts.get(step.action) ?? 0) + 1)
      if (violations.current !== undefined && changes.length > 0) journal.note(violations.current, changes)
    },
  })
  return {
    reader: system.reader,
    isOver: system.isOver,
    window,
    histories,
    violations,
    counts,
    configurations: system.configurations,
    observe: ({ id }, observation) => applyObservation(system, id, observation),
    refute: (found) => violations.refute(found),
  }
}

/** Describes a failed guard, the facts that make it false and the events that caused those facts. */
const explain = (
  window: Window,
  journal: Journal,
  { attempt, guard: { name: premise, formula }, parameters }: FailedGuard,
): Omit<ViolationReport, 'property' | 'clauses'> => {
  const facts = factsOf(window, formula, parameters)
  // The negation of each fact describes a state in which the step could be valid.
  const negations = describeFacts(
    window,
    facts.flatMap((fact) => (fact.kind === 'Relation' ? [{ ...fact, value: !fact.value }] : [])),
  )
  return {
    what: `${attempt}, but ${describeFacts(window, facts).join('; ') || `this condition does not hold: ${premise}`}.`,
    instead: negations.length === 0 ? [] : [`the same step, provided that ${negations.join(', or ')}`],
    premise,
    because: facts.flatMap((fact) => [journal.causeOf(fact) ?? journal.nearestTo(fact)]),
  }
}
