import { expect, it } from 'vitest'
import { type Failure, type Outcome, verdictOf } from '../../src/admin/failover-path.js'

it.each<[Outcome, Failure | undefined, string]>([
  [{ kind: 'Connected' }, undefined, 'Works'],
  [{ kind: 'Closed', error: '' }, 'Closed', 'Works'],
  [{ kind: 'Closed', error: '' }, 'NotListening', 'Refused'],
  [{ kind: 'NotListening', error: '' }, undefined, 'Unreachable'],
  [{ kind: 'Responded', response: { id: 2, admission: 'Admitted' } }, undefined, 'Works'],
  [{ kind: 'Responded', response: { id: 3, admission: 'Admitted' } }, undefined, 'Unreachable'],
  [{ kind: 'Responded', response: { id: 2, admission: 'NotMember' } }, undefined, 'NotMember'],
  [{ kind: 'Responded', response: { id: 2, admission: 'Refused' } }, undefined, 'Refused'],
])('takes %j from server 2, where a healthy one causes %s, for %s', (outcome, expected, state) => {
  expect(verdictOf(2, 'port', outcome, expected).state).toBe(state)
})
