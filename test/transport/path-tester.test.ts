// Tests the verdicts, the pace and the warnings of the failover path tests (LIVE-1), on a simulated clock.
import { beforeEach, expect, it, vi } from 'vitest'
import { limits } from '../../src/configuration/limits.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import { plaintextOver } from '../../src/host/transport.js'
import { initial, type Server } from '../../src/server/server.js'
import { PathTester } from '../../src/transport/path-tester.js'
import { encodePathTest, type PathResponse, pathResponse } from '../../src/wire/election.js'
import { configOf } from '../server/ensemble.js'
import { hostLimits } from '../support/limits.js'
import { messageWith, type Value } from '../support/messages.js'
import { endTurns, FakeSocket, useFakeClock } from './fake-socket.js'
import { recordingLog } from './support.js'

beforeEach(useFakeClock)

/** How a port of the member treats a new connection. `ready` completes the TLS handshake. */
type Port = (socket: FakeSocket, ready: () => void) => unknown

const drops: Port = () => undefined
const refuses: Port = (socket) => socket.disconnect('connect ECONNREFUSED')
const failsTls: Port = (socket) => {
  socket.emit('connect')
  return socket.disconnect('bad certificate')
}
const accepts: Port = (socket, ready) => {
  socket.emit('connect')
  ready()
}
const closes: Port = (socket, ready) => {
  accepts(socket, ready)
  return socket.disconnect()
}
const sends =
  (...chunks: readonly Uint8Array[]): Port =>
  (socket, ready) => {
    accepts(socket, ready)
    for (const chunk of chunks) socket.push(chunk)
  }

/** The response arrives in two reads. */
const responds = (admission: PathResponse['admission'], id = 2): Port => {
  const bytes = pathResponse.encode({ id, admission })
  return sends(bytes.subarray(0, -1), bytes.subarray(-1))
}

const PORTS = { electionPort: 3888, quorumPort: 2888 }

const voter: Server = { ...initial(configOf({ participants: 2 }, 1)), service: { kind: 'Leader', epoch: 1 } }
const besideApache: Server = { ...voter, knownPeers: { ...voter.knownPeers, otherImplementations: [2] } }

const HEALTHY = { server: voter, hosts: ['two'], election: responds('Admitted'), quorum: accepts }

/** Starts the tester of server 1, whose only peer is server 2. A test may change `world` at any time. */
const setup = (changes: Partial<typeof HEALTHY> = {}) => {
  const world = { ...HEALTHY, ...changes }
  const sockets: FakeSocket[] = []
  /** The seconds at which the tests have started. */
  const starts: number[] = []
  const [log, ensureLink] = [recordingLog(), vi.fn()]
  const tester = new PathTester({
    self: 1,
    server: () => world.server,
    limits: { ...hostLimits, timeoutMs: limits.timeoutMs },
    turn: makeLoopTurn(hostLimits),
    addresses: (port) => () => world.hosts.map((host) => ({ host, port: PORTS[port] })),
    lookup: (host) => (host === 'unknown' ? Promise.reject(new Error('ENOTFOUND')) : Promise.resolve(['10.0.0.2'])),
    transport: plaintextOver(({ host, port }, ready = () => undefined, lookup) => {
      const socket = new FakeSocket(host, port)
      sockets.push(socket)
      if (port === PORTS.electionPort) starts.push(performance.now() / 1000)
      lookup?.(host).then(
        () => (port === PORTS.electionPort ? world.election : world.quorum)(socket, ready),
        () => socket.disconnect('ENOTFOUND'),
      )
      return socket
    }),
    links: { ensureLink },
    log,
  })
  /** Polls once per second, and returns the state of the path afterwards. */
  const run = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      tester.poll()
      await endTurns()
      await vi.advanceTimersByTimeAsync(1000)
    }
    return tester.view()[0]?.state
  }
  return { ensureLink, log, run, sockets, starts, tester, world }
}

it('tests both ports of a member with new connections, ends them, and restores the election link', async () => {
  const { ensureLink, run, sockets, tester } = setup()
  expect(tester.view()).toEqual([{ server: 2, state: 'Untested', detail: '' }])
  expect(await run(1)).toBe('Works')
  expect(sockets.map(({ output, remotePort, writableEnded }) => [remotePort, output, writableEnded])).toEqual([
    [PORTS.electionPort, Buffer.from(encodePathTest(1)), true],
    [PORTS.quorumPort, Buffer.alloc(0), true],
  ])
  expect(ensureLink.mock.calls).toEqual([[2]])
})

