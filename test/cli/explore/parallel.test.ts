/** Several threads see what one sees: the same states, a path of the same length. */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { boundsOf } from '../../../proofs/exploration/system/bounds.js'
import type { Exploration } from '../../../proofs/exploration/explore.js'
import { explore } from '../../../proofs/exploration/explore.js'
import { allReductions } from '../../../proofs/exploration/reductions.js'
import type * as Parallel from '../../../cli/explore/parallel/explore.js'
import { rulesNamed } from '../../../cli/explore/variations.js'
import { build, ROOT } from '../../support/server-process.js'

build()
/** As it is built: dozens of threads are started here, and each would have to translate the sources for itself. */
const { exploreInParallel } = (await import(
  pathToFileURL(path.join(ROOT, 'dist/cli/explore/parallel/explore.js')).href
)) as typeof Parallel // What has just been built from that source.

const plain = boundsOf({ servers: 2, transactions: 2, timeouts: 1, restarts: 0 })

const reconfigured = boundsOf({
  servers: 1,
  joiners: 1,
  reconfigurations: 2,
  transactions: 1,
  timeouts: 0,
  restarts: 0,
})

const optionsFor = (partitions: number, rulesName?: string, bounds = plain): Parallel.ParallelOptions => {
  const rules = rulesNamed(rulesName)
  if (rules === undefined) throw new Error(`no rules ${rulesName ?? ''}`)
  return {
    bounds,
    rules,
    rulesName,
    reductions: allReductions,
    maxStates: 1_000_000,
    maxBytes: 2 ** 26,
    partitions,
    mayGoOn: () => 'go on',
  }
}

const figuresOf = ({ verdict, states, transitions, depth, queue }: Exploration): unknown => ({
  verdict,
  states,
  transitions,
  depth,
  queue,
})

const alone = (rulesName?: string, bounds = plain): Exploration =>
  explore({ ...optionsFor(1, rulesName, bounds), mayGoOn: () => true })

/** What several threads have to come to, found once. */
const expected = figuresOf(alone())

describe('partitions', () => {
  for (const partitions of [1, 3])
    it(`${partitions}: the same states, transitions and depth as without`, async () => {
      expect(figuresOf(await exploreInParallel(optionsFor(partitions)))).toEqual(expected)
    })

  it('see the same where configurations change', async () => {
    const exploration = await exploreInParallel(optionsFor(2, undefined, reconfigured))
    expect(figuresOf(exploration)).toEqual(figuresOf(alone(undefined, reconfigured)))
  })

  it('find a bug by a path of the same length', async () => {
    const there = (await exploreInParallel(optionsFor(2, 'ZK-4643'))).counterexample
    const here = alone('ZK-4643').counterexample
    expect(there?.violation.id).toBe(here?.violation.id)
    expect(there?.path.length).toBe(here?.path.length)
  })

  it('end when there is no room for more states', async () => {
    const { verdict, queue } = await exploreInParallel({ ...optionsFor(2), maxStates: 200 })
    expect(verdict).toBe('Ended')
    expect(queue).toBeGreaterThan(0)
  })
})
