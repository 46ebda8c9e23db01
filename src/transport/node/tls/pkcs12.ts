/**
 * Reads PKCS#12 (RFC 7292), the default key store format since Java 9.
 *
 * Node's own readers do not suffice. The `pfx` option of TLS trusts every certificate bundled with a key, and rejects
 * files without a key. `crypto.parsePKCS12` omits the attribute with which keytool marks a trusted entry. This reader
 * extracts the contents with that mark, so the trust store alone determines trust.
 *
 * A file is a list of safes, which may be encrypted. Each safe holds bags, and each bag holds one key or certificate. A
 * shrouded key bag holds an encrypted key.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import type * as Asn1 from 'asn1js'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type * as Pki from 'pkijs'
import { limits } from '../../../configuration/limits.js'
import { problemOf } from '../../../host/runtime/problem.js'
import { LEGACY_SCHEMES } from './legacy-encryption.js'
import { passwordProblem, type Store, type StoreProblem } from './store.js'

/** These libraries load on demand, because they slow down startup and most servers do not need them. */
interface Libraries {
  readonly asn1: typeof Asn1
  readonly pki: typeof Pki
}

const PBES2 = '1.2.840.113549.1.5.13'
/** The attribute that `keytool -importcert` gives a certificate. The chain of a key lacks it. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1'

class PasswordError extends Error {}

/** Parses a PKCS#12 file. Returns Left for a wrong password or a corrupt or unsupported file. Never rejects. */
export const readPkcs12 = async (bytes: Uint8Array, password: string): Promise<Either<StoreProblem, Store>> => {
  try {
    return right(await readStore({ asn1: await import('asn1js'), pki: await import('pkijs') }, bytes, password))
  } catch (error) {
    if (error instanceof PasswordError) return left(passwordProblem(password))
    return left({
      code: 'Damaged',
      reason: `the file is corrupt or unsupported: ${problemOf(error)}`,
      remedy:
        'convert it to PEM with openssl pkcs12 -legacy -nodes -in FILE -out FILE.pem, and use that file. ' +
        'For a single certificate in DER, use openssl x509 -inform DER -in FILE -out FILE.pem',
    })
  }
}

/** Verifies the file's MAC and extracts all keys and certificates. Throws a PasswordError for a wrong password. */
const readStore = async (libraries: Libraries, bytes: Uint8Array, passphrase: string): Promise<Store> => {
  const { pki } = libraries
  const password = Uint8Array.from(Buffer.from(passphrase)).buffer
  const { authSafe, macData } = new pki.PFX(decode(libraries, bytes))
  const safe = octetsOf(libraries, authSafe.content)
  // As in Java, unencrypted certificates are readable without a password, and the MAC is then not verified.
  if (macData !== undefined && passphrase !== '') await verifyMac(libraries, macData, safe, password)
  const keys: KeyObject[] = []
  const certificates: X509Certificate[] = []
  const trusted: X509Certificate[] = []
  for (const content of new pki.AuthenticatedSafe(decode(libraries, safe)).safeContents) {
    for (const { bagValue: bag, bagAttributes = [] } of await readBags(libraries, content, password)) {
      if (bag instanceof pki.CertBag) {
        const certificate = new X509Certificate(Buffer.from(octetsOf(libraries, bag.certValue)))
        certificates.push(certificate)
        if (bagAttributes.some(({ type }) => type === TRUSTED_KEY_USAGE)) trusted.push(certificate)
      }
      if (bag instanceof pki.PKCS8ShroudedKeyBag) checkIterations(iterationsOf(libraries, bag.encryptionAlgorithm))
      if (bag instanceof pki.PKCS8ShroudedKeyBag || bag instanceof pki.PrivateKeyInfo) {
        const key = Buffer.from(bag.toSchema().toBER())
        keys.push(await unlock(() => createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase })))
      }
    }
  }
  return { keys, certificates, trusted, revocationLists: [] }
}

/**
 * Verifies the MAC. A MAC is optional, so verification is skipped for algorithms that pkijs does not implement, such as
 * PBMAC1.
 */
