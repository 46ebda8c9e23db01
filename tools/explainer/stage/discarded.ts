/** Finds the transactions that a TRUNC or a SNAP takes from a learner. */
import * as Zxids from '../../../src/core/zxid.js'
import type { View } from '../run/view.js'
import { nameWrite } from './describe-writes.js'
import type { SyncStarted } from './events.js'
import { isHeldBy } from './fates.js'

export interface Discarded {
  readonly zxid: string
  /** The zxid and the request. A transaction that no client has written, such as a new session, has its type instead. */
  readonly name: string
}

/** Returns the entries that the learner will discard. A snapshot contains the committed entries that it replaces. */
export const discardedBy = ({ leader, learner, mode, zxid }: SyncStarted, view: View): readonly Discarded[] =>
  [...(view.logs.rows.get(learner)?.values() ?? [])]
    .filter(({ at, isCommitted }) =>
      mode === 'TRUNC' ? Zxids.isAfter(at, zxid) : mode === 'SNAP' && !isCommitted && !isHeldBy(leader, at, view),
    )
    .map((cell) => {
      const write = view.writes.find(({ proposal }) => proposal !== undefined && Zxids.equals(proposal.zxid, cell.at))
      return { zxid: cell.zxid, name: write === undefined ? `${cell.zxid} (${cell.what})` : nameWrite(write) }
    })
