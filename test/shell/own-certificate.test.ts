// A server checks that a certificate from `zab init` is its own, at its start and at each reload.
import { copyFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, onTestFinished } from 'vitest'
import type { LogEvent } from '../../src/server/log-event.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { watchKeyFiles } from '../../src/transport/node/tls/key-files.js'
import { Authority } from '../support/certificates.js'
import { sharedDirectory } from '../support/ensemble.js'
import { Mailbox } from '../transport/support.js'

const directory = sharedDirectory()

/** Two runs of `zab init` within one second give their CAs the same name. */
const generatedIn = (folder: string): Authority => {
  mkdirSync(join(directory, folder))
  return new Authority(join(directory, folder), 'authority 2026-01-02T03:04:05')
}
const [ours, staging, company] = [generatedIn('ours'), generatedIn('staging'), new Authority(directory, 'company')]
const OWN = { subject: '/CN=server-2', names: 'DNS:two.test' }

/** Reads the configuration of server 2. */
const load = (keyStore: string, host = 'two.test', trusted = ours) => {
  const file = join(directory, 'zoo.cfg')
  const lines = [
    ...[`dataDir=${directory}`, 'serverId=2', 'tickTime=500', 'initLimit=10', 'syncLimit=5', 'sslQuorum=true'],
    ...[`ssl.quorum.keyStore.location=${keyStore}`, `ssl.quorum.trustStore.location=${trusted.file}`],
    ...['server.1=one.test:2888:3888', `server.2=${host}:2888:3888`, 'server.3=three.test:2888:3888'],
  ]
  writeFileSync(file, lines.join('\n'))
  return readStartConfiguration(nodeHost, file)
}

it.each([
  ['another server', 'OtherOwner', ours.issue({ subject: '/CN=server-1', names: 'DNS:one.test' })],
  ['a former server on the same host', 'OtherOwner', ours.issue({ ...OWN, subject: '/CN=server-22' })],
  ['an application', 'OtherOwner', ours.issue({ subject: '/CN=program', names: '' })],
  ['another host', 'OtherHost', ours.issue({ ...OWN, names: 'DNS:four.test' })],
  ['another ensemble', 'OtherAuthority', staging.issue(OWN)],
])('refuses to start with the certificate of %s', async (_, code, file) => {
  expect(await load(file)).toMatchObject({ left: [{ code, file }] })
})

it.each([
  ['its own certificate', ours.issue(OWN), 'two.test', ours],
  ['another spelling of its host', ours.issue(OWN), 'TWO.test.', ours],
  ['a wildcard in its own line', ours.issue(OWN), '0.0.0.0', ours],
  ['a trust store of other CAs', ours.issue(OWN), 'two.test', company],
  ['any name from another CA', company.issue({ subject: '/CN=server-1' }), 'two.test', company],
])('starts with %s', async (_, file, host, trusted) => {
  expect(await load(file, host, trusted)).toMatchObject({ right: { configuration: { self: 2 } } })
})

it("keeps its certificate instead of loading another server's, and then loads the right one", async () => {
  const file = ours.issue(OWN)
  const loaded = await load(file)
  const tls = isLeft(loaded) ? undefined : loaded.right.configuration.quorumTls
  if (tls === undefined) return expect.unreachable()
  const events = new Mailbox<LogEvent>()
  const put = (_: string, event: LogEvent): void => events.put(event)
  copyFileSync(ours.issue({ subject: '/CN=server-1', names: 'DNS:one.test' }), file)
  onTestFinished(watchKeyFiles(tls, tls.keys.fingerprint, () => undefined, { info: put, error: put }, 5))
  expect(await events.next()).toBe('tls.not-renewed')
  renameSync(ours.issue(OWN), file)
  expect(await events.next()).toBe('tls.renewed')
})
