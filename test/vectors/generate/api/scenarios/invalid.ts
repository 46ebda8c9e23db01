/** Requests that client libraries refuse to send. They crash some servers, so the prefix `invalid: ` defers them. */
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
    'invalid: create rejects bad paths',
    ...['/', '/.', '/..', '/\u0000', '/\u001f'].map((path) => fails('BADARGUMENTS', create(path))),
    fails('BADARGUMENTS', create('', { path: RELATIVE })),
    fails('BADARGUMENTS', create('', { path: '' })),
  ),
  scenario(
    'invalid: create rejects the reserved ranges of Unicode',
    ...['\u007f', '\u009f', '\uf8ff', '\ufff0', '\u{1f600}'].map((name) => fails('BADARGUMENTS', create(`/${name}`))),
  ),
  scenario(
    'invalid: delete rejects a relative path',
    fails('BADARGUMENTS', { op: 'delete', path: RELATIVE, version: -1 }),
  ),
  scenario('invalid: setData rejects a bad path', fails('BADARGUMENTS', setData('/a/', text('1')))),
  scenario(
    'invalid: an unknown opcode returns UNIMPLEMENTED and closes the connection',
    connects(2),
    second(fails('UNIMPLEMENTED', { op: 'unimplemented', opcode: 1000 }), expectClose()),
  ),
  scenario(
    'invalid: a malformed request returns MARSHALLINGERROR and leaves the connection open',
    // This must be a read. A malformed write can stall an ensemble of Apache ZooKeeper 3.9.6.
    fails('MARSHALLINGERROR', { op: 'malformed', opcode: opcode.getData }),
    ok({ op: 'ping' }),
  ),
  scenario('invalid: create rejects a null ACL', fails('INVALIDACL', create('/a', { acl: null }))),
  scenario(
    'invalid: create rejects unknown modes',
    fails('BADARGUMENTS', create('/a', { flags: 7 })),
    fails('BADARGUMENTS', create('/a', { flags: -1 })),
  ),
  scenario(
    `invalid: an unknown create mode fails the whole multi${NOT_IN_3_8}`,
    fails('MARSHALLINGERROR', multi(create('/a'), create('/b', { flags: 7 }))),
    fails('NONODE', exists('/a')),
  ),
]
