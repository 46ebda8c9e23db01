/** Tests recovery after kill -9 of all servers, and startup with a torn log record. */
import { rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { newestLog, recordsOf } from '../support/log-files.js'
import type { ServerProcess } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'
import { eventLine, lineWith } from '../support/messages.js'
import { inFullRun } from '../support/campaign.js'

describe('an ensemble that is killed under load', () => {
  // A small snapCount makes it likely that a server is killed while it writes a snapshot.
  it.each([...inFullRun({ snapCount: 100_000 }), { snapCount: 200 }])(
    'recovers every acknowledged write and resumes serving, with snapCount $snapCount',
    async (settings) => {
      const ensemble = await makeEnsemble({ settings })
      await ensemble.start()
      const clients = await Promise.all(ensemble.servers.map(({ address }) => connect(address)))
      const writers = await Promise.all(
        clients.map(async (client, index) => {
          await client.create(`/load-${index}`)
          return startWriting(client, `/load-${index}`, 20)
        }),
      )
      await untilTrue('every client has completed its first writes', () =>
        writers.every(({ acknowledged }) => acknowledged().length > 400),
      )
      await ensemble.killAll()
      const before = writers.map(({ acknowledged }) => acknowledged().length)
      await ensemble.start()
      await untilTrue('all clients write again', () =>
        writers.every(({ acknowledged }, index) => acknowledged().length > (before[index] ?? 0) + 50),
      )
      await Promise.all(writers.map((writer) => writer.stop()))

      const tree = await expectEqualTrees(ensemble)
      const acknowledged = writers.flatMap((writer) => writer.acknowledged())
      expect(acknowledged.filter((path) => !tree.has(path))).toEqual([])
    },
  )
})

describe('a server with a damaged transaction log', () => {
  it('truncates a torn last record, logs the truncation, and catches up', async () => {
    const { ensemble, victim } = await withStoppedFollower()
    const log = newestLog(victim)
    const last = recordsOf(log).at(-1)
    if (last === undefined) throw new Error('no record')
    truncateSync(log, Math.floor((last.offset + last.end) / 2))

    victim.start()
    expect(await victim.waitForLog(eventLine('log.torn'))).toMatch(lineWith(log, last.offset))
    await victim.waitUntilServing()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has(`/node-${NODES - 1}`)).toBe(true)
  })
})

const NODES = 30

/** Starts an ensemble, writes some nodes, and stops one follower. */
const withStoppedFollower = async (): Promise<{ readonly ensemble: Ensemble; readonly victim: ServerProcess }> => {
  const ensemble = await makeEnsemble()
  await ensemble.start()
  const leader = await ensemble.leader()
  const client = await connect(leader.address)
  for (let index = 0; index < NODES; index += 1) await client.create(`/node-${index}`, 'x'.repeat(100))
  await ensemble.waitForSync()
  const victim = ensemble.server(leader.id === 1 ? 2 : 1)
  expect(await victim.stop()).toBe(0)
  // A crash can tear only a record that this file does not cover yet.
  rmSync(join(victim.dataDirectory, 'version-2', 'committedZxid'))
  return { ensemble, victim }
}
