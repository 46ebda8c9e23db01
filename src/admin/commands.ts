/**
 * The table of admin commands. The admin server responds with JSON. Some commands are also four-letter words, which
 * respond with text. Names and formats match ZooKeeper 3.9.6 exactly, because monitoring tools parse them.
 */
import * as Sequences from '../core/sequence.js'
import { toBigInt } from '../core/zxid.js'
import { dataWatchCounts } from '../service/watch-listings.js'
import { plainLines, plainValue } from '../text/plain-text.js'
import { divergenceOf, leaderJson, observersJson, votersJson, zabStateJson } from './ensemble.js'
import type { Json, JsonObject } from './json.js'
import { Decimal } from './json.js'
import {
  connectionLines,
  connectionsJson,
  dumpJson,
  dumpLines,
  watchesByPath,
  watchesBySession,
  watchesJson,
  watchLines,
} from './listings.js'
import { monitorText, monitorValuesOf } from './metrics.js'
import { headerText, statisticsJson, statisticsText } from './statistics.js'
import { listing } from './text.js'
import type { AdminView } from './view.js'

/** The server interface that admin commands use. */
export interface AdminTarget {
  readonly view: () => AdminView
  readonly resetStatistics: () => void
  readonly resetConnections: () => void
  /** Stored for compatibility. The trace mask has no effect. */
  readonly traceMask: { current: bigint }
}

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'

/** A complete response, or a sequence of chunks that are sent one per time slice. Chunks may be empty. */
export type FourLetterResponse = string | Iterable<string>

/** Responds to a four-letter word. Only `stmk` has an argument. */
type Respond = (server: AdminTarget, argument: bigint) => FourLetterResponse

/**
 * The callers to which the admin server responds. A command needs `Superuser` if it shows a znode's path, a session or
 * anything else that an ACL hides. Counts and total sizes do not need it.
 */
type Audience = 'Anyone' | 'Superuser'

export interface AdminCommand {
  /** The command's name and aliases. The response contains the first name. */
  readonly names: readonly [primary: string, ...others: readonly string[]]
  readonly description: string
  readonly audience: Audience
  /** The JSON form also works while the server is not serving clients. */
  readonly isAlwaysAvailable?: true
  /** The command changes state, so cross-site requests are rejected. */
  readonly isMutating?: true
  /** Returns the fields of the response, or an error message. */
  readonly json: (view: AdminView, server: AdminTarget, query: URLSearchParams) => JsonObject | string
  readonly word?: readonly [name: string, respond: Respond]
}

/** Responds with `text` while the server is serving, and with `otherwise` at other times. */
const whileServing =
  (
    text: (view: AdminView, server: AdminTarget) => FourLetterResponse,
    otherwise: (view: AdminView) => string = () => `${NOT_SERVING}\n`,
  ): Respond =>
  (server) => {
    const view = server.view()
    return view.metrics.mode === 'not serving' ? otherwise(view) : text(view, server)
  }

/**
 * Defines a command that calls the server's method `reset`. Over HTTP, it responds with an empty object. As the
 * four-letter word `word`, it responds with `confirmation`.
 */
const resetCommand = (word: string, reset: 'resetConnections' | 'resetStatistics', confirmation: string) => ({
  isMutating: true as const,
  json: (_view: AdminView, server: AdminTarget): JsonObject => {
    server[reset]()
    return {}
  },
  word: [
    word,
    whileServing((_view, server) => {
      server[reset]()
      return confirmation
    }),
  ] as const,
})

const propertyLines = (properties: AdminView['configuration']): string =>
  properties.map(([key, value]) => `${plainValue(`${key}=${value}`)}\n`).join('')

/** Host names in the configuration are untrusted input, so control characters are escaped. */
const configurationText = ({ configuration, membership }: AdminView): string =>
  propertyLines(configuration) + (membership === '' ? '' : `membership: \n${plainLines(membership)}`)

