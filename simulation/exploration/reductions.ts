/** The state-space reductions. Each soundness argument is next to the reduction's implementation. */

/** Each reduction omits states or transitions without changing the verdict. */
export interface Reductions {
  /** Explores only one fsync per server state: the one that ends at the first write that the server is waiting for. */
  readonly syncWhatIsAwaited: boolean
  /**
   * Once no more restarts are allowed, a non-leader fsyncs its writes immediately. This applies only if the server's
   * sole reaction to the fsync is to send messages.
   */
  readonly syncsAtOnce: boolean
  /**
   * Partial-order reduction: receives a message immediately if it changes only the in-memory state of the receiver's
   * current role.
   */
  readonly invisibleArrivalsFirst: boolean
  /** Merges abstract states that differ only in facts that no future step reads. */
  readonly deadVariableProjection: boolean
  /** Skips a state that a shorter path already reached with no more timeouts, restarts or other bounded actions. */
  readonly subsumption: boolean
  /** Merges states that differ only by a permutation of server ids. */
  readonly symmetry: boolean
  /** Drops election notifications that can no longer have an effect. */
  readonly deadNotifications: boolean
}

/**
 * Returns the reductions that are sound if server ids matter. Votes compare them, and `Bounds.damaged` lists them. Only
 * symmetry is then unsound.
 *
 * The other reductions cannot change a vote. A server votes with its in-memory epoch and history. After the election,
 * it replies to other servers with the vote that won. Neither vote depends on what those reductions change: unsynced
 * writes, leader or learner state, the abstract state and the remaining budget. A write leads to the same in-memory
 * state whether it is fsynced before or after the server leaves its role.
 */
export const withoutSymmetry = (reductions: Reductions): Reductions => ({ ...reductions, symmetry: false })

export const noReductions: Reductions = {
  syncWhatIsAwaited: false,
  syncsAtOnce: false,
  invisibleArrivalsFirst: false,
  deadVariableProjection: false,
  subsumption: false,
  symmetry: false,
  deadNotifications: false,
}

export const allReductions: Reductions = {
  syncWhatIsAwaited: true,
  syncsAtOnce: true,
  invisibleArrivalsFirst: true,
  deadVariableProjection: true,
  subsumption: true,
  symmetry: true,
  deadNotifications: true,
}
