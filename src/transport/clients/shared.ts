/** The options of the client port, and what its connections share. */
import type { StatisticsRecorder } from '../../admin/client-statistics.js'
import type { FourLetterResponse } from '../../admin/commands.js'
import type { FourLetterWord } from '../../admin/four-letter-words.js'
import type { Limits } from '../../configuration/limits.js'
import type { Backlog } from '../../host/runtime/backlog.js'
import type { EndingLog } from '../../host/runtime/endings.js'
import type { LoopTurn } from '../../host/runtime/loop-turn.js'
import type { BufferLimits } from '../../host/runtime/memory.js'
import type { ServerEvent } from '../../server/event.js'
import type { ReplyEncoder } from '../../wire/large-reply.js'
import type { Budgets, Connection } from '../connection.js'
import type { Retention } from './retention.js'

export interface ClientPortOptions {
  /** Maximum frame length (`jute.maxbuffer`). */
  readonly maxFrameBytes: number
  /** Maximum connections per address (`maxClientCnxns`). 0 means unlimited. */
  readonly maxConnectionsPerHost: number
  /** Maximum connections in total, derived from `maxCnxns` and the file descriptor limit. */
  readonly maxConnections: number
  readonly dispatch: (event: ServerEvent) => void
  /** False while the server would refuse a session, but may soon grant one again. Defaults to true. */
  readonly isHandshakeUseful?: () => boolean
  /** Returns the response to a four-letter word. Only `stmk` uses `argument`. */
  readonly respondToWord: (word: FourLetterWord, argument: bigint) => FourLetterResponse
  /** While it is full, only pings and logins are dispatched. */
  readonly backlog: Backlog
  readonly buffers: BufferLimits
  readonly limits: Limits
  readonly turn: LoopTurn
  readonly statistics: StatisticsRecorder
  readonly log: EndingLog
}

export interface Shared extends ClientPortOptions {
  /** The connections that `takeActive` returns next. */
  readonly active: Set<Connection>
  readonly encoder: ReplyEncoder
  readonly budgets: Budgets
  readonly retention: Retention
}
