/** The durable state of a scripted peer. Scenarios derive the peer's messages from this state. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectorySync } from '../../../../src/host/node/make-directory.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import type { Entry } from '../../../../src/core/message.js'
import type { Summary } from '../../../../src/core/summary.js'
import type { Epoch, Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { apply } from '../../../../src/service/apply.js'
import { OPEN } from '../../../../src/service/acl.js'
import type { Database } from '../../../../src/service/database.js'
import * as Databases from '../../../../src/service/database.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { VERSION_DIRECTORY } from '../../../../src/storage/files/names.js'
import { encodeTransaction } from '../../../../src/wire/transaction.js'
import { filesOf } from '../../../directories/files.js'

export class ScriptedPeer {
  accepted: Epoch = 0
  current: Epoch = 0
  /** The entries after `base`, which is the zxid of the snapshot. */
  log: readonly Entry<Transaction>[] = []
  base: Zxid = Zxids.ZERO

  constructor(readonly id: ServerId) {}

  get last(): Zxid {
    return this.log.at(-1)?.zxid ?? this.base
  }

  get summary(): Summary {
    return { currentEpoch: this.current, lastZxid: this.last }
  }

  /** The result of replaying the log. Valid only if this peer has never received a snapshot. */
  get database(): Database {
    return this.log.reduce((database, entry) => apply(database, entry).database, Databases.empty)
  }

  /** Returns the highest zxid in the log that is at most `zxid`, or `base` if there is none. */
  pointAt(zxid: Zxid): Zxid {
    return this.log.findLast((entry) => !Zxids.isAfter(entry.zxid, zxid))?.zxid ?? this.base
  }

  after(zxid: Zxid): readonly Entry<Transaction>[] {
    return this.log.filter((entry) => Zxids.isAfter(entry.zxid, zxid))
  }

  append(...entries: readonly Entry<Transaction>[]): void {
    this.log = [...this.log, ...entries]
  }

  truncate(zxid: Zxid): void {
    this.log = this.log.filter((entry) => !Zxids.isAfter(entry.zxid, zxid))
  }

  /**
   * Writes this peer's state as a data directory. Returns false if the log is empty or the peer has received a
   * snapshot, because snapshot contents are not kept.
   */
  writeTo(directory: string): boolean {
    const { id, accepted: acceptedEpoch, current: currentEpoch, log, base } = this
    if (log.length === 0 || !Zxids.equals(base, Zxids.ZERO)) return false
    const inside = join(directory, VERSION_DIRECTORY)
    makeDirectorySync(inside)
    writeFileSync(join(directory, 'myid'), `${id}\n`)
    const snapshots = [{ zxid: Zxids.ZERO, database: Databases.empty }]
    for (const [name, bytes] of filesOf({ acceptedEpoch, currentEpoch, log: [...log], snapshots }))
      writeFileSync(join(inside, name), bytes)
    return true
  }

  /** Creates the next proposal of the current epoch and appends it to this peer's log. */
  propose(): Entry<Transaction> {
    const { last, current } = this
    // The counter restarts at 1 in each epoch.
    const zxid = Zxids.zxid(current, last.epoch === current ? last.counter + 1 : 1)
    // Each create adds a child to the root, so their number is the root's child version (cversion).
    const creations = this.log.filter(({ transaction }) => transaction.record.type === 'create').length
    const entry = { zxid, transaction: creationAt(zxid, creations + 1) }
    this.append(entry)
    return entry
  }
}

/** Returns a transaction that creates a znode named after `zxid`. */
const creationAt = (zxid: Zxid, parentCversion: number): Transaction => {
  const path = `/at-${zxid.epoch}-${zxid.counter}`
  const record = { type: 'create', path, data: null, acl: OPEN, ephemeral: false, parentCversion } as const
  const transaction = { sessionId: 1n, cxid: zxid.counter, timeMs: zxid.counter, record, digest: undefined }
  return { ...transaction, bytes: encodeTransaction(zxid, transaction) }
}
