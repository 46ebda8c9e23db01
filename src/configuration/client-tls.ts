/**
 * Reads the TLS settings of a client file. Java's client takes every mistake in them for plaintext, and then sends its
 * password. Here a file gives plaintext only if it says `secure=false`, or if no line may be meant to ask for TLS.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import leven from 'leven'
import type { ConfigurationError } from '../service/configuration/error.js'
import type { Property, WrittenProperty } from '../service/configuration/properties.js'
import { showErrors } from '../wire/json.js'
import { quote } from './codecs.js'
import { readKeys, ROWS } from './keys.js'
import { tlsOf } from './settings.js'
import type { TlsSettings } from './tls-settings.js'
import { nearestKey } from './unsupported-keys.js'

/** The keys that `zab init` writes to a client file. ZooKeeper's client ignores those that begin with `zab.`. */
export const CLIENT_KEYS = {
  servers: 'zab.servers',
  secure: 'zookeeper.client.secure',
  keyStore: 'zookeeper.ssl.keyStore.location',
  trustStore: 'zookeeper.ssl.trustStore.location',
  auth: 'zab.auth',
  passwordFile: 'zab.passwordFile',
} as const

const SECURE = CLIENT_KEYS.secure

type Problem = Pick<ConfigurationError, 'key' | 'line' | 'reason' | 'remedy'>

/**
 * Returns the TLS settings, or undefined for plaintext. An empty list of cipher suites stands for Node's defaults.
 *
 * @param lines all properties of the file, in their order
 * @param locate resolves the path of a file that a line names
 */
export const clientTlsOf = (
  lines: readonly WrittenProperty[],
  file: string,
  locate: (path: string) => string,
): Either<readonly ConfigurationError[], TlsSettings | undefined> => {
  const fail = (problem: Problem) => left([{ kind: 'Invalid', file, ...problem } as const])
  const switches = lines.filter(({ key }) => key === SECURE)
  const last = switches.at(-1)
  if (last === undefined) {
    const suspect = lines.find((line) => isGarbled(line) || isAboutTls(line.key) || hidesSwitch(line))
    return suspect === undefined ? right(undefined) : fail(isGarbled(suspect) ? garbled(suspect) : unused(suspect))
  }
  const choice = last.value.toLowerCase()
  if (choice !== 'true' && choice !== 'false') return fail(notBoolean(last))
  if (choice === 'false') {
    const earlier = switches.find(({ value }) => value.toLowerCase() !== choice)
    return earlier === undefined ? right(undefined) : fail(overriding(last, earlier))
  }
  const latest = new Map(lines.map((line) => [line.key, line]))
  const { problems, settings } = readSettings(latest, locate)
  const problem = [...latest.values()].map(objectionTo).find((each) => each !== undefined) ?? problems[0]
  return problem === undefined ? right(settings) : fail(problem)
}

/** True for a line with `-D`, an invisible character in its key, or a line from another kind of file, such as a key. */
const isGarbled = ({ key, source }: WrittenProperty): boolean => !/^[a-z][\w.-]*$/i.test(key) || source.trim() === key

/** True if `client.secure` has become part of a value, as after `export` or after a line that ends in a backslash. */
const hidesSwitch = ({ source }: WrittenProperty): boolean => /clientsecure/i.test(source.replaceAll(/[^a-z]/gi, ''))

const SWITCH_ENDING = 'client.secure'
/** The Levenshtein distance of two transpositions. */
const MAX_TYPOS = 4

/** True for the TLS keys of ZooKeeper, Kafka and Java in any case, and for a misspelled `client.secure`. */
const isAboutTls = (key: string): boolean =>
  /ssl|tls|secure|encrypt|(?:key|trust).?store|security\.protocol/i.test(key) ||
  leven(key.slice(-SWITCH_ENDING.length).toLowerCase(), SWITCH_ENDING) <= MAX_TYPOS

const PREFIX = 'zookeeper.'

