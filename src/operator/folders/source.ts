/** The content of the folder `source`, from which all else is derived, and the format of its roster.json. Pure. */
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { type Either, isLeft, left, map, mapLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { lineOf } from '../../configuration/server-lines.js'
import type { Zxid } from '../../core/zxid.js'
import { parseMemberLine } from '../../service/configuration/server-line.js'
import { oneOf, optional, readJson, record, wholeNumber } from '../../wire/json.js'
import type { ExistingEnsemble, KnownServer, Roster } from './roster.js'
import type { Values } from './settings.js'

export interface Source {
  readonly ensemble: ExistingEnsemble
  /** The content of settings.cfg. */
  readonly settings: Values
  /** The PEM blocks of trusted.pem: the authorities that the servers trust, and their revocation lists. */
  readonly trusted: readonly string[]
  /** The names of the clients that `--application` has added. */
  readonly applications: readonly string[]
  /** The content of the admin's password file. */
  readonly adminPassword: string | undefined
  /**
   * The checksums of what a folder may hold without being edited: the PEM blocks that all folders have received, and
   * edited server lines that the roster already reflects. The latter matter only after an interrupted command.
   */
  readonly seen: readonly string[]
}

/** Returns a short checksum, which detects edits. */
export const checksumOf = (text: string): string => bytesToHex(sha256(utf8ToBytes(text))).slice(0, 16)

/** The part of the source that roster.json holds. */
export type Recorded = Omit<Source, 'settings' | 'trusted'>

type StoredServer = Omit<KnownServer, 'member'> & { readonly line: string }

interface Stored extends Omit<Roster, 'servers'>, Omit<Recorded, 'ensemble'> {
  readonly format: typeof FORMAT
  readonly servers: readonly StoredServer[]
}

const FORMAT = 1

/** An application's name becomes a file name and a certificate's subject, which has at most 64 characters. */
export const APPLICATION_NAME = /^[a-z][a-z\d-]{0,63}$/

const natural = wholeNumber(0, Number.MAX_SAFE_INTEGER)
const texts = t.readonlyArray(t.string)

const storedCodec = record<Stored>('a roster', {
  format: t.literal(FORMAT),
  isForSystemd: t.boolean,
  ensembleId: optional(t.string),
  hasStarted: t.boolean,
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
  adminPassword: optional(t.string),
  seen: texts,
})

/** Formats roster.json. Equal content gives equal text. */
export const renderRoster = ({ adminPassword, applications, ensemble, seen }: Recorded): string => {
  const { ensembleId, groups, hasStarted, isForSystemd, lastId, version } = ensemble
  const servers = ensemble.servers.map(({ admin, home, isAdopted, isProven, member, metrics, replaces, standing }) => {
    return { line: lineOf(member), standing, admin, metrics, home, isAdopted, isProven, replaces }
  })
  const roster = { isForSystemd, ensembleId, hasStarted, version, lastId, servers, groups }
  const stored: Stored = { format: FORMAT, ...roster, applications, adminPassword, seen }
  return `${JSON.stringify(stored, undefined, 2)}\n`
}

/** Parses the roster.json of the directory `out`, or returns what is wrong with it. */
export const readRoster = (text: string, out: string): Either<string, Recorded> => {
  const read = readJson(storedCodec, text)
  if (isLeft(read)) return read
  const { adminPassword, applications, ensembleId, groups, hasStarted, isForSystemd, lastId, seen, version } =
    read.right
  const invalid = applications.find((name) => !APPLICATION_NAME.test(name))
  if (invalid !== undefined) return left(`${JSON.stringify(invalid)} is not the name of an application`)
  const servers = traverseArray(readServer)(read.right.servers)
  if (isLeft(servers)) return servers
  const ensemble = { out, isForSystemd, ensembleId, hasStarted, version, lastId, servers: servers.right, groups }
  return right({ ensemble, applications, adminPassword, seen })
}

const readServer = ({ line, ...rest }: StoredServer): Either<string, KnownServer> =>
  mapLeft(() => `${JSON.stringify(line)} is not a server line`)(
    map((member: KnownServer['member']) => ({ ...rest, member }))(parseMemberLine(line)),
  )
