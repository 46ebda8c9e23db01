/** Describes why a server is not serving yet. */
import type { ServerId } from '../core/configuration.js'
import { allVoters, electionWeight, quorumSystems } from '../core/membership.js'
import { isQuorum } from '../core/quorum.js'
import type { Leading, Learner, Learning, Looking, Peer } from '../core/state.js'
import * as Summaries from '../core/summary.js'
import type { Vote } from '../core/vote.js'
import * as Votes from '../core/vote.js'
import * as Zxids from '../core/zxid.js'

/** The part of the core's state that `waitOf` reads. */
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

/** Returns the condition that the server is waiting for, or undefined if it is stopped or serving. */
export const waitOf = (peer: WaitingPeer): Wait | undefined => {
  switch (peer.role.kind) {
    case 'Stopped':
      return undefined
    case 'Looking':
      return electionWait(peer, peer.role)
    case 'Following':
    case 'Observing':
      return learnerWait(peer.role)
    case 'Leading':
      return leaderWait(peer, peer.role)
  }
}

/** Lists the voters that have sent a vote. `outOfElection` holds the votes of servers that already have a leader. */
const electionWait = (peer: WaitingPeer, { received, outOfElection }: Looking): Wait => {
  const voters = allVoters(peer)
  const hasVoted = (id: ServerId): boolean => id === peer.self || received.has(id) || outOfElection.has(id)
  return { kind: 'Votes', ...responses(voters.filter(hasVoted), voters) }
}

const learnerWait = ({ leader, phase }: Learning<unknown>): Wait | undefined => {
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

const leaderWait = (peer: WaitingPeer, { phase, learners }: Leading): Wait | undefined => {
  const others = allVoters(peer).filter((id) => id !== peer.self)
  const arrived = (hasArrived: (learner: Learner) => boolean): Responses =>
    responses(
      learners.filter((learner) => learner.isCounted && hasArrived(learner)).map(({ id }) => id),
      others,
    )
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
      return `electing a leader, with votes from ${showResponses(wait, 'voters')}`
    case 'Connection':
      return `connecting to leader ${wait.leader}`
    case 'LeaderInfo':
      return `connected to leader ${wait.leader}, waiting for its epoch`
    case 'Synchronization':
      return `synchronizing with leader ${wait.leader}, epoch ${wait.epoch}`
    case 'FollowerInfos':
      return `elected leader, waiting for a quorum to register. Registered: ${showResponses(wait, 'learners')}`
    case 'EpochAcks':
      return `leading epoch ${wait.epoch}, waiting for a quorum to accept it. Accepted by ${showResponses(wait, 'learners')}`
    case 'NewLeaderAcks':
      return `leading epoch ${wait.epoch}, waiting for a quorum to synchronize. In sync: ${showResponses(wait, 'learners')}`
    case 'Disk':
      return `leading epoch ${wait.epoch}, writing the epoch to disk`
  }
}

/** Formats responses as `1 of 3 voters (server 2; missing servers 1, 3)`. */
const showResponses = ({ present, missing }: Responses, noun: string): string => {
  const names = [
    ...(present.length > 0 ? [serversOf(present)] : []),
    ...(missing.length > 0 ? [`missing ${serversOf(missing)}`] : []),
  ]
  return `${present.length} of ${present.length + missing.length} ${noun} (${names.join('; ')})`
}

