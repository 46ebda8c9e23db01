/** Three servers of Apache's become ours, one after the other, and Apache's again: docs/migrate.md, under load. */
import { expect, it } from 'vitest'
import { makeEnsemble } from '../../support/ensemble.js'
import type { Kind } from '../../support/server-process.js'
import { ServerProcess } from '../../support/server-process.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

const becomes =
  (kind: Kind): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, kind, directory, clientPort)

it('moves in and out, and loses no acknowledged write', async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  const { acknowledged, unknown } = await roll(ensemble, [becomes('zab'), becomes('apache')])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
})
