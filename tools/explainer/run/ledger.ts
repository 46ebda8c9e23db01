/** Records what no single server knows: which transactions were proposed and committed, and which were lost. */
import { requestKey } from '../../../model/consistency/history/history.js'
import { isSameValue } from '../../../simulation/world/equality.js'
import type { History } from '../../../src/core/history.js'
import * as Histories from '../../../src/core/history.js'
import type { Entry } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Server } from '../../../src/server/state.js'
import type { Transaction, TransactionRecord } from '../../../src/service/transaction.js'
import * as Trees from '../../../src/service/tree.js'
import type { EstablishedLeader, Frame, HandledEvent, Proposal } from './frame.js'

export interface Ledger {
  readonly record: (handled: HandledEvent) => void
  /** Returns the entry that a leader proposed for the request with this `requestKey`. */
  readonly proposalOf: (request: string) => Proposal | undefined
  /** Returns a predicate for the entries that are committed now. Later commits do not change it. */
  readonly committedSoFar: () => Frame['isCommitted']
  readonly leader: () => Frame['leader']
  /** Returns how often a leader has been established. */
  readonly leaderCount: () => number
  /** Returns whether the established leader of the latest epoch lacks the entry. */
  readonly isMissing: (entry: Entry<Transaction>) => boolean
}

/** Creates the ledger of one run. */
export const makeLedger = (): Ledger => {
  const proposals = new Map<string, Proposal>()
  /** The highest zxid of a proposal that deletes the path. */
  const deletions = new Map<string, Zxid>()
  const commits = makeCommits()
  let leader: (EstablishedLeader & { readonly state: Server }) | undefined
  let leaderCount = 0

  /** Records an entry that an established leader has appended. */
  const addProposal = (entry: Proposal): void => {
    const { sessionId, cxid, record } = entry.transaction
    proposals.set(requestKey(sessionId, cxid), entry)
    for (const path of deletedPathsOf(record))
      deletions.set(path, Zxids.max(entry.zxid, deletions.get(path) ?? Zxids.ZERO))
  }

  return {
    record: ({ server: id, before: { peer: before }, result: { server: state } }) => {
      const { history, service } = state.peer
      if (before.service.kind !== 'Leader' && service.kind !== 'Leader') return
      const appended = appendedTo(before.history, history)
      for (const entry of appended) addProposal({ ...entry, leader: id })
      // Only an established leader commits. The step may have evicted the entries, so they come from the old history.
      const end = Histories.committedZxid(history)
      for (const entry of [...Histories.undeliveredUpTo(before.history, end), ...appended])
        if (!Zxids.isAfter(entry.zxid, end)) commits.add(entry)
      if (service.kind !== 'Leader' || service.epoch < (leader?.epoch ?? 0)) return
      if (before.service.kind !== 'Leader') leaderCount += 1
      leader = { id, epoch: service.epoch, state }
    },
    proposalOf: (request) => proposals.get(request),
    committedSoFar: commits.soFar,
    leader: () => leader && { id: leader.id, epoch: leader.epoch },
    leaderCount: () => leaderCount,
    isMissing: (entry) => leader !== undefined && !hasEntry(leader.state, entry, deletions),
  }
}

/** Returns the entries that a step has added. With an injected bug, the last one may repeat the zxid before it. */
const appendedTo = (before: History<Transaction>, after: History<Transaction>): readonly Entry<Transaction>[] => {
  const added = Histories.between(after, Histories.lastZxid(before), Histories.lastZxid(after))
  const last = Sequences.last(after.entries)
  return added.length > 0 || last === undefined || last === Sequences.last(before.entries) ? added : [last]
}

interface Commits {
  readonly add: (entry: Entry<Transaction>) => void
  readonly soFar: () => Frame['isCommitted']
}

/** Creates an append-only set of entries. With an injected bug, one zxid can have several transactions. */
const makeCommits = (): Commits => {
  const byZxid = new Map<string, { readonly entry: Entry<Transaction>; readonly index: number }[]>()
  let count = 0
  const isAmongFirst = (limit: number, entry: Entry<Transaction>): boolean =>
    (byZxid.get(Zxids.show(entry.zxid)) ?? []).some((known) => known.index < limit && isSameEntry(entry, known.entry))
  return {
    add: (entry) => {
      if (isAmongFirst(count, entry)) return
      byZxid.getOrInsert(Zxids.show(entry.zxid), []).push({ entry, index: count })
      count += 1
    },
    soFar: () => {
      const limit = count
      return (entry) => isAmongFirst(limit, entry)
    },
  }
}

/**
 * Returns whether a leader has an entry. Its in-memory history may be short or have gaps, so the data tree is also
 * evidence. If a later write hides the entry's effect, the entry counts as present if the snapshot covers its zxid.
 */
const hasEntry = (
  { peer: { history }, database }: Server,
  entry: Entry<Transaction>,
  deletions: ReadonlyMap<string, Zxid>,
): boolean => {
  const { zxid, transaction } = entry
  if (isSameEntry(entry, Sequences.at(history.entries, Histories.indexAfter(history, zxid) - 1))) return true
  const isCovered = !Zxids.isAfter(zxid, history.base)
  return partsOf(transaction.record).every((part) => {
    if (!('path' in part) || Zxids.isAfter(deletions.get(part.path) ?? Zxids.ZERO, zxid)) return isCovered
    const stat = Trees.find(database.tree, part.path)?.stat
    if (part.type === 'delete') return stat === undefined || Zxids.isAfter(stat.czxid, zxid)
    if (stat === undefined) return false
    if ('parentCversion' in part) return Zxids.equals(stat.czxid, zxid)
    return part.type !== 'setData' || Zxids.equals(stat.mzxid, zxid) || (Zxids.isAfter(stat.mzxid, zxid) && isCovered)
  })
}

const partsOf = (record: TransactionRecord): readonly TransactionRecord[] =>
  record.type === 'multi' ? record.records : [record]

/** Returns the paths of the nodes that a transaction deletes. */
const deletedPathsOf = (record: TransactionRecord): readonly string[] =>
  partsOf(record).flatMap((part) => {
    if (part.type === 'closeSession') return part.paths ?? []
    return part.type === 'delete' || part.type === 'deleteContainer' ? [part.path] : []
  })

/** Ignores the configuration, which a server derives from the transaction. */
const isSameEntry = ({ zxid, transaction }: Entry<Transaction>, other: Entry<Transaction> | undefined): boolean =>
  isSameValue([zxid, transaction], [other?.zxid, other?.transaction])
