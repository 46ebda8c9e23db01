/** Checks how many requests a measurement sends, and which servers receive them. */
import { expect, it } from 'vitest'
import { fourLetter } from '../../../src/client/shell/four-letter.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { awaitLeader, withEnsemble } from '../../../tools/bench/ensemble.js'
import { measureUnderLoad } from '../../../tools/bench/under-load.js'
import { value } from '../../support/decoded.js'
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

it('sends large multis that all succeed, with one zxid each', async () => {
  const ours = zabContender('zab', () => undefined)
  const options = shortBench({ ours, dataDir: temporaryDirectory(), servers: 1, operations: 400, seconds: 10 })
  const results = await withEnsemble(ours, options, options.dataDir, async (ensemble) => {
    await awaitLeader(ensemble, options.stop)
    return measureUnderLoad([ensemble], options, 'latency', 'large-multi')
  })
  expect(results).toMatchObject([{ acknowledged: 4, zxidGrowth: 4 }])
})

it('sends syncs only to followers', async () => {
  const ours = zabContender('zab', () => undefined)
  const options = shortBench({ ours, dataDir: temporaryDirectory(), operations: 5, seconds: 10 })
  await withEnsemble(ours, options, options.dataDir, async (ensemble) => {
    const leader = await awaitLeader(ensemble, options.stop)
    const [result] = await measureUnderLoad([ensemble], options, 'pipeline', 'sync')
    expect(result).toMatchObject({ acknowledged: 100, zxidGrowth: 0 })
    for (const server of ensemble.servers) {
      const metrics = value(await fourLetter(server.location.client, 'mntr', 20_000, plaintext.dial))
      const sessions = Number(/^zk_connection_request_count\t(\d+)$/m.exec(metrics)?.[1])
      expect(sessions).toBe(server === leader ? 0 : options.sessions / 2)
    }
  })
})
