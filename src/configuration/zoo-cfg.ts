/**
 * The zoo.cfg parser. It performs no I/O and never throws. It reports all errors at once, each with a location and a
 * suggested fix. An unknown key is only a warning, because another ZooKeeper version may support it.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Configuration } from '../core/configuration.js'
import { ZERO } from '../core/zxid.js'
import { parseEnsemble } from '../membership/ensemble-keys.js'
import type { ConfigurationError, ConfigurationWarning, FileLocation } from '../text/configuration-error.js'
import type { Entry, Property } from '../text/properties.js'
import { HIDDEN } from '../service/secret.js'
import { parseWholeNumber } from '../text/whole-number.js'
import { showErrors } from '../text/json.js'
import type { Syntax } from './codecs.js'
import type { DynamicFile } from './dynamic-file.js'
import { misplacedKeyErrors, noServersError, versionOfName } from './dynamic-file.js'
import { duplicateKeys, intendedValueOf, sharedAddresses, suspiciousValues, unknownKeys } from './hints.js'
import { javaOptionsOf, type Setting, type Variables } from './java-options.js'
import type { Values } from './keys.js'
import { DYNAMIC_FILE_KEY, isSecretKey, plainKey, readKeys } from './keys.js'
import { parsePropertiesFile } from './properties-file.js'
import type { Report, Settings } from './settings.js'
import { checkSettings, checkValues, NO_ENSEMBLE, REQUIRED, settingsOf, whyUnused } from './settings.js'
import type { Objection } from './unsupported-keys.js'
import { isSupportedKey, objectionTo, SASL_PROVIDER, whyWithoutEffect } from './unsupported-keys.js'

export interface Parsed {
  readonly settings: Settings
  readonly warnings: readonly ConfigurationWarning[]
  /** Notes about ZooKeeper keys that have no effect in this implementation. */
  readonly notes: readonly ConfigurationWarning[]
  /** The number of the last line that sets each key. */
  readonly lineNumbers: ReadonlyMap<string, number>
  /** The line that enables SASL for clients, if there is one. */
  readonly saslProvider: Property | undefined
}

type Result<A> = Either<readonly ConfigurationError[], A>

/**
 * Parses a zoo.cfg. Returns the settings with any warnings, or all errors. `file` is used only in messages.
 *
 * @param dynamic the file that `dynamicConfigFile` refers to, which provides the server lines
 * @param variables the environment, whose Java options provide further settings
 * @param check returns the objection to a line that requests an unsupported feature
 */
export const parse = (
  text: string,
  file: string,
  dynamic?: DynamicFile,
  variables: Variables = {},
  check = objectionTo,
): Result<Parsed> => {
  const lines = parsePropertiesFile(text, file, isSupportedKey)
  if (isLeft(lines)) return lines
  const servers = dynamic === undefined ? lines : parsePropertiesFile(dynamic.text, dynamic.path)
  if (isLeft(servers)) return servers
  const { ensemble, errors: ensembleErrors } = readEnsemble(lines.right, servers.right, file, dynamic)
  const java = javaOptionsOf(variables, lines.right)
  if (java.errors.length > 0) return left(java.errors)
  const written = [...java.settings, ...lines.right]
  const properties = latestOf(written)
  const { settings, ...found } = readSettings(properties, file, ensemble, ensembleErrors, check)
  const hints = likelyMistakes(written, file, servers.right, dynamic)
  if (found.errors.length > 0) return left(withCauses(found.errors, hints))
  const warnings = [
    ...java.warnings,
    ...hints,
    ...duplicateKeys(lines.right, file),
    ...sharedAddresses(ensemble, servers.right, dynamic?.path ?? file),
    ...found.warnings,
  ]
  return right({
    settings,
    warnings: warnings.toSorted(byLine),
    notes: notesOf(written, file),
    lineNumbers: new Map(properties.map(({ key, line }) => [key, line])),
    saslProvider: properties.find(({ value }) => value === SASL_PROVIDER),
  })
}

/** Like {@link parse}, but ignores unsupported features. Use it to inspect a configuration, never to start a server. */
export const parseForInspection = (
  text: string,
  file: string,
  dynamic?: DynamicFile,
  variables?: Variables,
): Result<Parsed> => parse(text, file, dynamic, variables, () => undefined)

/** Returns warnings about unknown keys and suspicious values. They are also shown with errors, as possible causes. */
const likelyMistakes = (
  lines: readonly Setting[],
  file: string,
  servers: readonly Property[],
  dynamic: DynamicFile | undefined,
): readonly ConfigurationWarning[] => {
  const supported = lines.filter(({ key }) => isSupportedKey(key))
  const inDynamicFile = dynamic === undefined ? [] : suspiciousValues(servers, dynamic.path)
  return [...unknownKeys(lines, file), ...suspiciousValues(supported, file), ...inDynamicFile]
}

