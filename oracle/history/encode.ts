/** Converts values from the sequential model to the history format. This is the inverse of values.ts. */
import type { NodeStat, PartialResult } from '../../model/sequential/result.js'
import type { Operation } from '../../model/sequential/service.js'
import { show } from '../../src/core/zxid.js'
import type { MultiOperation } from '../../src/service/request.js'
import { showSessionId } from '../../src/service/session.js'
import { textIn } from '../../src/text/utf8.js'
import type { HistoryMultiOperation, HistoryOperation, CreateMode, Data, HistoryResult, HistoryStat } from './event.js'

/** Encodes data as text if possible, and otherwise as base64. */
const dataOf = (bytes: Uint8Array | null): Data =>
  bytes === null ? null : (textIn(bytes) ?? { base64: bytes.toBase64() })

const MODES: readonly CreateMode[] = ['PERSISTENT', 'EPHEMERAL', 'PERSISTENT_SEQUENTIAL', 'EPHEMERAL_SEQUENTIAL']

type Unchecked = Exclude<MultiOperation, { readonly op: 'check' }>

/** Converts a write to the history format. Returns undefined if the format does not support the create mode. */
const writeOf = (operation: Unchecked): Exclude<HistoryMultiOperation, { readonly op: 'check' }> | undefined => {
  const { op, path } = operation
  switch (op) {
    case 'createContainer':
    case 'createTTL':
      return undefined
    case 'create':
    case 'create2': {
      const mode = MODES[operation.flags]
      return mode && { op, path, data: dataOf(operation.data), mode }
    }
    case 'setData':
      return { op, path, data: dataOf(operation.data), version: operation.version }
    case 'delete':
      return { op, path, version: operation.version }
  }
}

const elementOf = (operation: MultiOperation): HistoryMultiOperation | undefined =>
  operation.op === 'check' ? { op: 'check', path: operation.path, version: operation.version } : writeOf(operation)

/**
 * Converts an operation to the history format.
 * Returns undefined for unsupported operations: session creation, reconfiguration, ACL operations, container and TTL
 * nodes, and reads of multiple nodes.
 */
export const historyOperationOf = (operation: Operation): HistoryOperation | undefined => {
  switch (operation.op) {
    case 'createSession':
    case 'reconfig':
    case 'setACL':
    case 'deleteContainer':
    case 'getACL':
    case 'getAllChildrenNumber':
    case 'getEphemerals':
    case 'multiRead':
      return undefined
    case 'closeSession':
      return { op: 'closeSession' }
    case 'multi': {
      const operations = operation.operations.map(elementOf)
      const known = operations.flatMap((each) => each ?? [])
      return known.length === operations.length ? { op: 'multi', operations: known } : undefined
    }
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
      return { op: operation.op, path: operation.path, watch: operation.watch }
    default:
      return writeOf(operation)
  }
}

/** Converts a result to the history format. */
export const resultOf = ({ error, path, data, children, stat, results }: PartialResult): HistoryResult => ({
  ...(error === 'OK' ? {} : { error }),
  ...(path === undefined ? {} : { path }),
  ...(data === undefined ? {} : { data: dataOf(data) }),
  ...(children === undefined ? {} : { children }),
  ...(stat === undefined ? {} : { stat: statOf(stat) }),
  ...(results === undefined ? {} : { results: results.map(resultOf) }),
})

const statOf = ({
  czxid,
  mzxid,
  pzxid,
  version,
  cversion,
  ephemeralOwner,
  dataLength,
  childCount,
}: Partial<NodeStat>): HistoryStat => ({
  czxid: czxid && show(czxid),
  mzxid: mzxid && show(mzxid),
  pzxid: pzxid && show(pzxid),
  version,
  cversion,
  ephemeralOwner: ephemeralOwner === undefined ? undefined : showSessionId(ephemeralOwner),
  dataLength,
  numChildren: childCount,
})
