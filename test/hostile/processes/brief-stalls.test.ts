/** With the generated timeouts, a stall that is longer than syncLimit causes no election (BCAST-8). */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { queryStatus } from '../../../src/launcher/node/readiness.js'
import { GENERATED_TIMING } from '../../../src/configuration/generated.js'
import { limitsFor } from '../../../src/configuration/limits.js'
import * as Zxids from '../../../src/core/zxid.js'
import { decodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { get, withHttp } from '../../support/http.js'
import type { ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import { hangDisk, ONE_DISK_THREAD } from './support/hang-disk.js'

/** Twice syncLimit. A leader detects a silent follower within 1.5 times syncLimit. */
const STALL_MS = 2 * GENERATED_TIMING.syncLimit * GENERATED_TIMING.tickTime
const SMALL_HEAP_MIB = 80
const LARGE_HEAP_MIB = 1024

/** Starts three servers, and connects a client to the leader. A small heap gives a server a small backlog. */
const start = async (leaderHeapMiB = SMALL_HEAP_MIB) => {
  const ensemble = await makeEnsemble({
    // The generated leaderSyncLimit would outlast the stall by itself.
    settings: { ...GENERATED_TIMING, leaderSyncLimit: 0 },
    wrapper: [
      ...ONE_DISK_THREAD,
      'sh',
      '-c',
      `case "$*" in */server.3/*) heap=${leaderHeapMiB};; *) heap=${SMALL_HEAP_MIB};; esac
      exec env NODE_OPTIONS=--max-old-space-size=$heap "$@"`,
      'sh',
    ],
  })
  const http = await withHttp(ensemble.servers)
  await ensemble.startLedByThird()
  const leader = ensemble.server(3)
  const client = await connect(leader.address, { sessionTimeoutMs: GENERATED_TIMING.maxSessionTimeout })
  const { length } = ensemble.servers.flatMap((server) => elections(server))
  /** Waits until the metric of each server exceeds `value`. */
  const untilAbove = async (servers: readonly ServerProcess[], name: string, value: number): Promise<void> => {
    for (const server of servers)
      await untilTrue(`${name} of server ${server.id} exceeds ${value}`, async () => {
        const lines = (await get(http.get(server)?.metrics ?? 0, '/metrics')).text.split('\n')
        return Number(lines.find((line) => line.startsWith(`${name} `))?.slice(name.length)) > value
      })
  }
  const expectNoElection = async (): Promise<void> => {
    // The stall may have ended the lease of the leader, and with it the client's connection (SESS-7).
    await untilTrue('a write succeeds', () => client.setData('/', '').then(Boolean, () => false))
    await ensemble.waitForSync()
    expect(ensemble.servers.flatMap((server) => elections(server))).toHaveLength(length)
  }
  return { client, expectNoElection, followers: ensemble.servers.slice(0, 2), leader, untilAbove }
}

const elections = (server: ServerProcess): readonly string[] => server.log().match(/\[election\.begins\]/g) ?? []

const recordedBy = ({ dataDirectory }: ServerProcess): bigint =>
  Zxids.toBigInt(decodeSuperblock(readFileSync(`${dataDirectory}/version-2/superblock`))?.committed ?? Zxids.ZERO)

it.each([
  ['all servers', false, SMALL_HEAP_MIB],
  ['both followers with a full backlog', true, SMALL_HEAP_MIB],
  ['both followers with a full backlog and a smaller heap', true, LARGE_HEAP_MIB],
])('keeps the leader during a disk stall of %s', async (_, fillsBacklog, leaderHeapMiB) => {
  const { client, expectNoElection, followers, leader, untilAbove } = await start(leaderHeapMiB)
  const stalled = fillsBacklog ? followers : [...followers, leader]
  // Recording an earlier commit would start the stall before the next write, which would then never return.
  const { zxid } = (await queryStatus(leader)) ?? expect.fail()
  await untilTrue('all commits are recorded', () => stalled.every((server) => recordedBy(server) === zxid))
  const releases = await Promise.all(stalled.map(hangDisk))
  await client.create('/node')
  await untilAbove(stalled, 'zab_disk_operation_age_seconds', 0.2)
  const { backlogBytes } = limitsFor(SMALL_HEAP_MIB * 2 ** 20)
  const value = 'x'.repeat(1_000_000)
  const count = fillsBacklog ? Math.ceil((2 * backlogBytes) / value.length) : 1
  const writes = Promise.allSettled(Array.from({ length: count }, () => client.setData('/node', value)))
  const stall = delay(STALL_MS)
  if (fillsBacklog) await untilAbove(stalled, 'zab_queue_bytes{queue="disk"}', backlogBytes)
  await stall
  for (const release of releases) release()
  const last = (await writes).at(-1)
  // A leader with a larger heap may send more than a follower can hold. The follower then stops reading, so it keeps its
  // leader (LIVE-3) but renews no lease (SESS-7).
  const hasLostLease = leaderHeapMiB > SMALL_HEAP_MIB && leader.log().includes('lease_expired')
  if (!hasLostLease) expect(last).toMatchObject({ value: { version: count } })
  await expectNoElection()
})

it('keeps the leader if all servers are paused, and the followers resume first', async () => {
  const { expectNoElection, followers, leader } = await start()
  const servers = [...followers, leader]
  // Let the ensemble become idle, so that the next liveness check of each follower is its last.
  await delay(100)
  for (const server of servers) server.signal('SIGSTOP')
  await delay(STALL_MS)
  for (const server of servers) {
    server.signal('SIGCONT')
    await delay(25)
  }
  await expectNoElection()
})
