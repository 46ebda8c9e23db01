/** The commands of a schedule. They are plain JSON, so a run can be replayed from its options and commands. */
import type { ClientOperation } from '../../src/client/protocol.js'
import type { ServerId } from '../../src/core/configuration.js'
import { ZERO } from '../../src/core/zxid.js'
import type { ServerTimer } from '../../src/server/event.js'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import type { CreateOperation } from '../../src/service/request.js'
import { addWatchMode, watcherType } from '../../src/service/watcher-type.js'
import { showTimeouts, type Timeouts } from './timeouts.js'
import type { RawRequest } from './raw-request.js'
import { requestOfRaw } from './raw-request.js'
import { showRequest } from './reports/show-request.js'
import { pluralize } from '../../src/text/quantities.js'

export type ClientAction =
  | {
      readonly op: 'create' | 'createEphemeral' | 'createSequential' | 'setData' | 'multi'
      readonly path: string
      readonly value: number
    }
  /** Creates a container node. `createMortal` creates a TTL node instead. */
  | { readonly op: 'createContainer' | 'createMortal'; readonly path: string; readonly value: number }
  /** Limits the number of nodes under the path, and creates the quota's statistics node. */
  | { readonly op: 'setQuota'; readonly path: string; readonly value: number }
  | { readonly op: 'delete' | 'setACL'; readonly path: string }
  /** Reads that set no watch. `survey` reads data and children in one multiRead. */
  | {
      readonly op: 'getChildren2' | 'getACL' | 'getEphemerals' | 'getAllChildrenNumber' | 'survey'
      readonly path: string
    }
  /** Reads that can set a one-shot watch. */
  | { readonly op: 'exists' | 'getData' | 'getChildren'; readonly path: string; readonly watch?: true }
  /** Adds, checks or removes a persistent watch. A `recursive` watch covers the whole subtree. */
  | { readonly op: 'addWatch' | 'checkWatch' | 'removeWatch'; readonly path: string; readonly recursive?: true }
  /** Sets the data only if the node's version matches. */
  | { readonly op: 'setDataIf'; readonly path: string; readonly value: number; readonly version: number }
  /** Authenticates this connection and all later ones. `value` is the number of the user. */
  | { readonly op: 'auth'; readonly value: number }
  | { readonly op: 'sync' | 'whoAmI' | 'closeSession' }

/**
 * A crash point relative to disk I/O.
 *
 * - `unsynced`: just before the next fsync completes.
 * - `synced`: after that fsync completes, but before the process is notified.
 * - `rename`: between renaming an epoch file and syncing its directory, so the rename is lost.
 * - `truncation`: during the next truncation of several entries, when only the newest ones are gone.
 *
 * @inline
 */
export type CrashPoint = 'unsynced' | 'synced' | 'rename' | 'truncation'

/**
 * Specifies which unsynced writes a crash loses. `scattered` leaves a gap in the log, which recovery reports as a loss.
 * By default, a random prefix survives.
 *
 * @inline
 */
export type Loss = 'all' | 'none' | 'scattered'

/**
 * How a raw client connects. Every mode except `new` resumes the client's session. `duplicate` leaves the previous
 * connection open, and `readWrite` does not accept a read-only server.
 */
export const rawConnectModes = ['new', 'resume', 'duplicate', 'readWrite', 'wrongPassword'] as const

/** The client libraries whose handling of zxids the world imitates (clients/cache-client.ts). */
export const libraries = ['java', 'go', 'node'] as const
export type Library = (typeof libraries)[number]

/**
 * What a schedule of `zab fuzz --node` can wait for. A `diskStep` writes a record or completes an fsync, and `writes` is
 * a step with several records. An `epoch` begins with its first broadcast. A `delivery` is the first one of its value. A
 * `commit` is the delivery of a new value by all servers of a connected majority. With `server`, only its steps count.
 */
export const milestones = ['diskStep', 'writes', 'broadcast', 'epoch', 'delivery', 'commit'] as const
export type Milestone = (typeof milestones)[number]

