/** The operators of an ensemble from `zab init`. They run the production commands while the schedule continues. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { valueIn } from '../../../src/configuration/server-lines.js'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'
import { isMinority } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { Server } from '../ensemble/server.js'
import { installGenerated, type Membership, PORTS } from '../ensemble/installation.js'
import { type Colleague, HIDDEN_MS, type Interruption, type MemberCommand, type Moment } from '../schedule/schedule.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { showRefusal } from '../../../src/operator/members/refusal.js'
import { Commits } from './commits.js'
import { Editor } from './editor.js'
import { FolderChecks } from './folder-checks.js'
import { folderIn, OUT } from './folders.js'
import { Hosts } from './hosts.js'
import type { Setting } from './member-run.js'
import type { Procedures } from './procedures.js'
import { changeOf, Task } from './member-task.js'
import { Workstation } from './workstation.js'

/** The longest wait for a moment. A command waits 6 s before it removes a dead voter. */
const MOMENT_LIMIT_MS = 20_000

export class MemberOperator {
  readonly workstation: Workstation
  /** The colleague's own machine. */
  private readonly laptop: Workstation
  private readonly commits: Commits
  private readonly folders: FolderChecks
  private readonly hosts: Hosts
  private readonly editor: Editor
  /** True once `zab member` has succeeded on the first workstation. */
  private isRefreshed = false
  /** The functions that wait for a moment of the first operator, or by default for the end of all tasks. */
  private readonly waiting = new Set<(moment?: Moment) => void>()

  constructor(
    private readonly ensemble: Ensemble,
    private readonly procedures: Procedures,
  ) {
    this.workstation = new Workstation(ensemble, 'the workstation')
    this.laptop = new Workstation(ensemble, "the colleague's machine")
    this.commits = new Commits(ensemble)
    this.folders = new FolderChecks(ensemble, this.commits)
    this.hosts = new Hosts(ensemble)
    this.editor = new Editor(ensemble, this.folders, this.workstation)
    ensemble.hooks.push(this.commits)
  }

  /** Repeats `zab init` until it has finished, gives the colleague a copy, and installs the founders. */
  async provision(): Promise<void> {
    const { ensemble, folders, laptop, workstation } = this
    const { log, membership, schedule } = ensemble
    const namesOf = (ids: readonly ServerId[]) =>
      ensemble
        .select(ids)
        .map(({ machine }) => machine.node.name)
        .join()
    const specs = parseServerSpecs(namesOf(membership.voters), namesOf(membership.observers) || undefined, PORTS.client)
    if (isLeft(specs)) throw new Error(specs.left)
    const pending = new Set(schedule.initInterruptions)
    await workstation.receive(new Map())
    const init = () =>
      workstation.run('zab init', pending, (host) =>
        this.procedures.createEnsemble(host, { out: OUT, isForSystemd: true }, specs.right),
      )
    let result = await init()
    while (result === undefined) result = await init()
    if (isLeft(result)) log.report('ZAB-FOLDERS', `zab init refuses: ${result.left.message}`)
    ensemble.id = valueIn(folderIn(workstation.directory, 1).zooCfg, 'ensembleId')
    folders.adopt(workstation)
    await laptop.receive(workstation.directory)
    for (const each of [workstation, laptop]) folders.watch(each)
    for (const server of ensemble.members()) await workstation.install(server)
  }

  /** Returns whether the promise about damage covers the command. A lost machine counts as damaged. */
  canRun(command: MemberCommand): boolean {
    const { ensemble } = this
    if (ensemble.servers.some(({ needsOperator }) => needsOperator)) return !ensemble.log.excuse('needsOperator')
    const isCovered = this.remainders(command).every((each) => isMinority(ensemble, each, command.lost))
    return isCovered || !ensemble.log.excuse('damagedMajority')
  }

  /**
   * Applies the command's faults and edits, and then runs it, perhaps beside a colleague's. After a refusal, each
   * operator follows its advice. Meanwhile, `ensemble.requested` lists the memberships that may take effect, so that
   * the checks accept each.
   */
  async run(command: MemberCommand): Promise<void> {
    const { ensemble, hosts } = this
    const { colleague, edits, hidden, keepsOld, lost = [] } = command
    ensemble.requested = [...this.remainders(command)]
    hosts.lose(lost)
    if (hidden !== undefined) this.hide(hidden)
    const setting = this.settingOf(colleague !== undefined)
    const change = changeOf(setting, command)
    if (edits !== undefined) await this.editor.perform(edits, () => this.attempt(command, change))
    const first = new Task(setting, command)
    const performed = first.perform(change)
    await Promise.all([performed, colleague && this.join(colleague, command, setting, change, performed)])
    // The folders must now include the colleague's changes.
    if (colleague?.hasCopy) await this.refresh()
    // A refused command leaves deleted files and old copies as they are, and a later reinstallation needs the folders.
    if (edits !== undefined && !first.hasSucceeded) await new Task(setting, { action: 'renew' }).perform(change)
    this.isRefreshed ||= first.hasSucceeded || colleague?.hasCopy === true
    hosts.retire(keepsOld === true)
    // This clears `ensemble.requested`.
    ensemble.adopt(ensemble.membership)
    this.announce()
  }

