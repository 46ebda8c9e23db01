/**
 * The election oracle: an abstract election that allows any outcome. It may assign any leader to a LOOKING server at
 * any time, including that server itself.
 *
 * The oracle sends a notification to the real core, whose election guards are overridden to accept it. Its outcomes
 * include all those of fast leader election, so it checks safety in more cases. Complete servers must be safe with any
 * election result (ELEC-12).
 */
import type { CoreConfig } from '../../../src/core/config.js'
import { defaultLimits, defaultTiming } from '../../../src/core/config.js'
import type { Event } from '../../../src/core/event.js'
import { step } from '../../../src/core/peer.js'
import type { Rules } from '../../../src/core/rules.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { MINIMAL_VOTE } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { configurationWith } from './configurations.js'
import type { Semantics } from './semantics.js'
import { normalizePeer } from './node-state.js'

/**
 * Overrides ELEC-5, ELEC-7 and ELEC-9 to accept the oracle's choice. The check for a unanimous vote always fails, so
 * only the oracle can end an election.
 */
const withOracleGuards = (rules: Rules): Rules => ({
  ...rules,
  premises: {
    ...rules.premises,
    'ELEC-5.quorum': () => true,
    'ELEC-5.unanimous': () => false,
    'ELEC-7.leads': () => true,
    'ELEC-9.voters': () => true,
  },
})

/** Returns one server's configuration for the election oracle. `members` includes voters and observers. */
export const configurationOf = (
  rules: Rules,
  self: ServerId,
  members: readonly ServerId[],
  voters: readonly ServerId[] = members,
  window: number = defaultLimits.committedWindow,
  reconfiguration: CoreConfig['reconfiguration'] = 'Disabled',
): CoreConfig => ({
  self,
  ensemble: configurationWith(
    voters,
    members.filter((id) => !voters.includes(id)),
  ),
  timing: defaultTiming,
  reconfiguration,
  limits: { ...defaultLimits, committedWindow: window },
  rules: withOracleGuards(rules),
})

/**
 * Returns the notification that elects `leader`. Its round is 0, because `normalizePeer` resets every server's round to
 * 0. The sender, `through`, must be a voter in the receiver's configuration. During a reconfiguration, the leader
 * itself may not be such a voter (RECFG-7).
 */
export const electionNotification = (leader: ServerId, through: ServerId = leader): Event<never> => ({
  kind: 'Notified',
  from: through,
  notification: {
    state: 'LEADING',
    vote: { leader, zxid: Zxids.ZERO, peerEpoch: 0 },
    round: 0n,
    configurationVersion: Zxids.ZERO,
  },
})

/**
 * Returns a notification that only announces a committed configuration (RECFG-7). The receiver ignores its vote,
 * because the sender's state is OBSERVING.
 */
export const configurationNotification = (from: ServerId, configuration: Configuration): Event<never> => ({
  kind: 'Notified',
  from,
  notification: {
    state: 'OBSERVING',
    vote: MINIMAL_VOTE,
    round: 0n,
    configurationVersion: configuration.version,
    configuration,
  },
})

export const oracle: Semantics = {
  hasElections: false,
  hasDeadlines: false,
  step,
  configurationOf,
  normalize: normalizePeer,
  violationOf: () => undefined,
}
