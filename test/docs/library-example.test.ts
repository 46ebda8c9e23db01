/** Fuzzes docs/examples/library as `zab fuzz --node` does, with and without mistakes in its Raft. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import { expect, it } from 'vitest'
import { makeNodeCampaign } from '../../oracle/node/campaign.js'
import type { Adapter } from '../../oracle/index.js'
import { nodeFaults } from '../../simulation/schedules/nodes.js'
import { STAGE, STAGES } from '../../simulation/schedules/stages.js'
import { nodesOf } from '../oracle/runners/library/programs.js'
import { sized } from '../support/campaign.js'
import type { LibraryBug } from './library-bugs.js'
import { leaseEdits, LIBRARY_BUGS, SMALL_BATCHES } from './library-bugs.js'

const read = (path: string): string => readFileSync(new URL(`../../docs/${path}`, import.meta.url), 'utf8')
const [ADAPTER, RAFT] = [read('examples/library/adapter.mjs'), read('examples/library/raft.cjs')]
const CALL = ADAPTER.slice(ADAPTER.indexOf('runLibrary('))

const edited = (edits: LibraryBug['edits']): string =>
  edits.reduce((source, [correct, wrong]) => {
    const parts = source.split(correct)
    expect(parts).toHaveLength(2)
    return parts.join(wrong)
  }, RAFT)

const changed = (correct: string, wrong: string): string => edited([[correct, wrong]])

/** Returns the example's adapter, which finds this source in place of raft.cjs. */
const load = (source: string): Adapter => {
  const module = { exports: {} }
  Reflect.apply(compileFunction(source, ['module', 'require']), undefined, [module, createRequire(import.meta.url)])
  const main = compileFunction(`return ${CALL}`, ['runLibrary', 'require'])
  // The stand-in for `runLibrary` returns its argument.
  return Reflect.apply(main, undefined, [(adapter: Adapter) => adapter, () => module.exports]) as Adapter
}

/** Runs schedules until one fails, and returns the id of its violation. */
const fuzz = async (source: string, cases: number): Promise<string> => {
  const options = { seed: 1, shard: { index: 1, count: 1 }, servers: 3, stage: STAGE.everything, faults: nodeFaults }
  const campaign = makeNodeCampaign(nodesOf(load(source)), options)
  for (let count = 0; count < cases; count += 1) {
    const { violation } = (await campaign.next(() => false)) ?? expect.unreachable()
    if (violation !== undefined) return violation.clause
  }
  return 'held'
}

it('is the adapter that the manual shows', () => {
  expect(read('node.md')).toContain(ADAPTER.slice(ADAPTER.indexOf('import ')))
})

it.each([
  ['as it is', RAFT],
  ['with a correct lease and small batches', edited([...leaseEdits('Date.now() < this.leaseMs'), ...SMALL_BATCHES])],
  [
    'with a pause before each write',
    changed(
      'await this.storage.write',
      'await new Promise((resolve) => setTimeout(resolve, 2))\nawait this.storage.write',
    ),
  ],
])('accepts the library %s', { tags: 'gate' }, async (_, source) => {
  expect(await fuzz(source, sized(4, 100))).toBe('held')
})

it.each([
  ['does not wait for its writes', 'DURABILITY', changed('await this.storage.write', 'this.storage.write')],
  ['forgets its log', 'AGREEMENT', changed("(await this.storage.read('log')) ?? []", '[]')],
])('reports a library that %s', { tags: 'gate' }, async (_, clause, source) => {
  expect(await fuzz(source, 100)).toBe(clause)
})

for (const { title, edits, isQuick = false } of LIBRARY_BUGS)
  it(`reports a library that ${title}`, { tags: isQuick ? 'gate' : 'full' }, async () => {
    expect(await fuzz(edited(edits), STAGES[STAGE.everything].schedules)).not.toMatch(/held|UNKNOWN|NODE-FAILED/)
  })
