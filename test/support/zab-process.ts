/** `zab` commands as they are shipped: built, which starts in a third of the time that sources need. */
import type { ChildProcess } from 'node:child_process'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { build, ROOT } from './server-process.js'
import { untilTrue, within } from './wait.js'

/** Detects a hang. Some commands compute for more than a minute on a busy machine. */
const COMMAND_TIMEOUT_MS = 240_000

export interface ZabProcess {
  /** Resolves when its output has that. */
  readonly says: (what: RegExp) => Promise<void>
  /** What it has said and ended with, by itself. */
  readonly ended: () => Promise<Ended>
  /** The same after Ctrl-C. */
  readonly interrupt: () => Promise<Ended>
}

export interface Ended {
  readonly code: number | string
  readonly output: string
}

/** What Node is given to run a program of cli/, named like its source without the ending. */
export const programOf = (name: string): readonly string[] => {
  build()
  return [join(ROOT, 'dist/cli', `${name}.js`)]
}

/** A command that ends by itself, waited for. */
export const runZab = (...words: readonly string[]) => runZabIn({}, ...words)

/** The same with more variables in its environment. */
export const runZabIn = (more: Readonly<Record<string, string>>, ...words: readonly string[]) =>
  spawnSync(process.execPath, [...programOf('main'), ...words], {
    cwd: ROOT,
    encoding: 'utf8',
    env: { ...process.env, ...more },
  })

/** A command that runs until it is interrupted. `through`: a command that becomes the one that follows it, in a world of its own. */
export const startZab = (words: readonly string[], through: readonly string[] = []): ZabProcess => {
  const [program = '', ...rest] = [...through, process.execPath, ...programOf('main'), ...words]
  const child: ChildProcess = spawn(program, rest, { stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = once(child, 'close').then(([code, signal]: unknown[]) =>
    typeof code === 'number' ? code : String(signal),
  )
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: unknown) => (output += String(chunk)))
  onTestFinished(() => void child.kill('SIGKILL'))
  const end = async (): Promise<Ended> => ({
    code: await within(`the end of zab ${words[0] ?? ''}`, ended, COMMAND_TIMEOUT_MS),
    output,
  })
  return {
    says: (what) => untilTrue(`zab ${words[0] ?? ''} says ${what}`, () => what.test(output)),
    ended: end,
    interrupt: () => {
      child.kill('SIGINT')
      return end()
    },
  }
}
