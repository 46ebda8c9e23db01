/**
 * Tests that each theorem about one server fails after a bug. repair.test.ts has the harmless changes.
 * The theorem about an ensemble must fail without the rules for lost disks. museum.test.ts has more bugs for it.
 */
import { beforeAll, expect, it } from 'vitest'
import { checkSource } from '../../../proofs/source/check.js'
import { read, THEOREMS } from '../../../proofs/source/project.js'
import type { Problem } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import type { Bug } from './edits.js'
import { applied, BUILDS } from './edits.js'

beforeAll(addLeanToPath)

const BUGS = BUILDS.flatMap(([, bugs]) => bugs)

it('has a bug for each theorem about one server, and for safety', () => {
  const theorems = [...THEOREMS].filter(([, module]) => module.startsWith('OneServer.')).map(([name]) => name)
  expect(new Set(BUGS.map(({ theorem }) => theorem))).toEqual(new Set([...theorems, 'Ensemble.isSafe']))
})

it('has a bug for each rule of one server', () => {
  const structures = read(ROOT, 'OneServer/Statement.lean').match(/^structure \w+Rules .*(?:\n .*)*/gm) ?? []
  const rules = structures.flatMap((text) => text.match(/(?<=^ {2})\w+(?= :)/gm) ?? [])
  expect(new Set(BUGS.flatMap(({ rule }) => rule ?? []))).toEqual(new Set(rules))
})

it('has only edits that apply to the current source', () => {
  for (const [, bugs] of BUILDS) applied(bugs)
})

/** Returns whether one problem names the bug's theorem, its function and its goal. */
const isReportOf = ({ theorem, culprit, rule = '', goal = rule }: Bug, problem: Problem): boolean =>
  problem.kind === 'Rejected' &&
  problem.theorems.includes(theorem) &&
  problem.functions.some((origin) => origin.replace(/:\d+/, '') === `src/core/${culprit}`) &&
  problem.message.includes(goal)

it.each(BUILDS)('reports %s', { tags: 'full' }, async (_, bugs) => {
  const targets = [...new Set(bugs.map(({ module }) => module))]
  const { problems } = await checkSource(ROOT, { jobs: 2, targets }, applied(bugs))
  const missed = bugs.filter((bug) => !problems.some((problem) => isReportOf(bug, problem))).map(({ title }) => title)
  expect(missed, problems.map(showProblem).join('\n')).toEqual([])
})

it('rejects the witness if the core is safe because it proposes nothing', { tags: 'full' }, async () => {
  const edit = { file: 'rules.ts', from: 'last.counter < Zxids.MAX_COUNTER - 1', to: 'last.counter < 0' }
  const { problems } = await checkSource(ROOT, { jobs: 2, targets: ['Ensemble.Witness'] }, applied([edit]))
  expect(problems[0]).toMatchObject({ declaration: '#guard', theorems: ['Ensemble.Witness.isReachable'] })
})
