/** Tests narrow links, firewalls and the kernel's timeouts. */
import { once } from 'node:events'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { EventLoop } from '../../../simulation/host/system/event-loop.js'
import { SimulatedNetwork } from '../../../simulation/host/system/network.js'
import type { Socket } from '../../../src/host/socket.js'
import { codeOf } from '../../../src/host/runtime/problem.js'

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
