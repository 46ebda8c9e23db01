/**
 * Derives the paths and sessions that an operation may read or change. Each is identified by a string key.
 *
 * In the flags of a create, the bit 1 means ephemeral and the bit 2 means sequential. Only creates have flags.
 */
import type { MultiOperation } from '../../../src/service/request.js'
import type { SessionId } from '../../../src/service/session.js'
import { TextSet } from '../../../src/collections/text-map.js'
import type { PartialResult } from '../../sequential/result.js'
import type { Operation } from '../../sequential/service.js'
import { parentOf } from '../../sequential/tree.js'
import type { Call } from './history.js'
import { isCompleted, isWrite } from './history.js'

/** Returns the operations of a multi, or else the call's own operation. */
export const partsOf = ({ operation }: Call): readonly (Operation | MultiOperation)[] =>
  operation.op === 'multi' ? operation.operations : [operation]

/** Returns the paths that a request names. */
export const namedPathsOf = (call: Call): readonly string[] =>
  partsOf(call).flatMap((part) => ('path' in part ? [part.path] : []))

/** Returns whether the operation requests an ephemeral node, directly or within a multi. */
export const makesEphemeral = (operation: Operation): boolean =>
  elementsOf(operation).some((element) => 'flags' in element && (element.flags & 1) !== 0)

/** Returns the keys that a call reads or changes. Calls with disjoint keys do not affect each other's results. */
export const touchedKeys = (call: Call): readonly string[] => {
  const paths = pathsOf(call.operation, isCompleted(call) ? call.outcome.result : undefined)
  return isWrite(call) ? [...paths, sessionKey(call.session)] : paths
}

/** Returns a `dataKey` for each value that the operation writes to a known path. */
export const writtenDataKeys = (operation: Operation): readonly string[] =>
  elementsOf(operation).flatMap((element) =>
    // The final path of a sequential node is unknown.
    'data' in element && !isSequential(element) ? [dataKey(element.path, element.data)] : [],
  )

/** Returns a key that identifies a value at a path. */
export const dataKey = (path: string, data: Uint8Array | null): string => `${path} = ${data?.join() ?? 'null'}`

/**
 * Returns the keys that a call touches, followed by their ancestor paths. A node can exist only if its ancestors exist.
 */
export const dependencyKeys = (call: Call): readonly string[] => {
  const names = touchedKeys(call)
  const above = names.filter((name) => name.startsWith('/')).flatMap(ancestorsOf)
  return new TextSet([...names, ...above]).keys()
}

/** Returns the ancestors of a path, from its parent to the root. */
const ancestorsOf = (path: string): readonly string[] => {
  const ancestors: string[] = []
  for (let at = path; at !== '/'; at = parentOf(at)) ancestors.push(parentOf(at))
  return ancestors
}

/** Returns the keys that closing a session touches, given all calls of that session. */
export const keysTouchedByClose = (session: SessionId, calls: readonly Call[]): readonly string[] => [
  sessionKey(session),
  ...calls
    .filter(({ operation }) => makesEphemeral(operation))
    .flatMap((call) => pathsOf(call.operation, isCompleted(call) ? call.outcome.result : undefined)),
]

const sessionKey = (session: SessionId): string => `session ${session}`

/**
 * Returns the paths that an operation accesses, including the parent of a created or deleted node. Prefers the path in
 * the result, which contains the sequence number of a sequential node.
 */
const pathsOf = (operation: Operation, result: PartialResult | undefined): readonly string[] => {
  // Only exists, getData and getChildren requests have a `watch` field.
  if ('watch' in operation) return [operation.path]
  return elementsOf(operation).flatMap((element, index) => {
    const { path = element.path } = (operation.op === 'multi' ? result?.results?.[index] : result) ?? element
    return 'flags' in element || element.op === 'delete' ? [path, parentOf(path)] : [path]
  })
}

/** Returns the operations inside a multi. For a standalone create, setData or delete, returns a one-element list. */
const elementsOf = (operation: Operation): readonly MultiOperation[] => {
  switch (operation.op) {
    case 'multi':
      return operation.operations
    case 'create':
    case 'create2':
    case 'setData':
    case 'delete':
      return [operation]
    default:
      return []
  }
}

/** The stat fields that record a node's creation, its last data change and its last child change. */
export type ZxidField = 'czxid' | 'mzxid' | 'pzxid'

/** The data and children of a node. A field is undefined if the response does not include it. */
export interface NodeContents {
  readonly data: Uint8Array | null | undefined
  readonly children: readonly string[] | undefined
}

/**
 * Returns whether the operation could be the write whose zxid a client saw in this stat field of `path`. The field is
 * czxid (creation), mzxid (last data change) or pzxid (last child change). If the client also saw the node's data or
 * children (`contents`), the operation must agree with them.
 */
export const canSetField = (
  operation: Operation,
  field: ZxidField,
  path: string,
  contents: NodeContents = UNKNOWN,
): boolean => {
  // A close deletes ephemeral nodes, which may be children of any node.
  if (operation.op === 'closeSession') return field === 'pzxid'
  const { data, children } = contents
  return elementsOf(operation).some((element) => {
    const createsNode =
      'flags' in element && (element.path === path || (isSequential(element) && path.startsWith(element.path)))
    const writesData = createsNode || (element.op === 'setData' && element.path === path)
    switch (field) {
      case 'czxid':
        return createsNode
      case 'mzxid':
        return writesData && (data === undefined || ('data' in element && isEqual(element.data, data)))
      case 'pzxid':
        return (
          createsNode ||
          (changesChildren(element, path) && (children === undefined || isReflectedIn(element, children)))
        )
    }
  })
}

const UNKNOWN: NodeContents = { data: undefined, children: undefined }

const isSequential = (element: MultiOperation): boolean => 'flags' in element && (element.flags & 2) !== 0

const changesChildren = (element: MultiOperation, path: string): boolean =>
  ('flags' in element || element.op === 'delete') && parentOf(element.path) === path

/** Returns whether the child list is possible after this create or delete has succeeded. */
const isReflectedIn = (element: MultiOperation, children: readonly string[]): boolean =>
  isSequential(element) ||
  // A created child must be listed, and a deleted child must not. The name of a sequential child is unknown.
  'flags' in element === children.includes(element.path.slice(element.path.lastIndexOf('/') + 1))

/** Returns whether the operation, if it succeeds, always updates this stat field at `path` or deletes the node. */
export const alwaysSetsField = (operation: Operation, field: ZxidField, path: string): boolean =>
  elementsOf(operation).some((element) => {
    const createsOrDeletes = ('flags' in element && !isSequential(element)) || element.op === 'delete'
    if (element.path === path) return createsOrDeletes || (field === 'mzxid' && element.op === 'setData')
    return field === 'pzxid' && changesChildren(element, path)
  })

/** Returns whether the operation deletes one of these children or creates a child that is not listed. */
export const contradictsChildren = (operation: Operation, path: string, children: readonly string[]): boolean =>
  elementsOf(operation).some((element) => changesChildren(element, path) && !isReflectedIn(element, children))

const isEqual = (first: Uint8Array | null, second: Uint8Array | null): boolean =>
  first === second ||
  (first !== null &&
    second !== null &&
    first.length === second.length &&
    first.every((byte, index) => byte === second[index]))
