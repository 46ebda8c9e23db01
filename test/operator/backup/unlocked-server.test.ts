/** Tests what a backup concludes from the client port of a server that has no lock. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { NOT_SERVING } from '../../../src/admin/commands.js'
import { askUnlockedServer } from '../../../src/operator/backup/unlocked-server.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { freePort } from '../../support/ports.js'

it.each<[string, Readonly<Record<string, string>>, string]>([
  ['Apache ZooKeeper without a quorum', { srvr: `${NOT_SERVING}\n` }, 'NotReady'],
  ['Apache ZooKeeper in read-only mode', { srvr: 'Zookeeper version: 3.9.6\nMode: read-only\n' }, 'NotReady'],
  ['a follower', { srvr: 'Zookeeper version: 3.9.6\nMode: follower\n' }, 'None'],
  ['a Zab server of another directory', { srvr: `${NOT_SERVING}\n`, zabs: '{}' }, 'None'],
  ['a port that needs TLS', {}, 'Unknown'],
])('takes %s', async (_, responses, kind) => {
  const server = createServer((socket) => socket.on('data', (word) => socket.end(responses[String(word)] ?? '')))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  expect(await askUnlockedServer(plaintext.dial, { host: '127.0.0.1', port })).toMatchObject({ kind })
})

it('takes a closed port for a stopped server', async () => {
  const address = { host: '127.0.0.1', port: await freePort() }
  expect(await askUnlockedServer(plaintext.dial, address)).toEqual({ kind: 'None' })
})
