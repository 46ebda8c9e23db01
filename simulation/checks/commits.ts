/** Converts committed log entries to the commits of a client history. */
import type { Entry } from '../../src/core/message.js'
import { errorCode } from '../../src/service/error.js'
import type { Transaction, TransactionRecord } from '../../src/service/transaction.js'
import type { Commit } from '../../model/consistency/history/history.js'
import { requestKey } from '../../model/consistency/history/history.js'

/** Returns the commits without the excluded requests, such as reconfigurations, which client histories lack. */
export const commitsOf = (entries: readonly Entry<Transaction>[], excluded: readonly string[]): readonly Commit[] => {
  const excludedKeys = new Set(excluded)
  const commits = entries.flatMap(commitOf)
  return excluded.length === 0
    ? commits
    : commits.filter(({ session, xid }) => !excludedKeys.has(requestKey(session, xid)))
}

/**
 * Converts one entry to at most one commit. A transaction with xid 0 answers no client request, so it is omitted unless
 * it creates or closes a session, or deletes an expired container, a TTL node or a closing session's ephemeral nodes.
 */
export const commitOf = ({ zxid, transaction }: Entry<Transaction>): readonly Commit[] => {
  const { sessionId: session, cxid: xid, record } = transaction
  const commit = { zxid, session, xid }
  if (record.type === 'createSession')
    return [{ ...commit, internal: { op: 'createSession', timeoutMs: record.timeoutMs } }]
  const isClientRequest = xid !== 0
  // The sequential model skips a refused commit, because it does not track which server owns a session.
  if (isClientRequest) return [isMoved(record) ? { ...commit, isRefused: true } : commit]
  if (record.type === 'deleteContainer') return [{ ...commit, internal: { op: 'deleteContainer', path: record.path } }]
  if (record.type === 'multi') {
    const operations = record.records.flatMap((each) =>
      each.type === 'delete' ? [{ op: 'delete', path: each.path, version: -1 } as const] : [],
    )
    return operations.length === 0 ? [] : [{ ...commit, internal: { op: 'multi', operations } }]
  }
  // A close without a client request is a session expiry. `internal` supplies the operation that no client recorded.
  return record.type === 'closeSession' ? [{ ...commit, internal: { op: 'closeSession' } }] : []
}

/** Returns whether the request failed because its session moved (SESS-4). Apache ZooKeeper stores it in a multi's sub-record. */
const isMoved = (record: TransactionRecord): boolean =>
  record.type === 'multi'
    ? record.records.some(isMoved)
    : record.type === 'error' && record.error === errorCode.SESSIONMOVED
