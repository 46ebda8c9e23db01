/**
 * Performs recovery steps on the server under test (the subject). steps.ts describes each step.
 * Peers are scripted servers. The straggler is a peer that is temporarily absent. A tail is a suffix of uncommitted
 * proposals. `AsLeader` and `AsFollower` perform a peer's side of the protocol.
 */
import type { Entry } from '../../../../src/core/message.js'
import * as Summaries from '../../../../src/core/summary.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Packet } from '../../../../src/server/packet.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import * as AsFollower from './as-follower.js'
import * as AsLeader from './as-leader.js'
import type { ScenarioHarness } from './harness.js'
import { COMMITTED_WINDOW } from '../member.js'
import type { PeerConnection } from './peer-connection.js'
import { ScenarioAborted } from './peer-connection.js'
import type { Follower } from './peer-traffic.js'
import { commitBetweenPeers, establishEpoch, replicate } from './peer-traffic.js'
import type { ScriptedPeer } from './scripted-peer.js'
import type { Action, Synchronize } from './steps.js'

interface PeerLeads {
  readonly kind: 'peer'
  readonly leader: ScriptedPeer
  readonly followers: readonly Follower[]
  /** The subject's connection, if it is a follower. */
  readonly subject: PeerConnection | undefined
}

type Leadership =
  | PeerLeads
  | { readonly kind: 'subject'; readonly learners: readonly AsFollower.Learner[] }
  /** `tail` holds the proposals that only the subject may have logged. */
  | { readonly kind: 'none'; readonly tail: readonly Entry<Transaction>[] }

const NO_LEADER: Leadership = { kind: 'none', tail: [] }
const FEW = 2

/** Invariant: between steps, all peers except the straggler have the same history. */
export class Recovery {
  private leadership: Leadership = NO_LEADER
  private straggler: ScriptedPeer | undefined

  constructor(private readonly harness: ScenarioHarness) {}

  /** Performs a step that `situationAfter` allows. Rejects with `ScenarioAborted` if the subject does not take part. */
  async perform(action: Action): Promise<void> {
    switch (action.kind) {
      case 'Write':
        return this.write(action.size === 'Few' ? FEW : COMMITTED_WINDOW + FEW)
      case 'Disconnect':
        if (action.hasTail) return this.leaveTail()
        this.disconnect()
        return
      case 'Crash':
        this.disconnect()
        await this.harness.crash()
        return this.harness.restart()
      case 'ElectPeer':
        this.leadership = NO_LEADER
        this.gatherPeers()
        return
      case 'ElectSubject':
        return this.lead()
      case 'Synchronize':
        return this.synchronize(action)
      case 'DropPeer':
        this.dropPeer(action.hasTail)
        return
      case 'AdmitPeer':
        return this.admitStraggler()
    }
  }

  private get present(): readonly ScriptedPeer[] {
    return this.harness.peers.filter((peer) => peer !== this.straggler)
  }

  /** Closes the subject's connections and leaves its votes unanswered. */
  private disconnect(): void {
    const { harness, leadership } = this
    harness.elect('subject', [])
    harness.disconnectAll()
    if (leadership.kind === 'peer') this.leadership = { ...leadership, subject: undefined }
    if (leadership.kind === 'subject') this.leadership = NO_LEADER
  }

  /** Gives the peers a leader and a quorum without the subject. Starts a new epoch if they have no leader. */
  private gatherPeers(): PeerLeads {
    const { harness, leadership, straggler } = this
    // A single peer is not a quorum, so the straggler must then return.
    const rejoining = straggler !== undefined && this.present.length === 1 ? [straggler] : []
    if (rejoining.length > 0) this.straggler = undefined
    if (leadership.kind === 'peer') {
      const joined = establishEpoch(harness, leadership.leader, rejoining, leadership.leader.current)
      return (this.leadership = { ...leadership, followers: [...leadership.followers, ...joined] })
    }
    // As in a real election, the peer with the most recent history leads.
    const leader = this.present.reduce((best, peer) => (isAhead(peer, best) ? peer : best))
    const others = this.present.filter((peer) => peer !== leader)
    const followers = establishEpoch(harness, leader, others, leader.accepted + 1)
    return (this.leadership = { kind: 'peer', leader, followers, subject: undefined })
  }

  /** Commits `count` transactions under the current leader. If the subject is disconnected, the peers commit alone. */
  private async write(count: number): Promise<void> {
    const { leadership } = this
    if (leadership.kind === 'subject') return AsFollower.write(leadership.learners, count)
    if (leadership.kind === 'none' || leadership.subject === undefined) {
      const { leader, followers } = this.gatherPeers()
      commitBetweenPeers(leader, followers, count)
      return
    }
    const { leader, followers, subject } = leadership
    const entries = await AsLeader.propose(subject, leader, count)
    for (const entry of entries) replicate(leader, followers, entry)
    const commits = entries.map(({ zxid }): Packet => ({ type: 'COMMIT', zxid }))
    for (const { send } of followers) send(leader, ...commits)
    subject.send(...commits)
  }

