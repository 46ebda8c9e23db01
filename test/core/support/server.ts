/**
 * Steps a single core through scripted events. It has no network, disk or clock, so it can send what no correct
 * peer in the simulated world would.
 *
 * `side` names the role of the other end of a connection. Zxids are written as text, such as `1:2`.
 */
import type { CoreConfig, Limits } from '../../../src/core/config.js'
import { defaultLimits, defaultTiming } from '../../../src/core/config.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { staticConfiguration } from '../../../src/core/configuration.js'
import type { DurableState, Effect } from '../../../src/core/effect.js'
import type { Event } from '../../../src/core/event.js'
import type { FoundLog } from '../../../src/core/log-range.js'
import type { ConnectionSide, Entry, Notification, QuorumMessage, ServerState } from '../../../src/core/message.js'
import type { Peer } from '../../../src/core/peer.js'
import { initial, step } from '../../../src/core/peer.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { TimerName } from '../../../src/core/timer.js'
import type { Vote } from '../../../src/core/vote.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { emptyDisk } from '../../../simulation/refinement/disk.js'

/** The disk of a new server. */
export { emptyDisk }

export const ensembleOf = staticConfiguration

export interface Setting {
  readonly voters?: readonly ServerId[]
  readonly observers?: readonly ServerId[]
  readonly ensemble?: Configuration
  readonly rules?: Rules
  readonly limits?: Partial<Limits>
  readonly timing?: Partial<CoreConfig['timing']>
  readonly reconfiguration?: CoreConfig['reconfiguration']
  readonly disk?: Partial<DurableState<string>>
  /** Replaces the core's step function. */
  readonly step?: typeof step<string>
}

/** The setting that enables reconfiguration. */
export const enabled = { reconfiguration: 'Enabled' } as const

/** Returns a configuration with majority quorums. `version` has the form `epoch:counter`. */
export const configuration = (
  voters: readonly ServerId[],
  version = '0:0',
  observers: readonly ServerId[] = [],
): Configuration => ({ ...ensembleOf(voters, observers), version: z(version) })

/** Three voters in one group. The third has weight 0 (QUO-2). */
export const weightless: Configuration = {
  ...ensembleOf([1, 2, 3]),
  quorums: {
    kind: 'Hierarchical',
    groups: [
      {
        id: 1,
        members: [
          { id: 1, weight: 1 },
          { id: 2, weight: 1 },
          { id: 3, weight: 0 },
        ],
      },
    ],
  },
}

/** Parses a zxid such as `1:2`. */
export const z = (text: string): Zxid => {
  const [epoch = '', counter = ''] = text.split(':')
  return Zxids.zxid(Number(epoch), Number(counter))
}

/** Parses log entries. `1:2=x` has the transaction `x`, and `1:2` uses its zxid as the transaction. */
export const entries = (...texts: readonly string[]): readonly Entry<string>[] =>
  texts.map((text) => {
    const [zxid = '', transaction = zxid] = text.split('=')
    return { zxid: z(zxid), transaction }
  })

/** Parses one log entry, such as `1:2` or `1:2=x`. */
export const entry = (text: string): Entry<string> => {
  const [first] = entries(text)
  if (first === undefined) throw new Error('expected one log entry')
  return first
}

/** Returns a durable state with the given epochs and log entries. */
export const diskOf = (
  acceptedEpoch: number,
  currentEpoch: number,
  ...log: readonly string[]
): DurableState<string> => ({
  ...emptyDisk,
  acceptedEpoch,
  currentEpoch,
  entries: Sequences.fromArray(entries(...log)),
})

/** Returns a vote for `leader`. */
export const vote = (leader: ServerId, zxid = '0:0', peerEpoch = 0): Vote => ({ leader, zxid: z(zxid), peerEpoch })

/** A started core. Methods that send an event return `this` for chaining. */
export class Server {
  peer: Peer<string>
  readonly config: CoreConfig
  /** The effects that the last event produced and the clauses that it applied. */
  effects: readonly Effect<string>[] = []
  clauses: readonly string[] = []

  /** Starts server `self` from `setting.disk`. The default is an empty disk in an ensemble of voters 1, 2 and 3. */
  constructor(
    readonly self: ServerId,
    private readonly setting: Setting = {},
  ) {
    this.config = {
      self,
      ensemble: setting.ensemble ?? ensembleOf(setting.voters ?? [1, 2, 3], setting.observers),
      reconfiguration: setting.reconfiguration ?? 'Disabled',
      timing: { ...defaultTiming, ...setting.timing },
      limits: { ...defaultLimits, ...setting.limits },
      rules: setting.rules ?? rules,
    }
    this.peer = initial(this.config)
    this.on({ kind: 'Started', durable: { ...emptyDisk, ...setting.disk } })
  }

