/** Tests the level, the event and the facts with which the end of a connection, a session or a role is logged. */
import { expect, it } from 'vitest'
import { type Ending, lineOf, serversOf } from '../../src/server/reason.js'
import { integersIn, messageWith } from '../support/messages.js'

const limit = ['syncLimit', 700, 'ms'] as const

it.each<[Omit<Ending, 'name'>, unknown]>([
  [{ subject: 'client', reason: { code: 'completed' } }, undefined],
  [{ subject: 'client', reason: { code: 'auth_failed' }, isQuiet: true }, undefined],
  [{ subject: 'client', reason: { code: 'replaced' } }, ['info', messageWith('this one', 'replaced'), 'client.ended']],
  [
    { subject: 'client', reason: { code: 'auth_failed', detail: 'digest' }, isQuiet: false },
    ['warn', messageWith('auth_failed', 'digest'), 'client.closed'],
  ],
  [{ subject: 'role', reason: { code: 'leader_silent', limit } }, ['warn', messageWith(...limit), 'leader.silent']],
])('logs the ending %j', (ending, expected) => {
  const line = lineOf({ ...ending, name: 'this one' })
  expect(line).toEqual(expected)
  expect(line?.[1] ?? '').not.toContain('undefined')
})

it('lists servers in numerical order', () => {
  expect(integersIn(serversOf([10, 2, 3]))).toEqual([2, 3, 10])
})
