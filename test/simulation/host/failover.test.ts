/** Tests failovers over connections that have died unnoticed, and the tests of the paths that a failover needs. */
import { describe, expect, it } from 'vitest'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { REPORT_WORD } from '../../../src/admin/report.js'
import { limits } from '../../../src/configuration/limits.js'
import { alarmsIn, type Scenario, simulate } from './scenario.js'

const nodeOf = (zab: Scenario, id: number) => zab.server(id).machine.node

it('replaces a frozen leader in 2 s after a firewall has forgotten the election links', () =>
  simulate({ observers: 1 }, async (zab) => {
    await zab.serve(1, 2, 3, 4)
    for (const id of [1, 2, 3, 4]) for (const link of zab.ensemble.linksOf(id)) link.idleLimitMs = 2000
    await zab.loop.sleep(3000)
    zab.pause(3, 60_000)
    await zab.loop.sleep(2000)
    expect(await zab.modesOf(1, 2)).toEqual(['follower', 'leader'])
    await zab.loop.sleep(500)
    expect(await zab.modesOf(4)).toEqual(['observer'])
  }))

it('elects a leader over the old links if new election connections fail', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    for (const id of [1, 2]) nodeOf(zab, id).listeners.delete(PORTS.election)
    await zab.loop.sleep(3000)
    zab.pause(1, 1000)
    zab.kill(3)
    await zab.logs(2, 'election.leads')
  }))

it('keeps an old link if the larger id cannot dial back', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    nodeOf(zab, 1).listeners.delete(PORTS.election)
    await zab.loop.sleep(3000)
    zab.pause(2, 1000)
    zab.kill(3)
    await zab.loop.sleep(2000)
    expect(await zab.modesOf(1, 2)).toEqual(['follower', 'leader'])
  }))

it.each([20, 80, 600])('serves within 10 s after a cut of %i s between all servers', (seconds) =>
  simulate({}, async (zab) => {
    const { network } = zab.ensemble
    await zab.serve(1, 2, 3)
    network.slowdown = () => Infinity
    await zab.loop.sleep(1000 * seconds)
    network.slowdown = () => 1
    await zab.loop.sleep(10_000)
    expect((await zab.modesOf(1, 2, 3)).toSorted()).toEqual(['follower', 'follower', 'leader'])
  }),
)

const electionSocketsOf = (zab: Scenario, id: number) =>
  [...nodeOf(zab, id).sockets].filter(({ port }) => port === PORTS.election)

it('replaces no link because of a response in an earlier election', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.stop(2)
    await zab.serve(2)
    await zab.loop.sleep(3000)
    const link = nodeOf(zab, 1).linkTo(nodeOf(zab, 2))
    const { accepted } = link
    zab.pause(2, 50)
    zab.kill(3)
    await zab.loop.sleep(150)
    expect(link.accepted).toBe(accepted)
  }))

it('reopens lost election links without an election', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.loop.sleep(3000)
    for (const socket of electionSocketsOf(zab, 1)) socket.destroy()
    await zab.loop.sleep(limits.pathTestMs)
    expect(electionSocketsOf(zab, 1)).toHaveLength(2)
  }))

it.each([
  [3, [1]],
  [5, [1, 2]],
])('a leader of %i voters that has silently lost all followers admits the returning %j', (voters, returning) =>
  simulate({ voters, settings: 'leaderSyncLimit=40' }, async (zab) => {
    const ids = zab.ensemble.servers.map(({ id }) => id)
    await zab.serve(...ids)
    for (const id of ids.slice(0, -1)) zab.server(id).stop('powerCut')
    await zab.loop.sleep(2000)
    zab.start(...returning)
    await zab.loop.sleep(1500)
    expect(await zab.modesOf(...returning)).toEqual(returning.map(() => 'follower'))
    await zab.write(1, ['after'])
  }),
)

describe('the tests of failover paths', () => {
  it('log nothing in a healthy ensemble', () =>
    simulate({ observers: 1 }, async (zab) => {
      await zab.serve(1, 2, 3, 4)
      const { length } = zab.log
      await zab.loop.sleep(3 * limits.pathTestMs)
      expect(zab.log.slice(length)).toEqual([])
    }))

  it.each(['election', 'quorum'] as const)("report a follower's blocked %s port once, and its repair", (name) =>
    simulate({ observers: 1 }, async (zab) => {
      const { network } = zab.ensemble
      await zab.serve(1, 2, 3, 4)
      const { length } = zab.log
      const isBlocked = (node: unknown): boolean => node !== nodeOf(zab, 3)
      network.slowdown = (from, to, port) =>
        isBlocked(from) && to === nodeOf(zab, 2) && port === PORTS[name] ? Infinity : 1
      await zab.loop.sleep(4 * limits.pathTestMs)
      for (const id of [1, 4]) expect(zab.find(id, 'failover-path.broken', 2, 'Unreachable', name)).toHaveLength(1)
      network.slowdown = () => 1
      await zab.logs(1, 'failover-path.restored', 2)
      expect(alarmsIn(zab.log.slice(length)).filter(({ id }) => id === 3)).toEqual([])
    }),
  )

  it.each([
    ['report a member that keeps its link, but has never responded to them', 0],
    ['report a member that no longer responds to them', 1],
  ])('%s', (_, responses) =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(2)
      const { listeners } = nodeOf(zab, 1)
      const listener = listeners.get(PORTS.election) ?? expect.fail()
      // The first connection is the link.
      let left = 1 + responses
      listeners.set(PORTS.election, {
        ...listener,
        accepted: (socket) => (left-- > 0 ? listener.accepted(socket) : socket.once('data', () => socket.destroy())),
      })
      await zab.serve(2)
      await zab.loop.sleep(3 * limits.pathTestMs)
      expect(zab.find(2, 'failover-path.broken', 1, 'Refused')).toHaveLength(1)
    }),
  )

  it.each([
    [2500, 0],
    [8000, 0],
    [2500, 1],
  ])('accept a member soon after it has loaded for %i ms, with %i restarts', (loadingMs, restarts) => {
    const patch: HostPatch = (host) => ({
      ...host,
      lock: (paths) => new Promise((resolve) => setTimeout(resolve, loadingMs)).then(() => host.lock(paths)),
    })
    return simulate({ patch }, async (zab) => {
      zab.initialize(1, 3)
      await zab.serve(1, 3)
      await zab.serve(2)
      if (restarts > 0) await zab.stop(2).then(() => zab.serve(2))
      await zab.loop.sleep(2 * limits.intervalMs)
      expect(JSON.parse(await zab.send(1, REPORT_WORD))).toHaveProperty('paths', [{ to: 2 }, { to: 3 }])
    })
  })

  it('report a name that no longer exists', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      nodeOf(zab, 2).name = 'removed'
      await zab.logs(1, 'failover-path.broken', 2, 'Unresolved')
    }))

  it('report a name that now leads to another member', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      const [two, three] = [nodeOf(zab, 2), nodeOf(zab, 3)]
      ;[two.name, three.name] = [three.name, two.name]
      await zab.logs(1, 'failover-path.broken', 2, 'Unreachable', 3)
    }))

  it('report a member that does not list this server', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(1)
      zab.configure(1, [1, 3])
      zab.start(1)
      await zab.logs(2, 'failover-path.broken', 1, 'NotMember')
    }))
})
