/**
 * Detects responses that show an overwritten state of a node. The check needs no zxids and no search, so it also
 * decides long histories. It finds most lost writes and stale reads, but `Consistent` proves nothing.
 *
 * A response shows a *fact* about its node: the node is absent, is present, or has certain data. The response is wrong
 * if it must follow a change that refutes the fact, and every write that can establish the fact precedes that change.
 */
import type { ReadonlyTextMap } from '../../../src/collections/text-map.js'
import { TextMap } from '../../../src/collections/text-map.js'
import { isSequential } from '../../sequential/create-modes.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { isCompleted, isWrite } from '../history/history.js'
import { checkable, unknownWrites } from '../history/indeterminate.js'
import { hasEffect } from '../history/positions.js'
import { readersByValue } from '../history/reads-from.js'
import { dataKey, partsOf } from '../history/touches.js'
import { append, firstIndex } from '../lists.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/** The keys of the writes that can establish a fact, and of those that refute it unless they also establish it. */
interface Fact {
  readonly path: string
  readonly establishedBy: string
  readonly refutedBy: string
}

/** The period in which a write may take effect. It has a finite end only if the write certainly took effect. */
interface Period {
  readonly call: Call
  readonly start: number
  readonly end: number
  /** The read that shows that an indeterminate write took effect. */
  readonly witness: Call | undefined
}

/** Among the periods with a key that lie before a time, returns the latest. */
type Latest = (key: string, time: number) => Period | undefined

interface Writes {
  /** The writes that may have taken effect, by key. */
  readonly possible: ReadonlyTextMap<readonly Period[]>
  /** Of the writes that started before the time, the last to end. */
  readonly lastToEnd: Latest
  /** Of the writes that ended before the time, the last to start. */
  readonly lastToStart: Latest
}

/** Checks that no response shows a state that was certainly overwritten before it. Takes O(n log n) time. */
export const checkNotOverwritten = (history: History): Verdict => {
  const answered = checkable(history.calls).toSorted((one, other) => one.xid - other.xid)
  const effective = [...answered.filter(hasEffect), ...unknownWrites(history)]
  const possible = periodsByKey(effective, witnessesOf(history, periodsByKey(effective)))
  const [lastToEnd, lastToStart] = [indexBy(possible, 'start', 'end'), indexBy(possible, 'end', 'start')]
  const writes = { possible, lastToEnd, lastToStart }
  return all([...Map.groupBy(answered, ({ session }) => session).values()].map((calls) => checkSession(writes, calls)))
}

/** Checks the calls of one session, in request order. */
const checkSession = ({ possible, lastToEnd, lastToStart }: Writes, calls: readonly CompletedCall[]): Verdict => {
  // The session's next call follows every write that ended before `horizon.time`. `horizon.proof` shows why.
  let horizon: { readonly time: number; readonly proof: readonly Call[] } = { time: -Infinity, proof: [] }
  // For each key, the last write that the session made or read.
  const observed = new TextMap<{ readonly write: Call; readonly proof: readonly Call[] }>()
  for (const call of calls) {
    if (isWrite(call) && call.invoked >= horizon.time) horizon = { time: call.invoked, proof: [call] }
    const fact = factOf(call)
    if (fact !== undefined) {
      // A write that starts at the time of the response counts as concurrent.
      const source = lastToEnd(fact.establishedBy, call.outcome.returned + 1)
      const ended = lastToStart(fact.refutedBy, horizon.time)
      const refutation = [
        observed.get(fact.refutedBy),
        ended && { write: ended.call, proof: [ended.witness, ...horizon.proof] },
      ].find((each) => each !== undefined && each.write.invoked > (source?.end ?? -Infinity))
      if (refutation !== undefined) {
        const what = `a response contradicts an earlier write to ${fact.path}, and no other write explains it`
        const evidence = [source?.call, source?.witness, refutation.write, ...refutation.proof, call].flatMap(
          (each) => each ?? [],
        )
        return { ...violated(isWrite(call) ? 'WRITE-LINEARIZABLE' : 'OSC', what, ...evidence), anomaly: 'missed-write' }
      }
    }
    const write = isWrite(call) ? call : onlyWriterOf(call, fact && possible.get(fact.establishedBy))
    if (write === undefined) continue
    if (write.invoked > horizon.time) horizon = { time: write.invoked, proof: [write, call] }
    for (const key of hasEffect(write) ? keysOf(write) : []) observed.set(key, { write, proof: [call] })
  }
  return consistent
}

