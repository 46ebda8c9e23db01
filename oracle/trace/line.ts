/**
 * The trace format, in which a server records the transactions that it applies, as one JSON object per line.
 * Any implementation of ZAB can write it (docs/checkers.md). A test compares it with docs/schemas/trace.schema.json.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { arrayOf, optional, readJsonLine, taggedUnion, textUpTo, wholeNumber } from '../../src/text/json.js'

export type TraceLine = TraceHeader | TraceEvent

/** The first line that each process writes to a trace file. */
export interface TraceHeader {
  readonly event: 'trace'
  readonly version: 1
  /** The only level, which records applied transactions. */
  readonly level?: 'L1' | undefined
  /** The servers whose traces are required. */
  readonly voters: readonly ServerId[]
  /** The checker ignores this field. */
  readonly observers?: readonly ServerId[] | undefined
}

export type TraceEvent = Stamp & TraceEventBody

/** The fields common to all events. */
interface Stamp {
  readonly server: ServerId
  /** The sequence number within this process. It is 1 for the start event and has no gaps. */
  readonly seq: number
  /** A timestamp from any clock, for readers of the file. The checker ignores it. */
  readonly time?: number | undefined
}

/** The fields specific to each event. `content` is the transaction or its digest, and is equal on all servers. */
export type TraceEventBody =
  /** The process has read its log, which ends at `lastZxid`. An empty log implies an empty state machine. */
  | {
      readonly event: 'start'
      readonly lastZxid?: ZxidText | undefined
      /** The recovered epochs, for readers of the file. The checker ignores them. */
      readonly acceptedEpoch?: number | undefined
      readonly currentEpoch?: number | undefined
    }
  /** The process shuts down cleanly. A killed process writes no stop event. */
  | { readonly event: 'stop' }
  /** The state machine has applied the next transaction. */
  | { readonly event: 'apply'; readonly zxid: ZxidText; readonly content?: string | undefined }
  /** The primary has assigned a zxid to a new transaction. This event is optional. */
  | { readonly event: 'broadcast'; readonly zxid: ZxidText; readonly content?: string | undefined }
  /** The state machine has loaded the state at `zxid`, from disk or from a leader's snapshot. */
  | {
      readonly event: 'install'
      readonly zxid: ZxidText
      /** The snapshot was written while transactions were applied, so the server may replay some up to `zxid`. */
      readonly fuzzy?: boolean | undefined
    }
  /** Some events were not recorded. */
  | { readonly event: 'gap' }

/** A zxid as `epoch:counter` in decimal. A JSON number cannot hold 64 bits. */
type ZxidText = string

/** Parses one trace line. Returns an error instead of throwing. */
export const readLine = (text: string): Either<string, TraceLine> => readJsonLine(traceLine, text)

/** Parses a zxid that {@link readLine} has validated. */
export const readZxid = (text: ZxidText): Zxid => {
  const colon = text.indexOf(':')
  return Zxids.zxid(Number(text.slice(0, colon)), Number(text.slice(colon + 1)))
}

/** Large enough for a `content` field that holds a whole transaction instead of a digest. */
const MAX_CONTENT_LENGTH = 2 ** 21

const server = wholeNumber(0, Number.MAX_SAFE_INTEGER)
const servers = arrayOf(server, 'a list of servers')
const epoch = optional(wholeNumber(0, 0x7fff_ffff))
const content = optional(textUpTo(MAX_CONTENT_LENGTH))
const zxid: t.Type<ZxidText> = t.refinement(
  t.string,
  (text) => /^\d{1,10}:\d{1,10}$/.test(text),
  'a zxid as "epoch:counter"',
)
const stamp = { server, seq: wholeNumber(1, Number.MAX_SAFE_INTEGER), time: optional(t.number) }

const traceLine = taggedUnion<TraceLine, 'event'>('a trace line', 'event', {
  trace: {
    version: t.literal(1, '1, the only supported format version'),
    level: optional(t.literal('L1', 'L1 or no level (zab conform --server checks messages)')),
    voters: servers,
    observers: optional(servers),
  },
  start: { ...stamp, lastZxid: optional(zxid), acceptedEpoch: epoch, currentEpoch: epoch },
  stop: stamp,
  apply: { ...stamp, zxid, content },
  broadcast: { ...stamp, zxid, content },
  install: { ...stamp, zxid, fuzzy: optional(t.boolean) },
  gap: stamp,
})