export type Command =
  /** Advances simulated time and runs the scheduled events in order. */
  | { readonly kind: 'advance'; readonly ms: number }
  // --- manual scheduling
  /** Runs the given number of scheduled events, advancing time as needed. Only nodes can count milestones instead. */
  | { readonly kind: 'next'; readonly count: number; readonly of?: Milestone; readonly server?: ServerId }
  /** Delivers the oldest message on the link now. Messages on one link are never reordered. */
  | { readonly kind: 'arrive'; readonly from: ServerId; readonly to: ServerId; readonly port: Port }
  /** Delays all in-flight messages on the link by the given time. */
  | { readonly kind: 'delay'; readonly from: ServerId; readonly to: ServerId; readonly port: Port; readonly ms: number }
  /** Drops the oldest election notification on the link. Use `reset` to drop quorum messages. */
  | { readonly kind: 'lose'; readonly from: ServerId; readonly to: ServerId }
  /** Completes the fsync in progress now. */
  | { readonly kind: 'flush'; readonly server: ServerId }
  /** Fires the timer now, if it is set. */
  | { readonly kind: 'fire'; readonly server: ServerId; readonly timer: ServerTimer }
  // --- clients
  /** Sends a request as soon as the client is connected, without waiting for earlier responses. */
  | { readonly kind: 'request'; readonly client: number; readonly action: ClientAction }
  /** Moves the client's session to the server. With `abrupt`, the old connection stays open. */
  | { readonly kind: 'move'; readonly client: number; readonly server: ServerId; readonly abrupt?: true }
  /** Breaks the client's connection. A random prefix of the requests in flight still arrives. */
  | { readonly kind: 'drop'; readonly client: number }
  /** Makes every client read and watch the path repeatedly. */
  | { readonly kind: 'storm'; readonly path: string; readonly count: number }
  /**
   * The caching client of this library closes its connection. With `server`, it connects there, restores its watches, and
   * also watches `paths`. With `cutAfter`, that connection breaks after this number of responses.
   */
  | {
      readonly kind: 'cache'
      readonly library: Library
      readonly server?: ServerId
      readonly paths?: readonly string[]
      readonly cutAfter?: number
    }
  // --- raw clients, for simulations of service features
  | {
      readonly kind: 'rawConnect'
      readonly slot: number
      readonly server: ServerId
      readonly timeoutMs: number
      readonly mode: (typeof rawConnectModes)[number]
    }
  | { readonly kind: 'rawSend'; readonly slot: number; readonly request: RawRequest }
  // --- operators
  /**
   * Requests a reconfiguration through the client. If the `leaving` field is present, the change is incremental.
   * Otherwise `voters` and `observers` replace the whole membership. The `version` field makes the request conditional.
   * The expected version is either the last committed version or a version that does not exist.
   */
  | {
      readonly kind: 'reconfigure'
      readonly client: number
      readonly voters: readonly ServerId[]
      readonly observers: readonly ServerId[]
      readonly leaving?: readonly ServerId[]
      readonly version?: 'last' | 'unknown'
    }
  /**
   * Gives a stopped server other timeouts for its next start. The command is ignored while the server runs, and if the
   * limit of one server would not exceed the tick of another.
   */
  | { readonly kind: 'setTimeouts'; readonly server: ServerId; readonly timeouts: Timeouts }
  /** Stops the process gracefully, so a leader first hands over (ELEC-14). A `restart` cuts the hand-over short. */
  | { readonly kind: 'shutDown'; readonly server: ServerId }
  /**
   * Only nodes have this fault. The server crashes after the step that writes its `write`-th record from now on. It loses
   * that record and all later ones, and restarts at once. As the first command, it also counts the first start's records.
   */
  | { readonly kind: 'crashAtWrite'; readonly server: ServerId; readonly write: number }
  /** Only nodes have this fault. From now on, this share of the messages is late, duplicated or lost, if they allow it. */
  | { readonly kind: 'disorder'; readonly percent: number }
  | ServerFault

