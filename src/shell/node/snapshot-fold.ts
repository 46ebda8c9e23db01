/** Tunes V8's garbage collector while a snapshot is loaded from a file or from the leader. */
import { setFlagsFromString } from 'node:v8'
import type { Database } from '../../service/database.js'
import { type DatabaseBuilder, databaseFold, type SnapshotFold } from '../../service/snapshot.js'

/**
 * Builds a database like `databaseFold`, and meanwhile collects the young generation on one thread. Every znode
 * survives these collections, and copying them on several threads costs more CPU time. After an abandoned load,
 * the setting stays in effect until the next load finishes, which only affects the length of pauses.
 */
export const snapshotFold: SnapshotFold<Database, DatabaseBuilder> = {
  ...databaseFold,
  start: () => {
    setFlagsFromString('--no-parallel-scavenge')
    return databaseFold.start()
  },
  finish: (builder, zxid) => {
    setFlagsFromString('--parallel-scavenge')
    return databaseFold.finish(builder, zxid)
  },
}
