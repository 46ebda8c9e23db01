/** The interface to an SMT solver. Requests and responses are sent between processes as JSON. */

/** One satisfiability check. */
export interface Check {
  /** SMT-LIB 2 declarations and assertions. */
  readonly text: string
  /** Boolean assumption literals. An unsat core is a subset of them. */
  readonly assumptions: readonly string[]
  readonly seed: number
  readonly timeoutMs: number
}

export type SolverVerdict = 'unsat' | 'sat' | 'unknown'

export interface SolverResponse {
  readonly verdict: SolverVerdict
  /** The solver's explanation of an `unknown` verdict. */
  readonly reason: string
  /** The unsat core, if the verdict is `unsat`. */
  readonly core: readonly string[]
  /** The model, if the verdict is `sat`. */
  readonly model: string
  readonly ms: number
}

export interface Engine {
  /** The solver's name and version. */
  readonly name: string
  /** Queues a check. The engine limits concurrency. The verdict is `unknown` if the solver does not respond. */
  readonly check: (check: Check) => Promise<SolverResponse>
  /** Kills all solver processes. Pending checks may never resolve. */
  readonly close: () => void
}
