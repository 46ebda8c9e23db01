/** The results of operations, and their comparison with the responses that clients recorded. */
import type { Zxid } from '../../src/core/zxid.js'
import type { Acl } from '../../src/service/acl.js'
import type { ErrorName } from '../../src/service/error.js'
import type { SessionId } from '../../src/service/session.js'
import { showSessionId } from '../../src/service/session.js'
import { pluralize } from '../../src/text/quantities.js'

/** The stat of a node, without timestamps. */
export interface NodeStat {
  /** The zxid of the node's creation. */
  readonly czxid: Zxid
  /** The zxid of the last change of its data. */
  readonly mzxid: Zxid
  /** The zxid of the last change of its list of children. */
  readonly pzxid: Zxid
  /** The number of changes of its data. */
  readonly version: number
  /** The number of changes of its list of children. */
  readonly cversion: number
  /** The number of changes of its ACL. */
  readonly aversion: number
  /** The session that owns an ephemeral node, or 0. */
  readonly ephemeralOwner: SessionId
  /** The size of its data in bytes. */
  readonly dataLength: number
  /** The number of its direct children. */
  readonly childCount: number
}

/** The result of one operation. It has the fields of ZooKeeper's response to that operation. */
export interface Result {
  /** `OK` on success. A failed multi is `OK` too, and has its errors in `results`. */
  readonly error: ErrorName
  /** The path of a created node, including the suffix of a sequential node. */
  readonly path?: string
  /** The node's metadata after the operation. */
  readonly stat?: NodeStat
  /** The node's data, from getData. */
  readonly data?: Uint8Array | null
  /** The child names, or the paths from getEphemerals, in sorted order. */
  readonly children?: readonly string[]
  /** The node's ACL, from getACL. */
  readonly acl?: readonly Acl[]
  /** The number of descendants, from getAllChildrenNumber. */
  readonly count?: number
  /** One result per operation of a multi or multiRead. */
  readonly results?: readonly Result[]
}

/** The fields of a result that a client recorded. Absent fields are not checked. */
export interface PartialResult extends Omit<Result, 'stat' | 'results'> {
  /** The recorded fields of the node's metadata. */
  readonly stat?: Partial<NodeStat>
  /** One recorded result per operation of a multi or multiRead. */
  readonly results?: readonly PartialResult[]
  /** True if `error` is the error of one operation inside a multi. Client libraries report a failed multi this way. */
  readonly isThrown?: true
}

export const failed = (error: ErrorName): Result => ({ error })

/** Returns whether every recorded field matches the result. The order of children is ignored. */
export const matchesResult = (result: Result, recorded: PartialResult): boolean =>
  showResult(projectResult(result, recorded)) === showResult(recorded)

/** Returns the error of a request, or of the operation that made a multi fail. Returns `OK` on success. */
export const failureOf = ({ error, results = [] }: PartialResult): ErrorName => {
  const errors = [error, ...results.map((each) => each.error)].filter((each) => each !== 'OK')
  // A multi reports RUNTIMEINCONSISTENCY for the operations that it skipped.
  return errors.find((each) => each !== 'RUNTIMEINCONSISTENCY') ?? errors[0] ?? 'OK'
}

/** Returns the result restricted to the fields that the client recorded. */
export const projectResult = (result: Result, recorded: PartialResult): PartialResult => {
  if (result.error !== 'OK') return result
  // The client library reported only the error of the operation that made the multi fail.
  if (recorded.isThrown === true) return { error: failureOf(result) }
  const { path, data, stat, children, acl, count, results } = recorded
  return {
    error: result.error,
    ...(path !== undefined && result.path !== undefined ? { path: result.path } : {}),
    ...(data !== undefined && result.data !== undefined ? { data: result.data } : {}),
    ...(children !== undefined && result.children !== undefined ? { children: result.children } : {}),
    ...(acl !== undefined && result.acl !== undefined ? { acl: result.acl } : {}),
    ...(count !== undefined && result.count !== undefined ? { count: result.count } : {}),
    ...(stat !== undefined && result.stat !== undefined ? { stat: projectStat(result.stat, stat) } : {}),
    ...(results !== undefined && result.results !== undefined
      ? { results: result.results.map((each, index) => projectResult(each, results[index] ?? each)) }
      : {}),
  }
}

const projectStat = (stat: NodeStat, recorded: Partial<NodeStat>): Partial<NodeStat> =>
  Object.fromEntries(Object.entries(stat).filter(([name]) => name in recorded))

/** A field in which a value differs from the expected one. Both values are formatted. */
export interface FieldDifference {
  /** Empty if the values have no fields. */
  readonly field: string
  readonly expected: string
  readonly got: string
  /** The index of the operation within a multi. */
  readonly index?: number
}

/** Formats a difference as `version: expected 2, got 1`. */
export const showDifference = ({ field, index, expected, got }: FieldDifference): string => {
  const path = index === undefined ? field : `results[${index}].${field}`
  return `${path === '' ? '' : `${path}: `}expected ${expected}, got ${got}`
}

/** Returns the recorded fields that differ from the result. A different error hides all other fields. */
export const differencesOf = (result: Result, recorded: PartialResult): readonly FieldDifference[] =>
  compareResults(projectResult(result, recorded), recorded)

