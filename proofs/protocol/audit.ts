/**
 * Checks that the obligations of locality.ts cover every action. Like proofs/induction/audit.ts, it derives the
 * expected obligations independently of their generator.
 */
import { showFormula, showTerm } from '../../spec/logic/smt-lib.js'
import type { ProtocolAction } from '../../spec/protocol/action.js'
import type { Protocol } from '../../spec/protocol/system.js'
import { protocol } from '../../spec/protocol/system.js'
import type { Gap } from '../induction/audit.js'
import type { Obligation } from '../induction/obligations.js'
import { hypothesesOf } from '../induction/obligations.js'
import { isGhost, isMessage } from './locality.js'

/** Returns a gap for each missing obligation, and for each hypothesis of a locality obligation, which may have none. */
export const auditLocality = ({ actions }: Protocol, obligations: readonly Obligation[]): readonly Gap[] => {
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

/** The formula of `lineageOfSource`. If that guard says anything else, it needs an obligation too. */
const EXEMPT_GUARD = '(reportedLineage (learnerOf candidacy) (epochOn candidacy) sourceLineage)'

const messageNames = protocol.state.filter(isMessage).map(({ name }) => name)

/** Returns whether a message occurs in SMT-LIB text. */
const hasMessage = (text: string): boolean => text.split(/[ ()]/).some((word) => messageNames.includes(word))

const expectedGoalsOf = ({ actor, guards, updates }: ProtocolAction): readonly string[] => {
  const changes = updates.filter(({ symbol }) => !isGhost(symbol))
  const parts = [
    ...guards
      .filter(({ formula }) => showFormula(formula) !== EXEMPT_GUARD)
      .map(({ name, formula }) => ({ name: `"${name}"`, text: showFormula(formula) })),
    ...changes.map((update) => ({
      name: `the update of ${update.symbol.name}`,
      text: `${update.symbol.name} ${update.kind === 'Relation' ? showFormula(update.value) : showTerm(update.value)}`,
    })),
  ]
  return [
    ...(actor.server && (actor.leaderOf ?? actor.candidateFor) ? ['the actor is local'] : []),
    // An action that changes only ghost state belongs to no actor. No obligation has the name that is expected then.
    ...(changes.length === 0 ? ['an update is local'] : []),
    ...parts.map(({ name }) => `${name} is local`),
    ...parts.filter(({ text }) => hasMessage(text)).map(({ name }) => `${name} is stable`),
  ]
}
