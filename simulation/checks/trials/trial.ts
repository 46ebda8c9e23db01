/** What a trial works with: a copy of one server, and the events of its peers. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification } from '../../../src/core/message.js'
import * as Core from '../../../src/core/peer.js'
import { MAX_COUNTER } from '../../../src/core/zxid.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Notified, Now, ServerEvent } from '../../../src/server/event.js'
import type { Server } from '../../../src/server/state.js'
import type { WriteRequest } from '../../../src/service/request.js'
import type { Program } from '../../world/machines/node.js'
import type { Random } from '../../world/random.js'
import type { WorldStep } from '../../world/world-hooks.js'
import { syncedOf } from '../members.js'

export interface Trial {
  /** Returns whether the trial can start from this step. It runs for every step, so it must be cheap. */
  readonly isPossible: (step: WorldStep) => boolean
  readonly run: (bench: Bench) => void
}

export interface Bench {
  readonly step: WorldStep
  readonly random: Random
  /** Returns a server in this state, whose settings differ from the real one's by `settings`. */
  readonly copy: (server: Server, settings?: Partial<ServerConfig>) => Copy
  /** Reports `clause` unless the values are equal. */
  readonly expect: (clause: string, subject: string, actual: unknown, expected: unknown) => void
}

/** A server whose effects are not performed. Its clock stands still. */
export class Copy {
  constructor(
    private readonly program: Program,
    readonly config: ServerConfig,
    public server: Server,
    private readonly now: Now,
  ) {}

  /** Runs one step, and returns its effects. */
  receive(event: ServerEvent): readonly ServerEffect[] {
    const { effects, server } = this.program.step(this.config, this.server, event, this.now)
    this.server = server
    return effects
  }

  /** Returns a notification in this server's round, with its members. By default, it has no effect on an election. */
  notificationFrom(from: ServerId, change: Partial<Notification> = {}): Notified {
    const { configuration, currentEpoch, round } = this.server.peer
    const notification: Notification = {
      state: 'OBSERVING',
      round,
      vote: { leader: from, zxid: this.server.lastProcessed, peerEpoch: currentEpoch },
      configurationVersion: configuration.lastSeen.version,
      ...(this.config.core.reconfiguration === 'Enabled' && { configuration: configuration.lastSeen }),
      ...change,
    }
    return { kind: 'Notified', from, notification }
  }

  /** Lets a member forward a write to this leader. The first one must create the session. */
  forward(request: WriteRequest): readonly ServerEffect[] {
    const packet = { type: 'REQUEST', request: { sessionId: SESSION, cxid: 1, request, ids: [] } } as const
    return this.receive({ kind: 'Received', from: forwarderOf(this.server) ?? 0, side: 'learner', packet })
  }
}

/** No server of a world issues this id. */
const SESSION = (0x7fn << 56n) | 1n

export const CREATE_SESSION: WriteRequest = { op: 'createSession', timeoutMs: 4000 }

const forwarderOf = (server: Server): ServerId | undefined =>
  syncedOf(server).find((learner) => server.peer.configuration.lastSeen.members.some(({ id }) => id === learner))

/** More transactions than any trial proposes. */
const SPARE_ZXIDS = 100

/** Returns whether a timer has fired on a leader that has its lease, a member to forward writes, and zxids for them. */
export const isReadyLeader = ({ after, config, event }: WorldStep): boolean =>
  event.kind === 'TimerFired' &&
  after.leadership !== undefined &&
  after.lease.endedAtMs === undefined &&
  after.deferred.length === 0 &&
  forwarderOf(after) !== undefined &&
  (Core.nextZxid(config.core, after.peer)?.counter ?? MAX_COUNTER) < MAX_COUNTER - SPARE_ZXIDS

/** Returns true in one of `count` calls, on average. */
export const isOneIn = (random: Random, count: number): boolean => random.below(count) === 0
