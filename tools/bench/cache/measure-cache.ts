/** Measures how fast a client's cache loads and follows a large tree. Both caches take turns on one server. */
import type { Client, MultiOperation } from '../../../src/client/node/index.js'
import { connect, operation } from '../../../src/client/node/index.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import type { Ensemble } from '../ensemble.js'
import { awaitLeader } from '../ensemble.js'
import type { Samples } from '../metric.js'
import { joinSamples } from '../metric.js'
import type { BenchOptions } from '../options.js'
import { cachedLeavesOf } from '../options.js'
import { cpuUsOf } from '../usage.js'
import type { Holder } from './holder-process.js'
import { startHolder } from './holder-process.js'

const ROOT = '/tree'
const LEAVES_PER_FOLDER = 1000
const TRIALS = 3
/** The writer sends this many bytes per multi, and keeps several in flight. */
const MULTI_BYTES = 100_000
const OPERATION_BYTES = 100
const WRITES_IN_FLIGHT = 4

interface Cost {
  readonly ms: number
  /** The CPU time of the process that holds the cache. */
  readonly cpuMs: number
}

interface Trial {
  readonly load: Cost
  /** From the first write until the cache has the last one. The speed of the writes limits this. */
  readonly follow: Cost
  /** The same changes for a holder that was paused during the writes, from the time at which it continues. */
  readonly backlog: Cost
}

/** Rejects if a cache lacks a node or a change. */
export const measureCache = async (ensemble: Ensemble, options: BenchOptions): Promise<Samples> => {
  const { holders: commands, progress, stop } = options
  progress.step(`${ensemble.contender.name}: caches of a large tree`)
  const address = showAddress((await awaitLeader(ensemble, stop)).location.client)
  const writer = await connect(address, { signal: stop })
  const start = (name: string, command: readonly string[]): Holder =>
    startHolder(name, [...command, address, ROOT], stop)
  const holders = [
    start('zab/client', commands.ours),
    ...(commands.curator ? [start('Curator', commands.curator)] : []),
  ]
  try {
    const runTrial = await prepareTree(writer, options)
    for (const holder of holders) {
      const endMs = performance.now() + 1000 * options.warmupSeconds
      do await runTrial(holder)
      while (performance.now() < endMs)
    }
    let samples: Samples = {}
    for (let count = 0; count < TRIALS; count += 1) {
      const trials = new Map<Holder, Trial>()
      for (const holder of count % 2 === 0 ? holders : holders.toReversed()) trials.set(holder, await runTrial(holder))
      const [ours, curator] = holders.map((holder) => trials.get(holder))
      if (ours !== undefined) samples = joinSamples(samples, samplesOf(ours, curator))
    }
    return samples
  } finally {
    await Promise.all([writer.close(), ...holders.map((holder) => holder.close())])
  }
}

/** Creates the tree. Returns a function that lets a holder load it, and then follow two changes of every leaf. */
const prepareTree = async (writer: Client, options: BenchOptions): Promise<(holder: Holder) => Promise<Trial>> => {
  const [nodes, { sizeBytes }] = [cachedLeavesOf(options), options]
  const folderOf = (leaf: number): string => `${ROOT}/folder-${Math.floor(leaf / LEAVES_PER_FOLDER)}`
  const leaves = Array.from({ length: nodes }, (_, leaf) => `${folderOf(leaf)}/node-${leaf}`)
  const parents = [ROOT, ...new Set(leaves.map((_, leaf) => folderOf(leaf)))]
  const data = new Uint8Array(sizeBytes)
  const perMulti = Math.ceil(MULTI_BYTES / (OPERATION_BYTES + sizeBytes))
  /** The writes are applied in order, because they share one session. */
  const writeAll = async (writes: readonly MultiOperation[]): Promise<void> => {
    let next = 0
    const write = async (): Promise<void> => {
      while (next < writes.length) await writer.multi(writes.slice(next, (next += perMulti)))
    }
    await Promise.all(Array.from({ length: WRITES_IN_FLIGHT }, write))
  }
  await writeAll([...parents, ...leaves].map((path) => operation.create(path, data)))
  const updates = leaves.map((path) => operation.set(path, data))
  return async (holder) => {
    const load = await costOf(holder, () => holder.execute('load', parents.length + nodes))
    const follow = await costOf(holder, () =>
      Promise.all([holder.execute(`follow ${nodes}`, nodes), writeAll(updates)]),
    )
    holder.signal('SIGSTOP')
    await writeAll(updates)
    const backlog = await costOf(holder, () => {
      holder.signal('SIGCONT')
      return holder.execute(`follow ${nodes}`, nodes)
    })
    await holder.execute('close', 0)
    return { load, follow, backlog }
  }
}

const costOf = async ({ pid }: Holder, work: () => Promise<unknown>): Promise<Cost> => {
  const cpuBeforeUs = cpuUsOf([pid])
  const beforeMs = performance.now()
  await work()
  return { ms: performance.now() - beforeMs, cpuMs: (cpuUsOf([pid]) - cpuBeforeUs) / 1000 }
}

const cpuMsOf = ({ load, follow, backlog }: Trial): number => load.cpuMs + follow.cpuMs + backlog.cpuMs

const samplesOf = (ours: Trial, curator: Trial | undefined): Samples => ({
  cacheLoadMs: [ours.load.ms],
  cacheFollowMs: [ours.follow.ms],
  cacheBacklogMs: [ours.backlog.ms],
  cacheCpuMs: [cpuMsOf(ours)],
  ...(curator && {
    curatorLoadMs: [curator.load.ms],
    curatorFollowMs: [curator.follow.ms],
    curatorBacklogMs: [curator.backlog.ms],
    curatorCpuMs: [cpuMsOf(curator)],
  }),
})
