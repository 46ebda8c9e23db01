/** ACL scenarios. The client is unauthenticated, so only world:anyone entries apply to it. */
import { anyone, entry } from '../acl.js'
import {
  create,
  exists,
  fails,
  failsAt,
  getChildren,
  getData,
  NOT_IN_3_8,
  ok,
  remove,
  restores,
  scenario,
  setData,
  text,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

export const access: readonly Scenario[] = [
  scenario(
    'access: a write-only ACL denies reads and allows writes',
    ok(create('/a', { acl: anyone('w') })),
    fails('NOAUTH', getData('/a')),
    fails('NOAUTH', getChildren('/a')),
    ok(setData('/a', text('1'))),
  ),
  scenario(
    'access: an ACL for another user denies access but does not prevent deleting the node',
    ok(create('/a', { acl: entry('digest', 'somebody:fyVmFCwVbTJYrznoSu1koqYEYF0=') })),
    fails('NOAUTH', getData('/a')),
    fails('NOAUTH', setData('/a', text('1'))),
    fails('NOAUTH', create('/a/b')),
    ok(remove('/a')),
  ),
  scenario(
    `access: exists requires read permission${NOT_IN_3_8}`,
    ok(create('/a', { acl: anyone('w') })),
    fails('NOAUTH', exists('/a', 'watch')),
  ),
  scenario(
    `access: a missed watch event requires read permission${NOT_IN_3_8}`,
    ok(create('/a', { acl: anyone('w') })),
    ok(exists('')),
    restores(-1, { exist: ['/a'] }),
  ),
  scenario(
    `access: an ACL may contain an IPv6 range${NOT_IN_3_8}`,
    ok(create('/a', { acl: entry('ip', '2001:db8::/32') })),
    fails('NOAUTH', getData('/a')),
  ),
  scenario(
    'access: each write in a multi requires its permission',
    ok(create('/a', { acl: anyone('ra') })),
    failsAt(['NOAUTH', setData('/a', text('1'))]),
    failsAt(['NOAUTH', create('/a/b')]),
    failsAt(['OK', create('/b', { acl: anyone('cra') })], ['OK', create('/b/c')], ['NOAUTH', remove('/b/c')]),
  ),
]
