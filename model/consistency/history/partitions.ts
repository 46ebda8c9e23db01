/**
 * Splits a client history into independent partitions by top-level path. If a multi or a session close affects several
 * partitions, they are merged.
 * A violation in one partition is a violation of the whole history. Checking each partition is sufficient for writes
 * and for histories with zxids. It is not sufficient for reads without zxids, because sequential consistency is not
 * compositional.
 */
import type { SessionId } from '../../../src/service/session.js'
import { TextMap } from '../../../src/collections/text-map.js'
import type { Call, History } from './history.js'
import { isSessionOperation } from './history.js'
import { append } from '../lists.js'
import { makesEphemeral } from './touches.js'

/**
 * Returns the partitions of a history. If any call reads or counts the root's children, the history cannot be split.
 */
export const partitionHistory = (history: History): readonly History[] => {
  const { calls, ends = [] } = history
  if (calls.some((call) => keysOf(call).includes('/'))) return [history]
  // The creation and end of a session have no path, so copy them into every partition that the session uses.
  const pathless = calls.filter(({ operation }) => isSessionOperation(operation))
  const sessionCalls = Map.groupBy(pathless, ({ session }) => session)
  const sessionEnds = Map.groupBy(ends, ({ session }) => session)
  return independentGroupsOf(history).map((group) => {
    const sessions = [...new Set(group.map(({ session }) => session))]
    return {
      ...history,
      calls: [...group, ...sessions.flatMap((session) => sessionCalls.get(session) ?? [])],
      ends: sessions.flatMap((session) => sessionEnds.get(session) ?? []),
    }
  })
}

/** Groups the calls by top-level path. Paths share a group if one call or one session's end affects them together. */
const independentGroupsOf = (history: History): readonly (readonly Call[])[] => {
  const linked = makeUnionFind()
  const ending = endingSessions(history)
  for (const call of history.calls) {
    const [first, ...others] = keysOf(call)
    if (first === undefined) continue
    for (const other of others) linked.unite(first, other)
    if (ending.has(call.session)) linked.unite(first, `session ${call.session}`)
  }
  const groups = new TextMap<Call[]>()
  for (const call of history.calls) {
    const [first] = keysOf(call)
    if (first !== undefined) append(groups, linked.rootOf(first), call)
  }
  return groups.values()
}

/** Returns the sessions whose end may affect several partitions. */
const endingSessions = ({ calls, ends }: History): ReadonlySet<SessionId> =>
  new Set([...calls.filter(involvesSessionEnd).map((call) => call.session), ...(ends ?? []).map((end) => end.session)])

const involvesSessionEnd = ({ operation, outcome }: Call): boolean =>
  operation.op === 'closeSession' ||
  makesEphemeral(operation) ||
  (outcome.kind === 'ok' && outcome.result.error === 'SESSIONEXPIRED')

/** Returns the top-level paths that a call accesses, or `/` if the call depends on the root's children. */
const keysOf = ({ operation, session }: Call): readonly string[] => {
  if (isSessionOperation(operation)) return []
  // These depend only on their session, whose key is linked to the paths of its ephemeral nodes.
  if (operation.op === 'getEphemerals' || ('operations' in operation && operation.operations.length === 0))
    return [`session ${session}`]
  if ('operations' in operation) return operation.operations.map(keyOf)
  // Any other request without a path may depend on any node.
  return ['path' in operation ? keyOf(operation) : '/']
}

/** Returns the top-level path of an operation. A sequential create (flag 2) below the root depends on `/` itself. */
const keyOf = (operation: { readonly path: string; readonly flags?: number }): string => {
  const { path } = operation
  const isNumberedByRoot = ((operation.flags ?? 0) & 2) !== 0 && path.lastIndexOf('/') === 0
  // The empty path is an alias for the root.
  return path === '' || isNumberedByRoot ? '/' : `/${path.split('/')[1] ?? ''}`
}

const makeUnionFind = () => {
  const parents = new TextMap<string>()
  /** Returns the representative of the name's set, and compresses the path to it. */
  const rootOf = (name: string): string => {
    let root = name
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) root = parent
    for (let at = name; at !== root;) {
      const next = parents.get(at) ?? root
      parents.set(at, root)
      at = next
    }
    return root
  }
  const unite = (first: string, second: string): void => {
    const [one, other] = [rootOf(first), rootOf(second)]
    if (one !== other) parents.set(one, other)
  }
  return { rootOf, unite }
}
