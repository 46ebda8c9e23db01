/** The settings and commands of a run of whole servers. They are plain JSON, so a replay token can store them. */
import * as t from 'io-ts'
import type { ServerId } from '../../../src/core/configuration.js'
import { pluralize } from '../../../src/service/format.js'
import { oneOf, optional, record, taggedUnion, textUpTo, wholeNumber } from '../../../src/wire/json.js'
import type { Command } from '../../world/command.js'
import { showCommand } from '../../world/command.js'
import type { AnyFault } from '../../world/faults.js'
import { faultOf, hostFaultGroups } from '../../world/faults.js'
import { MAX_NUMBER, serverFaultFields, sessionTimeouts } from '../../world/scenario/command-codec.js'
import { type SmallLimits, smallLimits } from '../system/small-limits.js'

/** The largest value that a schedule writes. */
export const MAX_WRITE_BYTES = 20_000

export interface HostSchedule {
  readonly level: 'host'
  readonly seed: number
  readonly voters: number
  readonly observers: number
  /** The number of machines outside the initial configuration. They have the highest ids. */
  readonly joiners?: number
  /** With reconfiguration, these machines start together with the founders. */
  readonly hasEarlyJoiners?: true
  /** Overrides of the generated zoo.cfg. Each has one or more `key=value` pairs, separated by spaces. `key=` removes a key. */
  readonly settings: readonly string[]
  /** The files are those of `zab init`, which only `zab member` changes. A joiner stays off until it gets a folder. */
  readonly isGenerated?: true
  /** Omits the `ensembleId`, as a zoo.cfg from Apache ZooKeeper does. */
  readonly lacksId?: true
  /** Moves the server lines to a `dynamicConfigFile`. */
  readonly hasDynamicFile?: true
  /** Adds the clients of lock.ts and contenders.ts, which take locks. */
  readonly hasLocks?: true
  /**
   * The session timeouts that those clients ask for. Each handshake takes the next one, even if it resumes a session.
   * By default, they ask for the shortest one that the servers grant.
   */
  readonly sessionTimeoutsMs?: readonly number[]
  /** The typical delay of a packet. */
  readonly networkMicros?: number
  /** The typical duration of an fsync. */
  readonly syncMicros?: number
  /** The server whose fsync takes `STEADY_SLOW_SYNC_MS`, except in the final phase. Every promise still applies. */
  readonly slowDiskOf?: ServerId
  /** Some members lose their power during the first start, after this many of their disk operations. */
  readonly firstCut?: number
  /** The operator creates the file `initialize`. Without reconfiguration, only a majority of the voters starts first. */
  readonly isDeclared?: true
  /** Lets a power cut keep any sectors of a write, and not only a prefix. */
  readonly tearsSectors?: true
  /** The memory of each server, from which it derives its limits. */
  readonly memoryKiB?: number
  readonly limits?: SmallLimits
  readonly commands: readonly HostCommand[]
  /** Adds the final phase. Every generated schedule has it, until shrinking finds that a failure does not need it. */
  readonly final?: FinalConditions
  /** The fingerprint of the original run. A mismatch on replay means that the code has changed. */
  readonly fingerprint?: number
}

/** The conditions of the final phase, which follows the commands. The servers must make progress under all of them. */
export interface FinalConditions {
  /** Lets every fsync take up to 30% of syncLimit. */
  readonly hasSlowDisks?: true
  /** Adds a delay to every link between servers. */
  readonly hasSlowLinks?: true
  /** Adds a burst of large writes, on links with the lowest supported bandwidth. */
  readonly hasNarrowLinks?: true
  /** Fails every lookup during the failover. */
  readonly lacksDns?: true
  /** The way to stop the leader, instead of a kill. */
  readonly stop?: 'signal' | 'powerCut'
}

/** The typical duration of an fsync on a disk that is slow but sufficient. */
export const STEADY_SLOW_SYNC_MS = 50

/** The commands that mean the same as in the world. */
type SharedCommand = Extract<Command, { readonly kind: 'advance' | keyof typeof sharedFields }>

