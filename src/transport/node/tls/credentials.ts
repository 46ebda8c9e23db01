/** Reads and validates a key store and a trust store. */
import { constants, type KeyObject, type X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isLeft, left, right, tryCatch } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../../../text/configuration-error.js'
import { problemOf } from '../../../host/runtime/problem.js'
import { smallFiles } from '../../../host/node/small-file.js'
import { readBytes, readText } from '../../../host/small-file.js'
import { checkEncoding, decodeText, firstLinesWithText } from '../../../configuration/text-file.js'
import { opensslNames } from '../../../configuration/cipher-suites.js'
import { loadSubjectParser, showSubject } from './names.js'
import { checkOwnCertificate } from './own-certificate.js'
import { readPem } from './pem.js'
import { BEGIN } from '../../../configuration/pem-blocks.js'
import { NO_REVOCATIONS } from '../../../configuration/revocations.js'
import { readPkcs12 } from './pkcs12.js'
import { readRemembered } from './revoked-clients.js'
import type { StoreFile, TlsCredentials, TlsSettings } from '../../../configuration/tls-settings.js'
import type { Store, StoreProblem } from './store.js'
import { isRoot, partialChainsTo } from './trust.js'

/** Returns Node's TLS options, or Left if a store is unusable. Rejects only if asn1js is not installed. */
export const readCredentials = async (
  settings: TlsSettings,
): Promise<Either<ConfigurationError & StoreProblem, TlsCredentials>> => {
  await loadSubjectParser()
  const own = await read(settings, 'keyStore', identityIn)
  if (isLeft(own)) return own
  const trusted = await read(settings, 'trustStore', (store, file) =>
    trustIn(store, file, settings.usesRevocationLists),
  )
  if (isLeft(trusted)) return trusted
  const credentials = { ...protocolOf(settings), ...EMPTY_TRUST_STORE, ...own.right, ...trusted.right }
  const problem = settings.owner && checkOwnCertificate(credentials, settings.owner)
  return problem === undefined ? right(credentials) : left(errorIn(settings, 'keyStore', problem))
}

/** Without an explicit `ca`, Node would load and trust all public certificate authorities. */
const EMPTY_TRUST_STORE: TlsCredentials = { ca: [] }

/**
 * Returns the options for TLS versions and ciphers. Resumption is disabled, so every connection authenticates again.
 */
const protocolOf = ({ cipherSuites, protocols }: TlsSettings): TlsCredentials => ({
  minVersion: protocols.includes('TLSv1.2') ? 'TLSv1.2' : 'TLSv1.3',
  maxVersion: protocols.includes('TLSv1.3') ? 'TLSv1.3' : 'TLSv1.2',
  ciphers: opensslNames(cipherSuites),
  honorCipherOrder: true,
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
})

/** The TLS options that one store contributes, or the reason why the store is unusable. */
type Part = Either<StoreProblem, TlsCredentials>

/** Extracts a private key and its certificate chain. */
const identityIn = ({ certificates, keys }: Store): Part => {
  const [identity] = keys.flatMap((key) =>
    certificates.flatMap((certificate) => (certificate.checkPrivateKey(key) ? [{ key, certificate }] : [])),
  )
  if (identity === undefined)
    return left({
      code: keys.length === 0 ? 'NoKey' : 'NoCertificate',
      reason:
        keys.length === 0 ? 'the file contains no private key' : 'no certificate in the file matches the private key',
      remedy: 'combine the certificate and its key: cat certificate.pem key.pem > FILE',
    })
  const { certificate, key } = identity
  const outdated = checkValidity(certificate)
  if (outdated !== undefined) return left(outdated)
  return right({ key: exportKey(key), cert: pemOf(chainOf(certificate, certificates)) })
}

const exportKey = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' })

const pemOf = (certificates: readonly X509Certificate[]): string => certificates.map(String).join('')

/** Returns the certificate followed by its chain of issuers. The chain ends when the next issuer is not in `all`. */
const chainOf = (first: X509Certificate, all: readonly X509Certificate[]): readonly X509Certificate[] => {
  const others = all.filter((each) => each !== first)
  const issuer = others.find((other) => first.checkIssued(other))
  return issuer === undefined ? [first] : [first, ...chainOf(issuer, others)]
}

/** Returns a problem if the certificate has expired or is not valid yet. */
const checkValidity = (certificate: X509Certificate): StoreProblem | undefined => {
  const { validFrom, validTo } = certificate
  const name = showSubject(certificate)
  const remedy = 'renew the certificate (docs/troubleshooting.md#expired-certificate) or correct the system clock'
  if (Date.parse(validTo) < Date.now())
    return { code: 'Expired', reason: `the certificate of ${name} expired on ${validTo}`, remedy }
  return Date.parse(validFrom) > Date.now()
    ? { code: 'NotYetValid', reason: `the certificate of ${name} is not valid before ${validFrom}`, remedy }
    : undefined
}

/** Extracts all that decides which certificates to accept. */
const trustIn = async (store: Store, trustStore: string, usesRevocationLists: boolean): Promise<Part> => {
  const authorities = authoritiesIn(store, usesRevocationLists)
  if (isLeft(authorities)) return authorities
  const [listed = NO_REVOCATIONS, remembered] = [store.revocations, await readRemembered(trustStore)]
  if (isLeft(remembered)) return remembered
  const revocations = { trustStore, listed, remembered: remembered.right }
  return listed.size + remembered.right.size === 0 ? authorities : right({ ...authorities.right, revocations })
}

