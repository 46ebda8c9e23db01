/**
 * Compares the histories of two servers (H4, PRIMARY-INTEGRITY, C1).
 * The records before the first transaction of epoch e form the initial history of e. Every server that reaches e or a
 * later epoch must have all of these records (K1). It must have no other records from epochs before e (K2). If e has no
 * transactions, two servers are compared only if both adopted e and promised no later epoch.
 */
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Evidence, Violation } from '../verdict.js'
import type { EnsembleFiles } from './ensemble-files.js'
import { quorumHolds } from './ensemble-files.js'
import { endOf, includes, lastCounter, runOf } from './lineage.js'
import type { ServerFiles } from './server-files.js'
import { nameOf, ofEnd, ofEpoch, ofRecord } from './server-files.js'

/** The result of a comparison. `NoOverlap` means that one log ends before the other starts. */
export type Match = Violation | 'Equal' | 'NoOverlap'

/**
 * Checks that two servers have identical histories before each epoch that both have reached. Returns a violation,
 * `Equal`, or `NoOverlap` if the logs have nothing to compare.
 */
export const matchHistories = (ensemble: EnsembleFiles, one: ServerFiles, other: ServerFiles): Match => {
  const results = [
    // A transaction of epoch e in one log fixes the history before e for any server that has reached e. Either server
    // may hold such a transaction, so try both.
    ...matchBelow(ensemble, one, other, sharedEpoch(one, other)),
    ...matchBelow(ensemble, other, one, sharedEpoch(other, one)),
    // An epoch that both servers have adopted fixes the earlier history too, even if it has no transactions.
    ...matchBelow(ensemble, one, other, adoptedEpoch(one, other)),
  ]
  const violation = results.find((result) => typeof result === 'object')
  return violation ?? (results.includes('Equal') ? 'Equal' : 'NoOverlap')
}

/**
 * Returns the latest epoch in which the first server has transactions. Considers only epochs that the second server has
 * reached.
 */
const sharedEpoch = (one: ServerFiles, other: ServerFiles): Epoch | undefined => {
  const reached = Math.max(endOf(other.lineage).epoch, other.currentEpoch?.epoch ?? 0)
  return one.lineage.runs.findLast(({ last }) => last.zxid.epoch <= reached)?.last.zxid.epoch
}

/** Returns the epoch that both servers have adopted, unless either has promised a later epoch. */
const adoptedEpoch = (one: ServerFiles, other: ServerFiles): Epoch | undefined => {
  const epoch = settledEpoch(one)
  return epoch !== undefined && epoch === settledEpoch(other) ? epoch : undefined
}

/** Returns the server's `currentEpoch`, unless it has promised a different epoch. */
const settledEpoch = ({ acceptedEpoch, currentEpoch }: ServerFiles): Epoch | undefined =>
  acceptedEpoch?.epoch === currentEpoch?.epoch ? currentEpoch?.epoch : undefined

/**
 * Checks that both servers have the same number of transactions in each epoch before `epoch`. A shorter history is
 * excused if it is partly unreadable. Returns one result, or none without an epoch.
 */
const matchBelow = (
  ensemble: EnsembleFiles,
  one: ServerFiles,
  other: ServerFiles,
  epoch: Epoch | undefined,
): readonly Match[] => {
  if (epoch === undefined) return []
  // Only the records that follow the start of both logs can be compared.
  const laterBase = Zxids.max(one.lineage.base, other.lineage.base)
  // One log starts in `epoch` or later, so no earlier epoch is left to compare. Report only whether the logs overlap.
  if (laterBase.epoch >= epoch)
    return Zxids.isAfter(laterBase, endOf(one.lineage)) || Zxids.isAfter(laterBase, endOf(other.lineage))
      ? ['NoOverlap']
      : ['Equal']
  const epochs = new Set([
    laterBase.epoch,
    ...[one, other].flatMap(({ lineage }) => lineage.runs.map(({ last }) => last.zxid.epoch)),
  ])
  // Treat both histories as complete up to the later base.
  const minimumCounter = (at: Epoch): number => (at === laterBase.epoch ? laterBase.counter : 0)
  for (const at of [...epochs].filter((each) => each >= laterBase.epoch && each < epoch).toSorted((a, b) => a - b)) {
    const count = Math.max(lastCounter(one.lineage, at) ?? 0, minimumCounter(at))
    const otherCount = Math.max(lastCounter(other.lineage, at) ?? 0, minimumCounter(at))
    if (count === otherCount || (count < otherCount ? one : other).isPartial) continue
    return [
      count > otherCount ? mismatch(ensemble, one, other, at, otherCount) : mismatch(ensemble, other, one, at, count),
    ]
  }
  return ['Equal']
}

