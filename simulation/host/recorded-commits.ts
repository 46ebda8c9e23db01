/**
 * Checks that a server records a write in its superblock "within a second of learning that it is committed". Without
 * this check, the excuse `unrecordedEnd` would cover an end of any age.
 */
import type { ServerId } from '../../src/core/configuration.js'
import * as Zxids from '../../src/core/zxid.js'
import { superblockOf } from './damage.js'
import type { Ensemble } from './ensemble.js'
import { healthOf } from './health.js'
import type { HostHooks } from './observe.js'
import { reportUnless } from './run-log.js'

const PROMISED_MS = 1000
/** The update waits for the appends before it, and has several operations of its own. */
const SLACK = { ms: 50, syncs: 20 }

/** Returns a checker that follows one applied write per server at a time. */
export const checkRecordedCommits = (ensemble: Ensemble): HostHooks => {
  const { log, loop } = ensemble
  const health = healthOf(ensemble)
  /** Cancels the check that is pending for each server. */
  const pending = new Map<ServerId, () => void>()

  const follow = (id: ServerId, zxid: Zxids.Zxid, sinceMs: number): void => {
    const [server] = ensemble.select([id])
    pending.delete(id)
    if (server === undefined) return
    const { disk, files, hardware } = server.machine
    if (!Zxids.isAfter(zxid, superblockOf(disk)?.committed ?? Zxids.ZERO)) return
    const limitMs = PROMISED_MS + SLACK.ms + SLACK.syncs * hardware.syncMs
    const remainingMs = Math.ceil(Math.max(sinceMs, health.process(id), health.disk(id)) + limitMs - loop.nowMs)
    if (remainingMs > 0) {
      pending.set(
        id,
        loop.schedule(loop.main, Math.min(remainingMs, limitMs), () => follow(id, zxid, sinceMs)),
      )
      return
    }
    const failure = files?.faults.has('error') === true ? 'unwrittenZxid' : undefined
    const what = `server ${id} has not recorded ${Zxids.show(zxid)} in its superblock, ${limitMs} ms after applying it`
    reportUnless(log, failure ?? (server.isDamaged ? 'damagedFiles' : undefined), 'RECV-15', what)
  }

  return {
    stepped: ({ id, before, after }) => {
      const { lastProcessed } = after.database
      // A zxid with counter 0 is the start of an epoch, and no write.
      if (pending.has(id) || after.service.kind === 'NotServing' || lastProcessed.counter === 0) return
      if (Zxids.isAfter(lastProcessed, before.database.lastProcessed)) follow(id, lastProcessed, loop.nowMs)
    },
    stopped: (id) => {
      pending.get(id)?.()
      pending.delete(id)
    },
  }
}
