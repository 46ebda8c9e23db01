// Tests TLS handshakes, certificate checks and plaintext detection over loopback.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, TLSSocket } from 'node:tls'
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { dialByTls } from '../../../../src/client/node/tls.js'
import { listen } from '../../../../src/transport/listener.js'
import type { Socket } from '../../../../src/host/socket.js'
import type { Transport } from '../../../../src/host/transport.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { readCredentials } from '../../../../src/transport/node/tls/credentials.js'
import { provenSubject } from '../../../../src/transport/node/tls/names.js'
import { revocationListsIn } from '../../../../src/transport/node/tls/pem.js'
import { makeSecureTransport, type SecureTransport } from '../../../../src/transport/node/tls/secure-transport.js'
import type { TlsSettings } from '../../../../src/configuration/tls-settings.js'
import { limits } from '../../../../src/configuration/limits.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { FakeSocket } from '../../fake-socket.js'
import { closed, Mailbox, open, recordingLog, type RecordingLog } from '../../support.js'
import { settingsFor } from './support.js'
import { eventLine, lineWith } from '../../../support/messages.js'
import { value } from '../../../support/decoded.js'
import { sharedDirectory } from '../../../support/ensemble.js'

const directory = sharedDirectory()
let authority: Authority
let untrusted: Authority
let own: string

beforeAll(() => {
  authority = new Authority(directory)
  untrusted = new Authority(directory, 'untrusted')
  own = authority.issue({ subject: '/O=example/CN=own' })
})

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

interface End {
  readonly transport: SecureTransport
  readonly log: RecordingLog
}

const settingsWith = (choices: Partial<TlsSettings>): TlsSettings =>
  settingsFor({ keyStore: storeAt(own), trustStore: storeAt(authority.file), ...choices })

const credentialsOf = async (settings: TlsSettings) => value(await readCredentials(settings))

const endWith = async (choices: Partial<TlsSettings> = {}): Promise<End> => {
  const settings = settingsWith(choices)
  const log = recordingLog()
  const transport = makeSecureTransport({
    settings,
    credentials: await credentialsOf(settings),
    log,
    evictsOldest: true,
  })
  ends.push(transport.stop)
  return { transport, log }
}

interface TestPort {
  readonly port: number
  readonly accepted: Mailbox<Socket>
  /** Receives an entry whenever an accepted TCP connection closes. */
  readonly ended: Mailbox<void>
}

/** Opens a port that sends `hello` to every admitted client. */
const openPort = async (accept: Transport['accept']): Promise<TestPort> => {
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
  const listener = await listen(nodeHost, { host: '127.0.0.1', port: 0 }, count, recordingLog())
  if (isLeft(listener)) throw new Error(listener.left.reason)
  ends.push(listener.right.close)
  return { port: listener.right.port, accepted, ended }
}

const readFrom = ({ dial }: Pick<Transport, 'dial'>, port: number, host = '127.0.0.1'): Promise<string> => {
  const socket = dial({ host, port })
  ends.push(() => socket.destroy())
  return closed(socket)
}

