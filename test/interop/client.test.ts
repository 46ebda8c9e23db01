/** Tests `zab/client` against real servers, covering the examples in docs/client.md and server failures. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { runInNewContext } from 'node:vm'
import ts from 'typescript'
import { expect, it } from 'vitest'
import * as library from '../../src/client/node/index.js'
import { listen } from '../support/client-relay.js'
import { startStandalone } from '../support/standalone.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'

const page = readFileSync(join(ROOT, 'docs/client.md'), 'utf8')
const blocks = Array.from(page.matchAll(/^<!-- test -->\n```ts\n([^]*?)^```$/gm), ([, block]) => block ?? '')

/**
 * Runs a code block from the docs, and supplies the variables that the block uses without declaring them. Rejects if
 * the block throws.
 */
const run = async (block: string, hosts: string): Promise<void> => {
  const script = ts.transpile(`(async () => {\n${block}})()`, { target: ts.ScriptTarget.ES2022 })
  const ended: unknown = runInNewContext(script, {
    crypto,
    expect,
    hosts,
    AbortController,
    AbortSignal,
    Symbol,
    setTimeout,
    ...library,
  })
  await ended
}

it.each(['zab', 'apache'] as const)('runs the documented examples unchanged against %s', async (kind) => {
  const server = await startStandalone(kind, temporaryDirectory())
  expect(blocks).toHaveLength(12)
  expect(page.match(/^```ts$/gm)).toHaveLength(blocks.length)
  for (const block of blocks) await run(block, server.address)
  await expect(run('expect(1).toBe(2)\n', '')).rejects.toMatchObject({ actual: 1, expected: 2 })
  await server.kill()
})

it.each(['zab', 'apache'] as const)(
  'creates one lock node on %s although the response to its create is lost',
  async (kind) => {
    const server = await startStandalone(kind, temporaryDirectory())
    let isArmed = false
    const port = await listen((socket) => {
      const upstream = connect(server.clientPort, '127.0.0.1').on('error', () => undefined)
      socket.pipe(upstream).pipe(socket)
      socket.on('data', (request: Buffer) => {
        if (!isArmed || !request.includes('-lock-')) return
        isArmed = false
        upstream
          .unpipe(socket)
          .once('data', () => socket.destroy())
          .resume()
      })
    })
    const states: string[] = []
    await using first = await library.connect(server.address)
    await using second = await library.connect(`127.0.0.1:${port}`)
    second.onStateChange((state) => states.push(state))
    const held = await first.lock('/lock')
    await expect(second.lock('/lock', { timeoutMs: 200 })).rejects.toMatchObject({ code: 'REQUESTTIMEOUT' })
    await expect(second.lock('/lock', { timeoutMs: 0 })).rejects.toMatchObject({ code: 'LOCKBUSY' })
    isArmed = true
    const waiting = second.lock('/lock')
    await untilTrue('the client has reconnected', () => states.length >= 2)
    await held.release()
    const lock = await waiting
    expect(lock.token).toBeGreaterThan(held.token)
    expect((await second.children('/lock')).map((name) => `/lock/${name}`)).toEqual([lock.path])
    await lock.release()
    expect([states, await second.children('/lock')]).toEqual([['connecting', 'connected'], []])
  },
)

it('orders its tokens with those that docs/guarantees.md computes for kazoo', async () => {
  const guarantees = readFileSync(join(ROOT, 'docs/guarantees.md'), 'utf8')
  const token = /`(client\.exists\([^`]*)`/.exec(guarantees)?.[1] ?? expect.unreachable()
  const program = `import sys
from kazoo.client import KazooClient
client = KazooClient(hosts=sys.argv[1])
client.start()
lock = client.Lock("/lock")
with lock:
    print(${token})
client.stop()`
  const server = await startStandalone('zab', temporaryDirectory())
  const kazooToken = (): bigint =>
    BigInt(execFileSync('/usr/bin/python3', ['-c', program, server.address], { encoding: 'utf8', timeout: 60_000 }))
  await using client = await library.connect(server.address)
  const earlier = kazooToken()
  const lock = await client.lock('/lock')
  await lock.release()
  expect(lock.token).toBeGreaterThan(earlier)
  expect(kazooToken()).toBeGreaterThan(lock.token)
})

it('keeps the session, credentials and watches after a server crash, and reports in-flight requests as unknown', async () => {
  const ensemble = await makeEnsemble()
  await ensemble.start()
  const client = await library.connect(ensemble.connectString, { sessionTimeoutMs: 20_000 })
  await client.addAuth('digest', 'bob:secret')
  await client.create('/own', 'a', { acl: [{ permissions: 31, id: { scheme: 'auth', id: '' } }] })
  const { sessionId, server: first } = client
  const events: library.WatchedEvent[] = []
  await client.get('/own', { watch: (event) => events.push(event) })
  const below: string[] = []
  await client.addWatch('/', ({ type, path }) => below.push(`${type} ${path}`), { recursive: true })
  const server = ensemble.servers.find(({ address }) => address === first)
  await server?.pause()
  const lost = expect(client.set('/own', 'b')).rejects.toMatchObject({ code: 'CONNECTIONLOSS', outcome: 'unknown' })
  const aborted = client.get('/own', { signal: AbortSignal.timeout(100) })
  await expect(aborted).rejects.toMatchObject({ name: 'AbortError', outcome: 'unknown' })
  await server?.kill()
  await lost
  // This write succeeds only if the client has authenticated again as bob.
  await client.set('/own', 'c')
  await untilTrue('the watch fires', () => events.length > 0)
  expect(events).toEqual([{ type: 'NodeDataChanged', path: '/own' }])
  await client.create('/own/new')
  expect(below).toEqual(['Reconnected /', 'NodeDataChanged /own', 'NodeCreated /own/new'])
  await client.removeWatches('/')
  await client.delete('/own/new')
  expect(below).toHaveLength(3)
  expect([client.sessionId, client.server === first]).toEqual([sessionId, false])
  await client.close()
})

it('never sends a request that it has reported as unsent', async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  const states: string[] = []
  const client = await library.connect(server.address, { onStateChange: (state) => states.push(state), maxPending: 1 })
  await server.kill()
  await untilTrue('the connection is lost', () => client.state === 'connecting')
  const late = client.create('/late', '', { timeoutMs: 50 })
  await expect(client.create('/more')).rejects.toMatchObject({ code: 'THROTTLEDOP', outcome: 'unsent' })
  await expect(late).rejects.toMatchObject({ code: 'REQUESTTIMEOUT', outcome: 'unsent' })
  server.start()
  await server.waitUntilServing()
  expect(await client.exists('/late')).toBeUndefined()
  await client.close()
  await expect(client.get('/')).rejects.toMatchObject({ code: 'SESSIONEXPIRED', outcome: 'unsent' })
  expect(states).toEqual(['connected', 'connecting', 'connected', 'closed'])
  await server.kill()
})
