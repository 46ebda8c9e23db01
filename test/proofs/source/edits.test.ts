/**
 * Tests that Lean rejects a core that breaks the rules for lost disks, reconfiguration or tokens, or that does nothing.
 * museum.test.ts has more bugs, and repair.test.ts has the harmless changes.
 */
import { beforeAll, expect, it } from 'vitest'
import { checkSource } from '../../../proofs/source/check.js'
import type { Problem } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import type { Bug } from './edits.js'
import { applied, LOST_DISK_BUGS, RECONFIGURATION_BUGS } from './edits.js'

beforeAll(addLeanToPath)

const SKIPS_A_TOKEN = { file: 'step.ts', from: 'token: nextToken, durable', to: 'token: nextToken + 1, durable' }
const PROPOSES_NOTHING = { file: 'rules.ts', from: 'last.counter < Zxids.MAX_COUNTER - 1', to: 'last.counter < 0' }

it('has only edits that apply to the current source', () => {
  applied([...LOST_DISK_BUGS, ...RECONFIGURATION_BUGS, SKIPS_A_TOKEN, PROPOSES_NOTHING])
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
