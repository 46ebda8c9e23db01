/**
 * Constraints that keep a search out of dead ends, in each of which it would try every subset of the indeterminate
 * writes. They are heuristics: an order that satisfies them is valid, but the lack of one proves nothing.
 *
 * An indeterminate write is *open* if neither a later write nor the end of its session limits when it takes effect.
 */
import { TextMap, TextSet } from '../../../src/collections/text-map.js'
import { ANY_VERSION } from '../../sequential/operations.js'
import { failureOf } from '../../sequential/result.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { isCompleted, isWrite } from '../history/history.js'
import { checkable } from '../history/indeterminate.js'
import { hasEffect } from '../history/positions.js'
import { isPlainSetIn, readersByValue } from '../history/reads-from.js'
import { dataKey, namedPathsOf, partsOf, writtenDataKeys } from '../history/touches.js'
import { append } from '../lists.js'
import type { Constraint } from '../search/constraint.js'

/** Lets a write replace a value or version that cannot recur only after all responses that show it. */
export const readersFirst = (history: History): Constraint => {
  const readers = readersByValue(history)
  const effective = history.calls.filter(hasEffect)
  const writers = TextMap.groupBy(
    effective.flatMap(({ operation }) => writtenDataKeys(operation)),
    (value) => value,
  )
  // The versions of a node start again if a client or the server deletes it.
  const deleted = new TextSet(
    effective
      .flatMap(partsOf)
      .flatMap((part) => (part.op === 'delete' || ('flags' in part && part.flags !== 0) ? [part.path] : [])),
  )
  const byVersion = new TextMap<Call[]>()
  for (const call of checkable(effective)) for (const key of versionsFoundBy(call)) append(byVersion, key, call)
  // For each path, the responses that show its current state.
  const awaited = new TextMap<readonly Call[]>()
  return {
    allows: () => true,
    apply: ({ call, result }, { calls }, undo) => {
      if (call === undefined || failureOf(result) !== 'OK') return true
      for (const [index, part] of partsOf(call).entries()) {
        if (!('flags' in part) && part.op !== 'setData' && part.op !== 'delete') continue
        const { path = part.path, stat } = result.results?.[index] ?? result
        const before = awaited.get(path) ?? []
        if (before.some((reader) => reader !== call && !calls.has(reader))) return false
        const value = 'data' in part ? dataKey(path, part.data) : ''
        const ofValue = writers.get(value)?.length === 1 ? readers.get(value) : undefined
        const version = stat?.version ?? 0
        // The only write of a value must produce the version that was read with that value.
        if (ofValue?.some(({ outcome }) => (outcome.result.stat?.version ?? version) !== version)) return false
        const ofVersion = deleted.has(path) ? undefined : byVersion.get(`${path} ${version}`)
        awaited.set(path, [...(ofValue ?? []), ...(ofVersion ?? [])])
        undo.push(() => awaited.set(path, before))
      }
      return true
    },
  }
}

/** Returns the path and the previous version of each node that a successful call read or set. -1 means unknown. */
const versionsFoundBy = (call: CompletedCall): readonly string[] =>
  partsOf(call).flatMap((part, index) => {
    const { result } = call.outcome
    const version = (result.results?.[index] ?? result).stat?.version
    if (part.op === 'setData') return [`${part.path} ${version === undefined ? part.version : version - 1}`]
    return 'watch' in part ? [`${part.path} ${version ?? ANY_VERSION}`] : []
  })

/**
 * Delays an open write until the oldest unexplained response concerns its node, unless known zxids may need it
 * sooner. After an open write that only a read can observe, the next call must be a read.
 */
export const justInTime = (history: History): Constraint => {
  const responses = checkable(history.calls).toSorted((one, other) => one.outcome.returned - other.outcome.returned)
  const open = new Set(openWritesOf(history))
  const isPlainSet = isPlainSetIn(history)
  let state = { oldest: 0, needsRead: false }
  return {
    allows: (call, { zxids }) => {
      if (state.needsRead) return !isWrite(call)
      return !open.has(call) || zxids.entries.length > 0 || areRelated(call, responses[state.oldest] ?? call)
    },
    apply: ({ call }, { calls }, undo) => {
      const before = state
      const isOrdered = (each: Call | undefined): boolean => each !== undefined && (each === call || calls.has(each))
      let { oldest } = before
      while (isOrdered(responses[oldest])) oldest += 1
      state = { oldest, needsRead: call !== undefined && open.has(call) && isPlainSet(call) }
      undo.push(() => (state = before))
      return true
    },
  }
}

/** Returns whether a path of one call is a prefix of a path of the other, as for a parent or a sequential name. */
const areRelated = (one: Call, other: Call): boolean =>
  namedPathsOf(one).some((path) => namedPathsOf(other).some((each) => each.startsWith(path) || path.startsWith(each)))

/** Of the open writes that differ only in values that no read returned, allows only the oldest. */
export const oldestFirst = (history: History): Constraint => {
  const readers = readersByValue(history)
  const effectOf = (call: Call): string =>
    JSON.stringify([
      partsOf(call).map((part) => [part.op, 'flags' in part && part.flags, 'version' in part && String(part.version)]),
      namedPathsOf(call),
      writtenDataKeys(call.operation).filter((value) => readers.has(value)),
    ])
  const groups = TextMap.groupBy(openWritesOf(history), effectOf).values()
  const successors = new Map(groups.flatMap((group) => group.map((call, index) => [call, group[index + 1]])))
  const waiting = new Set(successors.values())
  return {
    allows: (call) => !waiting.has(call),
    apply: ({ call }, _, undo) => {
      const next = call && successors.get(call)
      if (waiting.delete(next)) undo.push(() => waiting.add(next))
      return true
    },
  }
}

/** Returns the open writes, oldest first. */
const openWritesOf = ({ calls, ends = [] }: History): readonly Call[] => {
  // A close of unknown outcome does not set a limit.
  const writes = calls
    .filter((call) => isWrite(call) && (isCompleted(call) || call.operation.op !== 'closeSession'))
    .sort((one, other) => one.invoked - other.invoked)
  const last = new Map(writes.map((call) => [call.session, call]))
  for (const { session } of ends) last.delete(session)
  return writes.filter((call) => call.outcome.kind === 'unknown' && last.get(call.session) === call)
}
