/** Tests that the effective configuration parses back to the same settings. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ensembleProperties } from '../../src/membership/ensemble-keys.js'
import type { Entry } from '../../src/text/properties.js'
import { renderProperties } from '../../src/text/properties.js'
import { PROMETHEUS } from '../../src/configuration/keys.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { cipherSuites } from '../../src/configuration/cipher-suites.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { ensemble } from '../membership/arbitraries.js'
import { value } from '../support/decoded.js'

const settingsOf = (text: string) => value(parse(text, 'zoo.cfg')).settings

const BASE = { initLimit: 7, syncLimit: 3, standaloneEnabled: false, 'multiAddress.enabled': true }

const tlsLines = (prefix: string) => ({
  [`${prefix}keyStore.location`]: fc.constantFrom('/own.pem', '/with blank/store.p12'),
  [`${prefix}trustStore.location`]: fc.constant('/trust.pem'),
  [`${prefix}protocol`]: fc.constantFrom('TLS', 'TLSv1.2'),
  [`${prefix}enabledProtocols`]: fc.constantFrom('', '*', 'TLSv1.3', 'TLSv1.2,TLSv1.3'),
  [`${prefix}ciphersuites`]: fc.subarray([...cipherSuites]).map(String),
  [`${prefix}clientAuth`]: fc.constantFrom('none', 'want', 'need'),
  [`${prefix}crl`]: fc.boolean(),
})

/** Valid lines that cover each syntax. */
const lines = fc.record<Record<string, Entry[1]>>({
  dataDir: fc.string({ minLength: 1, maxLength: 30, unit: 'grapheme' }).map((name) => `/${name.trim()}/d`),
  dataLogDir: fc.constantFrom(undefined, '/log', 'C:\\zoo\\log', '/with blank/# ! = :'),
  tickTime: fc.integer({ min: 1, max: 10_000 }),
  snapCount: fc.integer(),
  snapshotSizeFactor: fc.constantFrom(-1, 0.5),
  'autopurge.purgeInterval': fc.constantFrom('2', '90s'),
  'snapshot.compression.method': fc.constantFrom('', 'gz', 'snappy'),
  forceSync: fc.constantFrom('yes', 'no'),
  skipACL: fc.constantFrom('yes', 'no'),
  secureClientPort: fc.constant(2281),
  secureClientPortAddress: fc.constantFrom(undefined, '::1', '[::]', 'example.org'),
  sslQuorum: fc.boolean(),
  ...tlsLines('ssl.'),
  ...tlsLines('ssl.quorum.'),
  'X509AuthenticationProvider.superUser': fc.constantFrom(undefined, 'CN=admin,O=example'),
  'admin.enableServer': fc.boolean(),
  'admin.forceHttps': fc.boolean(),
  'admin.commandURL': fc.constantFrom(undefined, '/zk/admin/'),
  'metricsProvider.className': fc.constantFrom(undefined, PROMETHEUS),
  '4lw.commands.whitelist': fc.constantFrom('*', 'srvr, mntr'),
})

describe('the zoo.cfg parser', () => {
  it('parses the effective configuration to the same settings', { tags: 'gate' }, async () => {
    await fc.assert(
      fc.property(lines, ensemble, (some, members) => {
        const text = renderProperties([...Object.entries({ ...BASE, ...some }), ...ensembleProperties(members)])
        const settings = settingsOf(text)
        expect(settings).toMatchObject({ ensemble: members, dataDir: some['dataDir'] })
        expect(settingsOf(settings.effectiveZooCfg)).toEqual(settings)
      }),
      { numRuns: 200 },
    )
  })

  it('never throws on arbitrary input', { tags: 'gate' }, async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 200 }), (text) => {
        parse(text, 'x')
        parse(`server.1=${text}\ngroup.1=${text}`, 'x')
      }),
      { numRuns: 250 },
    )
  })
})

describe('readStartConfiguration', () => {
  it('reports which file is missing', async () => {
    expect(await readStartConfiguration(nodeHost, '/nowhere/zoo.cfg')).toMatchObject({
      left: [{ kind: 'Unreadable', file: '/nowhere/zoo.cfg' }],
    })
  })
})

describe('the effective configuration', () => {
  it.each(['DigestAuthenticationProvider.superDigest', 'ssl.keyStore.password'])('hides %s and nothing else', (key) => {
    const { effectiveZooCfg } = settingsOf(`dataDir=/d\n${key}=super:c2VjcmV0`)
    expect(effectiveZooCfg).toContain(`${key}=***\n`)
    expect(effectiveZooCfg.replace(`${key}=***\n`, '')).toBe(settingsOf('dataDir=/d').effectiveZooCfg)
  })
})
