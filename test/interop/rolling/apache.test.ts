/** Performs the rolling migration in docs/migrate.md under load, from Apache ZooKeeper to zab and back. */
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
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

const addId: Successor = (server) => {
  appendFileSync(join(server.directory, 'zoo.cfg'), '\nensembleId=migrated\n')
  return server
}

const rollBack: Successor = (server) => {
  expect(readFileSync(join(server.dataDirectory, 'version-2/superblock'), 'utf8')).toContain('"migrated"')
  expect(server.log()).not.toContain('[storage.damaged]')
  return replaceWith('apache')(server)
}

it('migrates, rolls back and migrates again without losing an acknowledged write', { tags: 'full' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  const { acknowledged, unknown } = await roll(ensemble, [replaceWith('zab'), addId, rollBack, replaceWith('zab')])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
  for (const server of ensemble.servers) expect(server.log()).toContain('not-imported: ')
})

it('migrates to servers that have an id from their first start', { tags: 'full' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  await roll(ensemble, [(server) => addId(replaceWith('zab')(server))])
  for (const server of ensemble.servers) expect(server.log()).toContain('not-imported: ')
})
