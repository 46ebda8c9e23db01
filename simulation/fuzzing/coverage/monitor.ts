/**
 * Records probe hits from server steps and from simulated disk events. All effects of a step count, even if a crash
 * interrupts the step.
 *
 * A *probe* is a named situation that the fuzzer should reach, and probes.ts describes each one. `hit` records one
 * occurrence. `before` and `after` are a server's states around one step.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Durable } from '../../../src/core/effect.js'
import * as Histories from '../../../src/core/history.js'
import type { Peer } from '../../../src/core/peer.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Leading } from '../../../src/core/state.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { isReplicated } from '../../../src/core/configuration.js'
import { isReconfiguring } from '../../../src/core/membership.js'
import { watchSyncs } from '../../checks/sync-situations.js'
import type { WorldStep, WorldHooks } from '../../world/world-hooks.js'
import { monitorClients } from './client-monitor.js'
import { monitorReconfigurations } from './reconfiguration-monitor.js'
import type { Hit } from './probes.js'
import { monitorRareStates } from './rare-state-monitor.js'

type State = Peer<Transaction>

/** Returns hooks for one run that call `hit` for each probe hit. */
export const makeCoverageMonitor = (hit: Hit): WorldHooks => {
  const run = freshRun()
  const monitors = [monitorClients(hit), monitorReconfigurations(hit), monitorRareStates(hit), watchSyncs(hit)]
  return {
    ...monitorDisks(hit, run),
    beforeEffects: (step) => {
      onStep(hit, run, step)
      for (const watch of monitors) watch(step)
    },
  }
}

/** Records the protocol probes for one step of a server. */
const onStep = (hit: Hit, run: RunState, step: WorldStep): void => {
  const { id } = step
  const [before, after] = [step.before.peer, step.after.peer]
  run.peers.set(id, after)
  if (before.role !== after.role) onRole(hit, run, before, after)
  if (before.history !== after.history) onHistory(hit, run, before, after)
  if (before.incomplete !== undefined) onIncomplete(hit, before, after)
  onService(hit, run, id, before, after)
  if (isEstablishedLeader(after) && inFlight(after) > 0 && step.effects.some(sendsSnapshot)) hit('snapUnderLoad')
}

interface RunState {
  committed: Zxid
  /** Established leaders. */
  readonly leaders: Set<ServerId>
  /** The state of each running server after its last step. */
  readonly peers: Map<ServerId, State>
  /** The number of election rounds that each server has entered since it last served clients. */
  readonly rounds: Map<ServerId, number>
}

const freshRun = (): RunState => ({
  committed: Zxids.ZERO,
  leaders: new Set(),
  peers: new Map(),
  rounds: new Map(),
})

const sendsSnapshot = (effect: ServerEffect): boolean => effect.kind === 'Send' && effect.packet.type === 'SNAP'

// --- roles

/** Records the probes for a change of role state: elections and new leaders. */
const onRole = (hit: Hit, run: RunState, before: State, after: State): void => {
  if (after.role.kind === 'Looking') countRounds(hit, run, before, after)
  const isElected = before.role.kind === 'Looking' && after.role.kind === 'Leading'
  // The new leader's log extends beyond everything that this run has committed.
  if (isElected && Zxids.isAfter(Histories.lastZxid(after.history), run.committed)) hit('uncommittedTail')
}

/** Records the probes for a step of a server that has lost data (ELEC-10). */
const onIncomplete = (hit: Hit, { role }: State, after: State): void => {
  if (role.kind === 'Looking' && role.finalizing && after.role.kind === 'Following') hit('incompleteVotes')
}

const MANY_ROUNDS = 3

/** Counts a server's election rounds since it last served clients, and records when they reach `MANY_ROUNDS`. */
const countRounds = (hit: Hit, run: RunState, before: State, after: State): void => {
  if (after.round === before.round) return
  const rounds = (run.rounds.get(after.self) ?? 0) + 1
  run.rounds.set(after.self, rounds)
  if (rounds === MANY_ROUNDS) hit('threeRounds')
}

/** Tracks which servers serve clients as leaders, and records when two do so at once. */
const onService = (hit: Hit, run: RunState, self: ServerId, before: State, after: State): void => {
  if (before.service === after.service) return
  if (after.service.kind !== 'NotServing') run.rounds.delete(self)
  if (after.service.kind === 'Leader') run.leaders.add(self)
  else run.leaders.delete(self)
  if (run.leaders.size > 1) hit('twoLeaders')
}

