/** Checks that whole servers elect a leader and keep up with writes although every fsync is slow (LIVE-2). */
import { expect, test } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { superblockOf } from '../../../simulation/host/ensemble/damage.js'
import { namesOf, type Scenario, simulate } from './scenario.js'

/** Kills the leader, and waits for the others to serve. Their fsyncs take these times. Returns the epochs that it took. */
const failOver = async (scenario: Scenario, syncMs: readonly number[]): Promise<number> => {
  await scenario.serve(1, 2, 3)
  await scenario.write(1, ['a'])
  const leader = 1 + (await scenario.modesOf(1, 2, 3)).indexOf('leader')
  const others = scenario.ensemble.servers.filter(({ id }) => id !== leader)
  const epoch = (): number => Math.min(...others.map(({ machine }) => superblockOf(machine.disk)?.currentEpoch ?? 0))
  const before = epoch()
  for (const [index, { machine }] of others.entries()) machine.syncMs = syncMs[index] ?? 0
  // A random stall of such a disk would count as a failure.
  scenario.loop.hasStalls = false
  scenario.kill(leader)
  expect(
    await scenario.loop.waitFor(() => others.every(({ isServing }) => isServing) && epoch() > before, 300_000),
  ).toBe(true)
  return epoch() - before
}

test('elects a leader in the first attempt, although that takes longer than initLimit', { tags: 'gate' }, () =>
  simulate({ settings: 'tickTime=2000 initLimit=10 syncLimit=5 leaderSyncLimit=5' }, async (scenario) => {
    expect(await failOver(scenario, [3000, 3000])).toBe(1)
  }),
)

test.each([
  [3000, 3000],
  [1, 3000],
  [3000, 1],
])(
  'elects a leader with fsyncs of %i ms and %i ms, although one write exceeds initLimit',
  { tags: 'gate' },
  (...syncMs) =>
    simulate({ settings: 'tickTime=200 initLimit=10 syncLimit=5 leaderSyncLimit=5' }, async (scenario) => {
      expect(await failOver(scenario, syncMs)).toBeGreaterThan(0)
    }),
)

test('repairs a wiped server, although storing the snapshot takes many times initLimit', { tags: 'gate' }, () =>
  simulate({ settings: 'tickTime=200 initLimit=10 syncLimit=5 leaderSyncLimit=5' }, async (scenario) => {
    await scenario.serve(1, 2, 3)
    await scenario.write(1, ['a'])
    await scenario.wipe(1)
    await scenario.serve(2, 3)
    scenario.loop.hasStalls = false
    scenario.server(1).machine.syncMs = 3000
    scenario.start(1)
    expect(await scenario.loop.waitFor(() => scenario.server(1).isServing, 300_000)).toBe(true)
  }),
)

// Any task that splits group commits more often than the disk syncs would make each write slower than the last.
test.each([5, 100_000])('keeps up with steady writes, with snapCount=%i', { tags: 'gate' }, (snapCount) =>
  simulate(
    { voters: 1, settings: `tickTime=2000 minSessionTimeout=40000 snapCount=${snapCount}` },
    async (scenario) => {
      const { loop } = scenario
      const syncMs = 2000
      await scenario.serve(1)
      loop.hasStalls = false
      scenario.server(1).machine.syncMs = syncMs
      const client = scenario.connect(1)
      const latencies: Promise<number>[] = []
      for (const name of namesOf('/a', 200)) {
        const sentMs = loop.nowMs
        latencies.push(client.request(create(name)).then((reply) => (reply ? loop.nowMs - sentMs : Infinity)))
        await loop.sleep(400)
      }
      expect(Math.max(...(await Promise.all(latencies)))).toBeLessThan(12 * syncMs)
    },
  ),
)
