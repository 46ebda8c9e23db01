import { expect, it, vi } from 'vitest'
import { makeMisfitWatch } from '../../src/shell/misfit-watch.js'
import { useFakeClock } from '../transport/fake-socket.js'

it('looks again only when its result is old enough, and warns when a resource stops fitting', () => {
  useFakeClock()
  const findings = [['tree'], ['tree', 'data'], ['data'], ['tree']]
  const find = () => (findings.shift() ?? []).map((resource) => ({ resource, used: 2, limit: 1, text: resource }))
  const warnings: string[] = []
  const watch = makeMisfitWatch(find, { warn: (text) => warnings.push(text) })
  const results = [5, 99, 1, 100, 100].map((elapsedMs) => {
    vi.advanceTimersByTime(elapsedMs)
    return watch(100).map(({ resource }) => resource)
  })
  expect(results).toEqual([['tree'], ['tree'], ['tree', 'data'], ['data'], ['tree']])
  expect(warnings).toEqual(['tree', 'data', 'tree'])
})
