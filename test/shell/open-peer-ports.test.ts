/** Tests that a server starts with peer ports that other hosts can use without a certificate only if zoo.cfg allows it. */
import { readdirSync } from 'node:fs'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import { expect, it, vi } from 'vitest'
import { PLAINTEXT_VARIABLE } from '../../src/configuration/keys.js'
import { exitCode } from '../../src/configuration/limits.js'
import { resolveSettings, type StartConfiguration } from '../../src/configuration/start-configuration.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import type { Host } from '../../src/host/host.js'
import { type Log, silentLog } from '../../src/host/runtime/log.js'
import { describeLoopback, predictOpenPorts, warnAboutNextStart } from '../../src/shell/listen-addresses.js'
import { bindPorts } from '../../src/shell/listeners.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { startServer } from '../../src/shell/running-server.js'
import { value } from '../support/decoded.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { eventLine, messageWith, tagged } from '../support/messages.js'

const NAMES: Readonly<Record<string, readonly string[]>> = {
  localhost: ['::1', '127.0.0.1'],
  debian: ['127.0.1.1'],
  alias: ['127.0.1.1'],
  one: ['10.0.0.1'],
  both: ['127.0.1.1', '10.0.0.1'],
  remote: ['10.0.0.2'],
}

/** Returns a host that only records its ports, because a test must not listen beyond loopback. */
const recordingHost = (names = NAMES) => {
  const bound = new Set<object>()
  const host: Host = {
    ...nodeHost,
    lookup: async (name) => names[name] ?? (/[.:]/.test(name) ? [name] : Promise.reject(new Error(name))),
    listen: async ({ ip = '::', port }) => {
      const listener = { ip, port, close: () => void bound.delete(listener) }
      bound.add(listener)
      return listener
    },
  }
  return { bound, host }
}

/** `members` has the hosts of each member, beginning with this server's. Spaces separate the members and the lines. */
const configurationOf = (members: string, lines = '', dataDir = '/d'): StartConfiguration => {
  const servers = members.split(' ').map((hosts, index) => {
    const addresses = hosts.split('|').map((host) => `${host}:${2888 + index}:${3888 + index}`)
    return `server.${index + 1}=${addresses.join('|')}`
  })
  const keys = `serverId=1 initLimit=1 syncLimit=1 multiAddress.enabled=true ${lines}`.split(' ')
  const { settings } = value(parse([`dataDir=${dataDir}`, ...keys, ...servers].join('\n'), 'zoo.cfg'))
  const resolved = value(resolveSettings(settings, 'zoo.cfg', { path: 'myid', text: undefined }))
  const quorumTls = resolved.quorumTls && { ...resolved.quorumTls, keys: { credentials: {}, fingerprint: '' } }
  return { ...resolved, adminServer: undefined, clientTls: undefined, quorumTls }
}

/** Returns whether the server refuses to bind its ports, and expects that the prediction agrees. */
const isRefused = async (members: string, lines = '', names = NAMES): Promise<boolean> => {
  const [{ host }, configuration] = [recordingHost(names), configurationOf(members, lines)]
  const bound = await bindPorts(host, configuration, silentLog, new AbortController().signal)
  expect((await predictOpenPorts(host, configuration)) !== undefined).toBe(isLeft(bound))
  return isLeft(bound)
}

const STORES = 'ssl.quorum.keyStore.location=k ssl.quorum.trustStore.location=t'
const TLS = `${STORES} sslQuorum=true`

