/**
 * Every injected fault of the core and the server, by name. The museum, the explorer and the tests select from this list.
 * shell-catalogue.ts has those of the shell.
 */
import type { ServerId } from '../../src/core/configuration.js'
import { isQuorum, votersOf } from '../../src/core/quorum.js'
import type { Premises } from '../../src/core/rules.js'
import * as Zxids from '../../src/core/zxid.js'
import * as Core from './core-patches.js'
import type { Fault } from './fault.js'
import { patchCore, patchServer, withPremises } from './fault.js'
import * as Server from './server-patches.js'
import * as Sessions from './session-patches.js'
import * as Order from './write-order.js'

const premises = (changed: Partial<Premises>): Fault => ({ rules: withPremises(changed) })

type IsQuorum = Premises['BCAST-5.quorum']

/** Accepts any non-empty set of voters as a quorum. */
const anyVoter: IsQuorum = (quorums, isIn) => votersOf(quorums).some(isIn)

/** A superset of the server ids used in simulations and tests. */
const EVERY_SERVER: readonly ServerId[] = Array.from({ length: 16 }, (_, index) => index + 1)

/** Accepts any set as large as a majority of the voters, even if its members are not voters. */
const anyMajority: IsQuorum = (quorums, isIn) => 2 * EVERY_SERVER.filter(isIn).length > votersOf(quorums).length

/** Accepts gaps between zxids. Apache ZooKeeper's learners only logged a warning for a gap. */
const gapsTolerated = withPremises({
  'SYNC-11.consecutive': (last, zxid) => Zxids.isAfter(zxid, last),
  'BCAST-2.next': (last, zxid) => Zxids.isAfter(zxid, last),
})

const counterUnchecked = withPremises({ 'BCAST-1.counterLeft': () => true })

