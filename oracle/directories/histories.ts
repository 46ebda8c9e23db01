/** Checks the histories and epochs of several servers against each other. */
import { votersOf } from '../../src/core/quorum.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Coverage, Verdict } from '../verdict.js'
import { unconfirmed } from '../verdict.js'
import { checkCommits, lastKnownCommitOf } from './commits.js'
import type { EnsembleFiles } from './ensemble-files.js'
import { missingVoters } from './ensemble-files.js'
import { matchHistories } from './matching.js'
import { checkOwnFiles } from './own-files.js'
import type { ServerFiles } from './server-files.js'
import { nameOf } from './server-files.js'

const CHECKED_PROPERTIES = [
  'each log has increasing zxids without gaps (H1, H3), and no epoch exceeds acceptedEpoch (E1, E2)',
  'servers agree on each transaction (H2), and on the history before any epoch that both reached (H4, C1, K2, PRIMARY-INTEGRITY)',
  'a quorum stores all known commits (COMMITTED-DURABLE) and has adopted the newest epoch with transactions (Q1)',
]

const IN_USE =
  'the servers are running, and may have changed their leader or voters during the check. Repeat it, or stop them first.'

const ASSUMPTION =
  'This assumes complete copies, made after all servers had stopped; if they were made at different times, pass --running.'

/**
 * Returns the verdict on the servers' histories.
 * Reading files at different times can cause false violations. Such a violation carries a warning if the servers seem to
 * have stopped, and is otherwise inconclusive.
 */
export const checkServerHistories = (ensemble: EnsembleFiles): Verdict => {
  const { servers, timing } = ensemble
  if (timing === 'Live') return checkLive(ensemble)
  const onAllEvidence = compare(ensemble)
  if (onAllEvidence.kind !== 'Violation') return onAllEvidence
  // Check again as if the servers had been running, to see whether copying could have caused the violation.
  const onReliableEvidence = compare({ ...ensemble, timing: 'Copied', servers: servers.map(reliablePart) })
  if (timing === 'Stopped') {
    const isCertain = onReliableEvidence.kind === 'Violation' && onReliableEvidence.property === onAllEvidence.property
    return isCertain ? onAllEvidence : { ...onAllEvidence, what: `${onAllEvidence.what} ${ASSUMPTION}` }
  }
  if (onReliableEvidence.kind === 'Violation') return onReliableEvidence
  return unconfirmed(onAllEvidence, [
    ...servers
      .filter(hasNoLog)
      .map(({ name }) => `${name} has no log records. If its log is elsewhere, name it as dataDir:dataLogDir.`),
    'the files may have been copied at different times. Stop all servers, copy all their files, and omit --running.',
  ])
}

/** Checks running servers. A violation needs evidence that stays valid if an election happened between two reads. */
const checkLive = (ensemble: EnsembleFiles): Verdict => {
  const asIfStopped = compare({ ...ensemble, timing: 'Stopped' })
  if (asIfStopped.kind !== 'Violation') return asIfStopped
  const onReliableEvidence = compare(ensemble)
  return onReliableEvidence.kind === 'Violation' ? onReliableEvidence : unconfirmed(asIfStopped, [IN_USE])
}

const hasNoLog = ({ contents }: ServerFiles): boolean => contents.length === 0

/**
 * Removes the evidence that copying a running server can distort: its epoch files, an absent log, and a sequence break
 * between two log files.
 */
const reliablePart = (files: ServerFiles): ServerFiles => {
  const isPartial = files.isPartial || hasNoLog(files)
  const { broken, runs } = files.lineage
  const isWithinFile = broken?.record.file === runs.at(-1)?.last.file
  const lineage = { ...files.lineage, broken: isWithinFile ? broken : undefined }
  return { ...files, isPartial, lineage, acceptedEpoch: undefined, currentEpoch: undefined }
}

/**
 * Checks each server alone, then each pair of servers, then the known commits. Returns the first violation, or else an
 * inconclusive verdict if any check was impossible.
 */
const compare = (ensemble: EnsembleFiles): Verdict => {
  const { servers } = ensemble
  for (const files of servers) {
    const violation = checkOwnFiles(files)
    if (violation !== undefined) return violation
  }
  const incomparable: string[] = []
  let pairs = 0
  for (const [index, one] of servers.entries())
    for (const other of servers.slice(index + 1)) {
      const match = matchHistories(ensemble, one, other)
      if (typeof match === 'object') return match
      if (match === 'Equal') pairs += 1
      else
        incomparable.push(`the logs of ${nameOf(one)} and ${nameOf(other)} do not overlap, so they cannot be compared`)
    }
  const violation = checkCommits(ensemble)
  if (violation !== undefined) return violation
  const reasons = [...incomparable, ...gaps(ensemble)]
  const coverage = coverageOf(ensemble, pairs)
  return reasons.length === 0 ? { kind: 'Consistent', coverage } : { kind: 'Inconclusive', reasons, coverage }
}

/** Returns the reasons why the directories allow only a partial check. */
const gaps = (ensemble: EnsembleFiles): readonly string[] => {
  const { timing, quorums, servers } = ensemble
  const reasons: string[] = []
  if (servers.length < 2)
    reasons.push('one directory is not enough to check agreement. Add the directories of the other servers.')
  if (timing === 'Copied')
    reasons.push(
      'quorums were not checked, because the servers were running and their files may show different points in time',
    )
  if (quorums === undefined)
    reasons.push('quorums were not checked, because the voters are unknown. Pass them as in --voters 1,2,3.')
  for (const id of missingVoters(ensemble))
    reasons.push(`server ${id} is a voter but was not checked. Add its directory.`)
  for (const { server, name } of servers)
    if (server === undefined && quorums !== undefined)
      reasons.push(`${name} has no myid file, so it does not count toward any quorum`)
  const lastKnownCommit = lastKnownCommitOf(ensemble)
  if (lastKnownCommit?.held === 'Maybe')
    reasons.push(
      `cannot confirm that a quorum stores the committed transaction ${Zxids.show(lastKnownCommit.zxid)}, ` +
        'because a directory is missing or damaged, or a change of the voters may have been pending',
    )
  return reasons
}

/** Summarizes what was checked. `pairs` is the number of server pairs whose histories were compared. */
const coverageOf = (ensemble: EnsembleFiles, pairs: number): Coverage => {
  const lastKnownCommit = lastKnownCommitOf(ensemble)
  const voters = ensemble.quorums === undefined ? [] : votersOf(ensemble.quorums)
  return {
    grain: CHECKED_PROPERTIES,
    counts: new Map([
      ['directories', ensemble.servers.length],
      ['pairs of server histories compared', pairs],
      // The voters may have been detected, so the report names them.
      ...(voters.length === 0 ? [] : [[`voters assumed for quorums: ${voters.join(', ')}`, voters.length] as const]),
      ...(lastKnownCommit === undefined
        ? []
        : [
            [
              `servers with all known commits, up to ${Zxids.show(lastKnownCommit.zxid)}`,
              lastKnownCommit.holders,
            ] as const,
          ]),
    ]),
  }
}
