/**
 * Tests short sessions and syncs in the mixed ensembles of a migration or an upgrade. The leader is of one kind, and all
 * learners are of the other, so each quorum needs an answer of the other kind.
 */
import { expect, it, onTestFinished } from 'vitest'
import type { Client } from '../../../src/client/node/index.js'
import { connect } from '../../../src/client/node/index.js'
import { inFullRun } from '../../support/campaign.js'
import { connect as connectMortal } from '../../support/client.js'
import { makeEnsemble, SAMPLE_TIMING } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { ROOT } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import { previousRelease } from '../../support/older-builds.js'

/** The shortest session that the sample's timeouts allow. */
const TIMEOUT_MS = 2 * SAMPLE_TIMING.tickTime

/** A leader that took the client's server for lost would wait longer: a tick, a lease and two thirds of the timeout. */
const ON_TIME_MS = (SAMPLE_TIMING.syncLimit + 2) * SAMPLE_TIMING.tickTime

const open = async ({ address }: ServerProcess, sessionTimeoutMs: number): Promise<Client> => {
  const client = await connect(address, { sessionTimeoutMs })
  onTestFinished(() => client.close())
  return client
}

/** Writes through each client, and reads the value after overlapping syncs through all of them. */
const expectSyncs = async (clients: readonly Client[]): Promise<void> => {
  for (const writer of clients) {
    const { version } = await writer.set('/synced', '')
    await Promise.all(
      clients.map(async (reader) => {
        await Promise.all([reader.sync(), reader.sync()])
        expect((await reader.exists('/synced'))?.version, `the read at ${reader.server}`).toBe(version)
      }),
    )
  }
}

/** Lets a client die on each server, and repeats `meanwhile` until their nodes are gone. That takes a session timeout. */
const expectExpiries = async (
  servers: readonly ServerProcess[],
  witness: Client,
  meanwhile?: () => Promise<void>,
): Promise<void> => {
  const countNodes = async (): Promise<number> => (await witness.children('/mortal')).length
  const mortals = await Promise.all(
    servers.map(({ address }) => connectMortal(address, { sessionTimeoutMs: TIMEOUT_MS })),
  )
  const startMs = performance.now()
  await Promise.all(mortals.map((mortal) => mortal.create('/mortal/node-', '', 'EPHEMERAL_SEQUENTIAL')))
  for (const mortal of mortals) mortal.disconnect()
  await witness.sync()
  expect(await countNodes()).toBe(servers.length)
  const areGone = async (): Promise<boolean> => {
    await meanwhile?.()
    return (await countNodes()) === 0
  }
  await untilTrue('the sessions of the dead clients expire', areGone, ON_TIME_MS)
  expect(performance.now() - startMs).toBeGreaterThan(TIMEOUT_MS)
}

it.each([
  { leader: 'this release', learners: 'Apache ZooKeeper' },
  ...inFullRun(
    { leader: 'Apache ZooKeeper', learners: 'this release' },
    { leader: 'this release', learners: 'the previous release' },
    { leader: 'the previous release', learners: 'this release' },
  ),
])(
  'keeps idle sessions, expires dead ones and completes syncs (leader: $leader, learners: $learners)',
  async ({ leader, learners }) => {
    const programs = [learners, learners, leader, learners]
    const ensemble = await makeEnsemble({
      kinds: programs.map((program) => (program === 'Apache ZooKeeper' ? 'apache' : 'zab')),
      checkouts: programs.map((program) => (program === 'the previous release' ? previousRelease() : ROOT)),
      observers: 1,
      settings: SAMPLE_TIMING,
    })
    await ensemble.startLedByThird()
    const { servers } = ensemble
    const witness = await open(ensemble.server(3), 40_000)
    for (const path of ['/idle', '/mortal', '/synced']) await witness.create(path)
    const busy = await Promise.all(servers.map((server) => open(server, 40_000)))
    const idle = await Promise.all(servers.map((server) => open(server, TIMEOUT_MS)))
    const paths = await Promise.all(
      idle.map((client) => client.create('/idle/', '', { ephemeral: true, sequential: true })),
    )
    const sessionIds = idle.map(({ sessionId }) => sessionId)
    const changes: string[] = []
    for (const client of [...idle, ...busy]) client.onStateChange((state) => changes.push(`${client.server}: ${state}`))

    // Learners report their sessions in response to PINGs. While a sync waits, our leader labels those PINGs (READ-2).
    const sync = (): Promise<void> => expectSyncs(busy)
    for (const meanwhile of [undefined, undefined, sync, sync]) await expectExpiries(servers, witness, meanwhile)

    expect(changes).toEqual([])
    const stats = await Promise.all(paths.map((path) => witness.exists(path)))
    expect(stats.map((stat) => stat?.ephemeralOwner)).toEqual(sessionIds)
    expect(await Promise.all(servers.map((server) => server.mode()))).toEqual([
      'follower',
      'follower',
      'leader',
      'observer',
    ])
  },
)
