/** The audit detects missing obligations, circular arguments and weakened properties. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { audit } from '../../../proofs/induction/audit.js'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import { commit, deliver, finalStateOf, propose, restart, violations } from '../../../proofs/induction/violations.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { and, different, equal, falsehood, not, or, some, truth } from '../../../spec/logic/formula.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import { showFormula } from '../../../spec/logic/smt-lib.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { freeVariables } from '../../../spec/logic/substitute.js'
import { properties } from '../../../spec/properties.js'
import {
  below,
  committed,
  delivered,
  e,
  epochOf,
  established,
  genesis,
  everDelivered,
  epochHistory,
  leaderOf,
  m,
  n,
  t,
  u,
} from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'

describe('the audit', () => {
  const { system, invariant, cuts, obligations } = protocolProof
  const gapsIn = (list: readonly Obligation[]) => audit(system, invariant, list)
  const kindsAfter = (fault: (obligation: Obligation) => readonly Obligation[]): readonly string[] => [
    ...new Set(gapsIn(obligations.flatMap(fault)).map(({ kind }) => kind)),
  ]
  const lemmas = new Set(Object.entries(cuts).flatMap(([step, list]) => list.map(({ name }) => `${step} / ${name}`)))

  it('does not find a gap in the generated obligations', () => {
    expect(gapsIn(obligations)).toEqual([])
  })

  it('given no obligations, reports each one as missing, except for the helper lemmas', () => {
    const expected = obligations.filter(({ name }) => !lemmas.has(name))
    expect(new Set(gapsIn([]))).toEqual(
      new Set(expected.map(({ name }) => ({ kind: 'MissingObligation', obligation: name }))),
    )
  })

  it.each<[string, (obligation: Obligation) => readonly Obligation[]]>([
    ['a lemma that is used but not proved', (each) => (lemmas.has(each.name) ? [] : [each])],
    ['a lemma that assumes itself', (each) => [lemmas.has(each.name) ? { ...each, premises: [each.goal] } : each]],
    ['a base case that assumes the invariant', (each) => [{ ...each, premises: invariant }]],
    [
      'a guard that is replaced by a contradiction',
      (each) => [
        {
          ...each,
          context: each.context.map((one) => (system.axioms.includes(one) ? one : { ...one, formula: falsehood })),
        },
      ],
    ],
    [
      'a goal about the state before the action',
      (each) => [{ ...each, goal: invariant.find(({ name }) => name === each.goal.name) ?? each.goal }],
    ],
  ])('rejects %s', { tags: 'gate' }, (_, fault) => {
    expect(kindsAfter(fault)).toContain('UnjustifiedHypothesis')
  })

  it('rejects a conjunct that is replaced by a tautology', () => {
    const isConjunct = ({ name, step }: Obligation): boolean => step !== 'properties' && !lemmas.has(name)
    expect(
      kindsAfter((each) => [isConjunct(each) ? { ...each, goal: { ...each.goal, formula: truth } } : each]),
    ).toEqual(['WrongGoal'])
  })

  it('rejects a property that is replaced by a tautology', () => {
    expect(
      kindsAfter((each) => [each.step === 'properties' ? { ...each, goal: { ...each.goal, formula: truth } } : each]),
    ).toEqual(['WeakenedProperty'])
  })

  it('rejects a property that exempts every run in which a later epoch is established', () => {
    const exempt = (formula: Formula): Formula => or(formula, some(e)(and(established(e), different(e, genesis))))
    expect(
      kindsAfter((each) => [
        each.step === 'properties' ? { ...each, goal: { ...each.goal, formula: exempt(each.goal.formula) } } : each,
      ]),
    ).toEqual(['InternalState'])
  })

  it.each([
    ['rejects a false axiom', falsehood, [{ kind: 'FalseAxiom', axiom: 'added' }]],
    ['accepts a true axiom', truth, []],
  ])('%s', (_, formula, gaps) => {
    const axioms = [...system.axioms, { name: 'added', why: '', formula }]
    expect(audit({ ...system, axioms }, invariant, obligations)).toEqual(gaps)
  })
})

/** Conditions that can be added to a property as exceptions, in order to weaken it. */
const exemptions: readonly Formula[] = [
  equal(n, m),
  below(t, u),
  equal(epochOf(t), epochOf(u)),
  ...[t, u].flatMap((zxid) => [
    committed(zxid),
    epochHistory(epochOf(zxid), zxid),
    ...[n, m].flatMap((server) => [
      delivered(server, zxid),
      everDelivered(server, zxid),
      equal(server, leaderOf(epochOf(zxid))),
    ]),
  ]),
].flatMap((condition) => [condition, not(condition)])

/** Returns every variant of the formula that drops one requirement or adds one exemption. */
const weakeningsOf = (formula: Formula): readonly Formula[] => {
  switch (formula.kind) {
    case 'ForAll': {
      const bound = freeVariables(formula.body)
      const exempted = exemptions
        .filter((condition) => [...freeVariables(condition)].every((name) => bound.has(name)))
        .map((condition) => or(condition, formula.body))
      return [...weakeningsOf(formula.body), ...exempted].map((body) => ({ ...formula, body }))
    }
    case 'Implies':
      return [
        { ...formula, premise: falsehood },
        ...weakeningsOf(formula.conclusion).map((conclusion) => ({ ...formula, conclusion })),
      ]
    case 'And':
      return formula.parts.flatMap((part, index) =>
        [truth, ...weakeningsOf(part)].map((weaker) => ({ ...formula, parts: formula.parts.with(index, weaker) })),
      )
    default:
      return []
  }
}

const evaluator = (formula: Formula): ((state: Structure) => boolean) => {
  const monitor = makeMonitor(zab, [{ name: 'candidate', why: 'test', formula }])
  return (state) => monitor.checkAll(state) === undefined
}

const ZXIDS = ['1:1', '1:2', '2:1']
const anyExecution = fc.array(
  fc.constantFrom(
    ...ZXIDS.flatMap((zxid) => [propose(zxid), commit(zxid), deliver('1', zxid), deliver('2', zxid)]),
    restart('1'),
    restart('2'),
  ),
)

describe('recorded violations', { tags: 'gate' }, () => {
  it.each(properties)('detect a weakened $name property whenever a random execution does', ({ name, formula }) => {
    const recorded = (violations[name] ?? []).map(finalStateOf)
    const holds = evaluator(formula)
    const undetected = weakeningsOf(formula)
      .map((weaker) => ({ text: showFormula(weaker), accepts: evaluator(weaker) }))
      .filter(({ accepts }) => !recorded.some(accepts))
    fc.assert(
      fc.property(
        anyExecution.map(finalStateOf).filter((state) => !holds(state)),
        (state) => {
          expect(undetected.filter(({ accepts }) => accepts(state)).map(({ text }) => text)).toEqual([])
        },
      ),
    )
  })
})
