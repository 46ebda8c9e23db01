/** SASL between two ends on loopback: a proof leads in, and nothing that looks less like one does. */
import type { Socket } from 'node:net'
import { secret } from '../../../../src/service/secret.js'
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterEach, describe, expect, it } from 'vitest'
import { FOR_SERVERS, secretOf } from '../../../../src/service/sasl/digest-md5.js'
import { listen } from '../../../../src/shell/network/listener.js'
import { makeSaslTransport, type SaslTransport } from '../../../../src/shell/network/sasl/sasl-transport.js'
import type { QuorumSasl } from '../../../../src/shell/network/sasl/settings.js'
import { plaintext } from '../../../../src/shell/network/transport.js'
import { limits } from '../../../../src/shell/runtime/limits.js'
import { encodeQuorumAuth, NO_TOKEN } from '../../../../src/wire/quorum-auth.js'
import { closed, Mailbox, NEVER_MS, open, recordingLog, type RecordingLog } from '../support.js'
import { eventLine, lineWith } from '../../../support/messages.js'

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

const USERS = new Map([['bob', secretOf('bob', 'secret', FOR_SERVERS.realm)]])
const GREETING = 'hi'

interface End {
  readonly transport: SaslTransport
  readonly log: RecordingLog
}

const endWith = (choices: Partial<QuorumSasl> = {}, timeoutMs = NEVER_MS): End => {
  const log = recordingLog()
  const sasl = {
    users: USERS,
    credentials: { user: 'bob', password: secret('secret') },
    isRequired: true,
    ...choices,
  }
  const greetingLength = ({ length }: Uint8Array) => (length < GREETING.length ? undefined : GREETING.length)
  const transport = makeSaslTransport(plaintext, {
    sasl,
    timeoutMs,
    log,
    greetingLength,
  })
  ends.push(transport.stop)
  return { transport, log }
}

interface Door {
  readonly port: number
  /** What the port hears. */
  readonly heard: Mailbox<string>
}

const doorOf = async ({ accept }: SaslTransport): Promise<Door> => {
  const heard = new Mailbox<string>()
  const hear = (socket: Socket): void => void socket.on('data', (chunk) => heard.put(chunk.toString()))
  const listener = await listen({ host: '127.0.0.1', port: 0 }, (socket) => accept(socket, hear), recordingLog())
  if (isLeft(listener)) throw new Error(listener.left.reason)
  ends.push(listener.right.close)
  return { port: listener.right.port, heard }
}

const packet = (token = NO_TOKEN): Uint8Array => encodeQuorumAuth({ status: 'InProgress', token })
/** It says that it has succeeded. */
const SUCCESS = encodeQuorumAuth({ status: 'Success', token: NO_TOKEN })

describe('a port that demands a proof', () => {
  it('hears who gives one, from the greeting on', async () => {
    const { transport } = endWith()
    const { heard, port } = await doorOf(transport)
    const socket = transport.dial({ host: '127.0.0.1', port }, () => socket.write('more'))
    ends.push(() => socket.destroy())
    socket.write(GREETING)
    expect(await heard.next()).toBe('hi')
    expect(await heard.next()).toBe('more')
  })

  it.each([
    ['another password', { user: 'bob', password: secret('wrong') }],
    ['another name', { user: 'eve', password: secret('secret') }],
    ['an empty name', { user: '', password: secret('secret') }],
  ])('hears nothing of who has %s, which is told', async (_, credentials) => {
    const { log, transport } = endWith()
    const { heard, port } = await doorOf(transport)
    const failed = new Mailbox<string>()
    const socket = endWith({ credentials }).transport.dial({ host: '127.0.0.1', port }, () => failed.put('let in'))
    socket.write(GREETING)
    socket.on('error', ({ message }) => failed.put(message))
    expect(await failed.next()).toMatch(lineWith('SASL', credentials.user))
    expect(await log.lines.next()).toMatch(eventLine('sasl.refused'))
    expect(heard.waiting).toEqual([])
  })

  it.each([
    ['nothing', [], []],
    ['something else', ['\0\0\0\u000b and more'], []],
    ['empty tokens', [packet(), packet()], ['realm']],
    ['its own success', [SUCCESS, SUCCESS], ['realm']],
    ['a token without a name', [packet(), packet(Buffer.from('realm="zk-quorum-sasl-md5"'))], []],
    ['a long token', [packet(new Uint8Array(5000))], ['TooLong']],
  ])('hears nothing of who says %s after its greeting', async (_, said, values) => {
    const { log, transport } = endWith()
    const { heard, port } = await doorOf(transport)
    const socket = await open(port)
    socket.write(GREETING)
    for (const each of said) socket.write(each)
    socket.end()
    await closed(socket)
    expect(await log.lines.next()).toMatch(eventLine('sasl.refused', ...values))
    expect(heard.waiting).toEqual([])
  })

  it('closes who is silent, and the oldest of too many', async () => {
    const { log, transport } = endWith({}, 200)
    const { port } = await doorOf(transport)
    await closed(await open(port))
    expect(await log.lines.next()).toMatch(eventLine('sasl.refused'))
    const patient = await doorOf(endWith().transport)
    const first = await open(patient.port)
    const others = await Promise.all(Array.from({ length: limits.pendingPerAddress }, () => open(patient.port)))
    await closed(first)
    for (const each of others) each.destroy()
  })
})

describe('a port that takes proofs', () => {
  it.each(['hi', 'hi, whoever you are'])('hears %j, without one', async (said) => {
    const { heard, port } = await doorOf(endWith({ isRequired: false }).transport)
    const socket = await open(port)
    socket.end(said)
    expect(await heard.next()).toBe(said)
  })

  it.each([
    ['gives a wrong one', packet()],
    ['begins one and leaves', NO_TOKEN],
    ['begins one and goes on without', Buffer.from('hi, whoever you are')],
  ])('hears nothing of who %s', async (_, end) => {
    const { log, transport } = endWith({ isRequired: false })
    const { heard, port } = await doorOf(transport)
    const socket = await open(port)
    socket.end(Buffer.concat([Buffer.from(GREETING), packet(), end]))
    await closed(socket)
    expect(await log.lines.next()).toMatch(eventLine('sasl.refused'))
    expect(heard.waiting).toEqual([])
  })
})

describe('who gives a proof', () => {
  it.each([
    ['succeeds without being asked for it', SUCCESS],
    ['speaks of something else', Buffer.from('something else')],
  ])('leaves a server that %s', async (_, answer) => {
    const failed = new Mailbox<string>()
    const listener = await listen({ host: '127.0.0.1', port: 0 }, (socket) => socket.write(answer), recordingLog())
    if (isLeft(listener)) throw new Error(listener.left.reason)
    ends.push(listener.right.close)
    const { port } = listener.right
    endWith()
      .transport.dial({ host: '127.0.0.1', port }, () => failed.put('let in'))
      .on('error', ({ message }) => failed.put(message))
    expect(await failed.next()).toContain('SASL')
  })
})
