/**
 * An operator who runs the production loop of `zab member` while the schedule continues. The operator interrupts and
 * repeats the command, installs the new host, and follows each remedy of src/operator/members/refusal.ts literally. No
 * remedy restarts a running server or edits a line.
 */
import { type Either, isLeft } from 'fp-ts/lib/Either.js'
import type { Changed, changeMembers, Workstation } from './member-loop.js'
import type { Addition, Change } from '../../../src/operator/members/next-step.js'
import { isTransient, type Refusal, showRefusal } from '../../../src/operator/members/refusal.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import { pick } from '../../world/random.js'
import { isMinority } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { Process } from '../system/event-loop.js'
import { type Membership, membersOf, membershipOf, PORTS } from '../ensemble/installation.js'
import { checkRemoval, checkSuccess, followMembers, linesOf, reportBreach } from './member-checks.js'
import type { Node } from '../system/network.js'
import type { Interruption, MemberCommand, Moment } from '../schedule/schedule.js'
import type { Server } from '../ensemble/server.js'
import { membersAfter, SimulatedWorkstation } from './workstation.js'

/** The loop of `zab member`. Tests replace it to inject bugs. */
export type Procedure = typeof changeMembers

/** The time that the operator takes before repeating a command. */
const REPEAT_MS = [0, 0, 100, 3000] as const
/** The longest wait for a moment. A command waits 6 s before it removes a dead voter. */
const MOMENT_LIMIT_MS = 20_000

/** One process of the command. */
interface Attempt {
  readonly change: Change
  readonly process: Process
  readonly interrupt: () => void
  /** Whether a step other than a refusal has been due. */
  hasProceeded: boolean
  /** Whether the process has written a folder or sent a request. */
  hasActed: boolean
}

const without = ({ observers, voters }: Membership, old: ServerId | undefined): Membership => ({
  observers,
  voters: voters.filter((id) => id !== old),
})

export class MemberOperator {
  readonly workstation: SimulatedWorkstation
  private readonly node: Node
  /** The interruptions of the current command that have not happened yet. */
  private interruptions: readonly Interruption[] = []
  private installMs = 0
  /** The voters whose machines stay off until the current command has ended. */
  private lost: readonly Server[] = []
  /** The new servers that the operator has installed, or is about to install. */
  private readonly installed = new Set<Server>()
  /** The changes for which the command has sent a request. */
  private readonly begun = new Set<Change>()
  private onMoment: (moment: Moment | 'end') => void = () => undefined
  private hosts = 0

  constructor(
    private readonly ensemble: Ensemble,
    private readonly procedure: Procedure,
  ) {
    this.workstation = new SimulatedWorkstation(ensemble)
    this.node = ensemble.network.addNode('workstation')
    ensemble.hooks.push(followMembers(ensemble))
    for (const server of ensemble.servers) server.isMissing = !ensemble.members().includes(server)
    for (const server of ensemble.members()) this.installed.add(server)
  }

  /** Returns whether the promise about damage covers the command. A lost machine counts as damaged. */
  canRun({ lost = [], old }: MemberCommand): boolean {
    const { ensemble } = this
    const { log, membership } = ensemble
    if (ensemble.servers.some(({ needsOperator }) => needsOperator)) return !log.excuse('needsOperator')
    const isCovered = [membership, without(membership, old)].every((each) => isMinority(ensemble, each, lost))
    return isCovered || !log.excuse('damagedMajority')
  }

  /** Performs the command with all its remedies. `ensemble.requested` is not empty until then. */
  async run(command: MemberCommand): Promise<void> {
    const { ensemble } = this
    const before = ensemble.members()
    // Damage must not leave the voters without a majority once the old one has left.
    ensemble.requested = [ensemble.membership, without(ensemble.membership, command.old)]
    this.interruptions = command.interruptions ?? []
    this.installMs = command.installMs ?? 0
    this.lost = ensemble.voters().filter(({ id }) => command.lost?.includes(id))
    for (const server of this.lost) {
      server.noteDamage()
      discard(server)
    }
    await this.complete(this.changeOf(command))
    for (const server of before) {
      if (!ensemble.members().includes(server) && command.keepsOld !== true) discard(server)
      else if (this.lost.includes(server) && server.machine.node.name !== '') boot(server)
    }
    ensemble.adopt(ensemble.membership)
    this.onMoment('end')
  }

  /** Resolves when the running command next reaches the moment, or ends. */
  async awaitMoment(wanted: Moment): Promise<void> {
    const { loop, requested } = this.ensemble
    if (requested.length === 0) return
    await new Promise<void>((resolve) => {
      loop.schedule(loop.main, MOMENT_LIMIT_MS, resolve)
      this.onMoment = (moment) => {
        if (moment === wanted || moment === 'end') loop.schedule(loop.main, 0, resolve)
      }
    })
  }

