/** The JSON messages between the benchmark and the load process. */
import * as t from 'io-ts'
import type { Address } from '../../../src/addresses/host-port.js'
import { oneOf, optional, record, taggedUnion } from '../../../src/text/json.js'

export type LoadOperation = 'create' | 'set' | 'read' | 'sync' | 'multi-read' | 'large-write' | 'large-multi'

/** The steps of watches.ts. The `operations` of their turns are the number of watched nodes. */
type WatchStep = 'watch' | 'restore' | 'fire'

/** The workloads of herd.ts. All their turns are reads. */
export type HerdKind = 'discovery' | 'large-value'

export interface Job {
  /** A `latency` job sends one request at a time and records each latency. A `steady` job has a fixed rate. */
  readonly kind: 'pipeline' | 'latency' | 'steady' | 'idle' | HerdKind
  /** Sessions are distributed evenly across these servers. */
  readonly addresses: readonly Address[]
  readonly sessions: number
  readonly outstanding: number
  readonly sizeBytes: number
}

/** A period of load. It ends at its operation limit or time limit, whichever comes first. */
export interface Turn {
  readonly operation: LoadOperation | WatchStep
  readonly operations: number
  readonly seconds: number
}

/** Latencies, measured from each request's scheduled time. */
export interface SteadySamples {
  readonly writesMs: readonly number[]
  readonly readsMs: readonly number[]
  /** The time until the load client sent the request. The latencies include it. */
  readonly delaysMs: readonly number[]
}

export interface LoadOutcome {
  /** The number of successful responses. */
  readonly acknowledged: number
  readonly errors: number
  /** The time from the first request to the last response. */
  readonly seconds: number
  /** The CPU time of the load process during the turn. */
  readonly cpuUs: number
  /** The latency of each operation. Empty except in a `latency` job. */
  readonly latenciesMs: readonly number[]
  readonly steady?: SteadySamples
}

export type LoadReport =
  /** The sessions are open. Each input line now starts a turn. */
  | { readonly event: 'ready' }
  | { readonly event: 'progress'; readonly acknowledged: number }
  /** All requests of the turn have completed. */
  | { readonly event: 'done'; readonly outcome: LoadOutcome }
  | { readonly event: 'failed'; readonly reason: string }

const address = record<Address>('an address', { host: t.string, port: t.number })

export const loadJob = record<Job>('a load job', {
  kind: oneOf('pipeline', 'latency', 'steady', 'idle', 'discovery', 'large-value'),
  addresses: t.readonlyArray(address, 'a list of addresses'),
  sessions: t.number,
  outstanding: t.number,
  sizeBytes: t.number,
})

export const loadTurn = record<Turn>('a turn', {
  operation: oneOf(
    'create',
    'set',
    'read',
    'sync',
    'multi-read',
    'large-write',
    'large-multi',
    'watch',
    'restore',
    'fire',
  ),
  operations: t.number,
  seconds: t.number,
})

const times = t.readonlyArray(t.number, 'a list of times')

export const loadReport = taggedUnion<LoadReport, 'event'>('a load report', 'event', {
  ready: {},
  progress: { acknowledged: t.number },
  done: {
    outcome: record<LoadOutcome>('an outcome', {
      acknowledged: t.number,
      errors: t.number,
      seconds: t.number,
      cpuUs: t.number,
      latenciesMs: times,
      steady: optional(record<SteadySamples>('samples', { writesMs: times, readsMs: times, delaysMs: times })),
    }),
  },
  failed: { reason: t.string },
})
