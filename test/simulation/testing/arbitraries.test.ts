// Tests that the default scenarios find the classic bugs of a lock without tuning, also late in a long run, and accept
// a correct lock.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEFAULT_FAULTS } from '../../../simulation/testing/fault.js'
import type { Client, Scenario } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble, isError } from '../../../simulation/testing/index.js'
import { runDetails } from '../../support/run-details.js'

/** Finds the node of a create whose response was lost. */
type Lookup = (client: Client) => Promise<readonly string[]>

const lookups = {
  none: async () => [],
  withoutSync: (client) => client.ephemerals('/'),
  correct: (client) => client.sync().then(() => client.ephemerals('/')),
} satisfies Record<string, Lookup>

/** Creates the client's node for a lock, and returns the nodes that its session then owns. */
const join = async (client: Client, lookup: Lookup): Promise<readonly string[]> => {
  for (let isRetry = false; ; isRetry = true)
    try {
      if (!isRetry || (await lookup(client)).length === 0)
        await client.create('/n-', '', { ephemeral: true, sequential: true })
      return await client.ephemerals('/')
    } catch (error) {
      if (isError(error, 'SESSIONEXPIRED')) return []
      if (!isError(error, 'CONNECTIONLOSS')) throw error
    }
}

const leavesNoOrphan = (lookup: Lookup) =>
  fc.property(arbitraries(fc).scenario(), async ({ seed, faults }) => {
    const ensemble = createEnsemble({ seed })
    const owned = await ensemble.run(async () => {
      await ensemble.inject(faults)
      return Promise.all([1, 2].map(() => join(ensemble.client(), lookup)))
    })
    return owned.every(({ length }) => length <= 1) && ensemble.verdict().kind === 'Consistent'
  })

it.each(['none', 'withoutSync'] as const)(
  'finds the orphan within 100 runs of each seed (lookup: %s)',
  { tags: 'gate' },
  async (name) => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const { failed, counterexample } = await runDetails(leavesNoOrphan(lookups[name]), { seed, endOnFailure: true })
      expect(failed).toBe(true)
      await fc.assert(leavesNoOrphan(lookups.correct), { examples: [counterexample ?? expect.fail()], numRuns: 1 })
    }
  },
)

it('shrinks a failure to the one fault that causes it', { tags: 'gate' }, async () => {
  const { counterexample } = await runDetails(leavesNoOrphan(lookups.withoutSync), { seed: 1 })
  expect(counterexample?.[0].faults).toEqual([{ kind: 'delayRequest', after: 0 }])
})

it('accepts the correct lookup', { tags: 'gate' }, () => fc.assert(leavesNoOrphan(lookups.correct), { seed: 1 }))

/** Sends `count` requests in batches, and repeats a batch that fails. */
const repeat = async (client: Client, count: number, send: (index: number) => Promise<unknown>): Promise<void> => {
  const BATCH = 50
  for (let done = 0; done < count && client.state !== 'expired';)
    await Promise.all(Array.from({ length: BATCH }, (_, index) => send(done + index))).then(
      () => (done += BATCH),
      () => undefined,
    )
}

/** Returns whether a blind retry queues a job twice, in a program that first reads `reads` nodes. */
const queuesTwice = (reads: number, { seed, faults }: Scenario): Promise<boolean> => {
  const ensemble = createEnsemble({ seed })
  const client = ensemble.client()
  const enqueue = () => client.create('/job-', '', { sequential: true })
  return ensemble.run(async () => {
    await ensemble.inject(faults)
    await repeat(client, reads, (index) => client.exists(`/services/${index}`))
    // This write uses up a fault that has waited since the start.
    await repeat(client, Math.min(reads, 1), () => client.set('/', ''))
    await enqueue().catch(enqueue).catch(String)
    return Object.keys(ensemble.tree()).length > 1
  })
}

it('finds a bug behind a cache, shrinks it to one fault, and replays it', { tags: 'gate' }, async () => {
  const property = fc.property(arbitraries(fc).scenario(), async (each) => !(await queuesTwice(300, each)))
  const { counterexample, counterexamplePath } = await runDetails(property, { seed: 1 })
  expect(counterexample?.[0].faults).toMatchObject([{ phase: expect.any(Number) }])
  const replayed = await runDetails(property, { seed: 1, path: counterexamplePath ?? '', endOnFailure: true })
  expect([replayed.numRuns, replayed.counterexample]).toEqual([1, counterexample])
})

it('finds a bug after 3,000 responses at least half as often as at the start', { tags: 'full' }, async () => {
  const countFinds = async (reads: number): Promise<number> => {
    let count = 0
    for (const scenario of await fc.sample(arbitraries(fc).scenario(), { seed: 1, numRuns: 300 }))
      if (await queuesTwice(reads, scenario)) count += 1
    return count
  }
  expect(2 * (await countFinds(3000))).toBeGreaterThan(await countFinds(0))
})

it.each([300, 5000, 100_000])('has faults for the second half of a uniform run of %i responses', async (length) => {
  const scenarios = await fc.sample(arbitraries(fc).scenario(), { seed: 1, numRuns: 100 })
  const isLate = ({ phase, after = 0 }: Scenario['faults'][number]): boolean =>
    phase === undefined && after > length / 2 && after < length
  expect(scenarios.filter(({ faults }) => faults.some(isLate)).length).toBeGreaterThan(40)
})

it('deletes locks and stops the servers for two sessions only with an operator', async () => {
  const countsOf = async (hasOperator: boolean): Promise<readonly number[]> => {
    const scenarios = await fc.sample(arbitraries(fc).scenario({ hasOperator }), { seed: 1, numRuns: 100 })
    const early = scenarios.map(({ faults }) => faults.filter(({ phase, after = 0 }) => !phase && after < 100))
    return [
      early.filter((faults) => faults.some(({ kind }) => kind === 'deleteLock')).length,
      early.filter((faults) => faults.some((fault) => 'ms' in fault && fault.ms === 'twoSessions')).length,
    ]
  }
  expect(await countsOf(false)).toEqual([0, 0])
  expect(Math.min(...(await countsOf(true)))).toBeGreaterThan(30)
})

it.each([...new Set(DEFAULT_FAULTS)])('never ends a session before its timeout with %j', async (fault) => {
  const sessionTimeoutMs = 30_000
  // The leader notices an expiry within a few ticks of 2 s.
  const [justBeforeMs, wellAfterMs] = [100, 10_000]
  const ensemble = createEnsemble({ sessionTimeoutMs })
  await ensemble.run(async () => {
    const client = ensemble.client()
    await client.create('/lease', '', { ephemeral: true })
    void ensemble.inject(fault)
    client.set('/lease', '').catch(() => undefined)
    await ensemble.sleep(sessionTimeoutMs - justBeforeMs)
    expect(ensemble.tree()).toHaveProperty(['/lease'])
    // An outage is scaled to the session, however long that is.
    await ensemble.sleep(wellAfterMs)
    expect('/lease' in ensemble.tree()).toBe(!['expireSession', 'cutClient', 'cutHolder'].includes(fault.kind))
  })
})
