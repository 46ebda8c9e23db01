/**
 * One operator at one task. The operator repeats an interrupted command, and follows each remedy of
 * src/operator/members/refusal.ts literally. Only one remedy edits a file, and restarts the new server.
 */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import type { Addition, Change } from '../../../src/operator/members/next-step.js'
import { isTransient, type Refusal, showRefusal } from '../../../src/operator/members/refusal.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import type { Interruption, MemberTask } from '../schedule/schedule.js'
import { pick } from '../../world/random.js'
import { reportBreach } from './commits.js'
import { foldersIn, OUT } from './folders.js'
import { setTimeouts, stop } from './operator.js'
import { MemberRun, type Setting } from './member-run.js'

/** The time that the operator takes before repeating a command. */
const REPEAT_MS = [0, 0, 100, 3000] as const
/** The operator notices a mistyped host when the command waits for it. */
const CANCELLATION: Interruption = { after: 'Await' }
const REFRESH: Change = { kind: 'Refresh' }

const addressOf = (host: string) => ({ host, port: PORTS.client })

/** Returns the change that the operator means. A renewal changes no member. */
export const changeOf = ({ ensemble, hosts }: Pick<Setting, 'ensemble' | 'hosts'>, task: MemberTask): Change => {
  const { action, host, old, slip } = task
  if (action === 'refresh' || action === 'renew') return REFRESH
  if (action === 'remove') return old === undefined ? REFRESH : { kind: 'Remove', id: old }
  const node = ensemble.members().find(({ id }) => id === host)?.machine.node
  const name = node === undefined ? hosts.newName() : slip === 'alias' ? node.ip : node.name
  return { kind: 'Add', address: addressOf(name), role: action === 'add' ? 'participant' : 'observer', replaces: old }
}

export class Task {
  /** Whether a run of `zab member` has succeeded. */
  hasSucceeded = false
  /** The interruptions that have not happened yet. */
  private readonly pending: Set<Interruption>
  /** The changes for which a run has sent a request. */
  private readonly begun = new Set<Change>()
  private wrongName: string | undefined
  /** The server with the wrong name, from the time when the command waits for it until the operator cancels it. */
  private mistyped: ServerId | undefined

  constructor(
    private readonly setting: Setting,
    private readonly task: MemberTask,
  ) {
    this.pending = new Set(task.interruptions)
  }

  async perform(change: Change): Promise<void> {
    if (this.task.action === 'renew') return this.renew()
    if (this.task.slip === 'typo' && change.kind === 'Add') {
      this.wrongName = `mistyped-${this.setting.hosts.newName()}`
      await this.complete({ ...change, address: addressOf(this.wrongName) })
    }
    await this.complete(change)
  }

  private async renew(): Promise<void> {
    const { ensemble, folders, onMoment, procedures, workstation } = this.setting
    for (;;) {
      const before = workstation.directory
      const result = await workstation.run(
        'zab init --renew',
        this.pending,
        (host) => procedures.renewCertificates(host, OUT),
        { onMoment },
      )
      folders.checkNothingLost(workstation)
      if (result === undefined) continue
      if (isLeft(result)) ensemble.log.report('ZAB-FOLDERS', `zab init --renew refuses: ${result.left.message}`)
      folders.checkRenewed(workstation, before)
      return
    }
  }

  /** Repeats the command until it succeeds, or refuses without a remedy. */
  private async complete(first: Change): Promise<void> {
    const { ensemble, hosts, workstation } = this.setting
    const { log, loop } = ensemble
    for (let change: Change | undefined = first; change !== undefined;) {
      const run: MemberRun = new MemberRun(this.setting, change, (newcomer) => this.receive(newcomer))
      const result = await run.start(this.pending)
      if (run.hasRequested) this.begun.add(change)
      if (result !== undefined && isRight(result)) {
        this.hasSucceeded = true
        return hosts.repairMissed(result.right.missed, workstation)
      }
      if (result !== undefined) {
        log.reach(`zab member refuses with ${result.left.code}`)
        log.note('essential', `zab member refuses: ${showRefusal(result.left)}`)
        change = await this.remedy(change, result.left)
      }
      change = this.cancellation() ?? change
      await loop.sleep(pick(loop.random, REPEAT_MS))
    }
  }

  /** Follows the instructions for a new server, unless its name is wrong. */
  private receive(newcomer: Member): void {
    const { hosts, workstation } = this.setting
    if (newcomer.host !== this.wrongName) return hosts.planInstallation(newcomer, workstation, this.task.installMs ?? 0)
    this.mistyped = newcomer.id
    this.pending.add(CANCELLATION)
  }

