/**
 * Tests the theorems about the lease from both sides. Their model must do what real servers do, and a statement must
 * fail for each weakened rule. The tests share one build, because Lean needs the translation of the core for each.
 */
import { isDeepStrictEqual } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { attribute } from '../../../proofs/source/attribution.js'
import { buildIn } from '../../../proofs/source/lake.js'
import { filesOf, read } from '../../../proofs/source/project.js'
import { showProblem, verdictOf } from '../../../proofs/source/verdict.js'
import { addLeanToPath } from '../../groups/lean.js'
import { sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'
import { sharedDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import type { Edit } from './edits.js'
import { applied, loadEdited, projectAfter, translationOf } from './edits.js'
import * as LeaseCalls from './lease-calls.js'
import { EQUIVALENT_RULES, HARMLESS_CHANGES, SERVER_BUGS, WEAKENED_RULES } from './lease-edits.js'
import { situationsOf } from './lease-situations.js'
import type { Runner } from './runner.js'
import { buildRunner } from './runner.js'

const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1)
/** With seed 52, the leader grants a session to its own client in a later tick than the request. */
const GATE_SEEDS = [...SEEDS.slice(0, 8), 52]
const directory = sharedDirectory()

beforeAll(addLeanToPath)

it('has only edits that apply to the current source', () => {
  for (const edit of [...WEAKENED_RULES, ...EQUIVALENT_RULES, ...SERVER_BUGS, ...HARMLESS_CHANGES])
    applied([edit], 'src/server')
})

describe('the model', () => {
  let run: Runner
  beforeAll(async () => {
    run = await buildRunner(directory, projectAfter([]))
  })

  /** Returns the first step at which the model and the real servers differ, with both results. */
  const firstDifference = (stories: readonly LeaseCalls.Story[]) => {
    const [first] = run(stories.map(LeaseCalls.leaseCallOf)).differences
    if (first === undefined) return undefined
    const [node, lean] = [[first.node].flat(), [first.lean].flat()]
    const index = node.findIndex((result, step) => !isDeepStrictEqual(result, lean[step]))
    const {
      run: { seed },
      session,
      moves,
    } = stories[first.index] ?? expect.unreachable()
    const { id, now, event } = moves[index]?.step ?? expect.unreachable()
    const place = `seed ${seed}, session ${session}: ${event.kind} at server ${id}, at ${now.monotonicMs} ms`
    return { place, node: node[index], lean: lean[index] }
  }

  /** Returns the runs of servers with these edits. */
  const edited = (edits: readonly Edit[]) =>
    loadEdited<typeof LeaseCalls>('test/proofs/source/lease-calls.ts', applied(edits, 'src/server'))

  it('has the leases, deadlines, owners and expiries of real servers after every step', () => {
    const classify = cover({
      isShort: 30,
      isLong: 30,
      isInherited: 10,
      hasMoved: 10,
      hasLostOwner: 10,
      hasOutage: 3,
      hasLabel: 30,
      hasStandIn: 30,
      hasWrapped: 10,
      hasExpired: 20,
      hasWaitedToExpire: 4,
    })
    const stories = sized(GATE_SEEDS, SEEDS).flatMap(LeaseCalls.storiesOf)
    for (const story of stories) classify(situationsOf(story))
    const difference = firstDifference(stories)
    expect(difference?.lean, difference?.place).toEqual(difference?.node)
  })

  it.each(sized(SERVER_BUGS.slice(0, 2), SERVER_BUGS))('differs from a server that $title', async (bug) => {
    const { storiesOf } = await edited([bug])
    expect(SEEDS.some((seed) => firstDifference(storiesOf(seed)) !== undefined)).toBe(true)
  })

  it('agrees with a server that checks for expiry more often', { tags: 'full' }, async () => {
    const { storiesOf } = await edited(HARMLESS_CHANGES)
    expect(firstDifference(GATE_SEEDS.flatMap(storiesOf))).toBeUndefined()
  })
})

describe('the statement', () => {
  /** Builds these modules for the edited source. */
  const check = async (edits: readonly Edit[], targets: readonly string[]) => {
    const definitions = translationOf(applied(edits, 'src/server'))
    const files = filesOf(ROOT, definitions)
    const build = await buildIn(directory, files, { jobs: 2, targets })
    return verdictOf([], build, (error) => attribute(files, definitions, error)).problems
  }

  const WITNESS = 'Lease/Witness.lean'
  const witness = read(ROOT, WITNESS).split('\n')

  it.each(sized(WEAKENED_RULES.slice(0, 1), WEAKENED_RULES))('is false if $title', async (rule) => {
    const problems = await check([rule], ['Lease.Calls', 'Lease.Terms', 'Lease.Witness'])
    const report = problems.map(showProblem).join('\n')
    const rejected = problems.filter((problem) => problem.kind === 'Rejected')
    const functions = rejected.flatMap((each) => (each.theorems.includes('Lease.handsOver') ? each.functions : []))
    expect(functions, report).toContainEqual(expect.stringMatching(`^src/server/${rule.file}:\\d+ ${rule.culprit}$`))
    const failed = rejected.flatMap(({ file, line }) => (file === WITNESS ? [witness[line - 1]] : []))
    expect(failed, report).toContain(`#guard ${rule.counterexample}`)
  })

  it('needs no repair of its proof for equivalent rules', { tags: 'full' }, async () => {
    expect((await check(EQUIVALENT_RULES, ['Lease.Theorem', 'Lease.Witness'])).map(showProblem)).toEqual([])
  })
})
