/** Tests that Lean rejects the proof after a fault is injected. */
import { beforeAll, describe, expect, it } from 'vitest'
import { projectOf } from '../../../tools/cli/prove/lean.js'
import { buildWithLake } from '../../../proofs/solvers/lake.js'
import { obligationsOf } from '../../../proofs/induction/obligations.js'
import type { Files } from '../../../proofs/lean/modules.js'
import { generateModules, zabInduction } from '../../../proofs/lean/modules.js'
import type { Induction } from '../../../proofs/lean/theorems.js'
import { THEOREMS, verdictOf } from '../../../proofs/lean/verdict.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { all, falsehood, truth, when } from '../../../spec/logic/formula.js'
import { delivered, everDelivered, m, n, t } from '../../../spec/symbols.js'
import { addLeanToPath } from '../../groups/lean.js'

beforeAll(addLeanToPath)

const { system, invariant, properties, cuts, obligations } = zabInduction

const filesOf = (changes: Partial<Induction>): Files => projectOf(generateModules({ ...zabInduction, ...changes }))

/** Builds one module, and returns the declarations that Lean rejects. */
const rejectedIn = async (module: string, changes: Partial<Induction>): Promise<readonly string[]> => {
  const files = filesOf(changes)
  const build = await buildWithLake(files, { jobs: 2, targets: [`Zab.${module}`] })
  const { problems } = verdictOf(files, build)
  const rejected = problems.flatMap((problem) => (problem.kind === 'Rejected' ? [problem.declaration] : []))
  expect(build.isSuccess, build.output).toBe(rejected.length === 0)
  return [...new Set(rejected)]
}

const withGuard = (name: string, formula: Formula): Partial<Induction> => ({
  system: {
    ...system,
    actions: system.actions.map((action) => ({
      ...action,
      guards: action.guards.map((guard) => (guard.name === name ? { name, formula } : guard)),
    })),
  },
})

const withProperty = (name: string, formula: Formula): Partial<Induction> => {
  const changed = properties.map((property) => (property.name === name ? { ...property, formula } : property))
  return { properties: changed, obligations: obligationsOf(system, invariant, changed, cuts) }
}

describe('Lean', () => {
  it('accepts an unmodified module', async () => {
    expect(await rejectedIn('Proof.Deliver', {})).toEqual([])
  })

  it('rejects the proof without a guard', async () => {
    const rejected = await rejectedIn('Proof.Deliver', withGuard('the transaction is committed', truth))
    expect(rejected).toContain('deliver.past_deliveries_are_committed')
  })

  it('rejects a property that is too strong', async () => {
    const everywhere = all(n, m, t)(when(everDelivered(n, t)).then(delivered(m, t)))
    expect(await rejectedIn('Proof.Properties', withProperty('agreement', everywhere))).toEqual([
      'properties.agreement',
    ])
  })

  it.each([
    ['initially / origin is durable', 'Initially', 'initially.all'],
    ['crash / origin is durable', 'Crash', 'crash.all'],
    ['properties / agreement', 'Properties', 'properties.all'],
  ])('rejects the proof without the obligation %s', async (missing, module, declaration) => {
    const remaining = obligations.filter(({ name }) => name !== missing)
    expect(await rejectedIn(`Proof.${module}`, { obligations: remaining })).toEqual([declaration])
  })

  it('rejects the witness if an action is never enabled', async () => {
    expect(await rejectedIn('Witness', withGuard('in order', falsehood))).toEqual(['delivers'])
  })

  it('rejects the witness if the axioms are contradictory', async () => {
    const axioms = [...system.axioms, { name: 'contradiction', why: '', formula: falsehood }]
    expect(await rejectedIn('Witness', { system: { ...system, axioms } })).toEqual(['axioms_hold'])
  })

  it('reveals an unfinished proof by its axioms', async () => {
    const unfinished = 'import Zab.Specification\ntheorem Zab.safe : False := sorry\n'
    const files = new Map([...filesOf({}), ['Zab/Safe.lean', unfinished]])
    expect(verdictOf(files, await buildWithLake(files, { jobs: 2 })).problems).toEqual([
      { kind: 'NonstandardAxiom', theorem: 'Zab.safe', axiom: 'sorryAx' },
      { kind: 'WrongStatement', theorem: 'Zab.safe', statement: 'Zab.safe : False' },
    ])
  })

  it('rejects a proof that switches off the kernel', async () => {
    const unchecked = `import Zab.Specification
set_option debug.skipKernelTC true in
theorem Zab.safe ${THEOREMS.get('Zab.safe') ?? ''} := False.elim (by decide +kernel)`
    const files = new Map([...filesOf({}), ['Zab/Safe.lean', unchecked]])
    const { theorems, problems } = verdictOf(files, await buildWithLake(files, { jobs: 2 }))
    expect(theorems).toHaveLength(THEOREMS.size)
    expect(problems.map(({ kind }) => kind)).toEqual(['Incomplete'])
  })
})
