/** Changes the members through third-party clients, also beside Apache ZooKeeper servers (RECFG-1 … RECFG-10). */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { zkCliArguments } from '../support/apache.js'
import { connect } from '../support/client.js'
import { expectNoMismatch } from '../support/digests.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble, memberLine } from '../support/ensemble.js'
import { reconfigure } from '../support/kazoo.js'
import type { ServerProcess } from '../support/server-process.js'
import { expectEqualTrees, expectToServe } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'
import { startInstallation } from '../support/zab-process.js'
import { curatorProgram } from './clients/libraries.js'

const RECONFIGURABLE = { reconfigEnabled: 'true', skipACL: 'yes' }

describe('a reconfigurable ensemble', () => {
  it('adds a server, removes the leader and keeps both changes across restarts', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], joiners: [4], settings: RECONFIGURABLE })
    await ensemble.start()
    const client = await connect(ensemble.connectString)
    const writer = startWriting(client, await client.create('/load'), 5)
    await writer.waitForProgress()

    const joiner = ensemble.server(4)
    expect(await joiner.metric('zk_quorum_size')).toBe('3')
    const joined = await reconfigure(ensemble.server(1).address, { joining: memberLine(joiner) })
    expect(membersIn(joined), joined).toEqual([1, 2, 3, 4])
    await expectConfiguration(ensemble, joined)
    await writer.waitForProgress()

    const former = await ensemble.leader()
    const rest = ensemble.servers.filter((server) => server !== former)
    const changed = await reconfigure(joiner.address, { leaving: String(former.id) })
    expect(membersIn(changed), changed).toEqual(rest.map(({ id }) => id))
    await former.waitForMode('follower')
    await writer.waitForProgress()

    await writer.stop()
    const expectNoLoss = async (): Promise<void> => {
      await expectConfiguration(ensemble, changed)
      const tree = await expectEqualTrees(ensemble)
      expect(writer.acknowledged().filter((path) => !tree.has(path))).toEqual([])
    }
    await expectNoLoss()
    await ensemble.stopAll()
    await ensemble.start()
    await expectNoLoss()

    await ensemble.killAll()
    for (const server of rest) server.start()
    await expectToServe(ensemble, 'restarted')
    await expectNoLoss()
  })

  it('adds an observer, promotes it to voter and demotes it again', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], joiners: [4], settings: RECONFIGURABLE })
    await ensemble.start()
    const { address } = ensemble.server(1)
    const participant = memberLine(ensemble.server(4))
    const observer = participant.replace(':participant;', ':observer;')
    for (const [joining, mode, voters] of [
      [observer, 'observer', '3'],
      [participant, 'follower', '4'],
      [observer, 'observer', '3'],
    ] as const) {
      const text = await reconfigure(address, { joining })
      expect(text.split('\n')).toContain(joining)
      await ensemble.server(4).waitForMode(mode)
      await expectConfiguration(ensemble, text, voters)
      await (await connect(ensemble.server(4).address)).create(`/${mode}-`, '', 'PERSISTENT_SEQUENTIAL')
      await expectEqualTrees(ensemble)
    }
  })

  it('adds a server that has the lowest id, so the members must open the election connections', {
    tags: 'full',
  }, async () => {
    const ensemble = await makeEnsemble({
      kinds: ['zab', 'zab', 'zab', 'zab'],
      joiners: [1],
      settings: RECONFIGURABLE,
    })
    for (const id of [2, 3, 4]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    ensemble.server(1).start()
    await ensemble.server(1).waitForMode('follower')
    const text = await reconfigure(ensemble.server(1).address, { joining: memberLine(ensemble.server(1)) })
    expect(membersIn(text), text).toEqual([1, 2, 3, 4])
    await expectConfiguration(ensemble, text)
    await ensemble.killAll()
    await ensemble.start()
    await expectConfiguration(ensemble, text)
  })

  it('accepts changes from zkCli.sh and from Curator, which tracks the members', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], settings: RECONFIGURABLE })
    await ensemble.start()
    const leader = await ensemble.leader()
    const removed = ensemble.server(leader.id === 1 ? 2 : 1)
    const without = (omitted: ServerProcess) => ensemble.servers.filter((server) => server !== omitted)
    const members = without(removed).map(memberLine).join()
    const zkCli = ['java', ...zkCliArguments(), '-server', leader.address]
    expect(await startInstallation(zkCli, ['reconfig', '-members', members]).waitForExit()).toMatchObject({ code: 0 })

    const curator = curatorProgram(join(import.meta.dirname, 'clients/Tracking.java'))
    const tracking = startInstallation(curator, [leader.address, memberLine(removed), String(leader.id)])
    const expected = [without(removed), ensemble.servers, without(leader)]
    expect((await tracking.waitForExit()).output.match(/^127\..*/gm)).toEqual(
      expected.map((servers) => servers.map(({ address }) => address).join()),
    )
  })

  it('rejects a change that is unsafe, malformed or unauthorized', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], joiners: [4], settings: RECONFIGURABLE })
    for (const id of [1, 2, 3]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    const { address } = ensemble.server(1)
    expect(await reconfigure(address, { joining: memberLine(ensemble.server(4)) })).toBe('NewConfigNoQuorumError')
    expect(await reconfigure(address, { leaving: '1,2' })).toBe('BadArgumentsError')
    expect(await reconfigure(address, { joining: 'server.4=nonsense' })).toBe('BadArgumentsError')

    const closed = await makeEnsemble({ kinds: ['zab', 'zab'], settings: { reconfigEnabled: 'true' } })
    await closed.start()
    expect(await reconfigure(closed.server(1).address, { leaving: '2' })).toBe('NoAuthError')
  })
})

