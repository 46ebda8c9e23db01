/** Safe implementations that differ from ZooKeeper are not violations at levels L2 and L3, but their losses are. */
import { describe, expect, it } from 'vitest'
import type { Variant } from '../../../oracle/trace/variants.js'
import { VARIANTS } from '../../../oracle/trace/variants.js'
import type { Level, TracedMessage, TraceEventBody } from '../../../src/wire/trace/line.js'
import { check, filesOf } from './files.js'

/** How an implementation differs from ZooKeeper. Two styles lose a committed write. */
type Style =
  | 'zookeeper'
  | 'fetches silently'
  | 'fetches with messages'
  | 'fetches, then drops the write'
  | 'ignores the follower'
  | 'acknowledges NEWLEADER with its last zxid'
  | 'has no UPTODATE'
  | 'proposes to itself'
  | 'counts from 0'
  | 'has gaps in counters'
  | 'batches'
  | 'repeats promises'
  | 'adopts late'
  | 'sends snapshots'
  | 'has no-ops'

/** Servers 1 and 3 commit two writes in epoch 1. Server 1 or 2 then leads epoch 2 with the other, and commits one. */
const runOf = (level: Level, style: Style): readonly (readonly TraceEventBody[])[] => {
  const servers = [1, 2, 3].map((): TraceEventBody[] => [{ event: 'start' }, { event: 'install', zxid: '0:0' }])
  const note = (server: number, event: TraceEventBody): void => void servers[server - 1]?.push(event)
  const store = (server: number, event: TraceEventBody): void => (level === 'L3' ? note(server, event) : undefined)
  const pass = (from: number, to: number, message: TracedMessage): void => {
    note(from, { event: 'send', to, message })
    note(to, { event: 'receive', from, message })
  }
  const entry = (zxid: string) => ({ zxid, content: `write ${zxid}` })
  const [first, second, third] =
    style === 'counts from 0'
      ? ['1:0', '1:1', '2:0']
      : style === 'has gaps in counters'
        ? ['1:5', '1:9', '2:10']
        : ['1:1', '1:2', '2:1']
  const apply = (server: number, zxids: readonly string[]): void => {
    for (const zxid of zxids)
      if (style !== 'has no-ops' || zxid !== second) note(server, { event: 'apply', ...entry(zxid) })
  }
  const transfer = (from: number, to: number, zxids: readonly string[]): void => {
    for (const zxid of zxids) pass(from, to, { type: 'PROPOSAL', ...entry(zxid) })
  }
  const append = (server: number, zxids: readonly string[]): void => {
    for (const zxid of zxids) store(server, { event: 'append', ...entry(zxid) })
  }
  const discover = (leader: number, follower: number, epoch: number, currentEpoch: number, last: string): void => {
    pass(follower, leader, { type: 'FOLLOWERINFO', zxid: `${currentEpoch}:0` })
    store(leader, { event: 'acceptedEpoch', epoch })
    pass(leader, follower, { type: 'LEADERINFO', zxid: `${epoch}:0` })
    store(follower, { event: 'acceptedEpoch', epoch })
    pass(follower, leader, { type: 'ACKEPOCH', zxid: last, currentEpoch })
  }
  const synchronize = (leader: number, follower: number, epoch: number, last: string, send: () => void): void => {
    if (style !== 'adopts late') store(leader, { event: 'currentEpoch', epoch })
    send()
    pass(leader, follower, { type: 'NEWLEADER', zxid: `${epoch}:0` })
    if (style === 'adopts late') store(leader, { event: 'currentEpoch', epoch })
    store(follower, { event: 'currentEpoch', epoch })
    pass(follower, leader, {
      type: 'ACK',
      zxid: style === 'acknowledges NEWLEADER with its last zxid' ? last : `${epoch}:0`,
    })
    pass(leader, follower, style === 'has no UPTODATE' ? { type: 'COMMIT', zxid: last } : { type: 'UPTODATE' })
  }
  const broadcast = (leader: number, follower: number, zxids: readonly string[]): void => {
    const named = style === 'batches' ? zxids.slice(-1) : zxids
    if (style === 'proposes to itself') transfer(leader, leader, zxids)
    transfer(leader, follower, zxids)
    for (const server of [leader, follower]) append(server, zxids)
    for (const zxid of named) pass(follower, leader, { type: 'ACK', zxid })
    for (const zxid of named) pass(leader, follower, { type: 'COMMIT', zxid })
    for (const server of [leader, follower]) apply(server, zxids)
  }

  discover(3, 1, 1, 0, '0:0')
  if (style === 'repeats promises') {
    pass(1, 3, { type: 'FOLLOWERINFO', zxid: '1:0' })
    pass(3, 1, { type: 'LEADERINFO', zxid: '1:0' })
    pass(1, 3, { type: 'ACKEPOCH', zxid: '0:0', currentEpoch: 0 })
  }
  synchronize(3, 1, 1, '0:0', () => pass(3, 1, { type: 'DIFF', zxid: '0:0' }))
  broadcast(3, 1, [first, second])
  const history = [first, second]
  if (style === 'ignores the follower') {
    discover(2, 1, 2, 1, second)
    synchronize(2, 1, 2, '0:0', () => pass(2, 1, { type: 'TRUNC', zxid: '0:0' }))
  } else if (style.startsWith('fetches')) {
    discover(2, 1, 2, 1, second)
    if (style === 'fetches with messages') transfer(1, 2, history)
    append(2, history)
    synchronize(2, 1, 2, second, () => pass(2, 1, { type: 'DIFF', zxid: second }))
    apply(2, style === 'fetches, then drops the write' ? [first] : history)
    broadcast(2, 1, [third])
  } else {
    // A restarted leader has not applied its log yet.
    note(1, { event: 'start' })
    note(1, { event: 'install', zxid: '0:0' })
    discover(1, 2, 2, 0, '0:0')
    synchronize(1, 2, 2, second, () => {
      pass(1, 2, { type: style === 'sends snapshots' ? 'SNAP' : 'DIFF', zxid: second })
      if (style !== 'sends snapshots') transfer(1, 2, history)
      append(2, history)
    })
    for (const server of [1, 2]) apply(server, history)
    broadcast(1, 2, [third])
  }
  return servers
}

