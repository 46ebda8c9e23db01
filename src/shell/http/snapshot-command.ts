/**
 * The command `snapshot`, for who may do everything: the whole state as a file that a data directory takes.
 *
 * It holds what any access list of the tree protects. So an open root, which every tree begins with, opens this to nobody: an
 * entry of its list must name who asks, or be the superuser. (ZooKeeper 3.9 gives it to whoever makes up a name.)
 */
import type { Acl, Id } from '../../service/acl.js'
import { isAnyone, permission, SUPER } from '../../service/acl.js'
import { isAllowed } from '../../service/access/authorization.js'
import type { Database } from '../../service/database.js'
import { toHex } from '../../core/zxid.js'
import { NOT_SERVING } from '../admin/four-letter-words.js'
import type { AdminServerSettings } from '../configuration/start-configuration.js'
import { limits } from '../runtime/limits.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import { snapshotChunks } from '../storage/snapshots.js'
import { failure } from './admin-server.js'
import type { HttpAnswer, HttpRequest } from './http-port.js'

export interface SnapshotHost {
  readonly settings: Pick<AdminServerSettings, 'givesSnapshots' | 'intervalMs'>
  /** Undefined: it does not serve, and its state may be about to be given up. */
  readonly database: () => Database | undefined
  /** Who a credential proves to be; undefined: it is none. */
  readonly authenticate: (request: HttpRequest, scheme: string, proof: Uint8Array | null) => readonly Id[] | undefined
  /** `skipACL`. */
  readonly isEverythingAllowed: boolean
  readonly turn: Pick<LoopTurn, 'later'>
  readonly nowMs: () => number
}

export const makeSnapshotCommand = (
  host: SnapshotHost,
): ((request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>) => {
  let lastAtMs = -Infinity
  return (request) => {
    const refuse = (status: number, reason: string): HttpAnswer => failure('snapshot', reason, status)
    const { settings } = host
    const database = host.database()
    // Elsewhere ZooKeeper's status for that is 200: here a program that looks no further would keep the refusal as its backup.
    if (database === undefined) return refuse(503, NOT_SERVING)
    const problem = whyNotAll(host, database, request)
    if (problem !== undefined) {
      const [status, reason] = problem
      return refuse(status, reason)
    }
    if (!settings.givesSnapshots) return refuse(503, 'switched off by admin.snapshot.enabled')
    const waitMs = lastAtMs + settings.intervalMs - host.nowMs()
    if (waitMs > 0)
      return refuse(429, `the next one may be had in ${Math.ceil(waitMs / 1000)} s (admin.rateLimiterIntervalInMS)`)
    lastAtMs = host.nowMs()
    return fileOf(database, host.turn)
  }
}

/** Returns the HTTP status and reason if the caller may not read the whole tree. */
const whyNotAll = (
  host: SnapshotHost,
  database: Database,
  request: HttpRequest,
): readonly [status: number, reason: string] | undefined => {
  const { authorization } = request.headers
  if (authorization === undefined) return [401, 'Auth info is missing for the command']
  const ids = idsOf(host, authorization, request)
  if (ids === undefined) return [401, 'Not authenticated']
  return host.isEverythingAllowed || mayHaveAll(database.tree.root.acl, ids) ? undefined : [403, NOT_AUTHORIZED]
}

/** A wrong password proves somebody, too: whom nobody knows. So the likely reason comes first. */
const NOT_AUTHORIZED =
  'Not authorized: the name or the password is wrong, or the zoo.cfg of this server names no superuser ' +
  '(DigestAuthenticationProvider.superDigest). Others need an entry on the access list of / that gives them all permissions by name'

/** May somebody with these identities have what every list protects? */
export const mayHaveAll = (rootAcl: readonly Acl[], ids: readonly Id[]): boolean => {
  const named = rootAcl.filter(({ id }) => !isAnyone(id))
  return (
    ids.some(({ scheme }) => scheme === SUPER.scheme) ||
    (named.length > 0 && PERMISSIONS.every((needed) => isAllowed(named, needed, ids)))
  )
}

const PERMISSIONS = [permission.READ, permission.WRITE, permission.CREATE, permission.DELETE, permission.ADMIN]

/** `digest name:password`: a scheme, and what it takes for a proof. */
const idsOf = (
  host: Pick<SnapshotHost, 'authenticate'>,
  authorization: string,
  request: HttpRequest,
): readonly Id[] | undefined => {
  const [scheme = '', proof, ...more] = authorization.split(' ', 3)
  if (more.length > 0 || authorization.length > limits.httpCredentialCharacters) return undefined
  return host.authenticate(request, scheme, proof === undefined ? null : new TextEncoder().encode(proof))
}

/** Made twice, since its size is told before it: the first time it is only counted. */
const fileOf = async (database: Database, turn: SnapshotHost['turn']): Promise<HttpAnswer> => {
  const size = await sizeOf(snapshotChunks(database.lastProcessed, database), turn)
  return {
    status: 200,
    type: 'application/octet-stream',
    headers: {
      'Content-Length': String(size),
      last_zxid: toHex(database.lastProcessed),
      snapshot_size: String(size),
    },
    body: snapshotChunks(database.lastProcessed, database),
  }
}

const sizeOf = (chunks: Iterator<Uint8Array>, turn: SnapshotHost['turn']): Promise<number> =>
  new Promise((resolve) => {
    let size = 0
    const goOn = (): void => {
      const chunk = chunks.next()
      if (chunk.done === true) return resolve(size)
      size += chunk.value.length
      turn.later(goOn)
    }
    turn.later(goOn)
  })
