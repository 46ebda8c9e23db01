/**
 * Finds the two quorums of the safety argument in a run: the quorum that stored the last committed transaction, and
 * the quorum that promised a new epoch. See "The central step" in docs/why-zab-is-safe.md.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Histories from '../../../src/core/history.js'
import type { Leading } from '../../../src/core/state.js'
import type { Summary } from '../../../src/core/summary.js'
import type { Epoch } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Frame } from '../run/frame.js'
import type { Cell } from '../run/logs.js'
import type { View } from '../run/view.js'

/** A committed transaction, and the voters that had it on disk when it was committed. */
export interface Commit {
  readonly zxid: string
  readonly storedBy: readonly ServerId[]
}

/** A server that has promised the new epoch, and the summary of its log. */
export interface Promiser extends Summary {
  readonly id: ServerId
}

/** The comparison that allows a candidate to lead. */
export interface Overlap {
  readonly commit: Commit
  readonly epoch: Epoch
  readonly candidate: ServerId
  /** The quorum that promised `epoch`, starting with the candidate. */
  readonly promisers: readonly Promiser[]
  /** The servers in both quorums. Only an injected bug can make this list empty. */
  readonly shared: readonly ServerId[]
  /** Whether any running server knew that the transaction was committed. */
  readonly wasCommitKnown: boolean
}

/** Returns whether the server that holds this log entry has synced it. */
export const isOnDisk = (cell: Cell | undefined): boolean =>
  cell !== undefined && cell.stage !== 'received' && cell.stage !== 'written'

/** Returns whether the server that holds this log entry knows that it is committed. */
export const isKnownCommitted = (cell: Cell | undefined): boolean =>
  cell?.isCommitted === true && (cell.stage === 'delivered' || cell.stage === 'snapshot')

/** Returns the newest committed transaction in the view. Keeps `previous` until a newer one is committed. */
export const lastCommitIn = ({ logs, servers }: View, previous: Commit | undefined): Commit | undefined => {
  const rows = [...logs.rows.values()]
  const zxid = logs.columns.findLast((column) => rows.some((row) => row.get(column)?.isCommitted))
  if (zxid === undefined || zxid === previous?.zxid) return previous
  const holders = servers.filter(({ id, role }) => role !== 'observing' && isOnDisk(logs.rows.get(id)?.get(zxid)))
  return { zxid, storedBy: holders.map(({ id }) => id) }
}

/** Returns the candidate and the voters whose promises it has counted, in the frame in which discovery ends. */
export const promisersOf = (frame: Frame, candidate: ServerId, role: Leading): readonly Promiser[] => {
  const followers = role.learners
    .filter(({ isCounted, stage }) => isCounted && stage.kind === 'AcknowledgedEpoch' && stage.counts)
    .flatMap(({ id }) => {
      const peer = frame.servers.find((server) => server.id === id)?.state?.peer
      return peer === undefined
        ? []
        : [{ id, currentEpoch: peer.currentEpoch, lastZxid: Histories.lastZxid(peer.history) }]
    })
  return [{ id: candidate, ...role.summary }, ...followers]
}

/** Intersects the quorum that stored `commit` with the quorum that promised `epoch`. */
export const overlapOf = (
  { servers, logs }: View,
  commit: Commit,
  { epoch, candidate, promisers }: Pick<Overlap, 'epoch' | 'candidate' | 'promisers'>,
): Overlap => ({
  epoch,
  candidate,
  promisers,
  commit,
  shared: commit.storedBy.filter((holder) => promisers.some(({ id }) => id === holder)),
  wasCommitKnown: servers.some(
    ({ id, status }) => status !== 'down' && isKnownCommitted(logs.rows.get(id)?.get(commit.zxid)),
  ),
})

/** Compares a promiser's log with the candidate's: first by epoch, then by zxid (DISC-5). */
export const compareWithCandidate = ({ promisers }: Overlap, promiser: Promiser): 'behind' | 'equal' | 'ahead' => {
  const [candidate = promiser] = promisers
  const order =
    promiser.currentEpoch - candidate.currentEpoch || Zxids.Ord.compare(promiser.lastZxid, candidate.lastZxid)
  if (order === 0) return 'equal'
  return order < 0 ? 'behind' : 'ahead'
}
