/**
 * Replays a log on top of a snapshot and computes state digests at selected zxids.
 * A fuzzy snapshot includes some transactions after the zxid in its name. The state is exact only after these have been
 * replayed (SM-2), so comparisons start there.
 */
import type { Entry } from '../../src/core/message.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { crc32OfText } from '../../src/service/digest.js'
import type { Database } from '../../src/service/database.js'
import { compareDigest, digestOf, sessionsOf } from '../../src/service/database.js'
import { apply } from '../../src/service/apply.js'
import { isLocal } from '../../src/service/path.js'
import type { Transaction } from '../../src/service/transaction.js'
import * as Trees from '../../src/service/tree.js'

/** Separate checksums of the nodes, ACLs and sessions of a state. */
export interface StateDigest {
  /** ZooKeeper's digest of the nodes, including their data and metadata (SM-5). */
  readonly tree: bigint
  readonly accessLists: number
  readonly sessions: number
}

/** Returns the names of the parts in which two states differ. */
export const partsThatDiffer = (one: StateDigest, other: StateDigest): readonly string[] => [
  ...(one.tree === other.tree ? [] : ['nodes']),
  ...(one.accessLists === other.accessLists ? [] : ['ACLs']),
  ...(one.sessions === other.sessions ? [] : ['sessions']),
]

/** Returns order-independent checksums of a database. Excludes the server-local nodes under `/zookeeper/`. */
const stateDigestOf = (database: Database): StateDigest => {
  let accessLists = 0
  for (const [path, { acl }] of Trees.subtree('', database.tree.root)) {
    if (isLocal(path)) continue
    const checksum = acl.reduce(
      (seed, { permissions, id }) => crc32OfText(` ${permissions} ${id.scheme}:${id.id}`, seed),
      crc32OfText(path),
    )
    // A sum does not depend on the order. The modulus keeps it an exact integer.
    accessLists = (accessLists + checksum) % 2 ** 48
  }
  let sessions = 0
  for (const [id] of sessionsOf(database)) sessions = (sessions + crc32OfText(id.toString())) % 2 ** 48
  return { tree: digestOf(database), accessLists, sessions }
}

/** A transaction whose logged digest does not match the replayed state. */
export interface DigestMismatch {
  readonly zxid: Zxid
  readonly expected: bigint
  readonly found: bigint
}

export interface Replay {
  /** Applies the next record, unless the snapshot covers it. Returns false if no more records are needed. */
  readonly add: (entry: Entry<Transaction>) => boolean
  readonly end: () => ReplayResult
}

export interface ReplayResult {
  /** State digests, keyed by `Zxids.show(zxid)`. */
  readonly states: ReadonlyMap<string, StateDigest>
  /** The first digest mismatch. */
  readonly wrong: DigestMismatch | undefined
  /** The number of transactions whose digest was compared. */
  readonly compared: number
  /** The number of digests that do not match, but that the charset of the leader could explain. */
  readonly undecided: number
}

/** A loaded snapshot, which may be fuzzy. */
export interface ReplayStart {
  readonly database: Database
  /** The zxid in the file name. Replay applies all later transactions. */
  readonly label: Zxid
  /** True if the digest shows that the snapshot includes no transaction after `label`. */
  readonly isExact: boolean
  /**
   * The highest zxid in the snapshot. The snapshot may include one more transaction, because Apache ZooKeeper records
   * the digest after applying a transaction.
   */
  readonly contentEnd: Zxid
}

/**
 * Starts a replay from the snapshot. The state becomes exact when its digest matches the record at `label`, or when the
 * replay passes `contentEnd`. From then on, each logged digest is compared with the replayed tree.
 * @param points the zxids at which to record the state, in addition to the last zxid. With `FirstExact`, the replay
 * stops at the first exact state.
 */
export const replayFrom = (start: ReplayStart, points: ReadonlySet<string> | 'FirstExact'): Replay =>
  new LogReplay(start, points)

class LogReplay implements Replay {
  private database: Database
  private isExact: boolean
  private last: Zxid
  private wrong: DigestMismatch | undefined
  private hasMatched = false
  private compared = 0
  private undecided = 0
  private readonly states = new Map<string, StateDigest>()

  constructor(
    private readonly start: ReplayStart,
    private readonly points: ReadonlySet<string> | 'FirstExact',
  ) {
    this.database = start.database
    this.isExact = start.isExact
    this.last = start.label
    if (this.isExact) this.recordState(start.label)
  }

  /** Applies the next record, unless the state already includes it. Returns false if no more records are needed. */
  add(entry: Entry<Transaction>): boolean {
    const { zxid } = entry
    const { digest } = entry.transaction
    // A matching digest at the snapshot's own zxid shows that the snapshot is not fuzzy.
    if (!this.isExact && Zxids.equals(zxid, this.start.label) && digest !== undefined) {
      this.isExact = compareDigest(this.database, digest) === 'Same'
      if (this.isExact) this.recordState(zxid)
    }
    if (!this.isDone() && Zxids.isAfter(zxid, this.last)) this.advance(entry)
    return !this.isDone()
  }

  /** Records the final state if it is exact, and returns the result. */
  end(): ReplayResult {
    const { states, wrong, compared, undecided, isExact } = this
    const name = Zxids.show(this.last)
    if (!states.has(name) && isExact) states.set(name, stateDigestOf(this.database))
    return { states, wrong, compared, undecided }
  }

  /** Applies a record. Once the state is exact, also compares the logged digests, up to the first mismatch. */
  private advance(entry: Entry<Transaction>): void {
    const { zxid } = entry
    this.database = apply(this.database, entry).database
    this.last = zxid
    this.isExact ||= Zxids.isAfter(zxid, this.start.contentEnd)
    if (!this.isExact) return
    this.checkDigest(entry)
    this.recordState(zxid)
  }

  /**
   * Records the first mismatch. A learner stores the fuzzy snapshot of an Apache ZooKeeper leader as if it were exact,
   * so mismatches directly after the snapshot count only if they persist.
   */
  private checkDigest(entry: Entry<Transaction>): void {
    const expected = entry.transaction.digest
    if (expected === undefined || (this.hasMatched && this.wrong !== undefined)) return
    const verdict = compareDigest(this.database, expected)
    const wasFuzzy = this.wrong === undefined ? verdict === 'Same' && this.undecided > 0 : verdict !== 'Different'
    if (!this.hasMatched && wasFuzzy) {
      this.wrong = undefined
      this.undecided = 0
      this.states.clear()
    }
    this.hasMatched ||= verdict === 'Same'
    if (verdict === 'Unknown') this.undecided += 1
    else this.compared += 1
    if (verdict === 'Different') this.wrong ??= { zxid: entry.zxid, expected, found: digestOf(this.database) }
  }

  private recordState(zxid: Zxid): void {
    const name = Zxids.show(zxid)
    if (this.points === 'FirstExact' || this.points.has(name)) this.states.set(name, stateDigestOf(this.database))
  }

  private isDone(): boolean {
    return this.points === 'FirstExact' && this.states.size > 0
  }
}