  private cancellation(): Change | undefined {
    const id = this.mistyped
    if (id === undefined) return undefined
    this.setting.ensemble.log.reach('an operator cancels a mistyped host')
    this.mistyped = undefined
    this.pending.delete(CANCELLATION)
    return { kind: 'Remove', id }
  }

  // --- Remedies

  /** Follows the printed remedy, and returns the change to try next. */
  private async remedy(change: Change, refusal: Refusal): Promise<Change | undefined> {
    const { ensemble, formerMembers, hasColleague } = this.setting
    const addition = change.kind === 'Add' ? change : undefined
    const canContinue = isTransient(refusal) || refusal.code === 'other-settings'
    if (addition && this.begun.has(change) && !canContinue && !hasColleague)
      reportBreach(ensemble, `cannot continue an addition that it has begun, and refuses with ${refusal.code}`)
    switch (refusal.code) {
      case 'no-leader':
        await this.findLeader()
        return change
      case 'voter-down':
        await this.repairVoter(refusal.member.id)
        return change
      case 'other-settings':
        return (await this.alignTimeouts(refusal)) ? change : { kind: 'Remove', id: refusal.member.id }
      case 'too-few-voters':
        await this.complete(this.addition('participant'))
        // A sole voter has refused that too.
        return ensemble.voters().length > 1 ? change : undefined
      case 'other-role':
        return addition && { ...addition, role: refusal.old.role }
      case 'unknown-server':
        if (!ensemble.members().some(({ id }) => id === refusal.id))
          return addition && { ...addition, replaces: undefined }
        await this.complete(REFRESH)
        return change
      case 'not-member':
        return addition && { ...addition, replaces: undefined }
      case 'not-successor':
        // The colleague who has begun the replacement finishes it.
        if (!formerMembers.some(({ id }) => id === refusal.member.id)) return undefined
        return addition && this.addition(addition.role, addition.replaces)
      case 'address-in-use':
      case 'alias':
      case 'already-member':
      case 'name-in-use':
        return addition && this.addition(addition.role, addition.replaces)
      // Only the end of a fault helps.
      case 'voter-silent':
      case 'unrecorded':
      case 'broken-path':
      case 'request-failed':
        return change
      // The operator has followed the remedy for each edit, so the directory must be usable.
      case 'no-directory':
      case 'no-folder':
        ensemble.log.report('ZAB-FOLDERS', `zab member refuses: ${refusal.problem}`)
        return undefined
      case 'not-reconfigurable':
      case 'sole-voter':
      case 'withdrawn':
        return undefined
    }
  }

  /** Returns the addition of a host with a new name. */
  private addition(role: Member['role'], replaces?: ServerId): Addition {
    return { kind: 'Add', address: addressOf(this.setting.hosts.newName()), role, replaces }
  }

  /** Starts the voters, and replaces a copy of the directory that knows none of the running members. */
  private async findLeader(): Promise<void> {
    const { ensemble, folders, original, workstation } = this.setting
    for (const server of ensemble.voters()) startIfStopped(server)
    const known = foldersIn(workstation.directory).map(({ host }) => host)
    const isKnown = ({ isRunning, machine }: Server): boolean => isRunning && known.includes(machine.node.name)
    if (workstation === original || ensemble.members().some(isKnown)) return
    await workstation.receive(original.directory)
    folders.watch(workstation)
  }

  /** Gives the new server the timeouts of a voter. Returns false if it cannot be restarted now. */
  private async alignTimeouts({
    drift,
    member,
  }: Extract<Refusal, { readonly code: 'other-settings' }>): Promise<boolean> {
    const { ensemble } = this.setting
    if (!ensemble.hasChangedTimeouts)
      reportBreach(ensemble, `finds a difference in ${drift[0]?.key}, although there is none`)
    const [server, voter] = ensemble.select([member.id]).concat(ensemble.select(drift[0]?.values.at(-1)?.servers ?? []))
    if (server === undefined || voter === undefined || server.isMissing) return false
    await stop(ensemble, { group: [server.id], how: 'kill' })
    const isAligned = setTimeouts(ensemble, server, voter.timeouts)
    startIfStopped(server)
    return isAligned
  }

  private async repairVoter(id: ServerId): Promise<void> {
    const { ensemble, hosts } = this.setting
    const lost = ensemble.voters().filter((each) => hosts.lost.includes(each))
    if (lost.some((each) => each.id === id))
      await this.complete(lost.length > 1 ? { kind: 'Remove', id } : this.addition('participant', id))
    else for (const server of ensemble.select([id])) startIfStopped(server)
  }
}

const startIfStopped = (server: Server): void => {
  if (!server.isRunning) server.start()
}
