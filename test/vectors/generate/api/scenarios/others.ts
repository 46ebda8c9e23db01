/** Scenarios for ping, sync and failed authentication. */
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
]
