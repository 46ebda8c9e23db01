/** Runs one server of any implementation as a child process, with its output in a log file. */
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { closeSync, createWriteStream, openSync, readFileSync } from 'node:fs'
import { FILE_MODE } from '../../storage/node/file-system.js'
import { logFile, zooCfgFile } from './directory.js'
import type { ServerLocation } from '../plan.js'

/** An exit code, the signal that ended a process, or the reason why the process did not start. */
export type Exit = number | NodeJS.Signals | Error

/** Returns a text such as `exit code 1` or `signal SIGKILL`. */
export const showExit = (exit: Exit): string => {
  if (typeof exit === 'number') return `exit code ${exit}`
  return typeof exit === 'string' ? `signal ${exit}` : exit.message
}

export interface LaunchOptions {
  /** Returns the program and the arguments that run a server with this zoo.cfg. */
  readonly command: (zooCfg: string) => readonly string[]
  /** The server's name in error messages. The default is `server <id>`. */
  readonly name?: string
  /** The default is the working directory of this process. */
  readonly workingDirectory?: string
  /** The process that writes the log file, by default the server. `Parent` avoids the server's resource limits. */
  readonly logWriter?: 'Server' | 'Parent'
}

/** A developer's shell sets these variables for Java applications, but a server would read them as its settings. */
const WITHOUT_JAVA_OPTIONS = { JAVA_TOOL_OPTIONS: undefined, JDK_JAVA_OPTIONS: undefined, _JAVA_OPTIONS: undefined }

const environmentFor = (program: string): NodeJS.ProcessEnv => ({
  ...process.env,
  // The stdin pipe closes when this process dies, so a server of this implementation does not outlive it.
  ZAB_EXIT_ON_STDIN_END: '1',
  // Node would otherwise spend 50 ms loading root certificates. Servers trust only the CAs in zoo.cfg.
  ...(program === process.execPath && { NODE_EXTRA_CA_CERTS: undefined }),
  ...(program === process.execPath && WITHOUT_JAVA_OPTIONS),
})

const SHOWN_LINES = 5

/** A server that can start and stop repeatedly. It has at most one process at a time. */
export class LaunchedServer {
  private child: ChildProcess | undefined
  private exit: Promise<Exit> = Promise.resolve(new Error('never started'))

  constructor(
    readonly location: ServerLocation,
    private readonly options: LaunchOptions,
  ) {}

  get name(): string {
    return this.options.name ?? `server ${this.location.id}`
  }

  /** The id of the process and of its process group. Throws unless the server is running. */
  get pid(): number {
    if (this.child?.pid === undefined) throw new Error(`${this.name} is not running`)
    return this.child.pid
  }

  /** Resolves when the latest process has exited or failed to start. */
  get ended(): Promise<Exit> {
    return this.exit
  }

  isRunning(): boolean {
    return this.child !== undefined
  }

  /** Spawns the server without waiting for it to serve. Throws if it is already running. */
  start(): void {
    if (this.isRunning()) throw new Error(`${this.name} is already running`)
    this.child = spawnServer(this.location, this.options)
    this.exit = exitOf(this.child).finally(() => {
      this.child = undefined
    })
  }

  /** Sends a signal to the server and its child processes. Does nothing unless the server is running. */
  signal(signal: NodeJS.Signals): void {
    if (this.child !== undefined) signalGroup(this.child, signal)
  }

  /** Sends SIGKILL. Resolves when the process has exited. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.ended
  }

  /** Sends SIGTERM, then SIGKILL after `limitMs`. Resolves when the process has exited. */
  async terminate(limitMs: number): Promise<void> {
    this.signal('SIGTERM')
    const timer = setTimeout(() => this.signal('SIGKILL'), limitMs)
    await this.ended
    clearTimeout(timer)
  }

  /** Returns the server's output across all restarts, or an empty string if the log file is unreadable. */
  log(): string {
    try {
      return readFileSync(logFile(this.location), 'utf8')
    } catch {
      return ''
    }
  }

  /** Returns up to `count` lines from the end of the server's output. */
  lastLogLines(count = SHOWN_LINES): readonly string[] {
    const text = this.log().trimEnd()
    return text === '' ? [] : text.split('\n').slice(-count)
  }
}

const spawnServer = (location: ServerLocation, options: LaunchOptions): ChildProcess => {
  const [program = '', ...args] = options.command(zooCfgFile(location))
  const output = options.logWriter === 'Parent' ? 'pipe' : openLog(location)
  const child = spawn(program, args, {
    cwd: options.workingDirectory,
    stdio: ['pipe', output, output],
    env: environmentFor(program),
    // A separate process group lets signals reach a server behind a wrapper command. It also shields the server from
    // Ctrl-C, so that this process can stop the servers in order.
    detached: true,
  })
  if (output === 'pipe') copyOutput(child, location)
  if (typeof output === 'number') closeSync(output)
  return child
}

/** Opens the log file. If that fails, for example on a full disk, the server runs without one. */
const openLog = (location: ServerLocation): number | 'ignore' => {
  try {
    return openSync(logFile(location), 'a', FILE_MODE)
  } catch {
    return 'ignore'
  }
}

/** Appends the child's output to the log file. After a write error, the output is discarded. */
const copyOutput = (child: ChildProcess, location: ServerLocation): void => {
  const log = createWriteStream(logFile(location), { flags: 'a', mode: FILE_MODE })
  for (const output of [child.stdout, child.stderr]) {
    output?.pipe(log, { end: false })
    log.on('error', () => output?.resume())
  }
  child.on('close', () => log.end())
}

const exitOf = (child: ChildProcess): Promise<Exit> =>
  new Promise((resolve) => {
    // A failed spawn emits no `exit` event.
    child.on('error', resolve)
    child.on('exit', (code, signal) => resolve(signal ?? code ?? new Error('unknown exit status')))
    // Ignore a broken pipe, because the `exit` event already reports that the child died.
    child.stdin?.on('error', () => undefined)
  })

/** Sends a signal to the process group that a detached child leads. */
export const signalGroup = ({ pid }: ChildProcess, signal: NodeJS.Signals): void => {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch {
    // Every process of the group has already exited.
  }
}
