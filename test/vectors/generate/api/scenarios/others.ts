/** Scenarios for the remaining operations and for invalid requests. */
// The recorded vectors contain these test values.
// cspell:ignore nobody
import { opcode } from '../../../../../src/wire/client.js'
import { connects, expectClose, fails, ok, ROOT, scenario, second, text } from '../scenario.js'
import type { Scenario } from '../scenario.js'

export const others: readonly Scenario[] = [
  scenario('ping: the reply has the reserved xid', ok({ op: 'ping' })),
  scenario(
    'sync: echoes the path whether or not the node exists',
    ok({ op: 'sync', path: ROOT }),
    ok({ op: 'sync', path: `${ROOT}/none` }),
  ),
  scenario(
    'auth: an unknown scheme closes the connection',
    connects(2),
    second(fails('AUTHFAILED', { op: 'auth', scheme: 'nobody', auth: text('x') }), expectClose()),
  ),
  scenario(
    'a malformed request returns MARSHALLINGERROR and leaves the connection open',
    ...[opcode.getData, opcode.create].map((code) => fails('MARSHALLINGERROR', { op: 'malformed', opcode: code })),
    ok({ op: 'ping' }),
  ),
  scenario(
    'an unknown opcode returns UNIMPLEMENTED and closes the connection',
    connects(2),
    second(fails('UNIMPLEMENTED', { op: 'unimplemented', opcode: 1000 }), expectClose()),
  ),
]