/** Extracts the trusted CA certificates from a trust store, and the revocation lists if they are enabled. */
const authoritiesIn = ({ certificates, revocationLists, trusted }: Store, usesRevocationLists: boolean): Part => {
  if (certificates.length === 0)
    return left({
      code: 'NoCertificate',
      reason: 'the file contains no certificate',
      remedy: 'add the certificates of the trusted authorities',
    })
  if (trusted.length === 0 && !certificates.some(isRoot))
    return left({
      code: 'NoCertificate',
      reason: 'the PKCS#12 file has no root CA, and marks none of its certificates as trusted',
      remedy: 'add the trusted certificates with keytool -importcert, or use a PEM file',
    })
  const ca = certificates.map(String)
  if (!usesRevocationLists) return right({ ca, ...partialChainsTo(trusted) })
  if (revocationLists.length === 0)
    return left({
      code: 'NoRevocationList',
      reason: 'the crl setting is enabled, but the file contains no revocation list',
      remedy: 'add a PEM revocation list for each authority, or disable crl',
    })
  // Node checks every certificate of a chain against its issuer's list, so no partial chain could pass.
  if (!certificates.some(isRoot))
    return left({
      code: 'NoRoot',
      reason: 'the crl setting requires whole chains, but the file contains no root CA',
      remedy:
        'disable crl, or add each CA up to the root with its revocation list, which trusts all that the root issues',
    })
  return right({ ca, crl: [...revocationLists] })
}

/**
 * Runs OpenSSL's own checks of key lengths and revocation lists now. If they failed on first use instead, the server
 * would crash.
 */
const checkWithOpenSsl = (part: TlsCredentials): Part =>
  tryCatch(
    () => {
      createSecureContext({ ...EMPTY_TRUST_STORE, ...part })
      return part
    },
    (thrown) => ({
      code: 'RejectedByOpenSsl',
      reason: `OpenSSL rejected the file: ${problemOf(thrown)}`,
      remedy: 'regenerate the file, with at least 2048 bits for an RSA key',
    }),
  )

/** Reads one store and returns its TLS options. The options are empty if the store is not configured. */
const read = async (
  settings: TlsSettings,
  name: StoreName,
  partIn: (store: Store, path: string) => Part | Promise<Part>,
): Promise<Either<ConfigurationError & StoreProblem, TlsCredentials>> => {
  const file = settings[name]
  if (file === undefined) return right({})
  const store = await readStore(file)
  const part = isLeft(store) ? store : chain(checkWithOpenSsl)(await partIn(store.right, file.path))
  return isLeft(part) ? left(errorIn(settings, name, part.left)) : part
}

type StoreName = 'keyStore' | 'trustStore'

const errorIn = (settings: TlsSettings, name: StoreName, problem: StoreProblem): ConfigurationError & StoreProblem => ({
  kind: 'Invalid',
  file: settings[name]?.path ?? '',
  line: 0,
  key: `${settings.prefix}${name}.location`,
  ...problem,
})

/** Reads and decrypts a store. */
const readStore = async (file: StoreFile): Promise<Either<StoreProblem, Store>> => {
  const bytes = await readBytes(smallFiles, file.path)
  if (isLeft(bytes)) return left({ code: 'Unreadable', reason: bytes.left.reason, remedy: bytes.left.remedy })
  const password = await passwordOf(file)
  if (!isLeft(password)) return storeIn(Buffer.from(bytes.right), password.right, file.path)
  const { reason, remedy } = password.left
  return left({ code: 'Unreadable', reason: `its password file ${password.left.file}: ${reason}`, remedy })
}

/** A password file overrides the configured password, and its blank lines are ignored. */
const passwordOf = async ({ password, passwordPath }: StoreFile): Promise<Either<ConfigurationError, string>> => {
  if (passwordPath === undefined) return right(password?.reveal() ?? '')
  const text = await readText(smallFiles, passwordPath)
  return isLeft(text) ? text : checkEncoding(firstLinesWithText(text.right).join('\n'), passwordPath)
}

/** Detects the format from the contents, because most `.jks` files now contain PKCS#12. */
const storeIn = async (bytes: Buffer, password: string, path: string): Promise<Either<StoreProblem, Store>> => {
  if (JAVA_MAGIC_NUMBERS.includes(bytes.subarray(0, 4).toString('hex'))) return left(javaStoreProblem(path))
  if (bytes[0] === SEQUENCE) return readPkcs12(bytes, password)
  const text = decodeText(bytes)
  if (text.includes(BEGIN)) return readPem(text, password)
  return left({
    code: 'UnsupportedFormat',
    reason: text.trim() === '' ? 'the file is empty' : 'the file is neither PKCS#12 nor PEM in a known encoding',
    remedy: 'check the path, or save the store as PKCS#12, or as PEM in UTF-8',
  })
}

/** The magic numbers of JKS and JCEKS. */
const JAVA_MAGIC_NUMBERS: readonly string[] = ['feedfeed', 'cececece']
/** PKCS#12 starts with the tag of an ASN.1 SEQUENCE. */
const SEQUENCE = 0x30

/** Returns the problem for a store in Java's JKS or JCEKS format, with the command that converts it. */
const javaStoreProblem = (path: string): StoreProblem => {
  const converted = `${path.replace(/\.jks$/, '')}.p12`
  return {
    code: 'UnsupportedFormat',
    reason: 'the JKS format is not supported',
    remedy: `use ${converted} instead, after creating it with: keytool -importkeystore -srckeystore ${path} -destkeystore ${converted} -deststoretype PKCS12`,
  }
}
