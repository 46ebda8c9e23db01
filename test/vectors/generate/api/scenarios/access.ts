/** ACL scenarios. The client is unauthenticated, so only world:anyone entries apply to it. */
// The recorded vectors contain these test values.
// cspell:ignore somebody
import { anyone, entry } from '../acl.js'
import {
  check,
  closeSession,
  connects,
  create,
  exists,
  fails,
  failsAt,
  getChildren,
  getData,
  mode,
  NOT_IN_3_8,
  ok,
  remove,
  scenario,
  second,
  setData,
  text,
  withData,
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
    'access: a read-only ACL denies writes, and NOAUTH takes precedence over BADVERSION',
    ok(create('/a', { ...withData, acl: anyone('r') })),
    fails('NOAUTH', setData('/a', text('1'))),
    fails('NOAUTH', setData('/a', text('1'), 7)),
    ok(getData('/a')),
  ),
  scenario(
    "access: the parent's ACL controls create",
    ok(create('/a', { acl: anyone('rwda') })),
    fails('NOAUTH', create('/a/b')),
  ),
  scenario(
    "access: the parent's ACL controls delete, and NOAUTH takes precedence over NONODE and BADVERSION",
    ok(create('/a', { acl: anyone('crwa') })),
    connects(2),
    second(ok(create('/a/b', { flags: mode.ephemeral }))),
    fails('NOAUTH', remove('/a/b')),
    fails('NOAUTH', remove('/a/b', 7)),
    fails('NOAUTH', remove('/a/none')),
    // Closing a session deletes its ephemeral nodes without an ACL check.
    closeSession(2),
    fails('NONODE', exists('/a/b')),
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
    'access: a check in a multi requires read permission',
    ok(create('/a', { acl: anyone('w') })),
    failsAt(['NOAUTH', check('/a', 0)]),
  ),
  scenario(
    'access: each write in a multi requires its permission',
    ok(create('/a', { acl: anyone('ra') })),
    failsAt(['NOAUTH', setData('/a', text('1'))]),
    failsAt(['NOAUTH', create('/a/b')]),
    failsAt(['OK', create('/b', { acl: anyone('cra') })], ['OK', create('/b/c')], ['NOAUTH', remove('/b/c')]),
  ),
  scenario(
    "access: any entry of an ACL can grant a permission, and a child does not inherit its parent's ACL",
    ok(create('/a', { acl: [anyone('c'), anyone('d'), anyone('w')].flat() })),
    ok(setData('/a', text('1'))),
    ok(create('/a/b', withData)),
    ok(getData('/a/b')),
    ok(remove('/a/b')),
  ),
  scenario(
    `access: exists requires read permission${NOT_IN_3_8}`,
    ok(create('/a', { acl: anyone('w') })),
    fails('NOAUTH', exists('/a', 'watch')),
  ),
  scenario(
    'access: a watch event requires read permission',
    fails('NONODE', exists('/a', 'watch')),
    ok(create('/a', { acl: anyone('w') })),
    ok(remove('/a')),
  ),
  scenario(
    `access: a missed watch event requires read permission${NOT_IN_3_8}`,
    ok(create('/a', { acl: anyone('w') })),
    ok(exists('')),
    ok({ op: 'restoreWatches', since: -1, exist: ['/a'] }),
  ),
  scenario(
    `access: an ACL may contain an IPv6 range${NOT_IN_3_8}`,
    ok(create('/a', { acl: entry('ip', '2001:db8::/32') })),
    fails('NOAUTH', getData('/a')),
  ),
]
