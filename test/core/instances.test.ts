/** Checks that the core's Eq, Ord and Show instances obey the fp-ts laws. */
import * as fc from 'fast-check'
import type { Ord } from 'fp-ts/lib/Ord.js'
import type { Show } from 'fp-ts/lib/Show.js'
import { describe, expect, it } from 'vitest'
import * as Summaries from '../../src/core/summary.js'
import type { Vote } from '../../src/core/vote.js'
import * as Votes from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import { fails, holds } from './support/property.js'

/** A small range makes equal values likely. */
const small = fc.integer({ min: 0, max: 2 })
const zxids = fc.record({ epoch: small, counter: small })
const votes = fc.record({ leader: small, zxid: zxids, peerEpoch: small })
const summaries = fc.record({ currentEpoch: small, lastZxid: zxids })

/** The property that `compare` is a total order and is consistent with `equals`. */
const isLawful = <A>({ compare, equals }: Ord<A>, values: fc.Arbitrary<A>): fc.Property<[A, A, A]> =>
  fc.property(
    values,
    values,
    values,
    (a, b, c) =>
      equals(a, a) &&
      equals(a, b) === equals(b, a) &&
      (!equals(a, b) || !equals(b, c) || equals(a, c)) &&
      compare(a, b) + compare(b, a) === 0 &&
      (compare(a, b) === 0) === equals(a, b) &&
      (compare(a, b) > 0 || compare(b, c) > 0 || compare(a, c) <= 0),
  )

/** The property that two values have the same text if and only if they are equal. */
const isInjective = <A>({ show }: Show<A>, { equals }: Ord<A>, values: fc.Arbitrary<A>): fc.Property<[A, A]> =>
  fc.property(values, values, (a, b) => (show(a) === show(b)) === equals(a, b))

const RUNS = 1000

describe('fp-ts instances', () => {
  it('zxids obey the Eq, Ord and Show laws', async () => {
    await holds(isLawful(Zxids.Ord, zxids), RUNS)
    await holds(isInjective(Zxids.Show, Zxids.Ord, zxids), RUNS)
    await holds(fc.property(zxids, zxids, (a, b) => Zxids.Eq.equals(a, b) === Zxids.Ord.equals(a, b)))
  })

  it('state summaries (currentEpoch and last zxid) obey the Ord and Show laws', async () => {
    await holds(isLawful(Summaries.Ord, summaries), RUNS)
    await holds(isInjective(Summaries.Show, Summaries.Ord, summaries), RUNS)
  })

  it('votes obey the Ord and Show laws', async () => {
    await holds(isLawful(Votes.Ord, votes), RUNS)
    await holds(isInjective(Votes.Show, Votes.Ord, votes), RUNS)
  })
})

describe('the vote order with missing parentheses (ZOOKEEPER-1419)', () => {
  const isBetter = (offered: Vote, current: Vote): boolean =>
    offered.peerEpoch > current.peerEpoch ||
    (offered.peerEpoch === current.peerEpoch && Zxids.isAfter(offered.zxid, current.zxid)) ||
    (Zxids.equals(offered.zxid, current.zxid) && offered.leader > current.leader)

  it('violates the Ord laws', async () => {
    const compare = (a: Vote, b: Vote) => (isBetter(a, b) ? 1 : Votes.Ord.equals(a, b) ? 0 : -1)
    expect(await fails(isLawful({ ...Votes.Ord, compare }, votes), RUNS)).toBe(true)
  })
})
