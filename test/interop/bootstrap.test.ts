/** Tests the first start of a mixed ensemble. Apache ZooKeeper servers do not wait for all voters. */
import { expect, it } from 'vitest'
import { markAsNew } from '../../src/launcher/node/directory.js'
import { makeEnsemble } from '../support/ensemble.js'

it('bootstraps a mixed ensemble without an `initialize` file', async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'zab', 'zab'], isInitialized: false })
  await ensemble.start()
  const modes = await Promise.all(ensemble.servers.map((server) => server.waitUntilServing()))
  expect(modes.toSorted()).toEqual(['follower', 'follower', 'leader'])
})

it('does not complete a quorum of Apache ZooKeeper while it abstains, and then joins their leader', {
  tags: 'full',
}, async () => {
  // With this setting, an empty server abstains as a damaged one does.
  const ensemble = await makeEnsemble({
    kinds: ['apache', 'apache', 'zab'],
    isInitialized: false,
    settings: { 'db.autocreate': 'false' },
  })
  const [apache, late, ours] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
  for (const { location } of [apache, late]) markAsNew(location)
  for (const server of [apache, ours]) server.start()
  await ours.waitForLog('quorum.awaited')
  expect(await Promise.all([apache.mode(), ours.mode()])).toEqual([undefined, undefined])
  await ensemble.start()
  expect(await Promise.all([late.mode(), ours.mode()])).toEqual(['leader', 'follower'])
})
