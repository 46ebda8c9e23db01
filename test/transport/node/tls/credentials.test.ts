// PEM key stores, and errors for unusable ones. pkcs12.test.ts covers PKCS#12.
import { execFileSync } from 'node:child_process'
import { createPrivateKey } from 'node:crypto'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { beforeAll, describe, expect, it } from 'vitest'
import { dialByTls } from '../../../../src/client/node/tls.js'
import { readCredentials } from '../../../../src/transport/node/tls/credentials.js'
import type { TlsSettings } from '../../../../src/configuration/tls-settings.js'
import { secret } from '../../../../src/service/secret.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { settingsFor } from './support.js'
import { lineWith } from '../../../support/messages.js'
import { value } from '../../../support/decoded.js'
import { sharedDirectory } from '../../../support/ensemble.js'

const directory = sharedDirectory()
const at = (name: string): string => join(directory, name)
let authority: Authority
let own: string

beforeAll(() => {
  authority = new Authority(directory)
  own = authority.issue({ subject: '/CN=own' })
})

const settingsWith = (choices: Partial<TlsSettings>): TlsSettings =>
  settingsFor({ prefix: 'ssl.', keyStore: storeAt(own), trustStore: storeAt(authority.file), ...choices })

const problemWith = async (stores: Partial<TlsSettings>) => {
  const read = await readCredentials(settingsWith(stores))
  return isLeft(read) ? read.left : undefined
}