const compareResults = (expected: PartialResult, got: PartialResult): readonly FieldDifference[] => {
  const [wanted, actual] = [fieldsOf(expected), fieldsOf(got)]
  const own = Object.entries(actual).flatMap(([field, value]) =>
    value === undefined || value === wanted[field] ? [] : [{ field, expected: wanted[field] ?? 'none', got: value }],
  )
  if (expected.error !== got.error) return own.slice(0, 1)
  const parts = (got.results ?? []).flatMap((part, index) =>
    compareResults(expected.results?.[index] ?? part, part).map((difference) => ({ ...difference, index })),
  )
  // If the multi as a whole has another outcome, only the operation that failed matters.
  const failures = parts.filter(({ expected: one, got: other }) => [one, other].every(isOwnError))
  return [...own, ...(failureOf(expected) === failureOf(got) || failures.length === 0 ? parts : failures.slice(0, 1))]
}

const isOwnError = (error: string): boolean => error !== 'RUNTIMEINCONSISTENCY'

/** Formats each field of a result, under its name in ZooKeeper. The most significant fields come first. */
const fieldsOf = (result: PartialResult): Readonly<Record<string, string | undefined>> => {
  const { error, path, data, children, acl, count, results, stat = {} } = result
  return {
    error,
    path,
    data: data === undefined ? undefined : showData(data),
    children: children && `{${children.toSorted().join(' ')}}`,
    acl: acl?.map(showAcl).join(),
    count: count?.toString(),
    results: results?.length.toString(),
    version: stat.version?.toString(),
    numChildren: stat.childCount?.toString(),
    cversion: stat.cversion?.toString(),
    aversion: stat.aversion?.toString(),
    dataLength: stat.dataLength?.toString(),
    ephemeralOwner: stat.ephemeralOwner === undefined ? undefined : showOwner(stat.ephemeralOwner),
    czxid: stat.czxid && showZxid(stat.czxid),
    mzxid: stat.mzxid && showZxid(stat.mzxid),
    pzxid: stat.pzxid && showZxid(stat.pzxid),
  }
}

/** A search uses a fractional counter for the zxid of a write that no response has revealed. */
const showZxid = ({ epoch, counter }: Zxid): string =>
  Number.isInteger(counter) ? `${epoch}:${counter}` : 'the zxid of the last change'

/** Formats a result as one line. Equal results produce equal strings. */
export const showResult = (result: PartialResult): string => {
  if (result.error !== 'OK') return result.error
  const parts = [
    ...(result.path === undefined ? [] : [result.path]),
    ...(result.data === undefined ? [] : [showData(result.data)]),
    ...(result.stat === undefined ? [] : [showStat(result.stat)]),
    ...(result.children === undefined ? [] : [`children {${[...result.children].sort().join(' ')}}`]),
    ...(result.acl === undefined ? [] : [result.acl.map(showAcl).join()]),
    ...(result.count === undefined ? [] : [pluralize(result.count, 'descendant')]),
    ...(result.results === undefined ? [] : [`(${result.results.map(showResult).join('; ')})`]),
  ]
  return ['OK', ...parts].join(' ')
}

export const showAcl = ({ permissions, id }: Acl): string => `${id.scheme}:${id.id}:${permissions}`

/** Formats data as text if it is printable ASCII, and otherwise as byte values. */
export const showData = (data: Uint8Array | null): string => {
  if (data === null) return 'null'
  const isPrintable = data.every((byte) => byte >= 0x20 && byte < 0x7f)
  if (!isPrintable) return `bytes [${data.join(' ')}]`
  const text = JSON.stringify(String.fromCharCode(...data.subarray(0, MAX_TEXT)))
  return data.length > MAX_TEXT ? `${text} ${data.join(' ')}` : text
}

/**
 * Longer text is truncated. All its byte values are then appended, so that different data never produces the same
 * string.
 */
const MAX_TEXT = 1000

/** Formats the recorded fields of a stat under their names. It omits an ACL version of 0. */
const showStat = ({
  czxid,
  mzxid,
  pzxid,
  version,
  cversion,
  aversion,
  ephemeralOwner,
  dataLength,
  childCount,
}: Partial<NodeStat>): string => {
  const fields = [
    ...(czxid === undefined ? [] : [`czxid ${showZxid(czxid)}`]),
    ...(mzxid === undefined ? [] : [`mzxid ${showZxid(mzxid)}`]),
    ...(pzxid === undefined ? [] : [`pzxid ${showZxid(pzxid)}`]),
    ...(version === undefined ? [] : [`version ${version}`]),
    ...(cversion === undefined ? [] : [`cversion ${cversion}`]),
    ...(aversion === undefined || aversion === 0 ? [] : [`aversion ${aversion}`]),
    ...(ephemeralOwner === undefined ? [] : [showOwner(ephemeralOwner)]),
    ...(dataLength === undefined ? [] : [`${dataLength} bytes`]),
    ...(childCount === undefined ? [] : [`${childCount} children`]),
  ]
  return `(${fields.join(', ')})`
}

const showOwner = (owner: SessionId): string => (owner === 0n ? 'no owner' : `owner session ${showSessionId(owner)}`)
