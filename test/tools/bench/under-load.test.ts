/** Checks that dividing a measurement into turns does not raise its operation limit. */
import { expect, it } from 'vitest'
import { awaitLeader, withEnsemble } from '../../../tools/bench/ensemble.js'
import { measureUnderLoad } from '../../../tools/bench/under-load.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { shortBench, zabContender } from './support.js'

it('stops at the limit of large writes, even if the budget has room for more turns', async () => {
  const ours = zabContender('zab', () => undefined)
  const options = shortBench({ ours, dataDir: temporaryDirectory(), servers: 1, operations: 2000, seconds: 10 })
  const results = await withEnsemble(ours, options, options.dataDir, async (ensemble) => {
    await awaitLeader(ensemble, options.stop)
    return measureUnderLoad([ensemble], options, 'latency', 'large-write')
  })
  expect(results.map(({ acknowledged }) => acknowledged)).toEqual([2])
})