/** A fault in a server's process, links, disk or clock, or its repair. */
export type ServerFault =
  // --- processes
  /**
   * Crashes the machine, immediately by default. The `at` field defers the crash until a disk operation. If `effect` is
   * n, the machine crashes in the middle of a step, after n effects. Steps with n or fewer effects complete normally.
   */
  | {
      readonly kind: 'crash'
      readonly server: ServerId
      readonly effect?: number
      readonly at?: CrashPoint
      readonly loss?: Loss
    }
  | { readonly kind: 'restart'; readonly server: ServerId }
  /**
   * Restarts the machine without its last `lost` log records, or by default with an empty disk. The server is then
   * incomplete (ELEC-10). The command is ignored if no quorum of complete voters would remain.
   */
  | { readonly kind: 'replaceDisk'; readonly server: ServerId; readonly lost?: number }
  /** Pauses the process for the given time. It then handles all queued events, timers first. */
  | { readonly kind: 'pause'; readonly server: ServerId; readonly ms: number }
  // --- network
  /** Blocks traffic in one direction until `heal`. Affects both ports by default. */
  | { readonly kind: 'cut'; readonly from: ServerId; readonly to: ServerId; readonly port?: Port }
  /** Cuts all links of the server. `direction` limits the fault to inbound or outbound traffic. */
  | { readonly kind: 'isolate'; readonly server: ServerId; readonly direction?: 'in' | 'out' }
  /** Cuts all links between the group and the other servers. */
  | { readonly kind: 'partition'; readonly group: readonly ServerId[] }
  /** Multiplies the latency in one direction by `factor` until `heal`. */
  | { readonly kind: 'slowLink'; readonly from: ServerId; readonly to: ServerId; readonly factor: number }
  | { readonly kind: 'heal' }
  /** Resets the connections and notifies both ends. With `partial`, a random prefix of the in-flight data arrives. */
  | { readonly kind: 'reset'; readonly first: ServerId; readonly second: ServerId; readonly partial?: true }
  /** Closes the connections at the first server without ever notifying the second. */
  | { readonly kind: 'halfOpen'; readonly first: ServerId; readonly second: ServerId }
  // --- disks
  /** Multiplies the fsync latency by `factor`. */
  | { readonly kind: 'slowDisk'; readonly server: ServerId; readonly factor: number }
  /**
   * Fails the next fsync. With EIO, its records stay readable until the next crash. With ENOSPC, every fsync fails
   * until the machine is repaired.
   */
  | { readonly kind: 'failDisk'; readonly server: ServerId; readonly error: 'EIO' | 'ENOSPC' }
  /**
   * Flips a bit in the log or the newest snapshot. The server detects it at the next start. A `restorable` flip crashes
   * the machine, and may leave a majority incomplete. If it does, `repair` undoes it (disk-loss.ts).
   */
  | { readonly kind: 'flip'; readonly server: ServerId; readonly where: 'log' | 'snapshot'; readonly restorable?: true }
  // --- clocks
  /** Sets the rate of the timers and the monotonic clock. 1000 is normal speed. */
  | { readonly kind: 'drift'; readonly server: ServerId; readonly permille: number }
  /** Moves the wall clock by the given offset, which may be negative. */
  | { readonly kind: 'jump'; readonly server: ServerId; readonly ms: number }
  /** Stops timers from firing for the given time. Messages still arrive. */
  | { readonly kind: 'stallTimers'; readonly server: ServerId; readonly ms: number }
  /**
   * Repairs the machine by ending any pause, timer stall, clock drift, disk slowdown or disk error. That includes their
   * effect on pending timers and on the fsync in progress. A pending crash remains until `restart`.
   */
  | { readonly kind: 'repair'; readonly server: ServerId }

export type Reconfiguration = Extract<Command, { readonly kind: 'reconfigure' }>

