/** Renders a diagnosis as text or JSON. */
import type { Diagnosis, Start } from '../../oracle/runners/directories/diagnosis.js'
import { atStake } from '../../oracle/runners/directories/diagnosis.js'
import type { Change } from '../../oracle/runners/directories/read-only.js'
import type { LogFile } from '../../oracle/runners/directories/scan.js'
import { show, toHex } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import { plainLine } from '../../src/wire/plain-text.js'

/** Names and reasons may hold anything: no terminal obeys them. */
const LONGEST_LINE = 500

export const renderDiagnosis = (diagnosis: Diagnosis): string =>
  [
    `${diagnosis.location.name}${diagnosis.location.server === undefined ? '' : `, server ${diagnosis.location.server}`}`,
    `  epochs     promised ${diagnosis.acceptedEpoch ?? 'none'}, in ${diagnosis.currentEpoch ?? 'none'}`,
    ...diagnosis.snapshots.map(({ name }) => `  snapshot   ${name}`),
    ...diagnosis.logs.map((log) => `  log        ${showLog(log)}`),
    ...diagnosis.ranges.map(
      ({ first, last }) => `  history    epoch ${first.epoch}: ${toHex(first)} to ${toHex(last)}`,
    ),
    `  ends at    ${toHex(diagnosis.end)}`,
    ...diagnosis.doubts.map((doubt) => `  wrong      ${doubt}`),
    ...showStart(diagnosis.start),
    ...showStake(diagnosis),
    '',
  ]
    .map((line) => plainLine(line, LONGEST_LINE))
    .join('\n')

/** Zxids as `epoch:counter`, as everywhere in our JSON. */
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
  first === undefined || last === undefined ? 'no transaction' : `${toHex(first)} to ${toHex(last)}`

const showLog = ({ path, bytes, records, first, last, end }: LogFile): string => {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const tail =
    end.kind === 'Clean' ? '' : `; ${end.kind === 'Torn' ? 'torn' : 'damaged'} at byte ${end.offset}: ${end.reason}`
  return `${name}: ${bytes} bytes, ${records} records, ${range(first, last)}${tail}`
}

const showStart = (start: Start): readonly string[] => {
  if (start.kind === 'Refuses') return [`  restart    is refused: ${start.reason}`]
  return [...showChanges(start.changes), ...start.warnings.map((warning) => `  it warns   ${warning}`)]
}

const showChanges = (changes: readonly Change[]): readonly string[] =>
  changes.length === 0
    ? ['  restart    starts from it as it is']
    : ['  restart    starts from it, and before that', ...changes.map((change) => `             ${showChange(change)}`)]

const showChange = (change: Change): string => {
  switch (change.kind) {
    case 'Removed':
      return `removes ${change.path}`
    case 'Written':
      return `writes ${change.path}`
    case 'Cut':
      return `cuts ${change.path} from ${change.from} to ${change.to} bytes`
    case 'Renamed':
      return `renames ${change.path} to ${change.to}`
  }
}

const showStake = (diagnosis: Diagnosis): readonly string[] => {
  const stake = atStake(diagnosis)
  if (stake === undefined) return []
  const [after, upTo] = stake
  return [
    `  at stake   what comes after ${toHex(after)}, up to ${toHex(upTo)}, is not known to be committed: if nobody else has it, it is lost with this directory`,
  ]
}
