/** The exports of `zab/client` that do not need Node. */
export type { FailureOutcome } from '../error.js'
export { isError, ZooKeeperError } from '../error.js'
export type { CreateOptions, Data } from '../requests.js'
export type { Watcher, WatchedEvent } from '../watches.js'
export type { Acl, Id } from '../../service/acl.js'
export { OPEN, permission, READ_ONLY } from '../../service/acl.js'
export type { ErrorName } from '../../service/error.js'
export type { CreateOperation, MultiOperation } from '../../service/request.js'
export type { ClientInfo, WatchEventType } from '../../service/response.js'
export type { SessionId } from '../../service/session.js'
export type {
  Cache,
  CachedNode,
  CacheEvent,
  CacheOptions,
  CacheState,
  Client,
  CreateNodeOptions,
  EnsembleConfiguration,
  Lock,
  LockOptions,
  MultiResult,
  NodeBuffer,
  NodeContent,
  ReadOptions,
  Reconfiguration,
  UpdateOptions,
  WriteOptions,
} from './client.js'
export type { JsonWritable } from './json.js'
export { operation } from './operation.js'
export type { ClientCredential, ClientState, RequestOptions, SessionOptions, StateListener } from './options.js'
export type { CachedStat, Stat } from './stat.js'