export type HostCommand =
  | SharedCommand
  | Operation
  | MemberCommand
  /** Aims the next fault at a moment of the running `zab member`. */
  | { readonly kind: 'awaitMoment'; readonly moment: Moment }
  /** Ends all faults, starts all servers, and waits until every change has ended and every member serves. */
  | { readonly kind: 'settle' }
  /** Kills the leader. */
  | { readonly kind: 'killLeader' }
  /** Starts those servers of the group that are not running. A service manager restarts a server that fails. */
  | { readonly kind: 'start'; readonly group: readonly ServerId[] }
  /** Stops servers, by default with SIGTERM. They stop together, after `operations` more of their disk operations. */
  | {
      readonly kind: 'stop'
      readonly group: readonly ServerId[]
      readonly how?: 'kill' | 'powerCut'
      readonly operations?: number
    }
  /** A new client sends writes and reads. In the background, three clients share them, and the next command starts. */
  | { readonly kind: 'write'; readonly count: number; readonly bytes: number; readonly isBackground?: true }
  /** A new client drops its connection during `count` writes, and reconnects at once. The next command starts. */
  | { readonly kind: 'roam'; readonly count: number }
  /**
   * Reads from each running server. It must have every acknowledged write, and must serve if the faults have ended.
   * With `orStartAll`, the operator starts the other members if no server serves, and reads again.
   */
  | { readonly kind: 'check'; readonly orStartAll?: true }
  /** A new client pipelines reads with large responses, and leaves them unread for `ms`. */
  | { readonly kind: 'readSlowly'; readonly ms: number }
  /** Opens more connections to each port of a server than it allows for one address, and soon closes them. */
  | { readonly kind: 'flood'; readonly server: ServerId }
  /** Isolates the leader until `heal`. Its client then sends `count` writes, which it must truncate later. */
  | { readonly kind: 'isolateLeader'; readonly count: number }
  /** A new client of each running server sends `count` syncs, each followed by a read. The next command starts. */
  | { readonly kind: 'sync'; readonly count: number }
  /**
   * Cuts the leader and its non-voters off until `heal`. Only the other voters notice, so they elect a successor while
   * the leader has its lease. A client then interrupts a write at the successor, and returns to the deposed leader.
   */
  | { readonly kind: 'deposeLeader' }
  /** Aims the next fault at the synchronization of a server that has just started. */
  | { readonly kind: 'awaitJoin'; readonly server: ServerId; readonly count: number; readonly unit: JoinUnit }
  /** Pauses a server for at least `ms`, until one of its timers expires. The timer then races with the waiting input. */
  | { readonly kind: 'pauseUntilTimer'; readonly server: ServerId; readonly ms: number }
  /** Pauses a server after its next step. It then reads the waiting input in the same turn, before any timer fires. */
  | { readonly kind: 'pauseInTurn'; readonly server: ServerId; readonly ms: number }
  /** Like a full disk, but only for the files whose path contains `part`. It lasts until `repair`. */
  | { readonly kind: 'failFile'; readonly server: ServerId; readonly part: string }
  /** Changes the tree in a learner's memory, just before it applies a transaction. A client writes meanwhile. */
  | { readonly kind: 'diverge'; readonly server: ServerId }
  /** Delays every lookup until `heal`. A slow name server must not prevent recovery. */
  | { readonly kind: 'slowDns'; readonly ms: number }
  /** Fails every lookup until `heal`. */
  | { readonly kind: 'failDns' }
  /** Moves a server to another site for the rest of the run. Its links are slower or narrower, but they suffice. */
  | { readonly kind: 'relocate'; readonly server: ServerId; readonly ms: number; readonly bytesPerSecond?: number }
  /** Limits the bandwidth between a server and each other server until `heal`. */
  | { readonly kind: 'narrowLinks'; readonly server: ServerId; readonly bytesPerSecond?: number }
  /** From now on, firewalls between the servers silently forget each connection that is idle for this long. */
  | { readonly kind: 'firewall'; readonly idleMs: number }
  /** An operator replaces the membership, and retries until that succeeds. At least three voters must remain. */
  | { readonly kind: 'setMembers'; readonly voters: readonly ServerId[]; readonly observers: readonly ServerId[] }
  /** Damages files. A running server is killed first, unless the damage is live. */
  | { readonly kind: 'damage'; readonly server: ServerId; readonly files: readonly Damage[]; readonly isLive?: true }
  /** Kills a server and wipes its data, or installs that of a `peer`, or of an ensemble that has reached `foreignEpoch`. */
  | {
      readonly kind: 'replaceData'
      readonly server: ServerId
      readonly foreignEpoch?: number
      readonly peer?: ServerId
      /** Also installs the server's folder, unless `zab member` is running. */
      readonly isReinstalled?: true
    }

