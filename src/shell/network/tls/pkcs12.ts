/**
 * PKCS#12, the form of Java's key stores since release 9. RFC 7292.
 *
 * Node reads it too, but takes every certificate that comes with a key for an authority to be trusted, and reads no file without a
 * key. Here certificates are only found: who is trusted says the trust store.
 */
import { createDecipheriv, createPrivateKey, type KeyObject, pbkdf2, X509Certificate } from 'node:crypto'
import { promisify } from 'node:util'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { derTag, dotted, type DerValue, valuesIn } from '../../../wire/der.js'
import { limits } from '../../runtime/limits.js'
import { lockedWith, type Store, type StoreProblem } from './store.js'

const identifier = {
  encryptedData: '1.2.840.113549.1.7.6',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  lockedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  passwordBased: '1.2.840.113549.1.5.13',
} as const

/** Its checksum is not looked at: who may write the file could write another one in PEM, which has none. */
export const readPkcs12 = async (bytes: Uint8Array, password: string): Promise<Either<StoreProblem, Store>> => {
  const [, safe] = inside(partsOf(bytes)[0])
  const [contents] = partsOf(contentOf(safe))
  if (contents?.tag !== derTag.SEQUENCE) return left(UNREADABLE)
  try {
    let bags: readonly DerValue[] = []
    for (const content of inside(contents)) {
      const isEncrypted = typeOf(content) === identifier.encryptedData
      const opened = isEncrypted ? await decrypt(content, password) : contentOf(content)
      if (opened === undefined) return left(UNREADABLE)
      bags = bags.concat(inside(partsOf(opened)[0]))
    }
    return right({ keys: keysIn(bags, password), certificates: certificatesIn(bags), revocationLists: [] })
  } catch {
    return left(lockedWith(password))
  }
}

/** Throws what Node says of a key that the password does not open. */
const keysIn = (bags: readonly DerValue[], passphrase: string): readonly KeyObject[] =>
  [...valuesOf(bags, identifier.keyBag), ...valuesOf(bags, identifier.lockedKeyBag)].map(({ bytes }) =>
    createPrivateKey({ key: Buffer.from(bytes), format: 'der', type: 'pkcs8', passphrase }),
  )

const certificatesIn = (bags: readonly DerValue[]): readonly X509Certificate[] =>
  valuesOf(bags, identifier.certificateBag).map((value) => new X509Certificate(contentOf(value)))

/** What the bags of that type hold. */
const valuesOf = (bags: readonly DerValue[], type: string): readonly DerValue[] =>
  bags.flatMap((bag) => (typeOf(bag) === type ? inside(inside(bag)[1]).slice(0, 1) : []))

const UNREADABLE: StoreProblem = {
  code: 'Damaged',
  reason: 'it is damaged, or encrypted as nobody should any more',
  remedy: 'write its contents as PEM, with openssl pkcs12 -legacy -nodes -in FILE -out FILE.pem, and name that file',
}

// --- parts; what is not there has none

const partsOf = (bytes: Uint8Array): readonly DerValue[] => {
  const values = valuesIn(bytes)
  return isLeft(values) ? [] : values.right
}

const inside = (value: DerValue | undefined): readonly DerValue[] => (value === undefined ? [] : partsOf(value.content))

/** What begins with its type: an identifier. */
const typeOf = (value: DerValue | undefined): string => dotted(inside(value)[0]?.content ?? NOTHING)

/** `{ type, [0] { OCTET STRING } }` */
const contentOf = (value: DerValue | undefined): Uint8Array => inside(inside(value)[1])[0]?.content ?? NOTHING

const NOTHING = new Uint8Array(0)

// --- encryption

/** By the object identifier behind `2.16.840.1.101.3.4.1`. */
const CIPHERS: ReadonlyMap<string, readonly [name: string, keyBytes: number]> = new Map([
  ['2.16.840.1.101.3.4.1.2', ['aes-128-cbc', 16]],
  ['2.16.840.1.101.3.4.1.22', ['aes-192-cbc', 24]],
  ['2.16.840.1.101.3.4.1.42', ['aes-256-cbc', 32]],
])

const HASHES: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
])

/** RFC 8018, PBES2 with PBKDF2. Undefined: it is encrypted otherwise. Rejects when the password does not fit. */
const decrypt = async (content: DerValue, password: string): Promise<Uint8Array | undefined> => {
  const [, encrypted] = inside(inside(inside(content)[1])[0])
  const [, algorithm, secret] = inside(encrypted)
  const [derivation, scheme] = inside(inside(algorithm)[1])
  const [salt, iterations, ...options] = inside(inside(derivation)[1])
  const cipher = CIPHERS.get(typeOf(scheme))
  // Without a word about it the hash is SHA-1.
  const hashing = options.find(({ tag }) => tag === derTag.SEQUENCE)
  const hash = hashing === undefined ? 'sha1' : HASHES.get(typeOf(hashing))
  const count = (iterations?.content ?? NOTHING).reduce((number, byte) => number * 256 + byte, 0)
  const isKnown = typeOf(algorithm) === identifier.passwordBased && count > 0 && count <= limits.keyStoreIterations
  if (!isKnown || cipher === undefined || hash === undefined || salt === undefined || secret === undefined)
    return undefined
  const [name, keyBytes] = cipher
  const key = await promisify(pbkdf2)(password, salt.content, count, keyBytes, hash)
  const decipher = createDecipheriv(name, key, inside(scheme)[1]?.content ?? NOTHING)
  return Buffer.concat([decipher.update(secret.content), decipher.final()])
}
