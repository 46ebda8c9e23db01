/** Converts a response, as a client library reports it, to the form that the sequential model checks. */
import type { Call } from '../../model/consistency/history/history.js'
import type { PartialResult } from '../../model/sequential/result.js'
import { failureOf } from '../../model/sequential/result.js'
import type { HistoryMultiOperation, HistoryOperation } from './event.js'

/** A response that the model can check. */
export interface Normalized {
  readonly result: PartialResult
  /** Describes each field that was removed because the model does not return it. */
  readonly unchecked: readonly string[]
}

type Op = (HistoryOperation | HistoryMultiOperation)['op']

const FIELDS = ['path', 'data', 'children', 'stat', 'results'] as const

/** The fields of a successful response. */
const RETURNED: Readonly<Record<Op, readonly (typeof FIELDS)[number][]>> = {
  create: ['path'],
  create2: ['path', 'stat'],
  delete: [],
  setData: ['stat'],
  check: [],
  multi: ['results'],
  exists: ['stat'],
  getData: ['data', 'stat'],
  getChildren: ['children'],
  getChildren2: ['children', 'stat'],
  sync: [],
  closeSession: [],
}

/**
 * Returns `create2` or `getChildren2` in place of the basic operation if the response has a stat. Client libraries use
 * one method for both variants.
 */
export const variantOf = (request: HistoryOperation, { stat }: PartialResult): HistoryOperation => {
  if (stat === undefined) return request
  if (request.op === 'create') return { ...request, op: 'create2' }
  return request.op === 'getChildren' ? { ...request, op: 'getChildren2' } : request
}

/** Client libraries convert between null and empty data, so both become empty. */
const withEmptyData = <A extends object>(value: A): A =>
  'data' in value && value.data === null ? { ...value, data: new Uint8Array(0) } : value

/** Normalizes differences that are caused by client libraries rather than by servers. */
export const canonicalCall = (call: Call): Call => {
  const { operation: request, outcome } = call
  const operation =
    request.op === 'multi' ? { ...request, operations: request.operations.map(withEmptyData) } : withEmptyData(request)
  if (outcome.kind !== 'ok') return { ...call, operation }
  const path = 'path' in request ? request.path : undefined
  return { ...call, operation, outcome: { ...outcome, result: canonicalResult(path, outcome.result) } }
}

/** Adds the `zookeeper` node to a listing of the root, and replaces null data with empty data. */
const canonicalResult = (path: string | undefined, result: PartialResult): PartialResult => {
  const { children } = result
  // A client with a chroot does not see this child of the root.
  return path === '/' && children?.includes('zookeeper') === false
    ? { ...result, children: [...children, 'zookeeper'] }
    : withEmptyData(result)
}

/** Converts a result to the model's form. A failed multi may have one error, one result per operation, or both. */
export const normalize = (request: HistoryOperation, reported: PartialResult): Normalized => {
  if (request.op !== 'multi') return keepReturnedFields(request, reported)
  const { results = [], ...whole } = reported
  // True if the per-operation results exist and show the same error as the multi as a whole.
  const isDetailed = results.length > 0 && failureOf({ error: 'OK', results }) === failureOf(reported)
  if (reported.error !== 'OK' && !isDetailed) {
    const { unchecked } = keepReturnedFields(request, results.length === 0 ? whole : reported)
    // `isThrown` marks a multi for which only the overall error is known.
    return { result: { error: reported.error, isThrown: true }, unchecked }
  }
  // A successful multi without recorded results implies that each operation succeeded.
  const reportedParts = reported.results ?? request.operations.map((): PartialResult => ({ error: 'OK' }))
  const hasSucceeded = failureOf(reported) === 'OK'
  const parts = reportedParts.map((part, index) => {
    const element = request.operations[index]
    // Keep a surplus result unchanged, so that the model rejects it.
    return element === undefined ? { result: part, unchecked: [] } : keepReturnedFields(element, part, hasSucceeded)
  })
  return {
    // The model reports the failure of a multi in `results`, so the top-level error is OK.
    result: { error: 'OK', results: parts.map(({ result }) => result) },
    unchecked: [keepReturnedFields(request, whole), ...parts].flatMap(({ unchecked }) => unchecked),
  }
}

/**
 * Keeps the fields that the model returns for this operation, and describes the others as unchecked. A failed operation
 * returns only its error.
 */
const keepReturnedFields = (
  request: HistoryOperation | HistoryMultiOperation,
  reported: PartialResult,
  isSuccess = reported.error === 'OK',
): Normalized => {
  const present = FIELDS.filter((field) => reported[field] !== undefined)
  const kept = present.filter((field) => isSuccess && RETURNED[request.op].includes(field))
  // Callbacks and exceptions repeat the path of the request.
  const isPathRepeated = !('path' in request) || request.path === reported.path
  return {
    result: kept.reduce<PartialResult>((result, field) => ({ ...result, [field]: reported[field] }), {
      error: reported.error,
    }),
    unchecked: present
      .filter((field) => !kept.includes(field) && !(field === 'path' && isPathRepeated))
      .map((field) => `the model returns no "${field}" for this ${request.op}. Remove the field.`),
  }
}
