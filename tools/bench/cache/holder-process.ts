/** Runs a program that holds a cache. holder.ts describes its commands. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** The time limit of one command. */
const LIMIT_MS = 300_000

export interface Holder {
  /** The id of the process, and of its group. */
  readonly pid: number
  /** Sends a command. Rejects unless the program responds in time, and with the expected number. */
  readonly execute: (command: string, expected: number) => Promise<void>
  readonly signal: (signal: 'SIGSTOP' | 'SIGCONT') => void
  /** Ends the program, and waits until it has exited. */
  readonly close: () => Promise<void>
}

/** Starts the program. The caller must close it. */
export const startHolder = (name: string, [program = '', ...args]: readonly string[], stop: AbortSignal): Holder => {
  const child = spawn(program, args, {
    stdio: ['pipe', 'pipe', 'inherit'],
    // The benchmark measures CPU time per process group.
    detached: true,
    signal: stop,
    killSignal: 'SIGKILL',
  })
  // An abort or a broken pipe must not crash this process. Both end the child's output, which is reported below.
  const ended = once(child, 'close').catch(() => undefined)
  child.stdin.on('error', () => undefined)
  child.on('error', () => undefined)
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  return {
    pid: child.pid ?? 0,
    execute: async (command, expected) => {
      const timer = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS)
      child.stdin.write(`${command}\n`)
      const line = await lines.next().finally(() => clearTimeout(timer))
      if (line.done === true) throw new Error(`${name} timed out or exited during "${command}"`)
      if (line.value !== `${expected}`) throw new Error(`${name} counted ${line.value} of ${expected} in "${command}"`)
    },
    signal: (signal) => void child.kill(signal),
    close: async () => {
      child.kill('SIGKILL')
      await ended
    },
  }
}
