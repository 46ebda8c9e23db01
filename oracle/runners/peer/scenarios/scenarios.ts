/**
 * Scenarios drive the server under test into states that random faults rarely reach. The scripted peers always obey the
 * protocol. If the server stops participating, the scenario ends without a violation.
 *
 * The subject is the server under test. `AsLeader` and `AsFollower` perform a scripted peer's side of the protocol.
 * Scenarios contain no assertions, because the harness checks the recorded traffic and the subject's disk.
 */
import type { Random } from '../../../../simulation/world/random.js'
import * as AsFollower from './as-follower.js'
import * as AsLeader from './as-leader.js'
import { establishEpoch, commitBetweenPeers } from './peer-traffic.js'
import { EPOCHS_ONLY, NO_SPACE } from './full-disk.js'
import type { ScriptedPeer } from './scripted-peer.js'
import type { PeerConnection } from './peer-connection.js'
import type { Membership, ScenarioHarness } from './harness.js'
import type { Sequence } from './steps.js'

export type Scenario = Script | Sequence

/** A scenario that sends individual messages, for situations that recovery steps cannot express. */
export interface Script {
  readonly membership: Membership
  /** Runs the scenario. It receives all scripted peers, ordered by id. */
  readonly run: (harness: ScenarioHarness, peers: Peers, random: Random) => Promise<void>
}

type Peers = readonly [ScriptedPeer, ScriptedPeer, ...ScriptedPeer[]]

const THREE: Membership = { voters: 3 }
/**
 * Returns a random history length. Some lengths fit in the leader's committed window (commitLogCount), and others
 * exceed it.
 */
const drawHistoryLength = (random: Random): number =>
  random.below(2) === 0 ? random.between(8, 20) : random.between(90, 120)

