// Tests that a loop without a pause cannot hang the test's process, and that finite loops stay undisturbed.
import { expect, it } from 'vitest'
import type { Client, Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { connect } from '../../../src/client/node/index.js'

const signal = AbortSignal.abort()
const ignore = (): void => undefined

const CALLS = Object.entries<(client: Client, ensemble: Ensemble) => Promise<unknown>>({
  'a bad argument': (client) => client.get('no slash'),
  'an aborted lock': (client) => client.lock('/lock', { signal }),
  'an aborted connect': (_client, { connectString }) => connect(connectString, { signal }),
  "the program's own error": () => Promise.reject(new Error()),
  'a sleep of 0 ms': (_client, ensemble) => ensemble.sleep(0).then(() => Promise.reject(new Error())),
})

it.each(CALLS)('lets time pass while a loop retries %s', async (_name, call) => {
  const ensemble = createEnsemble({ servers: 1 })
  const retry = async (): Promise<number> => {
    const client = ensemble.client()
    while (ensemble.nowMs() < 3) await call(client, ensemble).catch(ignore)
    return ensemble.nowMs()
  }
  expect(await ensemble.run(retry)).toBeLessThan(10)
})

it.each(['run', 'process'] as const)(
  'reaches the default limit in an endless loop of a %s',
  { tags: 'gate' },
  async (place) => {
    const ensemble = createEnsemble({ servers: 1 })
    const error = new Error()
    const retry = async (): Promise<never> => {
      for (;;) await Promise.reject(error).catch(ignore)
    }
    await expect(ensemble.run(place === 'run' ? retry : () => ensemble.process(retry))).rejects.toThrow()
    expect(ensemble.nowMs()).toBe(600_000)
  },
)

it('lets time pass while a loop retries a call that returns its failure', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const attempt = async (): Promise<boolean> => ensemble.nowMs() >= 50
  await ensemble.run(async () => {
    for (let count = 0; count < 200_000 && !(await attempt()); count += 1);
  })
  expect(ensemble.nowMs()).toBeGreaterThanOrEqual(50)
})

it('takes no time for a long loop that succeeds', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  await ensemble.run(async () => {
    for (let count = 0; count < 10_000; count += 1) await Promise.resolve(count)
  })
  expect(ensemble.nowMs()).toBe(0)
})

it('keeps the results of the promises that it holds', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const numbers = Array.from({ length: 5000 }, (_, index) => index)
  const results = await ensemble.run(() =>
    Promise.all(numbers.map((each) => Promise.reject(new Error()).catch(() => each))),
  )
  expect([results, ensemble.nowMs() > 0]).toEqual([numbers, true])
})