describe('TLS', () => {
  it.each(['TLSv1.2', 'TLSv1.3'] as const)('transfers data over %s and identifies the peer', async (protocol) => {
    const [server, client] = [await endWith(), await endWith({ protocols: [protocol] })]
    const { accepted, ended, port } = await openPort(server.transport.accept)
    // Read the TLS details immediately, because they are unavailable after the socket closes.
    const details = accepted
      .next()
      .then((socket) => [socket instanceof TLSSocket && socket.getProtocol(), provenSubject(socket)])
    expect(await readFrom(client.transport, port)).toBe('hello')
    expect(await details).toEqual([protocol, 'CN=own,O=example'])
    await ended.next()
  })

  it.each([
    ['has no certificate', (): string | undefined => undefined, eventLine('tls.refused')],
    [
      'has a certificate from an untrusted authority',
      (): string | undefined => untrusted.issue(),
      eventLine('tls.refused', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'),
    ],
    [
      'has an expired certificate',
      (): string | undefined => authority.issue({ days: -1 }),
      eventLine('tls.refused', 'CERT_HAS_EXPIRED'),
    ],
  ] as const)('rejects a client that %s', async (_, store, reason) => {
    const [server, client] = [await endWith(), await endWith()]
    const { accepted, port } = await openPort(server.transport.accept)
    const file = store()
    client.transport.renew({
      ca: readFileSync(authority.file),
      ...(file !== undefined && { key: readFileSync(file), cert: readFileSync(file) }),
    })
    expect(await readFrom(client.transport, port)).toBe('')
    expect(await server.log.lines.next()).toMatch(reason)
    expect(accepted.waiting).toEqual([])
  })

  it('rejects revoked certificates on incoming and outgoing connections', async () => {
    const stolen = authority.issue()
    const trusted = join(directory, 'trusted-and-revoked.pem')
    writeFileSync(trusted, `${readFileSync(authority.file, 'utf8')}${authority.revoke(stolen)}`)
    const careful = await endWith({ trustStore: storeAt(trusted), usesRevocationLists: true })
    const thief = await endWith({ keyStore: storeAt(stolen) })
    const { port } = await openPort(careful.transport.accept)
    expect(await readFrom((await endWith()).transport, port)).toBe('hello')
    expect(await readFrom(thief.transport, port)).toBe('')
    expect(await careful.log.lines.next()).toMatch(eventLine('tls.refused', 'CERT_REVOKED'))
    const trap = await openPort(thief.transport.accept)
    const socket = careful.transport.dial({ host: '127.0.0.1', port: trap.port })
    expect(await new Promise((resolve) => socket.once('error', resolve))).toMatchObject({ code: 'CERT_REVOKED' })
  })

  it('with clientAuth=want, accepts a client without a certificate but rejects an untrusted certificate', async () => {
    const server = await endWith({ clientAuth: 'want' })
    const { port } = await openPort(server.transport.accept)
    expect(await readFrom((await endWith({ keyStore: undefined })).transport, port)).toBe('hello')
    expect(await readFrom((await endWith({ keyStore: storeAt(untrusted.issue()) })).transport, port)).toBe('')
  })

  it.each(['want', 'none'] as const)(
    'with clientAuth=%s, attributes nothing to a client without a verified certificate',
    async (clientAuth) => {
      const { transport } = await endWith({ clientAuth })
      const { accepted, port } = await openPort(transport.accept)
      const client = await endWith(clientAuth === 'want' ? { keyStore: undefined } : {})
      void readFrom(client.transport, port)
      const peer = transport.tlsPeerOf?.(await accepted.next())
      expect([peer?.hasCertificate(), peer?.isValidForHost('localhost')]).toEqual([false, false])
      expect([peer?.subject(), peer?.serverCertificate()]).toEqual([undefined, undefined])
    },
  )

  it('attributes nothing to a certificate that was presented but not verified', async () => {
    const { transport } = await endWith({ clientAuth: 'none' })
    const { port } = await openPort(transport.accept)
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
    ends.push(() => socket.destroy())
    await once(socket, 'secureConnect')
    expect([transport.tlsPeerOf?.(socket)?.hasCertificate(), provenSubject(socket)]).toEqual([false, undefined])
  })

  it.each([
    ['localhost', 'localhost'],
    ['127.0.0.1', false],
  ])('indicates the server name %s only if it is no IP address', async (host, servername) => {
    const { transport } = await endWith()
    const { accepted, port } = await openPort(transport.accept)
    void readFrom(transport, port, host)
    expect(await accepted.next()).toHaveProperty('servername', servername)
  })

  it('closes a health check without a log line', async () => {
    const { log, transport } = await endWith()
    const socket = new FakeSocket()
    transport.accept(socket, vi.fn())
    await socket.disconnect()
    expect([socket.destroyed, log.codes]).toEqual([true, []])
  })

  it('rejects a server whose subjectAltName does not match the host, even if its common name does', async () => {
    const server = await endWith({
      keyStore: storeAt(authority.issue({ subject: '/CN=localhost', names: 'DNS:zoo1' })),
    })
    const { port } = await openPort(server.transport.accept)
    const careful = await endWith()
    for (const host of ['localhost', '127.0.0.1']) {
      const socket = careful.transport.dial({ host, port })
      const problem = new Promise((resolve) => socket.once('error', (error) => resolve(error.message)))
      expect(await problem).toMatch(lineWith(host, 'subjectAltName'))
    }
    expect(await readFrom((await endWith({ verifiesHost: false })).transport, port, 'localhost')).toBe('hello')
  })

  it('can require a client certificate to match the source address', async () => {
    const server = await endWith({ verifiesClientHost: true })
    const { port } = await openPort(server.transport.accept)
    expect(await readFrom((await endWith()).transport, port)).toBe('hello')
    const elsewhere = await endWith({ keyStore: storeAt(authority.issue({ names: 'DNS:localhost,IP:127.0.0.2' })) })
    expect(await readFrom(elsewhere.transport, port)).toBe('')
    expect(await server.log.lines.next()).toMatch(eventLine('tls.refused', 'subjectAltName'))
  })

  it('rejects plaintext unless the port accepts both protocols', async () => {
    const { log, transport } = await endWith()
    const strict = await openPort(transport.accept)
    const socket = await open(strict.port)
    socket.write('ruok')
    expect(await closed(socket)).toBe('')
    expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'TLS'))
    const both = await openPort(transport.acceptEither)
    const plain = await open(both.port)
    plain.write('ruok')
    expect(await closed(plain)).toBe('hello')
    const received = new Promise(
      (resolve) => void both.accepted.next().then((s) => s.once('data', (d) => resolve(String(d)))),
    )
    const again = await open(both.port)
    again.write('ruok')
    expect(await received).toBe('ruok')
    expect(await readFrom(transport, both.port)).toBe('hello')
  })

  it('times out silent connections and incomplete handshakes', async () => {
    const { log, transport } = await endWith({ handshakeTimeoutMs: 50 })
    const { port } = await openPort(transport.accept)
    const silent = await open(port)
    expect(await closed(silent)).toBe('')
    expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'handshake_timeout', 50))
    const slow = await open(port)
    slow.write(Buffer.from([0x16, 3, 1]))
    expect(await closed(slow)).toBe('')
  })

  describe('while a handshake is queued', () => {
    /** Holds the queue, and returns once a client's first bytes are in it. */
    const queueClient = async () => {
      const { log, transport } = await endWith({ handshakeTimeoutMs: 5000 })
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
      const slices = new Mailbox<() => void>()
      vi.stubGlobal('setImmediate', (slice: () => void) => slices.put(slice))
      onTestFinished(() => void vi.useRealTimers())
      const { ended, port } = await openPort(transport.accept)
      const client = transport.dial({ host: '127.0.0.1', port })
      const received = closed(client)
      const begin = await slices.next().finally(() => vi.unstubAllGlobals())
      return { begin, client, ended, log, received, transport }
    }

    it('does not count the wait toward the timeout', async () => {
      const { begin, received } = await queueClient()
      vi.advanceTimersByTime(4999)
      begin()
      await new Promise((resolve) => setImmediate(resolve))
      vi.advanceTimersByTime(4999)
      expect(await received).toBe('hello')
    })

    it('limits the wait, and reports a backlog', async () => {
      const { log, received, transport } = await queueClient()
      const second = await openPort((socket, ready) => {
        transport.accept(socket, ready)
        socket.once('readable', () => vi.advanceTimersByTime(5000))
      })
      expect([await readFrom(transport, second.port), await received]).toEqual(['', ''])
      expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'handshake_backlog'))
    })

    it('reports a client that gives up while the server grants no sessions', async () => {
      const { log, transport } = await endWith()
      vi.stubGlobal('setImmediate', vi.fn())
      onTestFinished(() => void vi.unstubAllGlobals())
      const socket = new FakeSocket()
      transport.accept(socket, vi.fn(), () => false)
      socket.push(Uint8Array.of(0x16))
      await once(socket, 'readable')
      await once(socket.destroy(), 'close')
      expect(log.codes).toEqual(['not_serving'])
    })

    it.each([
      ['waits alone', [true], true, []],
      ['waits with another', [true, true], true, ['handshake_backlog']],
      ['has sent nothing, while others wait', [false, true, true], false, []],
    ])('blames a backlog only for its victims, if a client leaves that %s', async (_, hellos, isUseful, codes) => {
      const { log, transport } = await endWith()
      vi.stubGlobal('setImmediate', vi.fn())
      onTestFinished(() => void vi.unstubAllGlobals())
      const sockets = hellos.map((_, port) => new FakeSocket(undefined, port))
      for (const socket of sockets) transport.accept(socket, vi.fn(), isUseful ? undefined : () => false)
      for (const socket of sockets.filter((_, index) => hellos[index])) {
        socket.push(Uint8Array.of(0x16))
        await once(socket, 'readable')
      }
      for (const socket of sockets.slice(0, 1)) await once(socket.destroy(), 'close')
      expect(log.codes).toEqual(codes)
    })

    it('closes the connection if the client disconnects', async () => {
      const { begin, client, ended, log } = await queueClient()
      client.destroy()
      await ended.next()
      begin()
      expect([vi.getTimerCount(), log.lines.waiting]).toEqual([0, []])
    })
  })

  it('evicts the oldest pending handshake at the limit', async () => {
    const { log, transport } = await endWith()
    const { port } = await openPort(transport.accept)
    const silent = await Promise.all(Array.from({ length: limits.pendingPerAddress + 1 }, () => open(port)))
    const [first] = silent
    if (first !== undefined) await closed(first)
    expect(await log.lines.next()).toMatch(eventLine('tls.refused'))
    expect(await readFrom(transport, port)).toBe('hello')
    for (const socket of silent) socket.destroy()
  })

  it('uses renewed certificates for new connections', async () => {
    const [server, client] = [await endWith(), await endWith()]
    const { port } = await openPort(server.transport.accept)
    server.transport.renew(await credentialsOf(settingsWith({ trustStore: storeAt(untrusted.file) })))
    expect(await readFrom(client.transport, port)).toBe('')
    const welcome = settingsWith({ keyStore: storeAt(untrusted.issue()) })
    client.transport.renew(await credentialsOf(welcome))
    expect(await readFrom(client.transport, port)).toBe('hello')
  })

  it.each(['TLSv1.2', 'TLSv1.3'] as const)('does not resume sessions with %s', async (maxVersion) => {
    const { transport } = await endWith()
    const { port } = await openPort(transport.accept)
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

  it('keeps serving after a malformed handshake', async () => {
    const { log, transport } = await endWith()
    const { port } = await openPort(transport.accept)
    const socket = await open(port)
    socket.write(Buffer.from('\x16\x03\x01rubbish, and more of it', 'latin1'))
    await closed(socket)
    expect(await log.lines.next()).toMatch(eventLine('tls.refused', 'SSL routines'))
    expect(await readFrom(transport, port)).toBe('hello')
  })
})

