/** Formats the verdict of `zab status` for people. */
import { plainLine } from '../../../src/wire/plain-text.js'
import type { Finding } from './findings.js'
import type { Row, Verdict } from './verdict.js'
import { alignColumns } from '../../../src/service/format.js'

const COLUMNS = ['id', 'address', 'role', 'ready', 'zxid', 'version'] as const

/** Returns a table of the servers, the findings and the two answers. */
export const showVerdict = ({ findings, mayStop, overloadedByStop, servers, survivesLeaderLoss }: Verdict): string =>
  showLines([
    ...tableOf(servers),
    '',
    ...findings.map(showFinding),
    `Survives the loss of its leader: ${survivesLeaderLoss}`,
    `May be stopped now: ${showStops(mayStop, overloadedByStop)}`,
  ])

const showStops = (mayStop: Verdict['mayStop'], overloaded: Verdict['overloadedByStop']): string => {
  if (mayStop.length === 0) return 'none'
  const costly = mayStop.filter((id) => overloaded.some((other) => other !== id))
  const cost = `, but without server ${costly.join(' or ')}, others would refuse or disconnect clients [fit]`
  return `server ${mayStop.join(' or ')}${costly.length === 0 ? '' : cost}`
}

const MAX_LINE_LENGTH = 1200

/** Joins lines that contain untrusted text from servers. */
export const showLines = (lines: readonly string[]): string =>
  lines.map((line) => plainLine(line, MAX_LINE_LENGTH)).join('\n')

const tableOf = (servers: readonly Row[]): readonly string[] => {
  const rows = [[...COLUMNS], ...servers.map((server) => COLUMNS.map((column) => String(server[column] ?? '?')))]
  return alignColumns('l'.repeat(COLUMNS.length), rows)
}

const showFinding = ({ check, result, servers, text }: Finding): string =>
  `${result}: ${servers.length === 1 ? `server ${servers.join()}: ` : ''}${text} [${check}]`
