/**
 * Decides what a server does when its tree contradicts a digest (SM-5).
 *
 * The server cannot tell whether it or the leader is wrong, so it marks its history as suspect. If a quorum without it
 * keeps following the leader, that leader repairs it (ELEC-10). If a quorum finds the same mismatch, the ensemble waits.
 */
import * as Zxids from '../../core/zxid.js'
import type { Server } from '../../server/server.js'
import type { Recovered } from '../storage/recovery-plan.js'
import type { EnsembleIdentity } from './identity.js'

/** The part of a server's state that the decision reads. */
export type Replica = Pick<Server, 'digestMismatches' | 'divergedAt' | 'lastProcessed' | 'leaderDigest' | 'service'> & {
  readonly peer: Pick<Server['peer'], 'history'>
}

/** What is known about the tree. */
type Standing =
  /** It comes from this server's disk, and no leader has confirmed it. */
  | 'Recovered'
  /** It has matched a leader's digest, or consists only of what leaders have sent. */
  | 'Confirmed'
  /** The last digest did not match, and that has been attributed to the digest. */
  | 'Tolerated'

export class Suspicion {
  private mismatches = 0
  private standing: Standing

  constructor(
    private readonly peers: Pick<EnsembleIdentity, 'isMixed' | 'isOtherImplementation'>,
    { durable, superblock }: Pick<Recovered, 'durable' | 'superblock'>,
  ) {
    const isEmpty = Zxids.equals(durable.base, Zxids.ZERO) && durable.entries.length === 0
    this.standing = isEmpty ? 'Confirmed' : 'Recovered'
    if (superblock.differsAt !== undefined) this.standing = 'Tolerated'
  }

  /** Call after each step, before its effects. Returns true if the history is suspect. */
  check(server: Replica): boolean {
    const { digestMismatches, divergedAt, lastProcessed, leaderDigest, service } = server
    // A mismatch during catch-up may be temporary.
    if (service.kind === 'NotServing') return false
    const isNew = digestMismatches > this.mismatches
    this.mismatches = digestMismatches
    if (divergedAt === undefined && leaderDigest !== undefined) this.standing = 'Confirmed'
    if (divergedAt === undefined || !isNew) return false
    // A transaction of this epoch has the current leader's digest. An older one may have any member's.
    const isReliable =
      service.kind !== 'Leader' && lastProcessed.epoch === service.epoch
        ? !this.peers.isOtherImplementation(service.leader)
        : !this.peers.isMixed() && this.standing !== 'Tolerated'
    if (isReliable) return true
    // The digest may be Apache ZooKeeper's, and wrong.
    if (this.standing === 'Recovered') return true
    this.standing = 'Tolerated'
    return false
  }
}
