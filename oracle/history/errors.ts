/**
 * The meaning of every error code in a recorded history. README.md has the same table.
 *
 * A client library raises some errors itself, and others depend on settings that a history does not record. The
 * simulator controls the clients and the settings, so it does not need this table. It compares every response with the
 * model.
 */
import type { ErrorName } from '../../src/service/error.js'
import type { HistoryOperation } from './event.js'

/** What a response proves about its request. */
export type Meaning =
  /** The sequential model must give the same response. */
  | 'modelled'
  /** The request had no effect. The history cannot show whether the rejection was justified. */
  | 'rejected'
  /**
   * If a server sent the error, the request had no effect and the session has ended. If the client library raised it,
   * the outcome is unknown.
   */
  | 'expired'
  /** The request takes effect at most once, possibly after the response. */
  | 'indeterminate'
  /** The checker treats the outcome as unknown, and the verdict is at best inconclusive. */
  | 'unmodelled'

type Category = 'write' | 'read' | 'sync' | 'close'

const CATEGORIES: Readonly<Record<HistoryOperation['op'], Category>> = {
  create: 'write',
  create2: 'write',
  delete: 'write',
  setData: 'write',
  multi: 'write',
  exists: 'read',
  getData: 'read',
  getChildren: 'read',
  getChildren2: 'read',
  sync: 'sync',
  closeSession: 'close',
}

type Row = Readonly<Record<Category, Meaning>>

const always = (meaning: Meaning): Row => ({ write: meaning, read: meaning, sync: meaning, close: meaning })

const UNMODELLED = always('unmodelled')
const INDETERMINATE = always('indeterminate')
const REJECTED = always('rejected')
const WRITE_REJECTED: Row = { ...UNMODELLED, write: 'rejected' }
const TREE_STATE: Row = { ...UNMODELLED, write: 'modelled', read: 'modelled' }

const MEANINGS: Readonly<Record<ErrorName, Row>> = {
  OK: always('modelled'),
  NONODE: TREE_STATE,
  NODEEXISTS: TREE_STATE,
  NOTEMPTY: TREE_STATE,
  BADVERSION: TREE_STATE,
  NOCHILDRENFOREPHEMERALS: TREE_STATE,

  NOAUTH: { ...WRITE_REJECTED, read: 'rejected' },
  INVALIDACL: WRITE_REJECTED,
  QUOTAEXCEEDED: WRITE_REJECTED,
  EPHEMERALONLOCALSESSION: WRITE_REJECTED,
  NOTREADONLY: { ...REJECTED, read: 'unmodelled' },
  BADARGUMENTS: { ...REJECTED, close: 'unmodelled' },
  UNIMPLEMENTED: REJECTED,
  THROTTLEDOP: REJECTED,
  SESSIONMOVED: REJECTED,

  SESSIONEXPIRED: { ...INDETERMINATE, write: 'expired' },

  CONNECTIONLOSS: INDETERMINATE,
  OPERATIONTIMEOUT: INDETERMINATE,
  REQUESTTIMEOUT: INDETERMINATE,
  // These errors close the connection. A client library may then report the same error for every request in flight.
  AUTHFAILED: INDETERMINATE,
  SESSIONCLOSEDREQUIRESASLAUTH: INDETERMINATE,
  UNKNOWNSESSION: INDETERMINATE,

  SYSTEMERROR: UNMODELLED,
  RUNTIMEINCONSISTENCY: UNMODELLED,
  DATAINCONSISTENCY: UNMODELLED,
  MARSHALLINGERROR: UNMODELLED,
  APIERROR: UNMODELLED,
  INVALIDCALLBACK: UNMODELLED,
  // These errors come from operations that the history format does not support.
  NOWATCHER: UNMODELLED,
  NEWCONFIGNOQUORUM: UNMODELLED,
  RECONFIGINPROGRESS: UNMODELLED,
  RECONFIGDISABLED: UNMODELLED,
}

/** Returns the meaning of an error for an operation. An error inside a multi applies to the whole multi. */
export const meaningOf = (op: HistoryOperation['op'], error: ErrorName): Meaning => MEANINGS[error][CATEGORIES[op]]

/** Returns whether the operation reads a node. */
export const isRead = (op: HistoryOperation['op']): boolean => CATEGORIES[op] === 'read'
