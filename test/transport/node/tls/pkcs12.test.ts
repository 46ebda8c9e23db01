/**
 * Reads recorded PKCS#12 stores. test/interop/key-stores.test.ts checks many more variants, but needs openssl and Java.
 *
 * Each store holds a throwaway key and a certificate that is valid for 100 years. It was written by
 * `openssl pkcs12 -export -iter 77` and:
 *
 * - aes.p12: `-nomac -certpbe AES-256-CBC`
 * - rc2.p12: `-nomac -legacy -certpbe PBE-SHA1-RC2-40 -keypbe PBE-SHA1-3DES`
 * - 3des.p12: `-nomac -certpbe PBE-SHA1-3DES -keypbe NONE`
 * - mac.p12: `-certpbe NONE -keypbe NONE`
 *
 * @module-tag gate
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { readPkcs12 } from '../../../../src/transport/node/tls/pkcs12.js'
import { value } from '../../../support/decoded.js'

/** It has non-ASCII characters, and spans two blocks of the legacy key derivation. */
const PASSWORD = 'é€'.repeat(20)

const bytesOf = (name: string): Buffer => readFileSync(new URL(`stores/${name}.p12`, import.meta.url))

it.each(['aes', 'rc2', '3des', 'mac'])(
  'reads the key and the certificate of %s.p12 with its password',
  async (name) => {
    const { certificates, keys, revocationLists } = value(await readPkcs12(bytesOf(name), PASSWORD))
    expect(keys.flatMap((key) => certificates.map((certificate) => certificate.checkPrivateKey(key)))).toEqual([true])
    expect(revocationLists).toEqual([])
    expect(await readPkcs12(bytesOf(name), 'other')).toMatchObject({ left: { code: 'WrongPassword' } })
  },
)

it('needs a password only for encrypted contents, as Java does', async () => {
  expect(value(await readPkcs12(bytesOf('mac'), '')).certificates).toHaveLength(1)
  expect(await readPkcs12(bytesOf('aes'), '')).toMatchObject({ left: { code: 'NoPassword' } })
})

const ITERATIONS = Buffer.from('02014d', 'hex')
const AES_256_CBC = Buffer.from('60864801650304012a', 'hex')
const PBE_SHA1_3DES = Buffer.from('2a864886f70d010c0103', 'hex')

it.each([
  ['an invalid iteration count for its MAC', 'mac', ITERATIONS, 'lastIndexOf'],
  ['an invalid iteration count for its key', 'aes', ITERATIONS, 'lastIndexOf'],
  ['an invalid iteration count for its certificates', 'aes', ITERATIONS, 'indexOf'],
  ['an invalid iteration count for its legacy certificates', '3des', ITERATIONS, 'indexOf'],
  ['an unknown cipher', 'aes', AES_256_CBC, 'indexOf'],
  ['an unknown legacy cipher', '3des', PBE_SHA1_3DES, 'indexOf'],
] as const)('does not blame the password if a store has %s', async (_, name, field, find) => {
  const bytes = bytesOf(name)
  bytes[bytes[find](field) + field.length - 1] = 0
  expect(await readPkcs12(bytes, PASSWORD)).toMatchObject({ left: { code: 'Damaged' } })
})

it('rejects a truncated store', async () => {
  expect(await readPkcs12(bytesOf('mac').subarray(0, -1), PASSWORD)).toMatchObject({ left: { code: 'Damaged' } })
})

it('skips a MAC whose algorithm is unknown', async () => {
  const [bytes, sha256] = [bytesOf('mac'), Buffer.from('608648016503040201', 'hex')]
  bytes[bytes.lastIndexOf(sha256) + sha256.length - 1] = 0x7f
  expect(value(await readPkcs12(bytes, 'other')).certificates).toHaveLength(1)
})
