/** Checks that replicas agree on sessions and their ephemeral nodes, which the tree digest does not cover (SM-3). */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Database } from '../../../src/service/database.js'
import { ephemeralsOf, sessionsOf } from '../../../src/service/database.js'
import { showSessionId } from '../../../src/service/session.js'
import { describeDifferences } from '../../world/differences.js'

/** The sessions, each under its name in a report. */
type Table = Readonly<Record<string, { readonly timeoutMs: number; readonly ephemerals: readonly string[] }>>

/** Returns a function that compares a server's tables with those of other servers at the same log position. */
export const makeTableComparison = (
  report: (clause: string, what: string) => void,
): ((server: ServerId, position: number, database: Database) => void) => {
  const tables = new Map<number, Table>()
  /** Caches each server's table, because most transactions do not change it. */
  const last = new Map<ServerId, { readonly database: Database; readonly table: Table }>()

  /** Returns the server's sessions and ephemeral nodes, from the cache if they are unchanged. */
  const tableOf = (server: ServerId, database: Database): Table => {
    const seen = last.get(server)
    const isSame =
      seen !== undefined &&
      seen.database.sessions === database.sessions &&
      seen.database.ephemerals === database.ephemerals
    const table = isSame ? seen.table : buildTable(database)
    last.set(server, { database, table })
    return table
  }

  return (server, position, database) => {
    const table = tableOf(server, database)
    const expected = tables.get(position) ?? table
    tables.set(position, expected)
    const differences = describeDifferences(expected, table)
    if (differences !== undefined)
      report('SM-3', `server ${server} diverges from the others after ${position} transactions: ${differences}`)
  }
}

const buildTable = (database: Database): Table =>
  Object.fromEntries(
    Array.from(sessionsOf(database), ([id, timeoutMs]) => [
      `session ${showSessionId(id)}`,
      { timeoutMs, ephemerals: ephemeralsOf(database, id).toSorted() },
    ]),
  )
