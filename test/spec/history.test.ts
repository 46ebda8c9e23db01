/** A history is only its last zxid. These tests compare it with the list of its transactions. */
import { expect, it } from 'vitest'
import { commonPrefix, contains, upTo, withoutLast } from '../../spec/history.js'
import { epochOf, initialState, withEpoch, withProposal } from '../../spec/state.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Zxid } from '../../src/core/zxid.js'
import { isAfter, parse, show, ZERO, zxid } from '../../src/core/zxid.js'

/** The paths from the root to the leaves. Epochs 2 and 4 fork from epoch 1, and epochs 3 and 5 interleave with them. */
const PATHS = ['0:0 1:1 1:2 1:3', '0:0 1:1 1:2 2:1 2:2', '0:0 3:1', '0:0 1:1 4:1', '0:0 1:1 1:2 2:1 5:1 5:2'].map(
  (path) => path.split(' '),
)
const LISTS = new Map(PATHS.flatMap((path) => path.map((last, index) => [last, path.slice(0, index + 1)])))

const at = (text = '0:0'): Zxid => parse(text) ?? expect.fail(text)

const state = [...LISTS].slice(1).reduce(
  (before, [last, list]) => {
    const { epoch, counter } = at(last)
    const started = counter === 1 ? withEpoch(before, epoch, { initial: at(list.at(-2)) }) : before
    return withProposal(started, epoch, { zxid: at(last), transaction: 0 })
  },
  initialState({ kind: 'Majority', voters: [1] }, ZERO),
)

it.each([...LISTS])('treats %s as its list of transactions', (last, list) => {
  expect(withoutLast(state, at(last))).toEqual(at(list.at(-2)))
  for (const other of [...LISTS.keys(), '1:9', '2:0', '6:1']) {
    expect(contains(state, at(last), at(other))).toBe(list.includes(other))
    expect(show(upTo(state, at(last), at(other)))).toBe(list.findLast((each) => !isAfter(at(each), at(other))))
  }
  for (const [other, otherList] of LISTS)
    expect(show(commonPrefix(state, at(last), at(other)))).toBe(list.findLast((each) => otherList.includes(each)))
})

it('goes back through 100,000 epochs', () => {
  const epochs = Array.from({ length: 100_000 }, (_, index) => {
    const [epoch, initial] = [index + 1, index === 0 ? ZERO : zxid(index, 1)]
    const proposals = Sequences.fromArray([{ zxid: zxid(epoch, 1), transaction: 0 }])
    return [epoch, { ...epochOf(state, 0), initial, proposals }] as const
  })
  const long = { ...state, epochs: new Map(epochs) }
  expect(upTo(long, zxid(100_000, 1), zxid(1, 9))).toEqual(zxid(1, 1))
  expect(commonPrefix(long, zxid(2, 1), zxid(100_000, 1))).toEqual(zxid(2, 1))
})
