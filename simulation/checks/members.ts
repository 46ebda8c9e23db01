/** What the checks read from a server about the members and its learners. */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import { isLeading, learnerOf } from '../../src/core/leader/learners.js'
import type { Server } from '../../src/server/state.js'

/** Several checks need the voters at every step. */
const knownVoters = new WeakMap<Configuration['members'], readonly ServerId[]>()

export const votersIn = ({ members }: Configuration): readonly ServerId[] =>
  knownVoters.getOrInsertComputed(members, () =>
    members.filter(({ role }) => role === 'participant').map(({ id }) => id),
  )

/** Returns whether `id` is a voter in the server's latest configuration. */
export const isVoter = ({ peer }: Server, id: ServerId): boolean => votersIn(peer.configuration.lastSeen).includes(id)

/** Returns whether `id` is in the server's committed configuration. */
export const isMember = ({ peer }: Server, id: ServerId): boolean =>
  peer.configuration.committed.members.some((member) => member.id === id)

/** Returns whether the server leads, and has synchronized the learner. */
export const isSynced = ({ peer }: Server, id: ServerId): boolean =>
  isLeading(peer) && learnerOf(peer.role, id)?.stage.kind === 'Synced'

/** Returns whether the server leads, and has synchronized the learner as a voter. */
export const isSyncedVoter = (server: Server, id: ServerId): boolean =>
  isSynced(server, id) && isLeading(server.peer) && learnerOf(server.peer.role, id)?.isCounted === true

/** Returns the ids of a leader's synchronized learners. */
export const syncedOf = ({ peer: { role } }: Server): readonly ServerId[] =>
  role.kind === 'Leading' ? role.learners.filter(({ stage }) => stage.kind === 'Synced').map(({ id }) => id) : []
