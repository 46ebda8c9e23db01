/** The settings and commands of a run of whole servers. They are plain JSON, so a replay token can store them. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Command } from '../../world/command.js'
import type { hostFaultGroups } from '../../world/faults.js'
import type { SmallLimits } from '../system/small-limits.js'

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
  /** `zab init` writes the files, and only `zab member` changes them. A joiner stays off until it gets a folder. */
  readonly isGenerated?: true
  /** The operator repeats `zab init` after each of these. */
  readonly initInterruptions?: readonly Interruption[]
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
  /** The share of the sampled moments at which a copy of a disk is recovered. By default, all of them. */
  readonly copyPercent?: number
  /** The memory of each server, from which it derives its limits. */
  readonly memoryKiB?: number
  readonly limits?: SmallLimits
  readonly commands: readonly HostCommand[]
  /** Adds the final phase. Half of the generated schedules have it. */
  readonly final?: FinalConditions
  /** At the end, competing applications use these parts of the public client. */
  readonly recipes?: readonly Recipe[]
  /** Faults strike the requests of those applications. */
  readonly losesResponses?: true
  /** After the run, unusual connections try the ports of another ensemble (ports/trials.ts). */
  readonly triesPorts?: true
  /** Before the run, storage runs alone, and starts this many times (checks/storage/solo.ts). */
  readonly soloStarts?: number
  /** The fingerprint of the original run. A mismatch on replay means that the code has changed. */
  readonly fingerprint?: number
}

/** A `service` uses `register` and `runInSessions`. */
export const RECIPES = ['lock', 'update', 'watch', 'follow', 'cache', 'service'] as const

export type Recipe = (typeof RECIPES)[number]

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
type NetworkFault = 'cut' | 'isolate' | 'partition' | 'slowLink' | 'heal' | 'reset'
type MachineFault = 'pause' | 'slowDisk' | 'failDisk' | 'repair'
type SharedCommand = Extract<Command, { readonly kind: 'advance' | 'setTimeouts' | NetworkFault | MachineFault }>

export type HostCommand =
  | SharedCommand
  | Operation
  | MemberCommand
  /** Aims the next fault at a moment of the running `zab member`. */
  | { readonly kind: 'awaitMoment'; readonly moment: Moment }
  /** Installs the members' folders on empty machines in another network. Only the folders of a new ensemble may serve. */
  | { readonly kind: 'installElsewhere' }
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
  /** Saves an image of a server's disk, as a power cut would leave it now. The server continues undisturbed. */
  | { readonly kind: 'saveImage'; readonly server: ServerId }
  /** Cuts the power of a server, and replaces its whole disk with its latest image. */
  | { readonly kind: 'revertDisk'; readonly server: ServerId }
  /** Kills a server and wipes its data, or installs that of a `peer`, or of an ensemble that has reached `foreignEpoch`. */
  | {
      readonly kind: 'replaceData'
      readonly server: ServerId
      readonly foreignEpoch?: number
      readonly peer?: ServerId
      /** Also installs the server's folder, unless `zab member` is running. */
      readonly isReinstalled?: true
    }

/** One task of an operator, who repeats its command until it succeeds or has no remedy. */
export interface MemberTask {
  /** `renew` is `zab init --renew`. The others are commands of `zab member`. */
  readonly action: (typeof MEMBER_ACTIONS)[number]
  /** The member to replace or remove. */
  readonly old?: ServerId
  /** The member whose host the operator gives, instead of a new one. */
  readonly host?: ServerId
  /** With `alias`, the operator gives the IP address of `host`. With `typo`, the operator must first cancel a wrong name. */
  readonly slip?: 'alias' | 'typo'
  /** The time that the operator takes to install a new host. */
  readonly installMs?: number
  readonly interruptions?: readonly Interruption[]
}

export const MEMBER_ACTIONS = ['add', 'addObserver', 'remove', 'refresh', 'renew'] as const

