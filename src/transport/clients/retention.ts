/**
 * Charges the memory that unfinished responses keep alive to the output budget of the client port.
 *
 * A streamed response references the immutable tree. That costs nothing until writes replace what it references, so the
 * charge for such data is the smaller of two bounds: its size, and the bytes that have left the tree since the oldest
 * response began. Readers of data that stays in the tree thus cost nothing, and readers of one old value pay for it once.
 */
import { sizeOf } from '../../server/replies.js'
import type { Reason } from '../../server/reason.js'
import { MAX_PACKED_BYTES } from '../../service/packed.js'
import type { MultiReadResult, MultiResult, Reply, ResponseBody } from '../../service/response.js'
import type { Budget } from '../budget.js'
import type { Closable } from '../connection.js'

/** The memory that one response references. */
export interface Retained {
  /** The objects that exist only for this response. */
  readonly ownBytes: number
  /** The large parts of the tree, by identity, with their sizes. */
  readonly parts: ReadonlyMap<object, number>
  /** The rest of the tree's data, in pieces that are too small to track. */
  readonly untrackedBytes: number
}

/** A result of a multi or multiRead, with its stat. */
const RESULT_BYTES = 200
/** The array and the numbers that each read of a packed znode creates, without the data. */
const UNPACKED_BYTES = 300
/** A reference in a list of names. */
const REFERENCE_BYTES = 8
const MIN_TRACKED_BYTES = 8192

/** Returns the memory that a reply references until it is encoded. */
export const retainedBy = (reply: Reply): Retained => {
  const { body } = reply
  const results = body === undefined ? [] : 'results' in body ? body.results : [body]
  const parts = new Map<object, number>()
  let ownBytes = results.length * RESULT_BYTES
  let untrackedBytes = sizeOf(reply)
  const trackData = (data: Uint8Array | null): void => {
    const bytes = data?.length ?? 0
    if (bytes <= MAX_PACKED_BYTES) ownBytes += UNPACKED_BYTES + bytes
    else if (data !== null && bytes >= MIN_TRACKED_BYTES) parts.set(data, bytes)
    else return
    untrackedBytes -= bytes
  }
  const track = (result: MultiReadResult | MultiResult | ResponseBody): void => {
    const names = 'children' in result ? result.children : 'paths' in result ? result.paths : undefined
    if (names !== undefined && 'from' in names) {
      parts.set(names, names.subtreeBytes ?? names.characters)
      untrackedBytes -= names.characters + Int32Array.BYTES_PER_ELEMENT * names.length
    } else if (names !== undefined) ownBytes += names.length * REFERENCE_BYTES
    else if ('data' in result) trackData(result.data)
  }
  for (const result of results) track(result)
  return { ownBytes, parts, untrackedBytes }
}

/** One unfinished response. */
export interface Hold {
  readonly reader: Closable
  readonly retained: Retained
}

/** The share of its charge that one eviction frees at least. Readers of one value free nothing until the last has left. */
const EVICTED_SHARE = 1 / 8

/** One holder of the budget, which stands for all unfinished responses. */
export class Retention implements Closable {
  /** Oldest first, each with the value of `releasedBytes` when it began. */
  private readonly holds = new Map<Hold, number>()
  /** The number of holds per part. */
  private readonly readers = new Map<object, number>()
  private ownBytes = 0
  /** The tree's data that the holds reference. Each part counts once. */
  private treeBytes = 0
  private releasedBytes = 0
  private isEvicting = false

  constructor(private readonly budget: Pick<Budget<Closable>, 'set'>) {}

  add(hold: Hold): void {
    this.holds.set(hold, this.releasedBytes)
    this.count(hold.retained, 1)
  }

  /** Call this when the response has left, or its connection has closed. */
  delete(hold: Hold): void {
    if (this.holds.delete(hold)) this.count(hold.retained, -1)
  }

  /** @param releasedBytes the bytes that have left the tree since the server started */
  onReleased(releasedBytes: number): void {
    if (releasedBytes === this.releasedBytes) return
    this.releasedBytes = releasedBytes
    if (this.holds.size > 0) this.charge()
  }

  /** Called by the budget. Closes the connections that have waited longest, because they keep the oldest data alive. */
  close(reason: Reason): void {
    const targetBytes = (1 - EVICTED_SHARE) * this.bytes
    this.isEvicting = true
    for (const hold of this.holds.keys()) {
      if (this.bytes <= targetBytes) break
      this.delete(hold)
      hold.reader.close(reason)
    }
    this.isEvicting = false
    this.charge()
  }

  private get bytes(): number {
    const [sinceBytes = this.releasedBytes] = this.holds.values()
    return this.ownBytes + Math.min(this.treeBytes, this.releasedBytes - sinceBytes)
  }

  private count({ ownBytes, parts, untrackedBytes }: Retained, sign: 1 | -1): void {
    this.ownBytes += sign * ownBytes
    this.treeBytes += sign * untrackedBytes
    for (const [part, bytes] of parts) {
      const before = this.readers.get(part) ?? 0
      if (before + sign === 0) this.readers.delete(part)
      else this.readers.set(part, before + sign)
      if (before === 0 || before + sign === 0) this.treeBytes += sign * bytes
    }
    this.charge()
  }

  private charge(): void {
    if (!this.isEvicting) this.budget.set(this, this.bytes)
  }
}
