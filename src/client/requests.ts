/** The data and the options of write requests. */
import type { Acl } from '../service/acl.js'
import { OPEN } from '../service/acl.js'
import type { CreateOperation } from '../service/request.js'
import { ZooKeeperError } from './error.js'
import type { Rules } from './validation.js'
import { arrayOf, flag, int32, integer, record, text } from './validation.js'

/** Node data. A string is stored as UTF-8. Null means no data, which differs from empty data. */
export type Data = string | Uint8Array | null

/**
 * The kind of a new node, which is persistent by default. `ephemeral`, `container` and `ttlMs` exclude each other, and
 * a container cannot be sequential.
 */
export interface CreateOptions {
  /** Delete the node when the session ends. */
  readonly ephemeral?: boolean | undefined
  /** Append a ten-digit sequence number from the parent's counter to the path. */
  readonly sequential?: boolean | undefined
  /** Delete the node some time after its last child is deleted. */
  readonly container?: boolean | undefined
  /**
   * Delete the node if it has no children and has not been modified for this duration. Requires `extendedTypesEnabled`
   * on the servers.
   */
  readonly ttlMs?: number | undefined
  /** The node's ACL. The default grants all permissions to all clients. */
  readonly acl?: readonly Acl[] | undefined
}

/** Encodes a string as UTF-8. Returns bytes and null unchanged. */
export const bytesOf = (data: Data): Uint8Array | null =>
  typeof data === 'string' ? new TextEncoder().encode(data) : data

/** A server stores a TTL in 40 bits. */
export const MAX_TTL_MS = 2 ** 40 - 1

export const createRules: Rules<CreateOptions> = {
  ephemeral: flag,
  sequential: flag,
  container: flag,
  ttlMs: integer(1, MAX_TTL_MS),
  acl: arrayOf(record({ permissions: int32, id: record({ scheme: text, id: text }) })),
}

/**
 * Returns the create request for these options.
 *
 * @throws ZooKeeperError BADARGUMENTS if the options conflict.
 */
export const createRequest = (path: string, data: Data = '', options: CreateOptions = {}): CreateOperation => {
  const { ephemeral = false, sequential = false, container = false, ttlMs, acl = OPEN } = options
  const node = { path, data: bytesOf(data), acl }
  const isMixed = (container && (ephemeral || sequential || ttlMs !== undefined)) || (ephemeral && ttlMs !== undefined)
  if (isMixed) throw new ZooKeeperError('BADARGUMENTS', 'unsent', { path, reason: MIXED_MODES })
  // `flags` is ZooKeeper's CreateMode: 1 ephemeral, 2 sequential, 3 both, 4 container, 5 TTL, 6 sequential with TTL.
  if (container) return { op: 'createContainer', ...node, flags: 4 }
  if (ttlMs !== undefined) return { op: 'createTTL', ...node, flags: sequential ? 6 : 5, ttlMs: BigInt(ttlMs) }
  return { op: 'create', ...node, flags: (ephemeral ? 1 : 0) + (sequential ? 2 : 0) }
}

const MIXED_MODES = 'use only one of ephemeral, container and ttlMs; a container cannot be sequential'

/** True if the server appends a sequence number to the path of a create request with these flags. */
export const isSequential = (flags: unknown): boolean => flags === 2 || flags === 3 || flags === 6
