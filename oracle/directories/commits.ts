/**
 * Checks that a quorum stores every transaction that is known to be committed (Q1, COMMITTED-DURABLE, C1).
 * Logs give only a lower bound on the commit point. A proposal shows that its epoch was established, so the epoch's
 * initial history is committed (SYNC-3). This implementation also records a commit point on disk, and the user may
 * supply zxids that were acknowledged to clients.
 */
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Evidence, Violation } from '../verdict.js'
import type { EnsembleFiles } from './ensemble-files.js'
import { quorumHolds } from './ensemble-files.js'
import { endOf, includes, runOf } from './lineage.js'
import type { RecordLocation } from './lineage.js'
import type { ServerFiles } from './server-files.js'
import { nameOf, ofEnd, ofEpoch, ofRecord } from './server-files.js'

/** Evidence that all transactions up to `zxid` are committed. */
export interface KnownCommit {
  readonly zxid: Zxid
  readonly why: string
  readonly evidence: readonly Evidence[]
}

/** Returns all known lower bounds on the commit point, each with its evidence. */
const knownCommits = (ensemble: EnsembleFiles): readonly KnownCommit[] => [
  ...statedCommits(ensemble),
  ...initialHistory(ensemble.servers),
]

/** Returns the commits that the user or a superblock states. They precede the reading of the logs. */
const statedCommits = ({ servers, acknowledged }: EnsembleFiles): readonly KnownCommit[] => [
  ...acknowledged.map((zxid) => ({
    zxid,
    why: 'it was acknowledged to a client',
    evidence: [],
  })),
  ...servers.flatMap((files): readonly KnownCommit[] => {
    if (files.committed === undefined) return []
    const { zxid, file } = files.committed
    const why = `${nameOf(files)} recorded the commit`
    const text = `${nameOf(files)} recorded ${Zxids.show(zxid)} as its commit point`
    return [{ zxid, why, evidence: [{ place: { source: file, unit: 'byte', position: 0 }, text }] }]
  }),
]

/**
 * Returns the end of the newest epoch's initial history as a known commit. That is the zxid just before the epoch's
 * first record. The list is empty if no log shows that zxid.
 */
const initialHistory = (servers: readonly ServerFiles[]): readonly KnownCommit[] => {
  const epoch = newestProposal(servers)?.record.zxid.epoch
  const known = servers.flatMap((files) => {
    const { base, runs } = files.lineage
    const previous = runs.at(-2)?.last.zxid ?? base
    const first = runs.at(-1)?.first
    if (first === undefined || first.zxid.epoch !== epoch) return []
    // The log must show the change to the newest epoch. Counter 0 names no transaction, so it proves no commit.
    const showsEpochChange = previous.epoch < first.zxid.epoch
    return showsEpochChange && previous.counter > 0 ? [{ files, zxid: previous, first }] : []
  })
  // One server's evidence is enough.
  return known.slice(0, 1).map(({ files, zxid, first }) => {
    const why = `it is in the initial history of established epoch ${first.zxid.epoch}`
    return { zxid, why, evidence: [ofRecord(files, first)] }
  })
}

/** Returns the first record of the newest epoch that has records. */
const newestProposal = (
  servers: readonly ServerFiles[],
): { readonly files: ServerFiles; readonly record: RecordLocation } | undefined =>
  servers
    .flatMap((files) => {
      const record = files.lineage.runs.at(-1)?.first
      return record === undefined ? [] : [{ files, record }]
    })
    .toSorted((one, other) => other.record.zxid.epoch - one.record.zxid.epoch)[0]

/** Returns the first violation of Q1, C1 or COMMITTED-DURABLE, if any. */
export const checkCommits = (ensemble: EnsembleFiles): Violation | undefined => {
  // Running servers may establish an epoch after the directories of its quorum were read.
  const isLive = ensemble.timing === 'Live'
  return (isLive ? statedCommits(ensemble) : knownCommits(ensemble)).reduce(
    (found, committed) => found ?? checkLaterEpochs(ensemble, committed) ?? checkDurability(ensemble, committed),
    isLive ? undefined : checkAdoption(ensemble),
  )
}

