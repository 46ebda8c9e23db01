/** Detects servers that have different transactions or states at the same zxid (H2, SM-5). */
import { show } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import { showSessionId } from '../../src/service/session.js'
import type { SimpleRecord, Transaction, TransactionRecord } from '../../src/service/transaction.js'
import type { Evidence, Violation } from '../verdict.js'
import type { DecodedRecord } from './contents.js'
import { differenceOf } from './contents.js'
import type { StateDigest, DigestMismatch } from './replay.js'
import { partsThatDiffer } from './replay.js'
import type { ServerFiles } from './server-files.js'
import { nameOf, ofRecord } from './server-files.js'

/** One server's log record for a zxid. */
export interface ServerRecord {
  readonly files: ServerFiles
  readonly record: DecodedRecord
}

/** Returns a violation of H2 if two servers have different records for the zxid. */
export const checkSameRecord = (zxid: Zxid, one: ServerRecord, other: ServerRecord): Violation | undefined => {
  const difference = differenceOf(one.record.transaction, other.record.transaction)
  if (difference === undefined) return undefined
  const names = `${nameOf(one.files)} and ${nameOf(other.files)}`
  return {
    kind: 'Violation',
    property: 'H2',
    clauses: difference === 'Content' ? ['DISC-7', 'BCAST-1', 'DISC-3'] : ['SM-5', 'BCAST-2'],
    what:
      difference === 'Content'
        ? `Transaction ${show(zxid)} differs between ${nameOf(one.files)} and ${nameOf(other.files)}. ` +
          `Either epoch ${zxid.epoch} had two leaders, or a log was modified.`
        : `The digest in ${show(zxid)} differs between ${names}. One copy was modified after the leader created it.`,
    instead: ['the same transaction on both servers'],
    evidence: [one, other].map((each) => recordEvidence(zxid, each)),
  }
}

const recordEvidence = (zxid: Zxid, { files, record }: ServerRecord): Evidence =>
  ofRecord(files, { zxid, file: record.file, offset: record.offset }, describe(record.transaction))

/** Formats a transaction's operation, session, cxid and digest. */
export const describe = ({ record, sessionId, cxid, digest }: Transaction): string =>
  [
    describeRecord(record),
    `session ${showSessionId(sessionId)}, request ${cxid}`,
    ...(digest === undefined ? [] : [`digest ${digest}`]),
  ].join(', ')

const SHOWN_PARTS = 3

/** Formats an operation. A multi shows only its first parts. */
const describeRecord = (record: TransactionRecord): string => {
  switch (record.type) {
    case 'createSession':
      return `createSession, ${record.timeoutMs} ms`
    case 'closeSession':
      return `closeSession, ${record.paths?.length ?? 'unknown'} ephemeral nodes`
    case 'multi': {
      const more = record.records.length - SHOWN_PARTS
      return `multi (${record.records.slice(0, SHOWN_PARTS).map(describeSimple).join('; ')}${more > 0 ? `; ${more} more` : ''})`
    }
    default:
      return describeSimple(record)
  }
}

const describeSimple = (record: SimpleRecord): string => {
  switch (record.type) {
    case 'error':
      return `error ${record.error}`
    case 'setData':
    case 'reconfig':
    case 'setACL':
    case 'check':
      return `${record.type} ${record.path}, version ${record.version}`
    default:
      return `${record.type} ${record.path}`
  }
}

// --- states

/** A server's state at some zxid, and the snapshot from which it was replayed. */
export interface ReplayedState {
  readonly files: ServerFiles
  readonly snapshot: string
  readonly state: StateDigest
}

/** Returns a violation of SM-5 if two replays reach different states at the zxid. */
export const checkSameState = (zxid: string, one: ReplayedState, other: ReplayedState): Violation | undefined => {
  const parts = partsThatDiffer(one.state, other.state)
  if (parts.length === 0) return undefined
  return {
    kind: 'Violation',
    property: 'SM-5',
    clauses: ['SM-5', 'SM-1', 'SM-3', 'SYNC-8'],
    what:
      one.files === other.files
        ? `Replaying from two snapshots of ${nameOf(one.files)} gives different states at ${zxid}. The differences are in: ${parts.join(', ')}.`
        : `${nameOf(one.files)} and ${nameOf(other.files)} have different states at ${zxid}. The differences are in: ${parts.join(', ')}.`,
    instead: ['the same state after replaying from any snapshot'],
    evidence: [one, other].map(stateEvidence(zxid)),
  }
}

/** Returns evidence that points to a snapshot and lists the checksums of the state replayed from it. */
const stateEvidence =
  (zxid: string) =>
  ({ files, snapshot, state }: ReplayedState): Evidence => ({
    place: { source: snapshot, unit: 'byte', position: 0 },
    text: `replaying ${nameOf(files)} from this snapshot to ${zxid} gives these checksums: nodes ${state.tree}, ACLs ${state.accessLists}, sessions ${state.sessions}`,
  })

/** Returns the SM-5 violation for a replayed tree that does not match the digest in the log. */
export const digestViolation = (
  files: ServerFiles,
  snapshot: string,
  { zxid, expected, found }: DigestMismatch,
  record: DecodedRecord | undefined,
): Violation => ({
  kind: 'Violation',
  property: 'SM-5',
  clauses: ['SM-5', 'SM-1', 'SM-3'],
  what:
    `The leader's data tree after ${show(zxid)} differs from the tree replayed from the files of ${nameOf(files)}. ` +
    'The digest does not show which of the two is wrong, so keep the data of both.',
  instead: [`the digest ${expected}`],
  evidence: [
    {
      place: { source: snapshot, unit: 'byte', position: 0 },
      text: `replaying ${nameOf(files)} from this snapshot gives digest ${found} after ${show(zxid)}`,
    },
    ...(record === undefined ? [] : [recordEvidence(zxid, { files, record })]),
  ],
})
