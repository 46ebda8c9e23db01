/**
 * Recognizes the bugs of Apache ZooKeeper that docs/findings/README.md describes. Other bugs violate the same clauses,
 * so each match also needs the circumstances of the finding.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ServerId } from '../../src/core/configuration.js'
import { isNext } from '../../src/core/history.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { checkout } from '../../src/host/node/project.js'
import { PIPELINED_BEHIND_SET_ACL } from '../api/finding.js'
import type { Difference } from '../api/result.js'
import type { EventDetail } from '../protocol/event.js'
import type { Violation } from '../verdict.js'

/** Empty if no finding matches. */
type Match = Pick<Violation, 'apacheBug'>

const linkIf = (isMatch: boolean, anchor: string): Match =>
  isMatch ? { apacheBug: `${pathToFileURL(join(checkout(), 'docs/findings/README.md')).href}#${anchor}` } : {}

/** A server that ignores ACLs or setACL shows the same difference, but also without a pipeline. */
export const matchDifference = ({ id }: Pick<Difference, 'id'>, all: readonly Pick<Difference, 'id'>[]): Match =>
  linkIf(
    id === PIPELINED_BEHIND_SET_ACL && !all.some((other) => /^err\.NOAUTH\/OK$|\/acknowledged$/.test(other.id)),
    'a-write-is-checked-against-the-old-acl',
  )

/** Matches the output of a server that does not start. */
export const matchFailedRestart = (output: string): Match =>
  linkIf(/The current epoch, \w+, is older than the last zxid/.test(output), 'a-killed-server-never-starts-again')

interface Log {
  /** The last zxid that the server has reported to a leader, or received from it. */
  end: Zxid
  truncatedTo?: Zxid
  /** For each SNAP, the end of the log before it, and the zxid of the snapshot. */
  readonly gaps: { readonly from: Zxid; readonly to: Zxid }[]
}

/** Two bugs come from the gap that a snapshot leaves in a log. This class finds these gaps in the traffic. */
export class LogGaps {
  private readonly logs = new Map<ServerId, Log>()
  /** The newest event. The logs do not include it, because it may be the violation. */
  private last: EventDetail = { kind: 'Gap' }

  add(event: EventDetail): void {
    const { last } = this
    this.last = event
    if (last.kind !== 'Sent') return
    const { message } = last
    const log = this.logOf(last.to)
    if (message.type === 'ACKEPOCH') this.logOf(last.from).end = message.lastZxid
    if (message.type === 'PROPOSAL') log.end = message.entry.zxid
    if (message.type === 'SNAP') log.gaps.push({ from: log.end, to: message.zxid })
    if (message.type === 'TRUNC') log.truncatedTo = message.zxid
    if (message.type === 'SNAP' || message.type === 'TRUNC') log.end = message.zxid
  }

  /** Matches a violation at the newest event. */
  match({ clauses }: Pick<Violation, 'clauses'>): Match {
    if (clauses[0] === 'SYNC-4') return linkIf(this.isSentAcrossGap(clauses), 'acknowledged-writes-are-lost')
    return linkIf(clauses[0] === 'RECV-7' && this.hasKeptOneRecord(), 'truncation-keeps-an-uncommitted-transaction')
  }

  /** True if a leader synchronizes a learner from its log as if that had no gap. */
  private isSentAcrossGap(clauses: readonly string[]): boolean {
    const { last } = this
    if (last.kind !== 'Sent') return false
    const { message } = last
    const { end } = this.logOf(last.to)
    return this.logOf(last.from).gaps.some(({ from, to }) => {
      if (Zxids.isAfter(end, to)) return false
      if (message.type === 'TRUNC') return Zxids.equals(message.zxid, from)
      if (message.type !== 'PROPOSAL') return false
      const { zxid } = message.entry
      // Only the violation for a transaction that was never committed cites SYNC-5.
      const isDiscarded = clauses.includes('SYNC-5')
      return isDiscarded ? zxid.epoch === from.epoch && !Zxids.isAfter(zxid, from) : isNext(to, zxid)
    })
  }

  /** True if a server reports exactly one transaction too many after a TRUNC to the zxid of its snapshot. */
  private hasKeptOneRecord(): boolean {
    const [server, reported] = reportIn(this.last)
    if (server === undefined || reported === undefined) return false
    const { truncatedTo, gaps } = this.logOf(server)
    return truncatedTo !== undefined && gaps.some(({ to }) => Zxids.equals(to, truncatedTo) && isNext(to, reported))
  }

  private logOf(server: ServerId): Log {
    return this.logs.getOrInsert(server, { end: Zxids.ZERO, gaps: [] })
  }
}

/** Returns the server that reports its last zxid in an event, and that zxid. */
const reportIn = (event: EventDetail): readonly [ServerId, Zxid | undefined] | readonly [] => {
  if (event.kind === 'Started') return [event.server, event.found?.lastZxid]
  if (event.kind === 'Notified') return [event.from, event.notification.vote.zxid]
  return event.kind === 'Sent' && event.message.type === 'ACKEPOCH' ? [event.from, event.message.lastZxid] : []
}
