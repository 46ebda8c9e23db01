/** Builds a Lean project with its build tool, lake. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'

/** The texts of a Lean project, keyed by their relative path. */
export type Files = ReadonlyMap<string, string>

/** The result of running `lake build`. `output` combines both streams. */
export interface Build {
  readonly isSuccess: boolean
  readonly output: string
}

export interface BuildOptions {
  /** The number of Lean processes. */
  readonly jobs: number
  /** The modules to build without a replay. The default is to build and replay the whole proof. */
  readonly targets?: readonly string[]
  readonly signal?: AbortSignal
  /** Called with a line of text whenever Lean has finished a module. */
  readonly onProgress?: (text: string) => void
}

/** Builds a temporary copy of the files, so that no earlier result is reused. Rejects if lake is missing. */
export const buildWithLake = async (files: Files, options: BuildOptions): Promise<Build> => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'zab-lean-'))
  return await buildIn(directory.path, files, options)
}

/**
 * Writes the files to the directory, and runs `lake build` there. A module can switch off the kernel with an option, so
 * `leanchecker` then replays the whole proof in the kernel.
 */
export const buildIn = async (directory: string, files: Files, options: BuildOptions): Promise<Build> => {
  for (const [file, text] of files) {
    makeParents(path.join(directory, file))
    writeFileSync(path.join(directory, file), text)
  }
  const onLine = reportModules(files, options)
  const build = await runLake(directory, ['build', '--no-ansi', ...(options.targets ?? [])], options, onLine)
  if (!build.isSuccess || options.targets !== undefined) return build
  options.onProgress?.('replaying the proof in the kernel')
  const replay = await runLake(directory, ['env', 'leanchecker', ...librariesOf(files)], options)
  return { isSuccess: replay.isSuccess, output: `${build.output}\n${replay.output}` }
}

/** Returns the top-level folders, such as `Source`. Each holds the modules of one library. */
const librariesOf = (files: Files): ReadonlySet<string> =>
  new Set([...files.keys()].flatMap((file) => /^(\w+)\//.exec(file)?.[1] ?? []))

/** Creates the missing directories above a file. */
const makeParents = (file: string): void => {
  const parent = path.dirname(file)
  if (existsSync(parent)) return
  makeParents(parent)
  mkdirSync(parent)
}

/**
 * Returns a function that reports lines such as `✔ [3/20] Built Source.Core` as progress. It counts the modules itself,
 * because lake's total grows during the build.
 */
const reportModules = (files: Files, { onProgress }: BuildOptions): ((line: string) => void) => {
  const total = [...files.keys()].filter((file) => file.endsWith('.lean')).length
  let finished = 0
  return (line) => {
    const name = /^\S \[\d+\/\d+\] Buil(?:t|ding) (\S+)/.exec(line)?.[1]
    if (name === undefined) return
    finished += 1
    onProgress?.(`${finished}/${total} modules: ${name}`)
  }
}

/** Runs lake and returns its success and combined output. */
const runLake = async (
  cwd: string,
  args: readonly string[],
  { jobs, signal }: BuildOptions,
  onLine?: (line: string) => void,
): Promise<Build> => {
  if (signal?.aborted === true) return { isSuccess: false, output: '' }
  // This also limits the number of modules that leanchecker replays at once, and so its memory.
  const env = { ...process.env, LEAN_NUM_THREADS: String(jobs) }
  // The separate process group lets an interrupt stop lake together with its Lean processes.
  const lake = spawn('lake', args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
  signal?.addEventListener('abort', () => {
    if (lake.pid !== undefined && lake.exitCode === null && lake.signalCode === null) process.kill(-lake.pid, 'SIGKILL')
  })
  const output: string[] = []
  for (const input of [lake.stdout, lake.stderr])
    createInterface({ input }).on('line', (line) => {
      output.push(line)
      onLine?.(line)
    })
  await once(lake, 'close')
  return { isSuccess: lake.exitCode === 0, output: output.join('\n') }
}
