/** Measures a failover in which many clients reconnect, and restore many watches each. */
import type { Ensemble } from './ensemble.js'
import { awaitLeader } from './ensemble.js'
import { startLoad } from './load-process.js'
import type { Samples } from './metric.js'
import type { BenchOptions } from './options.js'
import { watchersOf, watchesPerClientOf } from './options.js'
import { jobOf } from './under-load.js'
import { cpuUsOf } from './usage.js'

/** The time limit of each step of the load client. */
const STEP_LIMIT_SECONDS = 300

/**
 * Kills the leader, and measures until every client has restored its watches. Rejects if a session expires, or if a
 * watch does not fire afterwards.
 */
export const measureWatchFailover = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  options.progress.step(`${ensemble.contender.name}: SIGKILL of the leader, with many watches`)
  const leader = await awaitLeader(ensemble, options.stop)
  const survivors = ensemble.servers.filter((server) => server !== leader).map(({ pid }) => pid)
  await using load = await startLoad(options, {
    ...jobOf(ensemble, options, 'pipeline'),
    sessions: watchersOf(options),
  })
  const limits = { operations: watchesPerClientOf(options), seconds: STEP_LIMIT_SECONDS }
  await load.run({ operation: 'watch', ...limits })
  const cpuBeforeUs = cpuUsOf(survivors)
  const [restored] = await Promise.all([load.run({ operation: 'restore', ...limits }), leader.kill()])
  const serverCpuUs = cpuUsOf(survivors) - cpuBeforeUs
  await load.run({ operation: 'fire', ...limits })
  return {
    watchFailoverMs: [restored.seconds * 1000],
    watchFailoverCpuMs: [serverCpuUs / 1000],
    watchFailoverClientCpuMs: [restored.cpuUs / 1000],
  }
}
