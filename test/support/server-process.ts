/** A launched server of this implementation or of Apache ZooKeeper, with the probes that tests need. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fourLetter } from '../../src/client/shell/four-letter.js'
import { plaintext } from '../../src/transport/node/network.js'
import type { Exit } from '../../src/launcher/node/launched-server.js'
import { LaunchedServer } from '../../src/launcher/node/launched-server.js'
import { HOST } from '../../src/launcher/plan.js'
import { awaitStatuses, queryStatus } from '../../src/launcher/node/readiness.js'
import { apacheCommand } from './apache.js'
import { SHORT_LIVED } from './campaign.js'
import { POLL_MS, WAIT_TIMEOUT_MS, until, untilTrue, within } from './wait.js'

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
  // Vitest's global setup has built before any worker starts.
  if (process.env['VITEST_WORKER_ID'] !== undefined) return
  if (buildError === undefined) {
    const { status, stderr } = spawnSync(process.execPath, [join(ROOT, 'tools/build/bootstrap.mjs'), 'build'])
    buildError = status === 0 ? '' : stderr.toString()
  }
  if (buildError !== '') throw new Error(`the build failed: ${buildError}`)
}

/** Tests assert on the response to a four-letter command, so a busy server gets ample time. */
const FOUR_LETTER_TIMEOUT_MS = 20_000

const TAIL_LINES = 25

export class ServerProcess extends LaunchedServer {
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
    wrapper: readonly string[] = [],
    readonly checkout = ROOT,
  ) {
    const command = (zooCfg: string): readonly string[] =>
      kind === 'zab'
        ? [...wrapper, process.execPath, ...SHORT_LIVED, executableOf(checkout), 'server', zooCfg]
        : [...wrapper, 'setpriv', '--pdeathsig', 'KILL', ...apacheCommand(), zooCfg]
    const client = { host: HOST, port: clientPort }
    super({ id, directory, dataDirectory: join(directory, 'data'), client }, { command })
  }

  get address(): string {
    return `${HOST}:${this.clientPort}`
  }

  get dataDirectory(): string {
    return this.location.dataDirectory
  }

  /** Starts the server without waiting for it. The server exits when the test process exits, even after a crash. */
  override start(): void {
    build()
    this.logStart = this.log().length
    super.start()
  }

  /** Waits for the process to exit and returns its exit code or signal name. */
  waitForExit(): Promise<Exit> {
    return within(`server ${this.id} to exit`, this.ended)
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

  /** Sends SIGTERM. Rejects if the server does not exit, whereas `terminate` would kill it. */
  async stop(): Promise<Exit> {
    this.signal('SIGTERM')
    return this.waitForExit()
  }

  /** Returns the log output since the latest start. */
  recentLog(): string {
    return this.log().slice(this.logStart)
  }

  logTail(): string {
    return [`--- server ${this.id} (${this.kind})`, ...this.lastLogLines(TAIL_LINES)].join('\n')
  }

  async waitForLog(text: string | RegExp, limitMs = WAIT_TIMEOUT_MS): Promise<string> {
    const found = (line: string): boolean => (typeof text === 'string' ? line.includes(text) : text.test(line))
    return until(`server ${this.id} logs ${String(text)}`, () => this.recentLog().split('\n').find(found), limitMs)
  }

  /** Sends a four-letter command. Returns the response, or undefined if the server does not respond. */
  async fourLetter(word: string, timeoutMs = FOUR_LETTER_TIMEOUT_MS): Promise<string | undefined> {
    if (!this.isRunning()) return undefined
    const response = await fourLetter(this.location.client, word, timeoutMs, plaintext.dial)
    return response._tag === 'Right' ? response.right : undefined
  }

  /** Returns `leader`, `follower`, `observer` or `standalone`, or undefined if the server is not serving. */
  async mode(): Promise<string | undefined> {
    return (await queryStatus(this))?.mode
  }

  /** Returns one `mntr` metric, such as `zk_znode_count`. */
  async metric(name: string): Promise<string | undefined> {
    return new RegExp(`^${name}\t(.*)$`, 'm').exec((await this.fourLetter('mntr')) ?? '')?.[1]
  }

  async waitUntilServing(): Promise<string> {
    return awaitStatuses([this], { limitMs: WAIT_TIMEOUT_MS, intervalMs: POLL_MS }, ([status]) => status?.mode)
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
