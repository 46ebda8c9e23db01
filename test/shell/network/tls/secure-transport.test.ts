// TLS between two ends on loopback: who is let in, who is turned away and why, and plaintext beside it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, TLSSocket } from 'node:tls'
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { listen } from '../../../../src/shell/network/listener.js'
import type { Transport } from '../../../../src/shell/network/transport.js'
import { readCredentials } from '../../../../src/shell/network/tls/credentials.js'
import { provenSubject } from '../../../../src/shell/network/tls/names.js'
import { makeSecureTransport, type SecureTransport } from '../../../../src/shell/network/tls/secure-transport.js'
import type { TlsSettings } from '../../../../src/shell/network/tls/settings.js'
import { limits } from '../../../../src/shell/runtime/limits.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { closed, Mailbox, NEVER_MS, open, recordingLog, type RecordingLog } from '../support.js'
import { settingsFor } from './support.js'
import { eventLine, lineWith } from '../../../support/messages.js'

const directory = mkdtempSync(join(tmpdir(), 'zab-tls-'))
let authority: Authority
let stranger: Authority
let own: string

beforeAll(() => {
  authority = new Authority(directory)
  stranger = new Authority(directory, 'stranger')
  own = authority.issue({ subject: '/O=example/CN=own' })
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

interface End {
  readonly transport: SecureTransport
  readonly log: RecordingLog
}

const settingsWith = (choices: Partial<TlsSettings>): TlsSettings =>
  settingsFor({ keyStore: storeAt(own), trustStore: storeAt(authority.file), handshakeTimeoutMs: NEVER_MS, ...choices })

const credentialsOf = async (settings: TlsSettings) => {
  const credentials = await readCredentials(settings)
  if (isLeft(credentials)) throw new Error(credentials.left.reason)
  return credentials.right
}

const endWith = async (choices: Partial<TlsSettings> = {}): Promise<End> => {
  const settings = settingsWith(choices)
  const log = recordingLog()
  const transport = makeSecureTransport({ settings, credentials: await credentialsOf(settings), log, makesRoom: true })
  ends.push(transport.stop)
  return { transport, log }
}

interface Door {
  readonly port: number
  readonly accepted: Mailbox<Socket>
  /** A connection that the port has counted is over. */
  readonly ended: Mailbox<void>
}

/** A port that says `hello` to everybody who is let in. */
const doorOf = async (accept: Transport['accept']): Promise<Door> => {
  const [accepted, ended] = [new Mailbox<Socket>(), new Mailbox<void>()]
  const greet = (socket: Socket): void => {
    socket.on('error', () => undefined)
    socket.end('hello')
    accepted.put(socket)
  }
  const count = (socket: Socket): void => {
    socket.once('close', () => ended.put())
    accept(socket, greet)
  }
  const listener = await listen({ host: '127.0.0.1', port: 0 }, count, recordingLog())
  if (isLeft(listener)) throw new Error(listener.left.reason)
  ends.push(listener.right.close)
  return { port: listener.right.port, accepted, ended }
}

const heardFrom = ({ dial }: Pick<Transport, 'dial'>, port: number, host = '127.0.0.1'): Promise<string> => {
  const socket = dial({ host, port })
  ends.push(() => socket.destroy())
  return closed(socket)
}

describe('TLS', () => {
  it.each(['TLSv1.2', 'TLSv1.3'] as const)('carries bytes with %s, and tells who is there', async (protocol) => {
    const [server, client] = [await endWith(), await endWith({ protocols: [protocol] })]
    const { accepted, ended, port } = await doorOf(server.transport.accept)
    // Asked at once: a socket that is closed knows nothing any more.
    const there = accepted
      .next()
      .then((socket) => [socket instanceof TLSSocket && socket.getProtocol(), provenSubject(socket)])
    expect(await heardFrom(client.transport, port)).toBe('hello')
    expect(await there).toEqual([protocol, 'CN=own,O=example'])
    await ended.next()
  })

  it.each([
    ['has no certificate', (): string | undefined => undefined, eventLine('tls.refused')],
    [
      'has one of another authority',
      (): string | undefined => stranger.issue(),
      eventLine('tls.refused', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'),
    ],
    [
      'has one that has expired',
      (): string | undefined => authority.issue({ days: -1 }),
      eventLine('tls.refused', 'CERT_HAS_EXPIRED'),
    ],
  ] as const)('turns away who %s', async (_, store, reason) => {
    const [server, client] = [await endWith(), await endWith()]
    const { accepted, port } = await doorOf(server.transport.accept)
    const file = store()
    client.transport.renew({
      ca: readFileSync(authority.file),
      ...(file !== undefined && { key: readFileSync(file), cert: readFileSync(file) }),
    })
    expect(await heardFrom(client.transport, port)).toBe('')
    expect(await server.log.lines.next()).toMatch(reason)
    expect(accepted.waiting).toEqual([])
  })

  it('speaks with nobody whose certificate has been revoked, whoever has connected', async () => {
    const stolen = authority.issue()
    const trusted = join(directory, 'trusted-and-revoked.pem')
    writeFileSync(trusted, `${readFileSync(authority.file, 'utf8')}${authority.revoke(stolen)}`)
    const careful = await endWith({ trustStore: storeAt(trusted), usesRevocationLists: true })
    const thief = await endWith({ keyStore: storeAt(stolen) })
    const { port } = await doorOf(careful.transport.accept)
    expect(await heardFrom((await endWith()).transport, port)).toBe('hello')
    expect(await heardFrom(thief.transport, port)).toBe('')
    expect(await careful.log.lines.next()).toMatch(eventLine('tls.refused', 'CERT_REVOKED'))
    const trap = await doorOf(thief.transport.accept)
    const socket = careful.transport.dial({ host: '127.0.0.1', port: trap.port })
    expect(await new Promise((resolve) => socket.once('error', resolve))).toMatchObject({ code: 'CERT_REVOKED' })
  })

  it('that wants a certificate lets in who has none, and turns away who has a wrong one', async () => {
    const server = await endWith({ clientAuth: 'want' })
    const { port } = await doorOf(server.transport.accept)
    expect(await heardFrom((await endWith({ keyStore: undefined })).transport, port)).toBe('hello')
    expect(await heardFrom((await endWith({ keyStore: storeAt(stranger.issue()) })).transport, port)).toBe('')
  })

  it('goes to nobody whose certificate does not name the host, whatever its common name says', async () => {
    const server = await endWith({
      keyStore: storeAt(authority.issue({ subject: '/CN=localhost', names: 'DNS:zoo1' })),
    })
    const { port } = await doorOf(server.transport.accept)
    const careful = await endWith()
    for (const host of ['localhost', '127.0.0.1']) {
      const socket = careful.transport.dial({ host, port })
      const problem = new Promise((resolve) => socket.once('error', (error) => resolve(error.message)))
      expect(await problem).toMatch(lineWith(host, 'subjectAltName'))
    }
    expect(await heardFrom((await endWith({ verifiesHost: false })).transport, port, 'localhost')).toBe('hello')
  })

  it('can ask that the certificate of who comes names its address', async () => {
    const server = await endWith({ verifiesClientHost: true })
    const { port } = await doorOf(server.transport.accept)
    expect(await heardFrom((await endWith()).transport, port)).toBe('hello')
    const elsewhere = await endWith({ keyStore: storeAt(authority.issue({ names: 'DNS:localhost,IP:127.0.0.2' })) })
    expect(await heardFrom(elsewhere.transport, port)).toBe('')
    expect(await server.log.lines.next()).toMatch(eventLine('tls.refused', 'subjectAltName'))
  })

  it('closes plaintext, where it is not taken too', async () => {
    const { log, transport } = await endWith()
    const strict = await doorOf(transport.accept)
    const socket = await open(strict.port)
    socket.write('ruok')
    expect(await closed(socket)).toBe('')
    expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'TLS'))
    const both = await doorOf(transport.acceptEither)
    const plain = await open(both.port)
    plain.write('ruok')
    expect(await closed(plain)).toBe('hello')
    const heard = new Promise(
      (resolve) => void both.accepted.next().then((s) => s.once('data', (d) => resolve(String(d)))),
    )
    const again = await open(both.port)
    again.write('ruok')
    expect(await heard).toBe('ruok')
    expect(await heardFrom(transport, both.port)).toBe('hello')
  })

  it('waits for nobody who says nothing, and only so long for the rest of a handshake', async () => {
    const { log, transport } = await endWith({ handshakeTimeoutMs: 50 })
    const { port } = await doorOf(transport.accept)
    const silent = await open(port)
    expect(await closed(silent)).toBe('')
    expect(await log.lines.next()).toMatch(eventLine('tls.refused'))
    const slow = await open(port)
    slow.write(Buffer.from([0x16, 3, 1]))
    expect(await closed(slow)).toBe('')
  })

  it('makes room for one more handshake among those of servers', async () => {
    const { log, transport } = await endWith()
    const { port } = await doorOf(transport.accept)
    const silent = await Promise.all(Array.from({ length: limits.pendingPerAddress + 1 }, () => open(port)))
    const [first] = silent
    if (first !== undefined) await closed(first)
    expect(await log.lines.next()).toMatch(eventLine('tls.refused'))
    expect(await heardFrom(transport, port)).toBe('hello')
    for (const socket of silent) socket.destroy()
  })

  it('takes new certificates for connections from then on', async () => {
    const [server, client] = [await endWith(), await endWith()]
    const { port } = await doorOf(server.transport.accept)
    server.transport.renew(await credentialsOf(settingsWith({ trustStore: storeAt(stranger.file) })))
    expect(await heardFrom(client.transport, port)).toBe('')
    const welcome = settingsWith({ keyStore: storeAt(stranger.issue()) })
    client.transport.renew(await credentialsOf(welcome))
    expect(await heardFrom(client.transport, port)).toBe('hello')
  })

  it.each(['TLSv1.2', 'TLSv1.3'] as const)('takes no session up again with %s', async (maxVersion) => {
    const { transport } = await endWith()
    const { port } = await doorOf(transport.accept)
    const [store, ca] = [readFileSync(own), readFileSync(authority.file)]
    const resumed: boolean[] = []
    let session: Buffer | undefined
    for (const _ of ['first', 'again']) {
      const socket = connect({ host: '127.0.0.1', port, cert: store, key: store, ca, maxVersion, session })
      socket.once('secureConnect', () => resumed.push(socket.isSessionReused()))
      socket.on('session', (offered) => (session = offered))
      expect(await closed(socket)).toBe('hello')
    }
    expect([resumed, session !== undefined]).toEqual([[false, false], true])
  })

  it('survives a peer that speaks no proper TLS', async () => {
    const { log, transport } = await endWith()
    const { port } = await doorOf(transport.accept)
    const socket = await open(port)
    socket.write(Buffer.from('\x16\x03\x01rubbish, and more of it', 'latin1'))
    await closed(socket)
    expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'SSL routines'))
    expect(await heardFrom(transport, port)).toBe('hello')
  })
})
