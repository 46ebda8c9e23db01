/** Scenarios with large, binary and unusual values, which show truncated integers, fixed buffers and wrong encodings. */
import { binaryData } from '../../../../../oracle/api/scenario.js'
import { anyone } from '../acl.js'
import type { Scenario } from '../scenario.js'
import { check, closeSession, connects, create, event, exists, fails, failsAt, getChildren } from '../scenario.js'
import {
  getData,
  mode,
  multi,
  ok,
  remove,
  repeats,
  restores,
  scenario,
  second,
  setAcl,
  setData,
  text,
} from '../scenario.js'

const BEYOND_A_BYTE = 260
/** More than the usual page sizes of 1,000 and 1,024. */
const BEYOND_A_PAGE = 1030
const BEYOND_16_BITS = 70_000
/** ZooKeeper's default limit for a request is just below 1 MiB. */
const NEARLY_THE_LIMIT = 1_000_000
const DEPTH = 20

const manyPaths = Array.from({ length: BEYOND_A_BYTE }, (_, index) => `/${index}`)
const nestedPaths = Array.from({ length: DEPTH }, (_, index) => '/a'.repeat(index + 1))
const longPath = `/${'n'.repeat(BEYOND_A_PAGE)}`

/** In a sorted store, the first names are the neighbours of the children of `a`. The last two look alike. */
const NAMES = ['a', 'a.', 'a0', 'A', 'a ', '...', '.a', '%2F', '*', '\\', '"', 'zookeeper', '名', '\u00e9', 'e\u0301']

/** Each of these is 0 or -1 for a server that truncates it, or that takes every negative version for -1. */
const WRONG_VERSIONS = [-2, -(2 ** 31), 2 ** 8, 2 ** 16, 2 ** 31 - 1]

export const values: readonly Scenario[] = [
  scenario(
    'values: data may contain any byte, and a shorter write replaces all of it',
    ok(create('/a', { data: binaryData(BEYOND_A_BYTE) })),
    ok(getData('/a')),
    ok(setData('/a', text('\u0000 a\n\u0000'))),
    ok(getData('/a')),
    ok(setData('/a', text(''))),
    ok(getData('/a')),
  ),
  scenario(
    'values: data may have a million bytes',
    ok(create('/a', { data: binaryData(BEYOND_16_BITS) })),
    ok(getData('/a')),
    ok(setData('/a', binaryData(NEARLY_THE_LIMIT))),
    ok(getData('/a')),
  ),
  scenario(
    'values: names are compared exactly, and may contain punctuation',
    ...NAMES.map((name) => ok(create(`/${name}`))),
    ok(getChildren('')),
    ok(getChildren('/a')),
    ok(remove('/a')),
    ok(getChildren('')),
  ),
  scenario(
    'values: a name may be long and not ASCII, also in a watch event',
    fails('NONODE', exists(`${longPath}名`, 'watch')),
    ok(create(`${longPath}名`), event('NodeCreated', `${longPath}名`)),
    ok(create(longPath, { flags: mode.sequential })),
    ok(getChildren('')),
  ),
  scenario(
    'values: a path may be deep',
    ...nestedPaths.map((path) => ok(create(path))),
    ok(getChildren('/a'.repeat(DEPTH - 1))),
  ),
  scenario(
    'values: only -1 matches every version',
    ok(create('/a')),
    ...WRONG_VERSIONS.flatMap((version) => [
      fails('BADVERSION', setData('/a', null, version)),
      fails('BADVERSION', remove('/a', version)),
    ]),
  ),
  scenario(
    'values: only -1 matches every version in a multi',
    ...WRONG_VERSIONS.map((version) => failsAt(['BADVERSION', check('', version)])),
  ),
  scenario(
    'values: the version counts beyond a thousand',
    ok(create('/a')),
    repeats(BEYOND_A_PAGE, setData('/a', text('1'))),
    fails('BADVERSION', setData('/a', null, BEYOND_A_PAGE % 2 ** 8)),
    ok(remove('/a', BEYOND_A_PAGE)),
  ),
  scenario(
    'values: the ACL version counts beyond one byte',
    repeats(BEYOND_A_BYTE, setAcl('', anyone('cdrwa'))),
    fails('BADVERSION', setAcl('', anyone('cdrwa'), -2)),
    ok(setAcl('', anyone('cdrwa'), BEYOND_A_BYTE)),
  ),
  scenario(
    'values: a node may have a thousand sequential ephemeral children, and closing their session deletes all',
    connects(2),
    second(repeats(BEYOND_A_PAGE, create('/', { flags: mode.ephemeralSequential }))),
    ok(getChildren('')),
    ok(exists('')),
    closeSession(2),
    fails('NONODE', exists(`/000000${BEYOND_A_PAGE - 1}`)),
    ok(exists('')),
  ),
  scenario(
    'values: setWatches may restore hundreds of watches, and one multi may trigger all',
    connects(2),
    ok(exists('')),
    restores(-1, { exist: manyPaths }),
    second(ok(multi(...manyPaths.map((path) => create(path, { flags: mode.ephemeral }))))),
    ...manyPaths.map((path) => event('NodeCreated', path)),
    ok(exists('')),
    closeSession(2),
  ),
]
