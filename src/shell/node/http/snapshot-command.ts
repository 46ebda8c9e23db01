/** The `snapshot` command, which downloads the whole database as a snapshot file. admin-server.ts checks the login. */
import type { Database } from '../../../service/database.js'
import { toHex } from '../../../core/zxid.js'
import { NOT_SERVING } from '../../../admin/commands.js'
import type { AdminServerSettings } from '../../../configuration/settings.js'
import type { LoopTurn } from '../../../host/runtime/loop-turn.js'
import { snapshotChunks } from '../../../storage/snapshots/snapshots.js'
import { failure } from './admin-server.js'
import type { HttpResponse } from './http-port.js'

export interface SnapshotHost {
  readonly settings: Pick<AdminServerSettings, 'snapshotEnabled' | 'intervalMs'>
  /** Returns undefined while the server is not serving, because synchronization may still discard its state. */
  readonly database: () => Database | undefined
  readonly turn: Pick<LoopTurn, 'later'>
  readonly nowMs: () => number
  readonly onRateLimited: () => void
}

/**
 * Returns the command's handler. It responds with 429 if the rate limit is reached, and with 503 if the command is
 * disabled or the server is not serving.
 */
export const makeSnapshotCommand = (host: SnapshotHost): (() => HttpResponse | Promise<HttpResponse>) => {
  let lastAtMs = -Infinity
  return () => {
    const refuse = (status: number, reason: string): HttpResponse => failure('snapshot', reason, status)
    const { settings } = host
    const database = host.database()
    // Other commands report this error with status 200. With that status, a backup script would save the error message
    // as the snapshot.
    if (database === undefined) return refuse(503, NOT_SERVING)
    if (!settings.snapshotEnabled) return refuse(503, 'snapshots are disabled by admin.snapshot.enabled')
    const waitMs = lastAtMs + settings.intervalMs - host.nowMs()
    if (waitMs > 0) {
      host.onRateLimited()
      return refuse(429, `rate limit reached; retry in ${Math.ceil(waitMs / 1000)} s (admin.rateLimiterIntervalInMS)`)
    }
    lastAtMs = host.nowMs()
    return fileOf(database, host.turn)
  }
}

/** Encodes the snapshot twice. The first pass only measures its size for the headers. */
const fileOf = async (database: Database, turn: SnapshotHost['turn']): Promise<HttpResponse> => {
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

/** Returns the total size of the chunks. It generates one chunk per time slice, to keep the server responsive. */
const sizeOf = (chunks: Iterator<Uint8Array>, turn: SnapshotHost['turn']): Promise<number> =>
  new Promise((resolve) => {
    let size = 0
    /** Adds one chunk to the size, and schedules the next. */
    const countNext = (): void => {
      const chunk = chunks.next()
      if (chunk.done === true) return resolve(size)
      size += chunk.value.length
      turn.later(countNext)
    }
    turn.later(countNext)
  })
