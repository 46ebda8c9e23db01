/** Runs `zab` commands inside the test process, which is much faster than spawning a process. */
import { Command } from 'commander'
import { vi } from 'vitest'
import type { AddCommand } from '../../tools/cli/command.js'
import { STOP_SIGNALS } from '../../tools/cli/command.js'

export interface CapturedOutput {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

/** Calls `run` and returns its exit code, stdout and stderr. */
export const captureOutput = async (run: () => Promise<number>): Promise<CapturedOutput> => {
  let [stdout, stderr] = ['', '']
  const keep =
    (add: (text: string) => void) =>
    (text: unknown, ...rest: readonly unknown[]): boolean => {
      add(String(text))
      const written = rest.at(-1)
      // Call the optional completion callback of `write`.
      if (typeof written === 'function') Reflect.apply(written, undefined, [])
      return true
    }
  const spies = [
    vi.spyOn(process.stdout, 'write').mockImplementation(keep((text) => (stdout += text))),
    vi.spyOn(process.stderr, 'write').mockImplementation(keep((text) => (stderr += text))),
  ]
  const handlers = STOP_SIGNALS.map((name) => ({ name, before: process.listeners(name) }))
  try {
    const status = await run()
    return { status, stdout, stderr }
  } finally {
    for (const spy of spies) spy.mockRestore()
    // A command leaves its signal handlers to the exit of the process. Here they would pile up until Node warns.
    for (const { name, before } of handlers)
      for (const handler of process.listeners(name)) if (!before.includes(handler)) process.off(name, handler)
  }
}

/** Runs one command and captures its output. Rejects if the arguments cannot be parsed. */
export const runCommand = (add: AddCommand, args: readonly string[]): Promise<CapturedOutput> =>
  captureOutput(async () => {
    let status = -1
    const program = new Command('zab')
    add(program, (exitCode) => {
      status = exitCode
    })
    for (const command of program.commands) command.exitOverride()
    await program.parseAsync([...args], { from: 'user' })
    return status
  })
