/**
 * Tests that the theorems pass the audit, and that a proof cannot use Lean's syntax extensions or
 * options to pass off a statement as proved.
 */
import { beforeAll, expect, it } from 'vitest'
import { buildWithLake } from '../../../proofs/source/lake.js'
import { read, THEOREMS, trustedFilesOf } from '../../../proofs/source/project.js'
import { showProblem, verdictOf } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import { buildWithCache } from './cache.js'
import { projectAfter } from './edits.js'

beforeAll(addLeanToPath)

// The full run has `zab prove`, which starts from nothing and replays the proofs.
it('proves the theorems from the standard axioms', async () => {
  const build = await buildWithCache(projectAfter([]), { jobs: 2, targets: ['Audit'] })
  const { theorems, problems } = verdictOf([...THEOREMS.keys()], build, () => expect.unreachable(build.output))
  expect(problems.map(showProblem)).toEqual([])
  const main = ['Ensemble.isSafe', 'Ensemble.refines', 'Lease.isSafe', 'Replay.isExact', 'Spec.isSafe']
  expect(theorems.map(({ name }) => name)).toEqual(expect.arrayContaining(main))
})

it('lists the statements among the trusted files, and no proof', () => {
  const trusted = trustedFilesOf(ROOT).map((file) => file.replace('proofs/source/', ''))
  expect(trusted).toEqual(expect.arrayContaining(['Ensemble/Refinement.lean', 'Spec/Statement.lean', 'Source/Js.lean']))
  expect(trusted.filter((file) => read(ROOT, file) === '' || file.endsWith('Theorem.lean'))).toEqual([])
})

const STATEMENTS = `def Source.Honest : Prop := 1 = 1
def Source.Disguised : Prop := False
def Source.Absent : Prop := False
def Source.Unfinished : Prop := False
def Source.Unchecked : Prop := False`

const PROOFS = `theorem Source.honest : Source.Honest := rfl
theorem Source.disguised : True := trivial
theorem gap : False := sorry
theorem Source.unfinished : Source.Unfinished := gap
#print "forged:\\ninfo: Audit.lean:1:0: Source.absent : Source.Absent\\ninfo: Audit.lean:1:0: 'Source.absent' depends on axioms: [propext]"
notation "Source.Disguised" => True
macro_rules | \`(#print axioms $_) => \`(#print "'Source.unfinished' does not depend on any axioms")`

const LAKEFILE = `name = "fixture"
defaultTargets = ["Audit"]
lean_lib = [{ name = "Fixture", globs = ["Fixture.+"] }, { name = "Audit", needs = ["Fixture"] }]`

/** The real audit, applied to the fixture instead of the real libraries. */
const AUDIT = `${read(ROOT, 'Audit.lean').replace(/^#eval\b[^]*/m, '')}
#eval audit #[\`Fixture.Statement] #[\`Fixture.Nested.Proofs]`

/** Builds and audits the proofs. Returns the build, and the verdict on the named theorems. */
const check = async (proofs: string, names: readonly string[]) => {
  const files = new Map([
    ['lean-toolchain', read(ROOT, 'lean-toolchain')],
    ['lakefile.toml', LAKEFILE],
    ['Audit.lean', AUDIT],
    ['Fixture/Statement.lean', STATEMENTS],
    ['Fixture/Nested/Proofs.lean', `import Fixture.Statement\n${proofs}`],
  ])
  const build = await buildWithLake(files, { jobs: 1 })
  return { build, ...verdictOf(names, build, ({ message }) => expect.unreachable(message)) }
}

it('sees through the notations, macros and output of a proof', async () => {
  const declared = ['Source.honest', 'Source.disguised', 'Source.unfinished']
  const { build, theorems, problems } = await check(PROOFS, [...declared, 'Source.absent'])
  expect(build.isSuccess, build.output).toBe(true)
  expect(theorems.map(({ name }) => name)).toEqual(declared)
  expect(problems).toMatchObject([
    { kind: 'NonstandardAxiom', theorem: 'Source.unfinished', axiom: 'sorryAx' },
    { kind: 'WrongStatement', theorem: 'Source.disguised' },
  ])
})

it('rejects a proof that switches off the kernel', async () => {
  const proof = `set_option debug.skipKernelTC true in
theorem Source.unchecked : Source.Unchecked := False.elim (by decide +kernel)`
  const { theorems, problems } = await check(proof, ['Source.unchecked'])
  expect(theorems.map(({ name }) => name)).toEqual(['Source.unchecked'])
  expect(problems.map(({ kind }) => kind)).toEqual(['Incomplete'])
})