const verifyMac = async (
  { pki }: Libraries,
  { mac, macSalt, iterations = 1 }: Pki.MacData,
  content: ArrayBuffer,
  password: ArrayBuffer,
): Promise<void> => {
  const crypto = pki.getCrypto(true)
  const hash = crypto.getAlgorithmByOID(mac.digestAlgorithm.algorithmId)
  if (!('name' in hash)) return
  checkIterations(iterations)
  const isValid = await crypto.verifyDataStampedWithPassword({
    password,
    hashAlgorithm: hash.name,
    salt: macSalt.getValue(),
    iterationCount: iterations,
    contentToVerify: content,
    signatureToVerify: mac.digest.getValue(),
  })
  if (!isValid) throw new PasswordError()
}

/** Returns the bags of one safe, after decrypting it if necessary. */
const readBags = async (
  libraries: Libraries,
  info: Pki.ContentInfo,
  password: ArrayBuffer,
): Promise<readonly Pki.SafeBag[]> => {
  const { pki } = libraries
  const parse = (plaintext: Uint8Array | ArrayBuffer) => new pki.SafeContents(decode(libraries, plaintext)).safeBags
  const schema: unknown = info.content
  if (info.contentType !== pki.ContentInfo.ENCRYPTED_DATA) return parse(octetsOf(libraries, schema))
  const encrypted = new pki.EncryptedData({ schema })
  const algorithm = encrypted.encryptedContentInfo.contentEncryptionAlgorithm
  const parameters: unknown = algorithm.algorithmParams
  if (algorithm.algorithmId !== PBES2) {
    const decrypt = LEGACY_SCHEMES.get(algorithm.algorithmId)
    if (decrypt === undefined) throw new Error(`unknown encryption ${algorithm.algorithmId}`)
    const iterations = iterationsOf(libraries, algorithm)
    const salt: unknown = new pki.PBKDF2Params({ schema: parameters }).salt
    checkIterations(iterations)
    const derivation = {
      password: Buffer.from(password).toString(),
      salt: new Uint8Array(octetsOf(libraries, salt)),
      iterations,
    }
    const ciphertext = new Uint8Array(encrypted.encryptedContentInfo.getEncryptedContent())
    return unlock(() => parse(decrypt(ciphertext, derivation)))
  }
  // Throws for an unknown cipher, which must not be reported as a wrong password.
  pki.getAlgorithmByOID(new pki.PBES2Params({ schema: parameters }).encryptionScheme.algorithmId, true)
  checkIterations(iterationsOf(libraries, algorithm))
  // One wrong password in 256 yields valid padding, and only parsing reveals the error.
  return unlock(async () => parse(await encrypted.decrypt({ password })))
}

/** Reports a failed decryption as a password error. */
const unlock = async <A>(attempt: () => A | Promise<A>): Promise<A> => {
  try {
    return await attempt()
  } catch {
    throw new PasswordError()
  }
}

/**
 * Returns the iteration count of an encryption algorithm's key derivation. The legacy schemes take a salt and an
 * iteration count, so their parameters can also be parsed as PBKDF2 parameters.
 */
const iterationsOf = ({ pki }: Libraries, algorithm: Pki.AlgorithmIdentifier): number => {
  const outer: unknown = algorithm.algorithmParams
  const schema: unknown =
    algorithm.algorithmId === PBES2 ? new pki.PBES2Params({ schema: outer }).keyDerivationFunc.algorithmParams : outer
  return new pki.PBKDF2Params({ schema }).iterationCount
}

/** Limits the work of deriving a key. The lower bound also rejects very large counts, which asn1js reports as 0. */
const checkIterations = (count: number): void => {
  if (count < 1 || count > limits.keyStoreIterations)
    throw new Error(`a key derivation iteration count is not between 1 and ${limits.keyStoreIterations}`)
}

/** Parses ASN.1 as input for a pkijs constructor. The default limit of 10,000 nodes would reject large trust stores. */
const decode = ({ asn1 }: Libraries, bytes: Uint8Array | ArrayBuffer): { readonly schema: Asn1.AsnType } => {
  const { offset, result } = asn1.fromBER(bytes, { parseEmbedded: false, maxNodes: 100_000 })
  if (offset < 0) throw new Error(result.error)
  return { schema: result }
}

const octetsOf = ({ asn1 }: Libraries, value: unknown): ArrayBuffer => {
  if (value instanceof asn1.OctetString) return value.getValue()
  throw new Error('expected an octet string')
}
