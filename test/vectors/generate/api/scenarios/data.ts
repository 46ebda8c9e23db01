/** Scenarios for setData and the read operations. */
import {
  create,
  exists,
  expectReply,
  fails,
  getChildren,
  getChildren2,
  getData,
  ok,
  remove,
  scenario,
  sends,
  setData,
  text,
} from '../scenario.js'
import type { Scenario } from '../scenario.js'

export const data: readonly Scenario[] = [
  scenario(
    'setData: updates the data, version, mzxid and mtime',
    ok(create('/a', { data: text('one') })),
    ok(exists('/a')),
    ok(setData('/a', text('three'))),
    ok(getData('/a')),
  ),
  scenario(
    'setData: requires the current version or -1',
    ok(create('/a')),
    ok(setData('/a', text('1'), 0)),
    fails('BADVERSION', setData('/a', text('2'), 0)),
    fails('BADVERSION', setData('/a', text('2'), 2)),
    ok(setData('/a', text('2'), -1)),
    ok(setData('/a', text('3'), 2)),
    ok(remove('/a', 3)),
  ),
  scenario(
    'setData: does not change the parent',
    ok(create('/a')),
    ok(exists('')),
    ok(setData('/a', text('1'))),
    ok(exists('')),
  ),
  scenario(
    'setData: returns NONODE for a missing node',
    fails('NONODE', setData('/a', text('1'))),
    fails('NONODE', setData('/a', text('1'), 7)),
  ),
  scenario(
    'reads: return NONODE for a missing node',
    ...[exists, getData, getChildren].map((read) => fails('NONODE', read('/a'))),
  ),
  scenario(
    'getChildren: returns the relative names of all direct children',
    ok(getChildren('')),
    ok(create('/a')),
    ok(create('/a/b')),
    ok(create('/c')),
    ok(getChildren('')),
    ok(getChildren('/a')),
  ),
  scenario(
    "getChildren2: also returns the parent's stat",
    ok(getChildren2('')),
    ok(create('/a', { data: text('1') })),
    ok(getChildren2('')),
    fails('NONODE', getChildren2('/none')),
  ),
  scenario(
    'pipeline: a read sees all earlier writes and no later writes',
    ok(create('/a')),
    sends(setData('/a', text('1'))),
    sends(getData('/a')),
    sends(setData('/a', text('2'))),
    sends(getData('/a')),
    ...[1, 2, 3, 4].map(() => expectReply()),
  ),
]
