/** Starts, stops and inspects one server process of this implementation or of Apache ZooKeeper. */
import type { ChildProcess } from 'node:child_process'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fourLetter } from '../../src/shell/client/four-letter.js'
import { apacheCommand } from './apache.js'
import { WAIT_TIMEOUT_MS, until, untilTrue, within } from './wait.js'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))

export type Kind = 'zab' | 'apache'

/** Returns the path of `zab` in a built checkout. The path differs between versions. */
const executableOf = (checkout: string): string => {
  const { bin }: { readonly bin: { readonly zab: string } } = JSON.parse(
    readFileSync(join(checkout, 'package.json'), 'utf8'),
  )
  return join(checkout, bin.zab)
}

let buildError: string | undefined

/** Builds dist/ once per process, in case the tests were not started through `npm test`. */
export const build = (): void => {
  if (buildError === undefined) {
    const { status, stderr } = spawnSync(process.execPath, [join(ROOT, 'tools/cli/bootstrap.mjs'), 'build'])
    buildError = status === 0 ? '' : stderr.toString()
  }
  if (buildError !== '') throw new Error(`the build failed: ${buildError}`)
}

export type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'

/** Tests assert on the response to a four-letter command, so a busy server gets ample time. */
const FOUR_LETTER_TIMEOUT_MS = 20_000

/** Tests poll the mode and the zxid, and a paused server must not hold up the loop. */
const POLL_TIMEOUT_MS = 2000
const TAIL_LINES = 25

export class ServerProcess {
  private child: ChildProcess | undefined
  private exited: Promise<number | string> = Promise.resolve('never started')
  /** Length of the log when the process was last started. */
  private logStart = 0

  /**
   * @param directory contains zoo.cfg and the `data` directory
   * @param wrapper a command prefix that executes the server, such as `unshare`
   * @param checkout the checkout of this project that provides the server build
   */
  constructor(
    readonly id: number,
    readonly kind: Kind,
    readonly directory: string,
    readonly clientPort: number,
    private readonly wrapper: readonly string[] = [],
    private readonly checkout = ROOT,
  ) {}

  get address(): string {
    return `127.0.0.1:${this.clientPort}`
  }

  get dataDirectory(): string {
    return join(this.directory, 'data')
  }

  get pid(): number {
    if (this.child?.pid === undefined) throw new Error(`server ${this.id} is not running`)
    return this.child.pid
  }

  isRunning(): boolean {
    return this.child !== undefined
  }

  /** Starts the server without waiting for it. The server exits when the test process exits, even after a crash. */
  start(): void {
    if (this.child !== undefined) throw new Error(`server ${this.id} is already running`)
    build()
    this.logStart = this.log().length
    const output = openSync(this.logFile, 'a')
    const configuration = join(this.directory, 'zoo.cfg')
    const command: readonly string[] =
      this.kind === 'zab'
        ? [...this.wrapper, process.execPath, executableOf(this.checkout), 'server', configuration]
        : [...this.wrapper, 'setpriv', '--pdeathsig', 'KILL', ...apacheCommand(), configuration]
    const [program = '', ...rest] = command
    const child = spawn(program, rest, {
      stdio: [this.kind === 'zab' ? 'pipe' : 'ignore', output, output],
      env: { ...process.env, ...(this.kind === 'zab' ? { ZAB_EXIT_ON_STDIN_END: '1' } : {}) },
    })
    closeSync(output)
    child.stdin?.on('error', () => undefined)
    this.child = child
    this.exited = once(child, 'exit').then(([code, signal]: unknown[]) => {
      this.child = undefined
      return typeof code === 'number' ? code : String(signal)
    })
  }

  /** Waits for the process to exit and returns its exit code or signal name. */
  waitForExit(): Promise<number | string> {
    return within(`server ${this.id} to exit`, this.exited)
  }

  signal(signal: Signal): void {
    this.child?.kill(signal)
  }

  /** Sends SIGSTOP and waits until every thread has stopped. */
  async pause(): Promise<void> {
    this.signal('SIGSTOP')
    const threads = `/proc/${this.pid}/task`
    // A thread that exits during the scan counts as running, so the scan repeats.
    const isStopped = (thread: string): Promise<boolean> =>
      readFile(`${threads}/${thread}/status`, 'utf8').then(
        (status) => status.includes('State:\tT'),
        () => false,
      )
    await untilTrue(`server ${this.id} is paused`, async () =>
      (await Promise.all(readdirSync(threads).map(isStopped))).every(Boolean),
    )
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.waitForExit()
  }

  async stop(): Promise<number | string> {
    this.signal('SIGTERM')
    return this.waitForExit()
  }

  private get logFile(): string {
    return join(this.directory, 'server.log')
  }

  /** Returns the server's log output across all restarts. */
  log(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8') : ''
  }

  /** Returns the log output since the latest start. */
  recentLog(): string {
    return this.log().slice(this.logStart)
  }

  logTail(): string {
    const lines = this.log().trimEnd().split('\n').slice(-TAIL_LINES)
    return [`--- server ${this.id} (${this.kind})`, ...lines].join('\n')
  }

  async waitForLog(text: string | RegExp, limitMs = WAIT_TIMEOUT_MS): Promise<string> {
    const found = (line: string): boolean => (typeof text === 'string' ? line.includes(text) : text.test(line))
    return until(`server ${this.id} logs ${String(text)}`, () => this.recentLog().split('\n').find(found), limitMs)
  }

  /** Sends a four-letter command. Returns the response, or undefined if the server does not respond. */
  async fourLetter(word: string, timeoutMs = FOUR_LETTER_TIMEOUT_MS): Promise<string | undefined> {
    if (this.child === undefined) return undefined
    const response = await fourLetter({ host: '127.0.0.1', port: this.clientPort }, word, timeoutMs)
    return response._tag === 'Right' ? response.right : undefined
  }

  /** Returns `leader`, `follower`, `observer` or `standalone`, or undefined if the server is not serving. */
  async mode(): Promise<string | undefined> {
    return /^Mode: (\w+)$/m.exec((await this.fourLetter('srvr', POLL_TIMEOUT_MS)) ?? '')?.[1]
  }

  /** Returns the last applied zxid, in hexadecimal. */
  async lastZxid(): Promise<string | undefined> {
    return /^Zxid: (0x[0-9a-f]+)$/m.exec((await this.fourLetter('srvr', POLL_TIMEOUT_MS)) ?? '')?.[1]
  }

  /** Returns one `mntr` metric, such as `zk_znode_count`. */
  async metric(name: string): Promise<string | undefined> {
    return new RegExp(`^${name}\t(.*)$`, 'm').exec((await this.fourLetter('mntr')) ?? '')?.[1]
  }

  async waitUntilServing(): Promise<string> {
    return until(`server ${this.id} is serving`, async () => {
      if (this.child === undefined) throw new Error(`server ${this.id} exited: ${String(await this.exited)}`)
      return this.mode()
    })
  }

  async waitForMode(mode: string): Promise<void> {
    await untilTrue(`server ${this.id} is ${mode}`, async () => (await this.mode()) === mode)
  }

  /** Returns the resident set size of the process. */
  residentBytes(): number {
    const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${this.pid}/status`, 'utf8'))?.[1]
    return Number(kilobytes) * 1024
  }
}
