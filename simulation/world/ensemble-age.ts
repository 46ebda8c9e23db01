/**
 * Simulates the large zxids of a long-running ensemble, which a short run cannot reach. Above epoch 2^21, a zxid no
 * longer fits in a JavaScript number. Counters can exceed 2^31 or run out.
 * To skip epochs, every disk starts with a snapshot and no log, as after a restore. To skip counters, leaders start
 * each epoch at a higher counter, and learners expect that starting value.
 */
import type { Durable } from '../../src/core/effect.js'
import type { Rules } from '../../src/core/rules.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Transaction } from '../../src/service/transaction.js'

export interface EnsembleAge {
  /** The initial acceptedEpoch and currentEpoch of every server. Defaults to 0. */
  readonly epochsUsed?: Epoch
  /** The number of zxid counters to skip at the start of each epoch. Defaults to 0. */
  readonly countersUsed?: number
}

/**
 * Returns the zxid of the initial snapshot, ⟨e, 0⟩, which names no transaction. Apache ZooKeeper writes such a snapshot
 * in an epoch without writes, so a leader must be able to synchronize a learner from it (SYNC-6).
 */
export const originOf = ({ epochsUsed = 0 }: EnsembleAge): Zxid => Zxids.newLeaderZxid(epochsUsed)

/**
 * Returns the writes that initialize every disk. acceptedEpoch and currentEpoch both equal the snapshot's epoch, as
 * after recovery (RECV-10).
 */
export const initialWrites = (age: EnsembleAge): readonly Durable<Transaction>[] => {
  const zxid = originOf(age)
  const { epoch } = zxid
  // If no epochs are skipped, the disks start empty.
  return epoch === 0
    ? []
    : [
        { kind: 'AcceptedEpoch', epoch },
        { kind: 'CurrentEpoch', epoch },
        { kind: 'Snapshot', zxid, entries: [] },
      ]
}

/** Returns rules that accept `countersUsed + 1` as the first counter of an epoch. */
export const agedRules = (rules: Rules, { countersUsed = 0 }: EnsembleAge): Rules => {
  if (countersUsed === 0) return rules
  const { premises } = rules
  /** Maps the first zxid of an epoch back to counter 1, which the original rules expect. `last` precedes `zxid`. */
  const withoutSkippedCounters = (last: Zxid, zxid: Zxid): Zxid => {
    // Counter 0 marks the start of an epoch and belongs to no transaction.
    const isFirstOfEpoch = last.epoch !== zxid.epoch || last.counter === 0
    return isFirstOfEpoch && zxid.counter === countersUsed + 1 ? Zxids.zxid(zxid.epoch, 1) : zxid
  }
  return {
    ...rules,
    premises: {
      ...premises,
      // These two premises reject gaps between zxids, during synchronization and during broadcast.
      'SYNC-11.consecutive': (last, zxid) => premises['SYNC-11.consecutive'](last, withoutSkippedCounters(last, zxid)),
      'BCAST-2.next': (last, zxid) => premises['BCAST-2.next'](last, withoutSkippedCounters(last, zxid)),
    },
  }
}
