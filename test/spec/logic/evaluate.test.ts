/** Compares the compiled evaluator with the naive reference evaluator. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { abstractInvariant } from '../../../proofs/induction/invariant.js'
import type { Branch, Plan } from '../../../spec/logic/plan.js'
import { planSearch } from '../../../spec/logic/plan.js'
import { waysToFail } from '../../../spec/logic/cases.js'
import { compile, evaluate, scopeOf } from '../../../spec/logic/evaluate.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { all, and, different, equal, falsehood, not, or, some, variable, when } from '../../../spec/logic/formula.js'
import { idOf, makeStructure, setRelation, type Structure, vocabularyOf } from '../../../spec/logic/structure.js'
import { properties } from '../../../spec/properties.js'
import { committed, delivered, e, epochOf, f, genesis, log, n, promised, started, t, u } from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import { holdsNaively, randomFormula, randomStatement } from './naive.js'
import { fillAtRandom, makeUniverse, randomOf } from './universe.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'

const small = { nodes: 2, epochs: 2, transactionsOfEpoch: 1 }

test('agrees with the naive evaluator on random formulas', { tags: 'gate' }, () => {
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(2, 4), (seed, sparsity) => {
      const random = randomOf(seed)
      const structure = makeUniverse(small)
      fillAtRandom(structure, random, sparsity)
      const formula = randomFormula(random, [n, e, t], 4)
      const [node, epoch, transaction] = [random(2), random(2), random(2)]
      const bindings = new Map([
        ['n', node],
        ['e', epoch],
        ['t', transaction],
      ])
      const expected = holdsNaively(structure, formula, bindings)
      expect(evaluate(structure, formula, { n: node, e: epoch, t: transaction })).toBe(expected)
      expect(compile(vocabularyOf(zab), formula, [t, n, e])(structure, [transaction, node, epoch])).toBe(expected)
    }),
    { seed: 1, numRuns: 700 },
  )
})

const counterexample = (structure: Structure, formula: Formula) =>
  makeMonitor(zab, [{ name: 'statement', why: 'test', formula }]).checkAll(structure)?.assignment

test('returns a valid counterexample exactly when the statement is false', { tags: 'gate' }, () => {
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(2, 4), (seed, sparsity) => {
      const random = randomOf(seed)
      const structure = makeUniverse(small)
      fillAtRandom(structure, random, sparsity)
      const formula = randomStatement(random)
      const found = counterexample(structure, formula)
      expect(found === undefined).toBe(holdsNaively(structure, formula, new Map()))
      if (found === undefined || formula.kind !== 'ForAll') return
      const ids = formula.variables.map(({ name, sort }): readonly [string, number] => [
        name,
        idOf(structure, sort, found[name] ?? '') ?? -1,
      ])
      expect(holdsNaively(structure, formula.body, new Map(ids))).toBe(false)
    }),
    { seed: 1, numRuns: 700 },
  )
})

test('agrees with the naive evaluator on the ZAB axioms, invariant and properties', () => {
  const random = randomOf(7)
  const verdicts = [1, 2, 3, 8].flatMap((sparsity) => {
    const structure = makeUniverse(small)
    fillAtRandom(structure, random, sparsity)
    return [...zab.axioms, ...abstractInvariant, ...properties].map(({ name, formula }) => {
      const verdict = evaluate(structure, formula)
      expect(verdict, name).toBe(holdsNaively(structure, formula, new Map()))
      return verdict
    })
  })
  expect(new Set(verdicts)).toEqual(new Set([true, false]))
})

test('includes the variables of nested quantifiers in a counterexample', () => {
  const structure = makeUniverse(small)
  setRelation(structure, log.symbol, [1, 1], true)
  expect(counterexample(structure, all(n)(all(t)(not(log(n, t)))))).toEqual({ n: 'n1', t: '1.1' })
  expect(counterexample(structure, all(n)(when(promised(n, genesis)).then(all(t)(log(n, t)))))).toBeUndefined()
})

test('distinguishes variables of the same name that different quantifiers bind', () => {
  const structure = makeUniverse(small)
  setRelation(structure, promised.symbol, [0, 0], true)
  setRelation(structure, promised.symbol, [1, 1], true)
  const someNodePromised = (epoch: typeof e): Formula => some(n)(promised(n, epoch))
  expect(evaluate(structure, some(e, f)(and(different(e, f), someNodePromised(e), someNodePromised(f))))).toBe(true)
  expect(evaluate(structure, all(n, e)(when(promised(n, e)).then(all(n)(promised(n, e)))))).toBe(false)
  expect(evaluate(structure, all(n, e)(when(promised(n, e)).then(some(n)(not(promised(n, e))))))).toBe(true)
})

test('evaluates universal formulas to true and existential formulas to false over an empty sort', () => {
  const empty = makeStructure(zab, {})
  expect(evaluate(empty, all(n)(promised(n, genesis)))).toBe(true)
  expect(evaluate(empty, some(n, e)(or(promised(n, e), not(promised(n, e)))))).toBe(false)
})

test('avoids a full search by solving equations directly and treating independent variables separately', () => {
  const planOf = (formula: Formula): Plan => {
    const [only, ...others] = waysToFail(formula)
    if (only === undefined || others.length > 0) throw new Error('expected exactly one failure case')
    return planSearch(only, scopeOf(vocabularyOf(zab), []).estimates)
  }
  const names = (parts: readonly Branch[]): ReadonlySet<string> => new Set(parts.map(({ variable: { name } }) => name))
  const apart = planOf(all(n, f, t, u)(when(log(n, t), promised(n, f), delivered(n, u)).then(falsehood)))
  expect(names(apart.parts)).toEqual(new Set(['n']))
  expect(apart.parts.map(({ parts }) => names(parts))).toEqual([new Set(['f', 't', 'u'])])
  const determined = planOf(all(e, t)(when(equal(e, epochOf(t)), committed(t)).then(started(e))))
  expect(names(determined.parts)).toEqual(new Set(['t']))
  expect(determined.parts[0]?.parts.map(({ determinedBy }) => determinedBy)).toEqual([epochOf(t)])
})

test('rejects unbound variables and unknown symbols at compile time', () => {
  expect(() => compile(vocabularyOf(zab), promised(n, e), [n])).toThrow(RangeError)
  const other = vocabularyOf({ ...zab, state: [] })
  expect(() => compile(other, and(promised(n, variable('e', 'epoch'))), [n, e])).toThrow(RangeError)
})
