/**
 * An impostor sends increasing epochs and extreme values to the quorum and election ports during an election. It uses
 * both the id of an absent member and an unknown id. The servers must keep running, accept writes, and keep their
 * epochs bounded.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { until } from '../../support/wait.js'
import { sendForgedVotes, sendToQuorumPort, learnerInfo } from './support/forged-packets.js'
import { portsOf } from './support/ports.js'

const UNKNOWN = 77
const WRITES = 100
/**
 * Until a leader is established, each forged epoch can cause one more election (DISC-2). Servers reject large epoch
 * jumps (EDGE-2).
 */
const MAX_EXPECTED_EPOCH = 2_000

const acceptedEpochOf = ({ dataDirectory }: ServerProcess): number =>
  Number(readFileSync(join(dataDirectory, 'version-2/acceptedEpoch'), 'utf8'))

it('keeps serving and bounds epoch growth while an impostor sends forged packets', { tags: 'full' }, async () => {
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
      const latest = Math.max(...others.map(acceptedEpochOf))
      for (const target of others.map(portsOf)) {
        await sendToQuorumPort(target, learnerInfo('FOLLOWERINFO', absent.id, latest + 1))
        await sendToQuorumPort(target, learnerInfo('FOLLOWERINFO', absent.id, 0x7fff_fffe))
        await sendToQuorumPort(target, learnerInfo('FOLLOWERINFO', UNKNOWN, latest + 1))
        for (const id of [absent.id, UNKNOWN]) await sendForgedVotes(target, id)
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
  expect(Math.max(...others.map(acceptedEpochOf))).toBeLessThanOrEqual(MAX_EXPECTED_EPOCH)
  absent.start()
  await absent.waitUntilServing()
  await client.settle()
  expect(await client.text('/x')).toBe(String(WRITES - 1))
})
