/**
 * Tests that Lean rejects a core that breaks the rules for lost disks, reconfiguration or tokens, or that does nothing.
 * It must also reject a wrong rule for a znode, and a weakened guard of the specification. museum.test.ts has more bugs
 * of the core, and repair.test.ts has its harmless changes. lease.test.ts has the weakened rules of the lease.
 */
import { beforeAll, expect, it } from 'vitest'
import { checkSource } from '../../../proofs/source/check.js'
import type { Problem } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import type { Bug, Edit } from './edits.js'
import { applied, LOST_DISK_BUGS, RECONFIGURATION_BUGS } from './edits.js'
import { HARMLESS_EDITS, LATER_COMMIT_COUNTS, WEAKENED_GUARDS } from './spec-edits.js'

beforeAll(addLeanToPath)

const SKIPS_A_TOKEN = { file: 'step.ts', from: 'token: nextToken, durable', to: 'token: nextToken + 1, durable' }
const PROPOSES_NOTHING = { file: 'rules.ts', from: 'last.counter < Zxids.MAX_COUNTER - 1', to: 'last.counter < 0' }

it('has only edits that apply to the current source', () => {
  applied([...LOST_DISK_BUGS, ...RECONFIGURATION_BUGS, SKIPS_A_TOKEN, PROPOSES_NOTHING])
  applied([...Object.values(WEAKENED_GUARDS), LATER_COMMIT_COUNTS], 'spec')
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
  const { problems } = await checkSource(ROOT, { jobs: 2, targets }, applied(bugs))
  const missed = bugs.filter((bug) => !problems.some((problem) => isReportOf(bug, problem)))
  expect(missed, problems.map(showProblem).join('\n')).toEqual([])
})

it('rejects a core that skips a token', { tags: 'full' }, async () => {
  const { problems } = await checkSource(ROOT, { jobs: 2, targets: ['Ensemble.Tokens'] }, applied([SKIPS_A_TOKEN]))
  expect(problems[0]).toMatchObject({ kind: 'Rejected', theorems: ['Ensemble.consecutiveTokens'] })
})

it('rejects the witness if the core is safe because it proposes nothing', { tags: 'full' }, async () => {
  const { problems } = await checkSource(ROOT, { jobs: 2, targets: ['Ensemble.Witness'] }, applied([PROPOSES_NOTHING]))
  expect(problems[0]).toMatchObject({ declaration: '#guard', theorems: ['Ensemble.Witness.isReachable'] })
})

/** Returns the problems of the theorem about replay, after these replacements in znode.ts. */
const problemsOfReplay = async (...replacements: readonly (readonly [from: string, to: string])[]) => {
  const edits = replacements.map(([from, to]) => ({ file: 'znode.ts', from, to }))
  const options = { jobs: 2, targets: ['Replay.Theorem'] }
  return (await checkSource(ROOT, options, applied(edits, 'src/service'))).problems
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

/** Returns the problems of the theorem about the specification, after these edits of spec. */
const problemsOfSpec = async (edits: readonly Edit[]) =>
  (await checkSource(ROOT, { jobs: 2, targets: ['Spec.Theorem', 'Spec.Witness'] }, applied(edits, 'spec'))).problems

/** Matches a problem that leaves the theorem unproved, and that names this function of spec. */
const reportOf = (file: string, name: string): unknown =>
  expect.objectContaining({
    theorems: ['Spec.isSafe'],
    functions: expect.arrayContaining([expect.stringMatching(`^spec/${file}:\\d+ ${name}$`)]),
  })

it('names each action of the specification whose guard is weakened', { tags: 'full' }, async () => {
  const reports = Object.keys(WEAKENED_GUARDS).map((action) => reportOf('zab.ts', action))
  expect(await problemsOfSpec(Object.values(WEAKENED_GUARDS))).toEqual(expect.arrayContaining(reports))
})

it('rejects voters whose change only a later epoch has committed', { tags: 'full' }, async () => {
  expect(await problemsOfSpec([LATER_COMMIT_COUNTS])).toContainEqual(reportOf('voters.ts', 'votersOf'))
})

it('needs no repair for added or moved guards, or for one that agreement does not need', { tags: 'full' }, async () => {
  const built = [{ kind: 'Incomplete', output: expect.stringContaining('Built Spec.Theorem') }]
  expect(await problemsOfSpec(HARMLESS_EDITS)).toMatchObject(built)
})
