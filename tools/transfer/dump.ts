/** Streams a subtree as JSON lines, with parents before their children. */
import type { Writable } from 'node:stream'
import { findMaskedDigest } from '../../src/client/acl-text.js'
import { plainValue } from '../../src/text/plain-text.js'
import { problemOf } from '../../src/host/runtime/problem.js'
import type { Acl, Client, NodeContent, RequestOptions } from '../../src/client/node/index.js'
import { isError, OPEN } from '../../src/client/node/index.js'
import { isEphemeral } from '../../src/service/stat.js'
import { walk } from './subtree.js'
import { showNodeLine } from './node-line.js'

/** The dump cannot be completed. The message has the reason and the remedy. */
export class DumpFailure extends Error {}

export interface DumpCounts {
  nodes: number
  /**
   * The number of skipped ephemeral nodes. Loading them is pointless, because they would expire with the loader's
   * session.
   */
  ephemerals: number
}

interface DumpNode extends NodeContent {
  readonly acl: readonly Acl[]
  readonly children: readonly string[]
}

/** A dump skips /zookeeper, where the servers store the membership and quotas. */
const SYSTEM = 'zookeeper'

/** Selects the nodes and fields to export. */
export interface DumpScope {
  readonly root: string
  /** True if the client has no chroot. */
  readonly isWhole: boolean
  readonly omitsAcls: boolean
}

/**
 * Yields lines without trailing newlines, and updates `counts`. Throws a DumpFailure if the root is ephemeral, or
 * if an ACL contains a masked password digest.
 */
export async function* dump(
  client: Client,
  { root, isWhole, omitsAcls }: DumpScope,
  counts: DumpCounts,
  options: RequestOptions = {},
): AsyncGenerator<string, void> {
  const read = (path: string): Promise<DumpNode | undefined> => readNode(client, path, path === root, options)
  const childrenOf = ({ children }: DumpNode, path: string): readonly string[] =>
    isWhole && path === '/' ? children.filter((name) => name !== SYSTEM) : children
  // A follower may lag behind writes that were acknowledged before the dump started.
  await client.sync('/', options)
  // Hold each line back until the next node is read, because the last line must include the node count.
  let pending: ((count?: number) => string) | undefined
  for await (const { path, node } of walk(root, read, childrenOf)) {
    if (isEphemeral(node.stat.ephemeralOwner)) {
      counts.ephemerals += 1
      continue
    }
    const acl = omitsAcls ? OPEN : node.acl
    const masked = findMaskedDigest(acl)
    if (masked !== undefined)
      throw new DumpFailure(`${plainValue(path)}: ${masked}. To export only the data, add --omit-acls`)
    counts.nodes += 1
    const begin = pending === undefined ? true : undefined
    if (pending !== undefined) yield pending()
    pending = (count) => showNodeLine(path, node.isNull ? null : node.data, acl, node.stat, { begin, count })
  }
  // `load` rejects empty input.
  if (pending === undefined) throw new DumpFailure(`${plainValue(root)} is ephemeral. Dump a persistent node`)
  yield pending(counts.nodes)
}

/** Reads a node's data, ACL and children. Returns undefined if a node other than the root has been deleted. */
const readNode = async (
  client: Client,
  path: string,
  isRoot: boolean,
  options: RequestOptions,
): Promise<DumpNode | undefined> => {
  try {
    const [node, { acl }] = await Promise.all([client.get(path, options), client.getAcl(path, options)])
    const children = node.stat.childCount === 0 ? [] : await client.children(path, options)
    return { ...node, acl, children }
  } catch (error) {
    if (!isRoot && isError(error, 'NONODE')) return undefined
    throw error
  }
}

/** Output is written in chunks, because writing each line separately would take longer than reading the nodes. */
const CHUNK_CHARACTERS = 1 << 16

/** Writes the lines in chunks and calls `tick` per line. Rejects with a DumpFailure if a write fails. */
export const writeLines = async (output: Writable, lines: AsyncIterable<string>, tick: () => void): Promise<void> => {
  // The write callback receives the same error.
  output.on('error', () => undefined)
  let chunk = ''
  for await (const line of lines) {
    if (chunk.length >= CHUNK_CHARACTERS) {
      await write(output, chunk)
      chunk = ''
    }
    chunk += `${line}\n`
    tick()
  }
  await write(output, chunk)
}

/** Resolves when the stream has taken the text. Rejects with a DumpFailure. */
const write = (output: Writable, text: string): Promise<void> =>
  new Promise<void>((resolve, reject) => {
    output.write(text, (error) => (error ? reject(error) : resolve()))
  }).catch((error: unknown) => {
    throw new DumpFailure(
      `cannot write the dump: ${problemOf(error)}. Check the free space, or the command that reads the pipe`,
    )
  })
