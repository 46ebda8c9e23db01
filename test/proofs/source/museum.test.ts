/**
 * Tests that Lean rejects bugs of the museum that are written into src/core. A proof can also fail after a harmless
 * edit, so the fuzzer must show that the same edit causes conflicting histories, or a step that the specification
 * forbids.
 */
import { beforeAll, expect, it } from 'vitest'
import { showProblem } from '../../../proofs/source/verdict.js'
import type { Variation } from '../../../simulation/museum/bug.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { addLeanToPath } from '../../groups/lean.js'
import { inFullRun, sized } from '../../support/campaign.js'
import * as Conflict from './conflict.js'
import { problemsAfter } from './edited-proof.js'
import type { Edit } from './edits.js'
import { applied, loadEdited } from './edits.js'

beforeAll(addLeanToPath)

const THEOREMS = ['Ensemble.isSafe', 'Ensemble.refines']

interface Rejection {
  readonly edits: readonly Edit[]
  /** The module whose proof must fail. The test builds no later module. */
  readonly module: string
  /** The TypeScript function that the failure must name, in the form `file name`. */
  readonly culprit: string
}

interface MuseumEdit extends Rejection {
  readonly id: CatalogueId
  /** The ensemble and the workload in which the fuzzer finds a conflict. */
  readonly variation: Pick<Variation, 'options' | 'schedule'>
}

const BUGS: readonly MuseumEdit[] = [
  // The learner reports its last commit instead of the end of its log.
  {
    id: 'ZK-2845',
    edits: [
      { file: 'discovery.ts', from: 'import { lastZxid }', to: 'import { committedZxid }' },
      { file: 'discovery.ts', from: '? lastZxid(peer.history) :', to: '? committedZxid(peer.history) :' },
    ],
    variation: { schedule: 'uncommittedTails' },
    module: 'Ensemble.Handlers.Learner.Discovery',
    culprit: 'discovery.ts onLearnerPromiseStored',
  },
  // The leader checks only the range of its window before it sends DIFF.
  {
    id: 'ZK-1154',
    edits: [
      {
        file: 'leader/sync-mode.ts',
        from: "if (premises['SYNC-4.member'](history, learner)) return diff",
        to: "if (premises['SYNC-4.reaches'](learner, history.base)) return diff",
      },
    ],
    variation: { schedule: 'uncommittedTails' },
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'leader/sync-mode.ts chooseSync',
  },
  // The learner truncates one record too many on its disk.
  {
    id: 'ZK-1156',
    edits: [
      {
        file: 'synchronization.ts',
        from: "{ kind: 'Truncate', zxid: point }",
        to: "{ kind: 'Truncate', zxid: Zxids.zxid(point.epoch, point.counter - 1) }",
      },
    ],
    variation: { schedule: 'uncommittedTails' },
    module: 'Ensemble.Handlers.Learner.Batch',
    culprit: 'synchronization.ts onTrunc',
  },
  // The leader treats an empty learner as up to date.
  {
    id: 'ZK-1319',
    edits: [
      {
        file: 'rules.ts',
        from: '=> Zxids.equals(learner, end),',
        to: '=> Zxids.equals(learner, end) || Zxids.equals(learner, Zxids.ZERO),',
      },
    ],
    variation: {},
    module: 'Ensemble.Handlers.Leader.Synchronization',
    culprit: 'leader/sync-mode.ts chooseSync',
  },
  // Observers count toward a majority.
  {
    id: 'ZK-2959',
    edits: [
      { file: 'rules.ts', from: 'learner) && !isObserver', to: 'learner) || isObserver' },
      {
        file: 'quorum.ts',
        from: 'count(system.voters, isIn)',
        to: 'count(Array.from({ length: 16 }, (_, id) => id), isIn)',
      },
    ],
    variation: { options: { observers: 2 }, schedule: 'cornerCases' },
    module: 'Ensemble.Quorums',
    culprit: 'quorum.ts isQuorum',
  },
]

const SEEDS = Array.from({ length: 500 }, (_, index) => index + 1)

/** The gate injects only the bug that needs the shortest build. */
const GATE_BUGS = BUGS.filter(({ id }) => id === 'ZK-2959')

it.each(sized(GATE_BUGS, BUGS))('finds a conflict that only $id causes', async ({ edits, variation }) => {
  const edited = await loadEdited<typeof Conflict>('test/proofs/source/conflict.ts', applied(edits))
  const seed = SEEDS.find((each) => edited.hasConflict(variation, each))
  expect(seed).toBeDefined()
  expect(Conflict.hasConflict(variation, seed ?? 0), `the unedited core, with seed ${seed}`).toBe(false)
})

/** After a DIFF, the learner adopts the epoch without storing the entries that it has received. */
const ADOPTS_EARLY: Rejection = {
  edits: [{ file: 'synchronization.ts', from: 'undefined && entries.length === 0', to: 'undefined' }],
  module: 'Ensemble.Handlers.Learner.Synchronization',
  culprit: 'synchronization.ts onNewLeader',
}

it('finds that the specification forbids an adoption before the history is stored', async () => {
  const edited = await loadEdited<typeof Conflict>('test/proofs/source/conflict.ts', applied(ADOPTS_EARLY.edits))
  const seed = SEEDS.find((each) => edited.forbiddenActionOf(each) !== undefined) ?? 0
  expect([edited.forbiddenActionOf(seed), Conflict.forbiddenActionOf(seed)]).toEqual(['adopt', undefined])
})

const bugsNamed = (...ids: readonly CatalogueId[]): readonly Rejection[] => BUGS.filter(({ id }) => ids.includes(id))

/** Bugs share a build if they break different modules, and none of those modules imports another. */
const SHARED_BUILDS: Readonly<Record<string, readonly Rejection[]>> = {
  'ZK-2845, ZK-1154 and ZK-1156': bugsNamed('ZK-2845', 'ZK-1154', 'ZK-1156'),
  'ZK-1319 and that adoption': [...bugsNamed('ZK-1319'), ADOPTS_EARLY],
}

it('has a build for each bug', () => {
  expect(new Set([...GATE_BUGS, ...Object.values(SHARED_BUILDS).flat()])).toEqual(new Set([...BUGS, ADOPTS_EARLY]))
})

it.each([['ZK-2959', GATE_BUGS] as const, ...inFullRun(...Object.entries(SHARED_BUILDS))])(
  'blames the culprit of %s in Lean, and proves neither safety nor refinement',
  async (_, bugs) => {
    const targets = bugs.map(({ module }) => module)
    const problems = await problemsAfter(applied(bugs.flatMap(({ edits }) => edits)), targets)
    const blamed = problems.flatMap((problem) =>
      problem.kind === 'Rejected' && THEOREMS.every((name) => problem.theorems.includes(name))
        ? problem.functions.map((origin) => [problem.file, origin.replace(/:\d+/, '')])
        : [],
    )
    const expected = bugs.map(({ module, culprit }) => [`${module.replaceAll('.', '/')}.lean`, `src/core/${culprit}`])
    expect(blamed, problems.map(showProblem).join('\n')).toEqual(expect.arrayContaining(expected))
  },
)
