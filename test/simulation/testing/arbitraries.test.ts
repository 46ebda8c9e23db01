// Tests that the default scenarios find the classic bugs of a lock without tuning, and accept a correct lock.
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEFAULT_FAULTS } from '../../../simulation/testing/fault.js'
import type { Client } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble, isError } from '../../../simulation/testing/index.js'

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
  fc.asyncProperty(arbitraries(fc).scenario(), async ({ seed, faults }) => {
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
      const { failed, counterexample } = await fc.check(leavesNoOrphan(lookups[name]), { seed, endOnFailure: true })
      expect(failed).toBe(true)
      expect(await leavesNoOrphan(lookups.correct).run(counterexample ?? expect.fail())).toBeNull()
    }
  },
)

it('shrinks a failure to the one fault that causes it', { tags: 'gate' }, async () => {
  const { counterexample } = await fc.check(leavesNoOrphan(lookups.withoutSync), { seed: 1 })
  expect(counterexample?.[0].faults).toEqual([{ kind: 'delayRequest', after: 0 }])
})

it('accepts the correct lookup', { tags: 'gate' }, () => fc.assert(leavesNoOrphan(lookups.correct), { seed: 1 }))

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
