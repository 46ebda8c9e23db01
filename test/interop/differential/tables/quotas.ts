/**
 * Sets, exceeds, changes and removes quotas. Apache ZooKeeper checks quotas only against applied writes. Writes are
 * therefore not pipelined, and each multi has only one write.
 */
import type { CreateOperation, Request } from '../../../../src/service/request.js'
import { ROOT, type DifferentialStep } from '../step.js'
import { create, getData, multi, NODE, remove, send, setData, text } from './requests.js'

const quotaOf = (top: string): string => `/zookeeper/quota${top}`
export const limitsOf = (top: string): string => `${quotaOf(top)}/zookeeper_limits`
export const statsOf = (top: string): string => `${quotaOf(top)}/zookeeper_stats`

/** Returns the same requests as `setquota` sends. */
export const setQuota = (top: string, limits: string): readonly CreateOperation[] => [
  create(quotaOf(ROOT)),
  create(quotaOf(top)),
  create(limitsOf(top), { data: text(limits) }),
  create(statsOf(top), { data: text('count=0,bytes=0') }),
]

const STRICT = 'count=-1,bytes=-1=;byteHardLimit=5;countHardLimit=2'
const LIMITS = [
  'count=1,bytes=1',
  'count=-1,bytes=-1=;countHardLimit=0',
  'count=5,bytes=-1=;countHardLimit=2',
  'count=-1,bytes=-1=;byteHardLimit=0',
  'count=-1,bytes=100=;byteHardLimit=5',
  'count=1,bytes=1=;byteHardLimit=6;countHardLimit=3',
]

/** The changes to a subtree that has the STRICT quota. */
const CHANGES: readonly ((top: string) => readonly Request[])[] = [
  () => [],
  ...LIMITS.map((limits) => (top: string) => [setData(limitsOf(top), limits)]),
  (top) => [remove(statsOf(top))],
  (top) => [remove(limitsOf(top)), remove(statsOf(top)), remove(quotaOf(top))],
  (top) => [remove(top), create(top)],
]

/** These writes reach each limit exactly, exceed it, and then release what they used. */
const writesUnder = (top: string): readonly Request[] => [
  create(`${top}/b`, { data: text('1234') }),
  setData(`${top}/b`, '12345'),
  multi(setData(top, '123')),
  create(`${top}/b/x`, { flags: 1 }),
  multi(create(`${top}/s-`, { data: text('1'), flags: 3 })),
  setData(`${top}/b`),
  { op: 'closeSession' },
  remove(`${top}/b`),
]

/** Changes a quota, and reads the usage of `counted` after each write. */
const exercise = (top: string, change: readonly Request[], counted: readonly string[]): readonly DifferentialStep[] => [
  ...send([create(top, { data: text('1') }), ...setQuota(top, STRICT), ...change]),
  ...writesUnder(top).flatMap((write) => [
    ...send([write]),
    ...send(
      counted.map((each) => getData(statsOf(each))),
      1,
    ),
  ]),
]

const [OUTER, UNLIMITED] = [`${NODE}-outer`, `${NODE}-unlimited`]

/** Adds an inner quota. The outer limit rejects every create that it applies to, whatever the usage. */
const NESTING = [
  setData(limitsOf(OUTER), 'count=-1,bytes=-1=;countHardLimit=1'),
  ...setQuota(`${OUTER}/b`, 'count=-1,bytes=-1=;countHardLimit=5'),
]

export const quotas = [
  ...CHANGES.flatMap((change, index) => {
    const top = `${NODE}${index}`
    return exercise(top, change(top), [top])
  }),
  // Apache ZooKeeper's usage of these two goes stale (docs/compatibility.md#quota-usage).
  ...exercise(OUTER, NESTING, [`${OUTER}/b`]),
  ...exercise(UNLIMITED, [remove(limitsOf(UNLIMITED))], []),
  ...send([remove(statsOf(UNLIMITED))]),
]
