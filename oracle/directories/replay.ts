/**
 * A history applied to a snapshot, and what the state is at some points of it.
 *
 * A snapshot that was written while transactions were applied holds a part of what comes after its name. Replay makes it
 * exact, at the end of that and not before (SM-2); so nothing is compared until then.
 */
import type { Entry } from '../../src/core/message.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { crc32OfText } from '../../src/service/crc32.js'
import type { Database } from '../../src/service/database.js'
import { digestOf, sessionsOf } from '../../src/service/database.js'
import { apply } from '../../src/service/apply.js'
import { isLocal } from '../../src/service/path.js'
import type { Transaction } from '../../src/service/transaction.js'
import * as Trees from '../../src/service/tree.js'

/** Equal for equal states; the parts say where two differ. */
export interface StateDigest {
  /** ZooKeeper's own (SM-5): nodes, their data and metadata. */
  readonly tree: bigint
  readonly accessLists: number
  readonly sessions: number
}

export const partsThatDiffer = (one: StateDigest, other: StateDigest): readonly string[] => [
  ...(one.tree === other.tree ? [] : ['nodes']),
  ...(one.accessLists === other.accessLists ? [] : ['access lists']),
  ...(one.sessions === other.sessions ? [] : ['sessions']),
]

/** The order does not matter: neither has one on disk. What each server writes for itself, below `/zookeeper/`, is left out. */
export const stateDigestOf = (database: Database): StateDigest => {
  let accessLists = 0
  for (const [path, { acl }] of Trees.subtree('', database.tree.root)) {
    if (isLocal(path)) continue
    const checksum = acl.reduce(
      (seed, { permissions, id }) => crc32OfText(` ${permissions} ${id.scheme}:${id.id}`, seed),
      crc32OfText(path),
    )
    accessLists = (accessLists + checksum) % 2 ** 48
  }
  let sessions = 0
  for (const [id] of sessionsOf(database)) sessions = (sessions + crc32OfText(id.toString())) % 2 ** 48
  return { tree: digestOf(database), accessLists, sessions }
}

/** A transaction whose digest is not that of the state to which it has led. */
export interface WrongDigest {
  readonly zxid: Zxid
  readonly expected: bigint
  readonly found: bigint
}

export interface Replay {
  /** The next record of the history. Those up to the snapshot's name are passed over. False: no more is needed. */
  readonly add: (entry: Entry<Transaction>) => boolean
  readonly end: () => Replayed
}

export interface Replayed {
  /** By zxid, as `Zxids.show` writes it. */
  readonly states: ReadonlyMap<string, StateDigest>
  /** The first one. */
  readonly wrong: WrongDigest | undefined
  /** Transactions whose digest was compared. */
  readonly compared: number
  /** False: the history ends before the snapshot is the state of any point of it. */
  readonly isExact: boolean
}

/** What a snapshot file holds, and how well it is known what that is the state of. */
export interface Beginning {
  readonly database: Database
  /** From its name: what comes after it has to be applied. */
  readonly label: Zxid
  /** Its digest says that it holds nothing else. */
  readonly isExact: boolean
  /** The last transaction that it speaks of. One more may be in it: ZooKeeper's servers note the digest after they apply. */
  readonly contentEnd: Zxid
}

/** @param points where the state is wanted, besides the end; or at the first one where the snapshot is exact, and no further */
export const replayFrom = (beginning: Beginning, points: ReadonlySet<string> | 'FirstExact'): Replay => {
  const { label, contentEnd } = beginning
  let { database, isExact } = beginning
  let last = label
  let wrong: WrongDigest | undefined
  let compared = 0
  const states = new Map<string, StateDigest>()

  const look = (zxid: Zxid): void => {
    const name = Zxids.show(zxid)
    if (points === 'FirstExact' || points.has(name)) states.set(name, stateDigestOf(database))
  }
  const isDone = (): boolean => points === 'FirstExact' && states.size > 0

  if (isExact) look(label)
  return {
    add: (entry) => {
      const { zxid, transaction } = entry
      if (!isExact && Zxids.equals(zxid, label) && transaction.digest === digestOf(database)) {
        isExact = true
        look(label)
      }
      if (isDone()) return false
      if (!Zxids.isAfter(zxid, last)) return true
      database = apply(database, entry).database
      last = zxid
      isExact ||= Zxids.isAfter(zxid, contentEnd)
      if (!isExact) return true
      look(zxid)
      if (transaction.digest === undefined || wrong !== undefined) return !isDone()
      compared += 1
      const found = digestOf(database)
      if (found !== transaction.digest) wrong = { zxid, expected: transaction.digest, found }
      return !isDone()
    },
    end: () => {
      const name = Zxids.show(last)
      if (!states.has(name) && isExact) states.set(name, stateDigestOf(database))
      return { states, wrong, compared, isExact }
    },
  }
}
