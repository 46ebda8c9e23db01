/** Everything that a client can read of a server's data, as plain JSON values. */
import { showAcl } from '../../src/client/acl-text.js'
import { type Stat, statOf } from '../../src/client/api/stat.js'
import type { Client } from '../../src/client/node/index.js'
import type { Acl } from '../../src/service/acl.js'
import { type Database, sessionsOf } from '../../src/service/database.js'
import * as Trees from '../../src/service/tree.js'

export interface NodeState {
  /** In base64. Null data differs from empty data. */
  readonly data: string | null
  readonly acl: readonly string[]
  readonly stat: Readonly<Record<string, string>>
}

export interface State {
  /** By path. */
  readonly nodes: Readonly<Record<string, NodeState>>
  /** The timeout of each session in milliseconds, by its decimal id. */
  readonly sessions: Readonly<Record<string, number>>
}

/** The superuser of the recorded servers, which may read every ACL. */
export const SUPERUSER = { scheme: 'digest', auth: 'super:test' }

/** The settings of the recorded servers. They keep the files small and the sessions alive. */
export const SETTINGS = {
  tickTime: 500,
  initLimit: 20,
  syncLimit: 10,
  maxSessionTimeout: 3_600_000,
  preAllocSize: 1,
  extendedTypesEnabled: 'true',
  'DigestAuthenticationProvider.superDigest': 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
}

const nodeStateOf = (data: Uint8Array | null, acl: readonly Acl[], stat: Stat): NodeState => ({
  data: data && Buffer.from(data).toString('base64'),
  acl: acl.map(showAcl),
  stat: Object.fromEntries(Object.entries(stat).map(([field, value]) => [field, String(value)])),
})

/** Reads a subtree through a server. */
export const readNodes = async (client: Client, path = '/'): Promise<State['nodes']> => {
  const { data, isNull, stat } = await client.get(path)
  const nodes = { [path]: nodeStateOf(isNull ? null : data, (await client.getAcl(path)).acl, stat) }
  for (const name of (await client.children(path)).toSorted())
    Object.assign(nodes, await readNodes(client, path === '/' ? `/${name}` : `${path}/${name}`))
  return nodes
}

/** Returns the state that a server with this database serves. */
export const stateOf = (database: Database): State => {
  const root = Trees.find(database.tree, '/')
  const nodes = root === undefined ? [] : [...Trees.subtree('', root)]
  return {
    nodes: Object.fromEntries(
      nodes.map(([path, node]) => [path || '/', nodeStateOf(node.data, node.acl, statOf(Trees.statOf(node)))]),
    ),
    sessions: Object.fromEntries([...sessionsOf(database)].map(([id, timeoutMs]) => [String(id), timeoutMs])),
  }
}