const serversOf = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${ids.toSorted((one, other) => one - other).join(', ')}`

/** An election that cannot end, because too many voters abstain (ELEC-10). */
export interface Standstill {
  readonly incomplete: readonly ServerId[]
  /** The voters that take no part in the election. They may have more data than `best`. */
  readonly absent: readonly ServerId[]
  /** The damaged servers that report no data. A suspect history counts as empty, even if it is ahead of `best`. */
  readonly unverified: readonly ServerId[]
  /** The history that will win the election. */
  readonly best: Vote
  /** The server to declare complete next. It has the most data of all incomplete ones, so `best` cannot be outvoted. */
  readonly next: ServerId
}

/** Returns the standstill of this server's election, if any. Servers with the same votes name the same `next`. */
export const standstillOf = (peer: WaitingPeer): Standstill | undefined => {
  if (peer.role.kind !== 'Looking') return undefined
  const looking = new Map([...peer.role.received].filter(([, { state }]) => state === 'LOOKING'))
  // The other voters have a leader, which this server cannot reach.
  if (peer.role.outOfElection.size > 0 && [...looking.keys()].every((id) => id === peer.self)) return undefined
  const votes = [...looking.values()].map(({ vote }) => vote).filter(({ leader }) => electionWeight(peer, leader) > 0)
  const abstentions = votes.filter(Votes.isAbstention)
  const incomplete = abstentions.map(({ leader }) => leader)
  const isVoting = (id: ServerId): boolean => looking.has(id) && !incomplete.includes(id)
  if (incomplete.length === 0 || quorumSystems(peer).every((system) => isQuorum(system, isVoting))) return undefined
  const absent = allVoters(peer).filter((id) => !looking.has(id))
  const unverified = abstentions.filter((vote) => isDamaged(vote) && !hasData(vote)).map(({ leader }) => leader)
  return { incomplete, absent, unverified, best: bestOf(votes), next: bestOf(abstentions).leader }
}

const isDamaged = ({ peerEpoch }: Vote): boolean => peerEpoch === Votes.DAMAGED_EPOCH

const hasData = ({ zxid }: Vote): boolean => Zxids.isAfter(zxid, Zxids.ZERO)

/** A declared server takes the epoch of its last zxid. */
const summaryOf = (vote: Vote): Summaries.Summary => ({
  currentEpoch: Votes.isAbstention(vote) ? vote.zxid.epoch : vote.peerEpoch,
  lastZxid: vote.zxid,
})

/** Returns the vote with the most data. A damaged server wins a tie, because a suspect history is reported as empty. */
const bestOf = (votes: readonly Vote[]): Vote =>
  votes.reduce((best, vote) => {
    const order =
      Summaries.Ord.compare(summaryOf(vote), summaryOf(best)) || Number(isDamaged(vote)) - Number(isDamaged(best))
    return (order || vote.leader - best.leader) > 0 ? vote : best
  })

/**
 * Explains a standstill and its remedy to the operator. Returns undefined if there is none.
 * @param command the shell command that creates this server's `initialize` file, if the reader may see its path
 */
export const describeStandstill = (peer: WaitingPeer, command?: string): string | undefined => {
  const standstill = standstillOf(peer)
  if (standstill === undefined) return undefined
  const { incomplete, absent, unverified, best, next } = standstill
  const last = Zxids.show(best.zxid)
  const [data, lost] = hasData(best)
    ? [
        `Of the voters in this election, server ${best.leader} has the most data, up to ${last}`,
        `any write after ${last}. Keep server ${best.leader} running, or earlier writes can be lost too`,
      ]
    : ['No voter in this election has verified data', 'any data that the ensemble has had']
  const warning =
    unverified.length === 0
      ? ''
      : `The files of ${serversOf(unverified)} may contain writes that this election does not count. ` +
        'Before you declare a server complete, check where their history ends, in the last "storage.recovered" log line. '
  const condition =
    absent.length === 0
      ? 'copy all data directories, keep all voters running, and'
      : `start ${serversOf(absent)} with the same server lines and ensembleId as this server. Only if they are permanently lost,`
  const act =
    next === peer.self && command !== undefined ? `run "${command}"` : 'create the file "initialize" in its dataDir'
  return (
    `no quorum, because empty or damaged servers do not vote (${serversOf(incomplete)}). ${data}. ${warning}` +
    `Remedy: ${condition} declare server ${next} complete so that it votes, and no other: ${act} and restart it. That loses ${lost}. ` +
    'See docs/troubleshooting.md#when-the-ensemble-waits'
  )
}
