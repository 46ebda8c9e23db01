/**
 * The limits that a schedule may shrink, so that its small workload takes the paths of a large one. FoundationDB does
 * the same with its knobs.
 *
 * These limits only split or delay work, so a server must stay safe and must recover with any combination of them. A
 * burst that exceeds `queueItems` or `transitBytes` delays heartbeats too, and can end a lease. Hard limits, at which a
 * server closes a connection or refuses a request, keep their defaults. Only ports/bench.ts shrinks those.
 */
import * as t from 'io-ts'
import type { Limits } from '../../../src/configuration/limits.js'
import { wholeNumber } from '../../../src/text/json.js'

/** The values that a schedule may give each limit, in ascending order. */
export const SMALL_LIMITS = {
  // This is also the hard limit on the first packets of a connection, which are smaller.
  sliceBytes: [256, 4096],
  sliceItems: [1, 4],
  smallBytes: [400],
  unpacedBytes: [1024, 4096],
  transitBytes: [256, 4096],
  turnInputBytes: [256, 2048],
  cachedNamesBytes: [0, 2000],
  progressBytes: [256, 4096],
  queueItems: [1, 4],
  backlogBytes: [1, 4000, 16_000],
  // Computation takes no simulated time, so only a budget of 0 is ever exhausted.
  sliceMs: [0],
  longTurnMs: [0],

  syncBytes: [128, 2048],
  replayRecords: [1, 10],
  snapshotRetryRecords: [4],
  windowBytes: [1000, 20_000],

  applyCredit: [1, 30],
  answersPerStep: [1, 4],
  answerBytesPerStep: [20, 1000],
  pendingRequests: [2, 8],
  pendingBytes: [200, 4000],
  outstandingBytes: [200, 4000],
  watchesPerStep: [1],
  endedNodesPerStep: [1],
  expiredPerStep: [1],

  requestWindowBytes: [1, 400],
} as const satisfies Partial<Record<keyof Limits, readonly number[]>>

/** The limits that differ from the defaults. They apply to every server and recipe, for the whole run. */
export type SmallLimits = { readonly [Name in keyof typeof SMALL_LIMITS]?: number }

const smallest = new Map(Object.entries(SMALL_LIMITS).map(([name, [value]]) => [name, value]))

/** Rejects unknown names, and values with which a server may be unable to work. */
export const smallLimits: t.Type<SmallLimits> = t.refinement(
  t.record(t.string, wholeNumber(0, 2 ** 30)),
  (limits) => Object.entries(limits).every(([name, value]) => value >= (smallest.get(name) ?? Infinity)),
  'limits that a schedule may shrink',
)
