/**
 * Tests whole servers whose host names resolve slowly, or to other addresses than before.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { ADMIN } from '../../../simulation/host/ensemble/installation.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { exitCode, limits } from '../../../src/configuration/limits.js'
import { UNTRUSTED } from '../../../src/core/zxid.js'
import { nodesOf, simulate } from './scenario.js'

describe.each([1, 5000, 10_000])('with lookups of %i ms', (delayMs) => {
  it('a new ensemble starts without a timeout of a connection', () =>
    simulate({}, async (zab) => {
      zab.ensemble.network.dns.delayMs = delayMs
      await zab.serve(1, 2, 3)
      for (const id of [1, 2, 3]) expect(zab.find(id, 'election-link.unreachable', 'timeout')).toEqual([])
    }))

  it.each([1, 3])('server %i is reachable at a new address', (moved) =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      zab.ensemble.network.dns.delayMs = delayMs
      zab.kill(moved)
      zab.server(moved).machine.node.ip = '10.0.1.1'
      await zab.serve(1, 2, 3)
      zab.kill(2)
      await zab.loop.sleep(1000)
      await zab.serve(1, 3)
      await zab.write(moved, ['after'])
      expect(await zab.read(1, 3)).toEqual(nodesOf(['after']))
    }),
  )
})

it('forms an ensemble although no peer connects from the address of its name (EDGE-1)', () => {
  const behindProxy: HostPatch = (host) => ({
    ...host,
    listen: (address, accepted, failed) =>
      host.listen(
        address,
        (socket) => accepted(Object.defineProperty(socket, 'remoteAddress', { value: '10.9.9.9' })),
        failed,
      ),
  })
  return simulate({ patch: behindProxy }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(1, ['proxied'])
    expect(await zab.read(2, 3)).toEqual(nodesOf(['proxied']))
  })
})

it.each([
  [1, [2, 3]],
  [3, [1, 2]],
  [1, [3]],
  [3, [1]],
])('server %i rejoins the servers %j from a new address soon after they can resolve it', (moved, peers) => {
  const stale = new Map<string, string>()
  const withStaleDns: HostPatch = (host) => ({
    ...host,
    lookup: async (name) => (await host.lookup(name)).map((ip) => stale.get(ip) ?? ip),
  })
  return simulate({ patch: withStaleDns, settings: 'quorumListenOnAllIPs=true' }, async (zab) => {
    await zab.serve(1, 2, 3)
    for (const id of [1, 2, 3]) if (!peers.includes(id)) zab.kill(id)
    const { node } = zab.server(moved).machine
    stale.set('10.0.1.1', node.ip)
    node.ip = '10.0.1.1'
    zab.start(moved)
    await zab.loop.sleep(30_000)
    stale.clear()
    const resolvedAtMs = zab.loop.nowMs
    await zab.serve(moved, ...peers)
    expect(zab.loop.nowMs - resolvedAtMs).toBeLessThan(10_000)
  })
})

it('a replaced host exits without voting, and names the key for hosts behind NAT', () => {
  const moved = new Map<string, readonly string[]>()
  const patch: HostPatch = (host) => ({ ...host, lookup: async (name) => moved.get(name) ?? host.lookup(name) })
  return simulate({ patch }, async (zab) => {
    await zab.serve(1, 2, 3)
    zab.kill(2, 3)
    moved.set('zab3.example', ['10.0.1.1'])
    zab.start(3)
    await zab.logs(3, 'port.busy', 'quorumListenOnAllIPs')
    await zab.loop.sleep(limits.addressWaitMs)
    expect(await zab.modesOf(1)).toEqual([undefined])
    await zab.logs(3, 'port.refused', 'quorumListenOnAllIPs')
    expect(await zab.exitCodeOf(3)).toBe(exitCode.cannotListen)
  })
})

describe('a server whose own name resolves to 127.0.1.1', () => {
  /** Maps the names that match to 127.0.1.1, which no other machine can reach. */
  const mapToLoopback =
    (names: RegExp): HostPatch =>
    (host) => ({
      ...host,
      lookup: async (name) => (names.test(name) ? ['127.0.1.1'] : host.lookup(name)),
      listen: async ({ ip, port }, ...handlers) =>
        ip === '127.0.1.1' ? { ip, port, close: () => undefined } : host.listen({ ip, port }, ...handlers),
    })

  it.each([{}, { isFailing: true }, { delayMs: 10_000 }])(
    'forms an ensemble after a start with the DNS %j',
    (fault) => {
      const ownNames = [/^zab1/, /^zab2/, /^zab3/]
      const patch: HostPatch = (...args) => mapToLoopback(ownNames.shift() ?? expect.fail())(...args)
      return simulate({ patch }, async (zab) => {
        const { dns } = zab.ensemble.network
        const healthy = { ...dns }
        Object.assign(dns, fault)
        for (const id of [1, 2, 3]) {
          zab.start(id)
          await zab.logs(id, 'port.widened', '127.0.1.1')
        }
        Object.assign(dns, healthy)
        await zab.serve(1, 2, 3)
      })
    },
  )

  it('names that address in its log and in its status if it may not listen elsewhere', () =>
    simulate({ patch: mapToLoopback(/^zab1/), settings: 'quorumListenOnAllIPs=false' }, async (zab) => {
      zab.start(1)
      await zab.logs(1, 'port.loopback', '127.0.1.1', 'quorumListenOnAllIPs')
      await zab.logs(1, 'quorum.awaited', '127.0.1.1')
      expect(await zab.send(1, 'srvr')).toContain('127.0.1.1')
    }))

  it.each([
    ['zab2.example', true],
    ['zab1.example', false],
  ])(
    'without a decision, keeps serving after a member on %s is added, and warns of a refusal: %s',
    (host, isRemote) => {
      const settings = 'plaintextBeyondLoopback= reconfigEnabled=true standaloneEnabled=false'
      return simulate({ voters: 2, patch: mapToLoopback(/^zab1/), settings }, async (zab) => {
        zab.configure(1, [1])
        await zab.serve(1)
        const client = zab.connect(1)
        void client.request({ op: 'auth', scheme: 'digest', auth: Buffer.from(ADMIN) })
        const change = { joining: `server.2=${host}:2999:3999:observer;2182`, leaving: null, newMembers: null }
        expect((await client.request({ op: 'reconfig', ...change, fromConfig: UNTRUSTED }))?.error).toBe(0)
        client.close()
        await zab.loop.sleep(2000)
        await zab.write(1, ['after'])
        expect(zab.find(1, 'port.loopback', 'plaintextBeyondLoopback=yes')).toHaveLength(isRemote ? 1 : 0)
        await zab.stop(1)
        if (isRemote) {
          const before = zab.dataOf(1)
          zab.start(1)
          expect([await zab.exitCodeOf(1), zab.dataOf(1)]).toEqual([exitCode.misconfigured, before])
        } else expect(await zab.read(1)).toEqual(nodesOf(['after']))
      })
    },
  )

  it.each([
    ['it listens on all addresses', /^zab1/, 'quorumListenOnAllIPs=true'],
    ['all members are on its machine', /^zab/, ''],
  ])('does not warn if %s', (_, names, settings) =>
    simulate({ patch: mapToLoopback(names), settings }, async (zab) => {
      zab.start(1)
      await zab.logs(1, 'quorum.awaited')
      expect(zab.find(1, 'port.loopback')).toEqual([])
    }),
  )
})
