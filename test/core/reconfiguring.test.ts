/** Tests safety and recovery under random reconfigurations, and checks that injected bugs are detected. */
import { describe, expect, it } from 'vitest'
import type { FaultName } from '../../simulation/bugs/catalogue.js'
import { faults } from '../../simulation/bugs/catalogue.js'
import { patchServer, rewriteSteps } from '../../simulation/bugs/fault.js'
import * as Zxids from '../../src/core/zxid.js'
import { reconfiguringSchedule, recovers, seedsFrom, simulate, violationsOf } from './support/simulation.js'
import { SEED, sized } from '../support/campaign.js'

const RUNS = sized(30, 200)
const MUTANT_SEEDS = seedsFrom(1, 500)

describe('random reconfigurations', () => {
  it(`preserves safety and recovers for ${RUNS} seeds from ${SEED}`, () => {
    let reconfigurations = 0
    const counting = rewriteSteps(({ peer }, _, step) => {
      const { version } = step.server.peer.configuration.committed
      // A version with counter 0 only labels the initial configuration (RECFG-9).
      const isNew = version.counter > 0 && Zxids.isAfter(version, peer.configuration.committed.version)
      if (peer.service.kind === 'Leader' && isNew) reconfigurations += 1
      return step
    })
    const worlds = seedsFrom(SEED, RUNS).map((seed) => simulate(reconfiguringSchedule(seed), patchServer(counting)))
    expect(worlds.map(violationsOf)).toEqual(worlds.map(() => []))
    // Check that the schedules make progress.
    expect(worlds.flatMap((world) => world.commits()).length).toBeGreaterThan(15 * RUNS)
    expect(reconfigurations).toBeGreaterThan(3 * RUNS)
    expect(worlds.map(recovers)).toEqual(worlds.map(() => true))
  })
})

describe('detection of injected faults', () => {
  it.each<readonly [FaultName, clause: string]>([
    ['commit uses only the old configuration', 'Q2'],
    ['commit uses only the new configuration', 'Q2'],
    ['leader allows concurrent reconfigurations', 'RECFG-5'],
    ['notifications carry an uncommitted configuration', 'RECFG-5'],
    ['NEWLEADER carries an uncommitted configuration', 'RECFG-5'],
    ['restart loses the pending configuration', 'RECFG-4'],
    ['truncation keeps the pending configuration', 'RECFG-5'],
  ])('%s (%s)', (name, clause) => {
    const isDetected = (seed: number): boolean =>
      simulate(reconfiguringSchedule(seed), faults[name]).violation()?.clause === clause
    expect(MUTANT_SEEDS.some(isDetected)).toBe(true)
  })

  it('the ensemble fails to recover if notifications with the lowest possible vote are dropped', () => {
    const fault = faults['non-voter sends no notifications']
    expect(MUTANT_SEEDS.some((seed) => !recovers(simulate(reconfiguringSchedule(seed), fault)))).toBe(true)
  })
})
