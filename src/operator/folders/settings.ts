/**
 * Computes each server's settings from settings.cfg. That file has the keys of zoo.cfg for all servers.
 * `server.2.KEY` gives server 2 another value, and `server.2.omits` lists the keys that it lacks. Pure.
 */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import { ensembleSettings } from '../../configuration/generated.js'
import { PROMETHEUS } from '../../configuration/keys.js'
import { parsePropertiesFile } from '../../configuration/properties-file.js'
import { withLines, withoutLines, withValue } from '../../configuration/server-lines.js'
import { isEnsembleKey } from '../../membership/ensemble-keys.js'
import { errorLines } from '../../text/configuration-error.js'
import { ANY_HOST, isLoopbackHost } from '../../addresses/host-port.js'
import { type Entry, parseProperties, renderProperty } from '../../text/properties.js'
import type { Secret } from '../../service/secret.js'
import { hostPathsOf, SERVER_FILES } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'
import { type KnownServer, type Roster, specOf } from './roster.js'

/** The values of a properties file by their keys, in the order of the file. */
export type Values = ReadonlyMap<string, string>

/** The subject of the admin's certificate. */
export const ADMIN = 'CN=admin'

export const SETTINGS_HEADER =
  '# The settings of every zoo.cfg. After an edit, `zab member refresh` writes the folders again.\n' +
  '# server.2.KEY=VALUE applies only to server 2, and server.2.omits=KEY,KEY lists the keys that it lacks.\n'

/** Returns whether the roster decides about this key of zoo.cfg, instead of the operator. */
export const isRosterKey = (key: string): boolean => isEnsembleKey(key) || ['ensembleId', 'db.autocreate'].includes(key)

/** Parses settings.cfg, which must have no key of the roster. */
export const readSettings = (text: string, file: string): OrRefusal<Values> => {
  const lines = parsePropertiesFile(text, file)
  if (isLeft(lines)) return refuse('unusable', errorLines(lines.left).join('\n'))
  const wrong = lines.right.find(({ key }) => isRosterKey(key.replace(/^server\.\d+\.(?=.)/, '')))
  return wrong === undefined
    ? right(valuesIn(text))
    : refuse('unusable', `${file}:${wrong.line}: ${wrong.key} follows the live members. Delete this line`)
}

/** Returns the values of a valid properties file. The last of equal keys counts. */
export const valuesIn = (text: string): Values =>
  new Map(rights([parseProperties(text, '')]).flatMap((lines) => lines.map(({ key, value }) => [key, value] as const)))

/** Gives a text exactly these values. Comments and unaffected lines stay as the operator wrote them. */
export const withValues = (text: string, values: Values): string => {
  const present = valuesIn(text)
  const kept = withoutLines(text, ({ key }) => key !== undefined && !values.has(key))
  const changed = [...values].filter(([key, value]) => present.has(key) && present.get(key) !== value)
  const added = [...values].filter(([key]) => !present.has(key)).map(([key, value]) => renderProperty(key, value))
  return withLines(
    changed.reduce((result, [key, value]) => withValue(result, key, value), kept),
    added,
  )
}

/** Returns the keys whose values differ, or that only one side has. */
export const differingKeys = (one: Values, other: Values): readonly string[] =>
  [...new Set([...one.keys(), ...other.keys()])].filter((key) => one.get(key) !== other.get(key))

/** Returns the entries that have a value. */
export const valuesOf = (entries: readonly Entry[]): Values =>
  new Map(entries.flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)] as const])))

/** Returns the settings of a new ensemble, which requires TLS from clients and peers. */
export const initialSettings = (superDigest: Secret, sessionSecrets: Secret | undefined): Values =>
  valuesOf(
    Object.entries({
      ...ensembleSettings('', superDigest, sessionSecrets),
      dataDir: undefined,
      reconfigEnabled: true,
      'client.certReload': true,
      sslQuorum: true,
      sslQuorumReloadCertFiles: true,
      'X509AuthenticationProvider.superUser': ADMIN,
      'admin.serverAddress': '127.0.0.1',
      // The metrics port has no TLS. It stays on loopback until the operator changes metricsProvider.httpHost.
      plaintextBeyondLoopback: 'metrics',
      'metricsProvider.className': PROMETHEUS,
      'metricsProvider.httpHost': '127.0.0.1',
    }),
  )

/** Returns a server's id, paths and ports. */
export const ownValuesOf = (server: KnownServer, { isForSystemd }: Roster): Values => {
  const { admin, client, host, id, metrics } = specOf(server)
  const { configuration, dataDir } = hostPathsOf({ isForSystemd, out: server.home }, id)
  const [keyStore, trustStore] = [SERVER_FILES.own, SERVER_FILES.authority].map((name) =>
    path.join(configuration, name),
  )
  return valuesOf([
    ['serverId', id],
    ['dataDir', dataDir],
    ['secureClientPort', client],
    ['secureClientPortAddress', isLoopbackHost(host) ? host : ANY_HOST],
    ['ssl.keyStore.location', keyStore],
    ['ssl.trustStore.location', trustStore],
    ['ssl.quorum.keyStore.location', keyStore],
    ['ssl.quorum.trustStore.location', trustStore],
    ['admin.serverPort', admin ?? 0],
    ['metricsProvider.httpPort', metrics ?? 0],
  ])
}

const OMITS = 'omits'

/** Returns the beginning of the keys that apply only to this server. */
export const prefixOf = ({ member }: KnownServer): string => `server.${member.id}.`

const omittedBy = (settings: Values, server: KnownServer): readonly string[] =>
  (settings.get(prefixOf(server) + OMITS) ?? '').split(',').flatMap((key) => key.trim() || [])

/** Returns a server's values before its `server.N.` lines in settings.cfg apply. */
export const defaultValuesOf = (settings: Values, server: KnownServer, roster: Roster): Values =>
  new Map([...ownValuesOf(server, roster), ...[...settings].filter(([key]) => !isEnsembleKey(key))])

/** Returns the values of a server's zoo.cfg, apart from those of the roster. */
export const serverValuesOf = (settings: Values, server: KnownServer, roster: Roster): Values => {
  const prefix = prefixOf(server)
  const own = [...settings].flatMap(([key, value]): Entry[] =>
    key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
  )
  const omitted = [OMITS, ...omittedBy(settings, server)]
  return valuesOf([...defaultValuesOf(settings, server, roster), ...own].filter(([key]) => !omitted.includes(key)))
}

/** Returns the lines to append to settings.cfg so that one server gets these values. Undefined omits a key. */
export const linesFor = (
  settings: Values,
  server: KnownServer,
  wanted: ReadonlyMap<string, string | undefined>,
): Values => {
  const before = omittedBy(settings, server)
  const omitted = [
    ...before.filter((key) => !wanted.has(key)),
    ...wanted.keys().filter((key) => wanted.get(key) === undefined),
  ]
  return valuesOf([
    ...wanted.entries().map(([key, value]): Entry => [prefixOf(server) + key, value]),
    [prefixOf(server) + OMITS, omitted.join() === before.join() ? undefined : omitted.join()],
  ])
}
