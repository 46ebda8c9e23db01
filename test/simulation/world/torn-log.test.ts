// Recovery must read every record before a torn write, regardless of where the write was interrupted.
import { describe, expect, it } from 'vitest'
import { makeDisk } from '../../../simulation/world/disks/disk.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { makeTear, reread } from '../../../simulation/world/disks/codec.js'
import * as Sequences from '../../../src/core/sequence.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { append, database, entry } from './fixtures.js'

const encoded = (counter: number): ReturnType<typeof entry> => {
  const bare = entry(1, counter)
  return { ...bare, transaction: { ...bare.transaction, bytes: encodeTransaction(bare.zxid, bare.transaction) } }
}

describe('a torn record', () => {
  it('is dropped without affecting earlier records', () => {
    const found: string[] = []
    const random = makeRandom(1)
    for (let kept = 0; kept <= 4; kept += 1)
      for (let count = 0; count < 20; count += 1) {
        const disk = makeDisk(database(0, 0))
        const entries = [1, 2, 3, 4].map(encoded)
        disk.write({ kind: 'persist', token: 1, durable: { kind: 'Append', entries }, snapshot: undefined })
        disk.crash(
          kept,
          makeTear(random, (clause) => found.push(clause)),
        )
        expect(Sequences.toArray(disk.recover().durable.entries)).toEqual(entries.slice(0, kept))
      }
    expect(found).toEqual([])
  })

  it('causes a RECV-11 violation if an earlier record decodes incorrectly', () => {
    const found: string[] = []
    const tear = makeTear(makeRandom(1), (clause) => found.push(clause))
    const wrong = { ...encoded(1), transaction: { ...encoded(1).transaction, bytes: encoded(2).transaction.bytes } }
    tear([wrong], encoded(3))
    expect(found).toEqual(['RECV-11'])
  })
})

describe('recovery with codecs', () => {
  it('decodes the stored bytes, and reports RECV-11 if they differ from the written transaction', () => {
    const found: string[] = []
    const written = encoded(1)
    const disk = makeDisk(database(0, 0))
    disk.write({ kind: 'persist', token: 1, durable: { kind: 'Append', entries: [written] }, snapshot: undefined })
    disk.sync(1)
    const recovered = reread((clause) => found.push(clause), disk.recover())
    const first = Sequences.first(recovered.durable.entries)
    expect([first, found]).toEqual([written, []])
    expect(first?.transaction).not.toBe(written.transaction)
    expect(recovered.database).not.toBe(disk.recover().database)
    written.transaction.bytes.set(encoded(2).transaction.bytes)
    reread((clause) => found.push(clause), disk.recover())
    expect(found).toEqual(['RECV-11'])
  })
})

describe('disk corruption', () => {
  const epoch = {
    kind: 'persist',
    token: 9,
    durable: { kind: 'AcceptedEpoch', epoch: 4 },
    snapshot: undefined,
  } as const

  it('results from reordered records only if no fsync separates them', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1))
    expect(disk.scatter()).toBe(false)
    disk.write(epoch)
    disk.write(append(2, 2))
    expect(disk.scatter()).toBe(false)
    disk.sync(3)
    disk.write(append(3, 3))
    disk.write(append(4, 4))
    expect([disk.isComplete(), disk.scatter()]).toEqual([true, true])
    expect(disk.recover().durable.loss).toEqual({ kind: 'Unknown' })
  })

  it('in a snapshot is recoverable only if an older snapshot exists', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1, 2))
    disk.write({ kind: 'save', snapshot: { zxid: entry(1, 2).zxid, database: database(1, 2) } })
    disk.sync(2)
    expect(disk.dropSnapshot()).toBe(true)
    expect(Sequences.toArray(disk.recover().durable.entries)).toHaveLength(2)
    expect(disk.dropSnapshot()).toBe(false)
  })
})
