/** The scenario of sandbox.test.ts with node-zookeeper-client. The argument is the digest id of alice:secret. */
import { once } from 'node:events'
import zookeeper from 'node-zookeeper-client'

const { ACL, CreateMode, Id, Permission } = zookeeper

const control = async (path, fault) => {
  const response = await fetch(process.env.ZAB_CONTROL + path, fault && { method: 'POST', body: JSON.stringify(fault) })
  if (!response.ok) throw new Error(await response.text())
}

const codeOf = (client, method, ...args) =>
  new Promise((resolve) => client[method](...args, (error) => resolve(error?.code ?? 0)))

const connect = async (password) => {
  const client = zookeeper.createClient(process.env.ZAB_CONNECT, { sessionTimeout: 40_000 })
  client.addAuthInfo('digest', Buffer.from(`alice:${password}`))
  client.connect()
  await once(client, 'connected')
  return client
}

const [holder, waiter, alice, mallory] = await Promise.all(['secret', 'secret', 'secret', 'wrong'].map(connect))

const acquire = async (client) => (await codeOf(client, 'create', '/lock', CreateMode.EPHEMERAL)) === 0
const expired = once(holder, 'expired')
await acquire(holder)
console.log(`waiter has lock: ${await acquire(waiter)}`)
let wake
const released = new Promise((resolve) => (wake = resolve))
await codeOf(waiter, 'exists', '/lock', (event) => wake(event))
await control('/inject', { kind: 'expireSession', client: `0x${holder.getSessionId().toString('hex')}` })
await expired
console.log('holder: expired')
await released
console.log(`waiter has lock: ${await acquire(waiter)}`)

await control('/inject', { kind: 'loseResponse', path: '/job' })
console.log(`create: ${await codeOf(waiter, 'create', '/job')}`)
console.log(`create again: ${await codeOf(alice, 'create', '/job')}`)

await codeOf(alice, 'create', '/private', [new ACL(Permission.ALL, new Id('digest', process.argv[2]))])
console.log(`right password: ${await codeOf(alice, 'setData', '/private', Buffer.from('a'))}`)
console.log(`wrong password: ${await codeOf(mallory, 'setData', '/private', Buffer.from('b'))}`)
process.exit(0)
