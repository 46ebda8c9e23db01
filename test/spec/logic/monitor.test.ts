/** Checks that the incremental monitor finds a violation exactly when a full evaluation does. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { abstractInvariant } from '../../../proofs/induction/invariant.js'
import type { Formula, SymbolOf } from '../../../spec/logic/formula.js'
import { all, not, or, some, when } from '../../../spec/logic/formula.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import type { Change, Structure } from '../../../spec/logic/structure.js'
import {
  assign,
  copy,
  grow,
  holds,
  idOf,
  applyChange,
  setRelation,
  sizeOf,
  valueOf,
} from '../../../spec/logic/structure.js'
import type { Statement } from '../../../spec/logic/system.js'
import { properties } from '../../../spec/properties.js'
import {
  adopted,
  atMost,
  e,
  epochAtMost,
  epochOf,
  genesis,
  log,
  m,
  member,
  n,
  promised,
  q,
  t,
} from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import { holdsNaively, randomFormula, randomStatement } from './naive.js'
import type { Random } from './universe.js'
import { fillAtRandom, makeUniverse, randomChange, randomOf, walk } from './universe.js'

const small = { nodes: 2, epochs: 2, transactionsOfEpoch: 1 }
const nameless = (formula: Formula): Statement => ({ name: 'random', why: '', formula })

const present =
  (structure: Structure) =>
  (symbol: SymbolOf, ids: readonly number[]): number =>
    symbol.kind === 'Relation' ? (holds(structure, symbol, ids) ? 1 : 0) : valueOf(structure, symbol, ids)

/** Changes a few random tuples. Two changes may cancel out, which the monitor must tolerate. */
const flip = (structure: Structure, random: Random, maxChanges: number): readonly Change[] =>
  Array.from({ length: 1 + random(maxChanges) }, () => {
    const change = randomChange(structure, random, present(structure))
    applyChange(structure, change)
    return change
  })

test('agrees with the naive evaluator on random statements after random changes', () => {
  let broken = 0
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(2, 4, 8), (seed, sparsity) => {
      const random = randomOf(seed)
      const structure = makeUniverse(small)
      fillAtRandom(structure, random, sparsity)
      const statement = nameless(random(2) === 0 ? randomStatement(random) : randomFormula(random, [], 5))
      const monitor = makeMonitor(zab, [statement])
      if (monitor.checkAll(structure) !== undefined) return
      for (let step = 0; step < 12; step++) {
        const changes = flip(structure, random, 3)
        const violation = monitor.check(structure, changes)
        expect(violation === undefined).toBe(holdsNaively(structure, statement.formula, new Map()))
        if (violation === undefined) continue
        broken++
        return
      }
    }),
    { seed: 1, numRuns: 1000 },
  )
  expect(broken).toBeGreaterThan(40)
})

test('agrees with a full check on slightly corrupted reachable states of ZAB', () => {
  const system = compileSystem(zab)
  const statements = [...abstractInvariant, ...properties]
  const together = makeMonitor(zab, statements)
  const monitors = statements.map((statement) => makeMonitor(zab, [statement]))
  const [seen, broken] = [new Set<string>(), new Set<string>()]
  const random = randomOf(17)
  for (let run = 0; run < 5; run++) {
    const structure = makeUniverse({ nodes: 3, epochs: 3, transactionsOfEpoch: 2 })
    system.initialize(structure)
    walk(system, structure, random, 40_000, (action, changes) => {
      seen.add(action)
      if (changes.length > 0) expect(together.check(structure, changes)).toBeUndefined()
    })
    expect(together.checkAll(structure)).toBeUndefined()
    for (let attempt = 0; attempt < 30; attempt++) {
      const wrong = copy(structure)
      const changes = flip(wrong, random, 2)
      statements.forEach(({ name }, index) => {
        const everywhere = monitors[index]?.checkAll(wrong)
        expect(monitors[index]?.check(wrong, changes) === undefined, name).toBe(everywhere === undefined)
        if (everywhere !== undefined) broken.add(name)
      })
    }
  }
  expect([...seen].sort()).toEqual(zab.actions.map(({ name }) => name).sort())
  expect(broken.size).toBeGreaterThan(statements.length / 2)
})

test('reports the violated statement and a falsifying assignment', () => {
  const structure = makeUniverse(small)
  const statement = {
    name: 'adopted is promised',
    why: '',
    formula: all(n, e)(when(adopted(n, e)).then(promised(n, e))),
  }
  const monitor = makeMonitor(zab, [statement])
  setRelation(structure, adopted.symbol, [1, 1], true)
  const expected = { statement, assignment: { n: 'n1', e: 'e1' } }
  const change = (value: 0 | 1): Change => ({ kind: 'Relation', symbol: adopted.symbol, ids: [1, 1], value })
  expect(monitor.check(structure, [change(1)])).toEqual(expected)
  expect(monitor.checkAll(structure)).toEqual(expected)
  // Removing a tuple from `adopted` cannot violate this statement, so the monitor skips the change.
  expect(monitor.check(structure, [change(0)])).toBeUndefined()
})

