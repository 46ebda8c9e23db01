/** Tests what `zab member add` finds at a new host, on scripted names and sockets. */
import { Socket } from 'node:net'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { NOT_SERVING } from '../../../src/admin/commands.js'
import { inspectHost } from '../../../src/operator/members/inspect-host.js'
import { REPORT_TIMEOUT_MS } from '../../../src/operator/survey/access.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

const MEMBERS = ['one', 'two', 'lost', '192.0.2.4'].map(
  (host, index) => ({ id: index + 1, role: 'participant', host, quorumPort: 2888, electionPort: 3888 }) as const,
)

const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  one: ['192.0.2.1'],
  two: ['192.0.2.2', '2001:db8::2'],
  uno: ['192.0.2.1'],
  six: ['2001:DB8:0:0::2'],
  four: ['::ffff:192.0.2.4'],
  new: ['192.0.2.9'],
}

const lookup = (name: string): Promise<readonly string[]> =>
  name === 'hanging'
    ? new Promise(() => undefined)
    : Promise.resolve(ADDRESSES[name]).then((ips) => ips ?? Promise.reject(new Error('ENOTFOUND')))

const inspect = async (host: string, respond: (socket: Socket) => unknown = () => undefined) => {
  const socket = new Socket()
  const inspecting = inspectHost({ dial: () => socket, lookup }, { host, port: 2281 }, MEMBERS)
  respond(socket)
  await vi.advanceTimersByTimeAsync(REPORT_TIMEOUT_MS)
  const inspection = await inspecting
  return { ...inspection, neighbours: inspection.neighbours.map(({ id }) => id) }
}

it.each([
  ['uno', [1], true],
  ['six', [2], true],
  ['four', [4], true],
  ['new', [], true],
  ['LOST.', [3], false],
  ['mistyped', [], false],
  ['hanging', [], false],
])('finds the members on the host %s within its time limit', async (host, neighbours, isResolved) => {
  expect(await inspect(host)).toEqual({ neighbours, isResolved, isOccupied: false })
})

const fails = (message: string) => (socket: Socket) => socket.emit('error', new Error(message))
const sends = (text: string) => (socket: Socket) => [socket.emit('data', Buffer.from(text)), socket.emit('end')]

it.each<[string, (socket: Socket) => unknown, boolean]>([
  ['a server that serves', sends('Mode: follower\n'), true],
  ['a server without a leader', sends(NOT_SERVING), true],
  ['the certificate of another name', fails("the server's certificate is not valid for new"), true],
  ['an expired certificate', fails('certificate has expired'), true],
  ['a closed port', fails('connect ECONNREFUSED'), false],
  ['a proxy without a server', sends(''), false],
])('decides whether %s occupies the address', async (_, respond, isOccupied) => {
  expect(await inspect('new', respond)).toMatchObject({ isOccupied })
})
