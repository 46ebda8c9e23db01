/** Runs Z3 from npm in the current process. */
import type { Z3_context, Z3_solver, Z3LowLevel } from 'z3-solver'
import type { SolverResponse, Check, SolverVerdict } from './engine.js'

/** A Z3 instance. Each check uses a fresh context, so earlier checks cannot affect its result. */
export interface Z3 {
  readonly version: string
  readonly check: (check: Check) => Promise<SolverResponse>
}

/** Converts a `Z3_lbool` to a verdict. */
const verdictOf = (value: number): SolverVerdict => (value === -1 ? 'unsat' : value === 1 ? 'sat' : 'unknown')

type Api = Z3LowLevel['Z3']

/** Loads Z3. Rejects if z3-solver is not installed. */
export const loadZ3 = async (): Promise<Z3> => {
  const { init, Z3_error_code } = await import('z3-solver')
  const { Z3 } = await init()

  /** Runs one satisfiability check in a fresh context. Throws if Z3 cannot parse the text. */
  const check = async ({ text, assumptions, seed, timeoutMs }: Check): Promise<SolverResponse> => {
    const context = makeContext(Z3, seed, timeoutMs)
    try {
      const solver = Z3.mk_solver(context)
      Z3.solver_inc_ref(context, solver)
      // Avoid eval_smtlib2_string. It reads its input from stack memory that has been reused, so it may check the wrong
      // formula.
      Z3.solver_from_string(context, solver, text)
      const error = Z3.get_error_code(context)
      if (error !== Z3_error_code.Z3_OK) throw new Error(Z3.get_error_msg(context, error))
      return await solve(Z3, context, solver, assumptions)
    } finally {
      Z3.del_context(context)
    }
  }
  return { version: Z3.get_full_version(), check }
}

/** Creates a Z3 context with the given random seed and time limit. */
const makeContext = (Z3: Api, seed: number, timeoutMs: number): Z3_context => {
  Z3.global_param_set('smt.random_seed', String(seed))
  Z3.global_param_set('sat.random_seed', String(seed))
  Z3.global_param_set('timeout', String(timeoutMs))
  const config = Z3.mk_config()
  const context = Z3.mk_context(config)
  Z3.del_config(config)
  return context
}

/** Checks the solver's assertions. Each assumption names a Boolean constant that enables one hypothesis. */
const solve = async (
  Z3: Api,
  context: Z3_context,
  solver: Z3_solver,
  assumptions: Check['assumptions'],
): Promise<SolverResponse> => {
  const bool = Z3.mk_bool_sort(context)
  const labels = assumptions.map((name) => Z3.mk_const(context, Z3.mk_string_symbol(context, name), bool))
  const hasLabels = labels.length > 0
  const startMs = performance.now()
  const checking = hasLabels ? Z3.solver_check_assumptions(context, solver, labels) : Z3.solver_check(context, solver)
  const verdict = verdictOf(await checking)
  const ms = performance.now() - startMs
  return {
    verdict,
    reason: verdict === 'unknown' ? Z3.solver_get_reason_unknown(context, solver) : '',
    core: verdict === 'unsat' && hasLabels ? unsatCoreOf(Z3, context, solver) : [],
    model: verdict === 'sat' ? Z3.model_to_string(context, Z3.solver_get_model(context, solver)) : '',
    ms,
  }
}

/** Returns the names of the assumptions that Z3 used to show unsatisfiability. */
const unsatCoreOf = (Z3: Api, context: Z3_context, solver: Z3_solver): readonly string[] => {
  const core = Z3.solver_get_unsat_core(context, solver)
  return Array.from({ length: Z3.ast_vector_size(context, core) }, (_, index) =>
    Z3.ast_to_string(context, Z3.ast_vector_get(context, core, index)),
  )
}
