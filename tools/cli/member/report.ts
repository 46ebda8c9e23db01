/** Describes the progress and the result of `zab member`. */
import type { Changed } from '../../../src/operator/members/change-members.js'
import type { Change, Step } from '../../../src/operator/members/next-step.js'
import { newcomerOf } from '../../../src/operator/members/next-step.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import { type ExistingEnsemble, serverIn, specOf } from '../../../src/operator/folders/roster.js'
import { locationOf } from '../../../src/operator/folders/layout.js'
import { checkTolerance, describeServer, type InitReport, showInstallation } from '../init/report.js'
import { zabCommand } from '../invocation.js'

const nameOf = ({ id, host }: Member): string => `server ${id} (${host})`

/** Returns one line about a step. A step that is not due yet waits for its reason to persist. */
export const showStep = (step: Step, isDue: boolean): string => {
  switch (step.kind) {
    case 'Enlist':
      if (step.leaving === undefined) return 'Adding the new server as an observer'
      return isDue
        ? `Removing ${nameOf(step.leaving)}, and adding the new server as an observer`
        : `Checking that ${nameOf(step.leaving)} stays down`
    case 'Await':
      return `Waiting for ${nameOf(step.newcomer)}${step.problem === undefined ? ' to start' : `: ${step.problem}`}`
    case 'Promote':
      return `Promoting ${nameOf(step.newcomer)} to a voter`
    case 'Remove':
      return isDue ? `Removing ${nameOf(step.member)}` : `Checking that ${nameOf(step.member)} stays down`
    case 'Refuse':
      if (step.refusal.code === 'no-leader') return 'Waiting for a leader'
      return 'member' in step.refusal ? `Checking ${nameOf(step.refusal.member)}` : 'Checking the ensemble'
    case 'Done':
      return 'Checking that all members have the change'
  }
}

/** Returns the warning about a new host that takes the name of a dead voter. */
export const describeSameName = (old: Member): string =>
  `warning: the new host has the name of ${nameOf(old)}, which must therefore leave first. The ensemble then lacks a voter ` +
  'until you have installed the new host. To avoid that, press Ctrl-C now, and choose a new name'

/** Returns how to install the new server. It never tells the operator to install an id that may already have run. */
export const showInstructions = (newcomer: Member, existing: ExistingEnsemble): string => {
  const { id } = newcomer
  const folder = serverIn(existing, id)
  if (folder === undefined || folder.isAdopted)
    return `Another copy of ${existing.out} has issued the folder of ${nameOf(newcomer)}. Unless you have installed it, press Ctrl-C, run ${zabCommand('member', 'remove', String(id))}, and repeat this command.`
  return [
    '',
    `Now install server ${id}, on exactly one machine with an empty data directory. If you have already installed it, start it.`,
    ...showInstallation(locationOf(specOf(folder), existing), existing),
    '',
    'This command continues by itself. You may also press Ctrl-C, and repeat it later.',
    '',
  ].join('\n')
}

/** Returns the result of a completed command, and what remains to do on the hosts. */
export const reportChanged = (change: Change, { live, missed }: Changed, existing: ExistingEnsemble): InitReport => {
  const { members } = live.configuration
  const idsOf = (role: Member['role']) => members.filter((member) => member.role === role).map(({ id }) => id)
  const [voters, observers] = [idsOf('participant'), idsOf('observer')]
  const added = serverIn(existing, newcomerOf(change, live)?.id)
  const removed = serverIn(existing, removedBy(change))?.member
  const text = [
    `Voters: ${voters.join(', ')}.${observers.length === 0 ? '' : ` Observers: ${observers.join(', ')}.`}`,
    `The folders and client files in ${existing.out} list these members.`,
    ...(change.kind === 'Refresh' ? [] : ['Give your applications the new addresses from zab.servers in those files.']),
    ...(removed === undefined || members.some((member) => isSameAddress(member, removed))
      ? []
      : [`Stop ${nameOf(removed)} for good if you can reach it, and then erase its data.`]),
    ...missed.map(
      (member) =>
        `warning: ${nameOf(member)} is not ready, and may have missed this change. If it does not become ready although it runs, ` +
        'reinstall it from its folder, as in docs/runbook.md#replace-a-disk',
    ),
  ].join('\n')
  const facts = {
    outcome: 'done',
    voters,
    observers,
    ensembleId: live.leader.ensembleId,
    added: added && describeServer(locationOf(specOf(added), existing), existing),
    removed: removedBy(change),
    missed: missed.map(({ id }) => id),
  }
  return { text, facts, warning: change.kind === 'Refresh' ? undefined : checkTolerance(members) }
}

/** Returns the id that the command names for removal, if any. */
export const removedBy = (change: Change): ServerId | undefined =>
  change.kind === 'Remove' ? change.id : change.kind === 'Add' ? change.replaces : undefined

const isSameAddress = (one: Member, other: Member): boolean =>
  one.host === other.host && one.quorumPort === other.quorumPort
