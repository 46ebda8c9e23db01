/**
 * Tests that Lean rejects a core that breaks the rules for lost disks, reconfiguration or tokens, or that does nothing.
 * It must also reject a wrong rule for a znode, and a guard of the specification that is too weak or too strong.
 * museum.test.ts has more bugs of the core, and repair.test.ts has its harmless changes. lease.test.ts has the weakened
 * rules of the lease.
 */
import { beforeAll, expect, it } from 'vitest'
import type { Problem } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { problemsAfter } from './edited-proof.js'
import type { Bug, Edit } from './edits.js'
import { applied, LOST_DISK_BUGS, RECONFIGURATION_BUGS } from './edits.js'
import { HARMLESS_EDITS, LATER_COMMIT_COUNTS, STRENGTHENED_GUARDS, WEAKENED_GUARDS } from './spec-edits.js'

beforeAll(addLeanToPath)

const SKIPS_A_TOKEN = { file: 'step.ts', from: 'token: nextToken, durable', to: 'token: nextToken + 1, durable' }
const PROPOSES_NOTHING = { file: 'rules.ts', from: 'last.counter < Zxids.MAX_COUNTER - 1', to: 'last.counter < 0' }

it('has only edits that apply to the current source', () => {
  applied([...LOST_DISK_BUGS, ...RECONFIGURATION_BUGS, SKIPS_A_TOKEN, PROPOSES_NOTHING])
  applied([...Object.values(WEAKENED_GUARDS), LATER_COMMIT_COUNTS], 'spec')
  applied(Object.values(STRENGTHENED_GUARDS), 'spec')
  applied(HARMLESS_EDITS, 'spec')
})

/** Returns whether one problem names the main theorem and the bug's lemma and function. */
const isReportOf = ({ culprit, lemma }: Bug, problem: Problem): boolean =>
  problem.kind === 'Rejected' &&
  problem.theorems.includes('Ensemble.isSafe') &&
  (lemma === undefined || problem.declaration === lemma) &&
  problem.functions.some((origin) => origin.replace(/:\d+/, '') === `src/core/${culprit}`)

it.each([
  ['lost disks', LOST_DISK_BUGS],
  ['reconfiguration', RECONFIGURATION_BUGS],
])('reports bugs in the rules for %s', { tags: 'full' }, async (_, bugs) => {
  const targets = [...new Set(bugs.map(({ module }) => module))]
  const problems = await problemsAfter(applied(bugs), targets)
  const missed = bugs.filter((bug) => !problems.some((problem) => isReportOf(bug, problem)))
  expect(missed, problems.map(showProblem).join('\n')).toEqual([])
})

it('rejects a core that skips a token', { tags: 'full' }, async () => {
  const problems = await problemsAfter(applied([SKIPS_A_TOKEN]), ['Ensemble.Tokens'])
  expect(problems[0]).toMatchObject({ kind: 'Rejected', theorems: ['Ensemble.consecutiveTokens'] })
})

it('rejects the witness if the core is safe because it proposes nothing', { tags: 'full' }, async () => {
  const problems = await problemsAfter(applied([PROPOSES_NOTHING]), ['Ensemble.Witness'])
  expect(problems[0]).toMatchObject({ declaration: '#guard', theorems: ['Ensemble.Witness.isReachable'] })
})

/** Returns the problems of the theorem about replay, after these replacements in znode.ts. */
const problemsOfReplay = (...replacements: readonly (readonly [from: string, to: string])[]) => {
  const edits = replacements.map(([from, to]) => ({ file: 'znode.ts', from, to }))
  return problemsAfter(applied(edits, 'src/service'), ['Replay.Theorem'])
}

it('rejects a cversion that counts a repeated create, and a pzxid that a repeated delete lowers', async () => {
  const problems = await problemsOfReplay(
    ['cversion) : parent\n\n/**', 'cversion) : withChildStat(parent, zxid, parent.stat.cversion + 1)\n\n/**'],
    ['isAfter(zxid, parent.stat.pzxid)', 'isAfter(zxid, parent.stat.czxid)'],
  )
  expect(problems).toMatchObject(
    ['withChildCreated', 'withChildDeleted'].map((rule) => ({
      theorems: ['Replay.isExact'],
      functions: expect.arrayContaining([expect.stringMatching(`^src/service/znode.ts:\\d+ ${rule}$`)]),
    })),
  )
})

it('accepts equivalent rules for cversion and pzxid', { tags: 'full' }, async () => {
  const problems = await problemsOfReplay(
    ['cversion > parent.stat.cversion', 'parent.stat.cversion + 1 <= cversion'],
    ['isAfter(zxid, parent.stat.pzxid)', '!isAfter(parent.stat.pzxid, zxid)'],
  )
  // The build omits the audit, so it is incomplete.
  expect(problems).toMatchObject([{ kind: 'Incomplete', output: expect.stringContaining('Built Replay.Theorem') }])
})

/** The proofs that read the guards of the specification: that they suffice, that runs exist, and that they hold. */
const SPEC_TARGETS = ['Spec.Theorem', 'Spec.Witness', 'Spec.Tie.Runs']

/** Returns the problems of those proofs, after these edits of spec. */
const problemsOfSpec = (edits: readonly Edit[]) => problemsAfter(applied(edits, 'spec'), SPEC_TARGETS)

/** Matches a problem that leaves the theorem unproved, and that names this function of spec. */
const reportOf = (theorem: string, file: string, name: string): unknown =>
  expect.objectContaining({
    theorems: expect.arrayContaining([theorem]),
    functions: expect.arrayContaining([expect.stringMatching(`^spec/${file}:\\d+ ${name}$`)]),
  })

it('names each action of the specification whose guard is weakened', { tags: 'full' }, async () => {
  const reports = Object.keys(WEAKENED_GUARDS).map((action) => reportOf('Spec.isSafe', 'zab.ts', action))
  expect(await problemsOfSpec(Object.values(WEAKENED_GUARDS))).toEqual(expect.arrayContaining(reports))
})

it('names each action with a guard that the core does not meet, and still proves it safe', {
  tags: 'full',
}, async () => {
  const problems = await problemsOfSpec(Object.values(STRENGTHENED_GUARDS))
  const reports = Object.keys(STRENGTHENED_GUARDS).map((action) => reportOf('Ensemble.refines', 'zab.ts', action))
  expect(problems).toEqual(expect.arrayContaining(reports))
  expect(problems).not.toContainEqual(expect.objectContaining({ theorems: expect.arrayContaining(['Spec.isSafe']) }))
})

it('rejects voters whose change only a later epoch has committed', { tags: 'full' }, async () => {
  expect(await problemsOfSpec([LATER_COMMIT_COUNTS])).toContainEqual(reportOf('Spec.isSafe', 'voters.ts', 'votersOf'))
})

it('needs no repair for moved guards, or for a weaker one that agreement does not need', { tags: 'full' }, async () => {
  const built = [{ kind: 'Incomplete', output: expect.stringContaining('Build completed successfully') }]
  expect(await problemsOfSpec(HARMLESS_EDITS)).toMatchObject(built)
})
