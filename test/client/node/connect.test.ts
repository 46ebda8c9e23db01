/** Tests `connect` on real sockets: name resolution, TLS, and the cleanup of cancelled connection attempts. */
import dns from 'node:dns'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import tls from 'node:tls'
import { expect, it, onTestFinished, vi } from 'vitest'
import { connect } from '../../../src/client/node/index.js'
import { Authority } from '../../support/certificates.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { freePort } from '../../support/ports.js'
import { untyped } from '../../support/untyped.js'
import { untilTrue } from '../../support/wait.js'

const NAME = 'ensemble.test'
const recordsOf = (...addresses: readonly string[]) => addresses.map((address) => ({ address, family: 4 }))

type Respond = Parameters<net.LookupFunction>[2]

const useResolver = (resolve: (respond: Respond, host: string) => unknown): void => {
  const lookup: net.LookupFunction = (host, _options, respond) => void resolve(respond, host)
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(untyped(lookup))
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
}

const listen = async (server: net.Server, port: number, host = '127.0.0.1'): Promise<void> => {
  onTestFinished(() => void server.close())
  await once(server.listen(port, host), 'listening')
}

it.each(['TCP', 'TLS'])(
  'tries the next address of a host name if the first address is not serving (%s)',
  async (kind) => {
    const authority = new Authority(temporaryDirectory())
    const pem = readFileSync(authority.issue({ names: `DNS:${NAME}` }))
    const [port, reached] = [await freePort(), new AbortController()]
    // The certificate lists no IP address. A TLS client sends data only after it has verified the certificate.
    const accept = (socket: net.Socket): void =>
      void socket.on('error', () => undefined).on('data', () => reached.abort())
    await listen(
      net.createServer((socket) => socket.destroy()),
      port,
    )
    await listen(
      kind === 'TLS' ? tls.createServer({ cert: pem, key: pem }, accept) : net.createServer(accept),
      port,
      '127.0.0.2',
    )
    useResolver((respond) => setImmediate(() => respond(null, recordsOf('127.0.0.1', '127.0.0.2'))))
    const options = { signal: reached.signal, tls: kind === 'TLS' ? { ca: readFileSync(authority.file) } : undefined }
    await expect(connect(`${NAME}:${port}`, { ...options, connectTimeoutMs: 60_000 })).rejects.toMatchObject({
      code: 'ABORTED',
    })
  },
)

it.each([undefined, {}])('closes the socket of a cancelled handshake, tls: %j', async (secure) => {
  const [port, stop] = [await freePort(), new AbortController()]
  const sockets: net.Socket[] = []
  await listen(
    net.createServer((socket) => sockets.push(socket.on('error', () => undefined).on('data', () => stop.abort()))),
    port,
  )
  const options = { tls: secure, signal: stop.signal, connectTimeoutMs: Infinity }
  await expect(connect(`127.0.0.1:${port}`, options)).rejects.toMatchObject({ code: 'ABORTED' })
  await untilTrue('all sockets are closed', () => sockets.every(({ destroyed }) => destroyed))
})

it('dials no server if the signal has already fired', async () => {
  const resolve = vi.fn()
  useResolver(resolve)
  const call = connect(NAME, { signal: AbortSignal.abort('why'), connectTimeoutMs: Infinity })
  await expect(call).rejects.toMatchObject({ code: 'ABORTED', outcome: 'unsent', cause: 'why' })
  expect(resolve).not.toHaveBeenCalled()
})

it('starts with a random server, so that clients spread over the ensemble', async () => {
  const stop = new AbortController()
  useResolver((_, host) => setImmediate(() => stop.abort(host)))
  const ranks = [0.5, 0.1, 0.9]
  const random = vi.spyOn(Math, 'random').mockImplementation(() => ranks.shift() ?? 0)
  onTestFinished(() => random.mockRestore())
  await expect(connect('a.test,b.test,c.test', { signal: stop.signal })).rejects.toMatchObject({ cause: 'b.test' })
})

it('presents a client certificate that is given as bytes, and requires it together with its key', async () => {
  const authority = new Authority(temporaryDirectory())
  const [ca, pem] = [readFileSync(authority.file), readFileSync(authority.issue({ subject: '/CN=bob' }))]
  const [port, stop] = [await freePort(), new AbortController()]
  const accept = (socket: tls.TLSSocket): void =>
    stop.abort(socket.on('error', () => undefined).getPeerCertificate().subject.CN)
  await listen(tls.createServer({ ca, cert: pem, key: pem, requestCert: true }, accept), port)
  const secure = { ca: ca.toString(), cert: new Uint8Array(pem), key: new Uint8Array(pem) }
  await expect(connect(`127.0.0.1:${port}`, { tls: secure, signal: stop.signal })).rejects.toMatchObject({
    cause: 'bob',
  })
  for (const half of [{ cert: pem }, { key: pem }])
    await expect(connect('a:1', { tls: half })).rejects.toMatchObject({ code: 'BADARGUMENTS' })
})

it.each([
  [undefined, {}],
  [['a:1'], {}],
  ['a:0', {}],
  ['a:1', null],
  ['a:1', 5000],
  ['a:1', { connectTimeoutMs: NaN }],
  ['a:1', { signal: new AbortController() }],
  ['a:1', { tls: true }],
  ['a:1', { tls: { rejectUnauthorized: false } }],
  ['a:1', { tls: { ca: '' } }],
  ['a:1', { tls: { ca: 'authority.pem' } }],
  ['a:1', { tls: { cert: '', key: '' } }],
  ['a:1', { tls: { key: '' } }],
  ['a:1', { credentials: [{ scheme: 'digest' }] }],
])('rejects connect(%j, %j)', async (hosts, options) => {
  await expect(connect(untyped(hosts), untyped(options))).rejects.toMatchObject({ code: 'BADARGUMENTS' })
})

it.each([
  ['sasl', 'ann:1', 'BADARGUMENTS'],
  ['sasl', 'bob:1', 'ABORTED'],
  ['digest', 'ann:1', 'ABORTED'],
])('allows only one SASL login: with a second credential %s %s, it fails with %s', async (scheme, auth, code) => {
  const credentials = [
    { scheme: 'sasl', auth: 'bob:1' },
    { scheme, auth },
  ]
  const hosts = `127.0.0.1:${await freePort()}`
  await expect(connect(hosts, { credentials, signal: AbortSignal.abort() })).rejects.toMatchObject({ code })
})
