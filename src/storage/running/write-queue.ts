/**
 * The one queue of a running server's disk operations. Consecutive appends form a group commit: one durable write.
 * Records that arrive meanwhile form the next group. Every other operation is a barrier, which runs alone.
 *
 * A token identifies a write request. Reporting a token acknowledges that request and all earlier ones as durable.
 *
 * Invariants:
 * - The durable state is a prefix of the requested operations.
 * - `reported` ≤ `requested`, and they are equal while the queue is open and idle.
 * - After a failure or `close`, no operation joins the queue, and no token is reported.
 */
import type { Token } from '../../core/effect.js'
import { isNext } from '../../core/history.js'
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Host } from '../../host/host.js'
import { assert } from '../../host/runtime/assert.js'
import { Backlog } from '../../host/runtime/backlog.js'
import { ENTRY_BYTES } from '../../server/limits.js'
import type { Transaction } from '../../service/transaction.js'
import { type StorageError, StorageFailure, toStorageError } from '../error.js'
import { isReadable, type LogWriter, makeRecordBatch } from '../log/log-writer.js'
import { isDamaged, type SuperblockWriter } from '../superblock/superblock.js'

export interface StorageEvents {
  /** Everything up to and including this token is durable. */
  readonly persisted: (token: Token) => void
  /** Reports a fatal storage error (RECV-14). Called at most once, and `persisted` is never called afterwards. */
  readonly failed: (error: StorageError) => void
}

interface QueueEvents extends StorageEvents {
  /** Called after each group commit. If it starts a task, that task is a barrier ahead of all others. */
  readonly groupWritten: () => Promise<void> | undefined
}

/** An append request. `next` is the index of its first entry that is not yet in a group. */
interface Append {
  readonly token: Token
  readonly entries: readonly Entry<Transaction>[]
  next: number
}

type Barrier = () => void | Promise<void>

const weightOf = ({ transaction }: Entry<Transaction>): number => ENTRY_BYTES + transaction.bytes.length

export class WriteQueue {
  readonly backlog: Backlog
  /** Set while the queue is being processed. Resolves when it is empty. */
  working: Promise<void> | undefined
  /** False after a failure or `close`. */
  isOpen = true
  private readonly queue: (Append | Barrier)[] = []
  /** The tokens of the last request, and of the last report. */
  private requested: Token = -1
  private reported: Token = -1
  private readonly batch = makeRecordBatch()
  /** The zxid of the first record in `batch`. Undefined if the batch is empty or written. */
  private batchStart: Zxid | undefined
  /** The share of `backlog` that is in `batch`. */
  private batchWeight = 0

  /** @param end the last zxid of the history, including the group that is being written */
  constructor(
    private readonly host: Pick<Host, 'hasExpensiveAssertions' | 'limits'>,
    private readonly writer: LogWriter,
    private readonly superblock: Pick<SuperblockWriter, 'content'>,
    public end: Zxid,
    private readonly on: QueueEvents,
  ) {
    this.backlog = new Backlog(host.limits.backlogBytes)
  }

  /** Requests that the entries be added to the log. */
  append(token: Token, entries: readonly Entry<Transaction>[]): void {
    this.noteRequest(token)
    for (const entry of entries) this.backlog.add(weightOf(entry))
    this.enqueue({ token, entries, next: 0 })
  }

  /** Requests any other durable write. It is a barrier, and follows a sync of the log even with `forceSync=no`. */
  request(token: Token, write: () => Promise<void>): void {
    this.noteRequest(token)
    this.enqueue(async () => {
      await this.writer.sync()
      await write()
      this.report(token)
    })
  }

  /** Adds an operation and starts processing the queue if it is idle. Does nothing after a failure or `close`. */
  enqueue(item: Append | Barrier): void {
    if (!this.isOpen) return
    this.queue.push(item)
    this.working ??= this.processQueue()
  }

  /** Lets the next append follow `end`. A barrier calls this after it has truncated or replaced the history. */
  continueAfter(end: Zxid): void {
    this.end = end
  }

  /** Reports the error and stops all further writes. */
  fail(thrown: unknown): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.queue.length = 0
    this.on.failed(toStorageError(thrown))
  }

  close(): void {
    this.isOpen = false
  }

  private noteRequest(token: Token): void {
    assert(token > this.requested, 'tokens increase')
    this.requested = token
  }

  /** Processes the queue until it is empty. A function is a barrier, and any other item starts a group commit. */
  private async processQueue(): Promise<void> {
    // Defer the write, so that all appends from this event loop iteration join the first group.
    await new Promise((resolve) => setImmediate(resolve))
    try {
      for (let item = this.queue[0]; item !== undefined; item = this.queue[0]) {
        if (typeof item === 'function') this.queue.shift()
        await (typeof item === 'function' ? item() : this.commitGroup())
        const { content } = this.superblock
        assert(
          isDamaged(content) || !Zxids.isAfter(content.committed, this.end),
          'a complete history has the committed zxid',
        )
      }
      assert(!this.isOpen || this.reported === this.requested, 'every request is reported')
    } catch (thrown) {
      this.fail(thrown)
    }
    this.working = undefined
  }

  /** Writes the appends at the head of the queue, up to the size limit, and reports the last complete one. */
  private async commitGroup(): Promise<void> {
    const previous = this.end
    const token = this.takeGroup()
    if (this.host.hasExpensiveAssertions === true)
      assert(isReadable(this.batch, previous, this.end), 'recovery can read the batch')
    if (this.batchStart !== undefined) await this.writer.append(this.batch, this.batchStart, previous)
    this.batchStart = undefined
    if (token !== undefined) this.report(token)
    this.backlog.remove(this.batchWeight)
    const task = this.on.groupWritten()
    if (task !== undefined) await task
  }

  /**
   * Refills the batch from the appends at the head of the queue. Dequeues the appends that fit completely, and returns
   * the token of the last one.
   */
  private takeGroup(): Token | undefined {
    this.batch.reset()
    this.batchWeight = 0
    let token: Token | undefined
    let completed = 0
    for (const item of this.queue) {
      const isBarrier = typeof item === 'function'
      if (isBarrier || !this.addToBatch(item)) break
      token = item.token
      completed += 1
    }
    this.queue.splice(0, completed)
    return token
  }

  /** Adds the request's remaining entries to the batch. Returns false if the batch fills up before the last one. */
  private addToBatch(append: Append): boolean {
    for (let entry = append.entries[append.next]; entry !== undefined; entry = append.entries[append.next]) {
      if (this.batch.length() >= this.host.limits.syncBytes) return false
      // Never write a log that recovery would reject.
      if (!isNext(this.end, entry.zxid)) throw outOfOrder(this.end, entry.zxid)
      this.batch.add(entry.transaction.bytes)
      this.batchWeight += weightOf(entry)
      this.batchStart ??= entry.zxid
      this.end = entry.zxid
      append.next += 1
    }
    return true
  }

  /** Acknowledges all requests up to `token` as durable, unless storage has failed or closed. */
  private report(token: Token): void {
    assert(token > this.reported && token <= this.requested, 'requests are reported once and in order')
    assert(this.batchStart === undefined, 'a report follows the write of its batch')
    this.reported = token
    // If the lock was lost during the write, another process may now own the directory.
    if (this.isOpen) this.on.persisted(token)
  }
}

const outOfOrder = (previous: Zxid, zxid: Zxid): StorageFailure => {
  const reason = `cannot append record ${Zxids.show(zxid)} after ${Zxids.show(previous)}: the zxids are not consecutive`
  return new StorageFailure({ kind: 'Misused', reason })
}
