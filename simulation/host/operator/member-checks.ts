/** Checks the requests and the results of `zab member`. The checks use none of the command's own decisions. */
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import { membersIn } from '../../../src/configuration/server-lines.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Changed } from '../../../src/operator/members/change-members.js'
import type { LiveEnsemble } from '../../../src/operator/members/live-ensemble.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { parseMemberLine } from '../../../src/membership/server-line.js'
import type { ReconfigRequest } from '../../../src/service/request.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isListed, ZOO_CFG } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { type Commit, reportBreach } from './commits.js'

/** A request as it has left the workstation, and the survey that has preceded it. */
export interface SentRequest {
  readonly live: LiveEnsemble
  readonly joining: Member | undefined
  readonly leaving: ServerId | undefined
  readonly version: Zxids.Zxid
}

export const sentRequestOf = (live: LiveEnsemble, { fromConfig, joining, leaving }: ReconfigRequest): SentRequest => ({
  live,
  joining: rights([parseMemberLine(joining ?? '')])[0],
  leaving: leaving === null ? undefined : Number(leaving),
  version: fromConfig,
})

/** Returns the members that the request would commit. */
export const membersAfter = ({ joining, leaving, live }: SentRequest): readonly Member[] => [
  ...live.configuration.members.filter(({ id }) => id !== leaving && id !== joining?.id),
  ...(joining === undefined ? [] : [joining]),
]

/** Checks a request against the reports on which the command has decided. */
export const checkRequest = (ensemble: Ensemble, request: SentRequest): void => {
  const { joining, live, version } = request
  if (!Zxids.equals(version, live.configuration.version))
    reportBreach(ensemble, 'sends a request that does not depend on the members that it has surveyed')
  const twin = membersAfter(request).find((each) => joining && each !== joining && isAt(ensemble, each, joining.host))
  if (twin !== undefined) reportBreach(ensemble, `gives the host of server ${twin.id} a second id`)
  const moved = live.configuration.members.find(({ host, id }) => id === joining?.id && host !== joining.host)
  if (moved !== undefined) reportBreach(ensemble, `gives the id ${moved.id} a second host`)
  checkRemoval(ensemble, request)
}

/** Returns whether a name or an IP address leads to the member. */
export const isAt = (ensemble: Ensemble, { host, id }: Member, address: string): boolean =>
  host === address || ensemble.select([id]).some(({ machine }) => machine.node.ip === address)

/**
 * Checks that a voter which may be serving is removed only from more than three voters, of which all others are ready.
 * A voter that does not respond may be serving for as long as the leader counts it.
 */
const checkRemoval = (ensemble: Ensemble, { leaving, live }: SentRequest): void => {
  const reportOf = (server: ServerId) => live.reports.find(({ id }) => id === server)
  const mayServe = (server: ServerId): boolean =>
    reportOf(server)?.problem === undefined &&
    live.leader.members.some(({ id, status }) => id === server && ['leading', 'following'].includes(status))
  const voters = live.configuration.members.filter(({ role }) => role === 'participant').map(({ id }) => id)
  if (leaving === undefined || !voters.includes(leaving) || !mayServe(leaving)) return
  const state = reportOf(leaving) === undefined ? 'silent' : 'ready'
  ensemble.log.reach(`zab member removes a ${state} voter`)
  if (voters.length <= 3) reportBreach(ensemble, `removes the ${state} voter ${leaving}, one of only ${voters.length}`)
  const down = voters.find((id) => id !== leaving && !(mayServe(id) && reportOf(id) !== undefined))
  if (down !== undefined)
    reportBreach(ensemble, `removes the ${state} voter ${leaving} while voter ${down} is not ready`)
}

/** Returns the members that a server's zoo.cfg lists. */
export const linesOf = ({ machine }: Server) => membersIn(new TextDecoder().decode(machine.disk.read(ZOO_CFG)))

/** Checks that one of the commits has the change. There are several if a colleague may have changed the members since. */
export const checkAchieved = (ensemble: Ensemble, change: Change, commits: readonly Commit[]): void => {
  const hasServed = (id: ServerId): boolean => ensemble.select([id]).some((server) => server.hasServed)
  const isAchieved = ({ members }: Commit): boolean => {
    if (change.kind !== 'Add') return change.kind === 'Refresh' || members.every(({ id }) => id !== change.id)
    const added = members.find(({ host, role }) => host === change.address.host && role === change.role)
    return added !== undefined && hasServed(added.id) && members.every(({ id }) => id !== change.replaces)
  }
  if (!commits.some(isAchieved)) reportBreach(ensemble, 'succeeds, but the members are not the requested ones')
}

/** Checks the voters' files after a change. */
export const checkVoters = (ensemble: Ensemble, change: Change, { missed }: Changed): void => {
  for (const voter of change.kind === 'Refresh' ? [] : ensemble.voters()) {
    // An addition needs every voter. A dead voter may miss the removal of another, and the command then names it.
    const isExcused = change.kind !== 'Add' || change.role === 'observer' || !voter.isServing
    if (!isListed(ensemble.membership, linesOf(voter)) && !(isExcused && missed.some(({ id }) => id === voter.id)))
      reportBreach(ensemble, `succeeds, but the zoo.cfg of voter ${voter.id} does not list the members`)
  }
}