/** An operator runs `zab member` in a generated ensemble, unless it is running already. The next command starts. */
export interface MemberCommand {
  readonly kind: 'member'
  readonly action: 'add' | 'addObserver' | 'remove'
  /** The member to replace or remove. */
  readonly old?: ServerId
  /** The member whose host name the operator gives, instead of a new name. */
  readonly host?: ServerId
  /** These voters lose their power first. No command starts them until the operator has finished. */
  readonly lost?: readonly ServerId[]
  /** The time that the operator takes to install a new host. */
  readonly installMs?: number
  readonly interruptions?: readonly Interruption[]
  /** Leaves a removed host running, or lets it boot again. */
  readonly keepsOld?: true
}

/** `issue` has written a folder. The others after `start` are steps, and a step with a request is about to send it. */
export const MOMENTS = ['start', 'issue', 'Enlist', 'Await', 'Promote', 'Remove', 'Done'] as const

export type Moment = (typeof MOMENTS)[number]

/** The operator kills the command `ms` after it next reaches the moment, and then repeats it. */
export interface Interruption {
  readonly after: Moment
  readonly ms?: number
}

/** An operator ends all faults, and follows a runbook. runbooks.ts describes each one, and its slip. */
export interface Operation {
  readonly kind: 'operate'
  readonly runbook: (typeof hostFaultGroups.runbooks)[number]
  readonly server: ServerId
  readonly hasSlip?: true
  /** The step that the operator omits on `server`. The runbooks in `OMISSIONS` have this slip instead of their own. */
  readonly omits?: RunbookStep
  /** The servers that the runbook starts lose their power after this many disk operations, and start again. */
  readonly operations?: number
}

const RUNBOOK_STEPS = ['stop', 'moveFiles', 'restore', 'setId', 'start'] as const

export type RunbookStep = (typeof RUNBOOK_STEPS)[number]

/** The runbooks that change the ensemble's id, and the steps that they take on each server. */
export const OMISSIONS: Partial<Readonly<Record<Operation['runbook'], readonly RunbookStep[]>>> = {
  editId: ['stop', 'setId', 'start'],
  restore: RUNBOOK_STEPS,
}

/** A join advances by the disk operations after recovery, and by the bytes that arrive on a quorum connection. */
export type JoinUnit = 'disk operation' | 'byte'

/** The damage to one file. A *family* of files shares the name before the first dot. */
export interface Damage {
  readonly how: keyof typeof DAMAGE_FAULTS
  /** A family's name, or a number that selects one of the existing families. By default, all files are candidates. */
  readonly family?: string | number
  /** The number of candidates that the server has written more recently. */
  readonly age?: number
  /** The position of the damage, in thousandths of the file's content. */
  readonly permille?: number
  /** Selects among zoo.cfg, myid and the dynamic files instead of the data files. */
  readonly isConfiguration?: true
}

export const DAMAGE_FAULTS = {
  zero: 'zeroedBlock',
  shorten: 'shortenedFile',
  empty: 'emptiedFile',
  delete: 'deletedFile',
  flip: 'flippedBit',
  spoil: 'unreadableFile',
} as const

const when = (condition: unknown, fault: AnyFault): readonly AnyFault[] => (condition ? [fault] : [])

/** Returns the faults that must all be enabled for a command. */
export const faultsOf = (command: HostCommand): readonly AnyFault[] => {
  switch (command.kind) {
    case 'start':
    case 'write':
    case 'check':
    case 'sync':
    case 'readSlowly':
    case 'awaitJoin':
    case 'awaitMoment':
    case 'settle':
      return []
    case 'member':
      return ['memberCommand']
    case 'killLeader':
      return ['kill']
    case 'isolateLeader':
      return ['isolation']
    case 'deposeLeader':
      return ['partition']
    case 'flood':
      return ['flood']
    case 'pauseUntilTimer':
    case 'pauseInTurn':
      return ['pause']
    case 'failFile':
      return ['full']
    case 'diverge':
      return ['divergence']
    case 'stop':
      return [
        command.how === 'powerCut' ? 'crash' : (command.how ?? 'shutdown'),
        ...when(command.operations, 'crashAtEffect'),
      ]
    case 'operate':
      return [command.runbook, ...when(command.operations, 'crash')]
    case 'roam':
      return ['drop']
    case 'slowDns':
      return ['slowDns']
    case 'failDns':
      return ['failingDns']
    case 'relocate':
      return ['distantServer']
    case 'narrowLinks':
      return ['busyLink']
    case 'firewall':
      return ['firewall']
    case 'setMembers':
      return ['reconfigure']
    case 'replaceData':
      return [(command.foreignEpoch ?? command.peer) === undefined ? 'emptyDisk' : 'foreignDisk']
    case 'damage':
      return [
        ...command.files.flatMap(({ how, age, isConfiguration }) => [
          DAMAGE_FAULTS[how],
          ...when(age, 'oldFileDamage'),
          ...when(isConfiguration, 'configurationDamage'),
        ]),
        ...when(command.isLive, 'liveDamage'),
        ...when(command.files.length > 1, 'multipleDamage'),
      ]
    default:
      return [faultOf(command) ?? []].flat()
  }
}

