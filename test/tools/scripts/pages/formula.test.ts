/** Tests that printed formulas keep their structure under the usual precedence rules. */
import { expect, it } from 'vitest'
import type { Formula } from '../../../../spec/logic/formula.js'
import { all, and, choose, different, equal, iff, not, or, some, when } from '../../../../spec/logic/formula.js'
import { e, epochOf, established, f, genesis, n, started, t } from '../../../../spec/symbols.js'
import { showFormula } from '../../../../tools/scripts/pages/formula.js'

const [a, b, c] = [started(e), started(f), established(e)]

it.each<readonly [string, Formula]>([
  ['a → (b ↔ c)', when(a).then(iff(b, c))],
  ['(a → b) ↔ c', iff(when(a).then(b), c)],
  ['(a → b) → c', when(when(a).then(b)).then(c)],
  ['a → b → c', when(a, b).then(c)],
  ['(a ∨ b) → b ∧ c', when(or(a, b)).then(and(b, c))],
  ['(a ∨ b) ∧ c', and(or(a, b), c)],
  ['(a ∧ b) ∨ c', or(and(a, b), c)],
  ['¬ (a ∧ b)', not(and(a, b))],
  ['¬ a ∧ b', and(not(a), b)],
  ['(∀ (e f : Epoch) (n : Node), a) ∧ b', and(all(e, f, n)(a), b)],
  ['(∃ (e : Epoch), a) → b', when(some(e)(a)).then(b)],
  ['(True) → False', when(and()).then(or())],
  ['started (epochOf t) ∨ e ≠ genesis', or(started(epochOf(t)), different(e, genesis))],
  ['(if e = f then genesis else epochOf t) = e', equal(choose(equal(e, f), genesis, epochOf(t)), e)],
])('prints %s', (expected, formula) => {
  const atoms = { 'started e': 'a', 'started f': 'b', 'established e': 'c' }
  const abbreviated = Object.entries(atoms).reduce((text, pair) => text.replaceAll(...pair), showFormula(formula))
  expect(abbreviated).toBe(expected)
})
