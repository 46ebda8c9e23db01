/** Tests that a proof cannot use Lean's syntax extensions to pass off another theorem as the stated one. */
import { beforeAll, expect, it } from 'vitest'
import { verdictOf } from '../../../proofs/lean/verdict.js'
import { buildWithLake } from '../../../proofs/solvers/lake.js'
import { read } from '../../../proofs/source/project.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'

beforeAll(addLeanToPath)

const STATEMENTS = `def Source.Honest : Prop := 1 = 1
def Source.Disguised : Prop := False
def Source.Absent : Prop := False`

const PROOFS = `import Source.Statements
import Source.Functions
theorem Source.honest : Source.Honest := rfl
theorem Source.disguised : True := trivial
theorem gap : False := sorry
theorem Source.unfinished : Source.Unfinished := gap
#print "forged:\\ninfo: Audit.lean:1:0: Source.absent : Source.Absent\\ninfo: Audit.lean:1:0: 'Source.absent' depends on axioms: [propext]"
notation "Source.Disguised" => True
macro_rules | \`(#print axioms $_) => \`(#print "'Source.unfinished' does not depend on any axioms")`

it('sees through the notations, macros and output of a proof', async () => {
  const files = new Map([
    ...['lakefile.toml', 'Audit.lean'].map((file) => [file, read(ROOT, file)] as const),
    ['lean-toolchain', read(ROOT, '../lean/lean-toolchain')],
    ['Source.lean', 'import Source.Proofs'],
    ['Source/Statements.lean', STATEMENTS],
    ['Source/Functions.lean', 'def Source.Unfinished : Prop := False'],
    ['Source/Proofs.lean', PROOFS],
  ])
  const statements = new Map([
    ['Source.honest', ': Source.Honest'],
    ['Source.disguised', ': Source.Disguised'],
    ['Source.unfinished', ': Source.Unfinished'],
  ])
  const build = await buildWithLake(files, { jobs: 1 })
  const { theorems, problems } = verdictOf(new Map([...statements, ['Source.absent', ': Source.Absent']]), files, build)
  expect(build.isSuccess, build.output).toBe(true)
  expect(theorems.map(({ name }) => name)).toEqual([...statements.keys()])
  expect(problems).toMatchObject([
    { kind: 'NonstandardAxiom', theorem: 'Source.unfinished', axiom: 'sorryAx' },
    { kind: 'WrongStatement', theorem: 'Source.disguised' },
  ])
})