/** An operator starts a task in a generated ensemble, unless one is running already. The next command starts. */
export interface MemberCommand extends MemberTask {
  readonly kind: 'member'
  /** These voters lose their power first. No command starts them until the operator has finished. */
  readonly lost?: readonly ServerId[]
  /** The workstations cannot reach this member for `HIDDEN_MS`, although its peers can. */
  readonly hidden?: ServerId
  /** Leaves a removed host running, or lets it boot again. */
  readonly keepsOld?: true
  readonly colleague?: Colleague
  /** The first operator makes these edits before the task. */
  readonly edits?: readonly Edit[]
}

/** An edit of the directory of `zab init`. It has no effect unless the server has a folder. */
export interface Edit {
  readonly kind: (typeof EDITS)[number]
  readonly server: ServerId
  /** If the edit stops a command, the operator discards it, instead of moving it into the source. */
  readonly isDiscarded?: true
}

/** Three edits of the source, and then those of a folder. Only the kinds that begin with `folder` may stop a command. */
export const EDITS = [
  ...(['commonSetting', 'ownSetting', 'authority', 'oldCopy', 'form', 'serverLine'] as const),
  ...(['folderSetting', 'folderOmission', 'folderAuthority', 'deletion'] as const),
] as const

/** This time exceeds the wait of `zab member` before it treats a voter as dead. */
export const HIDDEN_MS = 15_000

/** A second operator, who works at the same time as the first. */
export interface Colleague {
  /** By default, the colleague makes the same change as the first operator. */
  readonly task?: MemberTask
  /** The colleague starts when the first operator reaches this moment, and by default at once. */
  readonly after?: Moment
  /** The colleague uses another machine, whose copy of the directory dates from `zab init` or the colleague's last task. */
  readonly hasCopy?: true
}

/**
 * The points in an operator's command at which a fault can strike. At `issue` it has written a folder, and at `exit` it
 * has printed its result. The capitalized ones are steps of `zab member`, at which it is sending the step's request, if
 * any.
 */
export const MOMENTS = ['start', 'issue', 'Enlist', 'Await', 'Promote', 'Remove', 'Done', 'exit'] as const

export type Moment = (typeof MOMENTS)[number]

/** A command is killed when it has reached the moment, then had `effects` more, and then run for `ms`. */
export interface Interruption {
  readonly after: Moment
  /** An effect changes or syncs a file, or writes to a socket. */
  readonly effects?: number
  readonly ms?: number
  /** The workstation loses its power instead, which also ends a colleague's command there. */
  readonly isPowerCut?: true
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
  /** Each strikes one run of a command, in this order. The operator then repeats that command. */
  readonly commandFaults?: readonly CommandFault[]
  readonly repetition?: Repetition
  /** In a generated ensemble, a restore replaces the host of `server` with a new one. */
  readonly isMoved?: true
  /** These strike `zab init --for-restore`, and any that remain the final `zab member refresh`. */
  readonly interruptions?: readonly Interruption[]
}

/** A fault of `zab backup` or `zab restore`. */
export interface CommandFault {
  readonly command: 'backup' | 'restore'
  /** By default, the fault strikes on any machine. */
  readonly server?: ServerId
  /** A full disk lasts until the command has ended. */
  readonly how: 'kill' | 'powerCut' | 'fullDisk'
  /** The number of changes and syncs before the fault. If the command ends first, a power cut directly follows it. */
  readonly effects: number
}

/** The operator runs a server's `zab restore` command again, after the restored ensemble has acknowledged writes. */
export interface Repetition {
  readonly server: ServerId
  /** The servers that the operator stops first. By default, only those that are to miss the writes. */
  readonly stops?: 'own' | 'all'
  /** The stopped server has lost its data, which tempts the operator to restore it. */
  readonly isWiped?: true
}

export const RUNBOOK_STEPS = ['stop', 'moveFiles', 'restore', 'setId', 'start'] as const

export type RunbookStep = (typeof RUNBOOK_STEPS)[number]

/** The runbooks that also apply to an ensemble from `zab init`. */
export const GENERATED_RUNBOOKS: readonly Operation['runbook'][] = ['acceptLoss', 'restore']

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
