/** Tests of lookup, truncation and delivery in the in-memory history. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Histories from '../../src/core/history.js'
import * as Sequences from '../../src/core/sequence.js'
import * as Zxids from '../../src/core/zxid.js'
import { holds } from './support/property.js'
import { entries, z } from './support/server.js'
import { cover } from '../support/cover.js'

const window = Histories.appendAll(Histories.fromBase<string>(z('1:2')), entries('1:3', '1:4', '3:1', '3:2'))
const shown = (history: Histories.History<string>): readonly string[] =>
  Sequences.toArray(history.entries).map(({ zxid }) => Zxids.show(zxid))

describe('the in-memory history', () => {
  it('contains only the zxids of its entries and the base zxid that precedes them', () => {
    for (const inside of ['1:2', '1:3', '1:4', '3:1', '3:2'])
      expect(Histories.contains(window, z(inside)), inside).toBe(true)
    for (const outside of ['0:0', '1:1', '1:5', '2:0', '2:1', '3:0', '3:3', '9:9'])
      expect(Histories.contains(window, z(outside)), outside).toBe(false)
  })

  it('ends at its last entry, or at its base if it has no entries', () => {
    expect(Histories.lastZxid(window)).toEqual(z('3:2'))
    expect(Histories.lastZxid(Histories.fromBase(z('1:2')))).toEqual(z('1:2'))
  })

  it('returns the entries between two zxids', () => {
    expect(Histories.between(window, z('1:3'), z('3:1')).map(({ zxid }) => Zxids.show(zxid))).toEqual(['1:4', '3:1'])
    expect(Histories.between(window, z('0:0'), z('9:9'))).toHaveLength(4)
    expect(Histories.between(window, z('3:2'), z('1:3'))).toEqual([])
  })

  it('truncates the entries after a zxid', () => {
    expect(shown(Histories.truncate(window, z('1:3')))).toEqual(['1:3'])
    expect(shown(Histories.truncate(window, z('1:2')))).toEqual([])
    expect(shown(Histories.truncate(window, z('3:2')))).toEqual(['1:3', '1:4', '3:1', '3:2'])
  })
})

describe('trimWindow', () => {
  // The delivered entries have sizes 1, 4 and 2. The last entry is not delivered.
  const logged = Histories.appendAll(
    Histories.fromBase<string>(Zxids.ZERO),
    entries('1:1=a', '1:2=bbbb', '1:3=cc', '1:4=ddd'),
  )
  const history = Histories.deliver(logged, 3, 10)

  it.each([
    [7, ['1:1', '1:2', '1:3', '1:4']],
    [6, ['1:2', '1:3', '1:4']],
    [5, ['1:3', '1:4']],
    [0, ['1:4']],
  ])('keeps the newest delivered entries that fit in size %i, and all undelivered entries', (maxWeight, kept) => {
    const trimmed = Histories.trimWindow(history, (transaction) => transaction.length, maxWeight)
    expect(shown(trimmed)).toEqual(kept)
    expect(Histories.committedZxid(trimmed)).toEqual(z('1:3'))
  })
})

describe('isNext', () => {
  it('accepts only the next zxid of the same epoch or the first zxid of a later epoch', () => {
    for (const next of ['1:4', '2:1', '7:1']) expect(Histories.isNext(z('1:3'), z(next)), next).toBe(true)
    for (const wrong of ['1:3', '1:2', '1:5', '2:0', '2:2', '0:1'])
      expect(Histories.isNext(z('1:3'), z(wrong)), wrong).toBe(false)
    expect(Histories.isNext(Zxids.ZERO, z('1:1'))).toBe(true)
    expect(Histories.isNext(Zxids.newLeaderZxid(2), z('2:1'))).toBe(true)
  })
})

describe('delivery', () => {
  it('advances the commit point and keeps only the most recent delivered entries in memory', () => {
    const two = Histories.deliver(window, 2, 10)
    expect(Histories.committedZxid(window)).toEqual(z('1:2'))
    expect(Histories.committedZxid(two)).toEqual(z('1:4'))
    expect(Histories.nextUndelivered(two)?.zxid).toEqual(z('3:1'))
    const narrow = Histories.deliver(two, 1, 1)
    expect(narrow.base).toEqual(z('1:4'))
    expect(shown(narrow)).toEqual(['3:1', '3:2'])
    expect(Histories.committedZxid(narrow)).toEqual(z('3:1'))
  })

  it('evicting old entries preserves the commit point, the next entry to deliver and the last zxid', async () => {
    const classify = cover({ hasEvicted: 50 })
    await holds(
      fc.property(fc.array(fc.integer({ min: 1, max: 4 })), fc.integer({ min: 0, max: 6 }), (counts, kept) => {
        const all = entries(...Array.from({ length: 40 }, (_, index) => `1:${index + 1}`))
        let history = Histories.appendAll(Histories.fromBase<string>(Zxids.ZERO), all)
        let delivered = 0
        for (const count of counts) {
          if (delivered + count > all.length) break
          delivered += count
          history = Histories.deliver(history, count, kept)
          expect(Histories.committedZxid(history)).toEqual(z(`1:${delivered}`))
          expect(Histories.nextUndelivered(history)).toEqual(all[delivered])
          expect(Histories.lastZxid(history)).toEqual(z('1:40'))
          expect(history.delivered).toBeLessThanOrEqual(Math.max(kept, 0))
        }
        classify({ hasEvicted: history.delivered < delivered })
      }),
    )
  })
})
