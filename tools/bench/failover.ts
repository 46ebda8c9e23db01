/** Measures how long writes are unavailable after the leader fails. */
import type { LaunchedServer } from '../../src/launcher/node/launched-server.js'
import type { Ensemble } from './ensemble.js'
import { awaitLeader } from './ensemble.js'
import type { BenchOptions } from './options.js'
import { writeUntil } from './probe.js'

const WRITABLE_LIMIT_MS = 60_000
const SETTLE_BEFORE_LOSS_MS = 500

/** SIGKILL closes the leader's connections. SIGSTOP leaves them open but unresponsive. */
export type LeaderLoss = 'SIGKILL' | 'SIGSTOP'

/**
 * Kills or pauses the leader repeatedly and returns the duration of each outage in milliseconds. All servers recover
 * between failures.
 */
export const measureFailover = async (
  ensemble: Ensemble,
  options: BenchOptions,
  loss: LeaderLoss,
): Promise<readonly number[]> => {
  const { kills, progress, stop } = options
  const gapsMs: number[] = []
  for (let count = 1; count <= kills; count += 1) {
    progress.step(`${ensemble.contender.name}: ${loss} of the leader, ${count} of ${kills}`)
    const leader = await awaitLeader(ensemble, stop)
    try {
      gapsMs.push(await measureOutage(ensemble, leader, loss, stop))
    } finally {
      // A paused process cannot handle SIGTERM, so always resume it.
      leader.signal('SIGCONT')
    }
    if (loss === 'SIGKILL') {
      await leader.ended
      leader.start()
    }
  }
  await awaitLeader(ensemble, stop)
  return gapsMs
}

/**
 * Returns the time in milliseconds from the last acknowledged write of the old epoch to the first acknowledged write of
 * a later epoch. The clients connect only to the surviving servers.
 */
const measureOutage = async (
  ensemble: Ensemble,
  leader: LaunchedServer,
  loss: LeaderLoss,
  stop: AbortSignal,
): Promise<number> => {
  const survivors = ensemble.servers.filter((server) => server !== leader)
  /** The epoch before the failure, with the times of its first and its latest acknowledged write. */
  let oldEpoch: { readonly epoch: number; readonly firstWriteMs: number; lastWriteMs: number } | undefined
  let hasFailed = false
  const firstNewWrite = await writeUntil(
    survivors.map(({ location }) => location.client),
    ({ atMs, zxid }) => {
      // Let the old epoch run for a while, inject the failure once, and stop at the first write of a later epoch.
      oldEpoch ??= { epoch: zxid.epoch, firstWriteMs: atMs, lastWriteMs: atMs }
      if (zxid.epoch > oldEpoch.epoch) return true
      oldEpoch.lastWriteMs = atMs
      if (!hasFailed && atMs - oldEpoch.firstWriteMs > SETTLE_BEFORE_LOSS_MS) {
        hasFailed = true
        leader.signal(loss)
      }
      return false
    },
    WRITABLE_LIMIT_MS,
    stop,
  )
  if (oldEpoch === undefined || !hasFailed) throw new Error('the leader changed before the failure was injected')
  return firstNewWrite.atMs - oldEpoch.lastWriteMs
}
