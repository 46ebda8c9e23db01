/** A server whose disk hangs warns, is not ready, bounds its memory, and ends if the stall continues (RECV-14). */
import { expect, it } from 'vitest'
import { limitsFor } from '../../../src/configuration/limits.js'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { get, withHttp } from '../../support/http.js'
import { untilTrue } from '../../support/wait.js'
import { hangDisk, ONE_DISK_THREAD } from './support/hang-disk.js'

const HEAP_MIB = 80
const { backlogBytes } = limitsFor(HEAP_MIB * 2 ** 20)

/** Starts three servers, hangs the disk of one, and connects a client to a healthy follower. */
const start = async (role: 'leader' | 'follower') => {
  const ensemble = await makeEnsemble({
    // Only the disk limits may end a connection or a session.
    settings: { syncLimit: 200, maxSessionTimeout: 100_000 },
    wrapper: [...ONE_DISK_THREAD, `NODE_OPTIONS=--max-old-space-size=${HEAP_MIB}`],
  })
  const http = await withHttp(ensemble.servers)
  await ensemble.start()
  const leader = await ensemble.leader()
  const [healthy = leader, follower = leader] = ensemble.servers.filter((server) => server !== leader)
  const victim = role === 'leader' ? leader : follower
  const { admin = 0, metrics = 0 } = http.get(victim) ?? {}
  const release = await hangDisk(victim)
  const client = await connect(healthy.address, { sessionTimeoutMs: 100_000 })
  await client.create('/node')
  const metric = async (name: string): Promise<number> => {
    const lines = (await get(metrics, '/metrics')).text.split('\n')
    return Number(lines.find((line) => line.startsWith(`${name} `))?.slice(name.length))
  }
  const readiness = async (): Promise<number> => (await get(admin, '/readyz')).status
  return { client, ensemble, healthy, leader, metric, readiness, release, victim }
}

it('replaces a leader whose disk hangs, and ends its process', { timeout: 120_000 }, async () => {
  const { client, ensemble, healthy, metric, readiness, victim } = await start('leader')
  await victim.waitForLog('[disk.stalled]')
  expect(await readiness()).toBe(503)
  expect(await metric('zab_disk_operation_age_seconds')).toBeGreaterThan(4)
  await client.setData('/node', 'during the stall')
  expect(await victim.waitForExit()).toBe('SIGKILL')
  expect(victim.log()).toMatch(/ETIMEDOUT.*\[storage\.failed\]/)
  await ensemble.leader()
  expect(await (await connect(healthy.address)).text('/node')).toBe('during the stall')
})

it.each(['leader', 'follower'] as const)('bounds the backlog of a stalled %s, which then recovers', async (role) => {
  const { client, ensemble, leader, metric, readiness, release } = await start(role)
  const backlog = (): Promise<number> => metric('zab_queue_bytes{queue="disk"}')
  const value = 'x'.repeat(200_000)
  const count = Math.ceil((3 * backlogBytes) / value.length)
  const ageSeconds = (): Promise<number> => metric('zab_disk_operation_age_seconds')
  await untilTrue('the disk hangs', async () => (await ageSeconds()) > 0.5)
  const writes = Promise.all(Array.from({ length: count }, () => client.setData('/node', value)))
  await untilTrue('the backlog is full', async () => (await backlog()) >= backlogBytes)
  const fullAtSeconds = await ageSeconds()
  await untilTrue('the stall continues', async () => (await ageSeconds()) > fullAtSeconds + 1)
  expect(await backlog()).toBeLessThan(1.2 * backlogBytes)
  release()
  expect((await writes).at(-1)?.version).toBe(count)
  await ensemble.waitForSync()
  await untilTrue('the server is ready', async () => (await readiness()) === 200)
  expect(leader.log().match(/\[election\.leads\]/g)).toHaveLength(1)
})