/**
 * The port for notifications, or the one for all other messages between servers.
 *
 * @inline
 */
export type Port = 'election' | 'quorum'

/** Grants all permissions. Unlike the open ACL, it needs an entry in a snapshot's table of ACLs. */
const ALSO_OPEN = [...OPEN, ...READ_ONLY]

const bytesOf = (value: number): Uint8Array => Uint8Array.of((value >>> 8) & 0xff, value & 0xff)

/** Returns the `user:password` that an `auth` action sends. */
export const credentialOf = (user: number): string => `user-${user}:secret`

const watchKindOf = ({ recursive }: { readonly recursive?: true }): 'persistent' | 'recursive' =>
  recursive === true ? 'recursive' : 'persistent'

/**
 * Converts an action to a client request. `flags` is ZooKeeper's create mode: 0 persistent, 1 ephemeral, 2 sequential,
 * 4 container, 5 TTL. Version -1 matches any version. A third of the multis require version 0, so that some fail.
 */
export const requestOf = (action: ClientAction): ClientOperation => {
  switch (action.op) {
    case 'create':
      return { op: 'create2', path: action.path, data: bytesOf(action.value), acl: OPEN, flags: 0 }
    case 'createEphemeral':
      return { op: 'create', path: action.path, data: bytesOf(action.value), acl: OPEN, flags: 1 }
    case 'createSequential':
      return { op: 'create', path: `${action.path}-`, data: bytesOf(action.value), acl: OPEN, flags: 2 }
    case 'setData':
      return { op: 'setData', path: action.path, data: bytesOf(action.value), version: -1 }
    case 'setDataIf':
      return { op: 'setData', path: action.path, data: bytesOf(action.value), version: action.version }
    case 'multi': {
      const data = bytesOf(action.value)
      return {
        op: 'multi',
        operations: [
          { op: 'setData', path: action.path, data, version: -1 },
          { op: 'create', path: `${action.path}/m`, data, acl: OPEN, flags: 2 },
          { op: 'check', path: action.path, version: action.value % 3 === 0 ? 0 : -1 },
        ],
      }
    }
    case 'createContainer':
      return { op: 'createContainer', path: action.path, data: bytesOf(action.value), acl: ALSO_OPEN, flags: 4 }
    // `value` also sets the TTL, which must be at least 1 ms.
    case 'createMortal': {
      const { path, value } = action
      return { op: 'createTTL', path, data: bytesOf(value), acl: OPEN, flags: 5, ttlMs: BigInt(value + 1) }
    }
    case 'setQuota':
      return setQuotaRequest(action.path, action.value)
    case 'delete':
      return { op: 'delete', path: action.path, version: -1 }
    case 'getACL':
    case 'getAllChildrenNumber':
      return { op: action.op, path: action.path }
    case 'setACL':
      return { op: 'setACL', path: action.path, acl: OPEN, version: -1 }
    case 'getEphemerals':
      return { op: 'getEphemerals', prefix: action.path }
    // Reads a node's data and children atomically.
    case 'survey':
      return {
        op: 'multiRead',
        operations: [
          { op: 'getData', path: action.path },
          { op: 'getChildren', path: action.path },
        ],
      }
    case 'exists':
    case 'getData':
    case 'getChildren':
      return { op: action.op, path: action.path, watch: action.watch === true }
    case 'addWatch':
      return { op: 'addWatch', path: action.path, mode: addWatchMode[watchKindOf(action)] }
    case 'getChildren2':
      return { op: 'getChildren2', path: action.path, watch: false }
    case 'checkWatch':
      return { op: 'checkWatches', path: action.path, watcherType: watcherType[watchKindOf(action)] }
    case 'removeWatch':
      return { op: 'removeWatches', path: action.path, watcherType: watcherType[watchKindOf(action)] }
    case 'sync':
      return { op: 'sync', path: '/' }
    case 'auth':
      return { op: 'auth', scheme: 'digest', auth: new TextEncoder().encode(credentialOf(action.value)) }
    case 'whoAmI':
    case 'closeSession':
      return { op: action.op }
  }
}

