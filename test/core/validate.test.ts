/** Each invariant of the core's state rejects a state that differs from a valid one only in what the invariant covers. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { History } from '../../src/core/history.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Batch, Configurations, Leading, Learner, Learning, Peer } from '../../src/core/state.js'
import { validate } from '../../src/core/validate.js'
import { diskOf, entries, established, promised, proposal, Server, sync, vote, z } from './support/server.js'

type State = Peer<string>

const looking = new Server(1, { disk: diskOf(2, 1, '1:1', '1:2') }).peer
const leader = established().submits('a').syncs().peer
const learner = promised({ disk: diskOf(1, 1, '1:1') }, 2).receives(
  3,
  'leader',
  sync('DIFF', '1:3'),
  proposal('1:2'),
  proposal('1:3'),
).peer

const logOf = (...zxids: readonly string[]) => Sequences.fromArray(entries(...zxids))
const withHistory = (changed: Partial<History<string>>): State => ({
  ...looking,
  history: { ...looking.history, ...changed },
})
const withLayout = (changed: Partial<State['pending']>): State => ({
  ...looking,
  nextToken: 100,
  pending: { ...Sequences.empty(), ...changed },
})
const idle = (length: number) => Array.from({ length }, () => ({ kind: 'Nothing' }) as const)

const { committed } = looking.configuration
const withConfiguration = (changed: Partial<Configurations>): State => ({
  ...looking,
  configuration: { ...looking.configuration, ...changed },
})

const leading = leader.role.kind === 'Leading' ? leader.role : expect.fail('no leader')
const follower = leading.learners[0] ?? expect.fail('no follower')
const withLeading = (changed: Partial<Leading>): State => ({ ...leader, role: { ...leading, ...changed } })
const withFollower = (changed: Partial<Learner>): State => withLeading({ learners: [{ ...follower, ...changed }] })

const learning = learner.role.kind === 'Following' ? learner.role : expect.fail('no follower')
const receiving = learning.phase.kind === 'Receiving' ? learning.phase : expect.fail('no sync batch')
const withLearning = (changed: Partial<Learning<string>>): State => ({ ...learner, role: { ...learning, ...changed } })
const withBatch = (changed: Partial<Batch<string>>): State =>
  withLearning({ phase: { ...receiving, batch: { ...receiving.batch, ...changed } } })

const VIOLATING: Readonly<Record<string, readonly State[]>> = {
  'the adopted epoch is promised': [{ ...looking, currentEpoch: 3 }],
  'the epoch of each entry is promised': [withHistory({ entries: logOf('1:1', '3:1') })],
  'the zxids increase from the base': [
    withHistory({ entries: logOf('1:1', '1:3', '1:2') }),
    withHistory({ entries: logOf('1:1', '1:1') }),
    withHistory({ base: z('1:1') }),
  ],
  'the delivered entries are a prefix': [withHistory({ delivered: -1 }), withHistory({ delivered: 3 })],
  'each pending write has a token': [{ ...looking, nextToken: 1, pending: Sequences.fromArray(idle(1)) }],
  'the committed configuration is not after the last one': [
    withConfiguration({ committed: { ...committed, version: z('1:1') } }),
  ],
  'the members are sorted by id': [
    withConfiguration({ committed: { ...committed, members: committed.members.toReversed() } }),
    withConfiguration({ lastSeen: { ...committed, members: [...committed.members, ...committed.members.slice(-1)] } }),
  ],
  'the sequences have whole chunks': [
    withLayout({ head: idle(32), length: 32 }),
    withLayout({ tail: idle(32), length: 32 }),
    withLayout({ chunks: [idle(32), idle(31)], length: 64 }),
    withLayout({ tail: idle(2), length: 1 }),
    withHistory({ entries: { ...logOf('1:1', '1:2'), length: 1 } }),
  ],
  'the phase is in the promised epoch': [
    { ...leader, acceptedEpoch: 2 },
    { ...learner, acceptedEpoch: 3 },
  ],
  'the leader acknowledges only its own history': [withLeading({ ownAck: z('1:2') })],
  'each learner has one connection': [withLeading({ learners: [follower, follower] })],
  'only voting followers count': [
    withFollower({ isObserver: true }),
    withLeading({ learners: [follower, { ...follower, id: 4 }] }),
  ],
  'the learner follows the elected server': [withLearning({ finalVote: { ...learning.finalVote, vote: vote(2) } })],
  'the sync batch has no gap within an epoch': [
    withBatch({ entries: logOf('1:2', '1:4') }),
    withBatch({ entries: logOf('1:3') }),
    withBatch({ snapshot: z('1:2') }),
    withBatch({ snapshot: z('2:1') }),
  ],
}

it.each(Object.entries(VIOLATING))('reports a violation of "%s", and no other', (name, states) => {
  expect(states.map(validate)).toEqual(states.map(() => [name]))
})

it('accepts the states from which those differ, and harmless changes of them', () => {
  const states = [
    ...[looking, leader, learner],
    withHistory({ entries: logOf('1:1', '2:1'), delivered: 2 }),
    withConfiguration({ lastSeen: { ...committed, version: z('1:1') } }),
    withLayout({ head: idle(31), chunks: [idle(32)], tail: idle(31), length: 94 }),
    withLeading({ learners: [follower, { ...follower, id: 4, isObserver: true, isCounted: false }] }),
    withLearning({ phase: { kind: 'Connecting', attemptsLeft: 1 } }),
    withBatch({ snapshot: z('1:7'), entries: logOf('2:5') }),
    withBatch({ snapshot: z('2:0'), entries: logOf('2:5') }),
  ]
  expect(states.map(validate)).toEqual(states.map(() => []))
})

it('has a violating state for each invariant', () => {
  const source = readFileSync(new URL('../../src/core/validate.ts', import.meta.url), 'utf8')
  expect(new Set(source.match(/(?<=^ +')[^']+(?=':)/gm))).toEqual(new Set(Object.keys(VIOLATING)))
})
