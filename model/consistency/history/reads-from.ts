/** Uses the values that reads returned to decide which indeterminate writes took effect (FWD-4). */
import type { ReadonlyTextMap } from '../../../src/collections/text-map.js'
import { TextMap, TextSet } from '../../../src/collections/text-map.js'
import { ANY_VERSION, orRoot } from '../../sequential/operations.js'
import { append } from '../lists.js'
import type { Call, CompletedCall, History } from './history.js'
import { checkable, unknownWrites } from './indeterminate.js'
import { nodesIn } from './stats.js'
import { dataKey, namedPathsOf, partsOf, writtenDataKeys } from './touches.js'

/** Maps the `dataKey` of each value that a getData returned to these reads, in the order of their responses. */
export const readersByValue = ({ calls }: History): ReadonlyTextMap<readonly CompletedCall[]> => {
  const readers = new TextMap<CompletedCall[]>()
  for (const call of checkable(calls).toSorted((one, other) => one.outcome.returned - other.outcome.returned)) {
    const { data } = call.outcome.result
    if (call.operation.op === 'getData' && data !== undefined)
      append(readers, dataKey(orRoot(call.operation.path), data), call)
  }
  return readers
}

/**
 * Returns a test for a *plain set*: a call that only sets data, at nodes for which the history has no stat, version
 * condition or event. Only the value that a getData returns can show its effect.
 */
export const isPlainSetIn = ({ calls, events = [] }: History): ((call: Call) => boolean) => {
  // A quota makes the size of one node visible at other nodes.
  const hasQuotas = calls.flatMap(namedPathsOf).some((path) => path.startsWith('/zookeeper/'))
  const exposures = [
    ...events,
    ...checkable(calls).flatMap(nodesIn),
    ...calls
      .flatMap(partsOf)
      .flatMap((part) => ('path' in part && 'version' in part && part.version !== ANY_VERSION ? [part] : [])),
    ...calls.flatMap(({ operation }) => (operation.op === 'multiRead' ? operation.operations : [])),
  ]
  const exposed = new TextSet(exposures.map(({ path }) => orRoot(path)))
  return (call) => !hasQuotas && partsOf(call).every((part) => part.op === 'setData' && !exposed.has(part.path))
}

/** Returns the indeterminate writes that a client may have observed. A valid order remains valid without the others. */
export const observableWrites = (history: History): readonly Call[] => {
  const writes = unknownWrites(history)
  if (writes.length === 0) return writes
  const [isPlainSet, readers] = [isPlainSetIn(history), readersByValue(history)]
  return writes.filter((call) => !isPlainSet(call) || writtenDataKeys(call.operation).some((key) => readers.has(key)))
}
