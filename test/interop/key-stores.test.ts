// Reads key stores and trust stores written by openssl and by Java's keytool.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { secret } from '../../src/service/secret.js'
import { readCredentials } from '../../src/transport/node/tls/credentials.js'
import type { TlsSettings } from '../../src/configuration/tls-settings.js'
import { limits } from '../../src/configuration/limits.js'
import { settingsFor } from '../transport/node/tls/support.js'
import { startStandalone } from '../support/standalone.js'
import { Authority, storeAt } from '../support/certificates.js'
import { sharedDirectory } from '../support/ensemble.js'
import { messageWith } from '../support/messages.js'
import { freePort } from '../support/ports.js'
import { value } from '../support/decoded.js'

const directory = sharedDirectory()
const at = (name: string): string => join(directory, name)
const authority = new Authority(directory)
const own = authority.issue({ subject: '/CN=own' })
const password = secret('secret')

const run = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' })

const read = (choices: Partial<TlsSettings>) =>
  readCredentials(
    settingsFor({ prefix: 'ssl.', keyStore: storeAt(own), trustStore: storeAt(authority.file), ...choices }),
  )

const credentialsOf = async (choices: Partial<TlsSettings>) => value(await read(choices))

const errorOf = async (choices: Partial<TlsSettings>) => {
  const result = await read(choices)
  return isLeft(result) ? result.left : undefined
}

describe('a store from openssl', () => {
  const pkcs12 = (name: string, ...args: readonly string[]) => {
    run('openssl', 'pkcs12', '-export', '-in', own, '-passout', 'pass:secret', '-out', at(name), ...args)
    return storeAt(at(name))
  }

  it('can be read in PEM format', async () => {
    const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', at('openssl.key')]
    const cert = run('openssl', 'req', '-x509', '-subj', '/CN=openssl', ...newKey)
    const key = readFileSync(at('openssl.key'), 'utf8')
    const store = storeAt(at('openssl.pem'))
    writeFileSync(store.path, cert + key)
    expect(await credentialsOf({ keyStore: store, trustStore: store })).toMatchObject({ cert, key, ca: [cert] })
  })

  it('gives the same credentials from PKCS#12 as from PEM, regardless of the file extension', async () => {
    const pem = await credentialsOf({})
    expect(pem.ca).toHaveLength(1)
    const store = pkcs12('own.jks', '-certfile', authority.file)
    // An issuer in the key store extends the certificate chain, but not the list of trusted authorities.
    const expected = { ...pem, cert: `${String(pem.cert)}${String(pem.ca)}` }
    expect(await credentialsOf({ keyStore: { ...store, password } })).toEqual(expected)
    writeFileSync(at('password'), 'secret\n')
    expect(await credentialsOf({ keyStore: { ...store, passwordPath: at('password') } })).toEqual(expected)
  })

  it('fails with different errors for a missing and a wrong password', async () => {
    const store = pkcs12('locked.p12')
    expect(await errorOf({ keyStore: { ...store, password } })).toBeUndefined()
    const missing = await errorOf({ keyStore: store })
    const wrong = await errorOf({ keyStore: { ...store, password: secret('Secret') } })
    for (const error of [missing, wrong])
      expect(error).toMatchObject({ kind: 'Invalid', file: store.path, key: 'ssl.keyStore.location' })
    expect([missing?.code, wrong?.code]).toEqual(['NoPassword', 'WrongPassword'])
  })

  it('reports a wrong password even if the decrypted padding is valid by chance', { tags: 'full' }, async () => {
    const store = pkcs12('fast.p12', '-nomac', '-noiter', '-certpbe', 'AES-256-CBC')
    for (let attempt = 0; attempt < 1000; attempt += 1)
      expect((await errorOf({ keyStore: { ...store, password: secret(`wrong${attempt}`) } }))?.code).toBe(
        'WrongPassword',
      )
  })

  it.each([
    '-nomac',
    '-nomaciter',
    '-macalg sha224',
    '-keypbe PBE-SHA1-3DES',
    '-keypbe NONE -certpbe NONE',
    '-legacy',
    '-certpbe PBE-SHA1-3DES',
  ])('can be read when written with %s', async (options) => {
    const keyStore = { ...pkcs12('variant.p12', ...options.split(' ')), password }
    expect(await credentialsOf({ keyStore })).toEqual(await credentialsOf({}))
  })

  it('can be read if it has 1,500 certificates', { tags: 'full' }, async () => {
    writeFileSync(at('many.pem'), readFileSync(authority.file, 'utf8').repeat(1499))
    const trustStore = { ...pkcs12('many.p12', '-certfile', at('many.pem')), password }
    expect((await credentialsOf({ trustStore })).ca).toHaveLength(1500)
  })

  it('is rejected if its MAC does not match', async () => {
    const keyStore = { ...pkcs12('mac.p12', '-keypbe', 'NONE', '-certpbe', 'NONE'), password: secret('other') }
    expect(await errorOf({ keyStore })).toMatchObject({ code: 'WrongPassword' })
  })

  it.each(['PBE-SHA1-RC2-40', 'PBE-SHA1-3DES'])('checks the password of %s without a MAC', async (scheme) => {
    // This password has non-ASCII characters, and spans two blocks of the key derivation.
    const long = 'é€'.repeat(20)
    const options = ['-legacy', '-nomac', '-keypbe', 'NONE', '-certpbe', scheme, '-passout', `pass:${long}`]
    const store = pkcs12('long.p12', ...options)
    expect(await credentialsOf({ keyStore: { ...store, password: secret(long) } })).toEqual(await credentialsOf({}))
    expect(await errorOf({ keyStore: { ...store, password } })).toMatchObject({ code: 'WrongPassword' })
  })

  it.each(['PBE-SHA1-RC4-128', 'DES-EDE3-CBC'])('must be converted to PEM if it uses %s', async (scheme) => {
    const keyStore = { ...pkcs12('other.p12', '-legacy', '-certpbe', scheme), password }
    const command = 'pkcs12 -legacy -nodes'
    expect(await errorOf({ keyStore })).toMatchObject({ code: 'Damaged', remedy: messageWith(command) })
    run('openssl', ...command.split(' '), '-in', keyStore.path, '-out', at('other.pem'), '-passin', 'pass:secret')
    expect(await credentialsOf({ keyStore: storeAt(at('other.pem')) })).toEqual(await credentialsOf({}))
  })

  it.each([
    ['MAC', '-keypbe NONE -certpbe NONE'],
    ['key', '-nomac -certpbe NONE'],
    ['certificates', '-nomac -keypbe NONE -certpbe AES-256-CBC'],
    ['legacy certificates', '-nomac -keypbe NONE -certpbe PBE-SHA1-3DES'],
  ])('is rejected if the iteration count of its %s exceeds the limit', async (_, options) => {
    const keyStore = { ...pkcs12('slow.p12', '-iter', '32768', ...options.split(' ')), password }
    const bytes = readFileSync(keyStore.path)
    // Patch the three-byte INTEGER, because openssl would take seconds to write such a store.
    bytes.writeUIntBE(limits.keyStoreIterations + 1, bytes.indexOf('0203008000', 0, 'hex') + 2, 3)
    writeFileSync(keyStore.path, bytes)
    expect(await errorOf({ keyStore })).toMatchObject({
      code: 'Damaged',
      reason: messageWith(limits.keyStoreIterations),
    })
  })

  it('can be used by the compiled server', async () => {
    const port = await freePort()
    const server = await startStandalone('zab', at('server'), [
      `secureClientPort=${port}`,
      'secureClientPortAddress=127.0.0.1',
      `ssl.keyStore.location=${pkcs12('server.p12').path}`,
      'ssl.keyStore.password=secret',
      `ssl.trustStore.location=${authority.file}`,
    ])
    onTestFinished(() => server.kill())
    const socket = connect({ host: '127.0.0.1', port, ...(await credentialsOf({})) })
    socket.write('ruok')
    expect(await text(socket)).toBe('imok')
  })
})

