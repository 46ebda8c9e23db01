/**
 * Converts the environment variables of ZooKeeper's official container image to zoo.cfg and myid. Performs no I/O.
 *
 * The zoo.cfg parser validates the result. Each error names the variable that produced the invalid line.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { getOrElseW, left, right } from 'fp-ts/lib/Either.js'
import { longSessionTimeoutMs } from '../server/sessions/lease.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { type Entry, parseProperties, type Property, renderProperties } from '../text/properties.js'
import { MAX_INT } from './codecs.js'
import { javaOptionsOf, type Variables } from './java-options.js'
import { isSecretKey, plainKey, ROWS } from './keys.js'
import type { Settings } from './settings.js'
import { type MyId, resolveSettings } from './start-configuration.js'
import { isProtection, isUnknownKey } from './unsupported-keys.js'
import { parse } from './zoo-cfg.js'

/** The variables that each set one zoo.cfg key. */
const KEY_VARIABLES = ROWS.flatMap(({ name: key, image }) => (image === undefined ? [] : [{ key, image }]))

/** The defaults of the official image. */
const DEFAULTS = new Map([
  ...KEY_VARIABLES.map(({ image }) => image),
  ['ZOO_CONF_DIR', '/conf'],
  ['ZOO_SERVERS', 'server.1=localhost:2888:3888;2181'],
])

/** Variables that contain whitespace-separated zoo.cfg lines. */
const LISTS = ['ZOO_SERVERS', 'ZOO_CFG_EXTRA']

/** A `ZOO_SERVERS` for Bitnami's image with one server, such as `a:2888:3888`. It means the same as none. */
const BITNAMI_STANDALONE = /^[\w.-]+:\d+:\d+(?:::\d+)?(?:;2181)?$/

/** Returns a variable's value or its default. As in the official image, an empty variable counts as unset. */
const valueOf = (variables: Variables, name: string): string =>
  (variables[name] ?? '').trim() || (DEFAULTS.get(name) ?? '')

/** Returns the directories for zoo.cfg, for myid and the snapshots, and for the transaction logs. */
export const imageDirectoriesOf = (
  variables: Variables,
): { readonly configuration: string; readonly data: string; readonly logs: string } => ({
  configuration: valueOf(variables, 'ZOO_CONF_DIR'),
  data: valueOf(variables, 'ZOO_DATA_DIR'),
  logs: valueOf(variables, 'ZOO_DATA_LOG_DIR'),
})

/**
 * Returns the id for a missing `myid`: `serverId` in the text of zoo.cfg, or else `ZOO_MY_ID`, or else a guess. The guess
 * never becomes `serverId`, so that a start script can write another id to `myid`.
 */
export const myIdOf = (variables: Variables, zooCfg = ''): string =>
  linesIn(zooCfg).findLast(({ key }) => plainKey(key) === 'serverId')?.value ||
  statedIdOf(variables) ||
  guessedIdOf(variables)

/** Returns the id that the host name implies in a StatefulSet, and 1 elsewhere. */
const guessedIdOf = ({ HOSTNAME = '', KUBERNETES_SERVICE_HOST }: Variables): string =>
  KUBERNETES_SERVICE_HOST === undefined ? '1' : (idOfPod(HOSTNAME) ?? '1')

/** Returns the id in `ZOO_MY_ID`. The variable may hold a pod's name, because a manifest cannot add one to an ordinal. */
const statedIdOf = (variables: Variables): string => {
  const value = valueOf(variables, 'ZOO_MY_ID')
  return idOfPod(value) ?? value
}

/** Returns the ordinal of a StatefulSet's pod plus one. The random suffix of a Deployment's pod has five characters. */
const idOfPod = (name: string): string | undefined => {
  const ordinal = /.-(\d{1,3})$/.exec(name)?.[1]
  return ordinal === undefined ? undefined : String(Number(ordinal) + 1)
}

/** Whether this process starts the server, or a later one. In between, a script can add peers to zoo.cfg. */
export type Start = 'now' | 'later'

