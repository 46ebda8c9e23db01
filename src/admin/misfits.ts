/**
 * Finds what does not fit a server. Only the leader enforces the limits on replicated data, so a follower accepts data
 * that it could not serve as the leader. Such data may come from Apache ZooKeeper, or from a server with other settings.
 */
import type { ServerConfig } from '../server/config.js'
import { MORE_MEMORY } from '../server/limits.js'
import type { Acl } from '../service/acl.js'
import type { Database } from '../service/database.js'
import { capacityFor } from '../service/footprint.js'
import * as SortedMaps from '../collections/sorted-map.js'
import { REAPER } from '../service/stat.js'
import { pluralize } from '../text/quantities.js'

export interface Misfit {
  /** A key of `RESOURCES`. A newer release may report others. */
  readonly resource: string
  readonly used: number
  readonly limit: number
  /** The amount, the limit, the consequence and the remedy. It reveals no path, identity or session id. */
  readonly text: string
}

const RESOURCES = {
  tree: (used, limit) =>
    `the data tree needs ${used} of ${limit} bytes. A leader refuses writes that exceed that limit. Remedy: ${MORE_MEMORY}`,
  sessions: (used, limit) =>
    `${used} of ${limit} sessions are open. At that limit, no other can open. Remedy: ${MORE_MEMORY}`,
  ephemerals: (used, limit) =>
    `the ephemeral paths of one session need ${used} of ${limit} bytes, so it could create no more. ` +
    'Remedy: raise jute.maxbuffer, and ephemeralNodes.total.byte.limit if it is set',
  data: (used, limit) =>
    `a node has ${used} bytes, but a client can write at most ${limit}. Remedy: raise jute.maxbuffer`,
  acls: (used) =>
    `the ACLs of ${pluralize(used, 'node')} grant a permission only through a scheme that this server lacks. ` +
    'Remedy: configure SASL or client TLS, or grant the permission through another scheme',
  watches: (used, limit) =>
    `while another server is down, watches would need ${used} of ${limit} bytes, and clients would be disconnected. Remedy: ${MORE_MEMORY}`,
  connections: (used, limit) =>
    `while another server is down, clients would need ${used} of ${limit} connections. ` +
    'Remedy: raise maxCnxns or the limit on file descriptors',
} as const satisfies Readonly<Record<string, (used: number, limit: number) => string>>

/** The tree and the sessions stop growing just below their limits, so they count as full from this share on. */
const FULL_SHARE = 0.95

/** Returns one misfit if `used` is too much for `limit`, and otherwise none. */
export const checkFit = (resource: keyof typeof RESOURCES, used: number, limit: number): readonly Misfit[] => {
  const share = resource === 'tree' || resource === 'sessions' ? FULL_SHARE : 1
  return used > share * limit ? [{ resource, used, limit, text: RESOURCES[resource](used, limit) }] : []
}

/**
 * Checks the replicated data. The cost is linear in the distinct ACLs, and in the sessions that own ephemeral nodes.
 * @param requestBytes the value of `jute.maxbuffer`
 */
export const misfitsOf = (config: ServerConfig, requestBytes: number, database: Database): readonly Misfit[] => [
  ...checkFit('tree', database.tree.footprint.bytes, capacityFor(database.tree.footprint, config.limits)),
  ...checkFit('sessions', database.sessions.size, config.limits.sessions),
  ...checkFit('ephemerals', mostEphemeralBytes(database), config.ephemeralLimitBytes),
  ...checkFit('data', database.tree.footprint.hugeData.at(-1) ?? 0, requestBytes),
  ...checkFit('acls', config.skipAcl ? 0 : countInaccessibleNodes(config, database), 0),
]

const mostEphemeralBytes = ({ ephemerals }: Database): number => {
  let most = 0
  SortedMaps.forEach(ephemerals, (owner, { bytes }) => {
    if (owner !== REAPER) most = Math.max(most, bytes)
  })
  return most
}

/** Counts the nodes whose ACL grants a permission that no client of this server can obtain. */
const countInaccessibleNodes = ({ service }: ServerConfig, { tree }: Database): number => {
  const schemes = ['world', 'digest', 'ip', service.sasl && 'sasl', service.x509 && 'x509']
  let count = 0
  SortedMaps.forEach(tree.footprint.aclUses, (_, { acl, uses }) => {
    if (permissionsOf(acl.filter(({ id }) => schemes.includes(id.scheme))) !== permissionsOf(acl)) count += uses
  })
  return count
}

const permissionsOf = (acl: readonly Acl[]): number => acl.reduce((all, { permissions }) => all | permissions, 0)
