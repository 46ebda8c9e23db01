/** Runs Z3 from PATH in one process per check. */
import type { ChildProcess } from 'node:child_process'
import { spawn, spawnSync } from 'node:child_process'
import type { SolverResponse, Check, Engine, SolverVerdict } from './engine.js'
import { GRACE_MS } from './engine.js'

/** Returns Z3's version, or undefined if z3 is not on PATH. */
const findVersion = (): string | undefined => {
  const { status, stdout } = spawnSync('z3', ['--version'], { encoding: 'utf8', timeout: GRACE_MS })
  return status === 0 ? /(?<!\d)\d+\.\d+(\.\d+)*/.exec(stdout)?.[0] : undefined
}

/** Returns an engine that queues checks and runs at most `processes` at once, or undefined if z3 is not on PATH. */
export const nativeZ3 = (processes: number, graceMs = GRACE_MS): Engine | undefined => {
  const version = findVersion()
  if (version === undefined) return undefined
  const children = new Set<ChildProcess>()
  const queue: (() => void)[] = []
  /** Starts queued checks until the process limit is reached. */
  const startQueued = (): void => {
    while (children.size < processes) {
      const run = queue.shift()
      if (run === undefined) return
      run()
    }
  }
  return {
    name: `Z3 ${version} (z3 on PATH, ${processes} in parallel)`,
    check: (check) =>
      new Promise((resolve) => {
        queue.push(() => {
          const { child, response } = runSolver(check, graceMs)
          children.add(child)
          void response.then((given) => {
            children.delete(child)
            resolve(given)
            startQueued()
          })
        })
        startQueued()
      }),
    close: () => {
      for (const child of children) child.kill('SIGKILL')
    },
  }
}

/** Starts a solver process for one check. Kills it if it overruns its own timeout by `graceMs`. */
const runSolver = (
  check: Check,
  graceMs: number,
): { readonly child: ChildProcess; readonly response: Promise<SolverResponse> } => {
  const startMs = performance.now()
  const child = spawn('z3', optionsOf(check), { stdio: ['pipe', 'pipe', 'ignore'] })
  const response = new Promise<SolverResponse>((resolve) => {
    let output = ''
    const guard = setTimeout(() => {
      child.kill('SIGKILL')
      // A child process of the solver may keep the pipe open.
      child.stdout.destroy()
      end('the solver timed out')
    }, check.timeoutMs + graceMs)
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk
    })
    const end = (reason: string): void => {
      clearTimeout(guard)
      resolve(parseOutput(output, reason, performance.now() - startMs))
    }
    child.once('error', (error) => end(error.message))
    child.once('close', () => end(''))
    // The solver may exit before it reads all its input. The `close` handler reports that result.
    child.stdin.on('error', () => undefined)
    child.stdin.end(scriptOf(check))
  })
  return { child, response }
}

const optionsOf = ({ seed, timeoutMs }: Check): readonly string[] => [
  '-in',
  `-t:${timeoutMs}`,
  `smt.random_seed=${seed}`,
  `sat.random_seed=${seed}`,
]

/** Returns the SMT-LIB script for a check. With assumptions, the script also requests the unsat core. */
const scriptOf = ({ text, assumptions }: Check): string =>
  assumptions.length === 0
    ? `(set-logic UF)\n${text}\n(check-sat)\n`
    : `(set-option :produce-unsat-assumptions true)\n(set-logic UF)\n${text}\n(check-sat-assuming (${assumptions.join(' ')}))\n(get-unsat-assumptions)\n`

/**
 * Parses solver output: the verdict on the first line, then any unsat core as a parenthesized list. Any first line
 * other than `unsat` or `sat` yields `unknown`. `reason` is empty unless the process failed.
 */
const parseOutput = (output: string, reason: string, ms: number): SolverResponse => {
  const [first = '', ...rest] = output.trim().split('\n')
  const verdict: SolverVerdict = first === 'unsat' || first === 'sat' ? first : 'unknown'
  return {
    verdict,
    reason: verdict === 'unknown' ? reason || first || 'the solver produced no output' : '',
    core:
      verdict === 'unsat'
        ? rest
            .join(' ')
            .replace(/[()]/g, ' ')
            .split(/\s+/)
            .filter((word) => word !== '')
        : [],
    model: '',
    ms,
  }
}
