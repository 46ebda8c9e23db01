// Alive is not ready; and what a server knows of the others.
import { describe, expect, it } from 'vitest'
import { membersOf } from '../../../src/shell/admin/members.js'
import { readinessOf, showReadiness } from '../../../src/shell/admin/readiness.js'
import type { AdminView } from '../../../src/shell/admin/view.js'
import { leading, view } from './view.js'

type Role = AdminView['state']['peer']['role']

const as = (role: Role, service: AdminView['state']['service'], mode = view.metrics.mode): AdminView => ({
  ...view,
  metrics: { ...view.metrics, mode },
  state: { ...view.state, peer: { role }, service },
})

const following: Role = {
  kind: 'Following',
  leader: 2,
  finalVote: leading.finalVote,
  phase: { kind: 'Broadcasting', epoch: 5 },
  heard: 'heard',
}
const looking = as(
  {
    kind: 'Looking',
    proposal: leading.finalVote.vote,
    received: new Map(),
    outOfElection: new Map(),
    resendAfterMs: 1,
    changesBy: new Map(),
    finalizing: false,
    waiting: new Map(),
  },
  { kind: 'NotServing' },
  'not serving',
)

const failedOf = (seen: AdminView): readonly string[] =>
  readinessOf(seen).flatMap(({ holds, name }) => (holds ? [] : [name]))

describe('a server is ready', () => {
  it('when it serves, has what the leader has, and a majority goes on', () => {
    expect(failedOf(view)).toEqual([])
    expect(showReadiness(readinessOf(view))).toBe('serving: yes\nsynced: yes\nquorum: yes\n')
    expect(failedOf(as(following, { kind: 'Follower', leader: 2, epoch: 5 }, 'follower'))).toEqual([])
  })

  it('not before its history is that of the leader', () => {
    const synchronizing = as(
      { ...following, phase: { kind: 'AwaitingSync', epoch: 5 } },
      { kind: 'NotServing' },
      'not serving',
    )
    expect(failedOf(synchronizing)).toEqual(['serving', 'synced', 'quorum'])
    expect(failedOf(looking)).toEqual(['serving', 'synced', 'quorum'])
  })

  it('not as a leader whose followers have left, though it has not noticed yet', () => {
    const left = as(
      { ...leading, learners: leading.learners.filter(({ isObserver }) => isObserver) },
      view.state.service,
    )
    expect(failedOf(left)).toEqual(['quorum'])
    const checks = readinessOf(left)
    expect(showReadiness(checks)).toContain(`\nquorum: no, ${checks[2]?.why ?? expect.unreachable()}\n`)
  })

  it('not while it serves reads only, or turns clients away', () => {
    expect(failedOf(as(following, { kind: 'NotServing' }, 'read-only'))).toEqual(['serving', 'quorum'])
    expect(failedOf({ ...view, metrics: { ...view.metrics, mode: 'not serving' } })).toEqual(['serving'])
  })
})

describe('the members', () => {
  const show = (seen: AdminView) => membersOf(seen).map(({ doing, lag, member }) => [member.id, doing, lag])

  it('as their leader sees them', () => {
    expect(show(view)).toEqual([
      [1, 'leads', undefined],
      [2, 'follows', 2],
      [3, 'is not connected', undefined],
      [4, 'observes', undefined],
    ])
  })

  it('are level at the beginning of an epoch with what the one before has left', () => {
    const phase = { kind: 'Broadcasting', epoch: 6, lastProposed: { epoch: 6, counter: 3 } } as const
    expect(show(as({ ...leading, phase }, view.state.service))[1]).toEqual([2, 'follows', 3])
  })

  it('as a follower sees them: it knows its leader', () => {
    const seen = as(following, { kind: 'Follower', leader: 2, epoch: 5 })
    expect(show(seen).map(([, doing]) => doing)).toEqual(['follows', 'leads', 'unknown', 'unknown'])
    expect(show(looking)[0]).toEqual([1, 'looks for a leader', undefined])
  })
})
