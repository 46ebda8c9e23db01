/** What the load process is told, and what it tells: JSON, one object a line. */
import * as t from 'io-ts'
import type { Address } from '../../../src/shell/configuration/start-configuration.js'
import { oneOf, record, taggedUnion } from '../../../src/wire/json.js'

// --- model

export type LoadOperation = 'create' | 'set' | 'read'

export interface Job {
  /** `latency`: one request at a time, one session at a time; the time of each is kept. */
  readonly kind: 'pipeline' | 'latency'
  readonly operation: LoadOperation
  /** Sessions are spread over them. */
  readonly addresses: readonly Address[]
  readonly sessions: number
  readonly outstanding: number
  readonly sizeBytes: number
  readonly operations: number
  readonly seconds: number
  readonly warmupSeconds: number
}

export interface LoadOutcome {
  /** Answers without an error: nothing else is counted as done. */
  readonly acknowledged: number
  readonly errors: number
  /** From the first request to the last answer. */
  readonly seconds: number
  /** Processor time of the load process meanwhile. */
  readonly cpuUs: number
  /** Of each operation, for `latency`; else empty. */
  readonly latenciesMs: readonly number[]
}

export type LoadReport =
  /** All is connected and warm; it goes on when a line comes in. */
  | { readonly event: 'ready' }
  | { readonly event: 'progress'; readonly acknowledged: number }
  /** Nothing is under way; sessions are closed when a line comes in. */
  | { readonly event: 'done'; readonly outcome: LoadOutcome }
  | { readonly event: 'failed'; readonly reason: string }

// --- codecs

const address = record<Address>('an address', { host: t.string, port: t.number })

export const loadJob = record<Job>('the job of a load process', {
  kind: oneOf('pipeline', 'latency'),
  operation: oneOf('create', 'set', 'read'),
  addresses: t.readonlyArray(address, 'a list of addresses'),
  sessions: t.number,
  outstanding: t.number,
  sizeBytes: t.number,
  operations: t.number,
  seconds: t.number,
  warmupSeconds: t.number,
})

export const loadReport = taggedUnion<LoadReport, 'event'>('a report of a load process', 'event', {
  ready: {},
  progress: { acknowledged: t.number },
  done: {
    outcome: record<LoadOutcome>('an outcome', {
      acknowledged: t.number,
      errors: t.number,
      seconds: t.number,
      cpuUs: t.number,
      latenciesMs: t.readonlyArray(t.number, 'a list of times'),
    }),
  },
  failed: { reason: t.string },
})