  private changeOf({ action, host, old }: MemberCommand): Change {
    if (action === 'remove') return old === undefined ? { kind: 'Refresh' } : { kind: 'Remove', id: old }
    const addition = this.addition(action === 'add' ? 'participant' : 'observer', old)
    const namesake = this.ensemble.members().find(({ id }) => id === host)
    return namesake === undefined ? addition : { ...addition, address: addressOf(namesake.machine.node.name) }
  }

  /** Returns the addition of a host with a new name. */
  private addition(role: Member['role'], replaces?: ServerId): Addition {
    return { kind: 'Add', address: addressOf(`new${(this.hosts += 1)}.${this.ensemble.domain}`), role, replaces }
  }

  // --- Remedies

  /** Repeats the command until it succeeds, or refuses without a remedy. */
  private async complete(first: Change): Promise<void> {
    const { log, loop } = this.ensemble
    for (let change: Change | undefined = first; change !== undefined; ) {
      const result = await this.attempt(change)
      if (result !== undefined && !isLeft(result)) return this.finish(change, result.right)
      if (result !== undefined) {
        log.reach(`zab member refuses with ${result.left.code}`)
        log.note('essential', `zab member refuses: ${showRefusal(result.left)}`)
        change = await this.remedy(change, result.left)
      }
      await loop.sleep(pick(loop.random, REPEAT_MS))
    }
  }

  /** Follows the printed remedy, and returns the change to try next. */
  private async remedy(change: Change, refusal: Refusal): Promise<Change | undefined> {
    const { ensemble } = this
    if (refusal.code === 'no-folder') ensemble.log.report('UNKNOWN', refusal.problem)
    if (change.kind === 'Add' && this.begun.has(change) && !isTransient(refusal))
      reportBreach(ensemble, `cannot continue an addition that it has begun, and refuses with ${refusal.code}`)
    switch (refusal.code) {
      case 'no-leader':
        for (const server of ensemble.voters()) startIfStopped(server)
        return change
      case 'voter-down':
        await this.repairVoter(refusal.member.id)
        return change
      case 'too-few-voters':
        await this.complete(this.addition('participant'))
        // A sole voter has refused that too.
        return ensemble.voters().length > 1 ? change : undefined
      case 'other-role':
        return change.kind === 'Add' ? { ...change, role: refusal.old.role } : undefined
      case 'not-member':
        return change.kind === 'Add' ? { ...change, replaces: undefined } : undefined
      case 'address-in-use':
      case 'alias':
      case 'already-member':
      case 'not-successor':
      case 'name-in-use':
        return change.kind === 'Add' ? this.addition(change.role, change.replaces) : undefined
      // Only the end of a fault helps.
      case 'voter-silent':
      case 'unrecorded':
      case 'broken-path':
      case 'request-failed':
        return change
      case 'no-directory':
      case 'no-folder':
      case 'unknown-server':
      case 'not-reconfigurable':
      case 'sole-voter':
      case 'withdrawn':
        return undefined
    }
  }

  private async repairVoter(id: ServerId): Promise<void> {
    const { ensemble } = this
    const lost = ensemble.voters().filter((each) => this.lost.includes(each))
    if (lost.some((each) => each.id === id))
      await this.complete(lost.length > 1 ? { kind: 'Remove', id } : this.addition('participant', id))
    else for (const server of ensemble.select([id])) startIfStopped(server)
  }

  /** Checks the result, and reinstalls each observer that the command names, if it knows none of the voters. */
  private async finish(change: Change, changed: Changed): Promise<void> {
    const { ensemble, workstation } = this
    const { log, membership } = ensemble
    log.note('essential', `zab member succeeds, with the voters ${membership.voters.join(', ')}`)
    checkSuccess(ensemble, workstation.folders, change, changed)
    for (const server of ensemble.select(changed.missed.map(({ id }) => id))) {
      log.reach('zab member names a member that has missed a change')
      if (linesOf(server)?.members.some(({ id }) => membership.voters.includes(id)) !== false) continue
      log.note('essential', `the operator reinstalls server ${server.id} from its folder`)
      server.stop('kill')
      server.noteDamage()
      await workstation.install(server)
      server.start()
    }
  }

  /** Gives the new machine its name and its folder. A previous host with that name is then gone for good. */
  private async install(server: Server, host: string): Promise<void> {
    const { ensemble, workstation } = this
    if (!workstation.folders.has(server.id))
      reportBreach(ensemble, `waits for server ${server.id}, which has no folder`)
    ensemble.log.note('essential', `the operator installs and starts server ${server.id} as ${host}`)
    for (const namesake of ensemble.servers.filter(({ machine }) => machine.node.name === host)) {
      ensemble.log.reach('a new host takes the name of a dead one')
      discard(namesake)
      namesake.machine.node.name = ''
    }
    server.machine.node.name = host
    await workstation.install(server)
    boot(server)
  }