/**
 * Returns the text of zoo.cfg, or the errors. Each error's `file` field holds the name of the variable.
 * @param myId the file `myid`, if it exists
 */
export const zooCfgOf = (
  environment: Variables,
  myId?: MyId,
  start: Start = 'later',
): Either<readonly ConfigurationError[], string> => {
  const variables: Variables = {
    ...environment,
    ZOO_MY_ID: statedIdOf(environment),
    ZOO_SERVERS: environment['ZOO_SERVERS']?.trim().replace(BITNAMI_STANDALONE, ''),
  }
  // Each variable in `LISTS` holds whitespace-separated zoo.cfg lines, so a value must not contain whitespace.
  const splitErrors = LISTS.flatMap((name) =>
    [commentErrors, splitValueErrors].flatMap((errorsOf) => errorsOf(name, valueOf(variables, name))),
  )
  if (splitErrors.length > 0) return left(splitErrors)
  const lines = linesOf(variables)
  const text = renderProperties(lines.map(({ key, value }) => [key, value]))
  const parsed = parse(text, '', undefined, variables)
  if (parsed._tag === 'Left')
    return left(
      parsed.left.map((error) => ({
        ...error,
        file: error.file || (lines[error.line - 1]?.name ?? 'ZOO_CFG_EXTRA'),
        line: 0,
      })),
    )
  const { settings } = parsed.right
  const hasServers = (variables['ZOO_SERVERS'] ?? '').trim() !== ''
  // If ZOO_SERVERS is set, it must list this server. Otherwise each pod added by `kubectl scale` would run standalone.
  const standalone = settings.standalone && !hasServers
  // An id from the variables is passed as a `myid`, so that an error names the variable.
  const ofVariables = { path: 'ZOO_MY_ID', text: myIdOf(variables, text) }
  const id = settings.serverId === undefined ? (myId ?? ofVariables) : ofVariables
  const completed = resolveSettings({ ...settings, standalone, serverId: undefined }, 'ZOO_SERVERS', id)
  if (completed._tag === 'Left') return left(completed.left.map((error) => ({ ...error, line: 0 })))
  const userKeys = [...listedLinesOf(variables), ...javaOptionsOf(variables, []).settings].map(({ key }) =>
    plainKey(key),
  )
  // No other server can expire the sessions of a standalone server. A sole voter differs, because it can gain peers.
  if (settings.standalone && start === 'now') return right(text)
  return right(renderProperties(longSessionLimitsOf(settings, userKeys)) + text)
}

/** Returns the zoo.cfg lines, each with the name of its variable. An error's line number then identifies the variable. */
const linesOf = (variables: Variables): readonly Line[] => [
  ...KEY_VARIABLES.map(({ key, image: [name] }) => ({ name, key, value: valueOf(variables, name) })).filter(
    ({ value }) => value !== '',
  ),
  ...listedLinesOf(variables),
]

const listedLinesOf = (variables: Variables): readonly Line[] =>
  LISTS.flatMap((name) => entriesOf(name, valueOf(variables, name)))

const linesIn = (zooCfg: string): readonly Property[] => getOrElseW(() => [])(parseProperties(zooCfg, ''))

/** Returns the value of each key with which the server would start. The variables stand in for a missing zoo.cfg. */
export const settingsInEffect = (variables: Variables, zooCfg: string | undefined): ReadonlyMap<string, string> => {
  const lines = zooCfg === undefined ? linesOf(variables).map((each) => ({ ...each, line: 0 })) : linesIn(zooCfg)
  const all = [...javaOptionsOf(variables, lines).settings, ...lines]
  return new Map(all.map(({ key, value }) => [plainKey(key), value]))
}

