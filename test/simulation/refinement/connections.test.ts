/** Tests the rules of one connection on scripted observations, which the specification alone would all accept. */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { explain } from '../../../simulation/refinement/mapping.js'
import type { Observation } from '../../../simulation/refinement/observation.js'
import { observeMessage } from '../../../simulation/refinement/observe.js'
import type { Run } from '../../../simulation/refinement/core-run.js'
import { advance } from '../../../simulation/refinement/core-run.js'
import type { LeaderMessage } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { Trial } from '../../spec/trial.js'

const [LEADER, LEARNER, EPOCH] = [1, 3, 2]
/** Epoch 2 has inherited KEPT but not DISCARDED, and has committed LAST. */
const [KEPT, DISCARDED, LAST] = [zxid(1, 1), zxid(1, 2), zxid(2, 1)]

type Event = LeaderMessage<unknown> | Observation

/** Returns the id of the first violation, if the learner joins with this log. The leader sends the messages. */
const violationOf = (
  log: Zxid,
  events: readonly Event[],
  prepare = (trial: Trial): Trial => trial,
): string | undefined => {
  const trial = new Trial([1, 2, 3]).lead(1, [1, 2, 3]).write(1, [1, 2]).propose(1).store(LEARNER, 1, log)
  trial
    .lead(EPOCH, [1, 2])
    .write(EPOCH, [1, 2])
    .try('deliver', LEADER, LAST, false)
    .try('promise', LEARNER, EPOCH, LEADER)
  let run: Run = { state: prepare(trial).state, connections: new Map(), idle: new Set() }
  for (const event of [{ kind: 'Joined', epoch: EPOCH, leader: LEADER, zxid: log } as const, ...events]) {
    const id = 'kind' in event && !('among' in event) ? LEARNER : LEADER
    for (const seen of 'kind' in event ? [event] : observeMessage(LEARNER, EPOCH, event)) {
      expect(isRight(explain(run.state, id, seen))).toBe(true)
      const result = advance(run, id, seen)
      if (isLeft(result)) return result.left.id
      run = result.right.run
    }
  }
  return undefined
}

const DIFF: Event = { type: 'DIFF', zxid: LAST }
const SNAP: Event = { type: 'SNAP', zxid: LAST }
const NEWLEADER: Event = { type: 'NEWLEADER', epoch: EPOCH }
const ADOPTED: Event = { kind: 'Adopted', epoch: EPOCH }
const writes = (kind: 'Logged' | 'Truncated' | 'Replaced', zxid: Zxid): Event => ({ kind, epoch: EPOCH, zxid })
const delivers = (hasSnapshot: boolean): Event => ({ kind: 'Delivered', zxid: KEPT, entries: [], hasSnapshot })

it.each<[string, Zxid, readonly Event[]]>([
  ['DIFF for a prefix', KEPT, [DIFF, NEWLEADER, writes('Logged', LAST), { kind: 'Flushed', zxid: LAST }, ADOPTED]],
  ['SNAP where DIFF would do', KEPT, [SNAP, NEWLEADER, writes('Replaced', LAST)]],
  ['TRUNC across epochs', DISCARDED, [{ type: 'TRUNC', zxid: KEPT }, writes('Truncated', KEPT)]],
])('accepts %s', (_, log, events) => {
  expect(violationOf(log, events)).toBeUndefined()
})

