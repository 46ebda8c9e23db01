/** Tests that a plaintext port on a non-loopback address causes a warning or prevents startup. */
import { describe, expect, it } from 'vitest'
import { PLAINTEXT_VARIABLE, PROMETHEUS } from '../../src/configuration/keys.js'
import { plaintextPorts, resolveSettings, warningsOf } from '../../src/configuration/start-configuration.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { messageWith } from '../support/messages.js'

const ENSEMBLE = ['initLimit=10', 'syncLimit=5', 'server.1=a:1:2', 'server.2=b:1:2']
const LOCAL = [...ENSEMBLE, 'server.1=localhost:1:2']
const TLS = ['sslQuorum=true', 'ssl.quorum.keyStore.location=k', 'ssl.quorum.trustStore.location=t']

const configurationOf = (lines: readonly string[]) => {
  const parsed = parse(['dataDir=/data', ...lines].join('\n'), 'zoo.cfg')
  if (parsed._tag === 'Left') throw new Error(JSON.stringify(parsed.left))
  return resolveSettings(parsed.right.settings, 'zoo.cfg', { path: 'myid', text: '1' })
}

const portsOf = (lines: readonly string[]): readonly string[] => {
  const configuration = configurationOf(lines)
  return configuration._tag === 'Left' ? [] : plaintextPorts(configuration.right)
}

describe('the plaintext check', () => {
  it.each<[lines: readonly string[], open: readonly string[]]>([
    [['clientPort=2181'], ['0.0.0.0:2181']],
    [['clientPort=2181', 'clientPortAddress=localhost'], []],
    [['clientPort=2181', 'clientPortAddress=127.0.0.5'], []],
    [['clientPort=2181', 'clientPortAddress=127.example.org'], ['127.example.org:2181']],
    [['admin.serverAddress=0.0.0.0'], ['0.0.0.0:8080']],
    [['admin.serverAddress=0.0.0.0', 'admin.forceHttps=true', 'ssl.quorum.keyStore.location=k'], []],
    [[`metricsProvider.className=${PROMETHEUS}`], ['0.0.0.0:7000']],
    [ENSEMBLE, ['a:1', 'a:2']],
    [[...ENSEMBLE, ...TLS], []],
    [
      [...ENSEMBLE, ...TLS, 'portUnification=true'],
      ['a:1', 'a:2'],
    ],
  ])('finds that %j exposes %j', (lines, open) => {
    expect(portsOf(lines).flatMap((text) => text.match(/[\w.]+:\d+/g))).toEqual(open)
  })

  it.each([
    ['no', 'metricsProvider.httpHost=0.0.0.0', 'Left'],
    ['metrics', 'metricsProvider.httpHost=0.0.0.0', 'Right'],
    ['metrics', 'admin.serverAddress=0.0.0.0', 'Left'],
    ['metrics', 'clientPort=2181', 'Left'],
    ['clients', 'clientPort=2181', 'Right'],
    ['clients', 'admin.serverAddress=0.0.0.0', 'Right'],
  ])('plaintextBeyondLoopback=%s with the line %s returns %s', (value, line, tag) => {
    const lines = [`plaintextBeyondLoopback=${value}`, `metricsProvider.className=${PROMETHEUS}`, line]
    expect(configurationOf(lines)._tag).toBe(tag)
  })

  it('rejects an exposed port with plaintextBeyondLoopback=no', () => {
    const safe = 'plaintextBeyondLoopback=no'
    expect(configurationOf([safe, 'clientPort=2181'])).toMatchObject({
      left: [{ key: 'plaintextBeyondLoopback', reason: messageWith('0.0.0.0:2181') }],
    })
    expect(configurationOf([safe, 'clientPort=2181', 'clientPortAddress=::1'])._tag).toBe('Right')
  })
})

it.each<[lines: readonly string[], keys: readonly string[]]>([
  [ENSEMBLE, ['sslQuorum']],
  [[...ENSEMBLE, ...TLS], []],
  [[...ENSEMBLE, ...TLS, 'portUnification=true'], ['portUnification']],
  [[...ENSEMBLE, ...TLS, 'ssl.quorum.clientAuth=want'], ['ssl.quorum.clientAuth']],
  [LOCAL, []],
  [[...LOCAL, 'quorumListenOnAllIPs=true'], ['sslQuorum']],
  [[...ENSEMBLE, 'multiAddress.enabled=true', 'server.1=localhost:1:2|a:1:2'], ['sslQuorum']],
  [['server.1=a:1:2'], []],
])('warns that %j admits peers without a certificate because of %j', (lines, keys) => {
  const resolved = configurationOf([...lines, 'plaintextBeyondLoopback=yes', 'clientPort=2181'])
  if (resolved._tag === 'Left') throw new Error(JSON.stringify(resolved.left))
  const warnings = warningsOf(resolved.right, 'zoo.cfg', { path: 'myid', text: '1' }, resolved.right)
  expect(warnings.map(({ key }) => key).filter((key) => key !== 'plaintextBeyondLoopback')).toEqual(keys)
})

describe('the variable for plaintextBeyondLoopback', () => {
  const read = (text: string, line = '') =>
    parse(`dataDir=/data\n${line}`, 'zoo.cfg', undefined, { [PLAINTEXT_VARIABLE]: text })

  it.each([
    ['yes', 'yes'],
    [' no ', 'no'],
    ['', 'clients'],
  ])('with the value "%s", gives %s to a zoo.cfg without the key', (text, plaintextBeyondLoopback) => {
    expect(read(text)).toMatchObject({ right: { settings: { plaintextBeyondLoopback }, warnings: [] } })
  })

  it('yields to a line in zoo.cfg, with a warning', () => {
    expect(read('yes', 'plaintextBeyondLoopback=no')).toMatchObject({
      right: { settings: { plaintextBeyondLoopback: 'no' }, warnings: [{ file: PLAINTEXT_VARIABLE }] },
    })
  })

  it.each(['true', 'yes no', 'yes -Dzookeeper.skipACL=yes'])('is named in the error for the value "%s"', (text) => {
    expect(read(text)).toMatchObject({ left: [{ file: PLAINTEXT_VARIABLE }] })
  })
})
