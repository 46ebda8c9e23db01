/** What a server that does not serve waits for, in words. */
import type { ServerId } from '../core/configuration.js'
import { serverOf } from '../core/leader/learners.js'
import { allVoters } from '../core/membership.js'
import type { Leading, Learner, Learning, Looking, Peer } from '../core/state.js'

/** What decides what a server waits for. */
export type WaitingPeer = Pick<Peer<unknown>, 'self' | 'configuration' | 'role'>

/** The servers that have responded, and those that have not. */
interface Responses {
  readonly present: readonly ServerId[]
  readonly missing: readonly ServerId[]
}

export type Wait =
  | ({ readonly kind: 'Votes' | 'FollowerInfos' } & Responses)
  | ({ readonly kind: 'EpochAcks' | 'NewLeaderAcks'; readonly epoch: number } & Responses)
  | { readonly kind: 'Connection' | 'LeaderInfo'; readonly leader: ServerId }
  | { readonly kind: 'Synchronization'; readonly leader: ServerId; readonly epoch: number }
  | { readonly kind: 'Disk'; readonly epoch: number }

/** Undefined when the server is stopped or serving. */
export const waitOf = (peer: WaitingPeer): Wait | undefined => {
  switch (peer.role.kind) {
    case 'Stopped':
      return undefined
    case 'Looking':
      return lookingFor(peer, peer.role)
    case 'Following':
    case 'Observing':
      return learningFrom(peer.role)
    case 'Leading':
      return leadingWith(peer, peer.role)
  }
}

const lookingFor = (peer: WaitingPeer, { received, outOfElection }: Looking): Wait => {
  const voters = allVoters(peer)
  const isHeard = (id: ServerId): boolean => id === peer.self || received.has(id) || outOfElection.has(id)
  return { kind: 'Votes', ...responses(voters.filter(isHeard), voters) }
}

const learningFrom = ({ leader, phase }: Learning<unknown>): Wait | undefined => {
  switch (phase.kind) {
    case 'Connecting':
      return { kind: 'Connection', leader }
    case 'AwaitingLeaderInfo':
      return { kind: 'LeaderInfo', leader }
    case 'StoringAcceptedEpoch':
    case 'AwaitingSync':
    case 'Receiving':
    case 'Acknowledging':
    case 'AwaitingUptodate':
      return { kind: 'Synchronization', leader, epoch: phase.epoch }
    case 'Broadcasting':
      return undefined
  }
}

const leadingWith = (peer: WaitingPeer, { phase, learners }: Leading): Wait | undefined => {
  const others = allVoters(peer).filter((id) => id !== peer.self)
  const arrived = (hasArrived: (learner: Learner) => boolean): Responses =>
    responses(learners.filter((learner) => learner.isCounted && hasArrived(learner)).map(serverOf), others)
  switch (phase.kind) {
    case 'CollectingEpochs':
      return { kind: 'FollowerInfos', ...arrived(({ stage }) => stage.kind !== 'Connected') }
    case 'CollectingAckEpochs':
      return { kind: 'EpochAcks', epoch: phase.epoch, ...arrived(hasAcknowledgedEpoch) }
    case 'CollectingAcks':
      return { kind: 'NewLeaderAcks', epoch: phase.epoch, ...arrived(({ stage }) => stage.kind === 'Synced') }
    case 'StoringAcceptedEpoch':
    case 'StoringCurrentEpoch':
      return { kind: 'Disk', epoch: phase.epoch }
    case 'Broadcasting':
      return undefined
  }
}

const hasAcknowledgedEpoch = ({ stage }: Learner): boolean =>
  stage.kind === 'AcknowledgedEpoch' || stage.kind === 'Synchronizing' || stage.kind === 'Synced'

const responses = (present: readonly ServerId[], all: readonly ServerId[]): Responses => ({
  present,
  missing: all.filter((id) => !present.includes(id)),
})

/** Describes the result of `waitOf` for the log. */
export const waitingFor = (peer: WaitingPeer): string | undefined => {
  const wait = waitOf(peer)
  switch (wait?.kind) {
    case undefined:
      return undefined
    case 'Votes':
      return `looking for a leader: heard ${share(wait, 'voters')}`
    case 'Connection':
      return `connecting to leader ${wait.leader}`
    case 'LeaderInfo':
      return `connected to leader ${wait.leader}, waiting for its epoch`
    case 'Synchronization':
      return `synchronizing with leader ${wait.leader}, epoch ${wait.epoch}`
    case 'FollowerInfos':
      return `leading, epoch not chosen yet, waiting for a quorum: ${share(wait, 'learners')}`
    case 'EpochAcks':
      return `leading epoch ${wait.epoch}, waiting for a quorum: ${share(wait, 'learners')}`
    case 'NewLeaderAcks':
      return `leading epoch ${wait.epoch}, waiting for a quorum: ${share(wait, 'learners')} synchronized`
    case 'Disk':
      return `leading epoch ${wait.epoch}, waiting for the disk to store it`
  }
}

/** `1 of 3 voters (server 2; not servers 1, 3)`. */
const share = ({ present, missing }: Responses, noun: string): string => {
  const names = [
    ...(present.length > 0 ? [serversOf(present)] : []),
    ...(missing.length > 0 ? [`not ${serversOf(missing)}`] : []),
  ]
  return `${present.length} of ${present.length + missing.length} ${noun} (${names.join('; ')})`
}

const serversOf = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${ids.toSorted((one, other) => one - other).join(', ')}`
