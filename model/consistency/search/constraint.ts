/** A condition that an order of operations must meet in addition to the sequential model. */
import type { Zxid } from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Result } from '../../sequential/result.js'
import type { Operation } from '../../sequential/service.js'
import type { Call } from '../history/history.js'
import type { ZxidOrder } from './zxid-order.js'

/** The part of the order that the search has built so far. */
export interface Prefix {
  readonly calls: ReadonlySet<Call>
  readonly zxids: ZxidOrder
}

/** An operation that the sequential model has executed. */
export interface ModelStep {
  readonly session: SessionId
  readonly operation: Operation
  /** Undefined for a session expiry. */
  readonly call: Call | undefined
  readonly zxid: Zxid
  readonly result: Result
  /** The ephemeral nodes that the operation deleted by closing its session. */
  readonly released: readonly string[]
}

/** The search runs these functions in reverse order when it backtracks. */
export type UndoLog = (() => void)[]

/** A stateless constraint needs only `allows`. A stateful constraint must not be shared between searches. */
export interface Constraint {
  /** Returns whether the call may come next. */
  readonly allows: (call: Call, prefix: Prefix) => boolean
  /** True if the position of this read affects later operations, so that the search must try every position. */
  readonly isSensitiveTo?: (call: Call) => boolean
  /** Records a step that is about to be appended to the order. Returns false if the step violates the constraint. */
  readonly apply?: (step: ModelStep, prefix: Prefix, undo: UndoLog) => boolean
  /** Returns whether the order may end here. */
  readonly isComplete?: () => boolean
  /** Returns a memoization key for the constraint's state. The key need not encode which calls are in the prefix. */
  readonly key?: () => string
}
