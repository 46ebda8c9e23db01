/** Tests that the TLS keys of zoo.cfg produce complete settings, or an error that names the missing key. */
import { describe, expect, it } from 'vitest'
import { cipherSuites } from '../../src/configuration/cipher-suites.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { errorsIn, problem, summarize } from './problems.js'
import { value } from '../support/decoded.js'

const ENSEMBLE = 'dataDir=/d\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n'
const STORES = 'ssl.quorum.keyStore.location=/own.pem\nssl.quorum.trustStore.location=/trust.pem\n'

const read = (lines: string) => parse(`${ENSEMBLE}${lines}`, 'zoo.cfg')

const settingsOf = (lines: string) => value(read(lines))

const warningsOf = (lines: string) => settingsOf(lines).warnings.map(summarize)

const errorsOf = (lines: string) => errorsIn(read(lines))

describe('TLS between servers', () => {
  it('needs a key store and a trust store', () => {
    expect(errorsOf('sslQuorum=true')).toContainEqual(problem('Missing zoo.cfg:0 ssl.quorum.keyStore.location'))
    expect(errorsOf('portUnification=true')).toContainEqual(problem('Missing zoo.cfg:0 ssl.quorum.trustStore.location'))
    expect(settingsOf(`sslQuorum=true\n${STORES}`).settings.quorumTls).toMatchObject({
      keyStore: { path: '/own.pem' },
      protocols: ['TLSv1.2', 'TLSv1.3'],
      cipherSuites,
      clientAuth: 'need',
      verifiesHost: true,
    })
  })

  it('warns if key stores are configured while quorum TLS is off', () => {
    expect(warningsOf(STORES)).toEqual([problem('Warning zoo.cfg:7 ssl.quorum.keyStore.location', 'sslQuorum=true')])
    expect(warningsOf('ssl.keyStore.location=/own.pem')).toEqual([
      problem('Warning zoo.cfg:7 ssl.keyStore.location', 'secureClientPort'),
    ])
    expect(parse(`dataDir=/d\n${STORES}`, 'zoo.cfg')).toMatchObject({ right: { settings: { standalone: true } } })
  })

  it('drops insecure protocols and cipher suites with a warning, and fails if none remain', () => {
    const some = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA'
    const lines = `sslQuorum=true\n${STORES}ssl.quorum.enabledProtocols=TLSv1.1,TLSv1.2\nssl.quorum.ciphersuites=${some}`
    const { settings, warnings } = settingsOf(lines)
    expect(settings.quorumTls).toMatchObject({
      protocols: ['TLSv1.2'],
      cipherSuites: ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
    })
    expect(warnings.map(summarize)).toEqual([
      problem('Warning zoo.cfg:10 ssl.quorum.enabledProtocols', 'TLSv1.1'),
      problem('Warning zoo.cfg:11 ssl.quorum.ciphersuites', 'TLS_RSA_WITH_AES_128_CBC_SHA'),
    ])
    expect(errorsOf(`sslQuorum=true\n${STORES}ssl.quorum.enabledProtocols=SSLv3`)).toEqual([
      problem('Invalid zoo.cfg:10 ssl.quorum.enabledProtocols'),
    ])
    expect(errorsOf(`sslQuorum=true\n${STORES}ssl.quorum.protocol=TLSv1.1`)).toEqual([
      problem('Invalid zoo.cfg:10 ssl.quorum.protocol', 'tlsv1.1'),
    ])
  })

  it.each([
    ['', true],
    ['portUnification=true', true],
    ['ssl.quorum.clientHostnameVerification=true', true],
    ['ssl.quorum.clientHostnameVerification=false', false],
    ['ssl.quorum.hostnameVerification=false', false],
  ])('with the line "%s", verifies the host of a member (%s), and never its source address', (line, isVerified) => {
    expect(settingsOf(`sslQuorum=true\n${STORES}${line}`).settings).toMatchObject({
      membersProveTheirHost: isVerified,
      quorumTls: { verifiesClientHost: false },
    })
  })
})

describe('TLS for the admin server', () => {
  it('uses the quorum key store even without sslQuorum, and requires client certificates only if configured', () => {
    expect(errorsOf('admin.forceHttps=true')).toEqual([problem('Missing zoo.cfg:0 ssl.quorum.keyStore.location')])
    const only = settingsOf('admin.forceHttps=true\nssl.quorum.keyStore.location=/own.pem').settings
    expect([only.quorumTls, only.adminServer]).toMatchObject([
      undefined,
      { maySpeakPlaintext: false, tls: { keyStore: { path: '/own.pem' }, clientAuth: 'none' } },
    ])
    const both = settingsOf(`admin.portUnification=true\nadmin.needClientAuth=true\n${STORES}`).settings
    expect(both.adminServer).toMatchObject({ maySpeakPlaintext: true, tls: { clientAuth: 'need' } })
    expect(warningsOf('admin.needClientAuth=true')).toEqual([
      problem('Warning zoo.cfg:7 admin.needClientAuth', 'admin.forceHttps=true'),
    ])
  })
})

describe('TLS for clients', () => {
  it('uses a dedicated port or shares the plaintext port', () => {
    expect(errorsOf('secureClientPortAddress=::1')).toEqual([
      problem('Invalid zoo.cfg:7 secureClientPortAddress', 'secureClientPort=2281'),
    ])
    expect(errorsOf('client.portUnification=true')).toContainEqual(problem('Missing zoo.cfg:0 ssl.keyStore.location'))
    const lines = 'secureClientPort=2281\nssl.keyStore.location=/own.p12\nssl.clientAuth=none'
    expect(settingsOf(lines).settings).toMatchObject({ secureClientAddress: { port: 2281 }, clientsMaySpeakTls: false })
    expect(warningsOf(lines.replace('none', 'want'))).toEqual([problem('Warning zoo.cfg:0 ssl.trustStore.location')])
    expect(errorsOf(lines.replace('none', 'need'))).toEqual([problem('Missing zoo.cfg:0 ssl.trustStore.location')])
  })

  it('is required for the x509 scheme', () => {
    expect(warningsOf('X509AuthenticationProvider.superUser=CN=a')).toEqual([
      problem('Warning zoo.cfg:7 X509AuthenticationProvider.superUser', 'secureClientPort'),
    ])
    expect(warningsOf('enforce.auth.enabled=true\nenforce.auth.schemes=x509')).toEqual([
      problem('Warning zoo.cfg:8 enforce.auth.schemes', 'secureClientPort'),
    ])
  })
})