  /**
   * Makes the subject log proposals that no peer logs, and then disconnects it. The ensemble is left without a leader.
   */
  private async leaveTail(): Promise<void> {
    const { leadership } = this
    const tail: Entry<Transaction>[] = []
    if (leadership.kind === 'peer' && leadership.subject !== undefined)
      tail.push(...(await AsLeader.leaveUncommittedTail(leadership.subject, leadership.leader, FEW)))
    if (leadership.kind === 'subject')
      // One learner forwards a request. No learner acknowledges the proposal, so only the subject logs it.
      for (const { peer, connection } of leadership.learners.slice(0, 1)) {
        AsFollower.forwardRequest(connection, peer)
        tail.push((await connection.waitFor('PROPOSAL')).entry)
        await this.harness.settle()
      }
    this.disconnect()
    this.leadership = { kind: 'none', tail }
  }

  /**
   * Makes the subject follow the peers' leader. Depending on `action.end`, the connection closes before NEWLEADER, the
   * subject is killed before it persists the epoch, or the synchronization completes.
   */
  private async synchronize(action: Synchronize): Promise<void> {
    const { harness } = this
    const leadership = this.gatherPeers()
    const { leader } = leadership
    const [connection, end] = await AsLeader.discover(harness, leader, leader.current)
    const isSnapshot = action.mode === 'Snapshot' || !AsLeader.canAvoidSnapshot(leader, end)
    // The subject must not rejoin by itself if this connection closes.
    harness.elect('subject', [])
    if (action.end === 'Aborted') {
      connection.send(...AsLeader.batchFor(leader, end, isSnapshot))
      await harness.settle()
      this.disconnect()
      return
    }
    if (action.end === 'Killed')
      return harness.restartBeforeEpoch(isSnapshot, async () => {
        AsLeader.synchronize(connection, leader, end, isSnapshot)
        // The subject cannot persist the epoch, so it may disconnect instead of acknowledging.
        await connection.waitFor('ACK').catch(ignoreAbort)
      })
    AsLeader.synchronize(connection, leader, end, isSnapshot)
    await connection.waitFor('ACK')
    connection.send({ type: 'UPTODATE' })
    // SYNC-12: the learner acknowledges UPTODATE.
    await connection.waitFor('ACK')
    this.leadership = { ...leadership, subject: connection }
  }

  /** Elects the subject and makes every present peer follow it. The subject's uncommitted tail joins the history. */
  private async lead(): Promise<void> {
    const { harness, leadership, present } = this
    // All present peers have the same log, so the first one represents them.
    const history = [...(present[0]?.log ?? []), ...(leadership.kind === 'none' ? leadership.tail : [])]
    harness.elect('subject', present)
    harness.disconnectAll()
    const learners = await Promise.all(present.map((peer) => this.follow(peer, history)))
    this.leadership = { kind: 'subject', learners }
  }

  /** Makes a peer follow the subject. Peers discard snapshots, so the peer rebuilds its log from `history`. */
  private async follow(peer: ScriptedPeer, history: readonly Entry<Transaction>[]): Promise<AsFollower.Learner> {
    const connection = await AsFollower.follow(this.harness, peer)
    // If the peer received a snapshot, `base` is its zxid. Replace the snapshot with the entries that it covers.
    peer.log = [...history.filter(({ zxid }) => !Zxids.isAfter(zxid, peer.base)), ...peer.log]
    peer.base = Zxids.ZERO
    return { peer, connection }
  }

  /**
   * Makes the first follower the straggler. With `hasTail` and a scripted leader, that follower alone logs one more
   * proposal, and the epoch ends.
   */
  private dropPeer(hasTail: boolean): void {
    const { leadership } = this
    if (leadership.kind === 'subject') {
      const [dropped, ...learners] = leadership.learners
      dropped?.connection.close()
      this.straggler = dropped?.peer
      this.leadership = { ...leadership, learners }
    }
    if (leadership.kind !== 'peer') return
    const { leader } = leadership
    const [dropped, ...followers] = leadership.followers
    this.straggler = dropped?.peer
    this.leadership = { ...leadership, followers }
    if (!hasTail || dropped === undefined) return
    // The leader crashes before it logs its own proposal.
    const end = leader.last
    replicate(leader, [dropped], leader.propose())
    leader.truncate(end)
    this.disconnect()
    this.leadership = NO_LEADER
  }

  /** Makes the straggler follow the subject, if the subject leads. */
  private async admitStraggler(): Promise<void> {
    const { leadership, straggler, present } = this
    if (leadership.kind !== 'subject' || straggler === undefined) return
    const learner = await this.follow(straggler, present[0]?.log ?? [])
    this.straggler = undefined
    this.leadership = { ...leadership, learners: [...leadership.learners, learner] }
  }
}

const isAhead = (one: ScriptedPeer, other: ScriptedPeer): boolean =>
  Summaries.Ord.compare(one.summary, other.summary) > 0

const ignoreAbort = (error: unknown): void => {
  if (!(error instanceof ScenarioAborted)) throw error
}
