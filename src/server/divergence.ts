/**
 * Detects that this server's data tree differs from the leader's (SM-5). The leader may be the server that is wrong.
 * The shell decides whether this server marks its history as suspect.
 */
import type { Entry } from '../core/message.js'
import { show } from '../core/zxid.js'
import type { Zxid } from '../core/zxid.js'
import { compareDigest, digestOf } from '../service/database.js'
import type { Database } from '../service/database.js'
import type { Transaction } from '../service/transaction.js'
import { COMPARE_FIRST } from './log-event.js'
import type { Server, Turn } from './state.js'

/**
 * Compares the digest of a transaction with `after`, the result of applying it to the server's database.
 *
 * Before the server serves, only the latest comparison counts, and no mismatch is logged. A fuzzy snapshot from Apache
 * ZooKeeper causes mismatches until its transactions are replayed, which is complete before UPTODATE.
 */
export const checkDigest = (
  turn: Turn,
  { zxid, transaction: { digest } }: Entry<Transaction>,
  after: Database,
): void => {
  const { server } = turn
  if (digest === undefined) return
  const isServing = server.service.kind !== 'NotServing'
  const verdict = compareDigest(after, digest)
  if (verdict === 'Different' || (verdict === 'Unknown' && hasDrifted(server, after, digest))) {
    turn.clauses.push('SM-5')
    if (server.snapshot === undefined) server.digestMismatches += 1
    const isFirst = server.divergedAt === undefined
    server.divergedAt ??= zxid
    if (isFirst && isServing) reportDivergence(turn)
  } else if (verdict === 'Same' || !isServing) server.divergedAt = undefined
  server.leaderDigest = isServing ? digest : undefined
}

/**
 * True if the two digests changed by different amounts, although the transaction changed only znodes with ASCII paths.
 * One leader has one charset, so no charset explains this.
 */
const hasDrifted = ({ database: before, leaderDigest }: Server, after: Database, digest: bigint): boolean =>
  leaderDigest !== undefined &&
  before.tree.nonAscii === after.tree.nonAscii &&
  digest - leaderDigest !== digestOf(after) - digestOf(before)

/** Logs a warning if the server's data differs. */
export const reportDivergence = ({ server: { divergedAt }, effects }: Turn): void => {
  if (divergedAt !== undefined)
    effects.push({ kind: 'Log', line: ['warn', showDivergence(divergedAt), 'data.differs'] })
}

/** Describes a difference that began at `zxid`, with its remedy. */
export const showDivergence = (zxid: Zxid): string =>
  `the data tree after ${show(zxid)} differs from that of the leader that proposed it. ` +
  `Either server may be wrong. ${COMPARE_FIRST}`
