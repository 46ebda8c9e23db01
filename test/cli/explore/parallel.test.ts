/** Several threads see what one sees: the same states, a path of the same length; from a checkpoint, the same end. */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { boundsOf } from '../../../proofs/exploration/system/bounds.js'
import type { Exploration } from '../../../proofs/exploration/explore.js'
import { explore } from '../../../proofs/exploration/explore.js'
import { allReductions } from '../../../proofs/exploration/reductions.js'
import { readHeader } from '../../../cli/explore/parallel/checkpoint.js'
import type * as Parallel from '../../../cli/explore/parallel/explore.js'
import { rulesNamed } from '../../../cli/explore/variations.js'
import { build, ROOT } from '../../support/server-process.js'
import { sharedDirectory } from '../../support/ensemble.js'

const root = sharedDirectory()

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

/** Fewer states: from each checkpoint the threads begin anew, and slowly. */
const fewer = boundsOf({ servers: 1, joiners: 1, reconfigurations: 1, transactions: 1, timeouts: 0, restarts: 0 })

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
    sources: 'test',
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

describe('a checkpoint', () => {
  for (const [name, bounds, end] of [
    ['plain', plain, expected],
    ['reconfigured', fewer, figuresOf(alone(undefined, fewer))],
  ] as const)
    it(`goes on to the same end, again and again: ${name}`, async () => {
      const folder = path.join(root, `checkpoint-${name}`)
      const options = optionsFor(2, undefined, bounds)
      const checkpoint = { folder, everySeconds: 1000 }
      let level = 0
      let exploration = await exploreInParallel({ ...options, checkpoint, mayGoOn: () => 'pause' })
      for (let pauses = 0; exploration.verdict === 'Ended' && pauses < 100; pauses += 1) {
        const header = readHeader(folder)
        if (isLeft(header)) throw new Error(header.left)
        expect(header.right.level).toBeGreaterThanOrEqual(level)
        level = header.right.level
        exploration = await exploreInParallel({
          ...options,
          checkpoint,
          resume: { folder, header: header.right },
          mayGoOn: ({ depth }) => (depth > level + 8 ? 'pause' : 'go on'),
        })
      }
      expect(figuresOf(exploration)).toEqual(end)
      expect(existsSync(`${folder}.partial`)).toBe(false)
    })

  it('that is none is told from one', () => {
    const nothing = readHeader(path.join(root, 'nothing'))
    expect(isLeft(nothing) && nothing.left).toContain(path.join(root, 'nothing', 'exploration.json'))
    writeFileSync(path.join(root, 'exploration.json'), '{"format":1}')
    const another = readHeader(root)
    expect(isLeft(another) && another.left).toContain(root)
  })
})
