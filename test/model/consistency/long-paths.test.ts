/** V8 hashes a string of more than 16,383 characters by its length, so a table of such paths would take quadratic time. */
import { expect, it, vi } from 'vitest'
import { checkWithSomeZxids, checkWithZxids, withoutHeaderZxids } from '../../../model/consistency/check.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { simulate } from './simulation.js'
import { MAP_INSERTIONS } from '../../support/map-insertions.js'

const MAX_HASHED_LENGTH = 16_383
const isLong = (key: unknown): boolean => typeof key === 'string' && key.length > MAX_HASHED_LENGTH

it('gives V8 no long path as a key', () => {
  const paths = ['/a', '/b'].map((start) => start.padEnd(17_000, 'x')).flatMap((top) => [top, `${top}/c`])
  const sizes = { sessions: 3, replicas: 2, steps: 400, paths, losses: 3, expiries: 0.5, pipeline: 2 }
  const history = simulate(makeRandom(1), { ...sizes, closes: true, watches: 50 })
  const { commits: _, ...unlogged } = history
  const spies = [...MAP_INSERTIONS.map((name) => vi.spyOn(Map.prototype, name)), vi.spyOn(Set.prototype, 'add')]
  const groupBy = vi.spyOn(Map, 'groupBy')
  const verdicts = [checkWithZxids(history), checkWithZxids(unlogged), checkWithSomeZxids(withoutHeaderZxids(history))]
  const keys = [
    ...spies.flatMap(({ mock }) => mock.calls.map(([key]): unknown => key)),
    ...groupBy.mock.results.flatMap((result) => (result.type === 'return' ? [...result.value.keys()] : [])),
  ]
  vi.restoreAllMocks()
  expect(verdicts.map(({ kind }) => kind)).toEqual(['Consistent', 'Consistent', 'Consistent'])
  expect(keys.filter(isLong)).toHaveLength(0)
})
