/** Runs `zab` commands from the build, which starts three times faster than the TypeScript sources. */
import type { ChildProcess } from 'node:child_process'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { COMMAND_TIMEOUT_MS, SHORT_LIVED } from './campaign.js'
import { build, ROOT } from './server-process.js'
import { untilTrue, within } from './wait.js'

export interface ZabProcess {
  /** Resolves when the output matches the pattern. */
  readonly waitForOutput: (pattern: RegExp) => Promise<void>
  /** Returns the output so far. */
  readonly output: () => string
  /** Waits for the process to exit and returns its exit code and output. */
  readonly waitForExit: () => Promise<ExitResult>
  /** Sends SIGINT and waits for the process to exit. */
  readonly interrupt: () => Promise<ExitResult>
}

export interface ExitResult {
  readonly code: number | string
  readonly output: string
}

/** Builds the project if necessary, and returns the path of the `zab` program. */
export const zabProgram = (): string => {
  build()
  return join(ROOT, 'dist/bundle/main.js')
}

/** Runs a command synchronously. */
export const runZab = (...args: readonly string[]) => runZabWithEnv({}, ...args)

/** Runs a command synchronously with additional environment variables. */
export const runZabWithEnv = (extraEnv: Readonly<Record<string, string>>, ...args: readonly string[]) =>
  spawnSync(process.execPath, [...SHORT_LIVED, zabProgram(), ...args], {
    cwd: ROOT,
    encoding: 'utf8',
    env: { ...process.env, ...extraEnv },
  })

/** Starts a command in the background. `wrapper` is a command prefix, such as `unshare`. */
export const startZab = (args: readonly string[], wrapper: readonly string[] = []): ZabProcess =>
  startInstallation([...wrapper, process.execPath, ...SHORT_LIVED, zabProgram()], args)

/** Starts a command of any installation of `zab` in the background. `launcher` is the command line before `args`. */
export const startInstallation = (launcher: readonly string[], args: readonly string[], cwd?: string): ZabProcess => {
  const [program = '', ...rest] = [...launcher, ...args]
  const child: ChildProcess = spawn(program, rest, { cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = once(child, 'close').then(([code, signal]: unknown[]) =>
    typeof code === 'number' ? code : String(signal),
  )
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: unknown) => (output += String(chunk)))
  onTestFinished(() => void child.kill('SIGKILL'))
  const end = async (): Promise<ExitResult> => ({
    code: await within(`zab ${args[0] ?? ''} to exit`, ended, COMMAND_TIMEOUT_MS),
    output,
  })
  return {
    waitForOutput: (pattern) => untilTrue(`zab ${args[0] ?? ''} prints ${pattern}`, () => pattern.test(output)),
    output: () => output,
    waitForExit: end,
    interrupt: () => {
      child.kill('SIGINT')
      return end()
    },
  }
}
