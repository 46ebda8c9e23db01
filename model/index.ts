/**
 * `zab/model`: the behaviour that ZooKeeper's clients may observe.
 *
 * `createService` is the sequential model: it executes one operation at a time. `checkHistory` checks a concurrent
 * history against that model and ZooKeeper's ordering guarantees. Use `checkWithoutZxids` if the responses carry no
 * zxids. Operations and histories are plain data.
 *
 * {@includeCode ../docs/examples/history.ts}
 *
 * @module zab/model
 */

// --- sequential model

export type { NodeStat, PartialResult, Result } from './sequential/result.js'
export type { Operation, Service, ServiceOptions } from './sequential/service.js'
export { matchesResult, showResult } from './sequential/result.js'
export { createService } from './sequential/service.js'
export type { Identities } from './sequential/access.js'

// --- consistency checker

export { checkHistory, checkWithoutZxids } from './consistency/check.js'
export type {
  Call,
  CallOutcome,
  Commit,
  History,
  PersistentWatch,
  Reconnection,
  SessionEnd,
  Sync,
  WatchEvent,
} from './consistency/history/history.js'
export { showCall } from './consistency/history/history.js'
export type { Verdict, Violation } from './consistency/verdict.js'

// --- values in operations and results

export type { Zxid } from '../src/core/zxid.js'
export { zxid } from '../src/core/zxid.js'
export type { Acl, Id } from '../src/service/acl.js'
export { OPEN, permission, READ_ONLY } from '../src/service/acl.js'
export type { ErrorName } from '../src/service/error.js'
export type { CreateOperation, MultiOperation, ReadRequest, WriteRequest } from '../src/service/request.js'
export type { WatchEventType } from '../src/service/response.js'
export type { SessionId } from '../src/service/session.js'
