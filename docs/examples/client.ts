// Uses the client against a running ensemble, Zab or Apache ZooKeeper: create, watch, compare-and-set.
// The optional argument is a connect string, such as 127.0.0.1:2181,127.0.0.1:2182.
import assert from 'node:assert/strict'
import { connect, isError } from 'zab/client'

const hosts = process.argv[2] ?? '127.0.0.1:2181'
const client = await connect(hosts, { connectTimeoutMs: 5000 }).catch((error: unknown) => {
  console.error(`Cannot connect to ${hosts}. Start an ensemble with "npm start", or pass a connect string.`)
  console.error(String(error))
  process.exit(2)
})

try {
  // A sequential node has a unique name, and an ephemeral node is deleted when its session ends.
  const path = await client.create('/example-', 'red', { ephemeral: true, sequential: true })
  console.log(`created ${path} through ${client.server}`)

  const events: string[] = []
  const before = await client.get(path, { watch: (event) => events.push(event.type) })

  // Compare-and-set: the first write increments the version, so the second write fails.
  const { version } = before.stat
  await client.set(path, 'green', { version })
  await assert.rejects(client.set(path, 'blue', { version }), (error) => isError(error, 'BADVERSION'))

  // A client receives the watch event before it can read the changed data.
  const after = await client.get(path)
  const result = { data: after.data.toString(), version: after.stat.version, events }
  console.log(result)
  assert.deepEqual(result, { data: 'green', version: 1, events: ['NodeDataChanged'] })
} finally {
  await client.close()
}
