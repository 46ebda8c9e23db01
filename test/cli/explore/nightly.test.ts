/** The nightly exploration: what is finished is not run again, a count that is another one is an error. */
import { beforeEach, describe, expect, it } from 'vitest'
import type { NightlyRun, NightlyResult } from '../../../cli/explore/nightly.js'
import { nightlyRuns, runNightly } from '../../../cli/explore/nightly.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { numbersIn } from '../../support/messages.js'

let folder = ''
beforeEach(() => {
  folder = temporaryDirectory()
})

const list: readonly NightlyRun[] = [{ bounds: [1, 0, 0, 0], states: 4 }, { bounds: [2, 0, 0, 0] }]

const run = async (results: Readonly<Record<string, NightlyResult>>, sources = 'these') => {
  const explored: string[] = []
  const said: string[] = []
  const code = await runNightly(list, folder, {
    sources,
    explore: (run) => {
      explored.push(run.bounds.join())
      return Promise.resolve(results[run.bounds.join()] ?? { verdict: 'Violated', states: 0 })
    },
    say: (line) => said.push(line),
  })
  return { code, explored, said: said.map(numbersIn) }
}

const held = (states: number): NightlyResult => ({ verdict: 'Held', states })

describe('nightly explorations', () => {
  it('are run one after the other, and not again', async () => {
    const first = await run({ '1,0,0,0': held(4), '2,0,0,0': { verdict: 'Ended', states: 7 } })
    expect(first).toEqual({
      code: 3,
      explored: ['1,0,0,0', '2,0,0,0'],
      said: [
        [1, 4],
        [2, 7],
      ],
    })
    const second = await run({ '2,0,0,0': held(9) })
    expect([second.code, second.explored]).toEqual([0, ['2,0,0,0']])
    expect((await run({})).explored).toEqual([])
  })

  it('are run again once the sources are others', async () => {
    const all = { '1,0,0,0': held(4), '2,0,0,0': held(9) }
    await run(all)
    expect((await run(all)).explored).toEqual([])
    expect((await run(all, 'others')).explored).toEqual(['1,0,0,0', '2,0,0,0'])
  })

  it('with another count than the pinned one fail', async () => {
    const { code, said } = await run({ '1,0,0,0': held(5) })
    expect([code, said]).toEqual([1, [[1, 5, 4]]])
  })

  it('that are violated fail', async () => {
    expect((await run({})).code).toBe(1)
  })

  it('include all that are asked for', () => {
    expect(nightlyRuns.map(({ bounds }) => bounds.join())).toEqual(
      expect.arrayContaining(['2,2,1,1', '3,2,1,0', '3,2,0,1', '3,2,1,1', '3,2,0,2', '3,2,2,0', '3,2,2,1']),
    )
  })
})
