/** Collects transactions from quorum messages, to determine the outcome of requests that got no response. */
import { commitOf } from '../../simulation/checks/commits.js'
import type { Commit } from '../../model/consistency/history/history.js'
import type { Entry } from '../../src/core/message.js'
import type { Zxid } from '../../src/core/zxid.js'
import { show } from '../../src/core/zxid.js'
import type { Transaction } from '../../src/service/transaction.js'

export class SeenTransactions {
  private readonly commits = new Map<string, readonly Commit[]>()

  /** Records a transaction that a leader sent. Duplicates are ignored. */
  add(entry: Entry<Transaction>): void {
    const key = show(entry.zxid)
    if (!this.commits.has(key)) this.commits.set(key, commitOf(entry))
  }

  /** Returns the commits for the given zxids, or undefined if any of the transactions was never sent. */
  inOrder(history: readonly Zxid[]): readonly Commit[] | undefined {
    const found: Commit[] = []
    for (const zxid of history) {
      const commits = this.commits.get(show(zxid))
      if (commits === undefined) return undefined
      found.push(...commits)
    }
    return found
  }
}
