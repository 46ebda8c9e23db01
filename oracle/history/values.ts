/** Converts values from the history format to the types of the sequential model. */
import type { Zxid } from '../../src/core/zxid.js'
import { MAX_COUNTER, MINIMAL, parse, zxid as makeZxid } from '../../src/core/zxid.js'
import type { MultiOperation, ReadRequest, WriteRequest } from '../../src/service/request.js'
import type { NodeStat, PartialResult } from '../../model/sequential/result.js'
import type { HistoryMultiOperation, HistoryOperation, CreateMode, Data, HistoryResult, HistoryStat } from './event.js'
import type { SessionNames } from './sessions.js'

const ANY_VERSION = -1
const OPEN_TO_ALL = null

/** Bit 0 of `flags` means ephemeral, and bit 1 means sequential. */
const FLAGS: Readonly<Record<CreateMode, number>> = {
  PERSISTENT: 0,
  EPHEMERAL: 1,
  PERSISTENT_SEQUENTIAL: 2,
  EPHEMERAL_SEQUENTIAL: 3,
}

/** Parses any 64-bit zxid. A server may send a negative one, such as −1. Returns undefined if it is out of range. */
export const zxidOf = (text: string): Zxid | undefined => {
  if (!text.startsWith('-')) return parse(text)
  const [epoch = 0, counter = 0] = text.split(':').map(Number)
  return epoch >= MINIMAL.epoch && counter <= MAX_COUNTER ? makeZxid(epoch, counter) : undefined
}

const bytesOf = (data: Data | undefined): Uint8Array | null => {
  if (data === undefined || data === null) return null
  return typeof data === 'string' ? new TextEncoder().encode(data) : Uint8Array.fromBase64(data.base64)
}

type Unchecked = Exclude<MultiOperation, { readonly op: 'check' }>

const writeOf = (request: Exclude<HistoryMultiOperation, { readonly op: 'check' }>): Unchecked => {
  const { op, path } = request
  switch (op) {
    case 'create':
    case 'create2':
      return { op, path, data: bytesOf(request.data), acl: OPEN_TO_ALL, flags: FLAGS[request.mode ?? 'PERSISTENT'] }
    case 'setData':
      return { op, path, data: bytesOf(request.data), version: request.version ?? ANY_VERSION }
    case 'delete':
      return { op, path, version: request.version ?? ANY_VERSION }
  }
}

const elementOf = (request: HistoryMultiOperation): MultiOperation =>
  request.op === 'check'
    ? { op: 'check', path: request.path, version: request.version ?? ANY_VERSION }
    : writeOf(request)

/** Converts a recorded operation to a request for the sequential model. */
export const operationOf = (
  request: Exclude<HistoryOperation, { readonly op: 'sync' }>,
): WriteRequest | ReadRequest => {
  switch (request.op) {
    case 'closeSession':
      return { op: 'closeSession' }
    case 'multi':
      return { op: 'multi', operations: request.operations.map(elementOf) }
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
      return { op: request.op, path: request.path, watch: request.watch ?? false }
    default:
      return writeOf(request)
  }
}

/** Converts a recorded result to the model's type. Returns undefined if it contains an invalid zxid. */
export const modelResultOf = (reported: HistoryResult, sessions: SessionNames): PartialResult | undefined => {
  const { error = 'OK', path, data, children, stat, results } = reported
  const parts = results?.map((each) => modelResultOf(each, sessions))
  const node = stat === undefined ? undefined : statOf(stat, sessions)
  if (parts?.includes(undefined) === true || (stat !== undefined && node === undefined)) return undefined
  return {
    error,
    ...(path === undefined ? {} : { path }),
    ...(data === undefined ? {} : { data: bytesOf(data) }),
    ...(children === undefined ? {} : { children }),
    ...(node === undefined ? {} : { stat: node }),
    ...(parts === undefined ? {} : { results: parts.flatMap((each) => each ?? []) }),
  }
}

/** Converts a recorded stat to the model's type. Returns undefined if it contains an invalid zxid. */
const statOf = (stat: HistoryStat, sessions: SessionNames): Partial<NodeStat> | undefined => {
  const { version, cversion, dataLength, numChildren, ephemeralOwner } = stat
  const zxids: Partial<Record<'czxid' | 'mzxid' | 'pzxid', Zxid>> = {}
  for (const name of ['czxid', 'mzxid', 'pzxid'] as const) {
    const text = stat[name]
    if (text === undefined) continue
    const zxid = zxidOf(text)
    if (zxid === undefined) return undefined
    zxids[name] = zxid
  }
  return {
    ...zxids,
    ...(version === undefined ? {} : { version }),
    ...(cversion === undefined ? {} : { cversion }),
    ...(dataLength === undefined ? {} : { dataLength }),
    ...(numChildren === undefined ? {} : { childCount: numChildren }),
    ...(ephemeralOwner === undefined ? {} : { ephemeralOwner: sessions.idOf(ephemeralOwner) }),
  }
}
