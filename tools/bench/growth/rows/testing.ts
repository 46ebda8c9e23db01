/** The rows for `zab/testing`. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Ensemble, EnsembleOptions, Scenario } from 'zab/testing'
import { arbitraries, createEnsemble, isError, withRerun } from 'zab/testing'
import { makeRandom } from '../../../../simulation/world/random.js'
import type { Cost } from '../cost.js'
import { costDuring } from '../cost.js'
import { pipelined, siblingsIn, times, treeIn } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const SEED = 1
const RUN_LIMIT_MS = 3_600_000

/** Returns the cost of a program that must leave `nodes` nodes below `/app`. */
const costOfRun = (
  nodes: number,
  program: (ensemble: Ensemble) => Promise<unknown>,
  options: EnsembleOptions = {},
): Promise<Cost> =>
  costDuring(async () => {
    const ensemble = createEnsemble({ seed: SEED, ...options })
    await ensemble.run(async () => {
      await ensemble.client().create('/app')
      await program(ensemble)
    }, RUN_LIMIT_MS)
    assert.equal(Object.keys(ensemble.tree()).filter((path) => path.startsWith('/app/')).length, nodes)
  })

const rows: readonly Row[] = [
  {
    feature: 'requests, verdict',
    unit: 'nodes',
    usual: 200,
    covers: ['createEnsemble'],
    run: (size) =>
      costOfRun(size, async (ensemble) => {
        const client = ensemble.client()
        await pipelined(treeIn('/app', size), ({ data, path }) => client.create(path, data))
        assert.equal(ensemble.verdict().kind, 'Consistent')
        assert(ensemble.steps().length > size && ensemble.summary().includes('/app'))
      }),
  },
  {
    feature: 'clients',
    unit: 'clients',
    usual: 100,
    covers: [],
    run: (size) =>
      costOfRun(size, (ensemble) =>
        Promise.all(
          siblingsIn('/app', size).map(({ path }) => ensemble.client().create(path, '', { ephemeral: true })),
        ),
      ),
  },
  {
    feature: 'servers',
    unit: 'counted votes',
    usual: 1000,
    covers: [],
    // Every server notifies every other, which then counts all votes again. So the job is the cube of their number.
    run: (size) =>
      costOfRun(1, (ensemble) => ensemble.client().create('/app/a'), { servers: Math.round(Math.cbrt(size)) }),
  },
  {
    feature: 'processes',
    unit: 'crashes',
    usual: 30,
    covers: [],
    run: (size) =>
      costOfRun(size, async (ensemble) => {
        const processes = siblingsIn('/app', size).map(({ path }) =>
          ensemble.process(async () => {
            const client = ensemble.client()
            await ensemble.sleep(500)
            await client.mkdirp(path)
          }),
        )
        await ensemble.inject(times(size, (process) => ({ kind: 'crashProcess', process, afterMs: 100 })))
        await Promise.all(processes)
        assert.equal(ensemble.faults().length, size)
      }),
  },
  {
    feature: 'timers',
    unit: 'timers',
    usual: 5000,
    covers: [],
    run: (size) =>
      costOfRun(0, async () => {
        const random = makeRandom(SEED)
        const cancelled = times(size, () => setTimeout(() => assert.fail(), random.below(1000)))
        const due = times(size, () => new Promise((resolve) => setTimeout(resolve, random.below(1000))))
        for (const timer of cancelled) clearTimeout(timer)
        await Promise.all(due)
      }),
  },
  {
    feature: 'named faults',
    unit: 'faults',
    usual: 20,
    covers: [],
    run: (size) =>
      costOfRun(size, async (ensemble) => {
        const [client, paths] = [ensemble.client(), siblingsIn('/app', size).map(({ path }) => path)]
        await ensemble.inject(
          paths.map((path) => ({ kind: 'loseResponse', on: { client: 1, op: 'create', path }, required: true })),
        )
        for (const path of paths) await assert.rejects(client.create(path), { code: 'CONNECTIONLOSS' })
        assert.equal(ensemble.faults().length, size)
      }),
  },
  {
    feature: 'scenarios',
    unit: 'runs',
    usual: 3,
    covers: ['arbitraries', 'withRerun'],
    run: async (size) => {
      let runs = 0
      const takeLock = withRerun(async ({ faults, seed }: Scenario) => {
        const ensemble = createEnsemble({ seed })
        const contend = async () => (await ensemble.client().lock('/lock')).release()
        await ensemble.run(async () => {
          await ensemble.inject(faults)
          await Promise.all(
            times(3, () => contend().catch((error: unknown) => assert(isError(error, 'SESSIONEXPIRED')))),
          )
        })
        runs += 1
      })
      const property = fc.property(arbitraries(fc).scenario(), takeLock)
      const cost = await costDuring(() => fc.assert(property, { seed: SEED, numRuns: size }))
      assert(runs >= size)
      return cost
    },
  },
]

export const suite: Suite = { process: 'Warm', rows, withoutRow: { 'It has no input with a size.': ['isError'] } }
