/** How long nobody can write when the leader is lost. */
import type { BenchServer, Ensemble } from './ensemble.js'
import { awaitLeader, restart } from './ensemble.js'
import type { BenchOptions } from './options.js'
import { describeStages, readLogs } from './failover-stages.js'
import { writeUntil } from './probe.js'

const WRITABLE_LIMIT_MS = 60_000
const SETTLE_BEFORE_LOSS_MS = 500

/** Its connections end with a process that is killed. Those of one that is stopped stay, and say nothing. */
export type LeaderLoss = 'SIGKILL' | 'SIGSTOP'

/** As many times as kills were asked for; each time the lost one comes back, and all serve. */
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
      gapsMs.push(await loseAndWait(ensemble, leader, loss, options))
    } finally {
      // While it is stopped it would not hear SIGTERM either.
      leader.process.signal('SIGCONT')
    }
    if (loss === 'SIGKILL') {
      await leader.process.ended
      await restart(ensemble, leader)
    }
  }
  await awaitLeader(ensemble, stop)
  return gapsMs
}

/**
 * From the last acknowledgement of the old epoch to the first of a later one, as clients of the surviving servers see
 * it. Which epoch has acknowledged a write, its zxid tells.
 */
const loseAndWait = async (
  ensemble: Ensemble,
  leader: BenchServer,
  loss: LeaderLoss,
  { explain, progress, stop }: BenchOptions,
): Promise<number> => {
  const survivors = ensemble.servers.filter((server) => server !== leader).map(({ plan }) => plan)
  let old: { readonly epoch: number; readonly sinceMs: number; atMs: number } | undefined
  let lost: { readonly wallMs: number; readonly atMs: number } | undefined
  const first = await writeUntil(
    survivors.map(({ client }) => client),
    ({ atMs, zxid }) => {
      old ??= { epoch: zxid.epoch, sinceMs: atMs, atMs }
      if (zxid.epoch > old.epoch) return true
      old.atMs = atMs
      if (lost === undefined && atMs - old.sinceMs > SETTLE_BEFORE_LOSS_MS) {
        lost = { wallMs: Date.now(), atMs: performance.now() }
        leader.process.signal(loss)
      }
      return false
    },
    WRITABLE_LIMIT_MS,
    stop,
  )
  if (old === undefined || lost === undefined) throw new Error('the leader changed before it was lost')
  const stages = explain ? describeStages(readLogs(survivors), lost.wallMs, first.atMs - lost.atMs) : undefined
  if (stages !== undefined) progress.note(`${loss} of the leader: ${stages}`)
  return first.atMs - old.atMs
}