  // --- One process

  /** Runs the command once. Resolves to undefined if the operator interrupts it. */
  private attempt(change: Change): Promise<Either<Refusal, Changed> | undefined> {
    const { log, loop } = this.ensemble
    log.note('essential', `the operator runs ${showChange(change)}`)
    return new Promise((resolve) => {
      const process: Process = { isDead: false, pausedUntilMs: 0, onUncaught: loop.main.onUncaught }
      const exit = (result?: Either<Refusal, Changed>): void => {
        if (result !== undefined && attempt.hasActed && !attempt.hasProceeded)
          reportBreach(this.ensemble, 'refuses its first step, but has changed the folders or the members')
        process.isDead = true
        this.node.closeAll()
        loop.schedule(loop.main, 0, () => resolve(result))
      }
      const interrupt = (): void => {
        log.note('essential', 'the operator interrupts zab member')
        exit()
      }
      const attempt = { change, process, interrupt, hasProceeded: false, hasActed: false }
      loop.schedule(process, 0, () => {
        this.reach(attempt, 'start')
        // The delay lets an interruption hide the result.
        void this.procedure(change, this.workstationOf(attempt)).then((result) =>
          loop.schedule(process, 1, () => exit(result)),
        )
      })
    })
  }

  private reach({ interrupt, process }: Attempt, moment: Moment): void {
    const { log, loop } = this.ensemble
    log.reach(`zab member reaches ${moment}`)
    this.onMoment(moment)
    const due = this.interruptions.find(({ after }) => after === moment)
    if (due === undefined) return
    this.interruptions = this.interruptions.filter((each) => each !== due)
    loop.schedule(process, due.ms ?? 0, () => {
      log.reach(`zab member is interrupted after ${moment}`)
      interrupt()
    })
  }

  private workstationOf(attempt: Attempt): Workstation {
    const { ensemble, workstation } = this
    const { change, process } = attempt
    const { loop } = ensemble
    const network = ensemble.network.viewOf(this.node, process)
    /** The delay lets an interruption fall between two actions. */
    const act = async (): Promise<void> => {
      await loop.sleep(1)
      attempt.hasActed = true
    }
    return {
      survey: () => workstation.survey(network),
      issue: async (live, leaving) => {
        await act()
        const host = change.kind === 'Add' ? change.address.host : ''
        const owner = ensemble.members().find(({ id, machine }) => id !== leaving?.id && machine.node.name === host)
        if (owner !== undefined) reportBreach(ensemble, `issues a second folder for the host of server ${owner.id}`)
        const issued = workstation.issue(live, leaving, host)
        this.reach(attempt, 'issue')
        return issued
      },
      refresh: async (live) => {
        await act()
        workstation.refresh(live)
      },
      request: async (live, request) => {
        await act()
        checkRemoval(ensemble, live, request)
        const wanted = membershipOf(membersAfter(live, request))
        ensemble.requested.push(wanted)
        this.begun.add(change)
        ensemble.log.note('helpful', `zab member requests ${showMembership(wanted)}`)
        const moment = ({ observer: 'Enlist', participant: 'Promote', none: 'Remove' } as const)[
          request.joining?.role ?? 'none'
        ]
        return workstation.request(network, live, request, () => this.reach(attempt, moment))
      },
      show: (step, isDue) => {
        attempt.hasProceeded ||= isDue && step.kind !== 'Refuse'
        if (step.kind === 'Await' || step.kind === 'Done') this.reach(attempt, step.kind)
        if (step.kind === 'Await') this.planInstallation(step.newcomer)
      },
      sleep: (ms) => loop.sleep(ms),
      nowMs: () => loop.nowMs,
    }
  }

  private planInstallation({ host, id }: Member): void {
    const { loop } = this.ensemble
    for (const server of this.ensemble.select([id]).filter((each) => !this.installed.has(each))) {
      this.installed.add(server)
      loop.schedule(loop.main, this.installMs, () => void this.install(server, host))
    }
  }
}

const addressOf = (host: string) => ({ host, port: PORTS.client })

const discard = (server: Server): void => {
  server.stop('powerCut')
  server.isMissing = true
}

const boot = (server: Server): void => {
  server.isMissing = false
  server.start()
}

const startIfStopped = (server: Server): void => {
  if (!server.isRunning) server.start()
}

const showMembership = (membership: Membership): string =>
  membersOf(membership)
    .map((id) => (membership.voters.includes(id) ? id : `${id} (observer)`))
    .join(', ')

const showChange = (change: Change): string => {
  if (change.kind !== 'Add') return change.kind === 'Remove' ? `zab member remove ${change.id}` : 'a refresh'
  const replaces = change.replaces === undefined ? '' : ` --replace ${change.replaces}`
  return `zab member add ${change.address.host}${change.role === 'observer' ? ' --observer' : ''}${replaces}`
}