it.for<readonly [string, string, Partial<typeof HEALTHY>, ...Value[]]>([
  ['has an unknown name', 'Unresolved', { hosts: ['unknown'] }, 'unknown:3888', 'ENOTFOUND'],
  ['is behind a firewall', 'Unreachable', { election: drops }, 'two:3888', 'handshake_timeout', limits.timeoutMs],
  ['has no route', 'Unreachable', { election: (socket) => socket.disconnect('EHOSTUNREACH') }, 'EHOSTUNREACH'],
  ['is down', 'Unreachable', { election: refuses }, 'two:3888', 'ECONNREFUSED'],
  ['hangs', 'Unreachable', { election: accepts }, 'handshake_timeout', limits.timeoutMs],
  ['speaks another protocol', 'Unreachable', { election: sends(Buffer.from('HTTP/1.1 400')) }, 'protocol_error'],
  ['was replaced by another server', 'Unreachable', { election: responds('Admitted', 7) }, 7],
  ['has no quorum port', 'Unreachable', { quorum: refuses }, 'two:2888', 'ECONNREFUSED'],
  ['closes its quorum port during TLS', 'Refused', { quorum: failsTls }, 'two:2888', 'bad certificate'],
  ['fails the TLS handshake', 'Refused', { election: failsTls }, 'bad certificate'],
  ['closes the connection', 'Refused', { election: closes }, 'closed_by_peer'],
  ['rejects the certificate', 'Refused', { election: responds('Refused') }, 'two:3888'],
  ['does not list this server', 'NotMember', { election: responds('NotMember') }, 'two:3888'],
])('reports a member that %s as %s', async ([, state, changes, ...values]) => {
  const { ensureLink, log, run, tester } = setup(changes)
  await run(limits.timeoutMs / 1000)
  expect(tester.view()).toEqual([{ server: 2, state, detail: messageWith(...values) }])
  expect([ensureLink.mock.calls, log.events]).toEqual([[], []])
})

it('expects neither a response nor a quorum port from Apache ZooKeeper', async () => {
  expect(await setup({ server: besideApache, election: closes, quorum: refuses }).run(1)).toBe('Works')
})

it('leaves the quorum port of an Apache ZooKeeper leader alone', async () => {
  const server: Server = { ...besideApache, service: { kind: 'Follower', leader: 2, epoch: 1 } }
  const { run, sockets } = setup({ server, election: closes })
  expect([await run(1), sockets.length]).toEqual(['Works', 1])
})

it.each([
  ['a healthy member', {}, 21, [0, 10, 20]],
  ['a member that is down', { election: refuses }, 5, [0, 1, 2, 3, 4]],
  ['a member that hangs', { election: accepts }, 13, [0, 6, 12]],
  ['a member that logs each refusal', { election: responds('Refused') }, 13, [0, 1, 2, 12]],
  ['a member without an address', { hosts: [] }, 2, []],
  ['Apache ZooKeeper while it is down', { server: besideApache, election: refuses }, 5, [0, 1, 2, 3, 4]],
  ['Apache ZooKeeper, which logs each test', { server: besideApache, election: closes }, 61, [0, 60]],
])('paces the tests of %s', async (_, changes, seconds, expected) => {
  const { run, starts } = setup(changes)
  await run(seconds)
  expect(starts).toEqual(expected)
})

it('tries the next address of a member after a failure, and keeps one that works', async () => {
  const { run, sockets } = setup({ hosts: ['unknown', 'two'] })
  expect(await run(12)).toBe('Works')
  expect(sockets.map(({ remoteAddress }) => remoteAddress)).toEqual(['unknown', 'two', 'two', 'two', 'two'])
})

it('warns once per minute about a path that stays broken for 5 s, and logs its recovery once', async () => {
  const { log, run, world } = setup()
  const eventsAfter = async (seconds: number, election: Port) => {
    world.election = election
    await run(seconds)
    return log.events.splice(0)
  }
  expect(await eventsAfter(5, refuses)).toEqual([])
  expect(await eventsAfter(10, HEALTHY.election)).toEqual([])
  expect(await eventsAfter(5, refuses)).toEqual([])
  expect(await eventsAfter(1, refuses)).toEqual(['failover-path.broken'])
  expect(await eventsAfter(59, refuses)).toEqual([])
  expect(await eventsAfter(1, refuses)).toEqual(['failover-path.broken'])
  expect(await eventsAfter(11, HEALTHY.election)).toEqual(['failover-path.restored'])
})

it('tests only while the server serves, and repeats a test that an election has interrupted', async () => {
  const { run, starts, world } = setup({ election: accepts })
  await run(1)
  Object.assign(world, HEALTHY, { server: { ...voter, service: { kind: 'NotServing' } } })
  expect([await run(9), starts]).toEqual(['Untested', [0]])
  world.server = voter
  expect([await run(1), starts]).toEqual(['Works', [0, 10]])
})

it.each(['election', 'quorum'])('abandons a test of the %s port when it stops', async (port) => {
  const { run, sockets, starts, tester } = setup({ [port]: drops })
  await run(1)
  tester.stop()
  expect(sockets.filter(({ destroyed }) => !destroyed)).toEqual([])
  expect([await run(3), starts]).toEqual(['Untested', [0]])
})