/** Returns the violated property, the recognized variants, or the kind of any other verdict. */
const outcomeOf = async (level: Level, style: Style): Promise<string> => {
  const verdict = await check(filesOf(level, runOf(level, style)))
  if (verdict.kind !== 'Inconclusive') return verdict.kind === 'Violation' ? verdict.property : verdict.kind
  const variants = Object.entries(VARIANTS).filter(([, text]) => verdict.reasons.join().includes(text))
  return variants.map(([variant]) => variant).join()
}

describe('a trace of an implementation', () => {
  type Safe = Variant | 'Consistent'
  it.each<readonly [Style, Safe, Safe]>([
    ['zookeeper', 'Consistent', 'Consistent'],
    ['has gaps in counters', 'Consistent', 'Consistent'],
    ['fetches silently', 'fetch', 'fetch'],
    ['fetches with messages', 'fetch', 'fetch'],
    ['acknowledges NEWLEADER with its last zxid', 'handshake', 'handshake'],
    ['has no UPTODATE', 'Consistent', 'Consistent'],
    ['proposes to itself', 'loopback', 'loopback'],
    ['counts from 0', 'numbering', 'numbering'],
    ['batches', 'Consistent', 'Consistent'],
    ['repeats promises', 'repeatedPromise', 'repeatedPromise'],
    ['adopts late', 'Consistent', 'lateAdoption'],
    ['sends snapshots', 'uncommittedSnapshot', 'uncommittedSnapshot'],
    ['has no-ops', 'noOps', 'noOps'],
  ])('that %s is %s at L2, %s at L3, and consistent at L1', async (style, ...expected) => {
    const outcomes = [await outcomeOf('L2', style), await outcomeOf('L3', style), await outcomeOf('L1', style)]
    expect(outcomes).toEqual([...expected, 'Consistent'])
  })

  it.each<readonly [Style, string]>([
    ['fetches, then drops the write', 'PRIMARY-INTEGRITY'],
    ['ignores the follower', 'startEpoch'],
  ])('that %s violates %s', async (style, property) => {
    expect([await outcomeOf('L2', style), await outcomeOf('L3', style)]).toEqual([property, property])
  })
})
