/** Tests narrow links, firewalls and the kernel's timeouts, alone and with whole servers. */
import { once } from 'node:events'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { EventLoop } from '../../../simulation/host/event-loop.js'
import { PORTS } from '../../../simulation/host/installation.js'
import { SimulatedNetwork } from '../../../simulation/host/network.js'
import type { HostPatch } from '../../../simulation/host/server.js'
import { TcpSocket } from '../../../simulation/host/tcp-socket.js'
import { runHostSchedule } from '../../../simulation/host/run.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule.js'
import type { Socket } from '../../../src/shell/host/socket.js'
import { codeOf } from '../../../src/shell/runtime/problem.js'
import { inFullRun } from '../../support/campaign.js'

/** Two machines. The far one listens, and `accepted` holds its sockets. */
const twoMachines = () => {
  const loop = new EventLoop(1)
  const network = new SimulatedNetwork(loop, 0.1)
  const [near, far] = [network.addNode('near'), network.addNode('far')]
  const view = network.viewOf(near, loop.main)
  const accepted: Socket[] = []
  const dial = () => view.dial({ host: far.ip, port: 1 })
  const run = (test: () => Promise<void>) =>
    loop.run(async () => {
      const listener = network.viewOf(far, loop.main)
      await listener.listen({ ip: far.ip, port: 1 }, (socket) => accepted.push(socket), loop.main.onUncaught)
      await test()
    })
  const secondsUntil = (event: Promise<unknown>) => event.then(() => Math.round(loop.nowMs / 1000))
  return { accepted, dial, far, link: near.linkTo(far), loop, network, run, secondsUntil, view }
}

describe('the simulated network', () => {
  it('shares the bandwidth of a link among its connections', () => {
    const { accepted, dial, link, loop, run, secondsUntil } = twoMachines()
    link.narrowBytesPerSecond = 10_000
    return run(async () => {
      for (const bytes of [10_000, 50_000]) dial().end(Buffer.alloc(bytes))
      await loop.waitFor(() => accepted.length === 2, 1000)
      const seconds = await Promise.all(accepted.map((socket) => secondsUntil(buffer(socket))))
      expect(seconds.toSorted((one, other) => one - other)).toEqual([2, 6])
    })
  })

  it('forgets only an idle connection, whose writer fails after 15 minutes', () => {
    const { accepted, dial, link, loop, run, secondsUntil } = twoMachines()
    link.idleLimitMs = 10_000
    return run(async () => {
      const socket = dial()
      for (const idleMs of [9000, 9000, 11_000]) await loop.sleep(idleMs).then(() => socket.write('a'))
      const failure = once(socket, 'error')
      expect([await secondsUntil(failure), codeOf((await failure)[0])]).toEqual([29 + 925, 'ETIMEDOUT'])
      expect(accepted.map(({ bytesRead, destroyed }) => [bytesRead, destroyed])).toEqual([[2, false]])
    })
  })

  it('gives up a handshake after two minutes', () => {
    const { dial, far, run, secondsUntil } = twoMachines()
    far.isOn = false
    return run(async () => expect(await secondsUntil(once(dial(), 'error'))).toBe(127))
  })

  it('runs two lookups of a process at once', () => {
    const { network, run, secondsUntil, view } = twoMachines()
    network.dns.delayMs = 1000
    return run(async () =>
      expect(await Promise.all([1, 2, 3].map(() => secondsUntil(view.lookup('far'))))).toEqual([1, 1, 2]),
    )
  })
})

const runOf = (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}, patch?: HostPatch) =>
  runHostSchedule({ level: 'host', seed: 1, voters: 3, observers: 0, settings: [], commands, ...setup }, patch)

const wait = (ms: number): HostCommand => ({ kind: 'advance', ms })
const burst: HostCommand = { kind: 'write', count: 100, bytes: 20_000, isBackground: true }

describe('whole servers on a real network', { tags: 'gate' }, () => {
  const clauseOnBusyLink = async (server: number, patch?: HostPatch) => {
    const commands: readonly HostCommand[] = [wait(4000), { kind: 'narrowLinks', server }, burst, wait(20_000)]
    return (await runOf(commands, { observers: 1, hasLocks: true }, patch)).violation?.clause
  }

  it.each([...inFullRun(3), 4])('keep their leases and locks while the links of server %i are busy', async (server) => {
    expect(await clauseOnBusyLink(server)).toBeUndefined()
  })

  it('lose a lease on a busy link without pacing', async () => {
    const unpaced: HostPatch = (host) => ({ ...host, limits: { ...host.limits, unpacedBytes: 2 ** 30 } })
    expect(await clauseOnBusyLink(4, unpaced)).toBe('SESS-7')
  })

  it('time out without an alarm after the leader loses power, although no packet is lost', async () => {
    const powerCut: HostCommand = { kind: 'stop', how: 'powerCut', group: [3] }
    const { violation } = await runOf([wait(10_000), powerCut, { kind: 'start', group: [3] }, wait(3000)])
    expect(violation).toBeUndefined()
  })

  it('violate SESS-7 if they notice a killed leader only through a timeout', async () => {
    const leaking: HostPatch = (host) => ({
      ...host,
      listen: (address, accepted, failed) => {
        const leak = (socket: Socket): void => {
          // A kill closes only the sockets that the machine lists.
          if (socket instanceof TcpSocket && address.port === PORTS.quorum) socket.node.sockets.delete(socket)
          accepted(socket)
        }
        return host.listen(address, leak, failed)
      },
    })
    const { violation } = await runOf(
      [wait(10_000), { kind: 'stop', how: 'kill', group: [3] }, wait(3000)],
      {},
      leaking,
    )
    expect(violation?.clause).toBe('SESS-7')
  })

  it('a failover succeeds after a firewall has forgotten the election links', async () => {
    const firewall: HostCommand = { kind: 'firewall', idleMs: 10_000 }
    const { violation } = await runOf([
      firewall,
      wait(11_000),
      { kind: 'stop', group: [3], how: 'kill' },
      { kind: 'check' },
    ])
    expect(violation).toBeUndefined()
  })
})
