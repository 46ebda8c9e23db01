/** Tunes V8's garbage collector for the two phases of a server: loading a snapshot, and serving. */
import { setFlagsFromString } from 'node:v8'
import type { Database } from '../../service/database.js'
import { type DatabaseBuilder, databaseFold, type SnapshotFold } from '../../service/snapshot.js'

/**
 * Every znode survives a load, so V8 should *pretenure* it, which means to allocate it in the old generation. Parallel
 * collection of the young generation costs more CPU time during a load.
 */
const tuneForLoading = (): void => {
  setFlagsFromString('--allocation-site-pretenuring')
  setFlagsFromString('--no-parallel-scavenge')
}

/**
 * By default, one burst makes V8 pretenure the objects of all later writes. They are garbage within milliseconds, but
 * then keep their version of the tree alive until the next full collection.
 */
export const tuneForServing = (): void => {
  setFlagsFromString('--no-allocation-site-pretenuring')
  setFlagsFromString('--parallel-scavenge')
}

/**
 * Builds a database like `databaseFold`, from a file or from the leader's snapshot. After an abandoned load, the tuning
 * stays in effect until the next load finishes, so the collector has more work meanwhile.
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
