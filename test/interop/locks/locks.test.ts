/** Runs the unmodified locks of kazoo and Curator on real servers. No lock has two holders, and no lock deadlocks. */
import { setTimeout as delay } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { GENERATED_TIMING } from '../../../src/configuration/generated.js'
import { connect } from '../../support/client.js'
import type { ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import type { Cluster } from './cluster.js'
import { openLink, startCluster } from './cluster.js'
import type { Contender, Libraries } from './contender.js'
import { startLibraries } from './contender.js'

type Heal = () => void

interface Scenario {
  readonly name: string
  /** The role of the holder's server. The holder knows no other server. */
  readonly role: 'leader' | 'follower'
  readonly inject: (cluster: Cluster, server: ServerProcess) => Heal | Promise<Heal>
  /** The duration of a fault that need not end the holder's session. Other faults last until the waiter acquires. */
  readonly durationMs?: number
}

const freeze: Scenario['inject'] = (_, server) => server.pause().then(() => () => server.signal('SIGCONT'))
const kill: Scenario['inject'] = (_, server) => server.kill().then(() => () => server.start())

/** Each list has its own ensemble. The lists run concurrently, because every scenario waits for a session timeout. */
const SCENARIOS: readonly (readonly Scenario[])[] = [
  [
    { name: 'isolated-leader', role: 'leader', inject: ({ partition }, server) => partition(server, 'both') },
    { name: 'frozen-leader', role: 'leader', inject: freeze },
    { name: 'killed-leader', role: 'leader', inject: kill },
    { name: 'killed-follower', role: 'follower', inject: kill },
  ],
  [
    { name: 'isolated-follower', role: 'follower', inject: ({ partition }, server) => partition(server, 'both') },
    { name: 'no-sending', role: 'follower', inject: ({ partition }, server) => partition(server, 'sending') },
    { name: 'no-receiving', role: 'follower', inject: ({ partition }, server) => partition(server, 'receiving') },
    {
      name: 'stalled-disks',
      role: 'leader',
      inject: ({ ensemble, stallDisks }) => stallDisks(ensemble.servers),
      durationMs: GENERATED_TIMING.minSessionTimeout + 1000,
    },
  ],
]

/** Returns the three servers, the leader first. */
const serversByRole = async ({ ensemble }: Cluster) => {
  await ensemble.waitUntilServing()
  const leader = await ensemble.leader()
  const [follower = leader, other = leader] = ensemble.servers.filter((server) => server !== leader)
  return { leader, follower, other }
}

/** Lists the nodes of a lock. The new session's creation is a write, so the list includes all earlier commits. */
const nodesOf = async ({ ensemble }: Cluster, path: string): Promise<readonly string[]> => {
  const client = await connect(ensemble.connectString)
  return client.children(path).finally(() => client.disconnect())
}

const hasAcquired = (contender: Contender): boolean => contender.events().some(({ kind }) => kind === 'ACQUIRED')

const isConnected = (contender: Contender): boolean =>
  contender.events().findLast(({ kind }) => /CONNECTED|SUSPENDED|LOST/.test(kind))?.kind === 'CONNECTED'

/** The holder releases and queues behind the waiter, which then passes the lock back. */
const expectHandOver = async (cluster: Cluster, holder: Contender, waiter: Contender): Promise<void> => {
  await untilTrue(`the holder of ${holder.path} is connected`, () => isConnected(holder))
  holder.send('release')
  const { atNs } = await waiter.waitFor('ACQUIRED')
  await holder.waitFor('RELEASED')
  // A holder assumes that it has the lock whenever it is connected, until it releases or its session is lost.
  const events = holder.events()
  const held = events.slice(events.findIndex(({ kind }) => kind === 'ACQUIRED'))
  const end = held.findIndex(({ kind }) => kind === 'LOST' || kind === 'RELEASING')
  const overlaps = held
    .slice(0, end)
    .filter(({ kind }, index) => kind !== 'SUSPENDED' && (held[index + 1]?.atNs ?? atNs) >= atNs)
  const history = held.map((event) => `${event.kind} at ${(event.atNs - atNs) / 1_000_000n} ms`).join(', ')
  expect.soft(overlaps, `${holder.path} has two holders from 0 ms. First holder: ${history}`).toEqual([])

  holder.send('acquire')
  await untilTrue(`${holder.path} has a queue`, async () => (await nodesOf(cluster, holder.path)).length > 1)
  waiter.send('release')
  const [released, acquired] = [await waiter.waitFor('RELEASING'), await holder.waitFor('ACQUIRED', 2)]
  expect.soft(acquired.atNs, `${holder.path} passes back after the release`).toBeGreaterThan(released.atNs)
  expect.soft(await nodesOf(cluster, holder.path), `nodes of ${holder.path}`).toHaveLength(1)
  for (const contender of [holder, waiter]) contender.send('close')
}

const runScenario = async (cluster: Cluster, libraries: Libraries, scenario: Scenario): Promise<void> => {
  const server = (await serversByRole(cluster))[scenario.role]
  const others = cluster.ensemble.servers.filter((each) => each !== server).map(({ address }) => address)
  const pairs = await Promise.all(
    libraries.map(async ([library, open]) => {
      const path = `/${library}-${scenario.name}`
      const [holder, waiter] = await Promise.all([open(path, [server.address]), open(path, others)])
      holder.send('acquire')
      await holder.waitFor('ACQUIRED')
      return { holder, waiter }
    }),
  )
  const heal = await scenario.inject(cluster, server)
  for (const { waiter } of pairs) waiter.send('acquire')
  if (scenario.durationMs === undefined) for (const { waiter } of pairs) await waiter.waitFor('ACQUIRED')
  else await delay(scenario.durationMs)
  heal()
  await cluster.ensemble.waitUntilServing()
  await Promise.all(pairs.map(({ holder, waiter }) => expectHandOver(cluster, holder, waiter)))
}

it('passes each lock on without overlap through partitions, kills, a frozen leader and a disk stall', async () => {
  const libraries = startLibraries()
  const lanes = []
  for (const scenarios of SCENARIOS) lanes.push({ scenarios, cluster: await startCluster() })
  await Promise.all(
    lanes.map(async ({ cluster, scenarios }) => {
      for (const scenario of scenarios) await runScenario(cluster, libraries, scenario)
    }),
  )
})

it('creates one lock node if the client reconnects to any server while its create is in flight', async () => {
  const libraries = startLibraries()
  const cluster = await startCluster()
  const { leader, follower, other } = await serversByRole(cluster)
  const admin = await connect(leader.address)
  const races = []
  for (const [library, open] of libraries)
    for (const [route, next] of Object.entries({ leader, same: follower, follower: other })) {
      const path = await admin.create(`/${library}-to-${route}`)
      const link = await openLink(follower.clientPort)
      // The Java client sleeps for a second after it has tried every address.
      const address = `127.0.0.1:${link.port}`
      races.push({ path, link, next, contender: await open(path, [address, address]) })
    }

  const resumeDisks = await cluster.stallDisks([follower, other])
  await Promise.all(
    races.map(async ({ path, link, next, contender }) => {
      contender.send('acquire')
      const isProposed = (): boolean => cluster.links.some(({ sent }) => sent.listener.includes(`${path}/`))
      await untilTrue(`the leader proposes a node of ${path}`, isProposed)
      link.target.port = next.clientPort
      link.cut()
      link.sent.dialler = ''
      await untilTrue(`the client looks for its node in ${path}`, () => link.sent.dialler.includes(path))
      expect(hasAcquired(contender), `${path} is acquired during the stall`).toBe(false)
    }),
  )
  resumeDisks()

  for (const { path, contender } of races) {
    const isDecided = async (): Promise<boolean> => hasAcquired(contender) || (await nodesOf(cluster, path)).length > 1
    await untilTrue(`${path} is acquired or deadlocked`, isDecided)
    expect.soft(await nodesOf(cluster, path), `nodes of ${path}`).toHaveLength(1)
    expect.soft(hasAcquired(contender), `${path} is acquired`).toBe(true)
  }
})
