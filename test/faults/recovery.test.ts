/** Tests recovery after kill -9 of all servers. */
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'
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
