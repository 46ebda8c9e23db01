// Unit tests for the simulator's random number generator, clock and disk.
import { describe, expect, it } from 'vitest'
import { makeClock } from '../../../simulation/world/clock.js'
import type { Damage } from '../../../simulation/world/disks/disk.js'
import { makeDisk } from '../../../simulation/world/disks/disk.js'
import { makeRandom } from '../../../simulation/world/random.js'
import type { Loss } from '../../../src/core/effect.js'
import * as Sequences from '../../../src/core/sequence.js'
import { show, zxid } from '../../../src/core/zxid.js'
import { append, database, entry } from './fixtures.js'

describe('random', () => {
  it('produces a sequence that depends only on the seed', () => {
    const draw = (seed: number): readonly number[] => {
      const random = makeRandom(seed)
      return Array.from({ length: 20 }, () => random.below(1000))
    }
    expect(draw(1)).toEqual(draw(1))
    expect(draw(1)).not.toEqual(draw(2))
  })

  it('produces exactly the values in the requested range', () => {
    const random = makeRandom(3)
    const seen = new Set(Array.from({ length: 300 }, () => random.between(4, 9)))
    expect([...seen].sort()).toEqual([4, 5, 6, 7, 8, 9])
  })
})

describe('clock', () => {
  it('runs events in time order and breaks ties by scheduling order', () => {
    const clock = makeClock()
    const done: string[] = []
    for (const [after, name] of [
      [5, 'e'],
      [1, 'a'],
      [3, 'c'],
      [1, 'b'],
      [3, 'd'],
      [9, 'late'],
    ] as const)
      clock.schedule(after, () => done.push(`${name}${clock.nowMs()}`))
    while (clock.runNext(6)) continue
    expect(done).toEqual(['a1', 'b1', 'c3', 'd3', 'e5'])
    expect(clock.nowMs()).toBe(6)
  })

  it('runs 1,000 randomly scheduled events in time order, and simultaneous ones as scheduled', () => {
    const clock = makeClock()
    const random = makeRandom(5)
    const scheduled = Array.from({ length: 1000 }, (_, id) => ({ id, atMs: random.below(100) }))
    const done: typeof scheduled = []
    for (const { id, atMs } of scheduled) clock.schedule(atMs, () => done.push({ id, atMs: clock.nowMs() }))
    while (clock.nextEventMs() !== undefined) clock.runNext(100)
    expect(done).toEqual(scheduled.toSorted((first, second) => first.atMs - second.atMs))
  })
})

describe('disk', () => {
  const epoch = (token: number, value: number) =>
    ({ kind: 'persist', token, durable: { kind: 'CurrentEpoch', epoch: value }, snapshot: undefined }) as const
  const zxids = (disk: ReturnType<typeof makeDisk>): readonly string[] =>
    Sequences.toArray(disk.recover().durable.entries).map((each) => show(each.zxid))

  it('makes writes durable in order, and only on fsync', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1, 2))
    disk.write(epoch(2, 4))
    disk.write(append(3, 3))
    expect(disk.has(zxid(1, 1))).toBe(false)
    expect(disk.sync(2)).toBe(2)
    expect([disk.has(zxid(1, 2)), disk.has(zxid(1, 3)), disk.currentEpoch()]).toEqual([true, false, 4])
    disk.crash(0)
    expect(zxids(disk)).toEqual(['1:1', '1:2'])
  })

  it('keeps a prefix of the unsynced records after a crash', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1, 2, 3))
    disk.write(epoch(2, 4))
    disk.crash(2)
    expect(zxids(disk)).toEqual(['1:1', '1:2'])
    expect(disk.currentEpoch()).toBe(0)
  })

  it('stops a truncation after any entry but its last', () => {
    const truncatedAfter = (counter: number, seed: number): string => {
      const disk = makeDisk(database(0, 0), undefined, [append(1, 1, 2, 3, 4)])
      disk.write({
        kind: 'persist',
        token: 2,
        durable: { kind: 'Truncate', zxid: zxid(1, counter) },
        snapshot: undefined,
      })
      return `${disk.truncateHalfway(makeRandom(seed))} ${show(disk.lastZxid())}`
    }
    const results = Array.from({ length: 20 }, (_, seed) => truncatedAfter(1, seed))
    expect(new Set(results)).toEqual(new Set(['true 1:2', 'true 1:3']))
    expect(truncatedAfter(3, 1)).toBe('false 1:4')
  })

  it('removes log entries and snapshots beyond the truncation point', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1, 2, 3))
    disk.write({ kind: 'save', snapshot: { zxid: zxid(1, 2), database: database(1, 2) } })
    disk.sync(2)
    expect(zxids(disk)).toEqual(['1:3'])
    disk.write({ kind: 'persist', token: 2, durable: { kind: 'Truncate', zxid: zxid(1, 1) }, snapshot: undefined })
    disk.sync(1)
    expect(zxids(disk)).toEqual(['1:1'])
    expect(show(disk.recover().durable.base)).toBe('0:0')
  })

  it('replaces its history with an installed snapshot', () => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1))
    disk.write({
      kind: 'persist',
      token: 2,
      durable: { kind: 'Snapshot', zxid: zxid(2, 5), entries: [] },
      snapshot: database(2, 5),
    })
    disk.sync(2)
    expect([show(disk.lastZxid()), zxids(disk).length, disk.has(zxid(2, 4))]).toEqual(['2:5', 0, true])
  })

  it.each<readonly [Damage, string, Loss]>([
    [{ kind: 'CorruptLog', records: 1 }, '1:2  epoch 4', { kind: 'Unknown' }],
    [{ kind: 'CorruptLog', records: 2 }, '0:0 1:1 epoch 4', { kind: 'Unknown' }],
    [{ kind: 'CorruptLog', records: 9 }, '0:0  epoch 4', { kind: 'Unknown' }],
    [{ kind: 'CorruptSnapshots' }, '0:0  epoch 4', { kind: 'Unknown' }],
    [{ kind: 'Wiped' }, '0:0  epoch 0', { kind: 'Empty' }],
  ])('keeps a prefix after %j, and reports the loss until it stores a currentEpoch', (damage, kept, loss) => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1, 2, 3))
    disk.write(epoch(2, 4))
    disk.write({ kind: 'save', snapshot: { zxid: zxid(1, 2), database: database(1, 2) } })
    disk.sync(3)
    disk.damage(damage)
    expect(`${show(disk.recover().durable.base)} ${zxids(disk).join(' ')} epoch ${disk.currentEpoch()}`).toBe(kept)
    expect([disk.recover().durable.loss, disk.vouched().has(zxid(1, 3))]).toEqual([loss, true])
    disk.write(epoch(3, 5))
    disk.sync(1)
    expect([disk.recover().durable.loss, disk.vouched().has(zxid(1, 3))]).toEqual([undefined, false])
  })

  it.each([
    [false, ['1:1']],
    [true, ['1:1', '1:2']],
  ])('keeps the records of a failed fsync only until a power loss (rewritten: %s)', (isRewritten, kept) => {
    const disk = makeDisk(database(0, 0))
    disk.write(append(1, 1))
    disk.sync(1)
    disk.write(append(2, 2))
    disk.failSync()
    disk.crash(Infinity)
    expect(zxids(disk)).toEqual(['1:1', '1:2'])
    if (isRewritten) disk.rewriteTail()
    disk.losePower()
    expect(zxids(disk)).toEqual(kept)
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