const MAX_QUOTA_COUNT = 5

/**
 * Returns the multi that sets a node count quota, as the CLI does. `value` selects the limit, and -1 disables the soft
 * limits. The multi fails if the path already has a quota or the parent quota node is missing.
 */
const setQuotaRequest = (path: string, value: number): ClientOperation => {
  const quotaPath = `/zookeeper/quota${path}`
  // ZooKeeper's quota format has the soft limits first. The odd `=;` precedes the hard limits.
  const limits = `count=-1,bytes=-1=;countHardLimit=${1 + (value % MAX_QUOTA_COUNT)}`
  const create = (node: string, text: string): CreateOperation => ({
    op: 'create',
    path: node,
    data: new TextEncoder().encode(text),
    acl: OPEN,
    flags: 0,
  })
  return {
    op: 'multi',
    operations: [
      create(quotaPath, ''),
      create(`${quotaPath}/zookeeper_limits`, limits),
      create(`${quotaPath}/zookeeper_stats`, ''),
    ],
  }
}

/** Returns a one-line description of the command. */
export const showCommand = (command: Command): string => {
  switch (command.kind) {
    case 'advance':
      return `advance ${command.ms} ms`
    case 'next':
      return `run the next ${command.count === 1 ? 'event' : `${command.count} events`}`
    case 'arrive':
      return `the next message ${command.from} → ${command.to} on the ${command.port} port arrives now`
    case 'delay':
      return `delay messages ${command.from} → ${command.to} on the ${command.port} port by ${command.ms} ms`
    case 'lose':
      return `the next vote ${command.from} → ${command.to} is lost`
    case 'flush':
      return `complete the pending fsync on server ${command.server}`
    case 'fire':
      return `timer ${command.timer} of server ${command.server} fires now`
    case 'request':
      return `client ${command.client}: ${showAction(command.action)}`
    case 'move': {
      const how = command.abrupt === true ? ' and leaves its connection open' : ''
      return `client ${command.client} moves to server ${command.server}${how}`
    }
    case 'drop':
      return `the connection of client ${command.client} breaks`
    case 'cache':
      return showCache(command)
    case 'rawConnect': {
      const { slot, server, mode, timeoutMs } = command
      return `raw client ${slot} connects to server ${server} (${mode}, timeout ${timeoutMs} ms)`
    }
    case 'rawSend':
      return `raw client ${command.slot}: ${showRawRequest(command.request)}`
    case 'storm':
      return `every client reads and watches ${command.path} ${pluralize(command.count, 'time')}`
    case 'reconfigure':
      return showReconfiguration(command)
    case 'crash': {
      const loss = command.loss === undefined ? '' : LOSSES[command.loss]
      return `crash server ${command.server}${showCrashPoint(command)}${loss}`
    }
    case 'crashAtWrite':
      return `crash and restart server ${command.server} when it has written ${pluralize(command.write, 'more record')}, losing the last`
    case 'disorder':
      return `disturb ${command.percent} % of the messages from now on`
    case 'setTimeouts':
      return `give server ${command.server} the timeouts ${showTimeouts(command.timeouts)}`
    case 'shutDown':
      return `shut down server ${command.server}`
    case 'restart':
      return `restart server ${command.server}`
    case 'replaceDisk': {
      const disk =
        command.lost === undefined ? 'an empty disk' : `a disk that lacks its last ${pluralize(command.lost, 'record')}`
      return `restart server ${command.server} with ${disk}`
    }
    case 'pause':
      return `pause server ${command.server} for ${command.ms} ms`
    case 'cut':
      return `cut ${command.from} → ${command.to}${command.port === undefined ? '' : `, ${command.port} port`}`
    case 'isolate': {
      const direction = command.direction === undefined ? '' : `, ${command.direction}bound only`
      return `isolate server ${command.server}${direction}`
    }
    case 'partition':
      return `partition [${command.group.join(', ')}] from the other servers`
    case 'slowLink':
      return `slow down link ${command.from} → ${command.to} by a factor of ${command.factor}`
    case 'heal':
      return 'heal all links'
    case 'reset': {
      const where = command.partial === true ? ', after a random number of packets' : ''
      return `reset the connections between ${command.first} and ${command.second}${where}`
    }
    case 'halfOpen':
      return `server ${command.first} loses its connections to server ${command.second}, which is not notified`
    case 'slowDisk':
      return `slow down the disk of server ${command.server} by a factor of ${command.factor}`
    case 'failDisk':
      return `disk of server ${command.server} fails with ${command.error}`
    case 'flip':
      if (command.restorable === true) return `server ${command.server} crashes, and its ${command.where} is corrupted`
      return `a bit flips in the ${command.where} of server ${command.server}`
    case 'drift':
      return `clock of server ${command.server} runs at ${command.permille} ms per second`
    case 'jump':
      return `wall clock of server ${command.server} jumps by ${command.ms} ms`
    case 'stallTimers':
      return `timers of server ${command.server} stall for ${command.ms} ms`
    case 'repair':
      return `repair server ${command.server}`
  }
}