/** The keys of `conf` that the JSON form also has, in snake case. */
const CONFIGURATION_KEYS = `clientPort dataDir dataLogDir tickTime maxClientCnxns minSessionTimeout maxSessionTimeout
  serverId clientPortListenBacklog`.split(/\s+/)

/** Returns the response to `configuration`. A key that this server does not report is null. */
const configurationJson = ({ configuration }: AdminView): JsonObject => {
  const values = new Map(configuration)
  const inSnakeCase = (key: string): string => key.replace(/[A-Z]/g, '_$&').toLowerCase()
  return Object.fromEntries(CONFIGURATION_KEYS.map((key) => [inSnakeCase(key), values.get(key) ?? null]))
}

/** Returns the recorded digests of the data tree, with the field names of the `hash` command. */
const digestsOf = ({ state }: AdminView) =>
  Sequences.toArray(state.trust.digests).map(({ digest, zxid }) => ({
    zxid: toBigInt(zxid),
    digest,
    digest_version: 2,
  }))

const digestsText = (view: AdminView): string =>
  digestsOf(view)
    .map(({ zxid, digest }) => `${zxid.toString(16)}: ${digest}\n`)
    .join('')

const watchCountsText = ({ state }: AdminView): string => {
  const { connections, paths, watches } = dataWatchCounts(state.watches)
  return `${connections} connections watching ${paths} paths\nTotal watches:${watches}\n`
}

/** Returns the line of `srvr` that tells `zab status` why the server is not ready. Apache ZooKeeper has no such line. */
const reasonLine = (reason: string | undefined): string =>
  reason === undefined ? '' : `Reason: ${plainValue(reason)}\n`

const servingText = (view: AdminView): string =>
  headerText(view) + statisticsText(view) + reasonLine(divergenceOf(view))

const notServingText = ({ obstacle, state }: AdminView): string =>
  `${NOT_SERVING}\n${reasonLine(obstacle() ?? state.leaderRefusal)}`

/** Converts a numeric string to a JSON number, and leaves other values unchanged. */
const numberOrText = (value: string | number): Json =>
  typeof value === 'string' && /^-?\d+(?:\.\d+)?$/.test(value) ? new Decimal(value) : value

