import { describe, expect, it } from 'vitest'
import { serversThatMustServe } from '../../../simulation/host/promises.js'
import { Scenario } from './scenario.js'

describe('the servers that must serve after reconfigurations', () => {
  // Each digit is a server. The memberships begin with the last one that all members know.
  it.each([
    { title: 'include a majority of old voters', memberships: '123 234', running: '23', expected: '23' },
    { title: 'include a new voter beside such a majority', memberships: '123 234', running: '234', expected: '234' },
    { title: 'are none if the majority needs a new voter', memberships: '123 234', running: '124', expected: '' },
    { title: 'are none if it needs a returning voter', memberships: '123 234 124', running: '123', expected: '' },
    { title: 'rely on a leaving voter for the old majority', memberships: '12345 123', running: '124', expected: '12' },
  ])('$title', ({ memberships, running, expected }) => {
    const { ensemble } = new Scenario({ voters: 5 })
    const idsOf = (digits: string) => [...digits].map(Number)
    ensemble.recentMemberships = memberships.split(' ').map((voters) => ({ voters: idsOf(voters), observers: [] }))
    ensemble.membership = ensemble.recentMemberships.at(-1) ?? expect.fail()
    for (const server of ensemble.select(idsOf(running))) Object.assign(server, { isEnabled: true, hasServed: true })
    expect(serversThatMustServe(ensemble).map(({ id }) => id)).toEqual(idsOf(expected))
  })
})
