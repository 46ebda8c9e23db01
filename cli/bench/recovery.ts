/** How long servers that were away take to come back: all of them with their nodes, and a follower that has missed writes. */
import type { BenchServer, Ensemble } from './ensemble.js'
import { askServer, awaitLeader, awaitZxid, pidsOf, restart } from './ensemble.js'
import { awaitFirstWrite } from './first-write.js'
import { jobOf } from './under-load.js'
import { runLoad } from './load-process.js'
import type { Samples } from './metric.js'
import type { BenchOptions } from './options.js'
import { cpuUsOf, largestMiB } from './usage.js'

/** Timeout for building or recovering the tree: ten minutes, plus one millisecond per node. */
const timeoutMs = ({ nodes }: BenchOptions): number => 600_000 + nodes

/** A follower must synchronize within `initLimit`, so large trees get one tick per 10,000 nodes. */
export const recoverySettings = ({ nodes }: BenchOptions): readonly string[] => [
  `initLimit=${Math.max(10, Math.ceil(nodes / 10_000))}`,
]

/** To the first write; processor time and memory when every server serves, so that none is left out that is late. */
export const measureRestart = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { progress, stop } = options
  const { contender, servers } = ensemble
  await makeNodes(ensemble, servers, options)
  progress.step(`${contender.name}: restart after kill -9 of all`)
  await kill(servers)
  const beforeMs = performance.now()
  for (const server of servers) await restart(ensemble, server)
  const writtenMs = await awaitFirstWrite(ensemble, timeoutMs(options), stop)
  await awaitLeader(ensemble, stop, timeoutMs(options))
  const pids = pidsOf(ensemble)
  return {
    restartMs: [writtenMs - beforeMs],
    restartCpuMs: [cpuUsOf(pids) / 1000],
    restartedMiB: [largestMiB(pids)],
  }
}

/** From the start of a follower to the moment when it has all that was written while it was away. */
export const measureCatchUp = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { progress, stop } = options
  const leader = await awaitLeader(ensemble, stop)
  const follower = ensemble.servers.find((server) => server !== leader)
  if (follower === undefined) throw new Error('there is no follower')
  const others = ensemble.servers.filter((server) => server !== follower)
  await kill([follower])
  await makeNodes(ensemble, others, options)
  const zxid = (await askServer(leader))?.zxid
  if (zxid === undefined) throw new Error('the leader does not answer')
  progress.step(`${ensemble.contender.name}: a follower comes back`)
  const cpuBeforeUs = cpuUsOf(others.map(({ process }) => process.pid))
  const beforeMs = performance.now()
  await restart(ensemble, follower)
  await awaitZxid(ensemble, zxid, stop, timeoutMs(options))
  return {
    catchUpMs: [performance.now() - beforeMs],
    catchUpCpuMs: [(cpuUsOf(pidsOf(ensemble)) - cpuBeforeUs) / 1000],
  }
}

const kill = async (servers: readonly BenchServer[]): Promise<void> => {
  for (const { process } of servers) process.signal('SIGKILL')
  await Promise.all(servers.map(({ process }) => process.ended))
}

/** By clients of these servers. Rejects unless each node was made. */
const makeNodes = async (ensemble: Ensemble, servers: readonly BenchServer[], options: BenchOptions): Promise<void> => {
  const { load, nodes, progress, stop } = options
  progress.step(`${ensemble.contender.name}: ${nodes.toLocaleString('en-US')} nodes`)
  const { acknowledged } = await runLoad(
    load,
    {
      ...jobOf(ensemble, options),
      kind: 'pipeline',
      operation: 'create',
      addresses: servers.map(({ plan }) => plan.client),
      operations: nodes,
      seconds: Math.ceil(timeoutMs(options) / 1000),
      warmupSeconds: 0,
    },
    {
      onReady: () => Promise.resolve(),
      onProgress: (made) => progress.tick(`${made.toLocaleString('en-US')} made`),
      onDone: () => Promise.resolve(),
    },
    stop,
  )
  if (acknowledged !== nodes) throw new Error(`only ${acknowledged} of ${nodes} nodes were made`)
}
