/** Classifies a server by what it can do, which also depends on the other servers and on the network. */
import type { ServerId } from '../../../src/core/configuration.js'
import { isQuorum } from '../../../src/core/quorum.js'
import type { Peer } from '../../../src/core/peer.js'
import type { Frame, ServerFrame } from './frame.js'

/**
 * - `candidate`: has won an election, but is not established yet.
 * - `leader`: is established, and a quorum can still acknowledge its proposals.
 * - `stale-leader`: acts as an established leader, but has no such quorum.
 * - `joining`: follows or observes a leader, but is not up to date yet.
 */
export type ServerStatus =
  'down' | 'looking' | 'candidate' | 'leader' | 'stale-leader' | 'joining' | 'follower' | 'observer'

type Surroundings = Pick<Frame, 'servers' | 'cuts'>

export const statusOf = ({ isUp, state }: ServerFrame, frame: Surroundings): ServerStatus => {
  if (!isUp || state === undefined) return 'down'
  const { role } = state.peer
  switch (role.kind) {
    case 'Stopped':
      return 'down'
    case 'Looking':
      return 'looking'
    case 'Following':
      return role.phase.kind === 'Broadcasting' ? 'follower' : 'joining'
    case 'Observing':
      return role.phase.kind === 'Broadcasting' ? 'observer' : 'joining'
    case 'Leading':
      if (role.phase.kind !== 'Broadcasting') return 'candidate'
      return hasQuorum(state.peer, frame) ? 'leader' : 'stale-leader'
  }
}

/** Returns whether a quorum is running, and is reachable in both directions. */
export const canReachQuorum = ({ self, configuration }: Peer<unknown>, { servers, cuts }: Surroundings): boolean => {
  const isCut = (from: ServerId, to: ServerId): boolean =>
    cuts.some((cut) => cut.port === 'quorum' && cut.from === from && cut.to === to)
  const reachable = servers
    .filter(({ isUp, isPaused }) => isUp && !isPaused)
    .map(({ id }) => id)
    .filter((id) => id === self || (!isCut(self, id) && !isCut(id, self)))
  return isQuorum(configuration.committed.quorums, (id) => reachable.includes(id))
}

/** Returns whether the peer can reach a quorum that has promised no newer epoch. */
export const hasQuorum = (peer: Peer<unknown>, { servers, cuts }: Surroundings): boolean =>
  canReachQuorum(peer, {
    servers: servers.filter(({ state }) => (state?.peer.acceptedEpoch ?? 0) <= peer.acceptedEpoch),
    cuts,
  })
