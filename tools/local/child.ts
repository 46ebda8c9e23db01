/** Runs one server as a child process, with its output in a log file. */
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { FILE_MODE } from '../../src/shell/storage/file-system.js'
import type { ServerPlan } from './layout.js'

export interface Child {
  readonly plan: ServerPlan
  readonly isRunning: () => boolean
  /** Resolves when the process exits, to a reason such as `exit code 1`, `signal SIGKILL` or a spawn error. */
  readonly ended: Promise<string>
  /** Sends SIGTERM, then SIGKILL after `limitMs`. Resolves when the process has exited. */
  readonly stop: (limitMs: number) => Promise<void>
}

const LOG = 'server.log'

/** Makes a server exit when its standard input closes, so that it does not outlive its parent. */
const EXIT_ON_STDIN_END = 'ZAB_EXIT_ON_STDIN_END'

/**
 * Returns the environment of a child server. NODE_EXTRA_CA_CERTS is cleared, because Node would otherwise spend 50 ms
 * loading root certificates. Servers trust only the CAs in zoo.cfg.
 */
export const serverEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  NODE_EXTRA_CA_CERTS: undefined,
  [EXIT_ON_STDIN_END]: '1',
})

/** Returns the path of the file that receives a server's output. */
export const logFile = (plan: ServerPlan): string => path.join(plan.directory, LOG)

/** Returns the path of a server's zoo.cfg. */
export const zooCfgFile = (plan: ServerPlan): string => path.join(plan.directory, 'zoo.cfg')

/** Spawns a server. `server` holds the Node arguments that precede the path of zoo.cfg. */
export const startChild = (plan: ServerPlan, server: readonly string[]): Child => {
  const log = openLog(plan)
  const child = spawn(process.execPath, [...server, zooCfgFile(plan)], {
    // The stdin pipe closes when this process dies, which stops the server. A separate process group shields the server
    // from Ctrl-C, so that this process can stop the servers in order.
    stdio: ['pipe', log ?? 'ignore', log ?? 'ignore'],
    detached: true,
    env: serverEnvironment(),
  })
  if (log !== undefined) closeSync(log)
  const ended = endOf(child)
  let isRunning = true
  void ended.then(() => {
    isRunning = false
  })
  const stop = async (limitMs: number): Promise<void> => {
    child.kill('SIGTERM')
    const timer = setTimeout(() => child.kill('SIGKILL'), limitMs)
    await ended
    clearTimeout(timer)
  }
  return { plan, isRunning: () => isRunning, ended, stop }
}

/** Opens the log file. If that fails, for example on a full disk, the server runs without one. */
const openLog = (plan: ServerPlan): number | undefined => {
  try {
    return openSync(logFile(plan), 'a', FILE_MODE)
  } catch {
    return undefined
  }
}

/** Resolves to a description of how the process ended, or why it could not start. */
const endOf = (child: ChildProcess): Promise<string> =>
  new Promise((resolve) => {
    child.on('error', (error) => resolve(error.message))
    child.on('exit', (code, signal) => resolve(signal === null ? `exit code ${code ?? '?'}` : `signal ${signal}`))
    // Ignore a broken pipe, because the `exit` event already reports that the child died.
    child.stdin?.on('error', () => undefined)
  })

const SHOWN_LINES = 5

/** Returns the last lines of a server's log file, or none if it is unreadable. */
export const lastLogLines = (plan: ServerPlan): readonly string[] => {
  try {
    return readFileSync(logFile(plan), 'utf8').trimEnd().split('\n').slice(-SHOWN_LINES)
  } catch {
    return []
  }
}
