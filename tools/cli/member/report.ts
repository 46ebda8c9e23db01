/** Describes the result of `zab member`. */
import { backupDirectoryOf } from '../../../src/admin/daily-backups.js'
import type { Member } from '../../../src/core/configuration.js'
import { hostPathsOf } from '../../../src/operator/folders/layout.js'
import { type ExistingEnsemble, type KnownServer, placeOf, serverIn } from '../../../src/operator/folders/roster.js'
import type { Changed } from '../../../src/operator/members/change-members.js'
import { type Change, newcomerOf, removedBy } from '../../../src/operator/members/next-step.js'
import { nameOf } from '../../../src/operator/members/refusal.js'
import { isSameHost } from '../../../src/addresses/host-port.js'
import { checkTolerance, describeServer, type InitReport } from '../init/report.js'
import { zabCommand } from '../invocation.js'

/** Returns the result of a completed command, and what remains to do on the hosts. */
export const reportChanged = (change: Change, { directory, live, missed }: Changed): InitReport => {
  const { members } = live.configuration
  const idsOf = (role: Member['role']) => members.filter((member) => member.role === role).map(({ id }) => id)
  const [voters, observers] = [idsOf('participant'), idsOf('observer')]
  const added = serverIn(directory, newcomerOf(change, live)?.id)
  const removed = serverIn(directory, removedBy(change))
  const text = [
    `Voters: ${voters.join(', ')}.${observers.length === 0 ? '' : ` Observers: ${observers.join(', ')}.`}`,
    `The folders in ${directory.out} list these members, and the client files list those that have served.`,
    ...(change.kind === 'Refresh' ? [] : ['Give your applications the addresses from zab.servers in those files.']),
    ...(removed === undefined || members.some((member) => isSameAddress(member, removed.member))
      ? []
      : [describeRetirement(removed, directory)]),
    ...missed.map(describeMissed),
  ].join('\n')
  const facts = {
    outcome: 'done',
    voters,
    observers,
    ensembleId: live.leader.ensembleId,
    added: added && describeServer(placeOf(added, directory), directory),
    removed: removedBy(change),
    missed: missed.map(({ id }) => id),
  }
  return { text, facts, warning: change.kind === 'Refresh' ? undefined : checkTolerance(members) }
}

/**
 * Says how to erase a removed server. Under systemd, the operator must first check its id, because all servers have the
 * same paths, and a mistyped or reused host name may lead to another one.
 */
const describeRetirement = ({ home, member }: KnownServer, { isForSystemd }: ExistingEnsemble): string => {
  const { configuration, dataDir } = hostPathsOf({ isForSystemd, out: home }, member.id)
  const stop = isForSystemd
    ? `check that ${configuration}/zoo.cfg there has serverId=${member.id}. Then run systemctl disable --now zab`
    : 'stop it for good'
  return (
    `If you have installed ${nameOf(member)} and can reach it, ${stop}, and erase ${configuration}, ${dataDir}, ` +
    `${backupDirectoryOf(dataDir)} and any other backup on that host.`
  )
}

const describeMissed = (member: Member): string =>
  `warning: ${nameOf(member)} is not ready, and may have missed this change. If it does not become ready although it runs, ` +
  'reinstall it from its folder, as in docs/runbook.md#replace-a-disk' +
  (member.role === 'observer'
    ? `. If you have added it by mistake, run ${zabCommand('member', 'remove', String(member.id))}`
    : '')

const isSameAddress = (one: Member, other: Member): boolean =>
  isSameHost(one.host, other.host) && one.quorumPort === other.quorumPort
