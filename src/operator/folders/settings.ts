/**
 * Computes each server's settings from settings.cfg, and the reverse. That file has the keys of zoo.cfg for all servers.
 * `server.2.KEY` gives server 2 another value, and `server.2.omits` lists the keys that it lacks. Pure.
 */
import path from 'node:path'
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import { ensembleSettings } from '../../configuration/generated.js'
import { PROMETHEUS } from '../../configuration/keys.js'
import { withLines, withoutLines, withValue } from '../../configuration/server-lines.js'
import { isEnsembleKey } from '../../service/configuration/ensemble.js'
import { ANY_HOST, isLoopbackHost } from '../../service/configuration/host.js'
import { type Entry, parseProperties, renderProperty } from '../../service/configuration/properties.js'
import type { Secret } from '../../service/secret.js'
import { hostPathsOf, SERVER_FILES } from './layout.js'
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

/** Returns whether settings.cfg may have this key. */
export const isSettingKey = (key: string): boolean => !isRosterKey(key.replace(/^server\.\d+\.(?=.)/, ''))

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

const valuesOf = (entries: readonly Entry[]): Values =>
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
const ownValuesOf = (server: KnownServer, { isForSystemd }: Roster): Values => {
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

const prefixOf = ({ member }: KnownServer): string => `server.${member.id}.`

/** Returns what a server gets unless settings.cfg has lines for it. */
const inheritedValuesOf = (settings: Values, server: KnownServer, roster: Roster): Values =>
  new Map([...ownValuesOf(server, roster), ...[...settings].filter(([key]) => !isEnsembleKey(key))])

/** Returns the values of a server's zoo.cfg, apart from those of the roster. */
export const serverValuesOf = (settings: Values, server: KnownServer, roster: Roster): Values => {
  const prefix = prefixOf(server)
  const own = [...settings].flatMap(([key, value]): Entry[] =>
    key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
  )
  const omitted = [OMITS, ...(settings.get(prefix + OMITS) ?? '').split(',').map((key) => key.trim())]
  return valuesOf([...inheritedValuesOf(settings, server, roster), ...own].filter(([key]) => !omitted.includes(key)))
}

/** A server, and the values that its zoo.cfg must have. */
export interface Wish {
  readonly server: KnownServer
  readonly values: Values
}

/**
 * Returns settings for which `serverValuesOf` fulfils each wish. A value that all wishing members share becomes the
 * common one, so that a new server gets it too, unless it is one of a server's own paths and ports.
 */
export const withWishes = (settings: Values, wishes: readonly Wish[], roster: Roster): Values => {
  const [first, ...others] = wishes.filter(({ server }) => server.standing === 'member')
  const shared = first === undefined ? [] : sharedChangesOf(settings, first, others, roster)
  const isReplaced = (key: string): boolean => wishes.some(({ server }) => key.startsWith(prefixOf(server)))
  const common = valuesOf([...new Map<string, Entry[1]>([...settings, ...shared])].filter(([key]) => !isReplaced(key)))
  return valuesOf([...common, ...wishes.flatMap((wish) => ownLinesOf(common, wish, roster))])
}

const sharedChangesOf = (settings: Values, first: Wish, others: readonly Wish[], roster: Roster): readonly Entry[] => {
  const own = ownValuesOf(first.server, roster)
  return differingKeys(first.values, inheritedValuesOf(settings, first.server, roster))
    .filter((key) => !own.has(key) && others.every(({ values }) => values.get(key) === first.values.get(key)))
    .map((key) => [key, first.values.get(key)])
}

const ownLinesOf = (common: Values, { server, values }: Wish, roster: Roster): readonly Entry[] => {
  const keys = differingKeys(values, inheritedValuesOf(common, server, roster))
  const omitted = keys.filter((key) => !values.has(key))
  return [
    ...keys.map((key): Entry => [prefixOf(server) + key, values.get(key)]),
    [prefixOf(server) + OMITS, omitted.length === 0 ? undefined : omitted.join()],
  ]
}
