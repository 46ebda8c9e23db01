/**
 * Builds the reference tables in the operator documentation. Each exported function returns one page's Markdown tables,
 * keyed by the marker at which each is inserted.
 */
import { MAX_ID_LENGTH_PER_CONNECTION, MAX_IDS_PER_CONNECTION, serverLimits } from '../../../src/server/limits.js'
import { AUDIT_FILES } from '../../../src/shell/node/audit-file.js'
import type { LogLevel } from '../../../src/server/log-event.js'
import { COMPARE_FIRST, LOG_EVENTS } from '../../../src/server/log-event.js'
import { markdownTable } from '../../../src/text/tables.js'
import { showBytes, showCount } from '../../../src/text/quantities.js'
import { ALL_COMMANDS } from '../../../src/admin/commands.js'
import { METRICS } from '../../../src/admin/metrics.js'
import { ADDITIONAL_METRICS } from '../../../src/admin/prometheus.js'
import { ROWS } from '../../../src/configuration/keys.js'
import { WITHOUT_EFFECT } from '../../../src/configuration/unsupported-keys.js'
import { limits } from '../../../src/configuration/limits.js'
import { RECOVERY_CASES } from '../../../src/storage/recovery/recovery-cases.js'
import { REASONS } from '../../../src/server/reason.js'

type Tables = Readonly<Record<string, string>>

/** Returns the tables of docs/configuration.md. */
export const configurationTables = (): Tables => ({
  effective: markdownTable(
    ['Key', 'Default', 'Description'],
    // The page explains that the `ssl.quorum.` keys mirror the `ssl.` keys.
    ROWS.filter(({ name }) => !name.startsWith('ssl.quorum.')).map(({ name, byDefault, description, sharing }) => [
      `\`${name}\`${sharing === undefined ? '' : '†'}`,
      byDefault === '' ? '' : `\`${byDefault}\``,
      description,
    ]),
  ),
  'without effect': markdownTable(
    ['Reason', 'Keys'],
    WITHOUT_EFFECT.map(({ why, keys }) => [why, showNames(keys)]),
  ),
  limits: renderFixedLimits(),
})

const showNames = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ')

const OUTCOMES = {
  Refused: 'exits',
  Complete: 'is complete',
  Accepted: 'is complete, with its readable history',
  Empty: 'is incomplete',
  Damaged: 'is incomplete, and does not use its history',
} as const

/** Returns the table of docs/data-directory.md. */
export const recoveryTables = (): Tables => ({
  cases: markdownTable(
    ['Case', 'Situation', 'The server'],
    RECOVERY_CASES.map(({ label, outcome, situation }) => [`\`${label}\``, situation, OUTCOMES[outcome]]),
  ),
})

/** Returns the tables of docs/metrics.md. */
export const metricTables = (): Tables => ({
  words: showNames(ALL_COMMANDS.flatMap(({ word }) => (word === undefined ? [] : [word[0]]))),
  commands: markdownTable(
    ['Command and aliases', 'Description', 'Login'],
    ALL_COMMANDS.map(({ audience, description, names }) => [
      showNames(names),
      description,
      audience === 'Superuser' ? 'Superuser' : '',
    ]),
  ),
  figures: renderScalars(),
  summaries: markdownTable(
    ['Name', 'Description'],
    METRICS.filter(({ kind }) => kind === 'summary').map(({ name, description }) => [`\`${name}\``, description]),
  ),
  metrics: markdownTable(
    ['Metric', 'Description'],
    ADDITIONAL_METRICS.map(({ help, name }) => [`\`${name}\``, help]),
  ),
})

/** Returns the tables of docs/log-events.md. */
export const logEventTables = (): Tables => ({
  reasons: markdownTable(
    ['Reason', 'Kind', 'Meaning'],
    Object.entries(REASONS).map(([code, { kind, means }]) => [`\`${code}\``, kind, means]),
  ),
  errors: renderLogEvents('Error', 'error'),
  warnings: renderLogEvents('Warning', 'warn'),
  information: showNames(eventsAt('info').map(([id]) => id)),
})