export const SCENARIOS = {
  /** SYNC-4, SYNC-7: the server leads and synchronizes an empty learner and a learner with an uncommitted tail. */
  'late-learners': {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      await runFirstEpoch(harness, first, drawHistoryLength(random))
      // `first` logs a proposal that it never sends. The subject then becomes the leader without it.
      first.propose()
      harness.elect('subject', [second])
      harness.disconnectAll()
      // `second` joins with an empty log.
      const initial = await AsFollower.follow(harness, second)
      await AsFollower.write([{ connection: initial, peer: second }], 8)
      // `first` joins with its uncommitted tail, which the subject must remove.
      const other = await AsFollower.follow(harness, first)
      // `second` misses three writes, rejoins and must catch up.
      initial.close()
      await AsFollower.write([{ connection: other, peer: first }], 3)
      await AsFollower.follow(harness, second)
      await AsFollower.write([{ connection: other, peer: first }], 2)
    },
  },
  /** DISC-5: the server is elected, but a follower has a transaction that the server lacks. */
  'longer-log': {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      await runFirstEpoch(harness, first, random.between(1, 9))
      first.propose()
      await electStaleLeader(harness, first, second)
    },
  },
  /** DISC-5, ELEC-3: the server is elected, but a follower has a later epoch and a shorter log. */
  'later-epoch': {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      const connection = await runFirstEpoch(harness, first, random.between(1, 9))
      await AsLeader.leaveUncommittedTail(connection, first, random.between(1, 5))
      establishEpoch(harness, first, [second], 2)
      await electStaleLeader(harness, first, second)
    },
  },
  /** SYNC-4, SYNC-9, RECV-7: the server truncates an uncommitted tail. The remaining log must survive a crash. */
  'truncate-tail': {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      const connection = await runFirstEpoch(harness, first, random.between(1, 9))
      // The server must keep this proposal, although it does not know that the proposal commits.
      await AsLeader.propose(connection, first, 1)
      await AsLeader.leaveUncommittedTail(connection, first, random.between(1, 5))
      const followers = establishEpoch(harness, first, [second], 2)
      commitBetweenPeers(first, followers, random.between(1, 3))
      harness.elect(first)
      harness.disconnectAll()
      await AsLeader.lead(harness, first, 3)
    },
  },
  /** DISC-4: a leader offers an epoch that is older than the one the server has already promised. */
  'older-epoch': {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      establishEpoch(harness, first, [second], 1)
      const former = await runFirstEpoch(harness, first, 0)
      former.close()
      // The subject promises `first` an epoch between 3 and 6.
      const [connection] = await AsLeader.discover(harness, first, random.between(3, 6))
      harness.elect(second)
      connection.close()
      // `second` then offers epoch 2. A correct server sends no ACKEPOCH, which ends the scenario.
      const other = await AsLeader.acceptLearner(harness, second)
      AsLeader.offer(other, second, 2)
      await other.waitFor('ACKEPOCH')
    },
  },
  /** DISC-4, RECV-2: the follower cannot persist its promise. */
  'full-disk-promise': {
    membership: THREE,
    run: async (harness, [first]) => {
      const former = await runFirstEpoch(harness, first, 1)
      former.close()
      const connection = await AsLeader.acceptLearner(harness, first)
      harness.fillDisk(NO_SPACE)
      AsLeader.offer(connection, first, 2)
      await connection.waitFor('ACKEPOCH')
    },
  },
  /** DISC-3, RECV-1: the leader cannot persist the epoch that it is about to offer. */
  'full-disk-offer': {
    membership: THREE,
    run: async (harness, [first]) => {
      const former = await runFirstEpoch(harness, first, 1)
      harness.elect('subject', [first])
      former.close()
      const connection = await harness.connectAs(first)
      harness.fillDisk(NO_SPACE)
      AsFollower.register(connection, first)
      await connection.waitFor('LEADERINFO')
    },
  },
  /** SYNC-2, RECV-4: the follower is already in sync but cannot persist `currentEpoch`. */
  'full-disk-epoch': {
    membership: THREE,
    run: async (harness, [first]) => {
      const former = await runFirstEpoch(harness, first, 1)
      former.close()
      const [connection, end] = await AsLeader.discover(harness, first, 2)
      // The server may still be copying its promise to another file, and would exit before NEWLEADER.
      await harness.settle()
      harness.fillDisk(NO_SPACE)
      AsLeader.synchronize(connection, first, end)
      await connection.waitFor('ACK')
    },
  },
  /** SYNC-2, RECV-3: the follower can persist `currentEpoch` but not the epoch's initial history. */
  'full-disk-history': {
    membership: THREE,
    run: async (harness, [first], random) => {
      // These transactions make the log larger than EPOCHS_ONLY.
      const connection = await runFirstEpoch(harness, first, random.between(30, 39))
      // The server misses these proposals, so it must persist them when it synchronizes.
      for (let count = random.between(1, 5); count > 0; count -= 1) first.propose()
      harness.elect(first)
      connection.close()
      const [again, end] = await AsLeader.discover(harness, first, 2)
      // The disk now has space for the epoch files but not for the log, so a correct server sends no ACK.
      harness.fillDisk(EPOCHS_ONLY)
      AsLeader.synchronize(again, first, end)
      await again.waitFor('ACK')
    },
  },
  /** BCAST-3, RECV-6: the follower cannot persist a proposal. */
  'full-disk-proposal': {
    membership: THREE,
    run: async (harness, [first], random) => {
      const connection = await runFirstEpoch(harness, first, random.between(1, 9))
      harness.fillDisk(NO_SPACE)
      await AsLeader.write(connection, first, 1)
    },
  },
  /** SYNC-8: the server crashes after acknowledging a snapshot and before serving clients. */
  snapshot: {
    membership: THREE,
    run: async (harness, [first, second], random) => {
      const followers = establishEpoch(harness, first, [second], 1)
      commitBetweenPeers(first, followers, random.between(3, 30))
      // An empty server need not help to elect a leader that has data (ELEC-10), so the peers start the epoch alone.
      establishEpoch(harness, first, [second], 2)
      const [connection, end] = await AsLeader.discover(harness, first, 2)
      const isSnapshot = true
      AsLeader.synchronize(connection, first, end, isSnapshot)
      await connection.waitFor('ACK')
    },
  },
  /** OBS-2, OBS-3, SYNC-10: the server is an observer, and transactions commit while it synchronizes. */
  observer: {
    membership: { voters: 3, observers: 1, isSubjectObserver: true },
    run: async (harness, [first, second], random) => {
      // The voters establish an epoch and commit without the subject, which then joins as an observer.
      const followers = establishEpoch(harness, first, [second], 1)
      commitBetweenPeers(first, followers, random.between(3, 9))
      const [connection, end] = await AsLeader.discover(harness, first, 1)
      const isSnapshot = random.below(2) === 0
      AsLeader.synchronize(connection, first, end, isSnapshot)
      /** Commits one transaction among the voters and sends it to the subject. */
      const inform = (): void => {
        commitBetweenPeers(first, followers, 1)
        for (const entry of first.log.slice(-1)) connection.send({ type: 'INFORM', entry })
      }
      // Send one INFORM in each phase: before the ACK of NEWLEADER, before UPTODATE, and after it.
      inform()
      await connection.waitFor('ACK')
      inform()
      connection.send({ type: 'UPTODATE' })
      inform()
      await harness.settle()
    },
  },
  /**
   * DISC-2, DISC-5, SYNC-3, BCAST-5, OBS-1: in each phase, the leader temporarily lacks one voter for a quorum. It must
   * not count the connected observer instead.
   */
  'incomplete-quorum': {
    membership: { voters: 4, observers: 1 },
    run: async (harness, peers) => {
      const [one, other] = peers
      const observer = peers.at(-1) ?? other
      harness.elect('subject', [one, other])
      // A quorum is the subject and two voters. In each phase, one voter and the observer respond first. `settle` gives
      // a faulty leader time to proceed before the second voter responds. Phase 1: FOLLOWERINFO.
      const first = await AsFollower.join(harness, one)
      const observerConnection = await AsFollower.join(harness, observer, 'observer')
      await harness.settle()
      const second = await AsFollower.join(harness, other)
      // Phase 2: ACKEPOCH.
      await AsFollower.promise(first, one)
      await AsFollower.promise(observerConnection, observer)
      await harness.settle()
      await AsFollower.promise(second, other)
      // Phase 3: the ACK of NEWLEADER.
      await AsFollower.catchUp(first, one)
      await AsFollower.catchUp(observerConnection, observer)
      await harness.settle()
      await AsFollower.catchUp(second, other)
      await AsFollower.receive(first, one, 'UPTODATE')
      // Phase 4: the ACK of a proposal, which observers never send.
      AsFollower.forwardRequest(first, one)
      await AsFollower.receive(first, one, 'PROPOSAL')
      first.send({ type: 'ACK', zxid: one.last })
      await harness.settle()
      await AsFollower.receive(second, other, 'PROPOSAL')
      second.send({ type: 'ACK', zxid: other.last })
      await AsFollower.receive(first, one, 'COMMIT')
    },
  },
  /** SYNC-4, SYNC-11: a snapshot replaces the server's tail. It then leads a peer that ends at that snapshot. */
  'log-gap-3': {
    voters: 3,
    steps: ['sync', 'write', 'tail', 'write', 'snap', 'peer-lag', 'write', 'lead', 'peer-return', 'write'],
  },
  /** SYNC-4, SYNC-11: as `log-gap-3`, but the peer also missed the transactions in the snapshot. */
  'log-gap-5': {
    voters: 5,
    steps: ['sync', 'write', 'peer-lag', 'tail', 'write', 'snap', 'write', 'lead', 'peer-return', 'write'],
  },
  /** SYNC-11: the server catches up by DIFF, then leads a peer that needs that DIFF too (ZOOKEEPER-4925). */
  'commit-log-gap': {
    voters: 5,
    steps: ['sync', 'write', 'peer-lag', 'lag', 'write', 'sync', 'write', 'lead', 'peer-return', 'write'],
  },
  /** RECV-10, SYNC-14: the server is killed between persisting the history and `currentEpoch`. It must start again. */
  'kill-before-epoch': {
    voters: 3,
    steps: ['sync', 'write', 'lag', 'elect', 'write', 'sync-kill', 'sync', 'write'],
  },
} as const satisfies Readonly<Record<string, Scenario>>

export type ScenarioName = keyof typeof SCENARIOS

/** Returns true if a scenario has this name. */
export const isScenarioName = (name: string): name is ScenarioName => Object.hasOwn(SCENARIOS, name)

export const scenarioNames: readonly ScenarioName[] = Object.keys(SCENARIOS).filter(isScenarioName)

/** Runs epoch 1, in which the server under test follows `leader` and `count` transactions commit. */
const runFirstEpoch = async (
  harness: ScenarioHarness,
  leader: ScriptedPeer,
  count: number,
): Promise<PeerConnection> => {
  const connection = await AsLeader.lead(harness, leader, 1)
  await AsLeader.write(connection, leader, count)
  return connection
}

/** Elects the server under test with delayed votes, then connects a follower that is ahead of it. */
const electStaleLeader = async (harness: ScenarioHarness, ahead: ScriptedPeer, voter: ScriptedPeer): Promise<void> => {
  harness.elect('subject', [voter])
  harness.disconnectAll()
  const connection = await AsFollower.join(harness, ahead)
  await AsFollower.promise(connection, ahead)
  await AsFollower.catchUp(connection, ahead)
}
