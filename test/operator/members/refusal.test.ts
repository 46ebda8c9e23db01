/** Tests that each refusal of `zab member` names its subject and the next command, and whether it may end by itself. */
import { expect, it } from 'vitest'
import { isTransient, type Refusal, showRefusal } from '../../../src/operator/members/refusal.js'
import { mentioning, type Value } from '../../support/messages.js'

const member = { id: 4, role: 'participant', host: 'new', quorumPort: 2888, electionPort: 3888 } as const
const old = { ...member, id: 2, host: 'h2' }
const problem = 'PROBLEM'

it.each<[Refusal, isTransient: boolean, readonly Value[]]>([
  [{ code: 'not-reconfigurable' }, true, ['reconfigEnabled']],
  [{ code: 'sole-voter' }, false, ['#restore']],
  [{ code: 'withdrawn' }, false, ['erase']],
  [{ code: 'not-successor', member, old }, false, [4, 'h2', 'zab member remove 2']],
  [
    { code: 'other-settings', member, drift: [{ key: 'tickTime', values: [{ value: '9', servers: [4] }] }] },
    false,
    ['tickTime', 9, 'settings.cfg'],
  ],
  [{ code: 'alias', member }, false, [4, 'ports']],
  [{ code: 'address-in-use', address: { host: 'h5', port: 2281 } }, false, ['h5:2281']],
  [{ code: 'not-member', id: 9 }, false, [9, '--replace']],
  [{ code: 'other-role', old }, false, [2, 'omit --observer']],
  [{ code: 'name-in-use', old }, true, [2, 'h2']],
  [{ code: 'unrecorded', member, problem }, true, [4, problem]],
  [{ code: 'broken-path', problem }, true, [problem, 'path']],
  [{ code: 'request-failed', problem }, true, [problem, 'reconfig.refused']],
  [{ code: 'no-folder', problem }, false, [/^PROBLEM$/]],
])('explains %j', (refusal, mayEnd, values) => {
  expect(showRefusal(refusal)).toMatch(mentioning(...values))
  expect(isTransient(refusal)).toBe(mayEnd)
})
