/** Scenarios for getACL and setACL, and for the identities that an auth request adds. */
import { anyone, entry } from '../acl.js'
import {
  connects,
  create,
  cut,
  exists,
  fails,
  getAcl,
  getData,
  ok,
  scenario,
  second,
  setAcl,
  text,
  third,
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
  scenario(
    'setACL: replaces the ACL and changes only aversion in the stat',
    ok(create('/a')),
    ok(exists('/a')),
    ok(setAcl('/a', anyone('ra'))),
    ok(getAcl('/a')),
  ),
  scenario(
    'setACL: rejects an empty ACL and a missing node',
    fails('INVALIDACL', setAcl('', [])),
    fails('NONODE', setAcl('/a', anyone('r'))),
  ),
  scenario(
    'auth: a connection has all identities that it has sent, and a resumed session has none',
    ok(create('/a', { ...withData, acl: ONLY_BOB })),
    connects(2),
    second(authenticate('alice:secret'), authenticate('bob:secret'), authenticate('carol:secret'), ok(getData('/a'))),
    second(cut()),
    connects(3, 2),
    third(fails('NOAUTH', getData('/a'))),
  ),
]
