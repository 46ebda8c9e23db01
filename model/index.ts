/**
 * `zab/model`: the sequential model, which defines how ZooKeeper responds to each request.
 *
 * Start with {@link createService}. Operations and results are plain data, and `operation` of `zab/client` builds the
 * common writes. To check a history of concurrent clients against the model, use `zab/oracle`.
 *
 * {@includeCode ../docs/examples/model.ts}
 *
 * @module zab/model
 */

// --- sequential model

export type { NodeStat, PartialResult, Result } from './sequential/result.js'
export type { Operation, Service, ServiceOptions } from './sequential/service.js'
export { matchesResult, showResult } from './sequential/result.js'
export { createService } from './sequential/service.js'
export type { Identities } from './sequential/access.js'

// --- values in operations and results

export type { Zxid } from '../src/core/zxid.js'
export { zxid } from '../src/core/zxid.js'
export type { Acl, Id } from '../src/service/acl.js'
export { OPEN, permission, READ_ONLY } from '../src/service/acl.js'
export type { ErrorName } from '../src/service/error.js'
export type { CreateOperation, MultiOperation, ReadRequest, WriteRequest } from '../src/service/request.js'
export type { WatchEventType } from '../src/service/response.js'
export type { SessionId } from '../src/service/session.js'
