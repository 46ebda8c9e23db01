/**
 * Derives the voters of every history from the logged transactions, independently of the servers' state (RECFG-3).
 *
 * A zxid identifies the history that ends with it (H4). The voters of a history are those of its last reconfiguration,
 * or the initial voters if it has none.
 */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { configurationOf } from '../../../src/service/configuration-node.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Disk } from '../../world/disks/disk.js'
import type { Report } from '../../world/world-hooks.js'
import { votersIn } from '../members.js'

/** The voters of one configuration. Runs with reconfiguration use only majority quorums. */
export type Voters = readonly ServerId[]

export interface ConfigurationsHost {
  /** The initial voters. */
  readonly voters: Voters
  readonly isReconfigurable?: boolean
  readonly disk: (server: ServerId) => Disk
  readonly report: Report
}

export interface ConfigurationsCheck {
  /** Called when the first server logs an entry. */
  readonly proposed: (entry: Entry<Transaction>, previous: Zxid) => void
  /** Checks the configuration that a server uses while its history ends with `last`. */
  readonly uses: (server: ServerId, used: Configuration, last: Zxid) => void
  /** Returns the voters of the history that ends with `last`. */
  readonly votersAt: (last: Zxid) => Voters
  /** Returns whether the entry is a reconfiguration. */
  readonly isChange: (zxid: Zxid) => boolean
  /** Returns the initial voters and those of all configurations proposed so far. */
  readonly everVoters: () => Voters
}

export const makeConfigurations = (host: ConfigurationsHost): ConfigurationsCheck => {
  const byLastZxid = new Map<string, Configuration | undefined>()
  const at = (last: Zxid): Configuration | undefined => byLastZxid.get(Zxids.show(last))
  const lastUsed = new Map<ServerId, { readonly used: Configuration; readonly logged: Configuration | undefined }>()
  let everVoters = host.voters
  return {
    proposed: ({ zxid, transaction }, previous) => {
      if (host.isReconfigurable !== true) return
      const [before, after] = [at(previous), configurationOf(transaction)]
      if (before === undefined) checkFirstEntry(host, zxid, after)
      else if (after !== undefined) checkChange(host, zxid, votersIn(before), votersIn(after))
      if (after !== undefined) everVoters = [...new Set([...everVoters, ...votersIn(after)])]
      byLastZxid.set(Zxids.show(zxid), after ?? before)
    },
    uses: (server, used, last) => {
      const [logged, checked] = [at(last), lastUsed.get(server)]
      // Configurations are immutable, so an identical pair needs no second comparison.
      if (checked?.used !== used || checked.logged !== logged) checkUsed(host, server, used, logged)
      lastUsed.set(server, { used, logged })
    },
    votersAt: (last) => {
      const logged = at(last)
      return logged === undefined ? host.voters : votersIn(logged)
    },
    isChange: (zxid) => Zxids.equals(at(zxid)?.version ?? Zxids.ZERO, zxid),
    everVoters: () => everVoters,
  }
}

/** Checks that a history begins with a configuration of the initial voters (RECFG-9). */
const checkFirstEntry = (
  { voters, report }: ConfigurationsHost,
  zxid: Zxid,
  first: Configuration | undefined,
): void => {
  if (first === undefined || differenceOf(voters, votersIn(first)).length > 0)
    report('RECFG-9', `the first entry, ${Zxids.show(zxid)}, does not name the founders [${voters.join(', ')}]`)
}

/** Checks that at most one voter changes (RECFG-1), and that a new voter has adopted the leader's epoch (RECFG-2). */
const checkChange = ({ disk, report }: ConfigurationsHost, zxid: Zxid, before: Voters, after: Voters): void => {
  const changed = differenceOf(before, after)
  if (changed.length > 1)
    return report('RECFG-1', `${Zxids.show(zxid)} changes the voters [${changed.join(', ')}] at once`)
  for (const id of changed)
    if (after.includes(id) && disk(id).vouched().currentEpoch() < zxid.epoch)
      report('RECFG-2', `${Zxids.show(zxid)} adds voter ${id}, which is not synchronized`)
}

/** Checks that a server uses the last configuration in its history, or else a zoo.cfg, whose version is zero. */
const checkUsed = (
  { report }: ConfigurationsHost,
  server: ServerId,
  used: Configuration,
  logged: Configuration | undefined,
): void => {
  const expected = logged ?? { ...used, version: Zxids.ZERO }
  if (renderConfigurationText(used) !== renderConfigurationText(expected))
    report(
      'RECFG-3',
      `server ${server} uses configuration ${show(used)}, but its history has ${logged ? show(logged) : 'none'}`,
    )
}

const show = (configuration: Configuration): string =>
  `${Zxids.show(configuration.version)} with voters [${votersIn(configuration).join(', ')}]`

/** Returns the servers that are in exactly one of the lists. */
const differenceOf = (one: Voters, other: Voters): Voters =>
  [...one, ...other].filter((id) => one.includes(id) !== other.includes(id))