/** Lists the `mntr` values by scope. Only those that differ from Apache ZooKeeper's need a description. */
const renderScalars = (): string => {
  const scalars = METRICS.filter(({ kind }) => kind !== 'summary')
  const scopes = Array.from(new Set(scalars.map(({ scope }) => scope)), (scope) => {
    const names = scalars.filter((one) => one.scope === scope).map(({ name }) => `zk_${name}`)
    return `- **Reported ${scope}:** ${showNames(names)}`
  })
  const different = scalars.filter(({ description }) => /Apache|sampled|Always/.test(description))
  const rows = different.map(({ name, description }) => [`\`zk_${name}\``, description])
  return `${scopes.join('\n')}\n\n${markdownTable(['Metric', 'Note'], rows)}`
}

interface LogEventRow {
  readonly level: LogLevel
  readonly means: string
  readonly remedy?: string
}

const eventsAt = (wanted: LogLevel) =>
  Object.entries<LogEventRow>(LOG_EVENTS).filter(([, { level }]) => level === wanted)

/** Returns the table of one level's events. Links replace the remedies' references to other pages. */
const renderLogEvents = (heading: string, level: LogLevel): string =>
  markdownTable(
    [heading, 'Meaning and remedy'],
    eventsAt(level).map(([id, { means, remedy = '' }]) => [
      `\`${id}\``,
      `${means} ${remedy}`
        .replace(COMPARE_FIRST, 'Keep all data, and [compare the servers](troubleshooting.md#diverged-histories)')
        .replace(/docs\/([\w-]+\.md#([\w-]+))/g, (_, link: string, entry: string) => `[${entry}](${link})`)
        .trim(),
    ]),
  )

const CLOSES = 'closes the connection'
const PAUSES = 'pauses reading'

/** Returns the table of the built-in resource limits, with what the server does at each. */
const renderFixedLimits = (): string =>
  markdownTable(
    ['Resource', 'Limit', 'At the limit, the server'],
    [
      ['Time to request a session', `${limits.sessionlessTimeoutMs / 1000} s`, CLOSES],
      [
        'Unfinished TLS handshakes per address',
        `${limits.handshakesPerAddress}`,
        '[delays further ones](#many-clients-at-once)',
      ],
      ['First frame of a client', showBytes(limits.sliceBytes), CLOSES],
      [
        'Pending requests per client',
        `${showCount(serverLimits.pendingRequests)} or ${showBytes(serverLimits.pendingBytes)}`,
        PAUSES,
      ],
      ['Pending requests of all clients', showBytes(serverLimits.outstandingBytes), PAUSES],
      ['Unread responses per client', showBytes(limits.transitBytes), PAUSES],
      [
        'Result of one `multiRead`',
        `${showBytes(serverLimits.multiReadBytes)}, or \`jute.maxbuffer\` if larger`,
        'returns MARSHALLINGERROR (−5)',
      ],
      [
        'Watch events of one transaction',
        showCount(serverLimits.eventsPerTransaction),
        'closes the affected connections that have persistent watches',
      ],
      [
        'Identities per client',
        `${MAX_IDS_PER_CONNECTION}, or ${showCount(MAX_ID_LENGTH_PER_CONNECTION)} characters`,
        'returns AUTHFAILED (−115)',
      ],
      ['Snapshot or uncommitted proposals from the leader', `${limits.memoryPercent}% of the heap`, CLOSES],
      [
        'Listing of connections, sessions or watches',
        `${showCount(limits.listingCharacters)} characters`,
        'truncates it',
      ],
      ['Connections per HTTP port', showCount(limits.httpConnections), 'closes the longest idle connection'],
      ['Log lines per severity level', `${limits.logLines} per second`, 'drops lines and logs their count'],
      [
        'Log lines per [reason](log-events.md#reasons)',
        `${limits.linesPerReason} in ${limits.timeoutMs / 1000} s, or ${showCount(limits.expiryLines)} for expired sessions`,
        'drops lines and logs their count',
      ],
      ['Audit log', `${AUDIT_FILES} files of ${showBytes(limits.auditFileBytes)}`, 'deletes the oldest file'],
      ['One disk operation', `${limits.diskTimeoutMs / 1000} s`, 'exits'],
      ['Graceful shutdown', `${limits.stopTimeoutMs / 1000} s`, 'exits'],
    ],
  )
