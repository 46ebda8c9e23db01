/** Runs the programs of `zab fuzz --node` as child processes. */
import { spawn } from 'node:child_process'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import { signalGroup } from '../../src/launcher/node/launched-server.js'
import type { Nodes } from '../node/protocol.js'
import { MAX_LINE_LENGTH, quote, STOPPED } from '../node/protocol.js'

export interface NodeProcesses extends Nodes {
  /** Kills all processes, which fails a pending call and all later calls. */
  readonly close: () => void
}

export interface NodeProcessOptions {
  /** The time limit for each response. */
  readonly timeoutMs: number
  /** Receives everything that the programs write to standard error. */
  readonly onStderr?: (text: string) => void
}

/** The number of characters kept from the end of standard error. An error with its stack trace can need most of them. */
const MAX_STDERR_LENGTH = 8000

/** Returns the end of a text, from the start of a line unless the last line alone is too long. */
const tailOf = (text: string): string =>
  text.length <= MAX_STDERR_LENGTH ? text : text.slice(-MAX_STDERR_LENGTH).replace(/^.*\n(?=[^])/, '')

/** Runs the shell command once per server, on first use. A call that follows a failure starts a new process. */
export const openNodes = (command: string, options: NodeProcessOptions): NodeProcesses => {
  const processes = new Map<ServerId, NodeProcess>()
  let isClosed = false
  return {
    call: (server, line) => {
      if (isClosed) return Promise.resolve(left(STOPPED))
      const known = processes.get(server)
      const node = known === undefined || known.isRetired ? new NodeProcess(command, options) : known
      processes.set(server, node)
      return node.call(line)
    },
    stderrOf: (server) => processes.get(server)?.stderr ?? '',
    discard: (server) => {
      processes.get(server)?.fail(STOPPED)
      processes.delete(server)
    },
    close: () => {
      isClosed = true
      for (const node of processes.values()) node.fail(STOPPED)
    },
  }
}

class NodeProcess {
  stderr = ''
  /** True once a call has returned the failure. */
  isRetired = false
  private readonly child
  private partialLine = ''
  private failure: string | undefined
  private respond: ((response: Either<string, string>) => void) | undefined

  constructor(
    command: string,
    private readonly options: NodeProcessOptions,
  ) {
    // A separate process group can be killed as a whole.
    this.child = spawn(command, { shell: true, detached: true })
    const { stdin, stdout, stderr } = this.child
    // A write to a dead process fails. The `close` event reports that failure.
    stdin.on('error', () => undefined)
    stdout.setEncoding('utf8').on('data', (text: string) => this.read(text))
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.stderr = tailOf(this.stderr + text)
      options.onStderr?.(text)
    })
    this.child.on('error', ({ message }) => this.fail(`could not start: ${message}`))
    // A descendant could keep the pipes open, and so delay the `close` event.
    this.child.on('exit', () => signalGroup(this.child, 'SIGKILL'))
    this.child.on('close', (code, signal) => this.fail(`terminated with ${signal ?? `exit code ${code ?? 0}`}`))
  }

  async call(line: string): Promise<Either<string, string>> {
    const { timeoutMs } = this.options
    const timer = setTimeout(
      () => this.fail(`did not respond within ${timeoutMs} ms. Write one line per event, and flush standard output`),
      timeoutMs,
    )
    const response = await new Promise<Either<string, string>>((resolve) => {
      if (this.failure !== undefined) return resolve(left(this.failure))
      this.respond = resolve
      this.child.stdin.write(`${line}\n`)
    })
    clearTimeout(timer)
    this.isRetired = isLeft(response)
    return response
  }

  /** Kills the process. The pending call, or else the next one, returns the reason. */
  fail(why: string): void {
    if (this.failure !== undefined) return
    this.failure = why
    if (this.child.exitCode === null && this.child.signalCode === null) signalGroup(this.child, 'SIGKILL')
    this.child.stdout.destroy()
    this.respond?.(left(why))
  }

  private read(text: string): void {
    this.partialLine += text
    if (this.partialLine.length > MAX_LINE_LENGTH)
      return this.fail(`wrote a line of more than ${MAX_LINE_LENGTH} characters`)
    if (!text.includes('\n')) return
    const output = this.partialLine
    const { respond } = this
    if (respond === undefined || output.indexOf('\n') < output.length - 1)
      return this.fail(
        `wrote more than one line for an event. Log to standard error\noutput: ${quote(JSON.stringify(output))}`,
      )
    this.partialLine = ''
    this.respond = undefined
    respond(right(output.trimEnd()))
  }
}
