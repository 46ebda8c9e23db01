/** What the reports of the running servers say about the members. `zab member` decides by this alone. */
import { memberOf } from '../../configuration/server-lines.js'
import type { Configuration, Member, ServerId } from '../../core/configuration.js'
import { isAfter } from '../../core/zxid.js'
import { configurationFrom } from '../../membership/configuration-text.js'
import type { Report } from '../../admin/report.js'
import { highestOf } from '../folders/roster.js'

/** An ensemble with one ready leader and no pending change. */
export interface LiveEnsemble {
  readonly leader: Report
  /** The leader's committed configuration. */
  readonly configuration: Configuration
  /** The reports of the servers with the leader's ensemble id. */
  readonly reports: readonly Report[]
}

/** Returns undefined during an election or a change, and if the only leader is outdated. */
export const liveEnsembleOf = (all: readonly Report[]): LiveEnsemble | undefined => {
  const leaders = all.filter(({ role, problem }) => role === 'leader' && problem === undefined)
  const [leader] = leaders
  // One server may have responded at several addresses.
  if (leader === undefined || leaders.some(({ startedAtMs }) => startedAtMs !== leader.startedAtMs)) return undefined
  const configuration = committedIn(leader)
  if (configuration === undefined || leader.configurations.length > 1) return undefined
  const reports = all.filter(({ ensembleId }) => ensembleId === leader.ensembleId)
  const isOutdated = reports.some((report) =>
    isAfter((committedIn(report) ?? configuration).version, configuration.version),
  )
  return isOutdated ? undefined : { leader, configuration, reports }
}

const committedIn = ({ configurations: [text] }: Report): Configuration | undefined =>
  text === undefined ? undefined : configurationFrom(text)

/** Returns the server's own report, unless it has not responded. */
export const reportOf = ({ reports }: LiveEnsemble, server: ServerId): Report | undefined =>
  reports.find(({ id }) => id === server)

/**
 * - `Ready`: the leader and the member agree that it serves in its role.
 * - `Silent`: the leader still counts it, but it has not responded. It may have just failed.
 * - `Down`: the leader or the member says that it does not serve in its role.
 */
export type Health = 'Ready' | 'Silent' | 'Down'

/** Combines the leader's view of a member with the member's own report. */
export const healthOf = (live: LiveEnsemble, { id, role }: Member): Health => {
  const status = live.leader.members.find((member) => member.id === id)?.status
  const own = reportOf(live, id)
  const isCounted = status === 'leading' || status === (role === 'observer' ? 'observing' : 'following')
  if (!isCounted || own?.problem !== undefined) return 'Down'
  return own === undefined ? 'Silent' : 'Ready'
}

/** Returns whether the member has committed the leader's configuration. */
export const isCurrent = (live: LiveEnsemble, { id }: Member): boolean => {
  const own = reportOf(live, id)
  const committed = own && committedIn(own)
  return committed !== undefined && !isAfter(live.configuration.version, committed.version)
}

/** Returns the voters, except for the given server. */
export const votersBesides = ({ configuration }: LiveEnsemble, omitted?: ServerId): readonly Member[] =>
  configuration.members.filter(({ id, role }) => role === 'participant' && id !== omitted)

/** Returns the highest id that any server knows, including those of removed servers. */
export const lastIdIn = ({ configuration, reports }: LiveEnsemble): ServerId =>
  highestOf([...configuration.members.map(({ id }) => id), ...reports.map(({ lastId }) => lastId)])

/** Returns the member with this id, if there is one. */
export const memberIn = ({ configuration }: LiveEnsemble, id: ServerId | undefined): Member | undefined =>
  memberOf(configuration, id)
