/** Tests the parts of `Client.cache` that depend on the server. recipes.test.ts runs its workload under faults. */
import { expect, it, onTestFinished } from 'vitest'
import type { Client } from '../../src/client/node/index.js'
import { connect, permission } from '../../src/client/node/index.js'
import { RELEASE } from '../support/apache.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { startStandalone } from '../support/standalone.js'

const connectToApache = async (): Promise<Client> => {
  const server = await startStandalone('apache', temporaryDirectory())
  onTestFinished(() => server.kill())
  return connect(server.address)
}

it('omits a hidden node on Apache ZooKeeper, and survives or reports another watch on its root', async () => {
  await using client = await connectToApache()
  await client.create('/app/open', 'old', { recursive: true })
  const acl = [{ permissions: permission.DELETE, id: { scheme: 'world', id: 'anyone' } }]
  await client.create('/app/hidden', '', { acl })
  await using cache = await client.cache('/app')
  expect(cache.children('/app')).toEqual(['open'])
  await client.get('/app', () => undefined)
  await client.set('/app/open', 'new')
  const data = cache.sync().then(() => cache.get('/app/open')?.data.toString())
  if (RELEASE === '3.8') await expect(data).rejects.toMatchObject({ code: 'UNIMPLEMENTED', path: '/app' })
  else expect(await data).toBe('new')
})
