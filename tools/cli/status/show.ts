/** Formats the verdict of `zab status` for people. */
import { REVOKED_KEY } from '../../../src/configuration/revocations.js'
import { serversOf } from '../../../src/server/reason.js'
import { plainLine } from '../../../src/text/plain-text.js'
import { type Drift, showDrift } from '../../../src/operator/survey/drift.js'
import { type Finding, splitRemedy } from '../../../src/operator/survey/findings.js'
import type { Row, Verdict } from '../../../src/operator/survey/verdict.js'
import { alignColumns } from '../../../src/text/tables.js'

const COLUMNS = ['id', 'address', 'role', 'ready', 'zxid', 'version'] as const

const WHY_UNPROTECTED =
  ', until all members have joined with Zab 0.2.0 or later, and none has `public` in sessionSecrets'

const remedyFor = ({ key }: Drift): string =>
  key === REVOKED_KEY
    ? 'Some servers accept revoked certificates. Finish any upgrade, run "zab member refresh", and install each folder\'s authority.pem'
    : 'Unless you are changing these settings now, make them equal, as in docs/operate.md#change-a-setting'

/** Returns a table of the servers, the findings, the three answers and the next step. */
export const showVerdict = ({
  drift,
  findings,
  mayStop,
  nextStep,
  overloadedByStop,
  protectsNewSessions,
  servers,
  survivesLeaderLoss,
}: Verdict): string =>
  showLines([
    ...tableOf(servers),
    '',
    ...showFindings(findings),
    ...drift.map((each) => `warning: ${showDrift(each)} [settings]`),
    ...new Set(drift.map(remedyFor)),
    `Protects new sessions: ${protectsNewSessions}${protectsNewSessions === 'no' ? WHY_UNPROTECTED : ''}`,
    `Survives the loss of its leader: ${survivesLeaderLoss}`,
    `May be stopped now: ${showStops(mayStop, overloadedByStop)}`,
    ...(nextStep === null ? [] : ['', `Next step: ${nextStep.text}`]),
  ])

/** Lists the servers that may be stopped, and says which of those stops would overload another server. */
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

/** Omits the remedies, and merges the equal findings of single servers. Other findings name their servers themselves. */
const showFindings = (findings: readonly Finding[]): readonly string[] => {
  const lineOf = ({ check, result, text }: Finding, subject = ''): string =>
    `${result}: ${subject}${splitRemedy(text).problem} [${check}]`
  const lines = findings.map((finding) => {
    if (finding.servers.length !== 1) return lineOf(finding)
    const equal = findings.filter((other) => other.servers.length === 1 && lineOf(other) === lineOf(finding))
    return lineOf(finding, `${serversOf(equal.flatMap(({ servers }) => servers))}: `)
  })
  return [...new Set(lines)]
}
