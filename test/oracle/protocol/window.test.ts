/** Tests that the oracle's abstract state stays small in a long run. */
import { expect, it } from 'vitest'
import { makeAbstract } from '../../../oracle/protocol/abstract.js'
import type { Observation } from '../../../simulation/refinement/mapping.js'
import { sizeOf } from '../../../spec/logic/structure.js'
import * as Zxids from '../../../src/core/zxid.js'

it('merges transactions that different quorums have committed', () => {
  const voters = [1, 2, 3]
  const abstract = makeAbstract({ voters, observers: [] }, Zxids.ZERO)
  const observe = (servers: readonly number[], ...observations: readonly Observation[]): void => {
    abstract.window.begin()
    for (const id of servers) for (const observation of observations) abstract.observe({ id }, observation)
  }
  observe(voters, { kind: 'Promised', epoch: 1, leader: 1 })
  observe([1], { kind: 'Discovered', epoch: 1, among: voters })
  observe(voters, { kind: 'Adopted', epoch: 1 })
  observe([1], { kind: 'Established', epoch: 1, among: voters })
  for (let counter = 1; counter <= 100; counter += 1) {
    const zxid = Zxids.zxid(1, counter)
    observe([1], { kind: 'Proposed', epoch: 1, entry: { zxid, transaction: counter } })
    observe(voters, { kind: 'Logged', epoch: 1, zxid }, { kind: 'Flushed', zxid }, { kind: 'Acknowledged', zxid })
    observe([1], { kind: 'Committed', zxid, among: [1, 2 + (counter % 2)] })
    observe(voters, { kind: 'Delivered', zxid, entries: [zxid], hasSnapshot: false })
  }
  expect([abstract.counts.get('commit'), sizeOf(abstract.window.structure, 'transaction')]).toEqual([100, 40])
})
