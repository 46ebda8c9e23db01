/**
 * The checks of a server's records, attempts, hand-over and resources must each detect an injected bug in a run in which
 * it does no harm. BCAST-3, ELEC-14, ELEC-15, LIVE-2.
 */
import { describe, expect, it } from 'vitest'
import { ignoreEvents, rewriteEffects, rewriteSteps, withPremises } from '../../../../simulation/bugs/fault.js'
import type { Run } from '../../../../simulation/checks/schedule.js'
import type { FuzzTarget } from '../../../../simulation/fuzzing/execute.js'
import { makeExecutor } from '../../../../simulation/fuzzing/execute.js'
import { append, crash, cut, restart, shutDown, slowDisk } from '../../../../simulation/schedules/episodes.js'
import type { Command } from '../../../../simulation/world/command.js'
import type { WorldOptions } from '../../../../simulation/world/options.js'
import type { Learner } from '../../../../src/core/state.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEvent } from '../../../../src/server/event.js'
import type { Server } from '../../../../src/server/state.js'

const options: WorldOptions = { seed: 1, voters: 3, observers: 0, clients: 1, failover: true, isPolled: true }
const LEADER = 3

const wait = (ms: number): Command => ({ kind: 'advance', ms })
const reboot: readonly Command[] = [...[1, 2, 3].map((id) => crash(id)), ...[1, 2, 3].map(restart)]
const unreachable: readonly Command[] = [...reboot, cut(1, LEADER, 'quorum'), cut(2, LEADER, 'quorum'), wait(9000)]
const hungDisks: readonly Command[] = [slowDisk(1, 30_000), slowDisk(2, 30_000), ...reboot, wait(12_000)]

const changing = (change: (server: Server, event: ServerEvent) => Server): FuzzTarget => ({
  program: rewriteSteps((_before, event, step) => ({ ...step, server: change(step.server, event) })),
})
const changingPeer = (change: (peer: Server['peer']) => Partial<Server['peer']>): FuzzTarget =>
  changing((server) => ({ ...server, peer: { ...server.peer, ...change(server.peer) } }))
const changingLearners = (change: (learner: Learner, peer: Server['peer']) => Learner): FuzzTarget =>
  changingPeer((peer) =>
    peer.role.kind === 'Leading'
      ? { role: { ...peer.role, learners: peer.role.learners.map((each) => change(each, peer)) } }
      : {},
  )

const forgetsAcks = changingLearners((learner, { acceptedEpoch }) =>
  learner.id === 1 && learner.stage.kind === 'Synced'
    ? { ...learner, stage: { kind: 'Synced', acked: Zxids.newLeaderZxid(acceptedEpoch) } }
    : learner,
)
const inventsVote = changingPeer(({ role, self }) => {
  const own = role.kind === 'Looking' ? role.received.get(self) : undefined
  return role.kind === 'Looking' && own ? { role: { ...role, received: new Map(role.received).set(9, own) } } : {}
})
const leaksConnections = changing((server, event) => {
  const { withId } = server.knownPeers
  const grown = event.kind === 'Connected' ? [...withId, 9] : withId
  return { ...server, knownPeers: { ...server.knownPeers, withId: grown } }
})
const repeatsVotes = rewriteEffects((effect) => Array.from({ length: effect.kind === 'Notify' ? 70 : 1 }, () => effect))
const votesInLaterRound = rewriteSteps((before, _event, step) => ({
  ...step,
  effects: step.effects.map((effect) =>
    effect.kind === 'Notify' && before.handOver === 'Voting'
      ? { ...effect, notification: { ...effect.notification, round: effect.notification.round + 1n } }
      : effect,
  ),
}))
const reconnections = [1, 2, 3].flatMap((): Command[] => [{ kind: 'reset', first: 1, second: LEADER }, wait(300)])

const faults: readonly (readonly [name: string, clause: string, FuzzTarget, readonly Command[]])[] = [
  ['a forgotten ACK', 'BCAST-3', forgetsAcks, []],
  ['a vote that no server has cast', 'ELEC-4', inventsVote, []],
  ['a failed leader that is not suspected', 'ELEC-15', changingPeer(() => ({ failedLeaders: new Map() })), unreachable],
  ['a stalled attempt that continues', 'LIVE-2', changingPeer(() => ({ attempt: undefined })), unreachable],
  [
    'an initLimit that does not double',
    'LIVE-2',
    changing((server) => ({ ...server, attemptLimit: { ...server.attemptLimit, timeouts: 0 } })),
    hungDisks,
  ],
  [
    'a missing final vote',
    'LIVE-1',
    { program: ignoreEvents(({ handOver }, event) => handOver === 'Voting' && event.kind === 'Notified') },
    [],
  ],
  ['a wrong final vote', 'ELEC-14', { program: votesInLaterRound }, []],
  ['a collection that grows with each connection', 'LIMITS', leaksConnections, reconnections],
  ['a flood of votes', 'LIMITS', { program: repeatsVotes }, []],
]

const execute = (target: FuzzTarget, commands: readonly Command[], voters = 3): Run =>
  makeExecutor({ ...target, checks: { finalVote: true, budgets: true } })({ ...options, voters }, [
    wait(500),
    ...commands,
  ])

describe('the checks of what a server knows and keeps', () => {
  it.each(faults)('report %s as a violation of %s', (_, clause, target, commands) => {
    const violations = [target, {}].map((each) => execute(each, commands).violation?.clause)
    expect(violations).toEqual([clause, undefined])
  })

  it('report joining a leader that has not confirmed it as a violation of ELEC-7', () => {
    const commands = [crash(1), cut(5, 1, 'election'), restart(1), wait(500)]
    const targets = [{ rules: withPremises({ 'ELEC-7.leads': () => true }) }, {}]
    expect(targets.map((each) => execute(each, commands, 5).violation?.clause)).toEqual(['ELEC-7', undefined])
  })

  it.each([0, 3, 6, 9])('accept a leader that shuts down %i ms after a request', (ms) => {
    const { violation, world } = execute({}, [append(0), wait(ms), shutDown(LEADER), wait(1500)])
    expect([violation, world.clausesReached().has('ELEC-14')]).toEqual([undefined, true])
  })
})
