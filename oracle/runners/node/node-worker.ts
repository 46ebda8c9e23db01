/**
 * The worker thread that manages one node process per server. It starts each process on first use and handles one
 * request at a time.
 * A node is an external implementation that responds to each input line with one output line.
 */
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { workerData } from 'node:worker_threads'
import type { NodeResponse, NodeRequest, NodeTimeout, NodesData } from './messages.js'
import { ENDED } from './messages.js'

const { command, lastResponseId, port } = workerData as NodesData // Only processes.ts starts this thread.

/** The maximum size of a response in bytes, far more than any simulated run needs. */
const MAX_LINE_LENGTH = 1 << 26

interface Node {
  readonly child: ChildProcess
  /** Resolves to the next output line, or to undefined after the output ends. */
  readonly next: () => Promise<string | undefined>
  readonly end: () => string
}

/** Returns the lines of a stream. Destroys the stream at an overlong line, which `readline` would keep buffering. */
const readLines = (input: Readable, onOverlongLine: () => void): AsyncIterator<string, unknown> => {
  let lineLength = 0
  input.on('data', (chunk: Buffer) => {
    const lastEnd = chunk.lastIndexOf('\n')
    lineLength = lastEnd < 0 ? lineLength + chunk.length : chunk.length - lastEnd - 1
    if (lineLength <= MAX_LINE_LENGTH) return
    onOverlongLine()
    input.destroy()
  })
  return createInterface({ input, crlfDelay: Infinity })[Symbol.asyncIterator]()
}

/** Spawns a server's node. `next` reads its next line. Once the output has ended, `end` returns the reason. */
const start = (server: number): Node => {
  const child = spawn(command, {
    shell: true,
    // A separate process group can be killed as a whole and does not receive Ctrl-C.
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, ZAB_SERVER: String(server) },
  })
  let ended = 'the node closed its standard output'
  let hasOverlongLine = false
  child.on('error', (error) => (ended = error.message))
  child.on('exit', (code, signal) => {
    // An overlong line is the real cause of the exit, so keep that reason.
    if (!hasOverlongLine) ended = `the node terminated with ${signal ?? `exit code ${code ?? 0}`}`
  })
  // A write to a dead node fails. The end of its output reports that failure.
  child.stdin.on('error', () => undefined)
  const lines = readLines(child.stdout, () => {
    hasOverlongLine = true
    ended = `the node wrote a line longer than ${MAX_LINE_LENGTH} bytes`
  })
  return {
    child,
    next: async () => {
      const next = await lines.next()
      if (next.done !== true) return next.value
      // Wait briefly for the exit, so that the reason can include the exit code.
      if (child.exitCode === null && child.signalCode === null) await Promise.race([once(child, 'exit'), pause()])
      return undefined
    },
    end: () => ended,
  }
}

/** Waits briefly, because a process may close its output just before it exits. */
const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 200))

const nodes = new Map<number, Node>()

/**
 * Sends a line to the server's node and returns its response. If the output ends instead, kills the node and returns
 * the reason.
 */
const handleRequest = async ({ requestId, server, line }: NodeRequest): Promise<NodeResponse> => {
  const node = nodes.get(server) ?? start(server)
  nodes.set(server, node)
  node.child.stdin?.write(`${line}\n`)
  const reply = await node.next()
  if (reply !== undefined) return { requestId, line: reply }
  // A later request may already have started a replacement process.
  if (nodes.get(server) === node) killNode(server)
  return { requestId, problem: node.end() }
}

/** Kills the node's whole process group, so that the next request starts a new process. */
const killNode = (server: number): void => {
  const pid = nodes.get(server)?.child.pid
  nodes.delete(server)
  if (pid === undefined) return
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

/** Wakes the simulator thread. */
const wake = (requestId: number): void => {
  Atomics.store(lastResponseId, 0, requestId)
  Atomics.notify(lastResponseId, 0)
}

port.on('message', (request: NodeRequest | NodeTimeout | 'end') => {
  if (request === 'end') {
    for (const server of [...nodes.keys()]) killNode(server)
    port.close()
    return wake(ENDED)
  }
  if ('timedOut' in request) return killNode(request.timedOut)
  void handleRequest(request).then((reply) => {
    port.postMessage(reply)
    wake(request.requestId)
  })
})
