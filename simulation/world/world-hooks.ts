/** The hooks through which a checker watches a world. */
import type { ClientOperation, Notice } from '../../src/client/protocol.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable } from '../../src/core/effect.js'
import type { ServerConfig } from '../../src/server/config.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { Now, ServerEvent } from '../../src/server/event.js'
import type { ServerStep } from '../../src/server/server.js'
import type { Server } from '../../src/server/state.js'
import type { Request } from '../../src/service/request.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { Call } from '../../model/consistency/history/history.js'
import type { Command } from './command.js'
import type { Recovered } from './disks/contents.js'

/** Reports a violation, with the id of the violated clause, action or property. */
export type Report = (clause: string, what: string) => void

/** Reports a violation of TOTAL, the property that a server's code never throws. */
export const reportException = (report: Report, id: ServerId, error: unknown): void =>
  report('TOTAL', `server ${id} threw: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)

/** One step of one server. */
export interface WorldStep extends Pick<ServerStep, 'effects' | 'clauses'> {
  readonly id: ServerId
  readonly config: ServerConfig
  readonly event: ServerEvent
  /** The time on the server's own clock, which may drift or jump. */
  readonly now: Now
  readonly before: Server
  readonly after: Server
}

/** A hook may read the world and report violations. It draws no random numbers and schedules nothing. */
export interface WorldHooks {
  /** Called before a command runs. */
  readonly beforeCommand?: (command: Command) => void
  /** Called after each scheduled event, which may be any number of steps. */
  readonly afterEvent?: () => void
  /** Called before the first step of a process, with the state that it has recovered from its disk. */
  readonly started?: (id: ServerId, recovered: Recovered) => void
  /** Called when a server has computed a step, before any of its effects. */
  readonly beforeEffects?: (step: WorldStep) => void
  /** Called before each effect that takes place. A crash can prevent the remaining effects of a step. */
  readonly beforeEffect?: (id: ServerId, effect: ServerEffect) => void
  /** Called after the last effect of a step, unless the process has stopped. */
  readonly stepped?: (step: WorldStep) => void
  /** Called when a write becomes durable. If a crash interrupts it, `durable` is the part that has happened. */
  readonly stored?: (id: ServerId, durable: Durable<Transaction>) => void
  /** Called when an fsync completes, even if the process is paused. */
  readonly synced?: (id: ServerId) => void
  /** Called when a process stops and loses its volatile state. */
  readonly stopped?: (id: ServerId) => void
  /** Called for each step of a leader that has resigned. It has `stopped`, except for its final vote (ELEC-14). */
  readonly resigned?: (step: WorldStep) => void
  /** Called before a client sends a request, including internal requests such as pings. Excludes raw clients. */
  readonly clientSending?: (client: string, request: Request) => void
  /** Called when a client notifies its application. `call` is the call that the notice completes, if any. */
  readonly clientNotified?: (client: string, notice: Notice<ClientOperation>, call: Call | undefined) => void
}
