// Tests the faults that name a request: the report prints them, they repeat a run, and they cannot go stale in silence.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Ensemble, Fault, Scenario } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble } from '../../../simulation/testing/index.js'
import { cover } from '../../support/cover.js'
import { untyped } from '../../support/untyped.js'

/** Returns the faults at the end of the report. */
const pinsOf = (ensemble: Ensemble): readonly Fault[] =>
  JSON.parse(/\[\n[^]*\]$/.exec(ensemble.summary())?.[0] ?? '[]') as readonly Fault[]

/** Writes three nodes after some reads. Returns the ensemble, and the paths whose writes have failed. */
const write = async (faults: readonly Fault[], reads: number, paths = ['/a', '/b', '/c']) => {
  const ensemble = createEnsemble()
  const failed: string[] = []
  await ensemble.run(async () => {
    await ensemble.inject(faults)
    const client = ensemble.client()
    for (let count = 0; count < reads; count += 1) await client.exists('/')
    for (const path of paths) await client.create(path).catch(() => failed.push(path))
  })
  return { ensemble, failed }
}

it.each<Fault>([
  { kind: 'loseResponse', after: 2 },
  { kind: 'expireSession', after: 2 },
])('prints a form of %j that hits the same request after one more read, and fails without it', async (fault) => {
  const { ensemble } = await write([fault], 1)
  const pins = pinsOf(ensemble)
  const path = fault.kind === 'loseResponse' ? '/b' : '/a'
  const name = { client: 0, op: 'create', path, nth: 1 }
  expect(pins).toEqual([{ kind: fault.kind, [path === '/b' ? 'on' : 'afterResponse']: name, required: true }])
  expect(pinsOf((await write([fault], 2)).ensemble)).not.toEqual(pins)
  expect((await write(pins, 2)).failed).toEqual((await write([fault], 1)).failed)
  await expect(write(pins, 1, ['/other'])).rejects.toThrow(JSON.stringify(name))
})

it("prints a scenario's fault of a process that waits for no response", async () => {
  const ensemble = createEnsemble()
  await ensemble.run(async () => {
    await ensemble.inject({ kind: 'pauseProcess', ms: 10, afterMs: 5, after: 0 })
    await ensemble.process(() => ensemble.sleep(20))
  })
  expect(pinsOf(ensemble)).toEqual([{ kind: 'pauseProcess', ms: 10, afterMs: 5, required: true }])
})

it('fails a run whose required fault is healed or has no effect, and ignores other faults', async () => {
  const outcomeOf = (fault: Fault): Promise<boolean> => {
    const ensemble = createEnsemble()
    const run = ensemble.run(() => ensemble.inject(fault).then(ensemble.heal))
    return run.then(
      () => true,
      () => false,
    )
  }
  const faults: readonly Fault[] = [
    { kind: 'loseResponse' },
    { kind: 'restart', server: 1 },
    { kind: 'crash', server: 1 },
  ]
  expect(await Promise.all(faults.map((fault) => outcomeOf({ ...fault, required: true })))).toEqual([
    false,
    false,
    true,
  ])
  expect(await Promise.all(faults.map(outcomeOf))).toEqual([true, true, true])
})

it.each<object>([
  { on: { op: 'create' } },
  { on: { client: 0, op: 'delete', path: '/n-0000000001' } },
  { on: { client: 0, op: 'create' }, after: 1 },
  { afterResponse: { client: 0, op: 'create', nth: 0 } },
  { afterResponse: { client: 0, op: 'create' }, phase: 1 },
  { required: 'yes' },
])('refuses %j', (fields) => {
  expect(() => createEnsemble().inject(untyped({ kind: 'loseResponse', ...fields }))).toThrow('BADARGUMENTS')
})

it('repeats the steps of a random scenario from the printed faults', { tags: 'gate' }, () => {
  const contend = async ({ seed, faults }: Scenario): Promise<Ensemble> => {
    const ensemble = createEnsemble({ seed })
    const work = async (): Promise<void> => {
      await using lock = await ensemble.client().lock('/lock')
      await ensemble.sleep(lock.signal.aborted ? 0 : 100)
    }
    await ensemble.run(async () => {
      await ensemble.inject(faults)
      await Promise.allSettled([1, 2, 3].map(() => ensemble.process(work)))
    })
    return ensemble
  }
  const classify = cover({ hasOn: 30, hasAfter: 30 })
  const property = fc.property(arbitraries(fc).scenario({ hasOperator: true }), async (scenario) => {
    const first = await contend(scenario)
    const faults = pinsOf(first)
    classify({ hasOn: faults.some(({ on }) => on), hasAfter: faults.some(({ afterResponse }) => afterResponse) })
    if (faults.length === 0) return
    expect((await contend({ ...scenario, faults })).steps()).toEqual(first.steps())
  })
  return fc.assert(property, { seed: 1, numRuns: 30, endOnFailure: true })
})