const showCache = ({ library, server, paths = [], cutAfter }: Extract<Command, { readonly kind: 'cache' }>): string => {
  if (server === undefined) return `the ${library} client disconnects`
  const watching = paths.length === 0 ? '' : ` and watches ${paths.join(', ')}`
  const cut = cutAfter === undefined ? '' : `, but the connection breaks after response ${cutAfter}`
  return `the ${library} client connects to server ${server}${watching}${cut}`
}

/** Describes a reconfiguration in one line. It is incremental if `leaving` is present, and otherwise a replacement. */
const showReconfiguration = (command: Reconfiguration): string => {
  const { client, voters, observers, leaving, version } = command
  const named = (what: string, servers: readonly ServerId[]): readonly string[] =>
    servers.length === 0 ? [] : [`${what} ${servers.join(', ')}`]
  const parts = [
    ...named(leaving === undefined ? 'voters' : 'add voters', voters),
    ...named(leaving === undefined ? 'observers' : 'add observers', observers),
    ...named('remove', leaving ?? []),
  ]
  const mode = leaving === undefined ? 'replacing all members' : 'incrementally'
  const requiredVersion = version === 'last' ? 'the last version' : 'an unknown version'
  const condition = version === undefined ? '' : `, from ${requiredVersion}`
  return `reconfigure through client ${client}, ${mode}: ${parts.join('; ') || 'nothing'}${condition}`
}

/** Shows the whole request, unless the action's name and path already determine how the request behaves. */
const showAction = (action: ClientAction): string =>
  'watch' in action || ['multi', 'setDataIf', 'auth'].includes(action.op)
    ? showRequest(requestOf(action))
    : `${action.op}${'path' in action ? ` ${action.path}` : ''}${'recursive' in action ? ' (recursive)' : ''}`

const showRawRequest = (request: RawRequest): string =>
  request.op === 'sasl' ? `sasl ${request.attempt}` : showRequest(requestOfRaw(request, ZERO))

const showCrashPoint = ({ effect, at }: Extract<Command, { readonly kind: 'crash' }>): string => {
  if (at !== undefined) return CRASH_POINTS[at]
  return effect === undefined ? '' : ` after effect ${effect} of a step`
}

const CRASH_POINTS: Readonly<Record<CrashPoint, string>> = {
  unsynced: ' before its next fsync completes',
  synced: ' after its next fsync, before the process is notified',
  rename: ' when an epoch file is renamed, before the directory is synced',
  truncation: ' halfway through its next truncation',
}

const LOSSES: Readonly<Record<Loss, string>> = {
  all: ', losing all unsynced writes',
  none: ', keeping all unsynced writes',
  scattered: ', with unsynced writes reaching the disk out of order',
}