test('agrees with the naive evaluator after a node, quorum, epoch or transaction is added', () => {
  fc.assert(
    fc.property(fc.nat(), fc.constantFrom(2, 6), (seed, sparsity) => {
      const random = randomOf(seed)
      const structure = makeUniverse(small)
      fillAtRandom(structure, random, sparsity)
      const statement = nameless(random(2) === 0 ? randomStatement(random) : randomFormula(random, [], 5))
      const monitor = makeMonitor(zab, [statement])
      if (monitor.checkAll(structure) !== undefined) return
      const sort = zab.sorts[random(zab.sorts.length)] ?? 'node'
      const id = growRigidly(structure, sort, random)
      const violation = monitor.check(structure, [{ kind: 'Element', sort, id }])
      expect(violation === undefined).toBe(holdsNaively(structure, statement.formula, new Map()))
    }),
    { seed: 1, numRuns: 600 },
  )
})

/**
 * Adds an element and sets its rigid (state-independent) tuples. A new epoch or zxid is greater than all existing ones.
 * Quorum membership is random.
 */
const growRigidly = (structure: Structure, sort: string, random: Random): number => {
  const id = grow(structure, sort, 'new')
  if (sort === 'epoch') for (let low = 0; low <= id; low++) setRelation(structure, epochAtMost.symbol, [low, id], true)
  if (sort === 'transaction') {
    for (let low = 0; low <= id; low++) setRelation(structure, atMost.symbol, [low, id], true)
    assign(structure, epochOf.symbol, [id], 1)
  }
  if (sort === 'quorum')
    for (let node = 0; node < sizeOf(structure, 'node'); node++)
      setRelation(structure, member.symbol, [node, id], random(2) === 0)
  if (sort === 'node')
    for (let quorum = 0; quorum < sizeOf(structure, 'quorum'); quorum++)
      setRelation(structure, member.symbol, [id, quorum], random(2) === 0)
  return id
}

test('detects a new element that violates a universal or negated existential statement', () => {
  const structure = makeUniverse(small)
  const universal = makeMonitor(zab, [nameless(all(n)(some(q)(member(n, q))))])
  const negatedExistential = makeMonitor(zab, [nameless(not(some(t)(all(n)(not(log(n, t))))))])
  setRelation(structure, log.symbol, [0, 0], true)
  setRelation(structure, log.symbol, [0, 1], true)
  expect([universal.checkAll(structure), negatedExistential.checkAll(structure)]).toEqual([undefined, undefined])
  const transaction = grow(structure, 'transaction', 'new')
  expect(
    negatedExistential.check(structure, [{ kind: 'Element', sort: 'transaction', id: transaction }])?.assignment,
  ).toEqual({
    t: 'new',
  })
  const node = grow(structure, 'node', 'new')
  expect(universal.check(structure, [{ kind: 'Element', sort: 'node', id: node }])?.assignment).toEqual({ n: 'new' })
  expect(idOf(structure, 'node', 'new')).toBe(node)
})

test('detects that adding a transaction makes a statement false for an existing node', () => {
  const structure = makeUniverse(small)
  // The statement: if a node has promised epoch 0 or lacks a transaction, then it has adopted epoch 0.
  const monitor = makeMonitor(zab, [
    nameless(all(n)(when(or(promised(n, genesis), some(t)(not(log(n, t))))).then(adopted(n, genesis)))),
  ])
  for (const node of [0, 1]) for (const zxid of [0, 1]) setRelation(structure, log.symbol, [node, zxid], true)
  expect(monitor.checkAll(structure)).toBeUndefined()
  const id = grow(structure, 'transaction', 'new')
  expect(monitor.check(structure, [{ kind: 'Element', sort: 'transaction', id }])?.assignment).toEqual({ n: 'n0' })
})

test('checks a new element against every statement', () => {
  const structure = makeUniverse(small)
  const lacking = nameless(
    all(n)(when(or(promised(n, genesis), some(t)(not(log(n, t))))).then(not(adopted(n, genesis)))),
  )
  const last = nameless(all(t)(some(n)(log(n, t))))
  const monitor = makeMonitor(zab, [lacking, last])
  for (const node of [0, 1]) for (const zxid of [0, 1]) setRelation(structure, log.symbol, [node, zxid], true)
  expect(monitor.checkAll(structure)).toBeUndefined()
  const id = grow(structure, 'transaction', 'new')
  const expected = { statement: last, assignment: { t: 'new' } }
  expect(monitor.check(structure, [{ kind: 'Element', sort: 'transaction', id }])).toEqual(expected)
})

test('checks a changed tuple both inside and outside a nested quantifier', () => {
  const structure = makeUniverse(small)
  const monitor = makeMonitor(zab, [
    nameless(all(n, e)(when(promised(n, e), all(m)(promised(m, e))).then(adopted(n, e)))),
  ])
  setRelation(structure, promised.symbol, [0, 1], true)
  setRelation(structure, adopted.symbol, [1, 1], true)
  expect(monitor.checkAll(structure)).toBeUndefined()
  setRelation(structure, promised.symbol, [1, 1], true)
  const change: Change = { kind: 'Relation', symbol: promised.symbol, ids: [1, 1], value: 1 }
  expect(monitor.check(structure, [change])?.assignment).toEqual({ n: 'n0', e: 'e1' })
})
