/**
 * Somebody who is no server, at the quorum and election ports of real ones, while they elect: in the name of the member that is
 * away and in one that nobody knows, with ever later promises and the worst numbers there are. Nobody dies, a client that has
 * nothing to do with it writes on, and no epoch moves further than elections take it.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { until } from '../../support/wait.js'
import { forge, introduce, introduction } from './support/forged-packets.js'
import { portsOf } from './support/ports.js'

const UNKNOWN = 77
const WRITES = 100
/** Each later promise may cost an attempt to lead until somebody serves (DISC-2), and none can come from far above (DISC-9). */
const MOST_EPOCHS = 2_000

const promiseOf = ({ dataDirectory }: ServerProcess): number =>
  Number(readFileSync(join(dataDirectory, 'version-2/acceptedEpoch'), 'utf8'))

it('a stranger stops nobody, and moves no epoch by itself', async () => {
  const ensemble = await makeEnsemble({ settings: { reconfigEnabled: 'true' } })
  await ensemble.start()
  const absent = await ensemble.leader()
  const others = ensemble.servers.filter((server) => server !== absent)
  const client = await connect(others.map(({ address }) => address).join(','))
  await client.create('/x')
  await absent.kill()

  let isOver = false
  const attack = async (): Promise<void> => {
    while (!isOver) {
      const latest = Math.max(...others.map(promiseOf))
      for (const target of others.map(portsOf)) {
        await introduce(target, introduction('FOLLOWERINFO', absent.id, latest + 1))
        await introduce(target, introduction('FOLLOWERINFO', absent.id, 0x7fff_fffe))
        await introduce(target, introduction('FOLLOWERINFO', UNKNOWN, latest + 1))
        for (const id of [absent.id, UNKNOWN]) await forge(target, id)
      }
    }
  }
  const attacked = attack()
  for (let count = 0; count < WRITES; count += 1)
    await until('a write is acknowledged', () =>
      client.setData('/x', String(count)).then(
        () => true,
        () => undefined,
      ),
    )
  isOver = true
  await attacked

  expect(ensemble.running()).toEqual(others)
  expect(Math.max(...others.map(promiseOf))).toBeLessThanOrEqual(MOST_EPOCHS)
  absent.start()
  await absent.serves()
  await client.settle()
  expect(await client.text('/x')).toBe(String(WRITES - 1))
})
