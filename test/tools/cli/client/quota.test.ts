/** Tests the shell's quota commands against a real server. */
import { expect, it, onTestFinished } from 'vitest'
import { connect } from '../../../../src/client/node/index.js'
import { ANYONE, permission } from '../../../../src/service/acl.js'
import { quotaCommands } from '../../../../tools/cli/client/quota.js'
import { createQuota, NO_QUOTA } from '../../../../tools/cli/client/quota-nodes.js'
import { startTestServer } from '../../../shell/support.js'
import { messageWith } from '../../../support/messages.js'

it('lists the limits without the usage if the client may not read the node', async () => {
  const server = await startTestServer()
  onTestFinished(server.dispose)
  const client = await connect(`127.0.0.1:${server.ports.client}`)
  const list = () =>
    quotaCommands.listquota.run(
      { client, chroot: '', options: {}, watch: () => undefined },
      { words: ['/a'], flags: new Map() },
    )
  const quota = { ...NO_QUOTA, count: 5 }
  await client.create('/a', 'secret')
  await createQuota(client, '/a', quota, {})
  expect((await list()).json).toEqual({ path: '/a', quota, stat: 'count=1,bytes=6' })

  await client.setAcl('/a', [{ permissions: permission.WRITE, id: ANYONE }])
  const stats = '/zookeeper/quota/a/zookeeper_stats'
  const { errors, json } = await list()
  expect([errors, json]).toEqual([[messageWith(stats, 'READ')], { path: '/a', quota, refused: [stats] }])
  await client.close()
})
