/** The workloads by name. The fuzzer, the museum and the tests all draw their commands from these. */
import type { Command } from '../../world/command.js'
import type { WorldOptions } from '../../world/options.js'
import { sample } from '../combinators.js'
import type { Workload } from '../episodes.js'
import { episodes, everyEpisode, randomCommands, withKnownLeader } from '../episodes.js'
import * as Elections from './elections.js'
import { deposedLeader, lostContact } from './lost-contact.js'
import {
  pipelinedReconfigurations,
  reconfigurations,
  staggeredJoiners,
  unfinishedReconfiguration,
} from './reconfigurations.js'
import * as Recovery from './recovery.js'
import { service } from './service.js'
import * as Sessions from './sessions.js'

export const workloads = {
  random: randomCommands,
  frequentElections: Elections.frequentElections,
  uncommittedTails: Elections.uncommittedTails,
  quickRestarts: Elections.quickRestarts,
  returningLeader: Elections.returningLeader,
  failedLeaders: Elections.failedLeaders,
  longLife: Elections.longLife,
  bursts: Recovery.bursts,
  crashesDuringSync: Recovery.crashesDuringSync,
  crashesInNewEpoch: Recovery.crashesInNewEpoch,
  crashesInTruncation: episodes(Recovery.halfTruncatedLeader, Recovery.halfTruncatedFollower),
  reconnectsDuringFsync: Recovery.reconnectsDuringFsync,
  lostDisks: Recovery.lostDisks,
  damagedRounds: Recovery.damagedRounds,
  churn: Recovery.churn,
  watchers: Sessions.watchers,
  deposedLeader,
  lostContact,
  reconfigurations,
  pipelinedReconfigurations,
  staggeredJoiners,
  unfinishedReconfiguration,
  service,
  cornerCases: episodes(
    Elections.followerAhead,
    Elections.leaderLosesProposals,
    Elections.lostPromises,
    Elections.staleLeader,
    Recovery.reconnectBeforeCommit,
    Recovery.betweenHistoryAndEpoch,
    Sessions.orphanedSession,
    Sessions.moveWithPendingWrites,
  ),
  rareStates: everyEpisode(
    withKnownLeader(Elections.followerAhead),
    Elections.unusedPromises,
    Elections.unusedPromisesInDiscovery,
    Elections.lateStart,
    Recovery.betweenHistoryAndEpoch,
    Recovery.interruptedSnapshot,
    Sessions.syncOnLaggingServer,
  ),
} as const satisfies Readonly<Record<string, Workload>>

export type WorkloadName = keyof typeof workloads

/** The fuzzer finds bugs almost twice as soon with schedules of this length as with three times longer ones. */
export const COMMANDS_PER_SCHEDULE = 20

/** The length for a caller that runs only a few schedules, each of which must reach many situations. */
export const LONG_SCHEDULE = 60

/** Returns the commands that a workload generates from the world's seed. */
export const drawCommands = (
  options: WorldOptions,
  workload: WorkloadName = 'random',
  length = LONG_SCHEDULE,
): readonly Command[] => sample(workloads[workload](options, length), options.seed)