it.each([
  ['one remote', ''],
  ['10.0.0.1 remote', ''],
  ['0.0.0.0 remote', ''],
  ['[::] remote', ''],
  ['[2001:db8::1] remote', ''],
  ['[::ffff:10.0.0.1] remote', ''],
  ['both remote', ''],
  ['localhost|one remote', ''],
  ['debian remote', ''],
  ['debian unknown', ''],
  ['localhost localhost', 'quorumListenOnAllIPs=true'],
  ['one', 'standaloneEnabled=false'],
  ['one remote', 'plaintextBeyondLoopback=clients'],
  ['one remote', `${STORES} portUnification=true`],
  ['one remote', `${TLS} portUnification=true`],
  ['one remote', `${TLS} ssl.quorum.clientAuth=want`],
  ['one remote', `${TLS} ssl.quorum.clientAuth=none`],
])('refuses the members "%s" with "%s", unless plaintextBeyondLoopback is yes', async (members, lines) => {
  expect(await isRefused(members, lines)).toBe(true)
  expect(await isRefused(members, `${lines} plaintextBeyondLoopback=yes`)).toBe(false)
})

it.each([
  ['localhost remote', ''],
  ['127.0.0.5 remote', ''],
  ['[::1] remote', ''],
  ['[::ffff:127.0.0.1] remote', ''],
  ['debian debian', ''],
  ['debian alias', ''],
  ['debian remote', 'quorumListenOnAllIPs=false'],
  ['localhost localhost', 'clientPort=2181 admin.serverAddress=0.0.0.0'],
  ['one', 'clientPort=2181 quorumListenOnAllIPs=true'],
  ['one remote', TLS],
  ['one remote', `${TLS} plaintextBeyondLoopback=no`],
])('needs no decision for the members "%s" with "%s"', async (members, lines) => {
  expect(await isRefused(members, lines)).toBe(false)
})

it.each(['no', 'metrics'])('allows no more with plaintextBeyondLoopback=%s than by default', async (word) => {
  const line = `plaintextBeyondLoopback=${word}`
  expect(await isRefused('one remote', `${line} ${TLS} ssl.quorum.clientAuth=want`)).toBe(true)
  expect(await isRefused('localhost localhost', line, { localhost: ['10.0.0.1'] })).toBe(true)
})

it('predicts a refusal if its own name does not resolve', async () => {
  expect(await predictOpenPorts(recordingHost().host, configurationOf('unknown remote'))).toBeDefined()
})

it.each([
  ['debian alias', 'debian alias remote', 1],
  ['debian alias', 'debian alias alias', 0],
  ['debian alias', 'debian remote', 0],
])('warns about its next start only if "%s" gains a remote member: "%s"', async (listed, committed, warnings) => {
  const warn = vi.fn()
  await warnAboutNextStart(recordingHost().host, configurationOf(listed), configurationOf(committed).ensemble, { warn })
  expect(warn.mock.calls).toEqual(Array(warnings).fill([expect.any(String), 'port.loopback']))
})

it.each([
  ['debian alias remote', ['127.0.1.1'], messageWith(3, 'debian', '127.0.1.1', 'plaintextBeyondLoopback=yes')],
  ['debian remote', ['127.0.1.1', '10.0.0.1'], undefined],
  ['one alias', ['127.0.1.1'], undefined],
])('names a member of "%s" that cannot reach an election port on %j', (members, hosts, expected) => {
  const [election, names] = [{ hosts, port: 0, close: vi.fn() }, { ipsOf: (name: string) => NAMES[name] ?? [] }]
  expect(describeLoopback(configurationOf(members), election, names)).toEqual(expected)
})

it('refuses before it touches its directory, releases its ports, and names the address and both remedies', async () => {
  const [{ bound, host }, directory] = [recordingHost(), temporaryDirectory()]
  const errors: string[] = []
  const log: Log = { ...silentLog, error: (text, event) => void errors.push(tagged(text, event)) }
  const started = await startServer(host, configurationOf('both remote', '', directory), log)
  expect([started, readdirSync(directory), bound.size]).toEqual([left(exitCode.misconfigured), [], 0])
  const values = ['sslQuorum', '10.0.0.1', 'plaintextBeyondLoopback=yes', PLAINTEXT_VARIABLE, '#open-peer-ports']
  expect(errors).toEqual([expect.stringMatching(eventLine('port.refused', ...values))])
})
