/**
 * The core that the servers run, and how they elect a leader.
 *
 * By default, an *election oracle* may give any LOOKING server any leader at any time. Its outcomes include those of
 * every real election, and servers with intact disks must be safe with all of them (ELEC-12). With `bounds.elections`,
 * the servers run the real election instead, which checks the election itself but reaches fewer states of later phases.
 */
import type { CoreConfig } from '../../src/core/config.js'
import { defaultLimits, defaultTiming } from '../../src/core/config.js'
import type { ServerId } from '../../src/core/configuration.js'
import { staticConfiguration } from '../../src/core/configuration.js'
import type { Event } from '../../src/core/event.js'
import { step } from '../../src/core/peer.js'
import type { Rules } from '../../src/core/rules.js'
import * as Zxids from '../../src/core/zxid.js'
import type { CoreProgram, Fault } from '../bugs/fault.js'
import type { Bounds } from './bounds.js'
import { serversOf, votersOf } from './bounds.js'

export interface Setup {
  readonly step: CoreProgram
  readonly configOf: (server: ServerId) => CoreConfig
  /** True for the real election, and false for the election oracle. */
  readonly hasElections: boolean
  /** Whether each step must preserve the invariants of the core's state. */
  readonly checksState: boolean
}

export const setupOf = (bounds: Bounds, { rules, core = step }: Fault, checksState: boolean): Setup => {
  const hasElections = bounds.elections !== undefined
  const observers = serversOf(bounds).filter((id) => id > bounds.servers)
  const shared: Omit<CoreConfig, 'self'> = {
    ensemble: staticConfiguration(votersOf(bounds), observers),
    timing: defaultTiming,
    reconfiguration: 'Disabled',
    limits: { ...defaultLimits, committedWindow: bounds.window ?? defaultLimits.committedWindow },
    rules: hasElections ? rules : withOracle(rules),
  }
  return { step: core, configOf: (self) => ({ ...shared, self }), hasElections, checksState }
}

/** Replaces the guards of the election, so that one notification from `electionOf` ends it, and nothing else does. */
const withOracle = (rules: Rules): Rules => ({
  ...rules,
  premises: {
    ...rules.premises,
    'ELEC-5.quorum': () => true,
    'ELEC-5.unanimous': () => false,
    'ELEC-7.leads': () => true,
    'ELEC-9.sender': () => true,
    'ELEC-9.candidate': () => true,
  },
})

/** Returns the oracle's notification that elects `leader`. Its round is 0, like that of every normalized server. */
export const electionOf = (leader: ServerId): Event<never> => ({
  kind: 'Notified',
  from: leader,
  notification: {
    state: 'LEADING',
    vote: { leader, zxid: Zxids.ZERO, peerEpoch: 0 },
    round: 0n,
    configurationVersion: Zxids.ZERO,
  },
})