export const COMMANDS: readonly AdminCommand[] = [
  {
    names: ['configuration', 'conf', 'config'],
    description: 'Show the startup configuration. The text form also shows the current membership.',
    audience: 'Anyone',
    json: configurationJson,
    word: ['conf', whileServing(configurationText)],
  },
  {
    names: ['connection_stat_reset', 'crst'],
    description: 'Reset the statistics of all connections.',
    audience: 'Anyone',
    ...resetCommand('crst', 'resetConnections', 'Connection stats reset.\n'),
  },
  {
    names: ['connections', 'cons'],
    description: 'List connections with their session, last request and latency.',
    audience: 'Superuser',
    json: (view) => connectionsJson(view, 'sessions'),
    word: ['cons', whileServing((view) => listing(connectionLines(view, 'sessions'), '\n'))],
  },
  {
    names: ['dirs'],
    description: 'Show the size of snapshots and transaction logs in bytes.',
    audience: 'Anyone',
    json: ({ disk }) => ({ datadir_size: disk.dataDirBytes, logdir_size: disk.dataLogDirBytes }),
    word: [
      'dirs',
      whileServing(({ disk }) => `datadir_size: ${disk.dataDirBytes}\nlogdir_size: ${disk.dataLogDirBytes}\n`),
    ],
  },
  {
    names: ['dump'],
    description: 'List ephemeral nodes and, on the leader, session expiry times. The text form also lists connections.',
    audience: 'Superuser',
    json: dumpJson,
    word: ['dump', whileServing((view) => listing(dumpLines(view)))],
  },
  {
    names: ['environment', 'env', 'envi'],
    description: 'Describe the process and the host. Java-specific values are `<NA>`.',
    audience: 'Anyone',
    json: (view) => Object.fromEntries(view.environment()),
    word: ['envi', (server) => `Environment:\n${propertyLines(server.view().environment())}`],
  },
  {
    names: ['get_trace_mask', 'gtmk'],
    description: 'Show the trace mask, which is stored but unused.',
    audience: 'Anyone',
    isAlwaysAvailable: true,
    json: (_view, { traceMask }) => ({ tracemask: traceMask.current }),
    word: ['gtmk', ({ traceMask }) => String(traceMask.current)],
  },
  {
    names: ['hash'],
    description: 'List data tree digests, recorded every 128 transactions since startup.',
    // The difference between two digests can confirm a guess of a znode's path and data.
    audience: 'Superuser',
    json: (view) => ({ digests: digestsOf(view) }),
    word: ['hash', whileServing(digestsText, () => NOT_SERVING)],
  },
  {
    names: ['initial_configuration', 'icfg'],
    description: 'Show all settings in `zoo.cfg` format, with secrets redacted.',
    audience: 'Anyone',
    json: ({ own }) => ({ initial_configuration: own.initialConfiguration() }),
  },
  {
    names: ['is_read_only', 'isro'],
    description:
      'Show whether the server is in read-only mode. The text is `rw`, `ro`, or `null` if it is not serving.',
    audience: 'Anyone',
    json: ({ metrics }) => ({ read_only: metrics.mode === 'read-only' }),
    word: [
      'isro',
      whileServing(
        ({ metrics }) => (metrics.mode === 'read-only' ? 'ro' : 'rw'),
        () => 'null',
      ),
    ],
  },
  {
    names: ['last_snapshot', 'lsnp'],
    description: 'Show the zxid and Unix time of the latest snapshot.',
    audience: 'Anyone',
    json: ({ newestSnapshot }) => {
      const newest = newestSnapshot()
      if (newest === undefined) return 'there is no snapshot yet'
      return { zxid: toBigInt(newest.zxid).toString(16), timestamp: Math.floor(newest.writtenAtMs / 1000) }
    },
  },
  {
    names: ['leader', 'lead'],
    description: 'Show the current leader.',
    audience: 'Anyone',
    json: leaderJson,
  },
  {
    names: ['monitor', 'mntr'],
    description: 'Show the monitoring metrics. Only the text form has the `zk_` prefix.',
    audience: 'Anyone',
    json: (view) => Object.fromEntries(monitorValuesOf(view).map(([name, value]) => [name, numberOrText(value)])),
    word: ['mntr', whileServing(monitorText)],
  },
  {
    names: ['observer_connection_stat_reset', 'orst'],
    description: 'Do nothing. This implementation does not reset observer statistics.',
    audience: 'Anyone',
    isMutating: true,
    json: () => ({}),
  },
  {
    names: ['observers', 'obsr'],
    description: 'List the synchronized observers connected to this server.',
    audience: 'Anyone',
    json: observersJson,
  },
  {
    names: ['ruok'],
    description: 'Check the server. The text is always `imok`, but the JSON has an error if the server is not serving.',
    audience: 'Anyone',
    json: () => ({}),
    word: ['ruok', () => 'imok'],
  },
  {
    names: ['server_stats', 'srvr'],
    description: 'Show version, latency, packets, last zxid, role and node count.',
    audience: 'Anyone',
    json: statisticsJson,
    word: ['srvr', whileServing(servingText, notServingText)],
  },
  {
    names: ['set_trace_mask', 'stmk'],
    description: 'Set the trace mask to the `traceMask` parameter, or to the eight bytes after `stmk`.',
    audience: 'Anyone',
    isAlwaysAvailable: true,
    isMutating: true,
    json: (_view, { traceMask }, query) => {
      const text = query.get('traceMask')
      if (text === null) return 'setTraceMask requires long traceMask argument'
      if (!/^[+-]?\d{1,18}$/.test(text)) return `setTraceMask requires long traceMask argument, got ${text}`
      traceMask.current = BigInt(text.replace('+', ''))
      return { tracemask: traceMask.current }
    },
    word: [
      'stmk',
      ({ traceMask }, mask) => {
        traceMask.current = mask
        return String(mask)
      },
    ],
  },
  {
    names: ['stat_reset', 'srst'],
    description: 'Reset the server statistics.',
    audience: 'Anyone',
    ...resetCommand('srst', 'resetStatistics', 'Server stats reset.\n'),
  },
  {
    names: ['stats', 'stat'],
    description: 'Show the output of `srvr` and list the connections.',
    audience: 'Anyone',
    json: (view) => ({ ...statisticsJson(view), ...connectionsJson(view, 'traffic') }),
    word: [
      'stat',
      whileServing((view) =>
        listing(connectionLines(view, 'traffic'), `\n${statisticsText(view)}`, `${headerText(view)}Clients:\n`),
      ),
    ],
  },
  {
    names: ['system_properties', 'sysp'],
    description: 'Show the output of `environment`, sorted by name.',
    audience: 'Anyone',
    isAlwaysAvailable: true,
    json: (view) => Object.fromEntries(view.environment().toSorted(([one], [other]) => (one < other ? -1 : 1))),
  },
  {
    names: ['voting_view'],
    description: 'List the voters and their addresses.',
    audience: 'Anyone',
    json: votersJson,
  },
  {
    names: ['watch_summary', 'wchs'],
    description: 'Count data watches, watched nodes and connections with watches.',
    audience: 'Anyone',
    json: ({ state }) => {
      const { connections, paths, watches } = dataWatchCounts(state.watches)
      return { num_connections: connections, num_paths: paths, num_total_watches: watches }
    },
    word: ['wchs', whileServing(watchCountsText)],
  },
  {
    names: ['watches', 'wchc'],
    description: 'List data watches by session.',
    audience: 'Superuser',
    json: (view) => ({ session_id_to_watched_paths: watchesJson(watchesBySession(view)) }),
    word: ['wchc', whileServing((view) => listing(watchLines(watchesBySession(view)), '\n'))],
  },
  {
    names: ['watches_by_path', 'wchp'],
    description: 'List data watches by path.',
    audience: 'Superuser',
    json: (view) => ({ path_to_session_ids: watchesJson(watchesByPath(view)) }),
    word: ['wchp', whileServing((view) => listing(watchLines(watchesByPath(view)), '\n'))],
  },
  {
    names: ['zabstate'],
    description: 'Show the protocol phase, epoch, last zxid and voting status.',
    audience: 'Anyone',
    isAlwaysAvailable: true,
    json: zabStateJson,
  },
]

