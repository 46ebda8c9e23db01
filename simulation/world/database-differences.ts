/** Names the znodes, sessions and fields in which two databases differ. */
import type { Database } from '../../src/service/database.js'
import { digestOf, ephemeralsOf, sessionsOf } from '../../src/service/database.js'
import { CONFIGURATION_PATH } from '../../src/service/path.js'
import { showSessionId } from '../../src/service/session.js'
import type { Node } from '../../src/service/tree.js'
import { subtree } from '../../src/service/tree.js'
import type { Parts, Sides } from './differences.js'
import { describePartDifferences } from './differences.js'

/**
 * Returns undefined if the databases have the same znodes, sessions and digests. It ignores `lastProcessed`. It visits
 * every znode, so call it only after a cheaper comparison has failed.
 */
export const describeDatabaseDifferences = (first: Database, second: Database, sides: Sides): string | undefined =>
  describePartDifferences(contentPartsOf(first), contentPartsOf(second), sides) ??
  // Digests follow from the content, so they are informative only if the content is equal.
  describePartDifferences(digestPartsOf(first), digestPartsOf(second), sides)

/** Returns each session with its timeout and its ephemeral znodes. The digest of the tree covers neither. */
const sessionPartsOf = (database: Database): readonly (readonly [name: string, session: unknown])[] =>
  Array.from(sessionsOf(database), ([id, timeoutMs]) => [
    `session ${showSessionId(id)}`,
    { timeoutMs, ephemerals: ephemeralsOf(database, id).toSorted() },
  ])

const contentPartsOf = (database: Database): Parts =>
  new Map([...znodePartsOf(database, ({ data, stat, acl }) => ({ data, stat, acl })), ...sessionPartsOf(database)])

const digestPartsOf = (database: Database): Parts =>
  new Map([...znodePartsOf(database, ({ digest }) => ({ digest })), ['the tree', { digest: digestOf(database) }]])

/** Omits the configuration znode, because each server also writes it locally, without a transaction. */
const znodePartsOf = ({ tree }: Database, select: (node: Node) => unknown): Parts =>
  new Map(
    [...subtree('', tree.root)]
      .filter(([path]) => path !== CONFIGURATION_PATH)
      .map(([path, node]) => [`znode ${path || '/'}`, select(node)]),
  )
