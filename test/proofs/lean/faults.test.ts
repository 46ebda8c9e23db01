/**
 * Tests that Lean rejects the proof after a fault is injected. Each test compiles the specification again, so the gate
 * injects only one fault for the build and one for the replay in the kernel.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { filesOf } from '../../../tools/cli/prove/lean.js'
import { buildWithLake } from '../../../proofs/solvers/lake.js'
import { obligationsOf } from '../../../proofs/induction/obligations.js'
import type { Project } from '../../../proofs/lean/modules.js'
import { protocolProject } from '../../../proofs/lean/projects.js'
import type { Verdict } from '../../../proofs/lean/verdict.js'
import { verdictOf } from '../../../proofs/lean/verdict.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { all, falsehood, truth, when } from '../../../spec/logic/formula.js'
import { delivered, everDelivered, m, n, t } from '../../../spec/symbols.js'
import { addLeanToPath } from '../../groups/lean.js'

beforeAll(addLeanToPath)

const { system, invariant, properties, cuts, obligations, statements } = protocolProject

/** Builds one module, and returns the declarations that Lean rejects. */
const rejectedIn = async (module: string, changes: Partial<Project>): Promise<readonly string[]> => {
  const files = filesOf({ ...protocolProject, ...changes })
  const build = await buildWithLake(files, { jobs: 2, targets: [`Zab.${module}`] })
  const { problems } = verdictOf(statements, files, build)
  const rejected = problems.flatMap((problem) => (problem.kind === 'Rejected' ? [problem.declaration] : []))
  expect(build.isSuccess, build.output).toBe(rejected.length === 0)
  return [...new Set(rejected)]
}

const withGuard = (name: string, formula: Formula): Partial<Project> => ({
  system: {
    ...system,
    actions: system.actions.map((action) => ({
      ...action,
      guards: action.guards.map((guard) => (guard.name === name ? { name, formula } : guard)),
    })),
  },
})

const withProperty = (name: string, formula: Formula): Partial<Project> => {
  const changed = properties.map((property) => (property.name === name ? { ...property, formula } : property))
  return { properties: changed, obligations: obligationsOf(system, invariant, changed, cuts) }
}

const SAFE = statements.get('Zab.safe') ?? ''

/** Returns the verdict on a project whose only theorem is `Zab.safe`, as the given source declares it. */
const verdictOnSafe = async (source: string): Promise<Verdict> => {
  const project: Project = { ...protocolProject, witnesses: [], statements: new Map([['Zab.safe', SAFE]]) }
  const files = new Map([...filesOf(project), ['Zab/Safe.lean', `import Zab.Specification\n${source}\n`]])
  return verdictOf(project.statements, files, await buildWithLake(files, { jobs: 2 }))
}

describe('Lean', () => {
  it('accepts an unmodified module', { tags: 'full' }, async () => {
    expect(await rejectedIn('Proof.ReceiveAck', {})).toEqual([])
  })

  it('rejects the proof without a guard', async () => {
    const countsStaleAcks = withGuard('the connection is in the forwarding set', truth)
    expect(await rejectedIn('Proof.ReceiveAck', countsStaleAcks)).toContain('receiveAck.a_counted_ACK_is_valid')
  })

  it('rejects a property that is too strong', { tags: 'full' }, async () => {
    const everywhere = all(n, m, t)(when(everDelivered(n, t)).then(delivered(m, t)))
    expect(await rejectedIn('Proof.Properties', withProperty('agreement', everywhere))).toEqual([
      'properties.agreement',
    ])
  })

  it.each([
    ['initially / origin is durable', 'Initially', 'initially.all'],
    ['flush / origin is durable', 'Flush', 'flush.all'],
    ['properties / agreement', 'Properties', 'properties.all'],
  ])('rejects the proof without the obligation %s', { tags: 'full' }, async (missing, module, declaration) => {
    const remaining = obligations.filter(({ name }) => name !== missing)
    expect(await rejectedIn(`Proof.${module}`, { obligations: remaining })).toEqual([declaration])
  })

  it('rejects the witness if an action is never enabled', { tags: 'full' }, async () => {
    expect(await rejectedIn('Witness', withGuard('TRUNC has arrived', falsehood))).toEqual(['truncates_and_delivers'])
  })

  it('rejects the witness if the axioms are contradictory', { tags: 'full' }, async () => {
    const axioms = [...system.axioms, { name: 'contradiction', why: '', formula: falsehood }]
    expect(await rejectedIn('Witness', { system: { ...system, axioms } })).toEqual(['axioms_hold'])
  })

  it('reveals an unfinished proof by its axioms', { tags: 'full' }, async () => {
    expect((await verdictOnSafe('theorem Zab.safe : False := sorry')).problems).toEqual([
      { kind: 'NonstandardAxiom', theorem: 'Zab.safe', axiom: 'sorryAx' },
      { kind: 'WrongStatement', theorem: 'Zab.safe', statement: 'Zab.safe : False' },
    ])
  })

  it('rejects a proof that switches off the kernel', async () => {
    const { theorems, problems } = await verdictOnSafe(`set_option debug.skipKernelTC true in
theorem Zab.safe ${SAFE} := False.elim (by decide +kernel)`)
    expect(theorems.map(({ name }) => name)).toEqual(['Zab.safe'])
    expect(problems.map(({ kind }) => kind)).toEqual(['Incomplete'])
  })
})
