/** Tests which peers the quorum and election ports admit. EDGE-1. */
import { expect, it } from 'vitest'
import { type Configuration, staticConfiguration } from '../../../src/core/configuration.js'
import type { Role } from '../../../src/core/state.js'
import { zxid } from '../../../src/core/zxid.js'
import {
  admissionOf,
  configurationsOf,
  isAdmittedLearner,
  isCurrentMember,
  isKnownMember,
  isMemberCertificate,
  isRecentlyActive,
  type MembershipView,
} from '../../../src/server/peers/admission.js'
import { finalVote, looking } from '../reports/waiting-peer.js'

/** Returns a configuration of server 1 and one other server, whose host is `host`. */
const listing = (id: number, host: string, counter: number): Configuration => {
  const { members, quorums } = staticConfiguration([1, id])
  return {
    version: zxid(1, counter),
    quorums,
    members: members.map((each) => (each.id === id ? { ...each, host } : each)),
  }
}

const [committed, hint, lastSeen] = [listing(2, 'committed', 1), listing(5, 'hinted', 2), listing(3, 'pending', 3)]
const configuration = { committed, lastSeen }
const electing: Role<unknown> = { ...looking([]), hints: new Map([[5, hint]]) }
const joining: Role<unknown> = {
  kind: 'Following',
  leader: 5,
  finalVote: { ...finalVote, configuration: hint },
  phase: { kind: 'AwaitingSync', epoch: 1 },
  activity: 'active',
}
const NOT_SERVING = { kind: 'NotServing' } as const
const SERVING = { kind: 'Follower', leader: 5, epoch: 1 } as const

it.each([
  [2, true, false, 'Member'],
  [2, true, true, 'Member'],
  [9, false, true, 'NonMember'],
  [9, false, false, 'Refused'],
  [undefined, true, true, 'NonMember'],
  [undefined, true, false, 'Refused'],
])('classifies server %s (listed: %s, non-members allowed: %s) as %s', (server, isListed, allowsNonMembers, kind) => {
  expect(admissionOf(server, isListed, allowsNonMembers).kind).toBe(kind)
})

it.each([
  ['an election', electing, NOT_SERVING, [lastSeen, hint, committed]],
  ['a synchronization', joining, NOT_SERVING, [lastSeen, hint, committed]],
  ['service', joining, SERVING, [lastSeen, committed]],
  ['a stop', { kind: 'Stopped' } as const, NOT_SERVING, [lastSeen, committed]],
])('lists the configurations that count during %s, newest first (RECFG-7)', (_, role, service, expected) => {
  expect(configurationsOf({ configuration, role, service })).toEqual(expected)
})

const viewWith = (listed: Configuration, hasServed: boolean): MembershipView => ({
  peer: { configuration, role: electing, self: 1, service: NOT_SERVING },
  listed,
  startVersion: lastSeen.version,
  hasServed,
})

it('takes a server that only zoo.cfg lists for a current member until it first serves', () => {
  const [ids, listed] = [[2, 3, 4, 5, 9], listing(4, 'listed', 0)]
  expect(ids.filter((id) => isKnownMember({ configuration }, listed, id))).toEqual([2, 3, 4])
  expect(ids.filter((id) => isCurrentMember(id, viewWith(listed, false)))).toEqual([2, 3, 4, 5])
  expect(ids.filter((id) => isCurrentMember(id, viewWith(listed, true)))).toEqual([2, 3, 5])
})

it('gives data only to the servers in its history, even before it first serves', () => {
  const view = viewWith(listing(4, 'listed', 0), false)
  expect([2, 3, 4, 5, 9].filter((id) => isAdmittedLearner(id, view))).toEqual([2, 3])
})

it.each([
  ['the sole voter', 1, zxid(1, 1), [4]],
  ['a sole voter whose members have changed since its start', 1, zxid(1, 0), []],
  ["the sole voter's observer", 2, zxid(1, 1), []],
])('as %s, admits these joiners from zoo.cfg', (_, self, startVersion, expected) => {
  const sole = { ...staticConfiguration([1], [2]), version: zxid(1, 1) }
  const peer = { configuration: { committed: sole, lastSeen: sole }, role: joining, self, service: SERVING }
  const view = { peer, listed: listing(4, 'listed', 0), startVersion, hasServed: true }
  for (const isAdmitted of [isCurrentMember, isAdmittedLearner])
    expect([4, 9].filter((id) => isAdmitted(id, view))).toEqual(expected)
})

it("accepts a certificate for a host of the same member, and for no other member's", () => {
  const view = viewWith(listing(2, 'listed', 0), true)
  const isAccepted = (host: string) => isMemberCertificate({ id: 2, isValidForHost: (each) => each === host }, view)
  expect(['committed', 'listed', 'pending', 'other'].filter(isAccepted)).toEqual(['committed', 'listed'])
})

it('protects the connection of a learner for a limited time after its last message', () => {
  expect([2999, 3000].map((nowMs) => isRecentlyActive(1000, nowMs, 2000))).toEqual([true, false])
})
