/** Scenarios for the atomic multi operation. Errors appear in the per-operation results, not in the reply header. */
import {
  check,
  create,
  create2,
  event,
  exists,
  expectReply,
  fails,
  failsAt,
  getData,
  mode,
  multi,
  NOT_IN_3_8,
  ok,
  remove,
  scenario,
  sends,
  setData,
  text,
  withData,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

const sequential = { flags: mode.sequential }
const PIPELINED = ['1', '2', '3']

export const multis: readonly Scenario[] = [
  scenario(
    'multi: supports check, create, setData and delete',
    ok(create('/a', withData)),
    ok(multi(check('/a', 0), create('/b', { data: text('1') }), setData('/a', text('2'), 0), remove('/b', 0))),
    ok(getData('/a')),
  ),
  scenario(
    'multi: each of several pipelined multis is applied once',
    ...PIPELINED.map((data) => sends(multi(setData('', text(data))))),
    ...PIPELINED.map(() => expectReply()),
    ok(setData('', null, PIPELINED.length)),
  ),
  scenario('multi: accepts an empty list of operations', ok(multi())),
  scenario(
    `multi: create2 returns the stat of the new node${NOT_IN_3_8}`,
    ok(multi(create2('/a', { data: text('1') }), setData('/a', null))),
  ),
  scenario(
    'multi: a failure changes nothing, and reports 0 for earlier operations and -2 for later ones',
    ok(create('/a', withData)),
    failsAt(
      ['OK', create('/b')],
      ['OK', setData('/a', text('1'))],
      ['BADVERSION', check('/a', 7)],
      ['RUNTIMEINCONSISTENCY', remove('/a')],
      ['RUNTIMEINCONSISTENCY', create('/c')],
    ),
    fails('NONODE', exists('/b')),
    ok(getData('/a')),
  ),
  scenario(
    'multi: the first failing operation determines the error',
    failsAt(['NONODE', remove('/a')], ['RUNTIMEINCONSISTENCY', create('/a', { acl: [] })]),
    failsAt(['OK', create('/a')], ['NODEEXISTS', create('/a')]),
    failsAt(['OK', create('/a')], ['OK', create('/a/b')], ['NOTEMPTY', remove('/a')]),
    failsAt(['OK', create('/a', { flags: mode.ephemeral })], ['NOCHILDRENFOREPHEMERALS', create('/a/b')]),
    failsAt(['INVALIDACL', create('/a', { acl: [] })]),
    failsAt(['BADARGUMENTS', create('/')]),
    failsAt(['NONODE', setData('/a', text('1'))]),
    failsAt(['NONODE', check('/a', -1)]),
    fails('NONODE', exists('/a')),
  ),
  scenario(
    'multi: check compares the version and changes nothing',
    ok(create('/a')),
    ok(exists('/a')),
    ok(multi(check('/a', 0), check('/a', -1))),
    failsAt(['BADVERSION', check('/a', 1)]),
    ok(exists('/a')),
  ),
  scenario(
    'multi: sequence numbers increase within a multi, and after a failed one',
    ok(multi(create('/s-', sequential), create('/s-', sequential))),
    failsAt(['OK', create('/s-', sequential)], ['NONODE', remove('/none')]),
    ok(create('/s-', sequential)),
  ),
  scenario(
    'multi: triggers watches before the reply, and only if it succeeds',
    fails('NONODE', exists('/b', 'watch')),
    ok(create('/a', withData)),
    ok(getData('/a', 'watch')),
    ok(multi(setData('/a', text('1')), create('/b')), event('NodeDataChanged', '/a'), event('NodeCreated', '/b')),
    ok(exists('/a', 'watch')),
    failsAt(['OK', remove('/a')], ['OK', remove('/b')], ['NONODE', remove('/none')]),
    ok(multi(remove('/b'), remove('/a')), event('NodeDeleted', '/a')),
  ),
]
