/** Scenarios for delete. */
import { create, exists, fails, getChildren, getData, ok, remove, scenario, setData, text } from '../scenario.js'
import type { Scenario } from '../scenario.js'

export const deletions: readonly Scenario[] = [
  scenario(
    'delete: removes the node',
    ok(create('/a')),
    ok(remove('/a')),
    fails('NONODE', exists('/a')),
    fails('NONODE', getData('/a')),
    ok(getChildren('')),
  ),
  scenario(
    "delete: updates the parent's cversion, numChildren and pzxid",
    ok(create('/a')),
    ok(exists('')),
    ok(remove('/a')),
    ok(exists('')),
  ),
  scenario('delete: returns NONODE for a missing node', fails('NONODE', remove('/a')), fails('NONODE', remove('/a/b'))),
  scenario(
    'delete: requires the current data version or -1',
    ok(create('/a')),
    ok(setData('/a', text('1'))),
    fails('BADVERSION', remove('/a', 0)),
    fails('BADVERSION', remove('/a', 2)),
    ok(remove('/a', 1)),
  ),
  scenario(
    'delete: rejects a node that has children',
    ok(create('/a')),
    ok(create('/a/b')),
    fails('NOTEMPTY', remove('/a')),
    ok(remove('/a/b')),
    ok(remove('/a')),
  ),
  scenario(
    'delete: fails if both the version is wrong and the node has children',
    ok(create('/a')),
    ok(create('/a/b')),
    fails('BADVERSION', remove('/a', 7), ['NOTEMPTY']),
    fails('NOTEMPTY', remove('/a', 0)),
  ),
  scenario(
    'delete: a recreated node has a fresh stat',
    ok(create('/a')),
    ok(setData('/a', text('1'))),
    ok(remove('/a')),
    ok(create('/a')),
    ok(exists('/a')),
    ok(remove('/a', 0)),
  ),
]
