/**
 * Derives the required quorums from the logs and the committed sequence, independently of server state (RECFG-3).
 * Let C be the last committed configuration. The next entry needs a quorum of C. A reconfiguration also needs a quorum
 * of the configuration that it proposes. Later entries commit only after the reconfiguration, so for them C is the new
 * configuration. This is equivalent to requiring both quorums from proposal until activation.
 * A leader needs a quorum of C. If the last configuration in its initial history is uncommitted, the leader needs a
 * quorum of that configuration too (RECFG-6).
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Configuration } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { configurationOf } from '../../../src/service/configuration/data.js'
import { renderConfigurationText } from '../../../src/service/configuration/text.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Report } from '../../world/world-hooks.js'

/** The voters of one configuration. Runs with reconfiguration use only majority quorums. */
export type Voters = readonly ServerId[]

export interface ConfigurationsCheck {
  /** Called when a server logs an entry. */
  readonly logged: (server: ServerId, entry: Entry<Transaction>) => void
  /** Called for each committed entry, in order. */
  readonly committed: (entry: Entry<Transaction>) => void
  /** Returns the voters of the last committed configuration. */
  readonly current: () => Voters
  /** Returns the last committed configuration version, or zero before the first reconfiguration. */
  readonly version: () => Zxid
  /** Returns the voter sets that apply to the next entry. Committing the entry requires a quorum of each set. */
  readonly requiredVoters: (entry: Pick<Entry<Transaction>, 'zxid'>) => readonly Voters[]
  /** Returns the voter sets that apply to a leader with this initial history. The leader needs a quorum of each set. */
  readonly requiredVotersForLeader: (history: readonly Zxid[]) => readonly Voters[]
  /**
   * If `zxid` is a committed reconfiguration, returns the voters of the configuration that it replaced. Otherwise
   * returns undefined.
   */
  readonly votersBefore: (zxid: Zxid) => Voters | undefined
  /** Returns the configuration proposed at `zxid`, if any. */
  readonly proposedAt: (zxid: Zxid) => Configuration | undefined
  /** Returns the last configuration proposed in `history`. */
  readonly lastIn: (history: readonly Zxid[]) => Configuration | undefined
  /** Returns the voters of the initial configuration and of all configurations proposed so far. */
  readonly everVoters: () => Voters
}

/** The reconfigurations of one run. The maps are keyed by the zxid of the proposal, as text. */
interface Reconfigurations {
  readonly proposals: Map<string, Configuration>
  /** The voters that each committed reconfiguration replaced. */
  readonly previousVoters: Map<string, Voters>
  /** The voters and version of the last committed configuration. */
  current: Voters
  version: Zxid
  everVoters: Voters
}

/** Creates the configuration tracker from the initial voters. */
export const makeConfigurations = (first: Voters, isReconfigurable: boolean, report: Report): ConfigurationsCheck => {
  const state: Reconfigurations = {
    proposals: new Map(),
    previousVoters: new Map(),
    current: first,
    version: Zxids.ZERO,
    everVoters: first,
  }
  return {
    logged: (server, entry) => {
      const proposed = isReconfigurable ? configurationOf(entry.transaction) : undefined
      checkParsed(report, server, entry, proposed)
      if (proposed !== undefined) recordProposal(state, entry.zxid, proposed)
    },
    committed: ({ zxid }) => recordCommit(state, zxid),
    current: () => state.current,
    version: () => state.version,
    requiredVoters: ({ zxid }) => requiredVoters(state, zxid),
    requiredVotersForLeader: (history) => requiredVotersForLeader(state, history),
    votersBefore: (zxid) => state.previousVoters.get(Zxids.show(zxid)),
    proposedAt: (zxid) => state.proposals.get(Zxids.show(zxid)),
    lastIn: (history) => lastProposalIn(state, history),
    everVoters: () => state.everVoters,
  }
}

/** Checks that the configuration that a server has parsed from an entry is the `proposed` one, if any (RECFG-1). */
const checkParsed = (
  report: Report,
  server: ServerId,
  { zxid, configuration: parsed }: Entry<Transaction>,
  proposed: Configuration | undefined,
): void => {
  if (parsed === undefined && proposed === undefined) return
  if (parsed === undefined || proposed === undefined) {
    const mistakenFor = proposed === undefined ? 'a reconfiguration' : 'an ordinary transaction'
    report('RECFG-1', `server ${server} treats ${Zxids.show(zxid)} as ${mistakenFor} by mistake`)
  } else if (renderConfigurationText(parsed) !== renderConfigurationText(proposed))
    report('RECFG-1', `server ${server} reads a configuration from ${Zxids.show(zxid)} that differs from the proposal`)
}

const recordProposal = (state: Reconfigurations, zxid: Zxid, proposed: Configuration): void => {
  state.proposals.set(Zxids.show(zxid), proposed)
  state.everVoters = [...new Set([...state.everVoters, ...votersIn(proposed)])]
}

/** If the entry at `zxid` is a reconfiguration, makes its voters current and remembers the voters that they replace. */
const recordCommit = (state: Reconfigurations, zxid: Zxid): void => {
  const proposed = state.proposals.get(Zxids.show(zxid))
  if (proposed === undefined) return
  state.previousVoters.set(Zxids.show(zxid), state.current)
  state.current = votersIn(proposed)
  state.version = zxid
}

const requiredVoters = ({ proposals, current }: Reconfigurations, zxid: Zxid): readonly Voters[] => {
  const proposed = proposals.get(Zxids.show(zxid))
  return proposed === undefined ? [current] : [current, votersIn(proposed)]
}

/** Returns the last configuration proposed in `history`, if any. */
const lastProposalIn = ({ proposals }: Reconfigurations, history: readonly Zxid[]): Configuration | undefined => {
  if (proposals.size === 0) return undefined
  const last = history.findLast((zxid) => proposals.has(Zxids.show(zxid)))
  return last === undefined ? undefined : proposals.get(Zxids.show(last))
}

/** Returns the current voters, and also those of the history's last configuration if that is uncommitted. */
const requiredVotersForLeader = (state: Reconfigurations, history: readonly Zxid[]): readonly Voters[] => {
  const last = lastProposalIn(state, history)
  if (last === undefined) return [state.current]
  const isLastCommitted = state.previousVoters.has(Zxids.show(last.version))
  return isLastCommitted ? [state.current] : [state.current, votersIn(last)]
}

const votersIn = ({ members }: Configuration): Voters =>
  members.filter(({ role }) => role === 'participant').map(({ id }) => id)
