/**
 * Reads a client's TLS settings from its file and from Java's options. Java's client takes every mistake in them for
 * plaintext, and then sends its password. Here they give plaintext only if they say `secure=false`, or if no line may be
 * meant to ask for TLS.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import leven from 'leven'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { Property, WrittenProperty } from '../text/properties.js'
import { showErrors } from '../text/json.js'
import { quote } from './codecs.js'
import { CLIENT_VARIABLE, type Setting } from './java-options.js'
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

/** A line of the file, or a system property. */
type Line = WrittenProperty & Setting

type Problem = Pick<ConfigurationError, 'reason' | 'remedy'> & Omit<Setting, 'value'>

const placeOf = ({ key, line, variable }: Setting): Omit<Setting, 'value'> => ({
  key,
  line,
  ...(variable !== undefined && { variable }),
})

/**
 * Returns the TLS settings, or undefined for plaintext. An empty list of cipher suites stands for Node's defaults.
 *
 * @param written all properties of the file, in their order
 * @param locate resolves the path of a file that a line names
 * @param options the system properties, which the file overrides
 */
export const clientTlsOf = (
  written: readonly WrittenProperty[],
  file: string,
  locate: (path: string) => string,
  options: readonly Setting[] = [],
): Either<readonly ConfigurationError[], TlsSettings | undefined> => {
  const fail = ({ variable, ...problem }: Problem) =>
    left([{ kind: 'Invalid', file: variable ?? file, ...problem } as const])
  const lines: readonly Line[] = [...tlsOptionsOf(options, written), ...written]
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
  const objectionable = latest.values().find((line) => objectionTo(line) !== undefined)
  const problem = objectionable === undefined ? problems[0] : objectionTo(objectionable)
  return problem === undefined ? right(settings) : fail(problem)
}

/** The properties that Java's client obeys in a TLS connection. */
const JAVA_TLS =
  /^(?:zookeeper\.ssl|javax\.net\.ssl|com\.sun\.net\.ssl|jdk\.tls)\.(?!server\.)|^java\.security\.properties$/

/**
 * Selects the system properties that concern the client's TLS. All variables but one also configure a server, so their
 * stores do not show that the user wants TLS.
 */
const tlsOptionsOf = (options: readonly Setting[], written: readonly Property[]): readonly Line[] => {
  const values = new Map([...options, ...written].map(({ key, value }) => [key, value]))
  const isSecure = values.get(SECURE)?.toLowerCase() === 'true'
  const isReplaced = (key: string): boolean =>
    (['keyStore', 'trustStore'] as const).some(
      (store) => key.startsWith(`javax.net.ssl.${store}`) && Boolean(values.get(CLIENT_KEYS[store])),
    )
  const isMeant = ({ key, variable }: Setting): boolean =>
    variable === CLIENT_VARIABLE ? isAboutTls(key) : isLikeSwitch(key) || (isSecure && JAVA_TLS.test(key))
  return options
    .filter((option) => isMeant(option) && !(isSecure && isReplaced(option.key)))
    .map((option) => ({ ...option, source: `${option.key}=${option.value}` }))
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
  /ssl|tls|secure|encrypt|(?:key|trust).?store|security\.pro(?:tocol|perties)/i.test(key) || isLikeSwitch(key)

const isLikeSwitch = (key: string): boolean =>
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
const objectionTo = (property: Line): Problem | undefined => {
  const { key, value } = property
  if (isGarbled(property)) return garbled(property)
  const isKnown = key === SECURE || TLS_KEYS.includes(key)
  if (isKnown || !isAboutTls(key) || HARMLESS.some((each) => each.test(`${key}=${value.toLowerCase()}`)))
    return undefined
  const nearest = PREFIX + (nearestKey(key) ?? '')
  const remedy = TLS_KEYS.includes(nearest)
    ? `write ${nearest}`
    : 'remove it if you can do without it; docs/client.md lists the supported keys'
  return {
    ...placeOf(property),
    reason: 'this TLS key or its value is not supported, so it would have no effect',
    remedy,
  }
}

/** Decodes the `ssl.*` keys as a server does, except that no default replaces an invalid value. */
const readSettings = (latest: ReadonlyMap<string, Setting>, locate: (path: string) => string) => {
  const problems: Problem[] = []
  const { clientTls } = readKeys((name, { codec, fallback, remedy }, byDefault) => {
    const found = name.startsWith('ssl.') && !name.startsWith('ssl.quorum.') ? latest.get(PREFIX + name) : undefined
    if (found === undefined || found.value === '') return byDefault
    const { key, value } = found
    const decoded = codec.decode(/\.(?:location|passwordPath)$/.test(key) ? locate(value) : value)
    if (isRight(decoded)) return decoded.right
    // Java's lists may also name versions and cipher suites that we consider insecure. The others remain.
    const others = /^[\w., ]+$/.test(value) ? fallback?.(value, { key, byDefault: '' })?.value : undefined
    if (Array.isArray(others)) return others
    const advice = remedy?.({ key, byDefault: byDefault === undefined ? '' : codec.encode(byDefault) })
    problems.push({ ...placeOf(found), reason: showErrors(decoded.left), remedy: advice ?? ONE_VALUE })
    return byDefault
  })
  return { problems, settings: { ...tlsOf(clientTls), cipherSuites: clientTls.cipherSuites } }
}

const ONE_VALUE = 'write one of these values, without quotation marks or a comment'

const notBoolean = (setting: Setting): Problem => ({
  ...placeOf(setting),
  reason: `${quote(setting.value)} is neither true nor false`,
  remedy: `for TLS, write ${SECURE}=true, without quotation marks or a comment`,
})

const overriding = (setting: Setting, { line, variable }: Setting): Problem => ({
  ...placeOf(setting),
  reason: `this setting disables TLS, but ${variable ?? `line ${line}`} has another value`,
  remedy: 'remove one of the two',
})

const unused = (setting: Setting): Problem => ({
  ...placeOf(setting),
  reason: `this setting concerns TLS, but the connection would be plaintext, because nothing sets ${SECURE}`,
  remedy: `add ${setting.variable === undefined ? 'the line ' : '-D'}${SECURE}=true. To send everything in plaintext, passwords too, set it to false`,
})

/** The line may be a secret from a wrong file, so the problem has no key. */
const garbled = (setting: Setting): Problem => ({
  ...placeOf(setting),
  key: '',
  reason: 'this line is not a setting of a client file',
  remedy: 'check that it is the right file. Write key=value, without -D, quotation marks or invisible characters',
})
