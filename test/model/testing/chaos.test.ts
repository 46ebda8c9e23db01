// Tests the random faults of `zab sandbox --chaos`, in simulated time.
import { expect, it } from 'vitest'
import { startChaos } from '../../../model/testing/chaos.js'
import { ClientRecord } from '../../../model/testing/gateway.js'
import { makeSimulation } from '../../../model/testing/simulation.js'

/** Reports 2,000 responses to the injector, and returns the kinds of the faults that started or still wait. */
const faultsOf = (seed: number, except: readonly string[]): readonly string[] => {
  const simulation = makeSimulation({ seed: 1, voters: 1, observers: 0 })
  const { world, injector, timeline } = simulation
  const client = injector.gateway.register(new ClientRecord())
  startChaos(simulation, seed, except)
  for (let response = 0; response < 2000; response += 1) {
    injector.onResponse(client)
    world.run({ kind: 'advance', ms: 1 })
  }
  return [...timeline.steps.map(({ text }) => text), ...[...injector.waiting].map(({ fault }) => fault.kind)]
}

it('repeats its faults for a seed', () => {
  expect(faultsOf(1, [])).toEqual(faultsOf(1, []))
  expect(faultsOf(2, [])).not.toEqual(faultsOf(1, []))
})

it('does not pile up faults that find no write', () => {
  expect([1, 2]).toContain(faultsOf(1, []).filter((kind) => kind === 'loseResponse').length)
})

it('omits the excepted kinds', () => {
  expect(faultsOf(1, [])).toContain('delayRequest')
  expect(faultsOf(1, ['delayRequest'])).not.toContain('delayRequest')
})
