/** Measures recovery time, both for a full restart and for a follower that missed writes. */
import type { Ensemble } from './ensemble.js'
import { awaitFirstWrite, awaitLeader, awaitZxid, pidsOf } from './ensemble.js'
import { jobOf } from './under-load.js'
import { type Load, startLoad } from './load-process.js'
import type { Samples } from './metric.js'
import type { BenchOptions } from './options.js'
import { cpuUsOf, largestMiB } from './usage.js'
import { showCount } from '../../src/text/quantities.js'
import { GENERATED_TIMING } from '../../src/configuration/generated.js'
import type { LaunchedServer } from '../../src/launcher/node/launched-server.js'
import type { ZooCfgValues } from '../../src/launcher/plan.js'
import { queryStatus } from '../../src/launcher/node/readiness.js'

/** Timeout for building or recovering the tree: ten minutes, plus one millisecond per node. */
const timeoutMs = ({ nodes }: BenchOptions): number => 600_000 + nodes

/**
 * A follower must synchronize within `initLimit` ticks, so it gets 2 s per 10,000 nodes, and at least 20 s. `syncLimit`
 * is 10 s, because a garbage collection in a large tree must not end the measurement with an election.
 */
export const recoverySettings = ({ nodes }: BenchOptions): ZooCfgValues => ({
  initLimit: Math.ceil((2000 * Math.max(10, nodes / 10_000)) / GENERATED_TIMING.tickTime),
  syncLimit: 10_000 / GENERATED_TIMING.tickTime,
})

/** Builds one tree, and runs the selected phases on it: first the catch-up, then the restart. */
export const measureRecovery = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { phases, stop } = options
  const leader = await awaitLeader(ensemble, stop)
  const absent = phases.has('catch-up') ? ensemble.servers.find((server) => server !== leader) : undefined
  const others = ensemble.servers.filter((server) => server !== absent)
  await absent?.kill()
  const load = await startLoad(options, jobOf({ ...ensemble, servers: others }, options, 'pipeline'))
  await createNodes(ensemble, load, options).finally(load[Symbol.asyncDispose])
  const catchUp = absent && (await measureCatchUp(ensemble, options, leader, absent))
  return { ...catchUp, ...(phases.has('restart') ? await measureRestart(ensemble, options) : {}) }
}

/**
 * Kills and restarts all servers, and measures the time to the first write. CPU time and memory are sampled once every
 * server is serving, so slow servers are included.
 */
const measureRestart = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { progress, stop } = options
  const { contender, servers } = ensemble
  progress.step(`${contender.name}: restart after a full crash`)
  await Promise.all(servers.map((server) => server.kill()))
  const beforeMs = performance.now()
  for (const server of servers) server.start()
  const writtenMs = await awaitFirstWrite(ensemble, timeoutMs(options), stop)
  await awaitLeader(ensemble, stop, timeoutMs(options))
  const pids = pidsOf(ensemble)
  return {
    restartMs: [writtenMs - beforeMs],
    restartCpuMs: [cpuUsOf(pids) / 1000],
    restartedMiB: [largestMiB(pids)],
  }
}

/** Measures how long a restarted follower takes to apply the writes that it missed. */
const measureCatchUp = async (
  ensemble: Ensemble,
  options: BenchOptions,
  leader: LaunchedServer,
  follower: LaunchedServer,
): Promise<Samples> => {
  const { progress, stop } = options
  const others = ensemble.servers.filter((server) => server !== follower)
  const zxid = (await queryStatus(leader))?.zxid
  if (zxid === undefined) throw new Error('the leader does not respond')
  progress.step(`${ensemble.contender.name}: follower catch-up`)
  const cpuBeforeUs = cpuUsOf(others.map(({ pid }) => pid))
  const beforeMs = performance.now()
  follower.start()
  await awaitZxid(ensemble, zxid, stop, timeoutMs(options))
  return {
    catchUpMs: [performance.now() - beforeMs],
    catchUpCpuMs: [(cpuUsOf(pidsOf(ensemble)) - cpuBeforeUs) / 1000],
  }
}

/** Lets the load client create the nodes. Rejects unless every create succeeds. */
export const createNodes = async ({ contender }: Ensemble, load: Load, options: BenchOptions): Promise<void> => {
  const { nodes, progress } = options
  progress.step(`${contender.name}: ${showCount(nodes)} nodes`)
  const seconds = Math.ceil(timeoutMs(options) / 1000)
  const { acknowledged } = await load.run({ operation: 'create', operations: nodes, seconds })
  if (acknowledged !== nodes) throw new Error(`only ${acknowledged} of ${nodes} nodes were created`)
}
