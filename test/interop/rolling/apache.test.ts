/** Performs the rolling migration in docs/migrate.md under load, from Apache ZooKeeper to zab and back. */
import { expect, it } from 'vitest'
import { makeEnsemble } from '../../support/ensemble.js'
import type { Kind } from '../../support/server-process.js'
import { ServerProcess } from '../../support/server-process.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

const replaceWith =
  (kind: Kind): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, kind, directory, clientPort)

it('migrates from Apache ZooKeeper and back without losing an acknowledged write', { tags: 'full' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  const { acknowledged, unknown } = await roll(ensemble, [replaceWith('zab'), replaceWith('apache')])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
})
