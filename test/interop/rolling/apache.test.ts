/** Performs the rolling migration in docs/migrate.md under load, from Apache ZooKeeper to zab and back. */
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type Client, connect as connectClient } from '../../../src/client/node/index.js'
import { hasMark } from '../../../src/service/session-key.js'
import { RELEASE } from '../../support/apache.js'
import { connect } from '../../support/client.js'
import { makeEnsemble, memberLine } from '../../support/ensemble.js'
import { reconfigure } from '../../support/kazoo.js'
import type { Kind } from '../../support/server-process.js'
import { ServerProcess } from '../../support/server-process.js'
import type { Successor } from './roll.js'
import { roll } from './roll.js'

const replaceWith =
  (kind: Kind): Successor =>
  ({ clientPort, directory, id }) =>
    new ServerProcess(id, kind, directory, clientPort)

const add =
  (line: string): Successor =>
  (server) => {
    appendFileSync(join(server.directory, 'zoo.cfg'), `\n${line}\n`)
    return server
  }

const addId = add('ensembleId=migrated')

/** Apache ZooKeeper knows only public session passwords. */
const usePublicPasswords = add('sessionSecrets=public')

const rollBack: Successor = (server) => {
  expect(readFileSync(join(server.dataDirectory, 'version-2/superblock'), 'utf8')).toContain('"migrated"')
  expect(server.log()).not.toContain('[storage.damaged]')
  return replaceWith('apache')(server)
}

/**
 * Returns how a server with an id may start on Apache ZooKeeper's files. If a 3.8.0 follower loses its leader, the thread
 * that writes its log can die with applied transactions still in its queue. Its log then has a real gap.
 */
const casesAfter = (log: string): readonly string[] =>
  RELEASE === '3.8' && log.includes('Severe unrecoverable error, from thread : SyncThread')
    ? ['not-imported', 'damaged']
    : ['not-imported']

/** Returns the case of docs/data-directory.md in which the server has last started. */
const lastCaseIn = (log: string): string | undefined =>
  log.match(/(?<=^\S+ INFO +)[\w-]+(?=: .*\[storage\.recovered\]$)/gm)?.at(-1)

it('migrates, rolls back and migrates again without losing an acknowledged write', { tags: 'full' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  const steps = [replaceWith('zab'), addId, usePublicPasswords, rollBack, replaceWith('zab')]
  const holders: Client[] = []
  const { acknowledged, unknown } = await roll(ensemble, steps, async ({ connectString, servers }, restarts) => {
    if (restarts === servers.length) holders.push(await connectClient(connectString, { sessionTimeoutMs: 30_000 }))
    for (const holder of holders) await holder.sync('/')
  })
  await Promise.all(holders.map((holder) => holder.close()))
  expect(holders.map(({ sessionId }) => hasMark(sessionId))).toEqual([true])
  process.stdout.write(`${acknowledged} writes, ${unknown} with connection loss\n`)
  expect(acknowledged).toBeGreaterThan(100)
  for (const server of ensemble.servers) expect(casesAfter(server.log())).toContain(lastCaseIn(server.log()))
})

it('migrates to servers that have an id from their first start', { tags: 'full' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'] })
  await roll(ensemble, [(server) => addId(replaceWith('zab')(server))])
  for (const server of ensemble.servers) expect(server.log()).toContain('not-imported: ')
})

// The leader restarts last, so each implementation leads the mixed ensemble in one direction.
describe('with reconfiguration', { tags: 'full' }, () => {
  const settings = { reconfigEnabled: 'true', skipACL: 'yes' }

  it('migrates and rolls back', async () => {
    const ensemble = await makeEnsemble({ kinds: ['apache', 'apache', 'apache'], settings })
    await roll(ensemble, [replaceWith('zab'), replaceWith('apache')])
  })

  it.for([
    ['apache', 'zab'],
    ['zab', 'apache'],
  ] as const)('keeps a voter that %s has added, on the way to %s and back', async ([from, to]) => {
    const ensemble = await makeEnsemble({ kinds: [from, from, from], joiners: [3], settings })
    const joining = memberLine(ensemble.server(3))
    for (const id of [1, 2]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    await ensemble.start()
    const text = await reconfigure(ensemble.server(1).address, { joining })
    expect(text).toContain(joining)
    await roll(ensemble, [...(from === 'zab' ? [usePublicPasswords] : []), replaceWith(to), replaceWith(from)])
    for (const { address } of ensemble.servers)
      expect(await (await connect(address)).text('/zookeeper/config')).toBe(text)
  })
})
