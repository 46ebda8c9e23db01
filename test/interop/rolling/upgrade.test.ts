/** An older version of ours becomes this one, one server after the other, and the older one again: under load. */
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { makeEnsemble } from '../../support/ensemble.js'
import { ROOT, ServerProcess } from '../../support/server-process.js'
import { buildOlder, OLDER } from './older.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

const runs =
  (checkout: string): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, 'zab', directory, clientPort, [], false, checkout)

it('upgrades and goes back, and loses no acknowledged write', async () => {
  const older = getOrElseW(expect.unreachable)(buildOlder(process.env['ZAB_OLDER'] ?? OLDER))
  const ensemble = await makeEnsemble()
  const begun = ensemble.servers.reduce((all, server) => all.with(runs(older)(server)), ensemble)
  const { acknowledged, unknown } = await roll(begun, [runs(ROOT), runs(older)])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
}, 600_000)
