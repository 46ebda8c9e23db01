/**
 * Checks that the obligations of locality.ts cover every action. Like proofs/induction/audit.ts, it derives the
 * expected obligations independently of their generator.
 */
import type { Action, System } from '../../spec/logic/system.js'
import { lineageOfSource } from '../../spec/protocol/discovery.js'
import type { Gap } from '../induction/audit.js'
import type { Obligation } from '../induction/obligations.js'
import { hypothesesOf } from '../induction/obligations.js'
import { isGhost, settledWhere } from './locality.js'

/** Returns a gap for each missing obligation, and for each hypothesis of a locality obligation, which may have none. */
export const auditLocality = ({ actions }: System, obligations: readonly Obligation[]): readonly Gap[] => {
  const present = new Set(obligations.map(({ step, goal }) => `${step} / ${goal.name}`))
  return [
    ...actions
      .flatMap((action) => expectedGoalsOf(action).map((goal) => `${action.name} / ${goal}`))
      .filter((name) => !present.has(name))
      .map((obligation): Gap => ({ kind: 'MissingObligation', obligation })),
    ...obligations
      .filter(({ kind }) => kind === 'locality')
      .flatMap((each) =>
        hypothesesOf(each).map(
          ({ name }): Gap => ({ kind: 'UnjustifiedHypothesis', obligation: each.name, hypothesis: name }),
        ),
      ),
  ]
}

const expectedGoalsOf = ({ guards, updates }: Action): readonly string[] => {
  const changed = updates.filter(({ symbol }) => !isGhost(symbol)).map(({ symbol }) => symbol.name)
  return [
    ...guards.filter((guard) => guard !== lineageOfSource).map(({ name }) => `"${name}" is local`),
    // An action that changes only ghost state belongs to no actor. No obligation has the name that is expected then.
    ...(changed.length === 0 ? ['an update is local'] : changed.map((name) => `the update of ${name} is local`)),
    ...changed.filter((name) => name in settledWhere).map((name) => `${name} is stable`),
  ]
}
