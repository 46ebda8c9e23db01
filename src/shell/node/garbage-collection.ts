/** Tunes V8's garbage collector for a server. */
import { setFlagsFromString } from 'node:v8'
import type { Database } from '../../service/database.js'
import { type DatabaseBuilder, databaseFold, type SnapshotFold } from '../../service/snapshot.js'

/**
 * Large values are outside the heap. V8 would mark the whole tree after every few writes of a megabyte, however large
 * that tree is. Only these versions are known to have the flag, and V8 prints an error for an unknown one.
 */
export const tuneForLargeValues = (): void => {
  if (/^v2[4-6]\./.test(process.version)) setFlagsFromString('--external-memory-accounted-in-global-limit')
}

/**
 * Every znode survives a load. V8 should therefore *pretenure* them, which means to allocate them in the old generation.
 * Copying the other survivors on several threads would cost more CPU time.
 */
const tuneForLoading = (): void => {
  setFlagsFromString('--allocation-site-pretenuring')
  setFlagsFromString('--no-parallel-scavenge')
}

/**
 * After one burst of writes, V8 would pretenure the objects of all later writes. They would be garbage within
 * milliseconds, but keep their version of the tree alive until the next full collection.
 */
export const tuneForServing = (): void => {
  setFlagsFromString('--no-allocation-site-pretenuring')
  setFlagsFromString('--parallel-scavenge')
}

/**
 * Builds a database like `databaseFold`, from a file or from the leader's snapshot. After an abandoned load, the tuning
 * stays in effect until the next load finishes, which only affects pauses.
 */
export const snapshotFold: SnapshotFold<Database, DatabaseBuilder> = {
  ...databaseFold,
  start: () => {
    tuneForLoading()
    return databaseFold.start()
  },
  finish: (builder, zxid) => {
    tuneForServing()
    return databaseFold.finish(builder, zxid)
  },
}
