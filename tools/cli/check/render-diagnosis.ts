/**
 * Renders a diagnosis as text or JSON.
 *
 * A *diagnosis* describes the files of one data directory, and what a server would do when it restarts from them.
 */
import type { Diagnosis, Start } from '../../../oracle/runners/directories/diagnosis.js'
import { rangeAtRisk } from '../../../oracle/runners/directories/diagnosis.js'
import type { Change } from '../../../src/storage/inspection/read-only.js'
import type { LogFile } from '../../../oracle/runners/directories/scan.js'
import { show } from '../../../src/core/zxid.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { plainLine } from '../../../src/text/plain-text.js'
import { pluralize } from '../../../src/text/quantities.js'

/** File names and reasons are untrusted, so each line is sanitized and truncated to this length. */
const MAX_LINE_LENGTH = 500

/** Returns the text that `zab check data --explain` prints for one directory. */
export const renderDiagnosis = (diagnosis: Diagnosis): string =>
  [
    `${diagnosis.location.name}${diagnosis.location.server === undefined ? '' : `, server ${diagnosis.location.server}`}`,
    `  epochs     accepted ${diagnosis.acceptedEpoch ?? 'none'}, current ${diagnosis.currentEpoch ?? 'none'}`,
    ...diagnosis.snapshots.map(({ name }) => `  snapshot   ${name}`),
    ...diagnosis.logs.map((log) => `  log        ${showLog(log)}`),
    ...diagnosis.ranges.map(({ first, last }) => `  history    epoch ${first.epoch}: ${show(first)} to ${show(last)}`),
    `  ends at    ${show(diagnosis.end)}`,
    ...(diagnosis.isUnused ? ['  unused     no server has served from this directory'] : []),
    ...diagnosis.problems.map((problem) => `  problem    ${problem}`),
    ...showStart(diagnosis.start),
    ...showAtRisk(diagnosis),
    '',
  ]
    .map((line) => plainLine(line, MAX_LINE_LENGTH))
    .join('\n')

/** Returns the diagnosis as one line of JSON, with zxids formatted as `epoch:counter`. */
export const renderDiagnosisJson = ({ location, ranges, logs, end, committed, ...rest }: Diagnosis): string =>
  JSON.stringify({
    directory: location.name,
    server: location.server,
    ...rest,
    end: show(end),
    committed: committed && show(committed),
    ranges: ranges.map(({ first, last }) => ({ first: show(first), last: show(last) })),
    logs: logs.map(({ first, last, ...log }) => ({ ...log, first: first && show(first), last: last && show(last) })),
    snapshots: rest.snapshots.map(({ name, zxid }) => ({ name, zxid: show(zxid) })),
  })

const range = (first: Zxid | undefined, last: Zxid | undefined): string =>
  first === undefined || last === undefined ? 'no transaction' : `${show(first)} to ${show(last)}`

/** Describes a transaction log file in one line, including the position of any damage. */
const showLog = ({ path, bytes, records, first, last, end }: LogFile): string => {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const tail =
    end.kind === 'Clean' ? '' : `; ${end.kind === 'Torn' ? 'torn' : 'damaged'} at byte ${end.offset}: ${end.reason}`
  return `${name}: ${bytes} bytes, ${pluralize(records, 'record')}, ${range(first, last)}${tail}`
}

/** Returns the lines that say whether a restart would succeed, and which files its recovery would change. */
const showStart = (start: Start): readonly string[] => {
  if (start.kind === 'Refuses')
    return [
      `  restart    would fail: ${start.reason}`,
      ...(start.afterwards === undefined ? [] : ['  once zoo.cfg is corrected:', ...showStart(start.afterwards)]),
    ]
  const outcome =
    start.kind === 'Starts'
      ? showChanges(start.changes)
      : ['  restart    would find an incomplete history, which only the other servers can repair']
  return [
    `  case       ${start.label}: ${start.situation}`,
    ...outcome,
    ...start.warnings.map((warning) => `  warning    ${warning}`),
  ]
}

const showChanges = (changes: readonly Change[]): readonly string[] =>
  changes.length === 0
    ? ['  restart    would succeed without changing any files']
    : [
        '  restart    would succeed after recovery makes these changes:',
        ...changes.map((change) => `             ${showChange(change)}`),
      ]

const showChange = (change: Change): string => {
  switch (change.kind) {
    case 'Removed':
      return `removes ${change.path}`
    case 'Written':
      return `writes ${change.path}`
    case 'Cut':
      return `truncates ${change.path} from ${change.from} to ${change.to} bytes`
    case 'Renamed':
      return `renames ${change.path} to ${change.to}`
  }
}

/** Returns a warning about the transactions that are not known to be committed, if there are any. */
const showAtRisk = (diagnosis: Diagnosis): readonly string[] => {
  const atRisk = rangeAtRisk(diagnosis)
  if (atRisk === undefined) return []
  const [after, upTo] = atRisk
  return [
    `  at risk    transactions after ${show(after)}, up to ${show(upTo)}, are not known to be committed. This directory may hold the only copy.`,
  ]
}