/** Q1: a leader proposes only after a quorum has adopted its epoch. */
const checkAdoption = (ensemble: EnsembleFiles): Violation | undefined => {
  const newest = newestProposal(ensemble.servers)
  if (newest === undefined) return undefined
  const { epoch } = newest.record.zxid
  // Standalone servers and old releases have no currentEpoch file.
  const hasAdopted = ({ currentEpoch }: ServerFiles): boolean => (currentEpoch?.epoch ?? Infinity) >= epoch
  if (quorumHolds(ensemble, hasAdopted) !== 'No') return undefined
  return {
    kind: 'Violation',
    property: 'Q1',
    clauses: ['SYNC-3', 'SYNC-2', 'RECV-4', 'DISC-6', 'RECV-5'],
    what: `Epoch ${epoch} has transactions, but no quorum has adopted it.`,
    instead: [`a quorum with a currentEpoch of at least ${epoch}`],
    premise: 'SYNC-3.quorum',
    evidence: [
      ...ensemble.servers.flatMap((files) =>
        files.currentEpoch === undefined || hasAdopted(files)
          ? []
          : [ofEpoch(files, files.currentEpoch, 'currentEpoch')],
      ),
      ofRecord(newest.files, newest.record),
    ],
  }
}

/** C1: every server whose epoch is later than that of a committed transaction must have the transaction. */
const checkLaterEpochs = (ensemble: EnsembleFiles, committed: KnownCommit): Violation | undefined => {
  const { zxid, why } = committed
  // Skip a partly unreadable history, because the transaction may be in the unreadable part.
  const files = ensemble.servers.find(
    (each) => !each.isPartial && bindingEpochOf(each, ensemble) > zxid.epoch && !includes(each.lineage, zxid),
  )
  if (files === undefined) return undefined
  const epoch = Math.max(files.currentEpoch?.epoch ?? 0, endOf(files.lineage).epoch)
  return {
    kind: 'Violation',
    property: 'C1',
    clauses: ['DISC-5', 'SYNC-2', 'RECV-3'],
    what: `${nameOf(files)} is in epoch ${epoch} but lacks ${Zxids.show(zxid)}. That transaction is committed, because ${why}.`,
    instead: [`a history that includes ${Zxids.show(zxid)}`],
    evidence: [
      ...committed.evidence,
      ofEnd(files),
      ...(files.currentEpoch === undefined ? [] : [ofEpoch(files, files.currentEpoch, 'currentEpoch')]),
    ],
  }
}

/**
 * Returns the latest epoch whose initial history a server must share with all later ones. An epoch that only a minority
 * has adopted binds no later leader, which may commit transactions that the minority lacks. That leader commits only
 * after a quorum has adopted its own epoch.
 */
const bindingEpochOf = ({ currentEpoch, lineage }: ServerFiles, ensemble: EnsembleFiles): Epoch => {
  const { servers } = ensemble
  const adopted = currentEpoch?.epoch ?? 0
  const isLater = (other: ServerFiles): boolean => (other.currentEpoch?.epoch ?? 0) > adopted
  const mayBeAbandoned =
    servers.some(isLater) &&
    quorumHolds(ensemble, isLater) !== 'No' &&
    servers.every((other) => runOf(other.lineage, adopted) === undefined)
  return Math.max(mayBeAbandoned ? 0 : adopted, endOf(lineage).epoch)
}

/** COMMITTED-DURABLE: a quorum stores every committed transaction. */
const checkDurability = (ensemble: EnsembleFiles, committed: KnownCommit): Violation | undefined => {
  const { zxid, why } = committed
  if (quorumHolds(ensemble, ({ lineage }) => includes(lineage, zxid)) !== 'No') return undefined
  const without = ensemble.servers.filter(({ lineage }) => !includes(lineage, zxid))
  return {
    kind: 'Violation',
    property: 'COMMITTED-DURABLE',
    clauses: ['RECV-6', 'BCAST-5', 'SYNC-2', 'SYNC-3', 'RECV-7'],
    what: `No quorum has ${Zxids.show(zxid)}. That transaction is committed, because ${why}.`,
    instead: [`${Zxids.show(zxid)} in the history of a quorum`],
    premise: 'BCAST-5.quorum',
    evidence: [...committed.evidence, ...without.map(ofEnd)],
  }
}

export interface LastKnownCommit {
  readonly zxid: Zxid
  /** Whether a quorum stores the transaction. */
  readonly held: ReturnType<typeof quorumHolds>
  readonly holders: number
}

/** Returns the highest zxid that is known to be committed, or undefined if there is none. */
export const lastKnownCommitOf = (ensemble: EnsembleFiles): LastKnownCommit | undefined => {
  const committed = knownCommits(ensemble).map(({ zxid }) => zxid)
  if (committed.length === 0) return undefined
  const zxid = committed.reduce(Zxids.max)
  const holds = ({ lineage }: ServerFiles): boolean => includes(lineage, zxid)
  return { zxid, held: quorumHolds(ensemble, holds), holders: ensemble.servers.filter(holds).length }
}
