/** Tests whole servers whose timeouts differ, or have just changed. SESS-7.8, SESS-7.10. */
import { basename } from 'node:path'
import { expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { inject } from '../../../simulation/host/ensemble/inject.js'
import { SUPERBLOCK } from '../../../src/storage/files/names.js'
import { decodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { alarmsIn, namesOf, type Scenario, simulate } from './scenario.js'
import { withFiles } from './tampering.js'

const VOTERS = [1, 2, 3]

it(
  "keeps the lease of a learner with a longer syncLimit, while its clients' writes saturate its link",
  { tags: 'gate' },
  () =>
    simulate({ settings: 'tickTime=500 syncLimit=3' }, async (scenario) => {
      await scenario.serve(...VOTERS)
      const id = 1 + (await scenario.modesOf(...VOTERS)).indexOf('follower')
      await scenario.stop(id)
      scenario.configure(id, VOTERS, 'syncLimit=60')
      await scenario.serve(id)
      const logged = scenario.log.length
      inject(scenario.ensemble, { kind: 'narrowLinks', server: id, bytesPerSecond: 100_000 })
      const [client, startMs] = [scenario.connect(id), scenario.loop.nowMs]
      const writes = namesOf('/n', 150).map((path) => client.request(create(path, new Uint8Array(8000))))
      const errors = new Set((await Promise.all(writes)).map((reply) => reply?.error))
      expect([errors, alarmsIn(scenario.log.slice(logged))]).toEqual([new Set([0]), []])
      expect(scenario.loop.nowMs - startMs, 'the writes take several leases').toBeGreaterThan(10_000)
    }),
)

/** Returns the longest lease that may still be running, according to the disk of each server. */
const storedLeasesMs = (scenario: Scenario): readonly (number | undefined)[] =>
  VOTERS.map(
    (id) => decodeSuperblock(scenario.dataOf(id).get(SUPERBLOCK) ?? expect.fail())?.leaseTerms?.running.leaseMs,
  )

it('remembers a lowered syncLimit across restarts, and forgets it with one write per server', { tags: 'gate' }, () => {
  let writes = 0
  const patch = withFiles(({ rename }) => ({
    rename: (from, to) => {
      if (basename(to) === SUPERBLOCK) writes += 1
      return rename(from, to)
    },
  }))
  return simulate({ settings: 'tickTime=500 syncLimit=39', patch }, async (scenario) => {
    /** Kills and starts all servers. Returns how many of them warn of earlier leases. */
    const restart = async (): Promise<number> => {
      scenario.kill(...VOTERS)
      await scenario.serve(...VOTERS)
      return VOTERS.flatMap((id) => scenario.find(id, 'expiry.delayed', 20_000, 2000, 18_000)).length
    }
    const writesIn = async (ms: number): Promise<number> => {
      const before = writes
      await scenario.loop.sleep(ms)
      return writes - before
    }
    await scenario.serve(...VOTERS)
    await scenario.connect(...VOTERS).request(create('/kept'))
    for (const id of VOTERS) scenario.configure(id, VOTERS, 'syncLimit=3')
    expect([await restart(), await restart()]).toEqual([1, 1])
    await scenario.loop.sleep(15_000)
    expect(storedLeasesMs(scenario)).toEqual([20_000, 20_000, 20_000])
    expect([await writesIn(10_000), await writesIn(10_000)]).toEqual([VOTERS.length, 0])
    expect([await restart(), storedLeasesMs(scenario)]).toEqual([0, [2000, 2000, 2000]])
  })
})
