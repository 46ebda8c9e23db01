/** The options of the benchmark. */

/** All phases, in measurement order. */
export const PHASES = [
  'start',
  'memory',
  'writes',
  'reads',
  'latency',
  'sync',
  'failover',
  'pause',
  'catch-up',
  'restart',
  'steady',
  'discovery',
  'large-value',
  'multi-read',
  'large-write',
  'large-multi',
  'idle',
  'watch-failover',
  'cache',
] as const

export type Phase = (typeof PHASES)[number]

/** These phases require the ensemble to tolerate one server failure. */
export const FAULT_PHASES: readonly Phase[] = ['failover', 'pause', 'catch-up', 'watch-failover']

/** A server implementation to benchmark. */
export interface Contender {
  readonly name: string
  /** Returns the program and arguments that start a server with this zoo.cfg. */
  readonly command: (zooCfg: string) => readonly string[]
}

/** The size of the benchmark. Each loop stops at its operation limit or time limit, whichever comes first. */
export interface BenchSize {
  /** The number of voters. */
  readonly servers: number
  readonly observers: number
  readonly sessions: number
  /** The number of requests in flight per session. */
  readonly outstanding: number
  readonly sizeBytes: number
  readonly write: 'create' | 'set'
  readonly operations: number
  readonly seconds: number
  /** The duration of the warm-up, which gives the JIT compiler time to optimize and is not measured. */
  readonly warmupSeconds: number
  /** The number of leader failures in each of the `failover` and `pause` phases. */
  readonly kills: number
  readonly starts: number
  /** The number of nodes to create in the `restart`, `catch-up`, `steady` and `cache` phases. */
  readonly nodes: number
  /** The writes per second in the `steady` phase. */
  readonly rate: number
}

/** Returns the duration of the `steady` phase. It is longer than the others, because it must include rare pauses. */
export const steadySecondsOf = ({
  operations,
  rate,
  seconds,
}: Pick<BenchSize, 'operations' | 'rate' | 'seconds'>): number => Math.min(6 * seconds, operations / rate)

const WATCHERS_PER_SESSION = 25
const MAX_WATCHES_PER_CLIENT = 2000

/** Returns the number of clients in the phases with watches. They need far more sessions than a pipeline does. */
export const watchersOf = ({ sessions }: Pick<BenchSize, 'sessions'>): number => WATCHERS_PER_SESSION * sessions

const IDLE_SESSIONS_PER_SESSION = 500

/** Returns the number of sessions in the `idle` phase. */
export const idleSessionsOf = ({ sessions }: Pick<BenchSize, 'sessions'>): number =>
  IDLE_SESSIONS_PER_SESSION * sessions

/** Returns the number of watches of each client in the `watch-failover` phase. */
export const watchesPerClientOf = ({ nodes }: Pick<BenchSize, 'nodes'>): number =>
  Math.min(nodes, MAX_WATCHES_PER_CLIENT)

/** CuratorCache 5.4 omits the nodes that it finds while 65,535 of its requests are in flight. */
const MAX_CACHED_LEAVES = 60_000

/** Returns the number of leaves of the tree in the `cache` phase. */
export const cachedLeavesOf = ({ nodes }: Pick<BenchSize, 'nodes'>): number => Math.min(nodes, MAX_CACHED_LEAVES)

/** Receives progress reports: the start of a step, an update within the step, a permanent message, and the end. */
export type Progress = Readonly<Record<'step' | 'tick' | 'note', (text: string) => void> & { end: () => void }>

/** The connection between a running benchmark and its user. */
export interface Control {
  readonly progress: Progress
  readonly stop: AbortSignal
}

export interface BenchOptions extends BenchSize, Control {
  readonly phases: ReadonlySet<Phase>
  readonly ours: Contender
  readonly theirs: Contender | undefined
  /** The server of floor.ts, which takes part only in the measurement of single writes. */
  readonly floor: Contender
  readonly rounds: number
  readonly firstPort: number
  /** The parent of the temporary data directory. It must be on a disk for fsync to have a realistic cost. */
  readonly dataDir: string
  /** The Node.js arguments that start the load client. The job is appended. */
  readonly load: readonly string[]
  /** The commands that start the programs of the `cache` phase. The server's address and the root are appended. */
  readonly holders: { readonly ours: readonly string[]; readonly curator: readonly string[] | undefined }
}
