/** Runs nodes as child processes. The simulator blocks until each response arrives, which keeps runs deterministic. */
import { left, right } from 'fp-ts/lib/Either.js'
import type { MessagePort } from 'node:worker_threads'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import type { CallNode } from '../../node/program.js'
import { startThread } from '../thread.js'
import type { NodeResponse, NodeRequest, NodeTimeout, NodesData } from './messages.js'
import { ENDED } from './messages.js'

export interface Nodes {
  readonly callNode: CallNode
  /** Kills the node processes. Blocks until the signals are sent, so that the caller can exit safely. */
  readonly close: () => void
}

const WORKER = new URL(import.meta.url.endsWith('.js') ? './node-worker.js' : './node-worker.ts', import.meta.url)

/**
 * Starts a worker that runs the shell command `command` once per server, on first use.
 * @param timeoutMs the time limit for each response
 */
export const openNodes = (command: string, timeoutMs: number): Nodes => {
  const { port1, port2 } = new MessageChannel()
  // One shared 32-bit cell, on which this thread sleeps until the worker has posted a response.
  const lastResponseId = new Int32Array(new SharedArrayBuffer(4))
  const workerData: NodesData = { command, port: port2, lastResponseId }
  const thread = startThread(WORKER, { workerData, transferList: [port2] })
  thread.unref()
  port1.unref()
  let requestId = 0
  /** Sends a line to a server's node and blocks for the response. On timeout, asks the worker to kill that node. */
  const callNode: CallNode = (server, line) => {
    requestId += 1
    const request: NodeRequest = { requestId, server, line }
    port1.postMessage(request)
    const response = waitFor(port1, lastResponseId, requestId, timeoutMs)
    if (response !== undefined) return 'line' in response ? right(response.line) : left(response.problem)
    const timedOut: NodeTimeout = { timedOut: server }
    port1.postMessage(timedOut)
    return left(`the node did not respond within ${timeoutMs} ms`)
  }
  return {
    callNode,
    close: () => {
      port1.postMessage('end')
      const endMs = performance.now() + CLOSE_TIMEOUT_MS
      // No process exists before the first request.
      while (requestId > 0 && Atomics.load(lastResponseId, 0) !== ENDED && performance.now() < endMs)
        Atomics.wait(lastResponseId, 0, Atomics.load(lastResponseId, 0), 10)
      port1.close()
    },
  }
}

const CLOSE_TIMEOUT_MS = 1000

/** Blocks until the response arrives, or returns undefined on timeout. Discards late responses to earlier requests. */
const waitFor = (
  port: MessagePort,
  lastResponseId: Int32Array,
  requestId: number,
  timeoutMs: number,
): NodeResponse | undefined => {
  const endMs = performance.now() + timeoutMs
  for (;;) {
    // Read the cell before polling, so that `Atomics.wait` returns at once if a response arrives in between.
    const last = Atomics.load(lastResponseId, 0)
    const received = receiveMessageOnPort(port) as { readonly message: NodeResponse } | undefined // Only node-worker.ts posts to this port.
    if (received?.message.requestId === requestId) return received.message
    const leftMs = endMs - performance.now()
    if (leftMs <= 0) return undefined
    if (received === undefined) Atomics.wait(lastResponseId, 0, last, leftMs)
  }
}