describe('readCredentials', () => {
  it('loads revocation lists from the trust store and rejects missing or corrupt ones', async () => {
    expect(await problemWith({ usesRevocationLists: true })).toMatchObject({ code: 'NoRevocationList' })
    const list = authority.revoke()
    writeFileSync(at('trust-and-list.pem'), readFileSync(authority.file))
    appendFileSync(at('trust-and-list.pem'), list)
    const trustStore = storeAt(at('trust-and-list.pem'))
    const read = value(await readCredentials(settingsWith({ trustStore, usesRevocationLists: true })))
    expect(read.crl).toHaveLength(1)
    const damaged = at('trust-and-damaged-list.pem')
    writeFileSync(damaged, readFileSync(authority.file))
    appendFileSync(damaged, list.replace(/\n[^-\n]+\n/, '\n'))
    expect(await problemWith({ trustStore: storeAt(damaged), usesRevocationLists: true })).toMatchObject({
      code: 'RejectedByOpenSsl',
      key: 'ssl.trustStore.location',
      reason: expect.stringContaining('CRL'),
    })
  })

  it('ignores a certificate that is commented out', async () => {
    const [root, other] = [readFileSync(authority.file, 'utf8'), readFileSync(own, 'utf8')]
    writeFileSync(at('commented.pem'), root + other.replaceAll(/^/gm, '# '))
    const read = await readCredentials(settingsWith({ trustStore: storeAt(at('commented.pem')) }))
    expect(value(read).ca).toEqual([root])
  })

  it('refuses a PKCS#12 trust store that trusts none of its certificates', { tags: 'gate' }, async () => {
    const path = at('unmarked.p12')
    execFileSync('openssl', ['pkcs12', '-export', '-nokeys', '-in', own, '-passout', 'pass:a', '-out', path])
    const trustStore = { ...storeAt(path), password: secret('a') }
    expect(await problemWith({ trustStore })).toMatchObject({ code: 'NoCertificate' })
  })

  it('sends the issuers from the key store, but trusts only the trust store', async () => {
    const [issuer, unrelated] = [authority.file, new Authority(directory, 'unrelated').file]
    const textOf = (file: string): string => readFileSync(file, 'utf8')
    writeFileSync(at('chain.pem'), [unrelated, issuer, own].map(textOf).join('a comment\n'))
    const { ca, cert } = value(await readCredentials(settingsFor({ keyStore: storeAt(at('chain.pem')) })))
    expect([ca, cert]).toEqual([[], textOf(own).replace(textOf(own.replace('.pem', '.key')), textOf(issuer))])
  })

  it('decrypts a key with the password, or with a password file without its final newline', async () => {
    const encryption = { type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' } as const
    const key = createPrivateKey(readFileSync(own)).export(encryption)
    writeFileSync(at('locked.pem'), readFileSync(own, 'utf8').replace(/-----BEGIN PRIVATE[^]*/, key))
    writeFileSync(at('password'), 'secret\r\n')
    const [right, wrong] = [secret('secret'), secret('wrong')]
    for (const [password, passwordPath, code] of [
      [right, undefined, undefined],
      [wrong, at('password'), undefined],
      [wrong, undefined, 'WrongPassword'],
      [undefined, undefined, 'NoPassword'],
      [right, at('missing'), 'Unreadable'],
    ] as const)
      expect((await problemWith({ keyStore: { path: at('locked.pem'), password, passwordPath } }))?.code).toBe(code)
  })

  it.each([[['TLSv1.2']], [['TLSv1.3']], [['TLSv1.2', 'TLSv1.3']]] as const)('allows only %j', async (protocols) => {
    const { maxVersion, minVersion } = value(await readCredentials(settingsFor({ protocols })))
    expect([minVersion, maxVersion]).toEqual([protocols[0], protocols.at(-1)])
  })

  it.each([
    ['a byte-order mark', (text: string) => Buffer.from(`\ufeff${text}`)],
    ['UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 in big-endian order', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
    ['CRLF', (text: string) => Buffer.from(text.replaceAll('\n', '\r\n'))],
    ['indented blocks', (text: string) => Buffer.from(text.includes('-----') ? text.replaceAll(/^/gm, ' \t') : text)],
    ['no final newline', (text: string) => Buffer.from(text.trimEnd())],
  ])('reads stores, revocation lists and password files with %s, and so does the client', async (_, save) => {
    const encryption = { type: 'sec1', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'sécret' } as const
    const key = createPrivateKey(readFileSync(own)).export(encryption)
    const store = readFileSync(own, 'utf8').replace(/-----BEGIN PRIVATE[^]*/, key)
    const trust = readFileSync(authority.file, 'utf8') + authority.revoke()
    const read = async (encode: (text: string) => Buffer) => {
      for (const [name, text] of Object.entries({ store, trust, word: 'sécret\n' }))
        writeFileSync(at(name), encode(text))
      const keyStore = { ...storeAt(at('store')), passwordPath: at('word') }
      return value(
        await readCredentials(settingsWith({ keyStore, trustStore: storeAt(at('trust')), usesRevocationLists: true })),
      )
    }
    expect(await read(save)).toEqual(await read((text) => Buffer.from(text)))
    expect(() =>
      dialByTls({ ca: save(trust), cert: save(store), key: save(store), passphrase: 'sécret' }),
    ).not.toThrow()
  })

  it('names a password file in another encoding, instead of calling the password wrong', async () => {
    writeFileSync(at('latin'), 'sécret', 'latin1')
    expect(await problemWith({ keyStore: { ...storeAt(own), passwordPath: at('latin') } })).toMatchObject({
      code: 'Unreadable',
      reason: expect.stringMatching(lineWith(at('latin'), 'UTF-8')),
    })
  })

  it('reports why a store is unusable', async () => {
    const key = readFileSync(own.replace('.pem', '.key'))
    writeFileSync(at('key-only.pem'), key)
    writeFileSync(at('others-key.pem'), readFileSync(authority.file))
    appendFileSync(at('others-key.pem'), key)
    writeFileSync(at('cut.pem'), readFileSync(own).subarray(0, 300))
    writeFileSync(at('text'), 'hello')
    writeFileSync(at('old.jks'), Buffer.from('feedfeed00000002', 'hex'))
    writeFileSync(at('old.jceks'), Buffer.from('cececece00000002', 'hex'))
    const expired = authority.issue({ subject: '/O=example/CN=late', days: -1 })
    for (const [file, code, ...values] of [
      [at('missing'), 'Unreadable'],
      [at('key-only.pem'), 'NoCertificate'],
      [at('others-key.pem'), 'NoCertificate'],
      [authority.file, 'NoKey'],
      [at('cut.pem'), 'Damaged'],
      [at('text'), 'UnsupportedFormat'],
      [at('old.jks'), 'UnsupportedFormat', 'JKS'],
      [at('old.jceks'), 'UnsupportedFormat', 'JKS'],
      [expired, 'Expired', 'O=example, CN=late'],
    ] as const)
      expect(await problemWith({ keyStore: storeAt(file) })).toMatchObject({
        code,
        file,
        key: 'ssl.keyStore.location',
        reason: expect.stringMatching(lineWith(...values)),
      })
    expect(await problemWith({ trustStore: storeAt(own.replace('.pem', '.key')) })).toMatchObject({
      code: 'NoCertificate',
    })
  })
})

describe('a server with a CA from zab init', () => {
  const ours = new Authority(directory, 'authority 2026-01-02T03:04:05')
  const next = new Authority(directory, 'authority 2027-01-02T03:04:05')
  const owner = { id: 2, hosts: ['other.test', 'localhost'] }

  it.each([
    ['no key store', undefined],
    ['a certificate for only one of its hosts', storeAt(ours.issue({ subject: '/CN=server-2' }))],
    ['a certificate for any host that names no server', storeAt(ours.issue({ names: 'DNS:proxy.test' }))],
  ])('accepts %s, while it also trusts a second such CA', async (_, keyStore) => {
    writeFileSync(at('both.pem'), [next, ours].map(({ file }) => readFileSync(file, 'utf8')).join(''))
    expect(await problemWith({ keyStore, owner, trustStore: storeAt(at('both.pem')) })).toBeUndefined()
  })
})
