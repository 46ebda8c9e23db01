/** Tests the TLS settings of client files. No slip in a file that asks for TLS may give plaintext. */
import * as fc from 'fast-check'
import { chain, isRight, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { clientTlsOf } from '../../src/configuration/client-tls.js'
import { parsePropertiesFile } from '../../src/configuration/properties-file.js'
import type { WrittenProperty } from '../../src/text/properties.js'
import { cover } from '../support/cover.js'
import { value } from '../support/decoded.js'
import { errorsIn, problem } from './problems.js'
import { withTypo } from './written-files.js'

const SECURE = 'zookeeper.client.secure'
const ON = `${SECURE}=true\n`
const TRUST_STORE = 'zookeeper.ssl.trustStore.location'

const read = (text: string) =>
  chain((lines: readonly WrittenProperty[]) => clientTlsOf(lines, 'file', String))(parsePropertiesFile(text, 'file'))

it.each([
  '# no settings',
  'zookeeper.request.timeout=5000\njute.maxbuffer=4194304\nzookeeper.sasl.client=false\nmy.program.secret=1',
  'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
  `${SECURE}=False\n${TRUST_STORE}=ca.pem`,
])('gives plaintext for %j', (text) => {
  expect(read(text)).toEqual(right(undefined))
})

it.each([
  `  ${SECURE} : TRUE  `,
  `${SECURE}=false\n${ON}`,
  `${ON}zookeeper.ssl.keyStore.type=PKCS12\nzookeeper.ssl.ocsp=false\nzookeeper.ssl.quorum.crl=x\nmy.program=1`,
])('gives TLS with its defaults for %j', (text) => {
  expect(value(read(text))).toMatchObject({ verifiesHost: true, protocols: ['TLSv1.2', 'TLSv1.3'], cipherSuites: [] })
})

it('reads the ssl keys, and drops insecure entries from a list', () => {
  const lines = ['hostnameVerification=false', 'crl=true', 'enabledProtocols=TLSv1.1,TLSv1.3', 'keyStore.location=a']
  expect(value(read(ON + lines.map((line) => `zookeeper.ssl.${line}\n`).join('')))).toMatchObject({
    verifiesHost: false,
    usesRevocationLists: true,
    protocols: ['TLSv1.3'],
    keyStore: { path: 'a' },
  })
})

it.each<readonly [string, string]>([
  ...['yes', '"true"', 'true # TLS', 'true;', ''].map((text) => [`${SECURE}=${text}`, SECURE] as const),
  ...[TRUST_STORE, SECURE.toUpperCase(), 'zookeeper.ssl.client.enable', 'secure', 'zookeper.clinet.secrue'].map(
    (key) => [`${key}=true`, key] as const,
  ),
  [`export ${ON}`, 'export'],
  [`zab.passwordFile=C:\\\n${ON}`, 'zab.passwordFile'],
  [`-D${ON}`, ''],
])('refuses %j, with advice that gives TLS', (text, key) => {
  expect(errorsIn(read(text))).toEqual([problem(`Invalid file:1 ${key}`, key === '' ? '-D' : ON.trim())])
})

it.each([
  [`${SECURE}=false`, SECURE, [1]],
  ['zookeeper.ssl.truststore.location=a', 'zookeeper.ssl.truststore.location', [TRUST_STORE]],
  ['ssl.trustStore.location=a', 'ssl.trustStore.location', [TRUST_STORE]],
  ['zookeeper.ssl.hostnameVerification=yes', 'zookeeper.ssl.hostnameVerification', ['true']],
  ['zookeeper.ssl.crl=true # on', 'zookeeper.ssl.crl', ['true']],
  ['zookeeper.ssl.enabledProtocols=TLSv1', 'zookeeper.ssl.enabledProtocols', ['TLSv1.3']],
  ['zookeeper.ssl.ocsp=true', 'zookeeper.ssl.ocsp', []],
  ['zookeeper.ssl.keyStore.type=PKCS11', 'zookeeper.ssl.keyStore.type', []],
  [`-D${TRUST_STORE}=a`, '', []],
] as const)('refuses %j after a line that enables TLS', (line, key, values) => {
  expect(errorsIn(read(ON + line))).toEqual([problem(`Invalid file:2 ${key}`, ...values)])
})

it.each(['hidden', '-----BEGIN PRIVATE KEY-----\nhidden', Buffer.from(ON, 'utf16le').toString()])(
  'refuses %j, which is no client file, and quotes none of it',
  (text) => {
    expect(read(text)).toMatchObject({ left: [{ line: 1, key: '' }] })
    expect(JSON.stringify(read(text))).not.toContain('hidden')
  },
)

it('never gives plaintext after a typo in a file that asks for TLS', async () => {
  const typos = Array.from(' \t\n\\=:.-_"xS\u200b\xa0')
  const classify = cover({ isRead: 2, isRefused: 50 })
  await fc.assert(
    fc.property(withTypo(fc.constant(`zab.auth=digest:bob\n${ON}`), typos), (text) => {
      classify({ isRead: isRight(read(text)), isRefused: !isRight(read(text)) })
      expect(read(text)).not.toEqual(right(undefined))
    }),
    { numRuns: 500 },
  )
})
