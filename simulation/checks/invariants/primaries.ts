/**
 * Checks PRIMARY-INTEGRITY: once a transaction is delivered, it must be in the initial history of every later epoch.
 * This applies even if crashes have erased every copy, because clients may have seen the transaction.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Context } from './context.js'

/** Checks a newly established leader. `initialEnd` is the last zxid of its initial history. */
export const checkPrimary = (context: Context, leader: ServerId, epoch: Epoch, initialEnd: Zxid): void => {
  const { leaderships, committed, report } = context
  leaderships.push({ leader, epoch, initialEnd })
  // Two histories that contain the same zxid are identical up to that zxid (H4). It is therefore enough to check
  // the last zxid from earlier epochs.
  const last = committed.findLast(({ zxid }) => zxid.epoch < epoch)?.zxid
  if (last !== undefined && Zxids.isAfter(last, initialEnd))
    report(
      'PRIMARY-INTEGRITY',
      `server ${leader} leads epoch ${epoch} without ${Zxids.show(last)}, which was delivered before`,
    )
}

/** Checks a transaction when it is first delivered or announced as committed. */
export const checkLaterPrimaries = ({ leaderships, report }: Context, server: ServerId, zxid: Zxid): void => {
  // A delivery can come after a later leader was established, so check those leaders too.
  const lacking = leaderships.find(({ epoch, initialEnd }) => zxid.epoch < epoch && Zxids.isAfter(zxid, initialEnd))
  if (lacking !== undefined)
    report(
      'PRIMARY-INTEGRITY',
      `server ${server} delivers ${Zxids.show(zxid)}, ` +
        `which server ${lacking.leader} did not have when it led epoch ${lacking.epoch}`,
    )
}