/** Returns the write whose data a read returned, if only one write has that data. */
const onlyWriterOf = ({ outcome }: CompletedCall, writers: readonly Period[] = []): Call | undefined =>
  outcome.result.data !== undefined && writers.length === 1 ? writers[0]?.call : undefined

/** Returns the fact that a response shows, if any. */
const factOf = ({ operation, outcome }: CompletedCall): Fact | undefined => {
  if (!('path' in operation) || !hasOnlyNamedWrites(operation.path)) return undefined
  const { path } = operation
  const { error, data } = outcome.result
  const absent = { path, establishedBy: `delete ${path}`, refutedBy: `create ${path}` }
  const present = { path, establishedBy: `create ${path}`, refutedBy: `delete ${path}` }
  if ('flags' in operation) {
    if (isSequential(operation)) return undefined
    if (error === 'NODEEXISTS') return present
    return error === 'OK' ? absent : undefined
  }
  if (!NEED_THEIR_NODE.includes(operation.op)) return undefined
  if (error !== 'OK') return error === 'NONODE' ? absent : undefined
  return data === undefined ? present : { path, establishedBy: dataKey(path, data), refutedBy: `change ${path}` }
}

const NEED_THEIR_NODE: readonly string[] = ['exists', 'getData', 'getChildren', 'getChildren2', 'setData', 'delete']

/** Whether only requests with this path can change the node. False for initial nodes and possibly sequential names. */
const hasOnlyNamedWrites = (path: string): boolean =>
  path.length > 1 && !path.startsWith('/zookeeper') && !/\d{9}$/.test(path)

/** Returns the keys of the changes that a call makes if it succeeds. */
const keysOf = (call: Call): readonly string[] =>
  partsOf(call).flatMap((part) => {
    if (part.op === 'delete' || part.op === 'deleteContainer') return [`change ${part.path}`, `delete ${part.path}`]
    if (part.op === 'setData') return [`change ${part.path}`, dataKey(part.path, part.data)]
    if (!('flags' in part) || isSequential(part)) return []
    return [`change ${part.path}`, `create ${part.path}`, dataKey(part.path, part.data)]
  })

/** Maps each indeterminate write to the first read of a value that no other write has. */
const witnessesOf = (history: History, possible: Writes['possible']): ReadonlyMap<Call, CompletedCall> => {
  const witnesses = new Map<Call, CompletedCall>()
  for (const [value, [read]] of readersByValue(history).entries()) {
    if (read === undefined || factOf(read)?.establishedBy !== value) continue
    const write = onlyWriterOf(read, possible.get(value))
    if (write !== undefined && !isCompleted(write) && !witnesses.has(write)) witnesses.set(write, read)
  }
  return witnesses
}

const periodsByKey = (
  calls: readonly Call[],
  witnesses?: ReadonlyMap<Call, CompletedCall>,
): ReadonlyTextMap<readonly Period[]> => {
  const periods = new TextMap<Period[]>()
  for (const call of calls) {
    const witness = witnesses?.get(call)
    const end = (isCompleted(call) ? call : witness)?.outcome.returned ?? Infinity
    const period = { call, start: call.invoked, end, witness }
    for (const key of keysOf(call)) append(periods, key, period)
    // The server may delete a node at any time, unless it is persistent.
    for (const part of partsOf(call))
      if ('flags' in part && part.flags !== 0) append(periods, `delete ${part.path}`, { ...period, end: Infinity })
  }
  return periods
}

/** Returns a query for the period with the largest `rank` among those whose `bound` is before a time. */
const indexBy = (
  periods: ReadonlyTextMap<readonly Period[]>,
  bound: 'start' | 'end',
  rank: 'start' | 'end',
): Latest => {
  // For each key, the periods whose rank exceeds that of all periods with an earlier bound.
  const maxima = new TextMap<Period[]>()
  for (const [key, list] of periods.entries())
    for (const period of list.toSorted((one, other) => one[bound] - other[bound]))
      if (period[rank] > (maxima.get(key)?.at(-1)?.[rank] ?? -Infinity)) append(maxima, key, period)
  return (key, time) => {
    const list = maxima.get(key) ?? []
    return list[firstIndex(list, (period) => period[bound] >= time) - 1]
  }
}
