/**
 * Checks that log replay over a fuzzy snapshot reaches the exact state (SM-2, SM-4). This server writes only exact
 * snapshots, but it loads those of Apache ZooKeeper. The check takes such snapshots of a run's committed sequence.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Entry } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import { empty, sessionsOf } from '../../src/service/database.js'
import { showSessionId } from '../../src/service/session.js'
import { databaseFold } from '../../src/service/snapshot.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Transaction, TransactionRecord } from '../../src/service/transaction.js'
import { find, subtree } from '../../src/service/tree.js'
import { describeDifferences } from '../world/differences.js'
import { isSameValue } from '../world/equality.js'
import type { Random } from '../world/random.js'
import type { Report } from '../world/world-hooks.js'

/**
 * Takes a snapshot while the state changes. Each read calls `now` for the current state. As in Apache ZooKeeper, it
 * reads the sessions, then the table of ACLs, then the znodes in pre-order. It omits a znode that is deleted before its
 * turn, and the ACL of a znode if the table lacks it. Returns Left if the snapshot cannot be loaded.
 *
 * Unlike Apache ZooKeeper, this function reads a znode's content and its child names separately. The snapshot may
 * therefore contain a child that the parent's stat does not yet count.
 *
 * @param label the last zxid that was applied before the first read
 */
export const takeFuzzySnapshot = (label: Zxids.Zxid, now: () => Database): Either<string, Database> => {
  const builder = databaseFold.start()
  for (const [id, timeoutMs] of sessionsOf(now())) databaseFold.add(builder, { kind: 'session', id, timeoutMs })
  const acls = [OPEN, ...Array.from(SortedMaps.entries(now().tree.footprint.aclUses), ([, { acl }]) => acl)]
  const visit = (path: string): void => {
    const node = find(now().tree, path)
    if (node === undefined) return
    const acl = acls.find((each) => isSameValue(each, node.acl)) ?? []
    databaseFold.add(builder, { kind: 'node', path, data: node.data, acl, stat: node.stat })
    for (const name of SortedMaps.keys(find(now().tree, path)?.children ?? SortedMaps.empty())) visit(`${path}/${name}`)
  }
  visit('')
  return databaseFold.finish(builder, label)
}

/** The dependencies of the check. `replay` is the function under test. */
interface ReplayHost {
  readonly replay: typeof apply
  readonly random: Random
  readonly report: Report
}

/** A state that a snapshot can read, during or after the transaction at `index` of the committed sequence. */
interface Moment {
  readonly index: number
  readonly database: Database
  /** The exact states around that transaction. */
  readonly before: Database
  readonly after: Database
}

/** The snapshots of one run hold about this many znodes together, which bounds the time of the check. */
const ZNODES_PER_RUN = 300
/** The most changes that a snapshot overlaps, on average. More would often overwrite a difference. */
const MAX_PACE = 12

/** Takes fuzzy snapshots at random points of the committed sequence, and replays the transactions that they overlap. */
export const checkFuzzyReplay = (host: ReplayHost, committed: readonly Entry<Transaction>[]): void => {
  const moments = momentsOf(committed)
  // A short history has few distinct snapshots.
  for (let znodes = 0; znodes < Math.min(ZNODES_PER_RUN, 10 * moments.length);) {
    const [first, ...later] = moments.slice(host.random.below(moments.length))
    if (first === undefined) return
    checkSnapshot(host, committed, first, later)
    znodes += first.after.tree.nodeCount
  }
}

/** Starts a snapshot just before the transaction of `first`, and checks the state as soon as replay has caught up. */
const checkSnapshot = (
  { replay, random, report }: ReplayHost,
  committed: readonly Entry<Transaction>[],
  first: Moment,
  later: readonly Moment[],
): void => {
  const { lastProcessed: label, tree } = first.before
  const pace = random.between(1, MAX_PACE)
  let [passed, reads] = [0, 0]
  // One long delay comes before the sessions, the ACLs, the root or its children.
  const delayedRead = random.between(1, 4)
  const current = (): Moment => later[Math.min(passed, later.length) - 1] ?? first
  const snapshot = takeFuzzySnapshot(label, () => {
    reads += 1
    if (reads === delayedRead) passed += random.below(pace)
    // A znode takes two reads, and an average jump passes two moments.
    if (random.below(4 * tree.nodeCount) < pace) passed += random.between(1, 3)
    return current().database
  })
  const { index, after } = current()
  const what = `a fuzzy snapshot from ${Zxids.show(label)} to ${Zxids.show(after.lastProcessed)}`
  if (isLeft(snapshot)) return report('SM-2', `${what} cannot be loaded because of the znode ${snapshot.left}`)
  const replayed = committed
    .slice(first.index, index + 1)
    .reduce((state, entry) => replay(state, entry).database, snapshot.right)
  const [actual, expected] = [contentsOf(replayed), contentsOf(after)]
  for (const part of new Set([...expected.keys(), ...actual.keys()])) {
    const differences = describeDifferences(expected.get(part), actual.get(part))
    if (differences !== undefined)
      return report('SM-4', `after replay over ${what}, the ${part} differs from the exact state: ${differences}`)
  }
}

/** Returns every state that the committed sequence passes through. Transactions that change nothing add none. */
const momentsOf = (committed: readonly Entry<Transaction>[]): readonly Moment[] => {
  let latest = empty
  return committed.flatMap((entry, index) => {
    const { zxid, transaction } = entry
    const [before, after] = [latest, apply(latest, entry).database]
    latest = after
    if (before.tree === after.tree && before.sessions === after.sessions) return []
    // The last part leads to `after`.
    let partial = before
    const states = partsOf(transaction.record)
      .slice(0, -1)
      .map((record) => (partial = apply(partial, { zxid, transaction: { ...transaction, record } }).database))
    return [...states, after].map((database) => ({ index, database, before, after }))
  })
}

/** Returns the operations of a successful multi or a closeSession, which Apache ZooKeeper applies one at a time. */
const partsOf = (record: TransactionRecord): readonly TransactionRecord[] => {
  if (record.type === 'closeSession') return (record.paths ?? []).map((path) => ({ type: 'delete', path }))
  return record.type === 'multi' ? record.records : []
}

/**
 * Returns the parts of a database by name, as plain data. It omits only how the tree is laid out in memory. The rest
 * patterns include any field that a later change adds.
 */
export const contentsOf = ({ tree, sessions, ephemerals, ...others }: Database): ReadonlyMap<string, unknown> => {
  const { root, footprint, ...totals } = tree
  const contents = new Map<string, unknown>()
  for (const [id, timeoutMs] of SortedMaps.entries(sessions))
    contents.set(`session ${showSessionId(id)}`, { timeoutMs })
  for (const [path, { children: _children, generation: _generation, ...znode }] of subtree('', root))
    contents.set(`znode ${path || '/'}`, znode)
  for (const [owner, { paths, ...owned }] of SortedMaps.entries(ephemerals))
    contents.set(`list of ephemeral znodes of ${showSessionId(owner)}`, { ...owned, paths: SortedMaps.keys(paths) })
  const aclUses = Array.from(SortedMaps.entries(footprint.aclUses), ([, use]) => use)
  return contents.set('summary', { ...others, ...totals, footprint: { ...footprint, aclUses } })
}