/**
 * Returns the violation for two servers that have different numbers of transactions in the same past epoch. `count` is
 * the last counter in the shorter history.
 */
const mismatch = (
  ensemble: EnsembleFiles,
  longer: ServerFiles,
  shorter: ServerFiles,
  at: Epoch,
  count: number,
): Violation => {
  // The first transaction that only the longer history has.
  const extra = Zxids.zxid(at, count + 1)
  const [after, otherAfter] = [runAfter(longer, at), runAfter(shorter, at)]
  const { property, clauses, premise } = violatedRuleOf(after?.epoch, otherAfter?.epoch)
  return {
    kind: 'Violation',
    property,
    clauses,
    what:
      `${nameOf(longer)} has ${Zxids.show(extra)} and ${nameOf(shorter)} does not, although both have reached a later epoch: ` +
      `${describeContinuation(longer, at)}, ${describeContinuation(shorter, at)}.` +
      (isKeptByQuorum(ensemble, extra) ? ` A quorum has that transaction, so ${nameOf(shorter)} has lost it.` : ''),
    instead: ['identical histories before any epoch that both servers have reached'],
    ...(premise === undefined ? {} : { premise }),
    evidence: [
      ...continuationEvidence(shorter, at),
      ...epochEndEvidence(longer, at),
      ...continuationEvidence(longer, at),
    ],
  }
}

/** True if a quorum has the transaction and treats it as committed: each has recorded so, or logged a later epoch. */
const isKeptByQuorum = (ensemble: EnsembleFiles, zxid: Zxid): boolean =>
  quorumHolds(
    ensemble,
    (files) =>
      includes(files.lineage, zxid) &&
      (runAfter(files, zxid.epoch) !== undefined || !Zxids.isBefore(files.committed?.zxid ?? Zxids.ZERO, zxid)),
  ) === 'Yes'

interface ViolatedRule {
  readonly property: string
  readonly clauses: readonly string[]
  readonly premise?: string
}

/** Returns the violated property, given the epoch of the next transaction (if any) in each history. */
const violatedRuleOf = (longer: Epoch | undefined, shorter: Epoch | undefined): ViolatedRule => {
  // The shorter history adopted a later epoch without all of its initial history.
  if (shorter === undefined) return { property: 'C1', clauses: ['SYNC-2', 'RECV-3', 'SYNC-4'] }
  // The longer history adopted a later epoch without truncating its extra transactions.
  if (longer === undefined) return { property: 'K2', clauses: ['SYNC-4', 'SYNC-9', 'RECV-7'] }
  // Either one epoch has two initial histories, or the leaders of two epochs disagree about the earlier epoch.
  return longer === shorter
    ? { property: 'H4', clauses: ['SYNC-4', 'SYNC-7', 'SYNC-9'], premise: 'SYNC-4.member' }
    : { property: 'PRIMARY-INTEGRITY', clauses: ['DISC-5', 'ELEC-3'], premise: 'DISC-5.followerAhead' }
}

/** Returns the first later epoch in which the server has records, and the first of those records. */
const runAfter = ({ lineage }: ServerFiles, epoch: Epoch) => {
  const run = lineage.runs.find(({ first }) => first.zxid.epoch > epoch)
  return run === undefined ? undefined : { epoch: run.first.zxid.epoch, first: run.first }
}

/** Describes what shows that the server moved past epoch `at`: a later record, or else its `currentEpoch`. */
const describeContinuation = (files: ServerFiles, at: Epoch): string => {
  const after = runAfter(files, at)
  return after === undefined
    ? `${nameOf(files)} adopted epoch ${files.currentEpoch?.epoch ?? '?'}`
    : `${nameOf(files)} logged ${Zxids.show(after.first.zxid)}`
}

/** Returns evidence that the server moved past epoch `at`: a later record, or else its log end and `currentEpoch`. */
const continuationEvidence = (files: ServerFiles, at: Epoch): readonly Evidence[] => {
  const after = runAfter(files, at)
  if (after !== undefined) return [ofRecord(files, after.first)]
  return [
    ofEnd(files),
    ...(files.currentEpoch === undefined ? [] : [ofEpoch(files, files.currentEpoch, 'currentEpoch')]),
  ]
}

const epochEndEvidence = (files: ServerFiles, at: Epoch): readonly Evidence[] => {
  const run = runOf(files.lineage, at)
  return run === undefined ? [] : [ofRecord(files, run.last, `its last transaction of epoch ${at}`)]
}