/** Returns the faults of a schedule, each once. */
export const faultsIn = (schedule: HostSchedule): readonly AnyFault[] => [
  ...new Set([
    ...schedule.commands.flatMap(faultsOf),
    ...when(schedule.hasLocks, 'shortSession'),
    ...when(schedule.slowDiskOf, 'steadySlowDisk'),
    ...when(schedule.firstCut, 'crash'),
    ...when(schedule.tearsSectors, 'tornSectors'),
  ]),
]

/** Formats ids, as in `server 1` or `servers 1, 3`. */
export const showServers = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${ids.join(', ')}`

export const STOPS = { signal: 'stop', kill: 'kill', powerCut: 'cut the power of' } as const

/** Returns a one-line description of a command. A run describes damage itself, because it selects the files. */
export const showHostCommand = (command: HostCommand): string => {
  switch (command.kind) {
    case 'start':
      return `start ${showServers(command.group)}`
    case 'stop': {
      const { how = 'signal', group, operations } = command
      const delay = operations === undefined ? '' : ` after ${pluralize(operations, 'disk operation')}`
      return `${STOPS[how]} ${showServers(group)}${delay}`
    }
    case 'write': {
      const { count, bytes, isBackground } = command
      return `write ${pluralize(count, 'node')} of ${pluralize(bytes, 'byte')}${isBackground ? ' in the background' : ''}`
    }
    case 'operate': {
      const { hasSlip, omits, operations, runbook } = command
      const omission = omits === undefined ? '' : `, but omit the step "${omits}"`
      const cuts = operations === undefined ? '' : `, with power cuts after ${pluralize(operations, 'disk operation')}`
      return `follow the runbook ${runbook} for server ${command.server}${hasSlip ? ', with its slip' : ''}${omission}${cuts}`
    }
    case 'roam':
      return `a client reconnects during ${pluralize(command.count, 'write')}`
    case 'check':
      return `read from every running server${command.orStartAll ? ', and start all if none serves' : ''}`
    case 'readSlowly':
      return `a client leaves large responses unread for ${command.ms} ms`
    case 'isolateLeader':
      return `isolate the leader, whose client then sends ${pluralize(command.count, 'write')}`
    case 'sync':
      return `a client of each server sends ${pluralize(command.count, 'sync')} in the background`
    case 'deposeLeader':
      return 'cut the leader off, so that only its followers notice'
    case 'pauseInTurn':
      return `pause server ${command.server} for ${command.ms} ms within its next turn`
    case 'awaitJoin':
      return `let the join of server ${command.server} advance by ${pluralize(command.count, command.unit)}`
    case 'pauseUntilTimer':
      return `pause server ${command.server} until its first timer after ${command.ms} ms`
    case 'failFile':
      return `server ${command.server} has no space for files named *${command.part}*`
    case 'flood':
      return `flood the ports of server ${command.server} with connections`
    case 'diverge':
      return `change the tree in the memory of server ${command.server}`
    case 'slowDns':
      return `every DNS lookup takes ${command.ms} ms until the links heal`
    case 'failDns':
      return 'every DNS lookup fails until the links heal'
    case 'relocate': {
      const bandwidth =
        command.bytesPerSecond === undefined ? '' : ` and carry ${command.bytesPerSecond} bytes per second`
      return `the links of server ${command.server} take ${command.ms} ms longer${bandwidth} from now on`
    }
    case 'narrowLinks':
      return `the links of server ${command.server} carry ${command.bytesPerSecond ?? 'the fewest supported'} bytes per second until they heal`
    case 'firewall':
      return `for the rest of the run, firewalls forget connections that are idle for ${command.idleMs} ms`
    case 'setMembers':
      return `reconfigure to voters ${command.voters.join(', ')} and observers ${command.observers.join(', ') || 'none'}`
    case 'member':
      return showMemberCommand(command)
    case 'awaitMoment':
      return `let zab member reach ${command.moment}`
    case 'settle':
      return 'end all faults, and wait until every member serves'
    case 'killLeader':
      return 'kill the leader'
    case 'damage':
      return `damage files of server ${command.server}`
    case 'replaceData':
      if (command.isReinstalled) return `reinstall server ${command.server} from its folder`
      if (command.peer !== undefined)
        return `give server ${command.server} a copy of the data of server ${command.peer}`
      return command.foreignEpoch === undefined
        ? `wipe the data of server ${command.server}`
        : `give server ${command.server} the data of another ensemble, which is in epoch ${command.foreignEpoch}`
    default:
      return showCommand(command)
  }
}

const showMemberCommand = (command: MemberCommand): string => {
  const { action, host, installMs, interruptions = [], keepsOld, lost, old } = command
  const addition = `add ${action === 'add' ? 'a voter' : 'an observer'}${old ? ` in place of server ${old}` : ''}`
  return [
    lost && `lose ${showServers(lost)}`,
    `${action === 'remove' ? `remove server ${old ?? 'none'}` : addition} with zab member`,
    host && `use the name of server ${host}`,
    installMs && `install a new host after ${installMs} ms`,
    ...interruptions.map(({ after, ms = 0 }) => `interrupt ${ms} ms after ${after}`),
    keepsOld && 'keep a removed host',
  ]
    .filter((part) => typeof part === 'string')
    .join(', ')
}

/** Returns one line per setting that differs from the default. */
export const describeHostSettings = (schedule: HostSchedule): readonly string[] => {
  const { settings, joiners, hasDynamicFile, hasLocks, networkMicros, syncMicros, memoryKiB, final } = schedule
  return [
    ...settings.map((pairs) => `zoo.cfg has ${pairs.replaceAll(/\b(\w+)=(?= |$)/g, '(no $1)')}`),
    joiners && `${pluralize(joiners, 'server')} outside the initial configuration`,
    schedule.hasEarlyJoiners && 'the joiners start together with the founders',
    schedule.isGenerated && 'the files are those of zab init',
    schedule.lacksId && 'zoo.cfg has no ensembleId',
    hasDynamicFile && 'the server lines are in a dynamicConfigFile',
    hasLocks && 'clients hold and compete for locks',
    schedule.sessionTimeoutsMs &&
      `those clients ask for session timeouts of ${schedule.sessionTimeoutsMs.join(', ')} ms`,
    networkMicros && `a packet takes about ${networkMicros / 1000} ms`,
    syncMicros && `an fsync takes about ${syncMicros / 1000} ms`,
    schedule.slowDiskOf && `an fsync of server ${schedule.slowDiskOf} takes about ${STEADY_SLOW_SYNC_MS} ms`,
    schedule.isDeclared && 'the first start uses the file initialize',
    schedule.firstCut &&
      `a power cut interrupts the first start after ${pluralize(schedule.firstCut, 'disk operation')}`,
    schedule.tearsSectors && 'a power cut keeps any sectors of an unfinished write',
    memoryKiB && `each server has ${memoryKiB} KiB of memory`,
    final && 'a final phase heals one quorum, and times its writes and a failover',
    final?.hasSlowDisks && 'the final phase has slow disks',
    final?.hasSlowLinks && 'the final phase has slow links',
    final?.hasNarrowLinks && 'the final phase fills narrow links with writes',
    final?.lacksDns && 'DNS fails during the final failover',
    final?.stop && `the final phase stops the leader with ${final.stop === 'signal' ? 'SIGTERM' : 'a power cut'}`,
    ...Object.entries(schedule.limits ?? {}).map(([name, value]) => `the limit ${name} is ${value}`),
  ].filter((line) => typeof line === 'string')
}

// --- Codecs

const { cut, isolate, partition, slowLink, heal, reset, pause, slowDisk, failDisk, repair } = serverFaultFields
const sharedFields = { cut, isolate, partition, slowLink, heal, reset, pause, slowDisk, failDisk, repair }

const MAX_SERVERS = 31
const number = wholeNumber(0, MAX_NUMBER)
const positive = optional(wholeNumber(1, MAX_NUMBER))
const flag = optional(oneOf(true))
const server = wholeNumber(1, MAX_SERVERS)
const servers = t.readonlyArray(server, 'a list of servers')
const listOf = <A>(codec: t.Type<A>, name: string) =>
  t.refinement(t.readonlyArray(codec), ({ length }) => length > 0, `a list of one or more ${name}`)

const damage = record<Damage>('a damaged file', {
  how: oneOf('zero', 'shorten', 'empty', 'delete', 'flip', 'spoil'),
  family: optional(t.union([textUpTo(100), number], 'a name or a number')),
  age: positive,
  permille: optional(wholeNumber(0, 999)),
  isConfiguration: flag,
})

const interruption = record<Interruption>('an interruption', { after: oneOf(...MOMENTS), ms: positive })

export const hostCommand = taggedUnion<HostCommand, 'kind'>('a command', 'kind', {
  ...sharedFields,
  // The time limits of the checks allow for a pause of this length.
  pause: { server, ms: wholeNumber(0, 60_000) },
  pauseUntilTimer: { server, ms: wholeNumber(0, 30_000) },
  pauseInTurn: { server, ms: wholeNumber(0, 30_000) },
  sync: { count: wholeNumber(1, 200) },
  deposeLeader: {},
  readSlowly: { ms: wholeNumber(0, 1000) },
  isolateLeader: { count: wholeNumber(1, 200) },
  awaitJoin: { server, count: wholeNumber(1, MAX_NUMBER), unit: oneOf('disk operation', 'byte') },
  failFile: { server, part: textUpTo(100) },
  operate: {
    runbook: oneOf(...hostFaultGroups.runbooks),
    server,
    hasSlip: flag,
    omits: optional(oneOf(...RUNBOOK_STEPS)),
    operations: positive,
  },
  member: {
    action: oneOf('add', 'addObserver', 'remove'),
    old: optional(server),
    host: optional(server),
    lost: optional(listOf(server, 'servers')),
    // The time limit of the check that the command finishes allows for this delay.
    installMs: optional(wholeNumber(1, 30_000)),
    interruptions: optional(listOf(interruption, 'interruptions')),
    keepsOld: flag,
  },
  awaitMoment: { moment: oneOf(...MOMENTS) },
  settle: {},
  killLeader: {},
  diverge: { server },
  flood: { server },
  advance: { ms: number },
  start: { group: listOf(server, 'servers') },
  stop: { group: listOf(server, 'servers'), how: optional(oneOf('kill', 'powerCut')), operations: positive },
  write: { count: wholeNumber(1, 200), bytes: wholeNumber(1, MAX_WRITE_BYTES), isBackground: flag },
  roam: { count: wholeNumber(1, 200) },
  check: { orStartAll: flag },
  slowDns: { ms: wholeNumber(1, 10_000) },
  failDns: {},
  // These bounds keep the links sufficient, and the heartbeats more frequent than the firewall's limit.
  relocate: { server, ms: wholeNumber(0, 20), bytesPerSecond: optional(wholeNumber(1_000_000, MAX_NUMBER)) },
  firewall: { idleMs: wholeNumber(10_000, MAX_NUMBER) },
  narrowLinks: { server, bytesPerSecond: optional(wholeNumber(100, MAX_NUMBER)) },
  setMembers: { voters: servers, observers: servers },
  damage: { server, files: listOf(damage, 'files'), isLive: flag },
  replaceData: { server, foreignEpoch: optional(wholeNumber(1, 100)), peer: optional(server), isReinstalled: flag },
})

const finalConditions = record<FinalConditions>('the conditions of the final phase', {
  hasSlowDisks: flag,
  hasSlowLinks: flag,
  hasNarrowLinks: flag,
  lacksDns: flag,
  stop: optional(oneOf('signal', 'powerCut')),
})

export const hostSchedule = record<HostSchedule>('a schedule', {
  level: oneOf('host'),
  seed: number,
  voters: wholeNumber(1, 9),
  observers: wholeNumber(0, 9),
  joiners: optional(wholeNumber(1, 9)),
  settings: t.readonlyArray(textUpTo(1000), 'a list of settings'),
  hasEarlyJoiners: flag,
  isGenerated: flag,
  lacksId: flag,
  hasDynamicFile: flag,
  hasLocks: flag,
  sessionTimeoutsMs: optional(sessionTimeouts),
  networkMicros: optional(wholeNumber(1, 50_000)),
  syncMicros: optional(wholeNumber(1, 50_000)),
  slowDiskOf: optional(server),
  firstCut: positive,
  isDeclared: flag,
  tearsSectors: flag,
  memoryKiB: optional(wholeNumber(1024, MAX_NUMBER)),
  limits: optional(smallLimits),
  commands: t.readonlyArray(hostCommand, 'a list of commands'),
  final: optional(finalConditions),
  fingerprint: optional(number),
})
