/**
 * Tests of `zab/client` under a test runner's fake timers. fake-timers.test.ts runs them with Vitest, and
 * test/deploy/samples.test.ts with Jest, so this file imports only Node's modules.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import net from 'node:net'
import type * as Testing from '../../../simulation/testing/index.js'
import type * as Library from '../../../src/client/node/index.js'

interface Setup {
  readonly test: (title: string, body: () => Promise<void>) => void
  /** `vi` or `jest`. */
  readonly runner: Readonly<Record<'useFakeTimers' | 'useRealTimers' | 'resetModules' | 'getTimerCount', () => unknown>>
  readonly importClient: () => Promise<typeof Library>
  readonly testing: typeof Testing
  readonly importTesting: () => Promise<typeof Testing>
  /** Returns the client port of a real server that grants sessions of 3 s. */
  readonly port: () => number
}

/** Opens a port that forwards connections to the server. `latest` is the client's end of the last one. */
const openRelay = async (port: number) => {
  const server = net.createServer((socket) => {
    const upstream = net.connect(port, '127.0.0.1').on('error', () => socket.destroy())
    relay.latest = socket.on('error', () => undefined).on('close', () => upstream.destroy())
    socket.pipe(upstream).pipe(socket)
  })
  const relay = { server, latest: new net.Socket() }
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const address = server.address()
  assert(typeof address === 'object')
  // A host name also needs the timers of the name cache.
  return Object.assign(relay, { hosts: `localhost:${address?.port}` })
}

export const registerFakeTimerCases = ({ test, runner, importClient, testing, importTesting, port }: Setup): void => {
  const withFreshModules = (title: string, body: () => Promise<void>): void =>
    test(title, () => {
      runner.resetModules()
      return body().finally(() => runner.useRealTimers())
    })

  for (const moment of ['import', 'connect', 'request'])
    withFreshModules(`keeps real time if fake timers start before the ${moment}`, async () => {
      const relay = await openRelay(port())
      if (moment === 'import') runner.useFakeTimers()
      const { connect } = await importClient()
      if (moment === 'connect') runner.useFakeTimers()
      const client = await connect(relay.hosts, { sessionTimeoutMs: 3000 })
      if (moment === 'request') runner.useFakeTimers()
      assert(await client.exists('/'))
      // An idle client sends only pings.
      await once(relay.latest, 'data')
      relay.latest.pause()
      await assert.rejects(client.exists('/', { timeoutMs: 20 }), { code: 'REQUESTTIMEOUT' })
      relay.latest.destroy()
      await new Promise<void>((resolve) => client.onStateChange((state) => state === 'connected' && resolve()))
      assert.equal(runner.getTimerCount(), 0)
      await client.close()
      relay.server.close()
    })

  for (const timers of ['useRealTimers', 'useFakeTimers'] as const)
    withFreshModules(`follows simulated time inside a run, after ${timers}`, async () => {
      runner[timers]()
      const { connect } = await importClient()
      const ensemble = testing.createEnsemble()
      await ensemble.run(async () => {
        const client = await connect(ensemble.connectString)
        // The session survives only with pings.
        await ensemble.sleep(100_000)
        await client.lock('/lock')
        const startMs = ensemble.nowMs()
        await assert.rejects(client.lock('/lock', { timeoutMs: 60_000 }), { code: 'REQUESTTIMEOUT' })
        assert.equal(Math.round((ensemble.nowMs() - startMs) / 1000), 60)
        await client.close()
      })
    })

  withFreshModules('reaches a listening ensemble if fake timers start before the import', async () => {
    runner.useFakeTimers()
    const listening = await (await importTesting()).createEnsemble().listen()
    const client = await (await importClient()).connect(listening.connectString)
    assert(await client.exists('/'))
    await client.close()
    await listening.close()
  })
}
