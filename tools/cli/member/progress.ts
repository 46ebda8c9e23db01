/** Shows what `zab member` is doing, and what the operator must do meanwhile. */
import type { Member } from '../../../src/core/configuration.js'
import { type ExistingEnsemble, placeOf, serverIn } from '../../../src/operator/folders/roster.js'
import type { Progress } from '../../../src/operator/members/change-members.js'
import type { ChangeStep } from '../../../src/operator/members/next-step.js'
import { nameOf } from '../../../src/operator/members/refusal.js'
import { showDuration } from '../../../src/text/quantities.js'
import { showInstallation } from '../init/report.js'
import { zabCommand } from '../invocation.js'
import { makeProgressLine } from '../progress-line.js'
import type { Output } from '../terminal.js'
import { showLines } from '../status/show.js'

export interface Display {
  readonly observe: (progress: Progress) => void
  /** Returns how to continue from the last step. */
  readonly showInterruption: () => string
  readonly end: () => void
}

const TICK_MS = 500

/**
 * Prints each request and each instruction once. Any other step only updates the progress line, which has its own timer
 * because a survey may wait for unreachable hosts.
 */
export const showProgress = (output: Output): Display => {
  const line = makeProgressLine(output)
  const printed = new Set<string>()
  let status = 'Asking the servers'
  let awaited: Member | undefined
  const timer = setInterval(() => line.tick((elapsedMs) => `${showDuration(elapsedMs)}: ${status}`), TICK_MS)
  return {
    observe: (progress) => {
      if (progress.kind === 'Step') {
        status = showLines([showStep(progress.step, progress.isDue)])
        awaited = progress.step.kind === 'Await' ? progress.step.newcomer : undefined
      }
      for (const note of notesOf(progress)) {
        if (!printed.has(note)) line.note(note)
        printed.add(note)
      }
    },
    showInterruption: () =>
      `interrupted. Repeat this command to complete the change${awaited ? `, or cancel it with ${removalOf(awaited)}` : ''}`,
    end: () => {
      clearInterval(timer)
      line.end()
    },
  }
}

const removalOf = ({ id }: Member): string => zabCommand('member', 'remove', String(id))

const notesOf = (progress: Progress): readonly string[] => {
  switch (progress.kind) {
    case 'Step':
      return notesOnStep(progress.step, progress.isDue, progress.directory)
    case 'Inspected':
      return progress.inspection.isResolved
        ? []
        : [`warning: this machine cannot resolve ${progress.address.host}. Check its spelling and its DNS record`]
    case 'Issued':
    case 'Refreshed':
      return progress.notes.map((note) => `note: ${note}`)
    case 'Request':
      return []
  }
}

const notesOnStep = (step: ChangeStep, isDue: boolean, directory: ExistingEnsemble): readonly string[] => {
  const isRequest = isDue && ['Enlist', 'Promote', 'Remove'].includes(step.kind)
  return [
    ...(step.kind === 'Await' && step.problem === undefined ? [showInstructions(step.newcomer, directory)] : []),
    ...(step.kind === 'Enlist' && step.leaving?.role === 'participant' ? [describeSameName(step.leaving)] : []),
    ...(isRequest ? [showLines([showStep(step, isDue)])] : []),
  ]
}

/** Returns one line about a step. */
const showStep = (step: ChangeStep, isDue: boolean): string => {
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

const describeSameName = (old: Member): string =>
  `warning: the new host has the name of ${nameOf(old)}, which must therefore leave first. The ensemble then lacks a voter ` +
  'until you have installed the new host. To avoid that, press Ctrl-C now, and choose a new name'

/**
 * Says how to install the new server. If another copy of the directory has added it, it says to start over instead,
 * because a host may already have run with that id.
 */
const showInstructions = (newcomer: Member, directory: ExistingEnsemble): string => {
  const { id } = newcomer
  const server = serverIn(directory, id)
  if (server === undefined || server.isAdopted)
    return `Another copy of ${directory.out} has added ${nameOf(newcomer)}. Unless that server is installed, press Ctrl-C, run ${removalOf(newcomer)}, and repeat this command.`
  return [
    '',
    `Now install server ${id}, on exactly one machine with an empty data directory. If you have already installed it, start it.`,
    ...showInstallation(placeOf(server, directory), directory),
    '',
    'This command continues by itself. You may also press Ctrl-C, and repeat it later.',
    `If the host is wrong, press Ctrl-C, and cancel with: ${removalOf(newcomer)}`,
    '',
  ].join('\n')
}
