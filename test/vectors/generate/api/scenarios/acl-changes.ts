/** Scenarios for getACL and setACL, and for the identities that an auth request adds. */
import { anyone, entry } from '../acl.js'
import {
  connects,
  create,
  cut,
  event,
  exists,
  fails,
  getAcl,
  getData,
  ok,
  remove,
  scenario,
  second,
  setAcl,
  setData,
  text,
  third,
  waits,
  withData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

/** The ACL and the credentials of the same user. */
const ONLY_BOB = entry('digest', 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0=')
const authenticate = (credentials: string) => ok({ op: 'auth', scheme: 'digest', auth: text(credentials) })

export const aclChanges: readonly Scenario[] = [
  scenario(
    'getACL: returns the ACL and the stat',
    ok(create('/a', { acl: [...anyone('ra'), ...ONLY_BOB] })),
    ok(getAcl('/a')),
  ),
  scenario('getACL: returns NONODE for a missing node', fails('NONODE', getAcl('/a'))),
  scenario(
    'getACL: requires read or admin permission',
    ok(create('/a', { acl: anyone('cdw') })),
    fails('NOAUTH', getAcl('/a')),
    ok(create('/b', { acl: anyone('a') })),
    ok(getAcl('/b')),
  ),
  scenario(
    'getACL: hides password digests from a client without admin permission',
    ok(create('/a', { acl: [...anyone('r'), ...ONLY_BOB] })),
    ok(getAcl('/a')),
  ),
  scenario(
    'setACL: replaces the ACL and changes only aversion in the stat',
    ok(create('/a')),
    ok(exists('/a')),
    ok(setAcl('/a', anyone('ra'))),
    ok(getAcl('/a')),
  ),
  scenario(
    'setACL: requires the current aversion or -1, whatever the data version is',
    ok(create('/a')),
    ok(setData('/a', text('1'))),
    fails('BADVERSION', setAcl('/a', anyone('ra'), 1)),
    ok(setAcl('/a', anyone('ra'), 0)),
    fails('BADVERSION', setAcl('/a', anyone('ra'), 0)),
    ok(setAcl('/a', anyone('ra'), -1)),
  ),
  scenario(
    'setACL: requires admin permission',
    ok(create('/a', { acl: anyone('cdrw') })),
    fails('NOAUTH', setAcl('/a', anyone('cdrwa'))),
  ),
  scenario(
    'setACL: the new ACL applies to the next read',
    ok(create('/a', withData)),
    ok(setAcl('/a', anyone('wa'))),
    fails('NOAUTH', getData('/a')),
    ok(setAcl('/a', anyone('cdrwa'))),
    ok(getData('/a')),
  ),
  scenario(
    'setACL: the new ACL applies to later writes',
    ok(create('/a')),
    ok(create('/b', { acl: anyone('ra') })),
    ok(setAcl('/a', anyone('ra'))),
    ok(setAcl('/b', anyone('cdrwa'))),
    // Apache ZooKeeper's leader uses the old ACL until it applies the change, and a follower can reply before that.
    connects(2, 'new', { isBrief: true }),
    second(waits(0.5)),
    fails('NOAUTH', setData('/a', text('1'))),
    ok(setData('/b', text('1'))),
  ),
  scenario(
    'setACL: rejects an empty ACL and a missing node',
    fails('INVALIDACL', setAcl('', [])),
    fails('NONODE', setAcl('/a', anyone('r'))),
  ),
  scenario(
    'setACL: triggers no watch',
    ok(create('/a', withData)),
    ok(getData('/a', 'watch')),
    ok(setAcl('/a', anyone('ra'))),
    ok(remove('/a'), event('NodeDeleted', '/a')),
  ),
  scenario(
    'auth: a digest ACL admits only the connection that sent the right password',
    ok(create('/a', { ...withData, acl: ONLY_BOB })),
    connects(2),
    second(authenticate('bob:secret'), ok(getData('/a'))),
    authenticate('bob:wrong'),
    fails('NOAUTH', getData('/a')),
  ),
  scenario(
    'auth: a connection has all identities that it has sent, and a resumed session has none',
    ok(create('/a', { ...withData, acl: ONLY_BOB })),
    connects(2),
    second(authenticate('alice:secret'), authenticate('bob:secret'), authenticate('carol:secret'), ok(getData('/a'))),
    second(cut()),
    connects(3, { of: 2 }),
    third(fails('NOAUTH', getData('/a'))),
  ),
  scenario(
    "auth: an ACL with the scheme auth is stored as the creator's identities",
    authenticate('bob:secret'),
    ok(create('/a', { acl: entry('auth', '') })),
    ok(getAcl('/a')),
  ),
]
