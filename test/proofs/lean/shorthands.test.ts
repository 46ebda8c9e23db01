/** Tests that a shorthand replaces only the instances of its definition. */
import { expect, it } from 'vitest'
import { abbreviateAction } from '../../../proofs/lean/shorthands.js'
import { showFormula } from '../../../proofs/lean/syntax.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { all, not, or } from '../../../spec/logic/formula.js'
import { withinCommitPoint } from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'
import { committedIn, e, epochOf, f, initialHistory, t, u } from '../../../spec/symbols.js'

it.each<readonly [string, Formula]>([
  ['∀ (u : Transaction), ¬ s.initialHistory f u', all(u)(not(initialHistory(f, u)))],
  ['s.withinCommitPoint (R.epochOf t) u', withinCommitPoint(epochOf(t), u)],
  ['s.initialHistory e t ∨ s.committedIn f t', or(initialHistory(e, t), committedIn(f, t))],
])('abbreviates a guard to %s', (expected, formula) => {
  const guards = protocol.actions
    .slice(0, 1)
    .flatMap((action) => abbreviateAction({ ...action, guards: [{ name: 'guard', formula }] }).guards)
  expect(guards.map((guard) => showFormula(protocol, guard.formula))).toEqual([expected])
})