  /** Steps the core with one event, and keeps the new state, the effects and the clauses for inspection. */
  on(event: Event<string>): this {
    const { state, effects, clauses } = (this.setting.step ?? step)(this.config, this.peer, event)
    this.peer = state
    this.effects = effects
    this.clauses = clauses
    return this
  }

  receivesVote(
    from: ServerId,
    voted: Vote,
    round: number | bigint = 1,
    state: ServerState = 'LOOKING',
    hint?: Configuration,
  ): this {
    const notification: Notification = {
      state,
      vote: voted,
      round: BigInt(round),
      configurationVersion: hint?.version ?? Zxids.ZERO,
      ...(hint && { configuration: hint }),
    }
    return this.on({ kind: 'Notified', from, notification })
  }

  receives(from: ServerId, side: ConnectionSide, ...messages: readonly QuorumMessage<string>[]): this {
    for (const message of messages) this.on({ kind: 'Received', from, side, message })
    return this
  }

  connects(from: ServerId, side: ConnectionSide): this {
    return this.on({ kind: 'Connected', from, side })
  }

  loses(from: ServerId, side: ConnectionSide): this {
    return this.on({ kind: 'Disconnected', from, side })
  }

  /** Signals that more synchronization data has been transferred on the connection. */
  progresses(from: ServerId, side: ConnectionSide): this {
    return this.on({ kind: 'Progressed', from, side })
  }

  fires(timer: TimerName): this {
    return this.on({ kind: 'TimerFired', timer })
  }

  /** Marks all writes up to `token` as durable. */
  syncs(token = this.peer.nextToken - 1): this {
    return this.on({ kind: 'Persisted', token })
  }

  /** Delivers the result of searching the on-disk log for a learner's missing transactions. */
  finds(learner: ServerId, after: string, upTo: string, found: FoundLog): this {
    return this.on({ kind: 'LogSought', learner, range: { after: z(after), upTo: z(upTo) }, found })
  }

  submits(transaction: string): this {
    return this.on({ kind: 'Submitted', transaction })
  }

  reconfigures(configuration: Configuration, transaction = 'reconfig'): this {
    return this.on({ kind: 'Submitted', transaction, configuration })
  }

  /** Returns the quorum messages sent in the last step, each in the form `2: COMMIT 1:1`. */
  sent(): readonly string[] {
    return this.effects.flatMap((effect) =>
      effect.kind === 'Send' ? [`${effect.to}: ${showMessage(effect.message)}`] : [],
    )
  }

  /** Returns the election notifications sent in the last step. */
  notified(): readonly { readonly to: ServerId; readonly notification: Notification }[] {
    return this.effects.flatMap((effect) => (effect.kind === 'Notify' ? [effect] : []))
  }

  /** Returns the kind of each disk write issued in the last step. */
  written(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'Persist' ? [effect.durable.kind] : []))
  }

  /** Returns the versions of the committed (C) and last seen (S) configurations, as in `C 1:0 S 1:1`. */
  configurations(): string {
    const { committed, lastSeen } = this.peer.configuration
    return `C ${Zxids.show(committed.version)} S ${Zxids.show(lastSeen.version)}`
  }

  delivered(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'Deliver' ? [effect.entry.transaction] : []))
  }

  /** Returns whether the last step produced an effect of this kind. */
  did(kind: Effect<string>['kind']): boolean {
    return this.effects.some((effect) => effect.kind === kind)
  }

  /** Returns the timers set in the last step, each as its name and its delay in milliseconds. */
  set(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'SetTimer' ? [`${effect.timer} ${effect.afterMs}`] : []))
  }

  cancelled(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'CancelTimer' ? [effect.timer] : []))
  }

  /** Returns the connections closed in the last step, each in the form `learner 2`. */
  closed(): readonly string[] {
    return this.effects.flatMap((effect) => (effect.kind === 'Disconnect' ? [`${effect.side} ${effect.from}`] : []))
  }

  get role(): string {
    return this.peer.role.kind
  }

  get phase(): string {
    const { role } = this.peer
    return 'phase' in role ? role.phase.kind : role.kind
  }

  log(): readonly string[] {
    return Sequences.toArray(this.peer.history.entries).map(({ zxid }) => Zxids.show(zxid))
  }
}

/** Formats a quorum message, as in `COMMIT 1:1`. */
export const showMessage = (message: QuorumMessage<string>): string => {
  switch (message.type) {
    case 'FOLLOWERINFO':
      return `FOLLOWERINFO ${message.role} ${message.acceptedEpoch}`
    case 'ACKEPOCH':
      return `ACKEPOCH ${message.currentEpoch} ${Zxids.show(message.lastZxid)}`
    case 'LEADERINFO':
    case 'NEWLEADER':
      return `${message.type} ${message.epoch}`
    case 'PROPOSAL':
    case 'INFORM':
    case 'INFORMANDACTIVATE':
      return `${message.type} ${Zxids.show(message.entry.zxid)}`
    case 'UPTODATE':
      return message.type
    default:
      return `${message.type} ${Zxids.show(message.zxid)}`
  }
}

