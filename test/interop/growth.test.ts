/** Follows docs/reconfiguration.md from one server to three. No server has an `initialize` file. */
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { zooCfgFile } from '../../oracle/runners/launcher/directory.js'
import { connect } from '../support/client.js'
import type { Options } from '../support/ensemble.js'
import { makeEnsemble, memberLine } from '../support/ensemble.js'
import { expectEqualTrees } from '../support/trees.js'
import { runZab } from '../support/zab-process.js'

const makeServers = async (settings: Options['settings'] = {}) => {
  const ensemble = await makeEnsemble({ isInitialized: false, settings })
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

it('grows from one voter to three with reconfiguration', { tags: 'full' }, async () => {
  const { ensemble, expectService, one, restart, three, two } = await makeServers({
    reconfigEnabled: 'true',
    skipACL: 'yes',
  })
  await restart([1], [one])
  await expectService()
  // When `replicas` rises, the Helm chart also restarts the existing server with all lines.
  await restart([3, 2, 1], [one, two, three])
  for (const line of [two, three]) {
    await expectService()
    expect(runZab('cli', ensemble.server(1).address, 'reconfig', '-add', line)).toMatchObject({ status: 0 })
  }
  await expectService()
  await ensemble.stopAll()
  await restart([2, 3], [one, two, three])
  await expectService()
})
