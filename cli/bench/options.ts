/** What a run of `zab bench` is told. */
import type { ProgressSteps } from '../progress-line.js'

/** In the order in which they are measured. */
export const PHASES = [
  'start',
  'memory',
  'writes',
  'reads',
  'latency',
  'failover',
  'pause',
  'restart',
  'catch-up',
] as const

export type Phase = (typeof PHASES)[number]

/** The others go on without one server: in these phases they have to. */
export const PHASES_WITHOUT_ONE: readonly Phase[] = ['failover', 'pause', 'catch-up']

/** How one server is started. */
export interface Contender {
  readonly name: string
  /** The program and its arguments, for the server of this zoo.cfg. */
  readonly command: (zooCfg: string) => readonly string[]
}

/** How much of everything. Each loop ends at its count or its time, whichever comes first. */
export interface Extent {
  /** That vote. */
  readonly servers: number
  readonly observers: number
  readonly sessions: number
  /** Requests without an answer, of one session. */
  readonly outstanding: number
  readonly sizeBytes: number
  readonly write: 'create' | 'set'
  readonly operations: number
  readonly seconds: number
  /** Load of the same kind before anything is measured: both just-in-time compilers get their chance. */
  readonly warmupSeconds: number
  readonly latencyOperations: number
  /** Of the leader, by each way to lose it. */
  readonly kills: number
  readonly starts: number
  /** Made before all servers are killed; and while a follower is away. */
  readonly nodes: number
  /** After each loss of the leader: where the time went. */
  readonly explain: boolean
}

export interface BenchOptions extends Extent {
  readonly phases: ReadonlySet<Phase>
  readonly ours: Contender
  readonly theirs: Contender | undefined
  readonly rounds: number
  readonly firstPort: number
  /** Where the temporary directory is made: on a disk, or fsync costs nothing. */
  readonly dataDir: string
  /** What Node is given to run the load client, before its job. */
  readonly load: readonly string[]
  readonly progress: ProgressSteps
  readonly stop: AbortSignal
}
