/**
 * Tests whole servers whose host names resolve slowly, or to other addresses than before.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { nodesOf, simulate } from './scenario.js'

describe.each([1, 5000, 10_000])('with lookups of %i ms', (delayMs) => {
  it('a new ensemble starts without a timeout of a connection', () =>
    simulate({}, async (zab) => {
      zab.ensemble.network.dns.delayMs = delayMs
      await zab.serve(1, 2, 3)
      for (const id of [1, 2, 3]) expect(zab.find(id, 'election-link.unreachable', 'timeout')).toEqual([])
    }))

  it.each([1, 3])('server %i is reachable at a new address', (moved) =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      zab.ensemble.network.dns.delayMs = delayMs
      zab.kill(moved)
      zab.server(moved).machine.node.ip = '10.0.1.1'
      await zab.serve(1, 2, 3)
      zab.kill(2)
      await zab.loop.sleep(1000)
      await zab.serve(1, 3)
      await zab.write(moved, ['after'])
      expect(await zab.read(1, 3)).toEqual(nodesOf(['after']))
    }),
  )
})
