/** Reads settings from the environment variables that pass options to Apache ZooKeeper's JVM. Performs no I/O. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError, ConfigurationWarning } from '../text/configuration-error.js'
import type { Property } from '../text/properties.js'
import { DYNAMIC_FILE_KEY, PLAINTEXT_KEY, PLAINTEXT_VARIABLE, plainKey } from './keys.js'
import { isUnknownKey } from './unsupported-keys.js'

export type Variables = Readonly<Record<string, string | undefined>>

/** The variables in the order of Java's command line, where the last value of a property wins. */
export const JAVA_VARIABLES: readonly string[] = [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  'SERVER_JVMFLAGS',
  'JVMFLAGS',
  '_JAVA_OPTIONS',
]

/** The only variable of zkCli.sh that a server does not read. */
export const CLIENT_VARIABLE = 'CLIENT_JVMFLAGS'

/** The variables of zkCli.sh, in the same order. */
export const CLIENT_VARIABLES: readonly string[] = JAVA_VARIABLES.map((name) =>
  name === 'SERVER_JVMFLAGS' ? CLIENT_VARIABLE : name,
)

/** All variables that add settings to any zoo.cfg. The first acts as one `-D` option. */
export const SETTING_VARIABLES: readonly string[] = [PLAINTEXT_VARIABLE, ...JAVA_VARIABLES]

/** A line of zoo.cfg, or a system property from `variable`. */
export interface Setting extends Property {
  readonly variable?: string
}

interface JavaOptions {
  readonly settings: Setting[]
  readonly errors: ConfigurationError[]
  readonly warnings: ConfigurationWarning[]
}

export const JAAS_KEY = 'java.security.auth.login.config'

/** The prefixes of the system properties that Apache ZooKeeper reads. */
const SERVER_PROPERTIES = ['zookeeper.', 'jute.maxbuffer', 'readonlymode.enabled', 'znode.container.', JAAS_KEY]

/** The prefixes of Java's own properties that restrict access. They count as settings, so that the parser refuses them. */
const JAVA_RESTRICTIONS = [
  'java.security.properties',
  'java.security.policy',
  'jdk.tls.server.protocols',
  'jdk.tls.server.cipherSuites',
  'jdk.tls.server.SignatureSchemes',
  'jdk.tls.namedGroups',
  'jdk.tls.disabledAlgorithms',
  'com.sun.net.ssl.checkRevocation',
]

/** Apache ZooKeeper ignores these keys as system properties. Using them would move the data or the clients' port. */
const ONLY_IN_ZOO_CFG = ['dataDir', 'dataLogDir', DYNAMIC_FILE_KEY, 'clientPort', 'clientPortAddress']

/**
 * Returns the `-D` words that configure the server. As in Apache ZooKeeper, `lines` of zoo.cfg override them. Options
 * that only concern the JVM are skipped. No message contains a value, because it may be a password.
 */
export const javaOptionsOf = (variables: Variables, lines: readonly Property[]): JavaOptions => {
  const options: JavaOptions = { settings: [], errors: [], warnings: [] }
  const inZooCfg = new Map(lines.map(({ key, value }) => [plainKey(key), value]))
  for (const variable of SETTING_VARIABLES) {
    const text = variables[variable] ?? ''
    const words = variable === PLAINTEXT_VARIABLE ? plaintextOptionsOf(text.trim()) : wordsOf(variable, text)
    const unclear = unclearWordIn(variable, words)
    if (unclear !== undefined) options.errors.push(unclear)
    for (const property of words.flatMap((word) => propertyOf(word) ?? [])) {
      const { key } = property
      const why = whyIgnored(property, inZooCfg.get(plainKey(key)))
      if (why === undefined) options.settings.push({ ...property, variable })
      else if (!isUnknownKey(key)) options.warnings.push({ file: variable, line: 0, key, reason: `ignored: ${why}` })
    }
  }
  return options
}

/** Returns all system properties that zkCli.sh would pass to Java's client, in their order. */
export const clientOptionsOf = (variables: Variables): Either<ConfigurationError, readonly Setting[]> => {
  const options: Setting[] = []
  for (const variable of CLIENT_VARIABLES) {
    const words = wordsOf(variable, variables[variable] ?? '')
    const unclear = unclearWordIn(variable, words)
    if (unclear !== undefined) return left(unclear)
    for (const property of words.flatMap((word) => propertyOf(word) ?? [])) options.push({ ...property, variable })
  }
  return right(options)
}

const unclearWordIn = (variable: string, words: readonly string[]): ConfigurationError | undefined => {
  const index = words.findIndex((word, at) => canHideSetting(word, words[at - 1] ?? ''))
  return index < 0 ? undefined : { ...UNCLEAR_WORD, file: variable, key: `word ${index + 1}` }
}

const whyIgnored = ({ key, value }: Property, inZooCfg: string | undefined): string | undefined => {
  if (!isSetting(key)) return 'it configures Java, or lacks the prefix "zookeeper."'
  if (ONLY_IN_ZOO_CFG.includes(plainKey(key))) return 'only zoo.cfg can set this key'
  return inZooCfg === undefined || inZooCfg === value ? undefined : 'zoo.cfg has another value, which takes precedence'
}

const isSetting = (key: string): boolean =>
  [...SERVER_PROPERTIES, ...JAVA_RESTRICTIONS].some((prefix) => key.startsWith(prefix))

/** Apache's scripts split their variables at all whitespace. In Java's own variables, quotation marks group a value. */
const wordsOf = (variable: string, text: string): readonly string[] =>
  variable.endsWith('JVMFLAGS')
    ? (text.match(/\S+/g) ?? [])
    : (text.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? []).map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'))

const plaintextOptionsOf = (value: string): readonly string[] =>
  value === '' ? [] : [`-Dzookeeper.${PLAINTEXT_KEY}=${value}`]

/** Parses a word of the form `-Dkey=value`. */
const propertyOf = (word: string): Property | undefined => {
  if (!word.startsWith('-D')) return undefined
  const [key = '', ...rest] = word.slice(2).split('=')
  const value = rest.join('=')
  // Java also accepts the JAAS file as a URL, and after a second equals sign.
  return { key, value: key === JAAS_KEY ? value.replace(/^=?(?:file:)?/, '') : value, line: 0 }
}

/** True for a file of further options, for options within quotation marks, and for the rest of a value with a space. */
const canHideSetting = (word: string, previous: string): boolean => {
  if (/^(?:@|-XX:VMOptionsFile=|["']-)|\s-D/.test(word)) return true
  return !word.startsWith('-') && (isSetting(word) || isSetting(propertyOf(previous)?.key ?? ''))
}

const UNCLEAR_WORD = {
  kind: 'Malformed',
  line: 0,
  reason: 'this word may contain settings that zab cannot read',
  remedy:
    'write each setting as -Dkey=value, without spaces or quotation marks, or move it to zoo.cfg or a client file',
} as const