describe('a leader of Apache ZooKeeper servers', { tags: 'full' }, () => {
  it('sends its first entry to a follower and an observer, and refuses to change the members', async () => {
    const ensemble = await makeEnsemble({ kinds: ['apache', 'zab', 'apache'], observers: 1, settings: RECONFIGURABLE })
    await ensemble.start()
    const leader = await ensemble.leader()
    expect(leader.kind).toBe('zab')
    const first = await (await connect(leader.address)).text('/zookeeper/config')
    expect(first).toMatch(/^version=\w+00000001$/m)
    await expectConfiguration(ensemble, first, '2')
    expect(await reconfigure(ensemble.server(1).address, { leaving: '3' })).toBe('BadArgumentsError')
    await leader.waitForLog('reconfig.refused')

    await ensemble.stopAll()
    await ensemble.start()
    await expectConfiguration(ensemble, first, '2')
    await expectToServe(ensemble, 'restarted')
    await expectNoMismatch(ensemble)
  })

  it('refuses to add one of them', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'apache'], joiners: [3], settings: RECONFIGURABLE })
    // Read the line now, because Apache ZooKeeper rewrites its zoo.cfg.
    const joining = memberLine(ensemble.server(3))
    await ensemble.start()
    expect(await reconfigure(ensemble.server(1).address, { joining })).toBe('BadArgumentsError')
    await (await ensemble.leader()).waitForLog('reconfig.refused')
  })
})

/** Returns the sorted server ids in a configuration. */
const membersIn = (text: string): readonly number[] =>
  [...text.matchAll(/^server\.(\d+)=/gm)].map(([, id]) => Number(id)).toSorted((first, second) => first - second)

/** Asserts that every running server reports this configuration in `conf` and in /zookeeper/config. */
const expectConfiguration = async (
  ensemble: Ensemble,
  text: string,
  voters = String(membersIn(text).length),
): Promise<void> => {
  await Promise.all(
    ensemble.running().map(async (server: ServerProcess) => {
      await untilTrue(`server ${server.id} has the new configuration`, async () =>
        ((await server.fourLetter('conf')) ?? '').includes(text),
      )
      await server.waitUntilServing()
      const client = await connect(server.address)
      expect(await client.text('/zookeeper/config')).toBe(text)
      await client.close()
      await untilTrue(
        `server ${server.id} counts ${voters} voters`,
        async () => (await server.metric('zk_quorum_size')) === voters,
      )
    }),
  )
}
