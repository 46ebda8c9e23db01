/**
 * Builds the reference tables in the operator documentation. Each exported function returns one page's Markdown tables,
 * keyed by the marker at which each is inserted.
 */
import {
  baseLimits,
  MAX_ID_LENGTH_PER_CONNECTION,
  MAX_IDS_PER_CONNECTION,
  serverLimits,
} from '../../../src/server/limits.js'
import { AUDIT_FILES } from '../../../src/shell/node/audit-file.js'
import type { LogLevel } from '../../../src/server/log-event.js'
import { LOG_EVENTS } from '../../../src/server/log-event.js'
import { markdownTable, showBytes, showCount } from '../../../src/service/format.js'
import { ALL_COMMANDS } from '../../../src/admin/commands.js'
import { METRICS } from '../../../src/admin/metrics.js'
import { ADDITIONAL_METRICS } from '../../../src/admin/prometheus.js'
import { ROWS } from '../../../src/configuration/keys.js'
import { SECURITY_KEYS, WITHOUT_EFFECT } from '../../../src/configuration/unsupported-keys.js'
import { limits } from '../../../src/configuration/limits.js'
import { OMITTED_METRICS } from './omitted-metrics.js'

type Tables = Readonly<Record<string, string>>

/** Returns the tables of docs/configuration.md. */
export const configurationTables = (): Tables => ({
  effective: markdownTable(
    ['Key', 'Default', 'Description'],
    // The page explains that the `ssl.quorum.` keys mirror the `ssl.` keys.
    ROWS.filter(({ name }) => !name.startsWith('ssl.quorum.')).map(({ name, byDefault, description }) => [
      `\`${name}\``,
      byDefault === '' ? '' : `\`${byDefault}\``,
      description,
    ]),
  ),
  refused: markdownTable(
    ['Key prefix', 'Result', 'Reason', 'Remedy'],
    SECURITY_KEYS.map(({ prefixes, result, reason, remedy }) => [showNames(prefixes), result, reason, remedy]),
  ),
  'without effect': markdownTable(
    ['Reason', 'Keys'],
    WITHOUT_EFFECT.map(({ why, keys }) => [why, showNames(keys)]),
  ),
  base: renderBaseLimits(),
  limits: renderFixedLimits(),
  keys: renderRanges(),
})

const showNames = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ')

/** Returns the tables of docs/monitoring.md. */
export const monitoringTables = (): Tables => ({
  words: markdownTable(
    ['Command', 'Description'],
    ALL_COMMANDS.flatMap(({ description, word }) => (word === undefined ? [] : [[`\`${word[0]}\``, description]])),
  ),
  commands: markdownTable(
    ['Command', 'Aliases', 'Description'],
    ALL_COMMANDS.map(({ description, names: [name, ...aliases] }) => [`\`${name}\``, showNames(aliases), description]),
  ),
  figures: markdownTable(
    ['Name', 'Scope', 'Description'],
    METRICS.filter(({ kind }) => kind !== 'summary').map(({ name, scope, description }) => [
      `\`zk_${name}\``,
      scope,
      description,
    ]),
  ),
  summaries: markdownTable(
    ['Name', 'Percentiles', 'Description'],
    METRICS.flatMap((metric) =>
      metric.kind === 'summary' ? [[`\`${metric.name}\``, metric.hasPercentiles ? 'yes' : '', metric.description]] : [],
    ),
  ),
  'left out': markdownTable(
    ['Reason', 'Names'],
    OMITTED_METRICS.map(({ names, why }) => [why, showNames(names)]),
  ),
  metrics: markdownTable(
    ['Metric', 'Type', 'Description'],
    ADDITIONAL_METRICS.map(({ help, name, type }) => [`\`${name}\``, type, help]),
  ),
  'log events': renderLogEvents(),
})

interface LogEventRow {
  readonly level: LogLevel
  readonly means: string
  readonly remedy?: string
}

/** Returns the table of log events. */
const renderLogEvents = (): string =>
  markdownTable(
    ['Event', 'Level', 'Meaning', 'Remedy'],
    Object.entries<LogEventRow>(LOG_EVENTS).map(([id, { level, means, remedy = '' }]) => [
      `\`${id}\``,
      level,
      means,
      remedy,
    ]),
  )

const CLOSES = 'closes the connection'
const PAUSES = 'pauses reading'

const BASE_LIMITS: Readonly<Record<keyof typeof baseLimits, string>> = {
  sliceBytes: 'Bytes handled in one piece of work (a slice)',
  sliceItems: 'Requests or responses in one slice',
  sliceMs: 'Time for all slices in one event loop turn',
  queueItems: 'Items in one queue',
  bufferBytes: 'Memory for one kind of buffered data',
  memoryPercent: 'Share of the memory for the packets of one peer',
  connections: 'Connections per port that are not yet trusted',
  timeoutMs: 'Time to connect or to send a handshake',
  intervalMs: 'Interval of retries and periodic work',
  logLines: 'Log lines per second and level',
}

/** Returns the table of the base limits, with each one's value and meaning. */
const renderBaseLimits = (): string => {
  const values = new Map<string, number>(Object.entries(baseLimits))
  const show = (name: string): string => (name.endsWith('Bytes') ? showBytes : showCount)(values.get(name) ?? NaN)
  return markdownTable(
    ['Base limit', 'Value', 'Meaning'],
    Object.entries(BASE_LIMITS).map(([name, meaning]) => [`\`${name}\``, show(name), meaning]),
  )
}

/** Returns the table of the built-in resource limits, with what the server does at each. */
const renderFixedLimits = (): string =>
  markdownTable(
    ['Resource', 'Limit', 'At the limit, the server'],
    [
      ['Time to request a session', `${limits.sessionlessTimeoutMs / 1000} s`, CLOSES],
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
      ['Audit log', `${AUDIT_FILES} files of ${showBytes(limits.auditFileBytes)}`, 'deletes the oldest file'],
      ['One disk operation', `${limits.diskTimeoutMs / 1000} s`, 'exits'],
      ['Graceful shutdown', `${limits.stopTimeoutMs / 1000} s`, 'exits'],
    ],
  )

/**
 * Returns the table of the zoo.cfg keys that have a numeric range. A key whose range gives a reason (`why`) is clamped.
 * For other keys, a value out of range is an error.
 */
const renderRanges = (): string =>
  markdownTable(
    ['Key', 'Default', 'Minimum', 'Maximum', 'Out of range'],
    ROWS.flatMap(({ name, byDefault, range }) => {
      if (range === undefined) return []
      const { min, max, below = min, why } = range
      const clamped = below === min ? 'clamped' : `clamped; values below the minimum become ${showCount(below)}`
      const shownDefault = byDefault === '' ? '' : showCount(Number(byDefault))
      return [[`\`${name}\``, shownDefault, ...[min, max].map(showCount), why === undefined ? 'error' : clamped]]
    }),
  )
