/** Performs a rolling upgrade from an older version, then a rollback, both under load. */
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { makeEnsemble } from '../../support/ensemble.js'
import { ROOT, ServerProcess } from '../../support/server-process.js'
import { buildOlder, OLDER } from './older.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

const replaceWith =
  (checkout: string): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, 'zab', directory, clientPort, [], checkout)

it('upgrades and rolls back without losing an acknowledged write', { tags: 'full', timeout: 600_000 }, async () => {
  const older = getOrElseW(expect.unreachable)(buildOlder(process.env['ZAB_OLDER'] ?? OLDER))
  const ensemble = await makeEnsemble()
  const initial = ensemble.servers.reduce((all, server) => all.with(replaceWith(older)(server)), ensemble)
  const { acknowledged, unknown } = await roll(initial, [replaceWith(ROOT), replaceWith(older)])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
})
