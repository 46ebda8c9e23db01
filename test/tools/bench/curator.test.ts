/** Runs the benchmark's comparison with Curator, which needs the programs of the interop group. */
import { expect, it } from 'vitest'
import { buildCuratorHolder } from '../../../tools/bench/cache/curator.js'
import { runBench } from '../../../tools/bench/rounds.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { shortBench, zabContender } from './support.js'

it('counts every node and change with both caches in the benchmark', { tags: 'full' }, async () => {
  const options = shortBench({ ours: zabContender('zab', () => undefined), dataDir: temporaryDirectory(), servers: 1 })
  const holders = { ...options.holders, curator: buildCuratorHolder(temporaryDirectory()) }
  const { ours } = await runBench({ ...options, holders, phases: new Set(['cache']), nodes: 1500 })
  expect(Object.values(ours).map(({ length }) => length)).toEqual(Array.from({ length: 8 }, () => 3))
})