export const faults = {
  // --- elections
  'histories are compared by zxid only': premises({
    'ELEC-3.better': (offered, current) =>
      Zxids.isAfter(offered.zxid, current.zxid) ||
      (Zxids.equals(offered.zxid, current.zxid) && offered.leader > current.leader),
    'DISC-5.followerAhead': (reported, own) => Zxids.isAfter(reported.lastZxid, own.lastZxid),
  }),
  'histories are never compared': premises({
    'ELEC-3.better': (offered, current) => offered.leader > current.leader,
    'DISC-5.followerAhead': () => false,
  }),
  // Two votes can then each beat the other.
  'server ids decide between equal zxids of different epochs': premises({
    'ELEC-3.better': (offered, current) =>
      offered.peerEpoch > current.peerEpoch ||
      (offered.peerEpoch === current.peerEpoch && Zxids.isAfter(offered.zxid, current.zxid)) ||
      (Zxids.equals(offered.zxid, current.zxid) && offered.leader > current.leader),
  }),
  'server leads with votes from an earlier round': premises({
    'ELEC-7.leads': (self, candidate, reported) => candidate === self || reported === 'LEADING',
  }),
  'prospective leader reports the start of its epoch as its last zxid': patchCore(Core.reportsEpochStart),
  'server reports its last applied zxid': patchCore(Core.reportsLastApplied),
  'learner reports a zxid beyond its log': patchCore(Core.reportsNextZxid),

  // --- durability
  'learner sends ACKEPOCH before acceptedEpoch is durable': patchCore(Order.acknowledgesBeforePromise),
  'leader sends LEADERINFO before acceptedEpoch is durable': patchCore(Order.offersBeforePromise),
  'leader offers an unsynced epoch to waiting learners': patchCore(Core.offersEpochEarly),
  'leader counts itself before currentEpoch is durable': patchCore(Order.leadsBeforeEpoch),
  'leader does not persist currentEpoch': patchCore(Order.leadsWithoutEpoch),
  'learner persists currentEpoch before the history': patchCore(Order.persistsEpochFirst),
  'learner acknowledges NEWLEADER before currentEpoch is durable': patchCore(Order.acknowledgesBeforeEpoch),
  'learner acknowledges NEWLEADER before the history is durable': patchCore(Order.acknowledgesBeforeHistory),
  'learner acknowledges NEWLEADER before its snapshot is durable': patchCore(Order.acknowledgesBeforeSnapshot),
  'learner persists an incomplete snapshot': patchServer(Server.snapshotIncomplete),
  'follower acknowledges a proposal before it is durable': patchCore(Order.acknowledgesBeforeEntry),
  'server acts on a stale write completion': patchCore(Core.acceptsStaleCompletions),

  // --- quorums and promises
  'observers count toward quorums': premises({
    'OBS-1.counted': () => true,
    'DISC-2.quorum': anyMajority,
    'DISC-5.quorum': anyMajority,
    'SYNC-3.quorum': anyMajority,
    'BCAST-5.quorum': anyMajority,
  }),
  'one voter completes discovery': premises({ 'DISC-2.quorum': anyVoter, 'DISC-5.quorum': anyVoter }),
  'one voter establishes an epoch': premises({ 'SYNC-3.quorum': anyVoter }),
  'one voter commits a proposal': premises({ 'BCAST-5.quorum': anyVoter }),
  'leader completes discovery without a quorum': premises({ 'DISC-5.quorum': () => true }),
  'leader establishes an epoch without a quorum': premises({ 'SYNC-3.quorum': () => true }),
  'leader commits without a quorum': premises({ 'BCAST-5.quorum': () => true }),
  'leader counts a waiting learner without its ACKEPOCH': patchCore(Core.countsWaitingLearners),
  'leader counts the ACK of NEWLEADER for outstanding proposals': patchCore(Core.countsOutstandingProposals),
  'leader counts the ACKs of a closed connection': patchCore(Core.countsStaleAcks),
  'leader ignores that a follower is ahead': premises({ 'DISC-5.followerAhead': () => false }),
  'learner promises the same epoch twice': premises({ 'DISC-4.newer': (offered, accepted) => offered >= accepted }),
  'learner promises an older epoch': premises({ 'DISC-4.newer': () => true, 'DISC-2.promisedLater': () => false }),

  // --- synchronization
  'leader assumes that its window contains every zxid in its range': premises({ 'SYNC-4.member': () => true }),
  'leader sends DIFF to a learner behind its window': premises({
    'SYNC-4.reaches': () => true,
    'SYNC-4.member': () => true,
  }),
  'leader treats an empty learner as in sync': premises({
    'SYNC-4.equal': (learner, end) => Zxids.equals(learner, end) || Zxids.equals(learner, Zxids.ZERO),
  }),
  'sync batch omits outstanding proposals': patchCore(Core.omitsOutstanding),
  'sync batch omits commits': patchCore(Core.omitsCommits),
  'sync batch omits the last committed transaction': patchCore(Core.omitsLastCommit, gapsTolerated),
  'learner truncates its log only in memory': patchCore(Core.truncatesMemoryOnly),
  'learner truncates one record too many': patchCore(Core.truncatesTooFar),
  'learner obeys the TRUNC of a closed connection': patchCore(Core.obeysStaleTrunc),
  'learner does not install a snapshot': patchCore(Core.ignoresSnapshot),
  'learner keeps its old log after a snapshot': patchServer(Server.logKeptAfterSnapshot, gapsTolerated),
  'learner omits a DIFF from its committed window': patchServer(Server.diffOmittedFromWindow, gapsTolerated),
  'learner does not track the sessions of a sync batch': patchServer(Server.sessionsNotTracked),
  'observer drops INFORM before UPTODATE': patchCore(Core.dropsEarlyInform, gapsTolerated),

  // --- broadcast and delivery
  'zxid counter overflows after one transaction': patchCore(Core.overflowsCounter(1), counterUnchecked),
  'zxid counter overflows after six transactions': patchCore(Core.overflowsCounter(6), counterUnchecked),
  'leader numbers proposals from its last commit': patchCore(Core.numbersFromLastCommit),
  'leader omits the Proposed effect': patchCore(Core.omitsProposedEffect),
  'server drops all deliveries': patchCore(Core.dropsDeliveries),
  'server drops the last delivery of a step': patchCore(Core.dropsLastDelivery),
  'server skips the first of several deliveries': patchCore(Core.dropsFirstOfSeveralDeliveries),
  'server delivers each entry twice': patchCore(Core.deliversTwice),
  'server delivers entries in reverse order': patchCore(Core.deliversInReverse),
  'learner delivers before UPTODATE': patchCore(Core.deliversBeforeUptodate),
  'learner delivers uncommitted entries on UPTODATE': patchCore(Core.deliversWholeLog),

  // --- recovery
  'server recovers acceptedEpoch as currentEpoch': patchCore(Core.recoversPromiseAsEpoch),
  'server refuses a history newer than currentEpoch': patchCore(Core.refusesNewerHistory),
  'incomplete server votes': premises({ 'ELEC-10.firstStart': () => true }),
  'leader synchronizes a wiped voter at once': premises({ 'ELEC-10.fenced': () => false }),
  'fence accepts an old commit': premises({ 'ELEC-10.fresh': () => true }),
  'incomplete server never becomes complete': patchCore(Core.staysIncomplete),

  // --- progress
  'leader waits for every voter': premises({ 'SYNC-3.quorum': (quorums, isIn) => votersOf(quorums).every(isIn) }),
  'server never resends its vote': patchCore(Core.omitsResendTimer),
  'leader never commits': premises({ 'BCAST-5.quorum': () => false }),
  'learner does not detect a hung leader': patchCore(Core.ignoresSilentLeader),

  // --- reconfiguration
  'commit uses the old voters': patchCore(Core.countsOldVoters('BCAST-5.quorum')),
  'discovery uses the old voters': patchCore(Core.countsOldVoters('DISC-2.quorum', 'DISC-5.quorum')),
  'establishment uses the old voters': patchCore(Core.countsOldVoters('SYNC-3.quorum')),
  'leader allows concurrent reconfigurations': premises({ 'RECFG-1.single': () => true }),
  'leader changes several voters at once': premises({ 'RECFG-1.overlap': () => true }),
  'leader adds a voter that is not synchronized': premises({ 'RECFG-2.synchronized': () => true }),
  'leader adds a voter while another one is down': premises({ 'RECFG-2.present': () => true }),
  'server keeps voting for a dead candidate': premises({ 'ELEC-11.overdue': () => false }),
  'first leader does not log the founders': premises({ 'RECFG-9.logged': () => true }),
  'joiners take part in a first start': premises({ 'RECFG-9.sameVoters': () => true }),
  'a majority of joiners is enough for a first start': premises({
    'ELEC-10.firstStart': (voters, isNew) => isQuorum({ kind: 'Majority', voters: [...new Set(voters)] }, isNew),
  }),
  'server takes votes from any sender': premises({ 'ELEC-9.sender': () => true }),
  'leader synchronizes an empty observer at once': patchServer(Server.fencesOnlyVoters),
  'non-voter sends no notifications': patchCore(Core.dropsLowestVotes),
  'truncation keeps the pending configuration': patchCore(Core.keepsTruncatedLastSeen),
  'restart loses the pending configuration': patchCore(Core.forgetsLastSeen),

  // --- sessions and syncs
  'leader expires a short session within the lease of its server': patchServer(Sessions.assumesLongTimeouts),
  'new leader does not wait for former leases': patchServer(Sessions.ignoresFormerLeases),
  'leader forgets the lease of a non-member': patchServer(Sessions.forgetsLeaseOfNonMember),
  'leader waits for the lease of a healthy learner': patchServer(Sessions.distrustsReports),
  'learner counts its lease by its own timeouts': patchServer(Sessions.countsByOwnTimeouts),
  'server does not store the terms': patchServer(Sessions.storesNoTerms),
  'leader passes on terms that have lapsed': patchServer(Sessions.keepsLapsedTerms),
  'leader answers a sync without confirmation': patchServer(Sessions.syncsUnconfirmed),
  'leader resumes a session without confirmation': patchServer(Sessions.resumesUnconfirmed),

  // --- whole servers
  'lease lasts one tick too long': patchServer(Server.extendsLease),
  'grant ignores the age of the quorum': patchServer(Server.grantsWithoutAge),
  'fence stands at the commit point': patchServer(Server.fencesAtCommit),
  'outdated server votes': patchServer(Server.votesWhileOutdated),
  'floor is too high': patchServer(Server.raisesFloors),
  'server does not store the floors': patchServer(Server.storesNoFloors),
} as const satisfies Readonly<Record<string, Fault>>

export type FaultName = keyof typeof faults
