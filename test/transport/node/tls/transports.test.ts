// Tests which protocols each port speaks, and what the transports report about their certificates.
import { appendFileSync, readFileSync, renameSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { limits } from '../../../../src/configuration/limits.js'
import type { TlsSettings } from '../../../../src/configuration/tls-settings.js'
import type { Socket } from '../../../../src/host/socket.js'
import type { Transport } from '../../../../src/host/transport.js'
import { openTransports } from '../../../../src/transport/node/tls/transports.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { FakeSocket, useFakeClock } from '../../fake-socket.js'
import { listenOnLoopback, Mailbox, recordingLog } from '../../support.js'
import { settingsFor, withKeys } from './support.js'

type Configured = Parameters<typeof openTransports>[0]

const DAY_MS = 86_400_000

/** With this issuer, a certificate for `CN=server-N` counts as one from `zab init`. */
const AUTHORITY = 'authority 2027-01-04T12:00:00'
const authority = new Authority(sharedDirectory(), AUTHORITY)

const tlsWith = (keyStore: string, choices: Partial<TlsSettings> = {}) =>
  withKeys(settingsFor({ keyStore: storeAt(keyStore), trustStore: storeAt(authority.file), ...choices }))

const tls = await tlsWith(authority.issue({ subject: '/CN=server-3', days: 100 }))

const start = (choices: Partial<Configured>, log = recordingLog()) => {
  const plain = { clientsMaySpeakTls: false, serversMaySpeakEither: false, serversSpeakTls: false }
  const withoutKeys = { adminServer: undefined, clientTls: undefined, quorumTls: undefined }
  const transports = openTransports({ ...plain, ...withoutKeys, ...choices }, log)
  onTestFinished(transports.stop)
  return transports
}

const adminWith = (maySpeakPlaintext: boolean) => {
  const unused = { commandUrl: '', idleTimeoutMs: 0, snapshotEnabled: false, intervalMs: 0, hasDefaultHost: false }
  return { ...unused, address: { host: '127.0.0.1', port: 0 }, maySpeakPlaintext, tls }
}

const isPlaintextAccepted = async ({ accept }: Pick<Transport, 'accept'>): Promise<boolean> => {
  const [socket, ready] = [new FakeSocket(), vi.fn()]
  accept(socket, ready)
  await socket.receive('ruok')
  return ready.mock.calls.length > 0
}

it.each([
  ['no keys', {}, []],
  ['client keys', { clientTls: tls }, ['secureClients']],
  ['a unified client port', { clientTls: tls, clientsMaySpeakTls: true }, ['secureClients']],
  ['quorum keys', { quorumTls: tls }, ['servers']],
  ['unified peer ports', { quorumTls: tls, serversMaySpeakEither: true }, []],
  ['optional HTTPS', { adminServer: adminWith(true) }, []],
  ['required HTTPS', { adminServer: adminWith(false) }, ['admin']],
])('refuses plaintext with %s only where TLS is required', async (_, choices, expected) => {
  const transports = start(choices)
  const refusing: string[] = []
  for (const port of ['admin', 'clients', 'secureClients', 'servers'] as const)
    if (!(await isPlaintextAccepted(transports[port]))) refusing.push(port)
  expect(refusing).toEqual(expected)
})

it('dials with TLS only if that is configured, and identifies the peer on a unified port', async () => {
  const { clients } = start({ clientTls: tls, clientsMaySpeakTls: true })
  const accepted = new Mailbox<Socket>()
  const { close, port } = await listenOnLoopback((socket) => clients.accept(socket, (ready) => accepted.put(ready)))
  onTestFinished(close)
  const peerOf = async (serversSpeakTls: boolean) => {
    const socket = start({ quorumTls: tls, serversSpeakTls }).servers.dial({ host: '127.0.0.1', port })
    onTestFinished(() => void socket.destroy())
    socket.write('ruok')
    return clients.tlsPeerOf?.(await accepted.next())
  }
  expect(await peerOf(false)).toBeUndefined()
  const peer = await peerOf(true)
  expect([peer?.subject(), peer?.hasCertificate()]).toEqual(['CN=server-3', true])
  expect(peer?.serverCertificate()?.id).toBe(3)
  for (const each of [peer, peer?.serverCertificate()])
    expect(['localhost', 'other', 'nul\0'].map((host) => each?.isValidForHost(host))).toEqual([true, false, false])
})

it('evicts pending handshakes only on the peer ports, and closes all others when it stops', async () => {
  const transports = start({ adminServer: adminWith(false), clientTls: tls, quorumTls: tls })
  const sockets = [transports.admin, transports.secureClients, transports.servers].map(({ accept }) =>
    Array.from({ length: limits.pendingPerAddress + 1 }, (_, port) => {
      const socket = new FakeSocket(undefined, port)
      accept(socket, () => undefined)
      return socket
    }),
  )
  const openCounts = () => sockets.map((all) => all.filter(({ destroyed }) => !destroyed).length)
  expect(openCounts()).toEqual([1, 1, 0].map((more) => limits.pendingPerAddress + more))
  transports.stop()
  expect(openCounts()).toEqual([0, 0, 0])
})

it('lists each certificate and revocation list once, and warns daily about those that expire soon', async () => {
  const trustStore = authority.issue({ subject: '/CN=trusted', days: 31 })
  appendFileSync(trustStore, readFileSync(authority.file, 'utf8') + authority.revoke())
  const clientTls = await tlsWith(authority.issue({ subject: '/CN=own', days: 100 }), {
    prefix: 'ssl.',
    trustStore: storeAt(trustStore),
    usesRevocationLists: true,
  })
  useFakeClock()
  const log = recordingLog()
  const { expiries, stop } = start({ adminServer: adminWith(true), clientTls, quorumTls: tls }, log)
  const daysOf = (atMs: number): number => Math.round((atMs - Date.now()) / DAY_MS)
  expect(
    expiries()
      .map(({ atMs, store, subject }) => `${store} ${subject} ${daysOf(atMs)}`)
      .toSorted(),
  ).toEqual([
    'ssl.keyStore CN=own 100',
    'ssl.quorum.keyStore CN=server-3 100',
    `ssl.quorum.trustStore CN=${AUTHORITY} 2`,
    `ssl.trustStore CN=${AUTHORITY} 2`,
    'ssl.trustStore CN=trusted 31',
    'ssl.trustStore CRL 2',
  ])
  expect(log.events.splice(0)).toEqual(['tls.expires', 'tls.expires', 'tls.expires'])
  vi.advanceTimersByTime(DAY_MS)
  stop()
  expect([log.events, vi.getTimerCount()]).toEqual([['tls.expires', 'tls.expires', 'tls.expires'], 0])
})

it('reports the renewed certificate after a reload', async () => {
  const keyStore = authority.issue({ subject: '/CN=server-3' })
  const quorumTls = await tlsWith(keyStore, { isReloaded: true })
  // A copy could have the same size and, within one tick of the kernel's clock, the same modification time.
  renameSync(authority.issue({ subject: '/CN=renewed' }), keyStore)
  const renewals = new Mailbox<string>()
  const { expiries } = start(
    { quorumTls },
    recordingLog((_, event) => renewals.put(event)),
  )
  expect(await renewals.next()).toBe('tls.renewed')
  expect(expiries().map(({ subject }) => subject)).toContain('CN=renewed')
})
