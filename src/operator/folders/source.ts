/** The *source* of an init directory, from which all else is derived, and the format of its roster.json. Pure. */
import { type Either, isLeft, left, map, mapLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { NO_REVOCATIONS, type Revocations, revocationsIn } from '../../configuration/revocations.js'
import { lineOf } from '../../configuration/server-lines.js'
import type { Zxid } from '../../core/zxid.js'
import { parseMemberLine } from '../../membership/server-line.js'
import { oneOf, optional, readJson, record, wholeNumber } from '../../text/json.js'
import type { ExistingEnsemble, KnownServer, Roster } from './roster.js'
import type { Values } from './settings.js'

export interface Source {
  readonly ensemble: ExistingEnsemble
  /** The content of settings.cfg. */
  readonly settings: Values
  /** The PEM blocks of trusted.pem: the authorities that the servers trust, their CRLs, and our revocations. */
  readonly trusted: readonly string[]
  /** The PEM blocks of trusted-by-clients.pem. */
  readonly trustedByClients: readonly string[]
  /** The names of the clients that `--application` has added. */
  readonly applications: readonly string[]
  /** The content of admin.password. */
  readonly adminPassword: string | undefined
  /** The checksums of the derived files that the migration has read. They lack a stamp, but count as unedited. */
  readonly migrated: readonly string[]
  /** Set until the result of the migration is written. */
  readonly isMigrating?: true
}

/** Returns the revocations in trusted.pem. */
export const revocationsOf = ({ trusted }: Source): Revocations => revocationsIn(trusted.join('')) ?? NO_REVOCATIONS

/** The part of the source that roster.json holds. */
export type Recorded = Pick<Source, 'applications' | 'ensemble' | 'migrated'>

type StoredServer = Omit<KnownServer, 'member'> & { readonly line: string }

interface Stored extends Omit<Roster, 'servers'>, Omit<Recorded, 'ensemble'> {
  readonly format: 2
  readonly servers: readonly StoredServer[]
}

/** An application's name becomes a file name and a certificate's subject, which has at most 64 characters. */
export const APPLICATION_NAME = /^[a-z][a-z\d-]{0,63}$/

const natural = wholeNumber(0, Number.MAX_SAFE_INTEGER)
const texts = t.readonlyArray(t.string)

const storedCodec = record<Stored>('a roster', {
  format: t.literal(2),
  isForSystemd: t.boolean,
  ensembleId: optional(t.string),
  version: record<Zxid>('a version', { epoch: natural, counter: natural }),
  lastId: natural,
  servers: t.readonlyArray(
    record<StoredServer>('a server', {
      line: t.string,
      standing: oneOf('member', 'candidate', 'dropped', 'removed'),
      admin: optional(natural),
      metrics: optional(natural),
      home: t.string,
      isAdopted: t.boolean,
      isProven: t.boolean,
      replaces: optional(natural),
    }),
  ),
  groups: texts,
  applications: texts,
  founders: t.readonlyArray(natural),
  migrated: texts,
})

/** Formats roster.json. Equal content gives equal text. */
export const renderRoster = ({ applications, ensemble, migrated }: Recorded): string => {
  const { ensembleId, founders, groups, isForSystemd, lastId, version } = ensemble
  const servers = ensemble.servers.map(({ admin, home, isAdopted, isProven, member, metrics, replaces, standing }) => {
    return { line: lineOf(member), standing, admin, metrics, home, isAdopted, isProven, replaces }
  })
  const roster = { isForSystemd, ensembleId, founders, version, lastId, servers, groups }
  const stored: Stored = { format: 2, ...roster, applications, migrated }
  return `${JSON.stringify(stored, undefined, 2)}\n`
}

/** Parses roster.json, or returns what is wrong with it. The file omits `out`, the path of the directory. */
export const readRoster = (text: string, out: string): Either<string, Recorded> => {
  const read = readJson(storedCodec, text)
  if (isLeft(read)) return read
  const { applications, ensembleId, founders, groups, isForSystemd, lastId, migrated, version } = read.right
  const invalid = applications.find((name) => !APPLICATION_NAME.test(name))
  if (invalid !== undefined) return left(`${JSON.stringify(invalid)} is not the name of an application`)
  const servers = traverseArray(readServer)(read.right.servers)
  if (isLeft(servers)) return servers
  const ensemble = { out, isForSystemd, ensembleId, founders, version, lastId, servers: servers.right, groups }
  return right({ applications, ensemble, migrated })
}

const readServer = ({ line, ...rest }: StoredServer): Either<string, KnownServer> =>
  mapLeft(() => `${JSON.stringify(line)} is not a server line`)(
    map((member: KnownServer['member']) => ({ ...rest, member }))(parseMemberLine(line)),
  )
