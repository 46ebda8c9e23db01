/** Checks the promises of `zab member`. The checks use none of the command's own decisions. */
import type { Changed, MemberRequest } from './member-loop.js'
import type { LiveEnsemble } from '../../../src/operator/members/live-ensemble.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { membersIn } from '../../../src/configuration/server-lines.js'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isListed, membersOf, ZOO_CFG } from '../ensemble/installation.js'
import type { HostHooks } from '../ensemble/observe.js'
import type { Server } from '../ensemble/server.js'
import type { Folder } from './workstation.js'

/** Reports a broken promise. `what` continues a sentence whose subject is the command. */
export const reportBreach = ({ log }: Ensemble, what: string): void => log.report('ZAB-MEMBER', `zab member ${what}`)

/** Returns the hooks that keep `ensemble.membership` at the last commit of a leader, and check each change. */
export const followMembers = (ensemble: Ensemble): HostHooks => {
  let version = Zxids.ZERO
  return {
    beforeEffects: ({ after, before, id }) => {
      const { committed } = after.peer.configuration
      if (![before, after].some(({ service }) => service.kind === 'Leader')) return
      if (!Zxids.isAfter(committed.version, version)) return
      version = committed.version
      const next = ensemble.memberships().find((each) => isListed(each, committed))
      if (next === undefined) return reportBreach(ensemble, `has not requested the members that server ${id} commits`)
      const demoted = ensemble.membership.voters.find((voter) => next.observers.includes(voter))
      if (demoted !== undefined) reportBreach(ensemble, `demotes voter ${demoted}`)
      ensemble.membership = next
    },
  }
}

/** Checks the limits on removing a ready voter, against the reports on which the command has decided. */
export const checkRemoval = (ensemble: Ensemble, live: LiveEnsemble, { leaving }: MemberRequest): void => {
  const isReady = (server: ServerId): boolean =>
    live.reports.some(({ id, problem }) => id === server && problem === undefined) &&
    live.leader.members.some(({ id, status }) => id === server && ['leading', 'following'].includes(status))
  const voters = live.configuration.members.filter(({ role }) => role === 'participant').map(({ id }) => id)
  if (leaving === undefined || !voters.includes(leaving) || !isReady(leaving)) return
  if (voters.length <= 3) reportBreach(ensemble, `removes the ready voter ${leaving}, one of only ${voters.length}`)
  const down = voters.find((id) => !isReady(id))
  if (down !== undefined) reportBreach(ensemble, `removes the ready voter ${leaving} while voter ${down} is down`)
}

/** Returns the members that a server's zoo.cfg lists. */
export const linesOf = ({ machine }: Server) => membersIn(new TextDecoder().decode(machine.disk.read(ZOO_CFG)))

/** Checks the members, the folders and the voters' files after a success. */
export const checkSuccess = (
  ensemble: Ensemble,
  folders: ReadonlyMap<ServerId, Folder>,
  change: Change,
  { missed }: Changed,
): void => {
  const { membership } = ensemble
  if (!isAchieved(ensemble, change)) reportBreach(ensemble, 'succeeds, but the members are not the requested ones')
  for (const id of membersOf(membership))
    if (!isListed(membership, folders.get(id)))
      reportBreach(ensemble, `succeeds, but the folder of server ${id} does not list the members`)
  for (const voter of ensemble.voters()) {
    // An addition needs every voter. A dead voter may miss the removal of another, and the command then names it.
    const isExcused = change.kind !== 'Add' || change.role === 'observer' || !voter.isServing
    if (!isListed(membership, linesOf(voter)) && !(isExcused && missed.some(({ id }) => id === voter.id)))
      reportBreach(ensemble, `succeeds, but the zoo.cfg of voter ${voter.id} does not list the members`)
  }
}

const isAchieved = (ensemble: Ensemble, change: Change): boolean => {
  const members = membersOf(ensemble.membership)
  if (change.kind !== 'Add') return change.kind === 'Refresh' || !members.includes(change.id)
  const peers = ensemble.select(ensemble.membership[change.role === 'observer' ? 'observers' : 'voters'])
  const isAdded = peers.some(({ hasServed, machine }) => hasServed && machine.node.name === change.address.host)
  return isAdded && members.every((id) => id !== change.replaces)
}
