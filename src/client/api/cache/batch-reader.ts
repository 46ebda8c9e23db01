/** Reads any number of nodes, with a bounded number of requests in flight. */
import { errorCode, errorNameOf } from '../../../service/error.js'
import type { MultiReadOperation } from '../../../service/request.js'
import type { MultiReadResult, Reply } from '../../../service/response.js'
import type { Stat } from '../../../service/stat.js'
import { toServer } from '../../connect-string.js'
import { ZooKeeperError } from '../../error.js'
import type { ClientOperation } from '../../protocol.js'
import type { ApplicationSession } from '../application-session.js'
import { isTransient, pause, retry } from '../retry.js'

export const MAX_IN_FLIGHT = 16
/**
 * The most reads in one multiRead. The size of a new node is unknown, and Apache ZooKeeper does not limit a response.
 * With the default `jute.maxbuffer`, this many nodes stay below the client's own limit.
 */
export const BATCH_READS = 32
/** A batch also ends once its paths and its expected results have this size. */
const BATCH_BYTES = 128 * 1024

export interface Read {
  /** The path, without the chroot. */
  readonly path: string
  /** The expected size of the result, or 0 if it is unknown. */
  readonly bytes: number
}

type Op = MultiReadOperation['op']

/** Receives the results in the order in which the servers executed the reads. The only errors are NONODE and NOAUTH. */
export type Receiver = (path: string, result: MultiReadResult) => void

export class BatchReader {
  /** The signal cancels all reads. */
  constructor(
    private readonly session: ApplicationSession,
    private readonly signal: AbortSignal,
  ) {}

  /** Resolves once each read has a result, also across reconnects. Rejects after an error that is not transient. */
  async readAll(op: Op, reads: readonly Read[], receive: Receiver): Promise<void> {
    await inBatches(reads, async (paths) => {
      if (paths.length > 1 && (await this.readTogether(op, paths, receive))) return
      for (const path of paths) await retry(() => this.readAlone(op, path, receive), this.pause)
    })
  }

  /** Like `readAll`, for stats, which no multiRead can carry. It passes on nothing for a node whose read fails. */
  async readStats(paths: readonly string[], receive: (path: string, stat: Stat) => void): Promise<void> {
    const read = async (path: string): Promise<void> => {
      const { body } = await this.send({ op: 'exists', path: toServer(this.session.chroot, path), watch: false })
      if (body?.op === 'exists') receive(path, body.stat)
    }
    const reads = paths.map((path) => ({ path, bytes: 0 }))
    await inBatches(reads, (batch) => Promise.all(batch.map((path) => retry(() => read(path), this.pause))))
  }

  /** Returns whether a server may change the node's data without a transaction, as it does for quotas. */
  isSystemNode(path: string): boolean {
    return toServer(this.session.chroot, path).startsWith('/zookeeper/')
  }

  /**
   * Returns false if the caller must read the nodes singly. A response that is too large has no error of its own: a Zab
   * server refuses it, and on a narrow link it costs the connection.
   */
  private async readTogether(op: Op, paths: readonly string[], receive: Receiver): Promise<boolean> {
    const operations = paths.map((path) => ({ op, path: toServer(this.session.chroot, path) }))
    const reply = await this.send({ op: 'multiRead', operations }).catch((error: unknown) => {
      if (!isTransient(error)) throw error
    })
    const results = reply?.body?.op === 'multiRead' ? reply.body.results : []
    if (results.length !== paths.length || !results.every((result) => isUsable(op, result))) return false
    for (const [index, result] of results.entries()) receive(paths[index] ?? '', result)
    return true
  }

  private async readAlone(op: Op, path: string, receive: Receiver): Promise<void> {
    const { error, body } = await this.send({ op, path: toServer(this.session.chroot, path), watch: false })
    const result = body?.op === 'getData' || body?.op === 'getChildren' ? body : ({ op: 'error', error } as const)
    if (!isUsable(op, result)) throw new ZooKeeperError(errorNameOf(error), 'refused', { path })
    receive(path, result)
  }

  private send(request: ClientOperation): Promise<Reply> {
    return this.session.unlimitedRequests.send(request, { signal: this.signal })
  }

  private readonly pause = (): Promise<void> => pause(this.session, this.signal)
}

const isUsable = (op: Op, result: MultiReadResult): boolean =>
  result.op === 'error' ? result.error === errorCode.NONODE || result.error === errorCode.NOAUTH : result.op === op

/** Reads all batches, at most `MAX_IN_FLIGHT` at a time. */
const inBatches = async (
  reads: readonly Read[],
  read: (paths: readonly string[]) => Promise<unknown>,
): Promise<void> => {
  const batches = batchesOf(reads)
  const readBatches = async (): Promise<void> => {
    for (const paths of batches) await read(paths)
  }
  await Promise.all(Array.from({ length: Math.min(MAX_IN_FLIGHT, reads.length) }, readBatches))
}

function* batchesOf(reads: readonly Read[]): Generator<readonly string[], void> {
  let paths: string[] = []
  let total = 0
  for (const { path, bytes } of reads) {
    const size = path.length + bytes
    if (paths.length === BATCH_READS || (paths.length > 0 && total + size > BATCH_BYTES)) {
      yield paths
      paths = []
      total = 0
    }
    paths.push(path)
    total += size
  }
  if (paths.length > 0) yield paths
}
