/** Fires the watches that a transaction triggers. SESS-6. */
import type { Zxid } from '../../core/zxid.js'
import { isAllowed } from '../../service/access/authorization.js'
import type { Acl } from '../../service/acl.js'
import { NO_IDS, permission } from '../../service/acl.js'
import type { NodeChange } from '../../service/apply.js'
import * as Watches from '../../service/watch.js'
import type { Turn } from '../turn.js'
import { close, findConnection, notify } from './connections.js'

/** Removing a one-time watch takes about as long as sending this many messages. */
const CREDIT_PER_REMOVAL = 3

/**
 * Sends the watch events for the changes of the transaction `zxid`. Returns the credit for the work that sends nothing:
 * the events that ACLs have withheld, and the removal of one-time watches.
 */
export const fireWatches = (turn: Turn, changes: readonly NodeChange[], zxid: Zxid): number => {
  const { server, config } = turn
  let events = 0
  let credit = 0
  for (const change of changes) {
    const { table, notifications } = Watches.fire(server.watches, change)
    credit += CREDIT_PER_REMOVAL * (server.watches.size - table.size)
    server.watches = table
    if (notifications.length === 0) continue
    const readable = filterReadable(turn, change, notifications)
    notify(turn, readable, zxid)
    credit += notifications.length - readable.length
    events += notifications.length
    if (events > config.limits.eventsPerTransaction) closePersistentWatchers(turn, notifications)
    if (server.watches.size === 0) break
  }
  return credit
}

/**
 * Drops notifications for clients that lack READ permission on the node (CVE-2024-23944). This applies to every kind of
 * watch. A one-time watch is removed even if its notification is dropped.
 */
const filterReadable = (
  turn: Turn,
  change: NodeChange,
  notifications: readonly Watches.WatchNotice[],
): readonly Watches.WatchNotice[] => {
  // Thousands of clients may watch one node, so check only once whether it is world-readable.
  let last: readonly Acl[] | undefined
  let isPublic = true
  return notifications.filter(({ connection, path }) => {
    // An event for any other path reports a change of children, so the parent's ACL applies.
    const acl = change.type === 'dataChanged' || path === change.path ? change.acl : change.parentAcl
    if (acl !== last) isPublic = isAllowed(acl, permission.READ, NO_IDS)
    last = acl
    return isPublic || isAllowed(acl, permission.READ, findConnection(turn, connection)?.ids ?? NO_IDS)
  })
}

/**
 * Closes connections with persistent watches when one transaction triggers too many events. For example, 10,000 changes
 * watched by 200 clients produce two million events. Sending them would stall the leader until its followers time out.
 */
const closePersistentWatchers = (turn: Turn, notifications: readonly Watches.WatchNotice[]): void => {
  for (const { connection: id } of notifications) {
    const connection = findConnection(turn, id)
    if (connection !== undefined && Watches.hasPersistentWatch(turn.server.watches, id))
      close(turn, connection, {
        code: 'too_many_events',
        limit: ['eventsPerTransaction', turn.config.limits.eventsPerTransaction],
      })
  }
}
