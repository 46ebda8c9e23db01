// Tests the admin and metrics ports of a running server.
import { copyFileSync, readFileSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ALL_COMMANDS } from '../../../../src/admin/commands.js'
import { SAMPLE_INTERVAL_MS } from '../../../../src/admin/recent-rates.js'
import type { AdminServerSettings } from '../../../../src/configuration/settings.js'
import type { StartConfiguration } from '../../../../src/configuration/start-configuration.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { connect } from '../../../support/client.js'
import { get } from '../../../support/http.js'
import { settingsFor, withKeys } from '../../../transport/node/tls/support.js'
import { closed, open } from '../../../transport/support.js'
import type { TestServer } from '../../support.js'
import { startTestServer } from '../../support.js'
import { secret } from '../../../../src/service/secret.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { NEVER_MS } from '../../../support/limits.js'
import { eventLine, messageWith } from '../../../support/messages.js'

const started: TestServer[] = []

afterEach(() => Promise.all(started.splice(0).map((server) => server.dispose())))

const start = async (
  admin: number,
  metrics: number,
  { maySpeakPlaintext, tls }: Pick<AdminServerSettings, 'maySpeakPlaintext' | 'tls'> = {
    maySpeakPlaintext: true,
    tls: undefined,
  },
  changes: Partial<StartConfiguration> = {},
): Promise<TestServer> => {
  const settings: Partial<StartConfiguration> = {
    adminServer: {
      address: { host: '127.0.0.1', port: admin },
      hasDefaultHost: true,
      commandUrl: '/zk',
      idleTimeoutMs: NEVER_MS,
      maySpeakPlaintext,
      tls: tls && (await withKeys(tls)),
      snapshotEnabled: true,
      intervalMs: 0,
    },
    // The x509 scheme is available only if client TLS is configured.
    clientTls: await withKeys(settingsFor({ prefix: 'ssl.' })),
    superSubject: 'CN=admin',
    superDigest: secret('super:xQJmxLMiHGwaqBvst5y6rkB6HQs='),
    metricsAddress: { host: '127.0.0.1', port: metrics },
  }
  const server = await startTestServer({ ...settings, ...changes })
  started.push(server)
  return server
}

it('serves the status page, admin commands, health probes and metrics', async () => {
  const { admin = 0, metrics = 0 } = (await start(0, 0)).ports
  expect((await get(admin, '/')).text).toMatch(/<h1>\D*1\D*<\/h1>/)
  expect((await get(admin, '/readyz')).status).toBe(200)
  expect(JSON.parse((await get(admin, '/zk/lead')).text)).toMatchObject({ is_leader: true, leader_id: 1 })
  expect((await get(metrics, '/metrics')).text).toMatch(/^zab_ready\{check="quorum"\} 1$/m)
  expect((await get(metrics, '/')).status).toBe(404)
})

it('reports the resources of its process in base units, and closes both ports at its stop', async () => {
  const server = await start(0, 0)
  const { admin = 0, metrics = 0 } = server.ports
  const cpuUsage = vi.spyOn(process, 'cpuUsage').mockReturnValue({ user: 2_000_000, system: 500_000 })
  onTestFinished(() => cpuUsage.mockRestore())
  expect((await get(metrics, '/metrics')).text).toMatch(/^process_cpu_seconds_total 2\.5$/m)
  expect(nodeHost.extras?.cpuMs()).toBe(2500)
  const ends = [closed(await open(admin)), closed(await open(metrics))]
  await server.stop()
  expect(await Promise.all(ends)).toEqual(['', ''])
})

it('shows the request rate of the last interval on the status page', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const server = await start(0, 0, undefined, { standalone: true })
  const rates = async () => /<section class="rates">.*/s.exec((await get(server.ports.admin ?? 0, '/')).text)?.[0]
  const client = await connect(`127.0.0.1:${server.ports.client}`)
  await Promise.all(Array.from({ length: 184 }, () => client.get('/')))
  vi.advanceTimersByTime(SAMPLE_INTERVAL_MS)
  expect(await rates()).toMatch(/>37\b/)
  await client.close()
  await server.stop()
  expect(vi.getTimerCount()).toBe(0)
})

it('shows a path or a session to the superuser only', { tags: 'gate' }, async () => {
  const { admin = 0, client: port = 0, metrics = 0 } = (await start(0, 0)).ports
  const client = await connect(`127.0.0.1:${port}`)
  await client.create('/hidden-name', 'hidden-data', 'EPHEMERAL')
  const { stat } = await client.get('/hidden-name', () => undefined)
  const session = BigInt(`0x${stat.ephemeralOwner}`)
  const secrets = new RegExp(`hidden-|${session}|${session.toString(16)}`)
  const paths = [
    '/',
    '/livez',
    '/readyz',
    '/zk',
    ...ALL_COMMANDS.flatMap(({ names }) => names.map((name) => `/zk/${name}`)),
  ]
  const revealing = async (headers: Readonly<Record<string, string>>): Promise<readonly string[]> => {
    const found: string[] = []
    for (const path of paths) if (secrets.test((await get(admin, path, headers)).text)) found.push(path)
    return found
  }
  expect(await revealing({})).toEqual([])
  expect(await revealing({ authorization: 'digest super:other' })).toEqual([])
  expect(await revealing({ authorization: 'digest super:admin' })).toEqual(
    ['connections', 'cons', 'dump', 'snapshot', 'snap', 'watches', 'wchc', 'watches_by_path', 'wchp'].map(
      (name) => `/zk/${name}`,
    ),
  )
  expect((await get(metrics, '/metrics')).text).not.toMatch(secrets)
  await client.close()
})

