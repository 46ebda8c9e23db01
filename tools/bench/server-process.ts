/** Runs one server in its own process group. */
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { logFile, serverEnvironment, zooCfgFile } from '../local/child.js'
import type { ServerPlan } from '../local/layout.js'
import type { Contender } from './options.js'

export interface ServerProcess {
  /**
   * The process id, which is also the process group id. If a wrapper command starts the server, the group contains
   * both.
   */
  readonly pid: number
  readonly isRunning: () => boolean
  readonly ended: Promise<void>
  readonly signal: (name: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT') => void
}

/** Spawns a server and appends its output to its log file. Rejects if the program cannot start. */
export const startServerProcess = async (plan: ServerPlan, contender: Contender): Promise<ServerProcess> => {
  const [program = '', ...args] = contender.command(zooCfgFile(plan))
  const log = openSync(logFile(plan), 'a')
  const child = spawn(program, args, {
    cwd: plan.directory,
    // A zab server exits when its stdin closes, so it cannot outlive the benchmark.
    stdio: ['pipe', log, log],
    env: serverEnvironment(),
    detached: true,
  })
  closeSync(log)
  // A broken pipe must not crash the benchmark. `ended` reports the server's exit.
  child.stdin?.on('error', () => undefined)
  let isRunning = true
  const ended = new Promise<void>((resolve) => {
    child.once('close', () => {
      isRunning = false
      resolve()
    })
  })
  const { pid } = child
  // A failed spawn has no process id. Its reason arrives later, as an `error` event.
  if (pid === undefined) {
    const reason = await new Promise<Error>((resolve) => child.once('error', resolve))
    throw new Error(`${program}: ${reason.message}`)
  }
  return {
    pid,
    isRunning: () => isRunning,
    ended,
    signal: (name) => {
      if (!isRunning) return
      killGroup(pid, name)
    },
  }
}

/** Sends a signal to the process group that `pid` leads. */
const killGroup = (pid: number, name: NodeJS.Signals): void => {
  try {
    process.kill(-pid, name)
  } catch {
    // The process has already exited.
  }
}
