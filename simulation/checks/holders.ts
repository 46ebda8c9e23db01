/**
 * Checks that no session expires while its client counts as connected (SESS-7). Another client could otherwise take a
 * lock that the first one still holds. The check knows no timeout and no lease: the production client decides when it
 * has lost its server. With the option `losesCloses`, it must notice that from silence alone.
 */
import type { Entry } from '../../src/core/message.js'
import type { SessionId } from '../../src/service/session.js'
import { showSessionId } from '../../src/service/session.js'
import type { Transaction } from '../../src/service/transaction.js'
import { isWrite } from '../../model/consistency/history/history.js'
import { NORMAL_RATE } from '../world/machines/machine-clock.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'

/** @param committed returns the committed sequence so far */
export const checkHolders = (committed: () => readonly Entry<Transaction>[], report: Report): WorldHooks => {
  /** The session of each connected client. */
  const connected = new Map<string, SessionId>()
  /** The sessions that have written. Each write stands for a lock. */
  const writers = new Set<SessionId>()
  const expired = new Set<SessionId>()
  let checkedEntries = 0
  /** SESS-7 assumes that all monotonic clocks run at the same rate. */
  let hasDrifted = false

  const check = (): void => {
    for (const [client, session] of connected)
      if (!hasDrifted && writers.has(session) && expired.has(session))
        report('TWO-HOLDERS', `session ${showSessionId(session)} has expired, but ${client} counts as connected`)
  }

  return {
    beforeCommand: (command) => {
      hasDrifted ||= command.kind === 'drift' && command.permille !== NORMAL_RATE
    },
    clientNotified: (client, notice, call) => {
      if (notice.kind === 'SessionConnected') connected.set(client, notice.sessionId)
      if (notice.kind === 'ConnectionLost' || notice.kind === 'SessionEnded') connected.delete(client)
      if (call?.outcome.kind === 'ok' && call.outcome.result.error === 'OK' && isWrite(call)) writers.add(call.session)
      check()
    },
    stepped: () => {
      const entries = committed()
      if (entries.length === checkedEntries) return
      // A cxid of 0 means that no client requested the close.
      for (const { transaction } of entries.slice(checkedEntries))
        if (transaction.record.type === 'closeSession' && transaction.cxid === 0) expired.add(transaction.sessionId)
      checkedEntries = entries.length
      check()
    },
  }
}