describe('a trust store without a root', () => {
  const root = new Authority(directory, 'root')
  const [issuing, sibling] = [new Authority(directory, 'issuing', root), new Authority(directory, 'sibling', root)]
  const leaf = new Authority(directory, 'leaf', root, 'leaf')
  const pretender = new Authority(directory, 'pretender', root, 'leaf with keyCertSign')
  const netscape = new Authority(directory, 'netscape', root, 'leaf with sslCA')
  const impostor = new Authority(mkdtempSync(join(directory, 'impostor')), 'issuing', root)
  const [peer, revoked] = [issuing.issue(), issuing.issue()]
  const firstIn = (file: string): string => String(new X509Certificate(readFileSync(file)))

  /** Returns whether a server, a dialling server and zab/client admit the peer. The server gets its store by a renewal. */
  const admissions = async (trusted: string, store: string, usesRevocationLists = false): Promise<boolean[]> => {
    const file = join(directory, 'anchors.pem')
    writeFileSync(file, trusted)
    const choices = { trustStore: storeAt(file), usesRevocationLists }
    const [fresh, renewed] = [await endWith(choices), await endWith()]
    renewed.transport.renew(await credentialsOf(settingsWith(choices)))
    const other = (await endWith({ keyStore: storeAt(store) })).transport
    const client = dialByTls({
      ca: trusted,
      crl: revocationListsIn(trusted),
      cert: readFileSync(own),
      key: readFileSync(own),
    })
    const pairs = [
      [other, fresh.transport],
      [other, renewed.transport],
      [fresh.transport, other],
      [{ dial: client }, other],
    ] as const
    return Promise.all(
      pairs.map(async ([from, to]) => (await readFrom(from, (await openPort(to.accept)).port)) === 'hello'),
    )
  }

  it.each([
    ['the issuing CA admits its certificate', issuing.file, peer, true],
    ['a pinned certificate admits its holder', peer, peer, true],
    ["the issuing CA refuses a sibling's certificate", issuing.file, sibling.issue(), false],
    ["the issuing CA refuses the root's certificate", issuing.file, root.issue(), false],
    ['the issuing CA refuses another CA with its name', issuing.file, impostor.issue(), false],
    ['a pinned certificate refuses another with its subject and issuer', peer, revoked, false],
    ['a pinned certificate refuses what it has signed', leaf.file, leaf.issue(), false],
    ['a pinned certificate with keyCertSign refuses what it has signed', pretender.file, pretender.issue(), false],
    ['a pinned certificate with sslCA refuses what it has signed', netscape.file, netscape.issue(), false],
  ])('with %s, in both directions and in the client', async (_, trusted, store, isAdmitted) => {
    expect(await admissions(firstIn(trusted), store)).toEqual([isAdmitted, isAdmitted, isAdmitted, isAdmitted])
  })

  it('is refused with revocation lists, which apply once the root and its list are added', async () => {
    const partial = firstIn(issuing.file) + issuing.revoke(revoked)
    writeFileSync(join(directory, 'partial.pem'), partial)
    const settings = settingsWith({ trustStore: storeAt(join(directory, 'partial.pem')), usesRevocationLists: true })
    expect(await readCredentials(settings)).toMatchObject({ left: { code: 'NoRoot' } })
    const verdicts = async (list: string, store: string) =>
      new Set(await admissions(partial + firstIn(root.file) + list, store, true))
    expect(await verdicts(root.revoke(), peer)).toEqual(new Set([true]))
    expect(await verdicts(root.revoke(), revoked)).toEqual(new Set([false]))
    expect(await verdicts(root.revoke(issuing.file), peer)).toEqual(new Set([false]))
  })
})

it('verifies a name with a trailing dot, and omits the dot from the server name', async () => {
  const { accepted, port } = await openPort((await endWith()).transport.accept)
  const name = accepted.next().then((socket) => Reflect.get(socket, 'servername') as unknown)
  const { dial } = (await endWith()).transport
  const read = (host: string) => closed(dial({ host, port }, undefined, () => Promise.resolve(['127.0.0.1'])))
  expect([await read('LocalHost.'), await name, await read('other.')]).toEqual(['hello', 'localhost', ''])
})