/** The fields that `snapshot` shares with the JSON commands. */
type NamedCommand = Pick<AdminCommand, 'names' | 'description' | 'audience' | 'word'>

const SNAPSHOT: NamedCommand = {
  names: ['snapshot', 'snap'],
  description: 'Download a snapshot.',
  audience: 'Superuser',
}

/** The JSON commands and `snapshot`, sorted by name. */
export const ALL_COMMANDS: readonly NamedCommand[] = [...COMMANDS, SNAPSHOT].toSorted(
  ({ names: [one] }, { names: [other] }) => (one < other ? -1 : 1),
)

/** Returns the command with this name or alias, if there is one. */
export const commandOf = (name: string): AdminCommand | undefined => COMMANDS.find(({ names }) => names.includes(name))

/** The value of `4lw.commands.whitelist`. */
export type Whitelist = 'all' | readonly string[]

/** Returns whether the client port responds to a word. ZooKeeper's own scripts depend on `srvr`. */
export const isWhitelisted = (whitelist: Whitelist, word: string): boolean =>
  whitelist === 'all' || word === 'srvr' || whitelist.includes(word)

/** Returns whether the admin server requires the superuser. A whitelisted word already shows the same to any client. */
export const needsSuperuser = ({ audience, word }: NamedCommand, whitelist: Whitelist): boolean =>
  audience === 'Superuser' && (word === undefined || !isWhitelisted(whitelist, word[0]))
