/**
 * Creates nodes from the output of a dump. Requests are pipelined. The server executes them in order, so parents
 * are created before their children.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Client, RequestOptions } from '../../src/client/node/index.js'
import { isError, OPEN, ZooKeeperError } from '../../src/client/node/index.js'
import { InputError } from '../../src/host/small-file.js'
import type { StoredNode } from './node-line.js'
import { readNodeLine } from './node-line.js'
import { pluralize } from '../../src/text/quantities.js'

/** The input is malformed or incomplete. */
export class InvalidDump extends InputError {}

/** A node and the length of its line. */
export interface InputNode {
  readonly node: StoredNode
  readonly length: number
}

/**
 * Yields the nodes of the input, which may contain several dumps or lines without markers. Throws an InvalidDump at the
 * first invalid or missing line.
 */
export async function* readNodes(
  lines: AsyncIterable<string>,
  allowsIncomplete: boolean,
): AsyncGenerator<InputNode, void> {
  const checker = new CompletenessChecker(allowsIncomplete)
  let lineNumber = 0
  for await (const line of lines) {
    lineNumber += 1
    if (line.trim() === '') continue
    const node = readNodeLine(line)
    if (isLeft(node)) throw new InvalidDump(`line ${lineNumber}: ${node.left}`)
    checker.onNode(node.right, lineNumber)
    yield { node: node.right, length: line.length }
  }
  checker.onEnd(lineNumber)
}

/** Detects missing lines. The first node of a dump has the marker `begin`, and the last node has the node count. */
class CompletenessChecker {
  private total = 0
  /** The number of nodes read before the current dump began. Undefined while no dump is being read. */
  private dumpStart: number | undefined

  constructor(private readonly allowsIncomplete: boolean) {}

  /** Counts a node, and checks its markers against the nodes before it. */
  onNode({ begin, count }: StoredNode, lineNumber: number): void {
    if (begin === true) {
      if (this.dumpStart !== undefined) this.report(`line ${lineNumber}: the previous dump is truncated`)
      this.dumpStart = this.total
    }
    this.total += 1
    if (count === undefined) return
    if (this.dumpStart === undefined) this.report(`line ${lineNumber}: the first line of this dump is missing`)
    else if (this.total - this.dumpStart !== count)
      this.report(
        `line ${lineNumber}: the dump has ${pluralize(this.total - this.dumpStart, 'node')} instead of ${count}`,
      )
    this.dumpStart = undefined
  }

  onEnd(lastLineNumber: number): void {
    if (this.dumpStart !== undefined) this.report(`the dump is truncated after line ${lastLineNumber}`)
    if (this.total === 0) this.report('the input is empty')
  }

  private report(reason: string): void {
    if (this.allowsIncomplete) return
    throw new InvalidDump(`${reason}. Repeat the dump, or add --allow-incomplete to load it as it is`)
  }
}

/** The policy for nodes that already exist. */
export type ConflictPolicy = 'refuse' | 'skip' | 'overwrite'

export interface LoadCounts {
  created: number
  skipped: number
  overwritten: number
}

const MAX_REQUESTS_IN_FLIGHT = 1000
/** A single request may exceed this limit if no other request is in flight. */
const MAX_BYTES_IN_FLIGHT = 8 * 1024 * 1024

/**
 * Creates the nodes and updates `counts` as responses arrive. On failure, waits for all requests in flight and then
 * rejects with the first error.
 */
export const load = async (
  client: Client,
  nodes: AsyncIterable<InputNode>,
  existing: ConflictPolicy,
  counts: LoadCounts,
  options: RequestOptions = {},
  tick: (node: StoredNode) => void = () => undefined,
): Promise<void> => {
  const failures: unknown[] = []
  /** The requests that the loop has not awaited, oldest first. Each resolves to its size. */
  const inFlight: Promise<number>[] = []
  let bytes = 0
  try {
    for await (const { node, length } of nodes) {
      while (inFlight.length >= MAX_REQUESTS_IN_FLIGHT || (bytes > 0 && bytes + length > MAX_BYTES_IN_FLIGHT))
        bytes -= (await inFlight.shift()) ?? 0
      // Failures arrive in input order, so the first one is the root cause.
      if (failures.length > 0) break
      const stored = store(client, node, existing, counts, options)
        .then(() => tick(node))
        .catch((error: unknown) => failures.push(error))
      inFlight.push(stored.then(() => length))
      bytes += length
    }
  } catch (error) {
    // An interrupt ends the input early. Do not report that as a truncated dump.
    if (options.signal?.aborted !== true) failures.push(error)
  }
  await Promise.all(inFlight)
  if (options.signal?.aborted === true) failures.push(new ZooKeeperError('ABORTED', 'unsent'))
  if (failures.length > 0) throw failures[0]
}

/**
 * Creates one node and counts the outcome. If the node exists, the policy `existing` rejects, skips or overwrites it.
 */
const store = async (
  client: Client,
  node: StoredNode,
  existing: ConflictPolicy,
  counts: LoadCounts,
  options: RequestOptions,
): Promise<void> => {
  const { path, data, acl, kind, ttlMs } = node
  try {
    await client.create(path, data, {
      ...options,
      container: kind === 'container',
      ...(acl && { acl }),
      ...(ttlMs !== undefined && { ttlMs }),
    })
    counts.created += 1
  } catch (error) {
    // The root always exists. It counts as a conflict only if the dump specifies data or an ACL for the root.
    const isEmptyRoot = path === '/' && (data?.length ?? 0) === 0 && acl === undefined
    if (!isError(error, 'NODEEXISTS') || (existing === 'refuse' && !isEmptyRoot)) throw error
    if (existing !== 'overwrite' || isEmptyRoot) {
      counts.skipped += 1
      return
    }
    await Promise.all([client.set(path, data, options), client.setAcl(path, acl ?? OPEN, options)])
    counts.overwritten += 1
  }
}
