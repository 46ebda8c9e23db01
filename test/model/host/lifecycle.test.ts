/**
 * Tests whole servers through starts, leader changes and brief stalls.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { create } from '../../../model/host/clients.js'
import { PORTS } from '../../../model/host/installation.js'
import type { HostPatch } from '../../../model/host/server.js'
import { GENERATED_TIMING } from '../../../src/configuration/generated.js'
import { memoryLimitsOf } from '../../../src/shell/runtime/memory.js'
import { alarmsIn, type Scenario, simulate } from './scenario.js'

const [EPHEMERAL, EPHEMERAL_SEQUENTIAL] = [1, 3]

describe('the server log', () => {
  it('does not contain any warnings after a normal start, leader change and shutdown', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(3)
      await zab.logs(2, 'election.leads')
      await zab.serve(1, 2, 3)
      await zab.stop(1, 2, 3)
      expect(alarmsIn(zab.log)).toEqual([])
    }))

  it('lists the missing servers when there is no quorum, and later warns', () =>
    simulate({}, async (zab) => {
      zab.initialize(2)
      zab.start(2)
      await zab.logs(2, 'quorum.awaited', 1, 2, 3)
      await zab.logs(2, 'quorum.missing')
      expect(alarmsIn(zab.log).map(({ event }) => event)).toContain('quorum.missing')
    }))
})

it('keeps a session and its ephemeral node after the leader crashes', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    const client = zab.connect(3, 1, 2)
    await client.request(create('/ephemeral', undefined, EPHEMERAL))
    const { sessionId } = client
    zab.kill(3)
    await zab.logs(2, 'election.leads')
    expect(await client.request(create('/after'))).toMatchObject({ error: 0, zxid: { epoch: 2 } })
    const reply = await client.request({ op: 'getData', path: '/ephemeral', watch: false })
    expect([client.sessionId, reply?.body]).toMatchObject([sessionId, { stat: { ephemeralOwner: sessionId } }])
  }))

it('serves reads and watches on an observer, forwards its writes, and needs no observer for a quorum', () =>
  simulate({ observers: 1 }, async (zab) => {
    await zab.serve(1, 2, 3, 4)
    const client = zab.connect(4)
    await client.request({ op: 'exists', path: '/other', watch: true })
    await zab.write(1, ['other'])
    const reply = await client.request(create('/own-', undefined, EPHEMERAL_SEQUENTIAL))
    expect(reply?.body).toMatchObject({ path: '/own-0000000001' })
    expect(zab.watchEvents).toMatchObject([{ type: 'NodeCreated', path: '/other' }])
    expect(await zab.read(1, 4)).toEqual({ other: 'x', 'own-0000000001': '' })
    zab.kill(4)
    await zab.write(1, ['without'])
    expect(await zab.read(1, 2, 3, 4)).toMatchObject({ without: 'x' })
    expect(await zab.modesOf(4)).toEqual(['observer'])
  }))

describe('with the generated timeouts, a stall that exceeds syncLimit causes no election (BCAST-8)', () => {
  /** Twice syncLimit. A leader detects a silent follower within 1.5 times syncLimit. */
  const STALL_MS = 2 * GENERATED_TIMING.syncLimit * GENERATED_TIMING.tickTime
  const SMALL_MEMORY_BYTES = 8 * 2 ** 20

  /** Runs a script on three servers, which server 3 leads. The followers have little memory, and a small backlog. */
  const expectNoElection = (script: (zab: Scenario, stalled: Set<number>) => Promise<void>) => {
    const stalled = new Set<number>()
    let id = 0
    const patch: HostPatch = (host) => {
      const own = (id += 1)
      const open: typeof host.files.open = async (path, mode) => {
        while (stalled.has(own)) await new Promise((resolve) => setTimeout(resolve, 10))
        return host.files.open(path, mode)
      }
      const machine = own === 3 ? host.machine : { ...host.machine, usableBytes: SMALL_MEMORY_BYTES }
      return { ...host, machine, files: { ...host.files, open } }
    }
    // The generated leaderSyncLimit would outlast the stall by itself.
    return simulate({ settings: 'leaderSyncLimit=0', patch }, async (zab) => {
      await zab.serve(1, 2, 3)
      expect(await zab.modesOf(3)).toEqual(['leader'])
      await script(zab, stalled)
      await zab.write(3, ['after'])
      await zab.read(1, 2, 3)
      expect([1, 2, 3].flatMap((each) => zab.find(each, 'election.begins'))).toEqual([])
    })
  }

  it.each([
    ['all servers', [1, 2, 3], 1],
    ['both followers with a full backlog', [1, 2], Math.ceil(memoryLimitsOf(SMALL_MEMORY_BYTES).backlogBytes / 25_000)],
  ])('if the disks of %s stall', (_, ids, count) =>
    expectNoElection(async (zab, stalled) => {
      const client = zab.connect(3)
      await client.request(create('/node'))
      // The disk queue blocks when the server next writes committedZxid.
      for (const id of ids) stalled.add(id)
      await zab.loop.sleep(1200)
      const write = { op: 'setData', path: '/node', data: new Uint8Array(50_000), version: -1 } as const
      const replies = Promise.all(Array.from({ length: count }, () => client.request(write)))
      expect(await Promise.race([replies, zab.loop.sleep(STALL_MS)])).toBeUndefined()
      const links = [1, 2]
        .flatMap((id) => [...zab.server(id).machine.node.sockets])
        .filter(({ port }) => port === PORTS.quorum)
      expect(links.map((link) => link.isPaused())).toEqual([count > 1, count > 1])
      stalled.clear()
      expect((await replies).at(-1)?.body).toMatchObject({ stat: { version: count } })
    }),
  )

  it('if all servers are paused, and the followers resume first', () =>
    expectNoElection(async (zab) => {
      // Let the ensemble become idle, so that the next liveness check of each follower is its last.
      await zab.loop.sleep(100)
      for (const id of [1, 2, 3]) zab.pause(id, STALL_MS + 25 * id)
      await zab.loop.sleep(2 * STALL_MS)
    }))
})
