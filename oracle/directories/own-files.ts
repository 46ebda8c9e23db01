/** Checks the invariants that involve the files of only one server. */
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Violation } from '../verdict.js'
import type { ServerFiles } from './server-files.js'
import { nameOf, ofEpoch, ofRecord } from './server-files.js'
import { endOf } from './lineage.js'

/** Returns the first violation of H1, H3, E1 or E2 in one server's files, if any. */
export const checkOwnFiles = (files: ServerFiles): Violation | undefined =>
  brokenHistory(files) ?? epochsOutOfOrder(files) ?? unpromisedRecord(files)

/** H1, H3: zxids increase without gaps. */
const brokenHistory = (files: ServerFiles): Violation | undefined => {
  const { broken } = files.lineage
  if (broken === undefined) return undefined
  const { previous, record } = broken
  const isGap = Zxids.isAfter(record.zxid, previous)
  return {
    kind: 'Violation',
    property: isGap ? 'H3' : 'H1',
    clauses: !isGap
      ? ['BCAST-1', 'BCAST-2', 'SYNC-11']
      : record.zxid.counter === 0
        ? ['BCAST-1'] // Counter 0 indicates that the counter overflowed into the epoch.
        : ['SYNC-11', 'BCAST-2', 'SYNC-7'],
    what: isGap
      ? `The log of ${nameOf(files)} has a gap: ${Zxids.show(record.zxid)} follows ${Zxids.show(previous)}, and no snapshot covers the gap.`
      : `The log of ${nameOf(files)} is out of order: ${Zxids.show(record.zxid)} follows ${Zxids.show(previous)} and is not a duplicate.`,
    instead: [Zxids.show(Zxids.next(previous)), 'the first transaction of a later epoch'],
    premise: 'SYNC-11.consecutive',
    evidence: [...lastRecord(files, previous), ofRecord(files, record)],
  }
}

/** Returns evidence for the record at `previous`, or nothing if no epoch's records end there. */
const lastRecord = (files: ServerFiles, previous: Zxid) =>
  files.lineage.runs.flatMap(({ last }) => (Zxids.equals(last.zxid, previous) ? [ofRecord(files, last)] : []))

/** E1: `currentEpoch` never exceeds `acceptedEpoch`. */
const epochsOutOfOrder = (files: ServerFiles): Violation | undefined => {
  const { acceptedEpoch, currentEpoch } = files
  if (acceptedEpoch === undefined || currentEpoch === undefined || currentEpoch.epoch <= acceptedEpoch.epoch)
    return undefined
  return {
    kind: 'Violation',
    property: 'E1',
    clauses: ['SYNC-2', 'DISC-4', 'RECV-10'],
    what: `${nameOf(files)} has currentEpoch ${currentEpoch.epoch}, but its acceptedEpoch is only ${acceptedEpoch.epoch}.`,
    instead: [`an acceptedEpoch of at least ${currentEpoch.epoch}`],
    premise: 'RECV-10.consistent',
    evidence: [ofEpoch(files, acceptedEpoch, 'acceptedEpoch'), ofEpoch(files, currentEpoch, 'currentEpoch')],
  }
}

/**
 * E2: no transaction has an epoch above `acceptedEpoch`, because a server persists its promise before it receives
 * transactions. An epoch above `currentEpoch` is valid after a crash during synchronization (RECV-10).
 */
const unpromisedRecord = (files: ServerFiles): Violation | undefined => {
  const { acceptedEpoch, lineage } = files
  const end = endOf(lineage)
  if (acceptedEpoch === undefined || end.epoch <= acceptedEpoch.epoch) return undefined
  const record = lineage.runs.at(-1)?.first
  return {
    kind: 'Violation',
    property: 'E2',
    clauses: ['RECV-2', 'DISC-4', 'RECV-1'],
    what: `${nameOf(files)} has transactions of epoch ${end.epoch}, but its acceptedEpoch is only ${acceptedEpoch.epoch}.`,
    instead: [`an acceptedEpoch of at least ${end.epoch}`],
    evidence: [
      ofEpoch(files, acceptedEpoch, 'acceptedEpoch'),
      ...(record === undefined ? [] : [ofRecord(files, record)]),
    ],
  }
}
