/** Grows an ensemble as in docs/hand-written.md. No server has an `initialize` file. */
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { zooCfgFile } from '../../src/launcher/node/directory.js'
import { connect } from '../support/client.js'
import type { Options } from '../support/ensemble.js'
import { makeEnsemble, memberLine } from '../support/ensemble.js'
import { expectEqualTrees } from '../support/trees.js'
import { startWriting } from '../support/writer.js'
import { startZab } from '../support/zab-process.js'

const makeServers = async (options: Options = {}) => {
  const ensemble = await makeEnsemble({ isInitialized: false, ...options })
  const acknowledged: string[] = []

  /** Starts or restarts the servers with these server lines. Without any, a server runs standalone. */
  const restart = async (ids: readonly number[], lines: readonly string[]): Promise<void> => {
    for (const server of ids.map((id) => ensemble.server(id))) {
      if (server.isRunning()) await server.stop()
      const file = zooCfgFile(server.location)
      const kept = readFileSync(file, 'utf8').replace(/^(?:server\.\d|standaloneEnabled)=.*/gm, '')
      writeFileSync(file, [kept, `standaloneEnabled=${lines.length === 0}`, ...lines, ''].join('\n'))
      server.start()
    }
  }

  /** Writes through every running server, and expects all of them to have every write so far. */
  const expectService = async (): Promise<void> => {
    await ensemble.waitUntilServing()
    for (const { address } of ensemble.running()) {
      const client = await connect(address)
      const path = `/write-${acknowledged.length}`
      await client.create(path)
      acknowledged.push(path)
      await client.close()
    }
    const tree = await expectEqualTrees(ensemble)
    expect(acknowledged.filter((path) => !tree.has(path))).toEqual([])
  }

  const [one = '', two = '', three = ''] = ensemble.servers.map(memberLine)
  return { ensemble, expectService, one, restart, three, two }
}

it('grows from a standalone server through an observer to three voters', async () => {
  const { ensemble, expectService, one, restart, three, two } = await makeServers()
  await restart([1], [])
  await expectService()
  expect(await ensemble.server(1).mode()).toBe('standalone')
  await restart([2, 1], [one, two.replace('participant', 'observer')])
  await expectService()
  expect(await ensemble.server(2).mode()).toBe('observer')
  // The observer misses a write, so it must lose the election despite its higher id.
  await ensemble.server(2).stop()
  await expectService()
  await restart([1, 2], [one, two])
  await expectService()
  await restart([3, 1, 2], [one, two, three])
  await expectService()
  await ensemble.stopAll()
  await restart([2, 3], [one, two, three])
  await expectService()
})

it('serves again with the old lines after an empty second voter has stopped it', { tags: 'full' }, async () => {
  const { ensemble, expectService, one, restart, two } = await makeServers()
  await restart([1], [one])
  await expectService()
  await restart([2, 1], [one, two])
  await ensemble.server(2).waitForLog('quorum.awaited')
  await ensemble.server(2).stop()
  await restart([1], [one])
  await expectService()
  await restart([2, 1], [one, two.replace('participant', 'observer')])
  await expectService()
})

it('grows from one voter to five and shrinks again under load, in the steps of the Helm chart', {
  tags: 'full',
}, async () => {
  const { ensemble, restart } = await makeServers({
    kinds: ['zab', 'zab', 'zab', 'zab', 'zab'],
    settings: { reconfigEnabled: 'true', skipACL: 'yes' },
  })
  const lines = ensemble.servers.map(memberLine)
  const { address } = ensemble.server(1)
  /** Removes or creates pods, and restarts the other pods with the new lines. Every pod keeps its volume. */
  const setReplicas = async (replicas: number): Promise<void> => {
    for (const server of ensemble.running()) if (server.id > replicas) await server.stop()
    for (let id = replicas; id > 0; id--) {
      await restart([id], lines.slice(0, replicas))
      await ensemble.waitUntilServing()
    }
  }
  await setReplicas(1)
  const client = await connect(address)
  const writer = startWriting(client, await client.create('/load'), 1)
  const change = async (...args: readonly string[]): Promise<void> => {
    expect(await startZab(['cli', address, 'reconfig', ...args]).waitForExit()).toMatchObject({ code: 0 })
    await writer.waitForProgress()
    await ensemble.waitUntilServing()
  }

  // In the last step, two servers return with the volumes that they had before their removal.
  for (const replicas of [3, 5, 3, 1, 3]) {
    const before = ensemble.running().length
    for (let id = before; id > replicas; id--) await change('-remove', String(id))
    await setReplicas(replicas)
    for (const line of lines.slice(before, replicas)) await change('-add', line)
    expect(await ensemble.server(1).metric('zk_quorum_size')).toBe(String(replicas))
  }
  await writer.stop()
  await ensemble.stopAll()
  await restart([2, 3], lines.slice(0, 3))
  await ensemble.waitUntilServing()
  const tree = await expectEqualTrees(ensemble)
  expect(writer.acknowledged().filter((path) => !tree.has(path))).toEqual([])
})
