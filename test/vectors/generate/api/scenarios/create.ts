/** Scenarios for create and create2: paths, stats, sequential names and errors. */
import { anyone, entry } from '../acl.js'
import { create, create2, exists, fails, getData, mode, ok, remove, scenario, text } from '../scenario.js'
import type { Scenario } from '../scenario.js'

const sequential = { flags: mode.sequential }

export const creations: readonly Scenario[] = [
  scenario('create: stores the data of a new node', ok(create('/a', { data: text('hello') })), ok(getData('/a'))),
  scenario(
    'create2: returns the name and the stat of the new node',
    ok(create2('/s-', { ...sequential, data: text('hello') })),
    ok(exists('/s-0000000000')),
  ),
  scenario(
    'create: distinguishes null data from empty data',
    ok(create('/none')),
    ok(getData('/none')),
    ok(create('/empty', { data: text('') })),
    ok(getData('/empty')),
  ),
  scenario(
    "create: updates the parent's cversion, numChildren and pzxid",
    ok(exists('')),
    ok(create('/a')),
    ok(exists('/a')),
    ok(exists('')),
  ),
  scenario('create: returns NODEEXISTS for an existing node', ok(create('/a')), fails('NODEEXISTS', create('/a'))),
  scenario('create: returns NONODE if the parent is missing', fails('NONODE', create('/a/b'))),
  scenario(
    'create: rejects children of an ephemeral node',
    ok(create('/a', { flags: mode.ephemeral })),
    fails('NOCHILDRENFOREPHEMERALS', create('/a/b')),
    fails('NOCHILDRENFOREPHEMERALS', create('/a/b', { flags: mode.ephemeral })),
  ),
  scenario(
    'create: rejects invalid ACLs',
    fails('INVALIDACL', create('/a', { acl: [] })),
    fails('INVALIDACL', create('/a', { acl: entry('world', 'somebody') })),
    fails('INVALIDACL', create('/a', { acl: entry('nobody', 'x') })),
    fails('INVALIDACL', create('/a', { acl: entry('digest', 'name-without-hash') })),
    fails('INVALIDACL', create('/a', { acl: entry('auth', '') })),
    fails('INVALIDACL', create('/a', { acl: [anyone('r'), entry('ip', '1.2.3')].flat() })),
  ),
  scenario('sequential: appends a ten-digit counter', ok(create('/s-', sequential)), ok(create('/s-', sequential))),
  scenario(
    'sequential: the counter increases across prefixes and deletions',
    ok(create('/a')),
    ok(create('/s-', sequential)),
    ok(remove('/s-0000000001')),
    ok(create('/other-', sequential)),
    fails('NODEEXISTS', create('/a')),
    ok(create('/', sequential)),
  ),
  scenario(
    'sequential: each parent has its own counter, which may restart when the parent is recreated',
    ok(create('/a')),
    ok(create('/a/s-', sequential)),
    ok(remove('/a/s-0000000000')),
    ok(remove('/a')),
    ok(create('/a')),
    ok(create('/a/s-', sequential)),
  ),
]