// --- histories

type LeadingState = State & { readonly role: Leading }

const isEstablishedLeader = (peer: State): peer is LeadingState =>
  peer.role.kind === 'Leading' && peer.role.phase.kind === 'Broadcasting'

/** Returns the number of uncommitted proposals. */
const inFlight = ({ history }: State): number => history.entries.length - history.delivered

const PIPELINE_DEPTH = 5
const THIRD_EPOCH = 3

/** Tracks the highest committed zxid, and records the probes for a change to a server's history. */
const onHistory = (hit: Hit, run: RunState, before: State, after: State): void => {
  const committed = Histories.committedZxid(after.history)
  const hasCommittedMore = Zxids.isAfter(committed, Histories.committedZxid(before.history))
  if (hasCommittedMore && Zxids.isAfter(committed, run.committed)) run.committed = committed
  if (isEstablishedLeader(after)) onLeaderHistory(hit, before, after, hasCommittedMore)
  else if (hasCommittedMore && after.role.kind === 'Following' && isOwnRecordPending(after, committed))
    hit('deliveredBeforeSync')
}

/** Records the probes for an established leader's number of in-flight proposals and for commits in its own epoch. */
const onLeaderHistory = (hit: Hit, before: State, after: LeadingState, hasCommittedMore: boolean): void => {
  const count = inFlight(after)
  if (count > inFlight(before)) {
    if (count === 2) hit('twoInFlight')
    if (count === PIPELINE_DEPTH) hit('pipeline')
  }
  const committed = Histories.committedZxid(after.history)
  // Skip commits of the initial history. Counter 0 marks the start of an epoch and is not a proposal.
  if (!hasCommittedMore || committed.counter === 0 || committed.epoch !== after.currentEpoch) return
  hit('commit')
  if (committed.epoch >= THIRD_EPOCH) hit('thirdEpoch')
  // `ownAck` is the last zxid on the leader's own disk, so the followers alone formed this quorum.
  if (Zxids.isBefore(after.role.ownAck, committed)) hit('committedByOthers')
}

/** Returns whether an entry up to `zxid` is not yet durable on this server. */
const isOwnRecordPending = ({ pending }: State, zxid: Zxid): boolean =>
  Sequences.toArray(pending).some((completion) => completion.kind === 'Entry' && !Zxids.isAfter(completion.zxid, zxid))

/** Tracks each server's unsynced writes and last durable write, to classify the data loss in a crash. */
const monitorDisks = (hit: Hit, run: RunState): WorldHooks => {
  const pending = new Map<ServerId, readonly Durable<Transaction>[]>()
  const last = new Map<ServerId, Durable<Transaction>['kind']>()
  const pendingOf = (server: ServerId): readonly Durable<Transaction>[] => pending.get(server) ?? []
  return {
    started: (server, { durable: { loss } }) => {
      run.rounds.delete(server)
      if (loss !== undefined) hit(loss.kind === 'Empty' ? 'emptyDisk' : 'damagedDisk')
    },
    beforeEffect: (server, effect) => {
      if (effect.kind === 'Persist') pending.set(server, [...pendingOf(server), effect.durable])
    },
    stored: (server, durable) => {
      last.set(server, durable.kind)
      // Writes become durable in the order in which they were issued.
      pending.set(server, pendingOf(server).slice(1))
    },
    stopped: (server) => {
      const lost = pendingOf(server)
      if (lost.some(({ kind }) => kind === 'Append')) hit('suffixLost')
      if (lost.some(({ kind }) => kind === 'AcceptedEpoch')) hit('promiseLost')
      // The crash fell in the window after the new history was durable and before currentEpoch was.
      if (lost[0]?.kind === 'CurrentEpoch' && isHistoryWrite(last.get(server))) hit('window')
      pending.delete(server)
      onCrash(hit, run, server)
    },
  }
}

const isHistoryWrite = (kind: Durable<Transaction>['kind'] | undefined): boolean =>
  kind === 'Append' || kind === 'Truncate' || kind === 'Snapshot'

const onCrash = (hit: Hit, run: RunState, server: ServerId): void => {
  const peer = run.peers.get(server)
  if (peer?.role.kind === 'Leading') {
    hit(run.leaders.has(server) ? 'leaderCrash' : 'prospectiveCrash')
    if (isReconfiguring(peer) && isReplicated(peer.configuration.committed)) hit('reconfigurationInterrupted')
  }
  run.leaders.delete(server)
  run.peers.delete(server)
}
