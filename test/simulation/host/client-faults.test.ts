/**
 * Tests `zab/client` against whole servers, with every pair of a fault of DNS and a fault of its links.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import type { Node } from '../../../simulation/host/system/network.js'
import { systemError } from '../../../simulation/host/system/tcp-socket.js'
import { ApplicationSession } from '../../../src/client/api/application-session.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import { limits } from '../../../src/configuration/limits.js'
import { nodeTransport } from '../../../src/client/node/node-transport.js'
import { namesOf, type Scenario, simulate } from './scenario.js'

const TIMEOUT_MS = 6000
/** This name has the addresses of all servers. */
const SHARED_NAME = 'all.example'

/** Starts an ensemble, and a client that holds a lock on server 1. The client's name server is its own. */
const open = async (zab: Scenario, hosts: readonly string[], delayMs = 1) => {
  await zab.serve(1, 2, 3)
  const { network, servers } = zab.ensemble
  const node = network.addNode('application')
  const dns = { delayMs, error: '', inFlight: 0 }
  const lookup = async (name: string) => {
    expect((dns.inFlight += 1)).toBeLessThanOrEqual(hosts.length)
    await zab.loop.sleep(dns.delayMs)
    dns.inFlight -= 1
    if (dns.error !== '') throw systemError(dns.error, name)
    return servers.flatMap(({ machine }) => ([SHARED_NAME, machine.node.name].includes(name) ? machine.node.ip : []))
  }
  const addresses = hosts.map((host) => ({ host, port: PORTS.client }))
  const states: string[] = []
  const options = { sessionTimeoutMs: TIMEOUT_MS, onStateChange: (state: string) => states.push(state) }
  const transport = nodeTransport(addresses, options, { ...network.viewOf(node, zab.loop.main), lookup })
  const session = new ApplicationSession(transport, '', options)
  await session.establish()
  const client = new SessionClient(session)
  await client.create('/lock', new Uint8Array(10_000), { ephemeral: true })
  const cut = (isLost: (from: Node, to: Node) => boolean): void => {
    network.slowdown = (from, to) => (isLost(from, to) ? Infinity : 1)
  }
  return { zab, client, states, dns, node, cut, at: (id: number) => zab.server(id).machine.node }
}

type Fixture = Awaited<ReturnType<typeof open>>

const DNS_FAULTS = [{ delayMs: 30_000 }, { error: 'EAI_AGAIN' }, { error: 'ENOTFOUND' }]

const LINK_FAULTS: Readonly<Record<string, (fixture: Fixture) => unknown>> = {
  'a crash': ({ zab }) => zab.kill(1),
  'lost responses': ({ cut, node, at }) => cut((from, to) => from === at(1) && to === node),
  'lost requests to two servers': ({ cut, node, at }) => cut((from, to) => from === node && to !== at(3)),
  'a forgetful firewall and a stalled handshake': ({ zab, node, at }) => {
    node.linkTo(at(1)).idleLimitMs = 1000
    zab.pause(2, 10 * TIMEOUT_MS)
  },
}

describe.each([
  ['a name per server', (zab: Scenario) => zab.ensemble.hosts()],
  ['one name for all servers', () => [SHARED_NAME]],
])('a client with %s', (_, hostsOf) => {
  const run = (script: (fixture: Fixture) => Promise<unknown>, delayMs?: number) =>
    simulate({}, async (zab) => {
      const fixture = await open(zab, hostsOf(zab), delayMs)
      await script(fixture)
      expect(await fixture.client.ephemerals()).toEqual(['/lock'])
    })

  describe.each(DNS_FAULTS)('and the DNS fault %j', (fault) => {
    it.each(Object.entries(LINK_FAULTS))('keeps its session after %s', (_name, inject) =>
      run(async (fixture) => {
        await fixture.zab.loop.sleep(limits.intervalMs + limits.slowLookupMs)
        Object.assign(fixture.dns, fault)
        inject(fixture)
        await fixture.zab.loop.sleep(TIMEOUT_MS)
        expect(fixture.states).toEqual(['connected', 'connecting', 'connected'])
      }),
    )
  })

  it('starts although each lookup outlasts an attempt', () => run(({ client }) => client.sync('/'), 10_000))

  it('finds a server at a new address', () =>
    run(async ({ zab, cut, node, at }) => {
      zab.kill(2)
      at(2).ip = '10.0.1.2'
      await zab.serve(2)
      cut((from, to) => from === node && to !== at(2))
      await zab.loop.sleep(TIMEOUT_MS)
    }))
})

const withClient = (script: (fixture: Fixture) => Promise<void>) =>
  simulate({}, async (zab) => script(await open(zab, zab.ensemble.hosts())))

it('reports lost requests before its lock is free, although watch events arrive', () =>
  withClient(async ({ zab, client, cut, node }) => {
    await client.addWatch('/', () => undefined)
    cut((from) => from === node)
    for (const name of namesOf('n', 5)) await Promise.all([zab.write(2, [name]), zab.loop.sleep(TIMEOUT_MS / 7)])
    expect(client.state).toBe('connecting')
    expect(await zab.read(2)).toHaveProperty('lock')
  }))

it.each(['get', 'set'])('stays connected while a narrow link carries a long pipeline of %s', (kind) =>
  withClient(async ({ client, states, node, at }) => {
    for (const link of [node.linkTo(at(1)), at(1).linkTo(node)]) link.narrowBytesPerSecond = 50_000
    const request = () => (kind === 'get' ? client.get('/lock') : client.set('/lock', new Uint8Array(10_000)))
    await Promise.all(Array.from({ length: 50 }, request))
    expect([states, await client.ephemerals()]).toEqual([['connected'], ['/lock']])
  }),
)

it('keeps its session if one response is too large for a narrow link', () =>
  withClient(async ({ client, node, at }) => {
    at(1).linkTo(node).narrowBytesPerSecond = 1000
    await expect(client.get('/lock')).rejects.toMatchObject({ code: 'CONNECTIONLOSS' })
    expect(await client.ephemerals()).toEqual(['/lock'])
  }))

it('closes without a response, and leaves no socket or lookup', () =>
  withClient(async ({ zab, client, cut, dns, node }) => {
    cut((from) => from === node)
    await client.close()
    zab.kill(1, 2, 3)
    dns.delayMs = 100_000
    await zab.loop.sleep(dns.delayMs)
    expect([client.state, node.sockets.size, dns.inFlight]).toEqual(['closed', 0, 0])
  }))
