/** Injects faults while kazoo and Curator hold locks, and finds the locks that had two holders. */
import { setTimeout as delay } from 'node:timers/promises'
import { expect } from 'vitest'
import { connect } from '../../support/client.js'
import type { Kind, ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import type { Cluster } from './cluster.js'
import { startCluster } from './cluster.js'
import type { Contender, Libraries } from './contender.js'
import { startLibraries } from './contender.js'

/** One ensemble, and the scenarios that it goes through in order. Server 3 leads at first. */
export interface Lane {
  readonly settings: { readonly tickTime: number; readonly syncLimit: number; readonly minSessionTimeout?: number }
  readonly checkouts?: readonly string[]
  readonly kinds?: readonly Kind[]
  /** The session timeouts that holders ask for. Each library has one lock per timeout. */
  readonly timeoutsMs: readonly number[]
  readonly scenarios: readonly (keyof typeof SCENARIOS)[]
}

/** A lock that had two holders. */
export interface Overlap {
  readonly path: string
  /** The events of the first holder. The second one has acquired the lock at 0 ms. */
  readonly history: string
}

type Heal = () => void

interface Scenario {
  /** The role of the holder's server. The holder knows no other server. */
  readonly role: 'leader' | 'follower'
  readonly inject: (cluster: Cluster, server: ServerProcess, lane: Lane) => Heal | Promise<Heal>
  /** The duration of a fault that need not end the holder's session. Other faults last until the waiter acquires. */
  readonly durationMs?: (lane: Lane) => number
}

const isolate: Scenario['inject'] = ({ partition }, server) => partition(server, 'both')
const freeze: Scenario['inject'] = (_, server) => server.pause().then(() => () => server.signal('SIGCONT'))
const kill: Scenario['inject'] = (_, server) => server.kill().then(() => () => server.start())

/** The worst case: the server responds for almost its whole lease, and then closes no connection. */
const isolateAndFreeze: Scenario['inject'] = async (cluster, server, lane) => {
  const reconnect = await isolate(cluster, server, lane)
  await delay((lane.settings.syncLimit - 1) * lane.settings.tickTime)
  const resume = await freeze(cluster, server, lane)
  return () => {
    resume()
    reconnect()
  }
}

const SCENARIOS = {
  'isolated-leader': { role: 'leader', inject: isolate },
  'frozen-leader': { role: 'leader', inject: freeze },
  'killed-leader': { role: 'leader', inject: kill },
  'isolated-follower': { role: 'follower', inject: isolate },
  'isolated-frozen-follower': { role: 'follower', inject: isolateAndFreeze },
  'killed-follower': { role: 'follower', inject: kill },
  'no-sending': { role: 'follower', inject: ({ partition }, server) => partition(server, 'sending') },
  'no-receiving': { role: 'follower', inject: ({ partition }, server) => partition(server, 'receiving') },
  'stalled-disks': {
    role: 'leader',
    inject: ({ ensemble, stallDisks }) => stallDisks(ensemble.servers),
    durationMs: ({ timeoutsMs }) => Math.min(...timeoutsMs) + 1000,
  },
} as const satisfies Readonly<Record<string, Scenario>>

/** A waiter's session must outlast every election, because its library would otherwise give up. */
const WAITER_TIMEOUT_MS = 40_000

/** Returns the three servers, the leader first. */
export const serversByRole = async ({ ensemble }: Cluster) => {
  await ensemble.waitUntilServing()
  const leader = await ensemble.leader()
  const [follower = leader, other = leader] = ensemble.servers.filter((server) => server !== leader)
  return { leader, follower, other }
}

/** Lists the nodes of a lock. The new session's creation is a write, so the list includes all earlier commits. */
export const nodesOf = async ({ ensemble }: Cluster, path: string): Promise<readonly string[]> => {
  const client = await connect(ensemble.connectString)
  return client.children(path).finally(() => client.disconnect())
}

export const hasAcquired = (contender: Contender): boolean => contender.events().some(({ kind }) => kind === 'ACQUIRED')

const isConnected = (contender: Contender): boolean =>
  contender.events().findLast(({ kind }) => /CONNECTED|SUSPENDED|LOST/.test(kind))?.kind === 'CONNECTED'

/**
 * The holder releases and queues behind the waiter, which then passes the lock back. Returns the holder's events if both
 * have held the lock at once.
 */
const handOver = async (cluster: Cluster, holder: Contender, waiter: Contender): Promise<readonly Overlap[]> => {
  await untilTrue(`the holder of ${holder.path} is connected`, () => isConnected(holder))
  holder.send('release')
  const { atNs } = await waiter.waitFor('ACQUIRED')
  await holder.waitFor('RELEASED')
  // A holder assumes that it has the lock whenever it is connected, until it releases or its session is lost.
  const events = holder.events()
  const held = events.slice(events.findIndex(({ kind }) => kind === 'ACQUIRED'))
  const end = held.findIndex(({ kind }) => kind === 'LOST' || kind === 'RELEASING')
  const hasOverlap = held
    .slice(0, end)
    .some(({ kind }, index) => kind !== 'SUSPENDED' && (held[index + 1]?.atNs ?? atNs) >= atNs)
  const history = held.map((event) => `${event.kind} at ${(event.atNs - atNs) / 1_000_000n} ms`).join(', ')

  holder.send('acquire')
  await untilTrue(`${holder.path} has a queue`, async () => (await nodesOf(cluster, holder.path)).length > 1)
  waiter.send('release')
  const [released, acquired] = [await waiter.waitFor('RELEASING'), await holder.waitFor('ACQUIRED', 2)]
  expect.soft(acquired.atNs, `${holder.path} passes back after the release`).toBeGreaterThan(released.atNs)
  expect.soft(await nodesOf(cluster, holder.path), `nodes of ${holder.path}`).toHaveLength(1)
  for (const contender of [holder, waiter]) contender.send('close')
  return hasOverlap ? [{ path: holder.path, history }] : []
}

const runScenario = async (
  cluster: Cluster,
  libraries: Libraries,
  lane: Lane,
  name: keyof typeof SCENARIOS,
): Promise<readonly Overlap[]> => {
  const { durationMs, inject, role }: Scenario = SCENARIOS[name]
  const server = (await serversByRole(cluster))[role]
  const others = cluster.ensemble.servers.filter((each) => each !== server).map(({ address }) => address)
  const pairs = await Promise.all(
    libraries.flatMap(([library, open]) =>
      lane.timeoutsMs.map(async (timeoutMs) => {
        const path = `/${library}-${name}-${timeoutMs}`
        const [holder, waiter] = await Promise.all([
          open(path, [server.address], timeoutMs),
          open(path, others, WAITER_TIMEOUT_MS),
        ])
        holder.send('acquire')
        await holder.waitFor('ACQUIRED')
        return { holder, waiter }
      }),
    ),
  )
  const heal = await inject(cluster, server, lane)
  for (const { waiter } of pairs) waiter.send('acquire')
  if (durationMs === undefined) for (const { waiter } of pairs) await waiter.waitFor('ACQUIRED')
  else await delay(durationMs(lane))
  heal()
  await cluster.ensemble.waitUntilServing()
  return (await Promise.all(pairs.map(({ holder, waiter }) => handOver(cluster, holder, waiter)))).flat()
}

/** Runs the lanes concurrently, because every scenario waits for a session timeout. Rejects if a lock deadlocks. */
export const findOverlaps = async (lanes: readonly Lane[]): Promise<readonly Overlap[]> => {
  const libraries = startLibraries()
  const started = []
  for (const lane of lanes) started.push({ lane, cluster: await startCluster(lane) })
  const overlaps: Overlap[] = []
  await Promise.all(
    started.map(async ({ cluster, lane }) => {
      for (const name of lane.scenarios) overlaps.push(...(await runScenario(cluster, libraries, lane, name)))
    }),
  )
  return overlaps
}