it.each<[string, Zxid, readonly Event[], string]>([
  ['DIFF for a log with a discarded entry', DISCARDED, [DIFF], 'DIFF'],
  ['DIFF with an old commit point', KEPT, [{ type: 'DIFF', zxid: KEPT }], 'DIFF'],
  ['TRUNC to an entry that the learner lacks', DISCARDED, [{ type: 'TRUNC', zxid: LAST }], 'TRUNC'],
  ['TRUNC of a committed entry', DISCARDED, [{ type: 'TRUNC', zxid: ZERO }], 'TRUNC'],
  ['SNAP with an old zxid', KEPT, [{ type: 'SNAP', zxid: KEPT }], 'SNAP'],
  ['a second sync batch', KEPT, [DIFF, SNAP], 'SNAP'],
  ['COMMIT before the sync batch', KEPT, [{ type: 'COMMIT', zxid: LAST }], 'COMMIT'],
  ['NEWLEADER before the sync batch', KEPT, [NEWLEADER], 'NEWLEADER'],
  ['UPTODATE before the ACK of NEWLEADER', KEPT, [DIFF, NEWLEADER, { type: 'UPTODATE' }], 'UPTODATE'],
  ['an append before the sync batch', KEPT, [writes('Logged', LAST)], 'synchronize'],
  [
    'an append after a crash',
    KEPT,
    [DIFF, { kind: 'Crashed', zxid: KEPT, applied: ZERO }, writes('Logged', LAST)],
    'synchronize',
  ],
  [
    'INFORM for an entry of the sync batch',
    KEPT,
    [DIFF, { type: 'INFORM', entry: { zxid: LAST, transaction: 0 } }],
    'INFORM',
  ],
  [
    'a crash in a truncation without TRUNC',
    DISCARDED,
    [SNAP, { kind: 'TruncatedHalfway', epoch: EPOCH, zxid: DISCARDED, goal: KEPT }],
    'synchronize',
  ],
  [
    'a truncation that ends halfway without a crash',
    DISCARDED,
    [{ type: 'TRUNC', zxid: KEPT }, writes('Truncated', DISCARDED)],
    'synchronize',
  ],
  ['a truncation without TRUNC', DISCARDED, [SNAP, writes('Truncated', KEPT)], 'synchronize'],
  ['a stored snapshot that ends too early', KEPT, [SNAP, writes('Replaced', KEPT)], 'synchronize'],
  ['an adoption before the sync batch is durable', KEPT, [DIFF, NEWLEADER, writes('Logged', LAST), ADOPTED], 'adopt'],
  ['a loaded snapshot without SNAP', KEPT, [DIFF, delivers(true)], 'deliver'],
  ['a delivery before UPTODATE', KEPT, [DIFF, delivers(false)], 'deliver'],
])('rejects %s', (_, log, events, id) => {
  expect(violationOf(log, events)).toBe(id)
})

it('assigns a repeated ACK of NEWLEADER to its own epoch, although its sender now leads the next one', () => {
  const ack = (senderEpoch: number) => observeMessage(LEADER, senderEpoch, { type: 'ACK', zxid: zxid(EPOCH, 0) })
  const adopts: readonly Event[] = [DIFF, NEWLEADER, writes('Logged', LAST), { kind: 'Flushed', zxid: LAST }, ADOPTED]
  expect(violationOf(KEPT, [...adopts, ...ack(EPOCH), { type: 'UPTODATE' }, ...ack(EPOCH + 1)])).toBeUndefined()
})

describe('a learner that reconnects after it has acknowledged an uncommitted proposal', () => {
  const OPEN = zxid(2, 2)
  const TRUNC: Event = { type: 'TRUNC', zxid: LAST }
  const ACK: Event = { kind: 'Acknowledged', zxid: OPEN }
  const COMMIT: Event = { kind: 'Committed', zxid: OPEN, among: [LEADER, LEARNER] }
  const RELOGS: readonly Event[] = [
    TRUNC,
    writes('Truncated', LAST),
    writes('Logged', OPEN),
    { kind: 'Flushed', zxid: OPEN },
  ]
  const acknowledged = (trial: Trial): Trial =>
    trial
      .propose(EPOCH)
      .join(LEARNER, EPOCH)
      .store(LEADER, EPOCH)
      .try('acknowledge', LEARNER, OPEN)
      .try('acknowledge', LEADER, OPEN)

  it.each<[string, readonly Event[], string | undefined]>([
    ['counts after a new ACK', [...RELOGS, ACK, COMMIT], undefined],
    ['does not count with its old ACK', [TRUNC, COMMIT], 'commit'],
    ['must not acknowledge before the sync batch', [ACK], 'acknowledge'],
    ['must not ignore TRUNC', [TRUNC, ADOPTED], 'adopt'],
    ['must not obey TRUNC twice', [...RELOGS, writes('Truncated', LAST)], 'synchronize'],
  ])('%s', (_, events, id) => {
    expect(
      violationOf(KEPT, [{ kind: 'Joined', epoch: EPOCH, leader: LEADER, zxid: OPEN }, ...events], acknowledged),
    ).toBe(id)
  })
})

it('rejects an old SNAP from a leader that has delivered only its initial history', () => {
  expect(violationOf(KEPT, [{ type: 'SNAP', zxid: ZERO }], (trial) => trial.try('deliver', LEADER, KEPT, true))).toBe(
    'SNAP',
  )
})

it('rejects a leader that counts a missing promise besides a quorum', () => {
  const promised = (trial: Trial): Trial => trial.try('promise', 1, 3, LEADER).try('promise', 2, 3, LEADER)
  expect(violationOf(KEPT, [{ kind: 'Discovered', epoch: 3, among: [1, 2, 3] }], promised)).toBe('startEpoch')
})