describe('a trust store from keytool', () => {
  const importAuthority = (name: string, type: string, ...options: readonly string[]) => {
    const args = ['-importcert', '-noprompt', '-alias', 'a', '-file', authority.file, '-storepass', 'secret']
    run('keytool', ...args, '-keystore', at(name), '-storetype', type, ...options)
    return storeAt(at(name))
  }

  it('gives the same credentials from PKCS#12 as from PEM', async () => {
    const trustStore = { ...importAuthority('trust.p12', 'PKCS12'), password }
    expect(await credentialsOf({ trustStore })).toEqual(await credentialsOf({}))
  })

  it("ends chains at an imported issuing CA, but not at the issuer of the store's own key", async () => {
    const [ours, imported] = [
      new Authority(directory, 'ours', authority),
      new Authority(directory, 'imported', authority),
    ]
    const trustStore = { ...storeAt(at('both.p12')), password }
    run('openssl', 'pkcs12', '-export', '-in', ours.issue(), '-passout', 'pass:secret', '-out', trustStore.path)
    await expect(credentialsOf({ trustStore })).rejects.toThrow('NoCertificate')
    run(
      'keytool',
      '-importcert',
      '-noprompt',
      '-file',
      imported.file,
      '-storepass',
      'secret',
      '-keystore',
      trustStore.path,
    )
    expect(await credentialsOf({ trustStore })).toMatchObject({
      allowPartialTrustChain: true,
      ca: [readFileSync(imported.file, 'utf8')],
    })
  })

  it('can be read with the encryption of Java 8', { tags: 'full' }, async () => {
    const trustStore = { ...importAuthority('java8.p12', 'PKCS12', '-J-Dkeystore.pkcs12.legacy'), password }
    expect(await credentialsOf({ trustStore })).toEqual(await credentialsOf({}))
  })

  it('is rejected in JKS format, and the error shows the conversion command', async () => {
    const error = await errorOf({ trustStore: importAuthority('trust.jks', 'JKS') })
    expect(error).toMatchObject({ code: 'UnsupportedFormat', file: at('trust.jks'), key: 'ssl.trustStore.location' })
    expect(error?.remedy).toContain(
      `keytool -importkeystore -srckeystore ${at('trust.jks')} -destkeystore ${at('trust.p12')} -deststoretype PKCS12`,
    )
  })
})
