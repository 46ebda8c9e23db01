/**
 * Records the committed zxid on disk, periodically and whenever the server stops serving. Recovery uses it to apply
 * records early, which saves memory, and to detect a missing log tail.
 */
import * as Zxids from '../../core/zxid.js'
import type { Zxid } from '../../core/zxid.js'
import type { Server } from '../../server/server.js'
import { limits } from '../../configuration/limits.js'

export interface CommittedRecorder {
  /** Called in the step that ends the service. All transactions that the server has applied by then are committed. */
  readonly onServiceEnd: () => void
  /** Stops the timer. Only a clean stop records a final zxid, because after a failure memory may be ahead of the disk. */
  readonly stop: (isClean: boolean) => void
}

/** Starts a recorder that passes each newly committed zxid to `note`. */
export const startCommittedRecorder = (
  server: () => Pick<Server, 'service' | 'lastProcessed'>,
  note: (zxid: Zxid) => void,
): CommittedRecorder => {
  let noted = Zxids.ZERO
  /** Passes on the last applied zxid if it is new. A zxid with counter 0 marks an epoch's start, not a transaction. */
  const record = (): void => {
    const { lastProcessed } = server()
    if (lastProcessed.counter === 0 || !Zxids.isAfter(lastProcessed, noted)) return
    noted = lastProcessed
    note(noted)
  }
  // While the server is not serving, applied transactions may still be truncated.
  const recordIfServing = (): void => {
    if (server().service.kind !== 'NotServing') record()
  }
  const timer = setInterval(recordIfServing, limits.intervalMs)
  timer.unref()
  return {
    onServiceEnd: record,
    stop: (isClean) => {
      clearInterval(timer)
      if (isClean) recordIfServing()
    },
  }
}