/** Keeps the last occurrence of each key, as Java does. Some startup scripts append the same lines on every start. */
const latestOf = (properties: readonly Setting[]): readonly Setting[] => {
  const latest = new Map(properties.map((property) => [property.key, property]))
  return properties.filter((property) => latest.get(property.key) === property)
}

/**
 * Parses the ensemble from `servers`, the lines of the dynamic file if there is one, and otherwise of zoo.cfg. `lines`
 * are always those of zoo.cfg. A missing or empty dynamic file is an error, because the server would start standalone.
 */
const readEnsemble = (
  lines: readonly Property[],
  servers: readonly Property[],
  file: string,
  dynamic: DynamicFile | undefined,
): { readonly ensemble: Configuration; readonly errors: readonly ConfigurationError[] } => {
  const version = dynamic === undefined ? ZERO : versionOfName(dynamic.path)
  const parsed = parseEnsemble(latestOf(servers), version, dynamic?.path ?? file)
  const ensemble = isRight(parsed) ? parsed.right : NO_ENSEMBLE
  const invalid = isLeft(parsed) ? parsed.left : []
  if (dynamic === undefined) {
    // If zoo.cfg names a dynamic file here, the caller has not loaded it.
    const unloaded = lines.findLast(({ key }) => key === DYNAMIC_FILE_KEY)
    return {
      ensemble,
      errors: unloaded === undefined ? invalid : [...invalid, { ...NOT_LOADED, file, line: unloaded.line }],
    }
  }
  const errors = [...misplacedKeyErrors(lines, servers, file, dynamic.path), ...invalid]
  const isEmpty = errors.length === 0 && ensemble.members.length === 0
  return { ensemble, errors: isEmpty ? [noServersError(dynamic.path)] : errors }
}

const NOT_LOADED = {
  kind: 'Invalid',
  key: DYNAMIC_FILE_KEY,
  reason: 'the dynamic configuration file was not loaded',
  remedy: 'specify a readable file, or replace this line with the content of the file',
} as const

/** Returns the settings and their problems. An error about a feature that the server does not use becomes a warning. */
const readSettings = (
  properties: readonly Setting[],
  file: string,
  ensemble: Configuration,
  ensembleErrors: readonly ConfigurationError[],
  check: typeof objectionTo,
) => {
  const problems = new Problems(properties, file, [...ensembleErrors])
  const { textOf } = problems
  for (const property of properties) problems.addObjection(property, check(property))
  const { values, entries } = readValues(textOf, problems)
  const settings = settingsOf(values, ensemble, entries)
  checkValues(values, problems)
  if (!settings.standalone) requireLimits(values, problems)
  const excuseOf = (key: string): string | undefined => excuseFor(key, textOf, settings)
  // After a fatal error, defaults have replaced the invalid values, so they could cause misleading conflicts.
  const hasFatalError = problems.errors.some(({ key }) => excuseOf(key) === undefined)
  if (!hasFatalError) checkSettings(values, settings, problems)
  return { settings, ...problems.downgradeErrors(excuseOf) }
}

/** Collects the errors and warnings of one file, and locates each at the line that sets its key. */
class Problems implements Report {
  private readonly warnings: ConfigurationWarning[] = []
  private readonly byKey: ReadonlyMap<string, Setting>

  constructor(
    properties: readonly Setting[],
    private readonly file: string,
    readonly errors: ConfigurationError[],
  ) {
    this.byKey = new Map(properties.map((property) => [plainKey(property.key), property]))
  }

  /** Returns a key's value as written, or the empty string if the key is not set. */
  readonly textOf = (key: string): string => this.byKey.get(key)?.value ?? ''

  readonly error: Report['error'] = (kind, key, reason, remedy) =>
    void this.errors.push({ kind, ...this.locate(key), reason, remedy })

  readonly warn: Report['warn'] = (key, reason) => void this.warnings.push({ ...this.locate(key), reason })

  /** Reports a line that requests an unsupported feature, as an error or as a warning. */
  addObjection({ key, line, variable }: Setting, objection: Objection | undefined): void {
    if (objection === undefined) return
    const { result, reason, remedy } = objection
    const location = { file: variable ?? this.file, line, key }
    if (result === 'refused') this.errors.push({ kind: 'Unsupported', ...location, reason, remedy })
    else this.warnings.push({ ...location, reason: `ignored: ${reason}; ${remedy}` })
  }