  /**
   * Repeats `zab init --for-restore` until it has finished, makes the servers in its folders the members, and installs
   * those folders beside the old data.
   * @param pending the interruptions of that command
   * @param moved a member whose host the operator replaces with a new one
   */
  async prepareRestore(pending: Set<Interruption>, moved?: Server): Promise<void> {
    const { commits, ensemble, folders, hosts, workstation } = this
    const namesOf = (ids: readonly ServerId[]): readonly string[] =>
      ensemble.select(ids).map((each) => (each === moved ? hosts.newName() : each.machine.node.name))
    const wanted = {
      participant: namesOf(ensemble.membership.voters),
      observer: namesOf(ensemble.membership.observers),
    }
    const optionOf = (names: readonly string[]): string => names.map((name) => `${name}:${PORTS.client}`).join()
    const listed = { hosts: optionOf(wanted.participant), observerHosts: optionOf(wanted.observer) || undefined }
    folders.addFounders(Object.values(wanted).flat())
    const init = async () => {
      // All servers have stopped, so the command would find none that serves.
      const outcome = await workstation.run('zab init --for-restore', pending, (host) =>
        this.procedures.prepareRestore(host, OUT, listed, () => Promise.resolve(undefined)),
      )
      folders.checkNothingLost(workstation)
      return outcome
    }
    let result = await init()
    while (result === undefined) result = await init()
    if (isLeft(result)) ensemble.log.report('ZAB-FOLDERS', `zab init --for-restore refuses: ${result.left.message}`)
    const members = folders.checkForRestore(workstation, wanted)
    hosts.keepOnly(members)
    commits.restart(members)
    for (const { id, machine } of ensemble.members())
      await installGenerated(machine, folderIn(workstation.directory, id).zooCfg, ensemble.schedule)
  }

  /** Repeats `zab member refresh` until it has finished. */
  refresh(interruptions: readonly Interruption[] = []): Promise<void> {
    return new Task(this.settingOf(false), { action: 'refresh', interruptions }).perform({ kind: 'Refresh' })
  }

  /** Resolves when the first operator's command next reaches the moment, or all tasks end. */
  async awaitMoment(wanted: Moment): Promise<void> {
    const { loop, requested } = this.ensemble
    if (requested.length === 0) return
    await new Promise<void>((resolve) => {
      loop.schedule(loop.main, MOMENT_LIMIT_MS, resolve)
      const notice = (moment: Moment = wanted): void => {
        if (moment === wanted && this.waiting.delete(notice)) loop.schedule(loop.main, 0, resolve)
      }
      this.waiting.add(notice)
    })
  }

  /** Checks that the folders cannot start a second ensemble. Before a refresh they still can, so it does nothing. */
  async installElsewhere(): Promise<void> {
    if (this.isRefreshed) await this.folders.checkSecondEnsemble(this.workstation)
  }

  /** Runs a command that must refuse at once. Returns the text of its refusal, or undefined if it proceeds. */
  private attempt({ action }: MemberCommand, change: Change): Promise<string | undefined> {
    const { procedures, workstation } = this
    return workstation.run('a command beside an edited file', new Set(), async (host) => {
      if (action === 'renew') {
        const renewed = await procedures.renewCertificates(host, OUT)
        return isLeft(renewed) ? renewed.left.message : undefined
      }
      const proceeds = Promise.withResolvers<undefined>()
      const changing = procedures.changeMembers(host, { change, out: OUT, credentials: [] }, () =>
        proceeds.resolve(undefined),
      )
      const result = await Promise.race([changing, proceeds.promise])
      return result && isLeft(result) && result.left.code === 'no-directory' ? showRefusal(result.left) : undefined
    })
  }

  /** Performs the colleague's task. It starts at its moment, or else after the first task. */
  private async join(
    colleague: Colleague,
    command: MemberCommand,
    first: Setting,
    change: Change,
    performed: Promise<void>,
  ) {
    const { after, hasCopy, task } = colleague
    if (after !== undefined) await Promise.race([this.awaitMoment(after), performed])
    const setting = { ...first, workstation: hasCopy ? this.laptop : this.workstation, onMoment: () => undefined }
    this.ensemble.log.reach(`a colleague works in ${hasCopy ? 'a copy of the' : 'the same'} directory`)
    await new Task(setting, task ?? { action: command.action }).perform(task ? changeOf(setting, task) : change)
  }

  private settingOf(hasColleague: boolean): Setting {
    const { commits, ensemble, folders, hosts, procedures, workstation } = this
    return {
      ...{ commits, ensemble, folders, hasColleague, hosts, procedures, workstation },
      original: workstation,
      formerMembers: commits.latest.members,
      onMoment: (moment) => this.announce(moment),
    }
  }

  private announce(moment?: Moment): void {
    for (const notice of this.waiting) notice(moment)
  }

  /** Returns the memberships with and without each voter that a task removes. Each must keep an intact majority. */
  private remainders({ colleague, old }: MemberCommand): readonly Membership[] {
    const { observers, voters } = this.ensemble.membership
    const other = colleague?.task?.old
    return [[], [old], [other], [old, other]].map((gone) => ({
      observers,
      voters: voters.filter((id) => !gone.includes(id)),
    }))
  }

  private hide(id: ServerId): void {
    const { loop } = this.ensemble
    for (const { machine } of this.ensemble.select([id]))
      for (const link of [this.workstation, this.laptop].map((each) => each.machine.node.linkTo(machine.node))) {
        link.distanceMs = Infinity
        loop.schedule(loop.main, HIDDEN_MS, () => (link.distanceMs = 0))
      }
  }
}
