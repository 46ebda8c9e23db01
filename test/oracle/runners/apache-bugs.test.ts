/** Checks that a report links to a finding about Apache ZooKeeper only if its evidence matches. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { Content, EventDetail } from '../../../oracle/protocol/event.js'
import { LogGaps, matchDifference, matchFailedRestart } from '../../../oracle/runners/apache-bugs.js'
import type { QuorumMessage } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { zxid } from '../../../src/core/zxid.js'

const sent = (from: number, to: number, message: QuorumMessage<Content>) =>
  ({ kind: 'Sent', from, to, message }) as const
const proposes = (at: Zxid) => sent(1, 3, { type: 'PROPOSAL', entry: { zxid: at, transaction: '' } })
const truncates = (from: number, to: number, at: Zxid) => sent(from, to, { type: 'TRUNC', zxid: at })
const recovers = (lastZxid: Zxid): EventDetail => ({ kind: 'Started', server: 1, found: { lastZxid } })

/** Matches a violation after server 1 has caught up from 1:4 to 2:2. */
const after = (type: 'SNAP' | 'DIFF', clauses: readonly string[], ...events: readonly EventDetail[]) => {
  const gaps = new LogGaps()
  const promise = sent(1, 2, { type: 'ACKEPOCH', currentEpoch: 1, lastZxid: zxid(1, 4) })
  for (const event of [promise, sent(2, 1, { type, zxid: zxid(2, 2) }), ...events]) gaps.add(event)
  return gaps.match({ clauses })
}

const race = { id: 'write-after-setACL/pipelined' }

// biome-ignore format: one row per line
it.each([
  ['lost', after('SNAP', ['SYNC-4'], proposes(zxid(2, 3))), after('DIFF', ['SYNC-4'], proposes(zxid(2, 3)))],
  ['lost', after('SNAP', ['SYNC-4', 'SYNC-5'], proposes(zxid(1, 3))), after('SNAP', ['SYNC-4'], proposes(zxid(1, 3)))],
  ['lost', after('SNAP', ['SYNC-4'], truncates(1, 3, zxid(1, 4))), after('SNAP', ['SYNC-4'], truncates(1, 3, zxid(1, 9)))],
  ['truncation', after('SNAP', ['RECV-7'], truncates(2, 1, zxid(2, 2)), recovers(zxid(2, 3))), after('SNAP', ['RECV-7'], truncates(2, 1, zxid(2, 2)), recovers(zxid(2, 4)))],
  ['killed', matchFailedRestart('The current epoch, 1, is older than the last zxid, 9'), matchFailedRestart('CRC error')],
  ['acl', matchDifference(race, [race]), matchDifference(race, [race, { id: 'err.NOAUTH/OK' }])],
])('links to the heading with "%s", but not for a similar bug', (word, { apacheBug = '' }, similar) => {
  const link = new URL(apacheBug)
  expect(link.hash).toContain(word)
  expect(readFileSync(link, 'utf8').toLowerCase()).toContain(`# ${link.hash.slice(1).replaceAll('-', ' ')}\n`)
  expect(similar).toEqual({})
})
