/** Every key has its place: an effect, none and a reason, a refusal, or a warning that it is unknown. */
import { describe, expect, it } from 'vitest'
import { readText } from '../../../src/shell/configuration/codecs.js'
import type { KeyRow } from '../../../src/shell/configuration/codecs.js'
import { EFFECTIVE_KEYS, rowsByKey } from '../../../src/shell/configuration/effective-keys.js'
import type { EffectiveKey, ValueOf } from '../../../src/shell/configuration/effective-keys.js'
import { zooCfgOf } from '../../../src/shell/configuration/image-variables.js'
import { whyWithoutEffect } from '../../../src/shell/configuration/keys.js'
import { isSecurityKey } from '../../../src/shell/configuration/security-keys.js'
import { valuesOf } from '../../../src/shell/configuration/values.js'
import { NO_ENSEMBLE, PROMETHEUS, parse, readSettings } from '../../../src/shell/configuration/zoo-cfg.js'
import { messageWith } from '../../support/messages.js'

const read = (line: string) => parse(`dataDir=/d\n${line}`, 'zoo.cfg')

/** The first error, warning or note, as `kind: key`. */
const outcome = (line: string): string => {
  const result = read(line)
  if (result._tag === 'Left') return `${result.left[0]?.kind}: ${result.left[0]?.key}`
  const { notes, warnings } = result.right
  if (notes[0] !== undefined) return `note: ${notes[0].key}`
  return warnings[0] === undefined ? 'fine' : `warning: ${warnings[0].key}`
}

/** Of the zoo.cfg that the official image writes, that of Bitnami's, of charts and of operators. */
const WRITTEN = [
  'admin.serverPort=8080',
  'admin.enableServer=true',
  'autopurge.purgeInterval=0',
  'autopurge.snapRetainCount=3',
  'initLimit=5',
  'maxClientCnxns=60',
  'standaloneEnabled=true',
  'syncLimit=2',
  'tickTime=2000',
  'quorumListenOnAllIPs=true',
  'preAllocSize=65536',
  'snapCount=100000',
  'maxCnxns=0',
  'reconfigEnabled=false',
  '4lw.commands.whitelist=srvr, mntr',
  'maxSessionTimeout=40000',
  'minSessionTimeout=4000',
  'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
  'metricsProvider.httpPort=7000',
  'globalOutstandingLimit=1000',
  'fsync.warningthresholdms=1000',
  'extendedTypesEnabled=true',
  'sslQuorum=false',
  'portUnification=false',
  'quorum.auth.enableSasl=false',
  'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  'tcpKeepAlive=true',
  'leaderServes=yes',
  'electionPortBindRetry=0',
  'cnxTimeout=5',
  'audit.enable=false',
  'snapshot.trust.empty=true',
]

const REFUSED = [
  'SSLQuorum=TRUE',
  'ssl.ocsp=true',
  'ssl.authProvider=custom',
  'ssl.quorum.context.supplier.class=x.Y',
  'client.secure=true',
  'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'requireClientAuthScheme=sasl',
  'DigestAuthenticationProvider.enabled=false',
  'SASLAuthenticationProvider.superPassword=secret',
  'IPAuthenticationProvider.usexforwardedfor=true',
  'kerberos.removeHostFromPrincipal=true',
  'allowSaslFailedClients=true',
  'metricsProvider.ssl.keyStore.location=/k',
  'letAnySaslUserDoX=true',
  'ensembleAuthName=one',
  'security.auth_to_local=DEFAULT',
]

/** What a server reads that has everything switched on on which other keys depend. */
const keysRead = (): ReadonlySet<string> => {
  const lines = [
    'dataDir=/d',
    'enforce.auth.enabled=true',
    'localSessionsEnabled=true',
    `metricsProvider.className=${PROMETHEUS}`,
    'audit.enable=true',
  ]
  const switches = lines.map((text, line) => {
    const [key = '', value = ''] = text.split('=')
    return { key, value, line }
  })
  const values = valuesOf(switches, 'zoo.cfg', { errors: [], warnings: [] })
  const seen = new Set<string>()
  const read = <K extends EffectiveKey>(key: K): ValueOf<K> => {
    seen.add(key)
    return values.read(key)
  }
  const text = (key: EffectiveKey): string | undefined => {
    seen.add(key)
    return values.text(key)
  }
  const secret = (key: EffectiveKey): undefined => {
    text(key)
    return undefined
  }
  readSettings({ ...values, read, secret, text }, NO_ENSEMBLE)
  return seen
}

/** They say where servers are, or are only checked: `parse` reads them itself. */
const READ_BEFORE = ['peerType', 'dynamicConfigFile', 'multiAddress.enabled']