/** Builds a FOLLOWERINFO message. */
export const followerInfo = (acceptedEpoch: number, role: 'participant' | 'observer' = 'participant') =>
  ({ type: 'FOLLOWERINFO', role, acceptedEpoch, configurationVersion: Zxids.ZERO }) as const
/** Builds a LEADERINFO message that offers `epoch`. */
export const leaderInfo = (epoch: number) => ({ type: 'LEADERINFO', epoch }) as const
/** Builds an ACKEPOCH message with the learner's state summary. */
export const ackEpoch = (currentEpoch: number, lastZxid: string) =>
  ({ type: 'ACKEPOCH', currentEpoch, lastZxid: z(lastZxid) }) as const
/** Builds an ACK. A zxid with counter 0 acknowledges NEWLEADER. */
export const ack = (zxid: string) => ({ type: 'ACK', zxid: z(zxid) }) as const
/** Builds a PROPOSAL from an entry such as `1:2=x`. */
export const proposal = (text: string) => ({ type: 'PROPOSAL', entry: entry(text) }) as const
/** Builds an INFORM from an entry such as `1:2=x`. */
export const inform = (text: string) => ({ type: 'INFORM', entry: entry(text) }) as const
/** Builds a COMMIT for a zxid such as `1:2`. */
export const commit = (zxid: string) => ({ type: 'COMMIT', zxid: z(zxid) }) as const
/** Builds the first message of a sync batch. */
export const sync = (type: 'DIFF' | 'TRUNC' | 'SNAP', zxid: string) => ({ type, zxid: z(zxid) }) as const
/** Builds the NEWLEADER message that ends a sync batch. */
export const newLeader = (epoch: number) => ({ type: 'NEWLEADER', epoch }) as const
export const upToDate = { type: 'UPTODATE' } as const
/** Builds a PING with a zxid such as `1:2`. */
export const ping = (zxid: string) => ({ type: 'PING', zxid: z(zxid) }) as const

/** Returns server 3, elected with the vote of server 2 and waiting for FOLLOWERINFO. */
export const elected = (setting: Setting = {}): Server => {
  const server = new Server(3, setting)
  const { role, round } = server.peer
  // A server that is a quorum by itself may already have won the election.
  if (role.kind !== 'Looking') return server
  return server.receivesVote(2, role.proposal, round).fires('election.finalize')
}

/** Returns server 3, waiting for server 2 to acknowledge NEWLEADER. */
export const synchronizing = (
  setting: Setting = {},
  learner = { acceptedEpoch: 0, currentEpoch: 0, lastZxid: '0:0' },
): Server => {
  const server = elected(setting)
  server.connects(2, 'learner').receives(2, 'learner', followerInfo(learner.acceptedEpoch)).syncs()
  return server.receives(2, 'learner', ackEpoch(learner.currentEpoch, learner.lastZxid)).syncs()
}

/** Returns server 3 as the established leader of epoch 1, with server 2 in sync. */
export const established = (setting: Setting = {}): Server => synchronizing(setting).receives(2, 'learner', ack('1:0'))

/** Connects the given learner to an established leader and synchronizes the learner. Returns the leader. */
export const joins = (
  leader: Server,
  id: ServerId,
  role: 'participant' | 'observer' = 'participant',
  lastZxid = '0:0',
): Server => {
  const { phase } = leader.peer.role.kind === 'Leading' ? leader.peer.role : { phase: undefined }
  const epoch = phase?.kind === 'Broadcasting' ? phase.epoch : 0
  return (
    leader
      .connects(id, 'learner')
      // The learner reports epoch 0 in both messages. The ACK with counter 0 acknowledges NEWLEADER.
      .receives(id, 'learner', followerInfo(0, role), ackEpoch(0, lastZxid), ack(`${epoch}:0`))
  )
}

/** Returns server 1, connected to leader 3 and waiting for LEADERINFO. */
export const following = (setting: Setting = {}): Server => {
  const server = new Server(1, setting)
  const voted = vote(3, '9:9', 9)
  server.receivesVote(3, voted).receivesVote(2, voted)
  // A non-voter, or a server that lacks some votes, waits for the finalize timer.
  if (server.role === 'Looking') server.fires('election.finalize')
  return server.connects(3, 'leader')
}

/** Returns server 1 after it has sent ACKEPOCH for `epoch`. */
export const promised = (setting: Setting = {}, epoch = 1): Server =>
  following(setting).receives(3, 'leader', leaderInfo(epoch)).syncs()

/** Returns server 1, following server 3 in the broadcast phase of epoch 1. */
export const broadcasting = (setting: Setting = {}): Server =>
  promised(setting).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1)).syncs().receives(3, 'leader', upToDate)
