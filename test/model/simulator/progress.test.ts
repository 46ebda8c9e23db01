/** With a minority out of order for good, writes commit and the leader stays; who cannot do without everybody is found. LIVE-4. */
import { describe, expect, it } from 'vitest'
import type { Lasting } from '../../../model/simulator/options.js'
import { lastingFaults } from '../../../model/simulator/options.js'
import { LIVENESS_MS } from '../../../model/simulator/progress.js'
import type { Run } from '../../../model/simulator/schedule.js'
import { runSchedule } from '../../../model/simulator/schedule.js'
import { withPremises } from '../../../proofs/museum/variations.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'

const runWith = (using: Rules, lasting: Lasting | undefined, seed = 1): Run =>
  runSchedule(
    { seed, voters: 3, observers: 0, clients: 1, rules: using, ...(lasting === undefined ? {} : { lasting }) },
    [],
  )

const everybody = (systems: readonly QuorumSystem[], isIn: (server: number) => boolean): boolean =>
  systems.every((system) => votersOf(system).every(isIn))

describe('while a voter is out of order', () => {
  it.each(lastingFaults)('%s: the others go on under one leader', (lasting) => {
    for (const seed of [1, 2, 3]) expect(runWith(rules, lasting, seed).violation).toBeUndefined()
  })

  it.each([
    ['a leader that gives up whenever somebody is missing', withPremises({ 'BCAST-8.quorum': everybody })],
    ['an election that waits for all', withPremises({ 'ELEC-5.quorum': everybody })],
  ])('%s is found, and only then', (_, mutant) => {
    expect(runWith(mutant, 'crash').violation?.clause).toBe('LIVE-4')
    expect(runWith(mutant, undefined).violation).toBeUndefined()
  })
})

describe('the leader', () => {
  it('that leaves for no reason, though writes commit, is found', () => {
    // Whoever is left by a learner looks for a new leader; then it serves without it until the next one is missed.
    let calls = 0
    const restless = withPremises({
      'BCAST-8.quorum': (...[systems, isIn]) => {
        calls += 1
        return rules.premises['BCAST-8.quorum'](systems, isIn) && (everybody(systems, isIn) || calls % 16 !== 0)
      },
    })
    expect(runWith(restless, 'crash').violation).toMatchObject({
      clause: 'LIVE-4',
      // The other cause of LIVE-4, a write that does not commit, reports its time limit.
      what: expect.not.stringMatching(mentioning(LIVENESS_MS)),
    })
  })
})
