/** Runs the production code of `zab member` once, and shows the checks what it sends and what it leaves behind. */
import { type Either, isLeft, isRight } from 'fp-ts/lib/Either.js'
import type { Member } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Changed, Progress } from '../../../src/operator/members/change-members.js'
import type { LiveEnsemble } from '../../../src/operator/members/live-ensemble.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import type { Refusal } from '../../../src/operator/members/refusal.js'
import type { ReconfigRequest } from '../../../src/service/request.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { type Membership, membersOf, membershipOf } from '../ensemble/installation.js'
import type { Interruption, Moment } from '../schedule/schedule.js'
import { type Commits, reportBreach } from './commits.js'
import type { FolderChecks } from './folder-checks.js'
import { type Directory, foldersIn, OUT } from './folders.js'
import type { Hosts } from './hosts.js'
import { checkAchieved, checkRequest, checkVoters, isAt, membersAfter, sentRequestOf } from './member-checks.js'
import type { Procedures } from './procedures.js'
import type { Reach, Workstation } from './workstation.js'

/** The surroundings of one operator's task. */
export interface Setting {
  readonly ensemble: Ensemble
  readonly commits: Commits
  readonly folders: FolderChecks
  readonly hosts: Hosts
  readonly procedures: Procedures
  readonly workstation: Workstation
  /** The workstation on which `zab init` has run. */
  readonly original: Workstation
  /** The members before the first operator has started. */
  readonly formerMembers: readonly Member[]
  readonly hasColleague: boolean
  readonly onMoment: (moment: Moment) => void
}

const MOMENT_OF_REQUEST = { observer: 'Enlist', participant: 'Promote', none: 'Remove' } as const

export class MemberRun {
  hasRequested = false
  /** Whether a step other than a refusal has been due. */
  private hasProceeded = false
  /** The survey for the next request. */
  private surveyed: LiveEnsemble | undefined
  /** The directory, and the position of the latest commit, at the start. */
  private readonly before: Directory
  private readonly firstCommit: number

  /** @param onNewcomer called whenever the command waits for the new server */
  constructor(
    private readonly setting: Setting,
    private readonly change: Change,
    private readonly onNewcomer: (newcomer: Member) => void,
  ) {
    this.before = setting.workstation.directory
    this.firstCommit = setting.commits.all.length - 1
  }

  /** Resolves to undefined if the command is interrupted. */
  async start(pending: Set<Interruption>): Promise<Either<Refusal, Changed> | undefined> {
    const { before, change, setting } = this
    const { folders, hasColleague, onMoment, workstation } = setting
    const credentials = [{ scheme: 'digest', auth: `admin:${before.get('clients/admin.password')?.trim()}` }]
    // A power cut just after the exit may lose what an earlier, killed command has written.
    let atExit: Directory | undefined
    const observeMoment = (moment: Moment): void => {
      if (moment === 'exit') atExit = workstation.directory
      onMoment(moment)
    }
    const result = await workstation.run(
      showChange(change),
      pending,
      (host, reach) =>
        setting.procedures.changeMembers(host, { change, out: OUT, credentials }, (progress) =>
          this.observe(progress, reach),
        ),
      { onMoment: observeMoment, onReconfig: (request, reach) => this.send(request, reach) },
    )
    folders.checkNothingLost(workstation)
    if (!hasColleague) this.checkOmissions(result !== undefined && isLeft(result), atExit ?? workstation.directory)
    if (result !== undefined && isRight(result)) this.checkSuccess(result.right)
    return result
  }

  private observe(progress: Progress, reach: Reach): void {
    const { ensemble, folders, workstation } = this.setting
    if (progress.kind === 'Request') this.surveyed = progress.live
    if (progress.kind === 'Issued') {
      if (progress.member.id > ensemble.servers.length)
        ensemble.log.report('UNKNOWN', 'the schedule has too few joiners')
      reach('issue')
    }
    if (progress.kind !== 'Step') return
    const { isDue, step } = progress
    this.hasProceeded ||= isDue && step.kind !== 'Refuse'
    if (step.kind === 'Await') {
      if (ensemble.members().some(({ id }) => id === step.newcomer.id)) folders.checkFolder(workstation, step.newcomer)
      this.onNewcomer(step.newcomer)
    }
    if (step.kind === 'Await' || step.kind === 'Done') reach(step.kind)
  }

  private send(reconfig: ReconfigRequest, reach: Reach): void {
    const { change, setting, surveyed } = this
    const { ensemble, formerMembers } = setting
    if (surveyed === undefined) return reportBreach(ensemble, 'sends a request without a survey')
    const request = sentRequestOf(surveyed, reconfig)
    const wanted = membershipOf(membersAfter(request))
    ensemble.log.note('helpful', `zab member requests ${showMembership(wanted)}`)
    checkRequest(ensemble, request)
    if (change.kind === 'Add' && request.leaving !== undefined) {
      const isNamed = ({ host, id, role }: Member) =>
        id !== change.replaces && role === change.role && host === change.address.host
      const named = formerMembers.find(isNamed)
      if (named !== undefined)
        reportBreach(ensemble, `replaces server ${request.leaving} with the old member ${named.id}`)
    }
    ensemble.requested.push(wanted)
    this.hasRequested = true
    reach(MOMENT_OF_REQUEST[request.joining?.role ?? 'none'])
  }

  /** Checks that a refused first step changes nothing, and that no host gets a second folder. */
  private checkOmissions(isRefused: boolean, after: Directory): void {
    const { before, change, setting } = this
    const { commits, ensemble } = setting
    const isUnchanged = before.size === after.size && [...before].every(([name, text]) => after.get(name) === text)
    if (isRefused && !this.hasProceeded && (this.hasRequested || !isUnchanged))
      reportBreach(ensemble, 'refuses its first step, but has changed the folders or the members')
    const staying = commits.all[this.firstCommit]?.members.filter(
      ({ id }) => change.kind !== 'Add' || id !== change.replaces,
    )
    for (const { host = '', id } of foldersIn(after).filter((folder) => !before.has(`server.${folder.id}/zoo.cfg`))) {
      // A lower id is that of a folder which an interrupted command has left incomplete.
      const owner = staying?.find((member) => member.id < id && isAt(ensemble, member, host))
      if (owner !== undefined) reportBreach(ensemble, `issues a second folder for the host of server ${owner.id}`)
    }
  }

  private checkSuccess(changed: Changed): void {
    const { commits, ensemble, folders, hasColleague, workstation } = this.setting
    ensemble.log.note('essential', `zab member succeeds, with the voters ${ensemble.membership.voters.join(', ')}`)
    checkAchieved(ensemble, this.change, commits.all.slice(hasColleague ? this.firstCommit : -1))
    if (hasColleague && !Zxids.equals(changed.live.configuration.version, commits.latest.version)) return
    checkVoters(ensemble, this.change, changed)
    folders.checkCurrent(workstation)
  }
}

const showMembership = (membership: Membership): string =>
  membersOf(membership)
    .map((id) => (membership.voters.includes(id) ? id : `${id} (observer)`))
    .join(', ')

const showChange = (change: Change): string => {
  if (change.kind !== 'Add') return change.kind === 'Remove' ? `zab member remove ${change.id}` : 'zab member refresh'
  const replaces = change.replaces === undefined ? '' : ` --replace ${change.replaces}`
  return `zab member add ${change.address.host}${change.role === 'observer' ? ' --observer' : ''}${replaces}`
}
