// Tests where the phases of a run begin, and that a fault can wait for one.
import { expect, it } from 'vitest'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { Phases } from '../../../simulation/testing/phases.js'
import type { Request } from '../../../src/service/request.js'

const read = (path: string): Request => ({ op: 'exists', path, watch: false })
const remove = (path: string): Request => ({ op: 'delete', path, version: -1 })
const times = (count: number, make: (index: number) => Request): readonly Request[] =>
  Array.from({ length: count }, (_, index) => make(index))
/** Returns a distinct name without digits. */
const nameOf = (index: number): string => `${index}`.replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))

const startsIn = (...parts: readonly (readonly Request[])[]): readonly number[] => {
  const phases = new Phases()
  return parts.flat().flatMap((request, index) => (phases.add(request) ? [index] : []))
}

it('gives a short program one phase', () => {
  expect(
    startsIn(
      times(20, () => read('/a')),
      [remove('/a'), read('/b')],
    ),
  ).toEqual([])
})

it.each<readonly [string, (index: number) => Request, Request]>([
  ['another operation', (index) => read(`/${nameOf(index)}`), remove('/a')],
  ['another folder', (index) => read(`/users/${nameOf(index)}/mail`), read('/jobs')],
  ['another folder below a chroot', (index) => read(`/app/users/${nameOf(index)}`), read('/app/jobs')],
  ['another name among numbered ones', (index) => read(`/a/b/c/job-${index}`), read('/a/b/c/lock')],
])('begins a phase at %s', (_name, make, change) => {
  expect(startsIn(times(3000, make), [change])).toEqual([3000])
})

it('begins a phase when a program returns to a request of its start', () => {
  expect(
    startsIn(
      [remove('/a')],
      times(1000, () => read('/a')),
      [remove('/a')],
    ),
  ).toEqual([1001])
})

it('gives a long loop only a few phases', () => {
  const { length } = startsIn(times(20_000, (index) => (index % 50 === 49 ? remove('/a') : read('/a'))))
  expect(length).toBeLessThan(6)
})

it('counts `after` from the start of the phase', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const client = ensemble.client()
  const outcomes = await ensemble.run(async () => {
    await ensemble.inject({ kind: 'loseRequest', phase: 1, after: 2 })
    await Promise.all(Array.from({ length: 100 }, () => client.set('/', '')))
    const created: boolean[] = []
    for (const path of ['/a', '/b', '/c', '/d']) created.push(await client.create(path).then(Boolean, () => false))
    return created
  })
  expect(outcomes).toEqual([true, true, false, true])
})
