/**
 * The commands of the admin server: names, and what each answers, as ZooKeeper 3.8 does (`snapshot`: as 3.9). The
 * same data as that of the four-letter words, as JSON.
 */
import { dataWatchCounts } from '../../service/watch-listings.js'
import { connectionFields, dumpFields, watchesByPath, watchesBySession } from './connection-fields.js'
import { leaderFields, observerFields, votingFields, zabStateFields } from './ensemble-fields.js'
import { environmentProperties } from './environment.js'
import type { Administered } from './four-letter-words.js'
import type { Field } from './json.js'
import { longObject } from './json.js'
import { configurationFields, digestFields, monitorFields, serverFields, snapshotFields } from './server-fields.js'
import type { AdminView } from './view.js'

export interface AdminCommand {
  /** The first one is what the answer calls it. */
  readonly names: readonly [primary: string, ...others: readonly string[]]
  readonly means: string
  /** A server without service answers it too. */
  readonly isAlwaysAnswered?: true
  /** It changes something: no page of another site may ask for it. */
  readonly isChange?: true
  /** A text is an error. */
  readonly answer: (
    view: AdminView,
    server: Administered,
    argument: (name: string) => string | undefined,
  ) => readonly Field[] | string
}

export const COMMANDS: readonly AdminCommand[] = [
  {
    names: ['configuration', 'conf', 'config'],
    means: 'What the server was started with.',
    answer: configurationFields,
  },
  {
    names: ['connection_stat_reset', 'crst'],
    means: 'Begins the figures of all connections anew.',
    isChange: true,
    answer: (_view, { resetConnections }) => {
      resetConnections()
      return []
    },
  },
  {
    names: ['connections', 'cons'],
    means: 'Each connection: its session, its last request, its latency.',
    answer: (view) => connectionFields(view, false),
  },
  {
    names: ['dirs'],
    means: 'Bytes of the snapshots and of the transaction logs.',
    answer: ({ disk }) => [
      ['datadir_size', disk.dataDirBytes],
      ['logdir_size', disk.dataLogDirBytes],
    ],
  },
  {
    names: ['dump'],
    means: 'On the leader when sessions expire; everywhere their ephemeral nodes.',
    answer: dumpFields,
  },
  {
    names: ['environment', 'env', 'envi'],
    means: 'The process and its machine.',
    answer: environmentProperties,
  },
  {
    names: ['get_trace_mask', 'gtmk'],
    means: 'The trace mask: a number that is kept, and has no effect here.',
    isAlwaysAnswered: true,
    answer: (_view, { traceMask }) => [['tracemask', traceMask.current]],
  },
  {
    names: ['hash'],
    means: 'Digests of the tree after every 128th transaction since the start: equal on servers that hold the same.',
    answer: digestFields,
  },
  {
    names: ['initial_configuration', 'icfg'],
    means: 'All settings as the text of a `zoo.cfg`, defaults too; passwords and digests as `***`.',
    answer: ({ own }) => [['initial_configuration', own.startedWith()]],
  },
  {
    names: ['is_read_only', 'isro'],
    means: 'Does it serve reads only?',
    answer: ({ metrics }) => [['read_only', metrics.mode === 'read-only']],
  },
  {
    names: ['last_snapshot', 'lsnp'],
    means: 'The zxid of the newest snapshot, and when it was written, in seconds.',
    answer: snapshotFields,
  },
  {
    names: ['leader', 'lead'],
    means: 'Who leads.',
    answer: leaderFields,
  },
  {
    names: ['monitor', 'mntr'],
    means: 'The lines of `mntr`, without `zk_`.',
    answer: monitorFields,
  },
  {
    names: ['observer_connection_stat_reset', 'orst'],
    means: 'Nothing: the figures of observers go on, as those of their connections.',
    isChange: true,
    answer: () => [],
  },
  {
    names: ['observers', 'obsr'],
    means: 'The observers that are connected to this server and up to date.',
    answer: observerFields,
  },
  { names: ['ruok'], means: 'Nothing, and no error while it serves.', answer: () => [] },
  {
    names: ['server_stats', 'srvr'],
    means: 'The server: version, latency, packets, last zxid, role, nodes.',
    answer: serverFields,
  },
  {
    names: ['set_trace_mask', 'stmk'],
    means: 'Sets the trace mask to `traceMask`.',
    isAlwaysAnswered: true,
    isChange: true,
    answer: (_view, { traceMask }, argument) => {
      const text = argument('traceMask')
      if (text === undefined) return 'setTraceMask requires long traceMask argument'
      if (!/^[+-]?\d{1,18}$/.test(text)) return `setTraceMask requires long traceMask argument, got ${text}`
      traceMask.current = BigInt(text.replace('+', ''))
      return [['tracemask', traceMask.current]]
    },
  },
  {
    names: ['stat_reset', 'srst'],
    means: 'Begins the figures of the server anew.',
    isChange: true,
    answer: (_view, { resetStatistics }) => {
      resetStatistics()
      return []
    },
  },
  {
    names: ['stats', 'stat'],
    means: 'As `server_stats`, with the connections.',
    answer: (view) => [...serverFields(view), ...connectionFields(view, true)],
  },
  {
    names: ['system_properties', 'sysp'],
    means: 'As `environment`: there are no properties of Java.',
    isAlwaysAnswered: true,
    answer: () => environmentProperties().toSorted(([one], [other]) => (one < other ? -1 : 1)),
  },
  {
    names: ['voting_view'],
    means: 'The members that vote, with their addresses.',
    answer: votingFields,
  },
  {
    names: ['watch_summary', 'wchs'],
    means: 'How many connections watch how many nodes.',
    answer: ({ state }) => {
      const { connections, paths, watches } = dataWatchCounts(state.watches)
      return [
        ['num_connections', connections],
        ['num_paths', paths],
        ['num_total_watches', watches],
      ]
    },
  },
  {
    names: ['watches', 'wchc'],
    means: 'For each session the nodes whose data it watches.',
    answer: (view) => [['session_id_to_watched_paths', longObject(watchesBySession(view))]],
  },
  {
    names: ['watches_by_path', 'wchp'],
    means: 'For each node the sessions that watch its data.',
    answer: (view) => [['path_to_session_ids', longObject(watchesByPath(view))]],
  },
  {
    names: ['zabstate'],
    means: 'The phase of the protocol, the epoch, the last zxid, and whether this server votes.',
    isAlwaysAnswered: true,
    answer: zabStateFields,
  },
]

type NamedCommand = Pick<AdminCommand, 'names' | 'means'>

export const SNAPSHOT: NamedCommand = {
  names: ['snapshot', 'snap'],
  means: 'The whole state as a snapshot file, for who proves to hold all permissions on `/`.',
}

/** The JSON commands and `snapshot`, sorted by name. */
export const ALL_COMMANDS: readonly NamedCommand[] = [...COMMANDS, SNAPSHOT].toSorted(
  ({ names: [one] }, { names: [other] }) => (one < other ? -1 : 1),
)

/** By any of its names. */
export const commandOf = (name: string): AdminCommand | undefined => BY_NAME.get(name)

const BY_NAME = new Map(COMMANDS.flatMap((command) => command.names.map((name) => [name, command] as const)))
