/** Checks that replicas agree on sessions and their ephemeral nodes, which the tree digest does not cover (SM-3). */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Database } from '../../../src/service/database.js'
import { ephemeralsOf, sessionsOf } from '../../../src/service/database.js'

/** Returns a function that compares a server's tables with those of other servers at the same log position. */
export const makeTableComparison = (
  report: (clause: string, what: string) => void,
): ((server: ServerId, position: number, database: Database) => void) => {
  const tables = new Map<number, string>()
  /** Caches each server's formatted tables, because most transactions do not change them. */
  const last = new Map<ServerId, { readonly database: Database; readonly table: string }>()

  /** Returns the server's sessions and ephemeral nodes as comparable text, from the cache if they are unchanged. */
  const tableOf = (server: ServerId, database: Database): string => {
    const seen = last.get(server)
    const isSame =
      seen !== undefined &&
      seen.database.sessions === database.sessions &&
      seen.database.ephemerals === database.ephemerals
    const table = isSame ? seen.table : show(database)
    last.set(server, { database, table })
    return table
  }

  return (server, position, database) => {
    const table = tableOf(server, database)
    const expected = tables.get(position)
    if (expected === undefined) tables.set(position, table)
    else if (expected !== table)
      report(
        'SM-3',
        `server ${server} has diverging sessions or ephemeral nodes after ${position} transactions: ` +
          `got [${table}], expected [${expected}]`,
      )
  }
}

/** Formats each session's id, timeout and ephemeral paths, sorted so that equal states give equal text. */
const show = (database: Database): string =>
  [...sessionsOf(database)]
    .map(([id, timeoutMs]) => `0x${id.toString(16)} ${timeoutMs} ${[...ephemeralsOf(database, id)].sort().join(',')}`)
    .sort()
    .join('; ')