describe('the table of keys', () => {
  it('has keys that are nothing else', () => {
    for (const key of Object.keys(EFFECTIVE_KEYS))
      expect([whyWithoutEffect(key), isSecurityKey(key)], key).toEqual([undefined, false])
  })

  it('has only rows that are read; the compiler sees to it that no others are', () => {
    const seen = keysRead()
    expect(Object.keys(EFFECTIVE_KEYS).filter((key) => !seen.has(key))).toEqual(READ_BEFORE)
  })

  it.each(Object.keys(EFFECTIVE_KEYS) as EffectiveKey[])('has a default of %s that reads as it is written', (key) => {
    const check = <K extends EffectiveKey>(name: K): void => {
      const row: KeyRow<ValueOf<K>> = rowsByKey[name]
      const text = row.codec.encode(row.byDefault)
      if (text !== '') expect(readText(row, key, text)).toEqual({ kind: 'Fits', value: row.byDefault })
      expect([row.does, row.remedy(key)]).not.toContain('')
    }
    check(key)
  })

  it.each(WRITTEN)('starts with %s, which images write', (line) => {
    expect(read(line)._tag).toBe('Right')
    expect(outcome(line)).not.toMatch(/^warning/)
  })

  it('says of a key without effect why, once, with the prefix and without', () => {
    expect(outcome('zookeeper.cnxTimeout=5')).toBe('note: zookeeper.cnxTimeout')
    expect(outcome('metricsProvider.exportJvmInfo=true')).toBe('note: metricsProvider.exportJvmInfo')
    expect(outcome('jaasLoginRenew=3600000')).toBe('note: jaasLoginRenew')
    expect(outcome('fooBar=1')).toBe('warning: fooBar')
    expect(read('snapCount=9\nzookeeper.snapCount=7')).toMatchObject({
      right: { settings: { snapCount: 7 }, warnings: [{ line: 2, key: 'snapCount', reason: messageWith(3) }] },
    })
  })
})

describe('a key that asks for security that is not there', () => {
  it.each(REFUSED)('%s keeps the server from starting, with the prefix too', (line) => {
    const key = line.slice(0, line.indexOf('='))
    expect(outcome(line)).toBe(`Unsupported: ${key}`)
    expect(outcome(`zookeeper.${line}`)).toBe(`Unsupported: zookeeper.${key}`)
  })

  it.each(REFUSED.filter((line) => !line.startsWith('Digest')))('%s does not when it is empty or off', (line) => {
    const key = line.slice(0, line.indexOf('='))
    for (const value of ['', 'false']) expect(outcome(`${key}=${value}`)).toBe('fine')
  })

  it('is known by its family, though its name is not', () => {
    for (const key of [
      'ssl.tomorrow',
      'sslTomorrow',
      'secureTomorrow',
      'quorum.ssl.x',
      'authProvider.9',
      'kerberosX',
      'tls',
    ])
      expect(outcome(`${key}=x`)).toBe(`Unsupported: ${key}`)
  })

  it('may ask for what there is anyway', () => {
    for (const line of [
      'DigestAuthenticationProvider.enabled=true',
      'DigestAuthenticationProvider.digestAlg=SHA1',
      'authProvider.1=org.apache.zookeeper.server.auth.IPAuthenticationProvider',
    ])
      expect(outcome(line)).toBe('fine')
  })

  it('is one error a key, with its line and a remedy', () => {
    const result = read('ssl.ocsp=true\nauthProvider.1=x')
    expect(result).toMatchObject({ left: [{ line: 2 }, { line: 3 }] })
    if (result._tag === 'Left')
      expect(result.left.every(({ reason, remedy }) => reason !== '' && remedy !== '')).toBe(true)
  })
})

describe('SASL between servers', () => {
  const switches = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].flatMap((name) => [
    `quorum.auth.${name}`,
    `zookeeper.quorum.auth.${name}`,
  ])

  it.each(switches)('refuses %s=true and recommends TLS', (key) => {
    const refusal = { kind: 'Unsupported', key, remedy: messageWith('TLS', 'sslQuorum', 'docs/migrate.md') }
    expect(read(`${key}=true`)).toMatchObject({ left: [{ ...refusal, line: 2 }] })
    expect(read(`${key}=false\n${key}=TRUE`)).toMatchObject({ left: [{ ...refusal, line: 3 }] })
    expect(zooCfgOf({ ZOO_CFG_EXTRA: `${key}=true` })).toMatchObject({ left: [{ ...refusal, file: 'ZOO_CFG_EXTRA' }] })
  })

  it.each(switches)('accepts %s=false', (key) => {
    expect(outcome(`${key}=false`)).toBe('fine')
    expect(outcome(`${key}=true\n${key}=false`)).toBe('fine')
  })

  it.each([
    'quorum.auth.learner.saslLoginContext',
    'zookeeper.quorum.auth.server.saslLoginContext',
    'quorum.auth.kerberos.servicePrincipal',
  ])('accepts %s, which does not enable it', (key) => {
    expect(outcome(`${key}=name`)).toBe(`note: ${key}`)
  })
})

describe.each(['observerMasterPort', 'zookeeper.observerMasterPort'])('%s', (key) => {
  it('is refused with a remedy that names the leader', () => {
    const refused = { left: [{ kind: 'Unsupported', key, remedy: messageWith('leader', 'docs/migrate.md') }] }
    expect(read(`${key}=2191`)).toMatchObject(refused)
    expect(zooCfgOf({ ZOO_CFG_EXTRA: `${key}=2191` })).toMatchObject(refused)
  })

  it('is accepted with the value 0, which earlier versions wrote', () => {
    expect(outcome(`${key}=0`)).toBe(`note: ${key}`)
  })
})

it.each(['true', 'false'])('accepts admin.restore.enabled=%s as a key without effect', (value) => {
  expect(outcome(`admin.restore.enabled=${value}`)).toBe('note: admin.restore.enabled')
})