  /** Returns all problems. An error becomes a warning if `excuseOf` returns a reason to ignore its key. */
  downgradeErrors(excuseOf: (key: string) => string | undefined) {
    const errors: ConfigurationError[] = []
    const warnings = [...this.warnings]
    for (const error of this.errors) {
      const { file, key, line, reason } = error
      const excuse = excuseOf(key)
      if (excuse === undefined) errors.push(error)
      else warnings.push({ file, line, key, reason: `ignored because ${excuse} (${reason})` })
    }
    return { errors, warnings }
  }

  private locate(key: string) {
    const property = this.byKey.get(key)
    return { file: property?.variable ?? this.file, line: property?.line ?? 0, key: property?.key ?? key }
  }
}

/** Reports a missing `initLimit` or `syncLimit`. An ensemble requires both. */
const requireLimits = (values: Values, { error, textOf }: Problems): void => {
  for (const key of LIMITS)
    if (textOf(key) === '') error('Missing', key, REQUIRED, `add a line such as ${key}=${values[key]}`)
}

const LIMITS = ['initLimit', 'syncLimit'] as const

/** Returns why an error in this key does not prevent startup, or undefined if it does. */
const excuseFor = (written: string, textOf: (key: string) => string, settings: Settings): string | undefined => {
  const key = plainKey(written)
  // As in Apache ZooKeeper, a standalone server tolerates limits that are zero or negative.
  if (settings.standalone && LIMITS.some((limit) => limit === key) && (parseWholeNumber(textOf(key)) ?? 1) < 1)
    return 'a standalone server does not need this limit'
  return whyUnused(key, settings)
}

/** Decodes every key in the table. Also returns the effective zoo.cfg entries, with secrets redacted. */
const readValues = (textOf: (key: string) => string, report: Report) => {
  const entries: Entry[] = []
  const values = readKeys((key, syntax, byDefault) => {
    const value = readValue(key, textOf(key), syntax, byDefault, report) ?? byDefault
    // The entries are followed by the server lines, which replace the dynamic file.
    if (value !== undefined && key !== DYNAMIC_FILE_KEY)
      entries.push([key, isSecretKey(key) ? HIDDEN : syntax.codec.encode(value)])
    return value
  })
  return { values, entries }
}

/** Decodes one value and reports any problem with it. Returns undefined if the default applies. */
export const readValue = <A>(
  key: string,
  text: string,
  { codec, fallback, remedy }: Syntax<A>,
  byDefault: A | undefined,
  report: Report,
): A | undefined => {
  if (text === '') return undefined
  const decoded = codec.decode(text)
  if (isRight(decoded)) return decoded.right
  const line = { key, byDefault: byDefault === undefined ? '' : codec.encode(byDefault) }
  const replacement = fallback?.(text, line)
  const intended = codec.decode(intendedValueOf(text))
  // Apache ZooKeeper takes `true # why` for false. The server must not run with the opposite of what the line says.
  const meant = isRight(intended) && intendedValueOf(text) !== '' ? codec.encode(intended.right) : undefined
  const replaced = replacement?.value === undefined ? line.byDefault : codec.encode(replacement.value)
  if (replacement !== undefined && (meant ?? replaced) === replaced) {
    report.warn(key, replacement.warning)
    return replacement.value
  }
  const isRepairable = meant !== undefined && !isSecretKey(key)
  const advice = isRepairable ? `write ${key}=${intendedValueOf(text)}` : remedy?.(line)
  report.error(
    'Invalid',
    key,
    showErrors(decoded.left),
    advice ?? `set ${key}=${isSecretKey(key) ? 'VALUE' : line.byDefault}`,
  )
  return undefined
}

/** Returns one note per ZooKeeper key that has no effect in this implementation. */
const notesOf = (properties: readonly Setting[], file: string): readonly ConfigurationWarning[] =>
  properties.flatMap(({ key, line, variable }) => {
    const why = whyWithoutEffect(key)
    return why === undefined ? [] : [{ file: variable ?? file, line, key, reason: `no effect: ${why}` }]
  })

const byLine = (one: FileLocation, other: FileLocation): number => one.line - other.line

/** The maximum number of warnings reported with errors. A file that is not a zoo.cfg has a warning for every line. */
const MAX_CAUSES = 10

/** Returns the errors together with warnings that may explain them, sorted by line. */
export const withCauses = (
  errors: readonly ConfigurationError[],
  warnings: readonly ConfigurationWarning[],
): readonly ConfigurationError[] => {
  const causes = warnings.slice(0, MAX_CAUSES).map((warning): ConfigurationError => {
    return { kind: 'Invalid', ...warning, remedy: 'this may be why the configuration was rejected' }
  })
  return [...errors, ...causes].toSorted(byLine)
}
