/** Only the core decides about votes: the server invents no vote and no timer, and does not edit the core's state. */
import { expect, it } from 'vitest'
import { checkedStep } from '../../src/server/peers/claims.js'
import type { StepCore } from '../../src/server/config.js'
import { step } from '../../src/server/server.js'
import { Ensemble } from './ensemble.js'
import { reconfig } from './requests.js'

/** The run is too short for `trimWindow`, which is the only change that the core allows between its steps. */
const stepWithinContract: typeof step = (config, server, event, now) => {
  let expected = server.peer
  const unused = [event]
  const stepCore: StepCore = (core, peer, given) => {
    expect(peer).toBe(expected)
    if (given.kind === 'Notified' || given.kind === 'TimerFired') expect(given).toEqual(unused.pop())
    const result = checkedStep(core, peer, given)
    expected = result.state
    return result
  }
  const result = step({ ...config, stepCore }, server, event, now)
  expect(result.server.peer).toBe(expected)
  return result
}

it('keeps the contract through a first entry, a lone leader, a stall, a change and a hand-over', () => {
  const hostOf = (member: number, server: number): string => (member === server ? '0.0.0.0' : '127.0.0.1')
  const ensemble = Ensemble.started({ participants: 3, joiners: 1, hostOf, step: stepWithinContract })
  const roleOf = (id: number): string => ensemble.server(id).peer.role.kind
  // Only the leader responds to server 1.
  ensemble.pause(2)
  ensemble.crash(1)
  ensemble.inject({ kind: 'restart', server: 1 })
  ensemble.run()
  for (let steps = 0; steps < 100 && roleOf(1) === 'Looking'; steps += 1) ensemble.runSome(1, 500)
  expect([roleOf(1), ensemble.leader]).toEqual(['Following', 3])

  ensemble.pause(3)
  for (let polls = 0; polls < 20; polls += 1) ensemble.post(1, { kind: 'Polled', hasProgressed: false })
  ensemble.run()
  expect(roleOf(1)).toBe('Looking')

  for (const id of [2, 3]) ensemble.resume(id)
  ensemble.advance(30_000)
  ensemble.connect(1).request(reconfig({ leaving: '3' }))
  ensemble.advance(30_000)
  expect(ensemble.leader).toBe(2)

  ensemble.post(2, { kind: 'Stopping', stage: 'Voting' })
  ensemble.post(1, { kind: 'Disconnected', from: 2, side: 'leader' })
  ensemble.run()
  expect(roleOf(1)).toBe('Leading')
})
