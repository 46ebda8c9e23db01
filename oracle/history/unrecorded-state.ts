/**
 * Finds responses that depend on state that the client history does not record. The model rejects such responses even
 * if the server is correct.
 */
import type { CompletedCall, Call } from '../../model/consistency/history/history.js'
import { isCompleted, isWrite } from '../../model/consistency/history/history.js'
import { namedPathsOf } from '../../model/consistency/history/touches.js'
import { failureOf } from '../../model/sequential/result.js'
import { isAfter, ZERO } from '../../src/core/zxid.js'
import { CONFIGURATION_PATH, ID_PATH, isLocal, watchedParentOf } from '../../src/service/path.js'
import { isStatsPath } from '../../src/service/quota.js'
import type { ParsedHistory } from './reader.js'

/** Describes the first response that depends on unrecorded state, with its line and a fix. */
export const findUnrecordedState = (
  source: string,
  calls: readonly Call[],
  reading: ParsedHistory,
): string | undefined => {
  // Unaltered server replies are checked strictly, so unrecorded state excuses nothing.
  if (reading.origin === 'wire') return undefined
  const requested = new Set(['/', ...calls.flatMap(namedPathsOf)])
  for (const call of calls.filter(isCompleted)) {
    if (failureOf(call.outcome.result) !== 'OK') continue
    const reason =
      unknownParent(call, requested) ?? unknownRoot(call) ?? unknownOwner(call, reading) ?? quotaUsage(call)
    if (reason !== undefined) return `${source}:${call.outcome.returned}: ${reason}`
  }
  return undefined
}

const SEQUENCE_NUMBER = /\d{10}$/

/** Describes a parent node that the successful call proves to exist, although no request mentions it. */
const unknownParent = (call: CompletedCall, requested: ReadonlySet<string>): string | undefined => {
  const parent = namedPathsOf(call)
    .filter((path) => !isLocal(path) && path !== '/')
    .map(watchedParentOf)
    // A request names a sequential node without the number that the server appends.
    .find((path) => !requested.has(path) && !requested.has(path.replace(SEQUENCE_NUMBER, '')))
  return parent && `${parent} exists, but the history does not create it. Record its creation.`
}

/**
 * Describes a call that reveals the configuration node's data, the id below it, or a chroot. The real root has czxid 0
 * and cannot be created.
 */
const unknownRoot = ({ operation, outcome: { result } }: CompletedCall): string | undefined => {
  if (!('path' in operation)) return undefined
  const { czxid = ZERO, dataLength = result.data?.length ?? 0 } = result.stat ?? {}
  const hasContent = dataLength > 0 || (result.children?.length ?? 0) > 0
  if (operation.path === ID_PATH || (operation.path === CONFIGURATION_PATH && hasContent))
    return `${operation.path} is not modelled. Remove the requests for it.`
  // Only a create has `flags`, and 0 means a plain persistent node.
  return operation.path === '/' && (isAfter(czxid, ZERO) || ('flags' in operation && operation.flags === 0))
    ? 'the client uses a chroot. Record full paths, and the creation of the chroot.'
    : undefined
}

/** Describes a request for a quota's usage. In Apache ZooKeeper, that depends on when the server last loaded a snapshot. */
const quotaUsage = (call: CompletedCall): string | undefined => {
  const path = namedPathsOf(call).find(isStatsPath)
  return path === undefined || isWrite(call)
    ? undefined
    : `servers may differ in the usage at ${path}. Remove its reads.`
}

/** Describes an ephemeral owner that is given by id while sessions are given by name, so the two cannot be matched. */
const unknownOwner = (
  { session, outcome }: CompletedCall,
  { sessions, lastXids }: ParsedHistory,
): string | undefined => {
  // Owner 0 means a persistent node. `lastXids` has an entry for each session that sent a request.
  const owner = outcome.result.stat?.ephemeralOwner ?? 0n
  const isId = (id: bigint): boolean => sessions.nameOf(id).startsWith('0x')
  return owner !== 0n && !lastXids.has(owner) && isId(owner) && !isId(session)
    ? `ephemeralOwner ${sessions.nameOf(owner)} matches no session name. Name the sessions by their ids.`
    : undefined
}
