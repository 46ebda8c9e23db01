/** LIVE-4: writes commit under a stable leader while a minority of the voters is permanently faulty. */
import { describe, expect, it } from 'vitest'
import type { PersistentFault } from '../../../simulation/world/options.js'
import { persistentFaults } from '../../../simulation/world/options.js'
import { LIVENESS_MS } from '../../../simulation/checks/progress.js'
import type { Run } from '../../../simulation/checks/schedule.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { withPremises } from '../../../simulation/bugs/fault.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'

const runWith = (using: Rules, lasting: PersistentFault | undefined, seed = 1): Run =>
  runSchedule(
    { seed, voters: 3, observers: 0, clients: 1, rules: using, ...(lasting === undefined ? {} : { lasting }) },
    [],
  )

const hasAllVoters = (quorums: QuorumSystem, isIn: (server: number) => boolean): boolean =>
  votersOf(quorums).every(isIn)

describe('with one permanently faulty voter', () => {
  it.each(persistentFaults)('the other voters make progress under one leader: %s', (lasting) => {
    for (const seed of [1, 2, 3]) expect(runWith(rules, lasting, seed).violation).toBeUndefined()
  })

  it.each([1, 2, 3])('a crash that the schedule has left pending on server %i never happens', (server) => {
    const options = { seed: 1, voters: 3, observers: 0, clients: 1, lasting: 'inboundLoss' } as const
    const idle = { kind: 'advance', ms: 12_816 } as const
    const { violation, world } = runSchedule(options, [idle, { kind: 'crash', server, effect: 1 }])
    expect(violation).toBeUndefined()
    expect(world.commits()).toEqual(runSchedule(options, [idle]).world.commits())
  })

  it.each([
    ['a leader that steps down whenever a voter is missing', withPremises({ 'BCAST-8.quorum': hasAllVoters })],
    ['an election that waits for all voters', withPremises({ 'ELEC-5.quorum': hasAllVoters })],
  ])('the simulator detects %s', (_, mutant) => {
    expect(runWith(mutant, 'crash').violation?.clause).toBe('LIVE-4')
    expect(runWith(mutant, undefined).violation).toBeUndefined()
  })
})

describe('the progress check', () => {
  it('accepts the loss of the leader if a delayed reconfiguration adds a second faulty voter', () => {
    const options = { seed: 2086478472, voters: 3, observers: 0, clients: 2, joiners: 2, reconfiguration: true }
    const { violation, world } = runSchedule({ ...options, lasting: 'outboundLoss' }, [
      { kind: 'pause', server: 4, ms: 1000 },
      { kind: 'reconfigure', client: 1, voters: [5], observers: [], leaving: [] },
      { kind: 'advance', ms: 400 },
    ])
    expect(violation).toBeUndefined()
    expect(world.stateOf(3)?.peer.currentEpoch).toBeGreaterThan(1)
  })

  it.each([false, true])('detects a leader that steps down needlessly, with reconfiguration: %s', (reconfiguration) => {
    // While a voter is missing, every 16th quorum check fails and triggers a new election.
    let calls = 0
    const unstable = withPremises({
      'BCAST-8.quorum': (...[quorums, isIn]) => {
        calls += 1
        return rules.premises['BCAST-8.quorum'](quorums, isIn) && (hasAllVoters(quorums, isIn) || calls % 16 !== 0)
      },
    })
    const options = { seed: 1, voters: 3, observers: 0, clients: 1, rules: unstable, reconfiguration }
    expect(runSchedule({ ...options, lasting: 'crash' }, []).violation).toMatchObject({
      clause: 'LIVE-4',
      // Rule out the other LIVE-4 violation, a write that does not commit. Its message would mention the time limit.
      what: expect.not.stringMatching(mentioning(LIVENESS_MS)),
    })
  })
})
