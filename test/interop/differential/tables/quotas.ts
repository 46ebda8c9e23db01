/**
 * Sets, exceeds, changes and removes quotas. Apache ZooKeeper checks quotas only against applied writes. Writes are
 * therefore not pipelined, and each multi has only one write.
 */
import type { Request } from '../../../../src/service/request.js'
import { ROOT } from '../step.js'
import { create, getData, multi, NODE, remove, send, setData, text } from './requests.js'

const quotaOf = (top: string): string => `/zookeeper/quota${top}`
const limitsOf = (top: string): string => `${quotaOf(top)}/zookeeper_limits`
const statsOf = (top: string): string => `${quotaOf(top)}/zookeeper_stats`

/** Returns the same requests as `setquota` sends. */
export const setQuota = (top: string, limits: string): readonly Request[] => [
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
  (top) => setQuota(`${top}/b`, 'count=-1,bytes=-1=;countHardLimit=5'),
  (top) => [setData(statsOf(top), 'count=1,bytes=20')],
  (top) => [remove(limitsOf(top))],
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

export const quotas = CHANGES.flatMap((change, index) => {
  const top = `${NODE}${index}`
  return [
    ...send([create(top, { data: text('1') }), ...setQuota(top, STRICT), ...change(top)]),
    ...writesUnder(top).flatMap((write) => [...send([write]), ...send([getData(statsOf(top))], 1)]),
  ]
})
