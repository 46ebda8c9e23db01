/** Tests that printed formulas keep their structure under Lean's precedence rules. */
import { expect, it } from 'vitest'
import { showComment, showFormula, showTerm, wrap } from '../../../proofs/lean/syntax.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { all, and, choose, different, equal, iff, not, or, some, when } from '../../../spec/logic/formula.js'
import { e, epochOf, established, f, genesis, n, started, t } from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'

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
  ['s.started (R.epochOf t) ∨ e ≠ R.genesis', or(started(epochOf(t)), different(e, genesis))],
])('prints %s', (expected, formula) => {
  const atoms = { 's.started e': 'a', 's.started f': 'b', 's.established e': 'c' }
  const abbreviated = Object.entries(atoms).reduce((text, pair) => text.replaceAll(...pair), showFormula(zab, formula))
  expect(abbreviated).toBe(expected)
})

it('prints a conditional term in parentheses', () => {
  expect(showTerm(zab, choose(equal(e, f), genesis, epochOf(t)))).toBe('(if e = f then R.genesis else R.epochOf t)')
})

it('wraps a long formula at its outermost connective', () => {
  const long = 'x'.repeat(40)
  expect(wrap(`  ${long} ∧ (${long} ∨ ${long})`)).toBe(`  ${long} ∧\n    (${long} ∨ ${long})`)
})

it('keeps every word of a long comment', () => {
  const words = Array.from({ length: 50 }, (_, index) => `word${index}`)
  expect(showComment(words.join(' ')).split(/\s/)).toEqual(['/--', ...words, '-/'])
})
