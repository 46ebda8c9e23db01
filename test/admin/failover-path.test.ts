import { expect, it } from 'vitest'
import {
  type ConnectionOutcome,
  type Failure,
  mayBeApache,
  shouldTestQuorumPort,
  testedMembers,
  verdictOf,
} from '../../src/admin/failover-path.js'
import { initial, type Server } from '../../src/server/server.js'
import { configOf } from '../server/ensemble.js'

it.each<[ConnectionOutcome, Failure | undefined, string]>([
  [{ kind: 'Connected' }, undefined, 'Works'],
  [{ kind: 'Closed', error: '' }, 'Closed', 'Works'],
  [{ kind: 'Closed', error: '' }, 'NotListening', 'Refused'],
  [{ kind: 'NotListening', error: '' }, undefined, 'Unreachable'],
  [{ kind: 'Responded', response: { id: 2, admission: 'Admitted' } }, undefined, 'Works'],
  [{ kind: 'Responded', response: { id: 3, admission: 'Admitted' } }, undefined, 'Unreachable'],
  [{ kind: 'Responded', response: { id: 2, admission: 'NotMember' } }, undefined, 'NotMember'],
  [{ kind: 'Responded', response: { id: 2, admission: 'Refused' } }, undefined, 'Refused'],
])('takes %j from server 2, where a healthy one causes %s, for %s', (outcome, expected, state) => {
  expect(verdictOf(2, 'port', outcome, expected).state).toBe(state)
})

/** Servers 1 to 3 vote, and 4 and 5 observe. Server 3 leads, and is known to run Apache ZooKeeper. */
const serverOf = (id: number): Server => {
  const server = initial(configOf({ participants: 3, observers: 2 }, id))
  const service = { kind: 'Follower', leader: 3, epoch: 1 } as const
  return { ...server, service, knownPeers: { ...server.knownPeers, otherImplementations: [3] } }
}

it.each([
  [1, [2, 3, 4, 5], [3, 4, 5], [2]],
  [4, [1, 2, 3], [1, 2, 3], [1, 2]],
])('lets server %i test %j, allow for Apache ZooKeeper at %j, and dial the quorum ports of %j', (id, ...expected) => {
  const server = serverOf(id)
  const tested = testedMembers(server)
  const maybe = tested.filter((member) => mayBeApache(server, member))
  const dialled = tested.filter((member) => shouldTestQuorumPort(server, member, maybe.includes(member)))
  expect([tested, maybe, dialled]).toEqual(expected)
})