/** A client has the `ssl.*` keys of zoo.cfg, with a prefix. Like Java's client, it ignores those for a server. */
const TLS_KEYS = ROWS.flatMap(({ name }) => (name.startsWith('ssl.') ? PREFIX + name : []))

/** The other lines that Java's client understands, and whose meaning holds without our reading them. */
const HARMLESS = [
  /^zookeeper\.ssl\.(?:quorum\.|authProvider=|sslProvider=|allowReverseDnsLookup=)/,
  /^zookeeper\.ssl\.(?:key|trust)Store\.type=(?:jks|pem|pkcs12|bcfks)?$/,
  /^zookeeper\.ssl\.ocsp=false$/,
]

/** Returns the problem of a line that would have no effect, in a file that enables TLS. */
const objectionTo = (property: WrittenProperty): Problem | undefined => {
  const { key, line, value } = property
  if (isGarbled(property)) return garbled(property)
  const isKnown = key === SECURE || TLS_KEYS.includes(key)
  if (isKnown || !isAboutTls(key) || HARMLESS.some((each) => each.test(`${key}=${value.toLowerCase()}`)))
    return undefined
  const nearest = PREFIX + (nearestKey(key) ?? '')
  const remedy = TLS_KEYS.includes(nearest)
    ? `write ${nearest}`
    : 'remove the line if you can do without it; docs/client.md lists the supported keys'
  return { key, line, reason: 'this TLS key or its value is not supported, so the line would have no effect', remedy }
}

/** Decodes the `ssl.*` keys as a server does, except that no default replaces an invalid value. */
const readSettings = (latest: ReadonlyMap<string, Property>, locate: (path: string) => string) => {
  const problems: Problem[] = []
  const { clientTls } = readKeys((name, { codec, fallback, remedy }, byDefault) => {
    const found = name.startsWith('ssl.') && !name.startsWith('ssl.quorum.') ? latest.get(PREFIX + name) : undefined
    if (found === undefined || found.value === '') return byDefault
    const { key, line, value } = found
    const decoded = codec.decode(/\.(?:location|passwordPath)$/.test(key) ? locate(value) : value)
    if (isRight(decoded)) return decoded.right
    // Java's lists may also name versions and cipher suites that we consider insecure. The others remain.
    const others = /^[\w., ]+$/.test(value) ? fallback?.(value, { key, byDefault: '' })?.value : undefined
    if (Array.isArray(others)) return others
    const advice = remedy?.({ key, byDefault: byDefault === undefined ? '' : codec.encode(byDefault) })
    problems.push({ key, line, reason: showErrors(decoded.left), remedy: advice ?? ONE_VALUE })
    return byDefault
  })
  return { problems, settings: { ...tlsOf(clientTls), cipherSuites: clientTls.cipherSuites } }
}

const ONE_VALUE = 'write one of these values, without quotation marks or a comment'

const notBoolean = ({ key, line, value }: Property): Problem => ({
  key,
  line,
  reason: `${quote(value)} is neither true nor false`,
  remedy: `for TLS, write ${SECURE}=true, without quotation marks or a comment`,
})

const overriding = ({ key, line }: Property, earlier: Property): Problem => ({
  key,
  line,
  reason: `this line disables TLS, but line ${earlier.line} has another value`,
  remedy: 'remove one of the two lines',
})

const unused = ({ key, line }: Property): Problem => ({
  key,
  line,
  reason: `this line concerns TLS, but the connection would be plaintext, because no line sets ${SECURE}`,
  remedy: `add the line ${SECURE}=true. To send everything in plaintext, passwords too, set it to false`,
})

/** The line may be a secret from a wrong file, so the problem has no key. */
const garbled = ({ line }: Property): Problem => ({
  key: '',
  line,
  reason: 'this line is not a setting of a client file',
  remedy: 'check that it is the right file. Write key=value, without -D, quotation marks or invisible characters',
})