it('needs no login for a command whose word is whitelisted', async () => {
  const { admin = 0 } = (await start(0, 0, undefined, { fourLetterWords: ['dump'] })).ports
  expect([(await get(admin, '/zk/dump')).status, (await get(admin, '/zk/cons')).status]).toEqual([200, 401])
})

it.each([false, true])('serves snapshots only to the superuser if skipACL is %s', async (skipAcl) => {
  const { admin = 0 } = (await start(0, 0, undefined, { skipAcl })).ports
  const whole = await get(admin, '/zk/snapshot', { authorization: 'digest super:admin' })
  expect([whole.status, whole.headers.get('last_zxid')]).toEqual([200, '0x0'])
  expect(whole.text).toMatch(/^ZKSN[^]*\/zookeeper\/quota/)
  expect((await get(admin, '/zk/snapshot', { authorization: 'digest super:other' })).status).toBe(403)
  expect((await get(admin, '/zk/snapshot')).status).toBe(401)
})

it('refuses the restore command and names the alternatives', async () => {
  const { admin = 0 } = (await start(0, 0)).ports
  const error = messageWith('zab restore', 'zab cli dump', 'zab cli load')
  for (const name of ['restore', 'rest'])
    for (const options of [{ method: 'GET' }, { method: 'POST', body: 'ZKSN' }]) {
      const response = await fetch(`http://127.0.0.1:${admin}/zk/${name}`, options)
      expect([response.status, await response.json()]).toEqual([501, { command: 'restore', error }])
    }
})

describe('the admin server over TLS', () => {
  const directory = sharedDirectory()
  const authority = new Authority(directory)
  const own = authority.issue()
  const tls = settingsFor({
    keyStore: storeAt(own),
    trustStore: storeAt(authority.file),
    clientAuth: 'none',
    isReloaded: true,
  })

  const getSecurely = (port: number, path: string, options: RequestOptions = {}) =>
    new Promise<{ readonly status: number | undefined; readonly body: string }>((resolve, reject) => {
      request({ host: 'localhost', port, path, ca: readFileSync(authority.file), agent: false, ...options })
        .on('response', (response) => resolve(text(response).then((body) => ({ status: response.statusCode, body }))))
        .on('error', reject)
        .end()
    })

  it('serves TLS clients that trust its certificate and rejects plaintext', async () => {
    const { admin = 0 } = (await start(0, 0, { maySpeakPlaintext: false, tls })).ports
    expect((await getSecurely(admin, '/readyz')).status).toBe(200)
    await expect(getSecurely(admin, '/livez', { ca: [] })).rejects.toMatchObject({ code: 'SELF_SIGNED_CERT_IN_CHAIN' })
    await expect(get(admin, '/livez')).rejects.toThrow()
  })

  it('accepts TLS and plaintext on one port, before and after a certificate reload', { tags: 'gate' }, async () => {
    const server = await start(0, 0, { maySpeakPlaintext: true, tls })
    const { admin = 0 } = server.ports
    const serial = (): Promise<string> =>
      new Promise((resolve, reject) => {
        request({ host: '127.0.0.1', port: admin, path: '/livez', ca: readFileSync(authority.file), agent: false })
          .on('response', (response) => {
            const { socket } = response
            if (socket instanceof TLSSocket) resolve(socket.getPeerCertificate().serialNumber)
            else reject(new Error('expected a TLS socket'))
            response.resume()
          })
          .on('error', reject)
          .end()
      })
    const before = await serial()
    expect((await get(admin, '/livez')).text).toBe('ok\n')
    copyFileSync(authority.issue(), own)
    while ((await serial()) === before) await new Promise((resolve) => setTimeout(resolve, 100))
    expect((await get(admin, '/livez')).text).toBe('ok\n')
  })

  it('authorizes snapshot downloads by client certificate', async () => {
    const { admin = 0 } = (await start(0, 0, { maySpeakPlaintext: false, tls: { ...tls, clientAuth: 'need' } })).ports
    const ask = (subject: string) => {
      const pem = readFileSync(authority.issue({ subject }))
      return getSecurely(admin, '/zk/snapshot', { cert: pem, key: pem, headers: { authorization: 'x509' } })
    }
    expect((await ask('/CN=other')).status).toBe(403)
    expect((await ask('/CN=admin')).body).toMatch(/^ZKSN/)
    await expect(getSecurely(admin, '/livez')).rejects.toThrow()
  })
})

it('logs the address and the key if the admin server is on loopback by default', async () => {
  const { ports, warnings } = await start(0, 0)
  const warning = eventLine('http.loopback', `127.0.0.1:${ports.admin}`, 'admin.serverAddress')
  expect(warnings.waiting).toContainEqual(expect.stringMatching(warning))
})

it('logs a warning and keeps serving if an HTTP port is in use', async () => {
  const { admin = 0, metrics = 0 } = (await start(0, 0)).ports
  const second = await start(admin, metrics)
  expect(second.ports).toMatchObject({ client: expect.any(Number) as number })
  expect([second.ports.admin, second.ports.metrics]).toEqual([undefined, undefined])
  for (const key of ['admin.serverPort', 'metricsProvider.httpPort'])
    expect(second.warnings.waiting.filter((line) => eventLine('http.unavailable', key).test(line))).toHaveLength(1)
})
