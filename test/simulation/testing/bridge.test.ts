// Tests `ensemble.listen` with clients on real sockets. test/interop/sandbox.test.ts runs other client libraries.
import { createHash } from 'node:crypto'
import { createConnection } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { createEnsembleWith } from '../../../simulation/testing/ensemble.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { forgetsEpochs } from '../../../simulation/bugs/server-patches.js'
import { ARGUMENT_BYTES, FOUR_LETTER_WORDS } from '../../../src/admin/four-letter-words.js'
import { showSessionId } from '../../../src/service/session.js'
import { connect, permission } from '../../../src/client/node/index.js'
import { accessFrom } from '../../../src/operator/survey/access.js'
import { survey } from '../../../src/operator/survey/survey.js'
import { verdictOf } from '../../../src/operator/survey/verdict.js'
import { networkOf } from '../../../tools/cli/client/credentials.js'

const listen = async () => {
  const ensemble = createEnsemble()
  const { connectString, close } = await ensemble.listen()
  const client = await connect(connectString)
  onTestFinished(() => client.close().then(close))
  return { ensemble, connectString, client }
}

/** Sends bytes to the first server, and returns its output once it has closed the connection. */
const exchange = (connectString: string, bytes: string | Uint8Array): Promise<string> => {
  const socket = createConnection(Number(/:(\d+)/.exec(connectString)?.[1]), '127.0.0.1')
  socket.write(bytes)
  return text(socket)
}

it('serves watches, SHA-1 digests and the real time, beside a simulated client', async () => {
  const startMs = Date.now()
  const { ensemble, client } = await listen()
  const digest = createHash('sha1').update('user:secret').digest('base64')
  const acl = [{ permissions: permission.READ, id: { scheme: 'digest', id: `user:${digest}` } }]
  const event = new Promise((resolve) => void client.exists('/a', resolve))
  await client.sync()
  await ensemble.client().create('/a')
  expect(await event).toEqual({ type: 'NodeCreated', path: '/a' })
  await client.create('/secret', '', { acl })
  await expect(client.get('/secret')).rejects.toMatchObject({ code: 'NOAUTH' })
  await client.addAuth('digest', 'user:secret')
  expect((await client.get('/secret')).stat.ctimeMs).toBeGreaterThanOrEqual(startMs)
  expect(ensemble.verdict().kind).toBe('Inconclusive')
})

it('injects faults into a client on a socket, and reports them when the program fails', async () => {
  const { ensemble, client } = await listen()
  const run = ensemble.run(async () => {
    await ensemble.inject({ kind: 'loseResponse' })
    await client.create('/lock', '', { ephemeral: true })
  })
  await expect(run).rejects.toMatchObject({ code: 'CONNECTIONLOSS', message: expect.stringContaining('EFFECT: /lock') })
  await ensemble.inject({ kind: 'expireSession', client: 0 })
  expect(ensemble.tree()).toEqual({})
  await expect(client.sync()).rejects.toMatchObject({ code: 'SESSIONEXPIRED' })
})

it('answers ruok, closes a connection that sends garbage, and keeps serving', async () => {
  const { connectString, client } = await listen()
  expect(await exchange(connectString, 'ruok')).toBe('imok')
  for (const bytes of [Uint8Array.of(0, 0, 0, 1, 0), Uint8Array.of(255, 255, 255, 255), 'GET / HTTP/1.1\r\n\r\n'])
    expect(await exchange(connectString, bytes)).toBe('')
  expect(await client.create('/a')).toBe('/a')
})

it('answers every four-letter word from the state of the server', async () => {
  const { ensemble, connectString, client } = await listen()
  const askAll = (word: string) => Promise.all(connectString.split(',').map((address) => exchange(address, word)))
  await client.create('/a', '', { ephemeral: true })
  // `stmk` waits for its argument, and the other words ignore it.
  for (const word of FOUR_LETTER_WORDS.keys())
    expect((await askAll(word + '\0'.repeat(ARGUMENT_BYTES))).join()).not.toContain('whitelist')
  const modes = ensemble.servers.map((id) => (id === ensemble.leader() ? 'leader' : 'follower'))
  expect((await askAll('srvr')).map((text) => /^Mode: (.*)/m.exec(text)?.[1])).toEqual(modes)
  expect(await exchange(connectString, 'envi')).toContain('zookeeper.version=3.9.6')
  expect((await askAll('mntr')).join()).toContain('zk_synced_followers\t2\n')
  expect((await askAll('cons')).join()).toContain(`sid=${showSessionId(client.sessionId)}`)
  await ensemble.inject([1, 2].map((server) => ({ kind: 'crash', server })))
  expect(await exchange(connectString, 'srvr')).toBe('')
  ensemble.heal()
})

it('passes zab status from one address, until a fault separates the followers', async () => {
  const { ensemble, client } = await listen()
  const given = [{ host: '127.0.0.1', port: Number(client.server.split(':')[1]) }]
  const access = accessFrom(networkOf({}), 5000)
  expect(verdictOf(await survey(given, access))).toMatchObject({ result: 'held', mayStop: [1, 2, 3] })
  const [from = 0, to = 0] = ensemble.servers.filter((id) => id !== ensemble.leader())
  await ensemble.inject({ kind: 'cut', from, to })
  expect(verdictOf(await survey(given, access))).toMatchObject({ result: 'violated', survivesLeaderLoss: 'no' })
})

it('limits a run in real time', async () => {
  const { ensemble } = await listen()
  await expect(ensemble.run(() => new Promise(() => undefined), 20)).rejects.toThrow('20 ms')
})

it('closes its ports and reports the clause when a server violates an invariant', async () => {
  const ensemble = createEnsembleWith({}, forgetsEpochs)
  const { connectString, close } = await ensemble.listen()
  for (const kind of ['crash', 'restart'] as const)
    await ensemble.inject(ensemble.servers.map((server) => ({ kind, server })))
  await expect(ensemble.run(() => new Promise(() => undefined))).rejects.toThrow('LEADERSHIP')
  await expect(close()).rejects.toThrow('LEADERSHIP')
  await expect(exchange(connectString, 'ruok')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
})
