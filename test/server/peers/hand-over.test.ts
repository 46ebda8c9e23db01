/** A leader that stops completes its proposals, and then helps to elect its successor. ELEC-14. */
import { expect, it } from 'vitest'
import { canHandOver, isStageComplete } from '../../../src/server/peers/hand-over.js'
import { errorCode } from '../../../src/service/error.js'
import { Ensemble } from '../ensemble.js'
import { create } from '../requests.js'

const LEADER = 3

it('hands over only if it leads other voters', () => {
  const [pair, alone] = [Ensemble.started({ participants: 2 }), Ensemble.started({ participants: 1, observers: 1 })]
  expect([pair.server(2), pair.server(1), alone.server(1)].map(canHandOver)).toEqual([true, false, false])
})

it('completes the outstanding proposals, accepts no new work, and ends when the successor is elected', () => {
  const ensemble = Ensemble.started({ participants: 3 })
  const [local, remote] = [ensemble.connect(LEADER), ensemble.connect(1)]
  const isComplete = (): boolean => isStageComplete(ensemble.server(LEADER))
  expect(isComplete()).toBe(false)
  ensemble.holdsPersisted = true
  const early = local.send(create('/early'))
  ensemble.post(LEADER, { kind: 'Stopping', stage: 'Draining' })
  const late = [local.send(create('/local')), remote.send(create('/remote'))] as const
  const newcomer = ensemble.connect(LEADER)
  expect([isComplete(), ensemble.metrics(LEADER).outstandingProposals]).toEqual([false, 1])
  ensemble.releasePersisted()
  expect([isComplete(), local.replyTo(early)?.error]).toEqual([true, errorCode.OK])
  expect([local.replyTo(late[0]), remote.replyTo(late[1]), newcomer.session]).toEqual([undefined, undefined, undefined])

  ensemble.post(LEADER, { kind: 'Stopping', stage: 'Voting' })
  ensemble.run()
  expect(isComplete()).toBe(false)
  for (const id of [1, 2]) ensemble.post(id, { kind: 'Disconnected', from: LEADER, side: 'leader' })
  ensemble.run()
  expect([isComplete(), ensemble.server(2).peer.role.kind]).toEqual([true, 'Leading'])
  expect(ensemble.effects(LEADER).filter(({ kind }) => kind === 'Ended')).toEqual([])
})

it('has nothing to drain once it has lost its role', () => {
  const ensemble = new Ensemble({ participants: 3 })
  expect(isStageComplete({ ...ensemble.server(LEADER), handOver: 'Draining' })).toBe(true)
})