/** The variables never change an existing zoo.cfg. Returns an error for each protection that the server would thus lack. */
export const lostProtectionsOf = (variables: Variables, zooCfg: string): readonly ConfigurationError[] => {
  const applied = settingsInEffect(variables, zooCfg)
  const wanted = new Map(linesOf(variables).map((line) => [plainKey(line.key), line]))
  return [...wanted]
    .filter(([key, { value }]) => isProtection(key, value) && !isProtection(key, applied.get(key) ?? ''))
    .map(([key, { name }]) => ({ ...LOST_PROTECTION, file: name, key }))
}

const LOST_PROTECTION = {
  kind: 'Conflict',
  line: 0,
  reason: 'this security setting would have no effect, because zoo.cfg already exists and lacks it',
  remedy: 'add it to zoo.cfg, or remove it from the variable',
} as const

/** A zoo.cfg line, and the name of the variable that sets it. */
interface Line {
  readonly name: string
  readonly key: string
  readonly value: string
}

/**
 * Returns limits that rule out short session timeouts, unless they would contradict a line of the user. During a
 * migration, an Apache ZooKeeper leader would expire a short session before its client notices (SESS-7).
 */
const longSessionLimitsOf = (settings: Settings, userKeys: readonly string[]): readonly Entry[] => {
  if (userKeys.includes('minSessionTimeout')) return []
  const longMs = Math.min(longSessionTimeoutMs(settings), MAX_INT)
  const minimum: Entry = ['minSessionTimeout', longMs]
  if (longMs <= settings.maxSessionTimeoutMs) return [minimum]
  return userKeys.includes('maxSessionTimeout') ? [] : [minimum, ['maxSessionTimeout', longMs]]
}

/** Splits a variable into whitespace-separated `key=value` entries. */
const entriesOf = (name: string, text: string): readonly Line[] =>
  wordsOf(text).map((word) => {
    const key = keyOf(word)
    return { name, key, value: word.slice(key.length + 1) }
  })

/** A comment reaches from a word that starts with one of the marks of zoo.cfg to the end of the line. */
const COMMENT = /(?<!\S)[#!][^\r\n]*/g

const wordsOf = (text: string): readonly string[] => text.replaceAll(COMMENT, '').match(/\S+/g) ?? []
const keyOf = (word: string): string => word.split('=', 1)[0] ?? ''

/**
 * The official image writes each word on its own line, so only the first word of a comment is one. It applies
 * `# skipACL=yes`, and also the real setting that YAML has folded into the line of a comment. Only the author knows which.
 */
const commentErrors = (name: string, text: string): readonly ConfigurationError[] =>
  (text.match(COMMENT) ?? [])
    .flatMap((comment) => comment.split(/\s+/).slice(1))
    .flatMap((word) => /^(\w[^=:]*)[=:]./.exec(word)?.[1] ?? [])
    .filter((key) => !isUnknownKey(key))
    .map((key) => ({ ...SETTING_IN_COMMENT, file: name, key }))

const SETTING_IN_COMMENT = {
  kind: 'Malformed',
  line: 0,
  reason: "this setting is within a comment, but Apache ZooKeeper's image would apply it",
  remedy: 'to disable it, write # directly before it. To apply it, move it before the comment or to its own line',
} as const

/**
 * Detects a value that contains whitespace. The text after the whitespace would be parsed as another entry. The error
 * omits that text, because it may be part of a password.
 */
const splitValueErrors = (name: string, text: string): readonly ConfigurationError[] => {
  const words = wordsOf(text)
  const before = (index: number): string => keyOf(words[index - 1] ?? name)
  const rest = words.findIndex(
    (word, index) => !word.includes('=') || (isSecretKey(before(index)) && isUnknownKey(keyOf(word))),
  )
  return rest < 0 ? [] : [{ ...SPLIT_VALUE_ERROR, file: name, key: before(rest) }]
}

const SPLIT_VALUE_ERROR = {
  kind: 'Malformed',
  line: 0,
  reason: 'the next entry is not a valid key=value pair, possibly because a value contains a space',
  remedy: 'mount a zoo.cfg to use such a value, or read a password from a file with ssl.keyStore.passwordPath',
} as const
