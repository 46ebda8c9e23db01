/**
 * Applies permutations of server ids to server states and messages.
 *
 * Symmetry reduction uses them to merge states that differ only by server ids. `image(n)` and `images[n - 1]` both give
 * the new id of server n.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Durable } from '../../../src/core/effect.js'
import type { Entry, QuorumMessage } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Batch, Role } from '../../../src/core/state.js'
import type { Item } from './channels.js'
import { permuteConfiguration, permuteTransaction } from './configurations.js'
import type { NodeState, Transaction } from './node-state.js'
import { normalizePeer, voteFor } from './node-state.js'

type Permutation = (server: ServerId) => ServerId

// --- servers

/** Replaces each server id n with `images[n - 1]`, except in configurations. */
export const permuteNode = ({ peer, disk, writes }: NodeState, images: readonly ServerId[]): NodeState => {
  const image = (server: ServerId): ServerId => images[server - 1] ?? server
  const role = permuteRole(peer.role, image)
  const { service } = peer
  return {
    // Normalize again, because the new ids change the order of the learners and the vote for the leader.
    peer: normalizePeer({
      ...peer,
      self: image(peer.self),
      role,
      service: 'leader' in service ? { ...service, leader: image(service.leader) } : service,
    }),
    disk,
    writes: writes.map((write) => ({ ...write, leader: image(write.leader) })),
  }
}

/** Permutes a server state, including the ids in its configurations and reconfiguration entries. */
export const permuteNodeWithConfigurations = (node: NodeState, images: readonly ServerId[]): NodeState => {
  const image = (server: ServerId): ServerId => images[server - 1] ?? server
  const { peer, disk, writes } = permuteNode(node, images)
  const { committed, lastSeen } = peer.configuration
  return {
    peer: {
      ...peer,
      configuration: {
        committed: permuteConfiguration(committed, image),
        lastSeen: permuteConfiguration(lastSeen, image),
      },
      history: { ...peer.history, entries: permuteEntries(peer.history.entries, image) },
      role: permutePhase(peer.role, image),
    },
    disk: {
      ...disk,
      entries: permuteEntries(disk.entries, image),
      ...(disk.configuration === undefined ? {} : { configuration: permuteConfiguration(disk.configuration, image) }),
    },
    writes: writes.map((unsynced) => ({
      ...unsynced,
      durable: permuteDurable(unsynced.durable, image),
      ...(unsynced.snapshotConfiguration === undefined
        ? {}
        : { snapshotConfiguration: permuteConfiguration(unsynced.snapshotConfiguration, image) }),
    })),
  }
}

/** Permutes the server ids in a reconfiguration entry. Other entries are unchanged. */
const permuteEntry = (entry: Entry<Transaction>, image: Permutation): Entry<Transaction> =>
  entry.configuration === undefined
    ? entry
    : {
        ...entry,
        transaction: permuteTransaction(entry.transaction, image),
        configuration: permuteConfiguration(entry.configuration, image),
      }

const permuteEntries = (
  entries: Sequences.Sequence<Entry<Transaction>>,
  image: Permutation,
): Sequences.Sequence<Entry<Transaction>> =>
  Sequences.fromArray(Sequences.toArray(entries).map((entry) => permuteEntry(entry, image)))

/** Permutes the ids in the configurations and entries that a learner holds while it synchronizes. */
const permutePhase = (role: Role<Transaction>, image: Permutation): Role<Transaction> => {
  if (role.kind !== 'Following' && role.kind !== 'Observing') return role
  const { phase } = role
  const permutedConfiguration =
    'configuration' in phase && phase.configuration !== undefined
      ? { configuration: permuteConfiguration(phase.configuration, image) }
      : {}
  switch (phase.kind) {
    case 'Receiving':
      return { ...role, phase: { ...phase, batch: permuteBatch(phase.batch, image) } }
    case 'Acknowledging':
      return { ...role, phase: { ...phase, ...permutedConfiguration, batch: permuteBatch(phase.batch, image) } }
    case 'AwaitingUptodate':
      return { ...role, phase: { ...phase, ...permutedConfiguration } }
    default:
      return role
  }
}

const permuteBatch = (batch: Batch<Transaction>, image: Permutation): Batch<Transaction> => ({
  ...batch,
  ...(batch.snapshotConfiguration === undefined
    ? {}
    : { snapshotConfiguration: permuteConfiguration(batch.snapshotConfiguration, image) }),
  entries: permuteEntries(batch.entries, image),
})

const permuteDurable = (durable: Durable<Transaction>, image: Permutation): Durable<Transaction> => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
    case 'CurrentEpoch':
    case 'Truncate':
      return durable
    case 'Append':
    case 'Snapshot':
      return { ...durable, entries: durable.entries.map((entry) => permuteEntry(entry, image)) }
    case 'Configuration':
      return { ...durable, configuration: permuteConfiguration(durable.configuration, image) }
  }
}

/** Permutes the ids of the leader and the learners that a role refers to. */
const permuteRole = (role: Role<Transaction>, image: Permutation): Role<Transaction> => {
  switch (role.kind) {
    case 'Stopped':
      return role
    case 'Looking':
      return { ...role, waiting: new Map([...role.waiting].map(([id, info]) => [image(id), info])) }
    case 'Following':
    case 'Observing':
      return { ...role, leader: image(role.leader) }
    case 'Leading': {
      const { finalVote, learners } = role
      return {
        ...role,
        finalVote: voteFor(image(finalVote.vote.leader)),
        learners: learners.map((learner) => ({ ...learner, id: image(learner.id) })),
      }
    }
  }
}

// --- messages

/** Permutes the server ids in a channel item. Quorum messages contain ids only with reconfiguration. */
export const permuteItem = (item: Item, images: readonly ServerId[]): Item => {
  const image = (server: ServerId): ServerId => images[server - 1] ?? server
  return item.kind === 'Message' ? { ...item, message: permuteMessage(item.message, image) } : item
}

const permuteMessage = (message: QuorumMessage<Transaction>, image: Permutation): QuorumMessage<Transaction> => {
  switch (message.type) {
    case 'PROPOSAL':
    case 'INFORM':
      return { ...message, entry: permuteEntry(message.entry, image) }
    case 'COMMITANDACTIVATE':
      return { ...message, leader: image(message.leader) }
    case 'INFORMANDACTIVATE':
      return { ...message, entry: permuteEntry(message.entry, image), leader: image(message.leader) }
    case 'SNAP':
    case 'NEWLEADER':
      return message.configuration === undefined
        ? message
        : { ...message, configuration: permuteConfiguration(message.configuration, image) }
    default:
      return message
  }
}
