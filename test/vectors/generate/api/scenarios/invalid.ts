/** Requests that client libraries refuse to send. They run last, because they crash some servers. */
import { opcode } from '../../../../../src/wire/client.js'
import {
  connects,
  create,
  exists,
  expectClose,
  fails,
  multi,
  NOT_IN_3_8,
  ok,
  ROOT,
  scenario,
  second,
  setData,
  text,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

/** A server that adds the missing slash finds ROOT, and so changes no other data. */
const RELATIVE = ROOT.slice(1)

export const invalidRequests: readonly Scenario[] = [
  scenario(
    'create: rejects invalid paths',
    ...['/', '/.', '/..', '/\u0000', '/\u001f'].map((path) => fails('BADARGUMENTS', create(path))),
    fails('BADARGUMENTS', create('', { path: RELATIVE })),
    fails('BADARGUMENTS', create('', { path: '' })),
  ),
  scenario('delete: rejects a relative path', fails('BADARGUMENTS', { op: 'delete', path: RELATIVE, version: -1 })),
  scenario('setData: rejects an invalid path', fails('BADARGUMENTS', setData('/a/', text('1')))),
  scenario(
    'an unknown opcode returns UNIMPLEMENTED and closes the connection',
    connects(2),
    second(fails('UNIMPLEMENTED', { op: 'unimplemented', opcode: 1000 }), expectClose()),
  ),
  scenario(
    'a malformed request returns MARSHALLINGERROR and leaves the connection open',
    // This must be a read. A malformed write can stall an ensemble of Apache ZooKeeper 3.9.6.
    fails('MARSHALLINGERROR', { op: 'malformed', opcode: opcode.getData }),
    ok({ op: 'ping' }),
  ),
  scenario('create: rejects a null ACL', fails('INVALIDACL', create('/a', { acl: null }))),
  scenario(
    'create: rejects unknown modes',
    fails('BADARGUMENTS', create('/a', { flags: 7 })),
    fails('BADARGUMENTS', create('/a', { flags: -1 })),
  ),
  scenario(
    `multi: an unknown create mode fails the whole request${NOT_IN_3_8}`,
    fails('MARSHALLINGERROR', multi(create('/a'), create('/b', { flags: 7 }))),
    fails('NONODE', exists('/a')),
  ),
]
