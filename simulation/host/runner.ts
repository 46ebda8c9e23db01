/**
 * Performs the commands of a schedule, and checks what users can see: the replies to clients, exit codes, log events and
 * the names of files. checks/final-phase.ts checks progress after the last command.
 */
import type { Network } from '../../src/host/host.js'
import { openingSessionsIf } from './clients/clients.js'
import { Contenders } from './clients/contenders.js'
import { checkBackgroundTasks, checkSnapshots } from './checks/background.js'
import { checkCounters } from './checks/counters.js'
import type { Ensemble } from './ensemble/ensemble.js'
import { FinalPhase } from './checks/final-phase.js'
import { inject } from './ensemble/inject.js'
import { competeForLocks } from './clients/lock.js'
import { INITIALIZE } from './ensemble/installation.js'
import type { MemberOperator } from './operator/member-operator.js'
import { awaitJoin, canReconfigure, intervene, reconfigure, setTimeouts, stop } from './operator/operator.js'
import { checkNewPasswords } from './checks/passwords.js'
import { completeMembers, findWrongFiles, recoveryLimitMs, serversThatMustServe } from './ensemble/promises.js'
import { runRecipes } from './clients/recipes/burst.js'
import { Roaming } from './clients/roaming.js'
import { reportUnless } from './ensemble/run-log.js'
import { DataCommands } from './operator/data-commands.js'
import type { Procedures } from './operator/procedures.js'
import { isApplicable, RUNBOOKS } from './operator/runbooks.js'
import type { HostCommand, MemberCommand, Operation } from './schedule/schedule.js'
import { showHostCommand } from './schedule/show.js'
import type { Server } from './ensemble/server.js'
import { connectIdly, flood } from './clients/silent-connections.js'
import { readSlowly } from './clients/slow-reader.js'
import { Workload } from './clients/workload.js'
import { DataFaults } from './faults/data-faults.js'
import { DiskImages } from './faults/disk-images.js'
import { deposeLeader, isolateLeader, killLeader } from './faults/leader-faults.js'

/** The time for which a check waits for a server that need not serve. It suffices for an election. */
const ATTEMPT_MS = 3000
/** Closing sessions may cause more snapshots, which take seconds with small limits. A purge then follows. */
const PURGE_LIMIT_MS = 60_000
/** The number of clients that share the writes of a command in the background. */
const BACKGROUND_SESSIONS = 3

/** Commands that the summary omits. Their results have lines of their own. */
const OMITTED_FROM_SUMMARY: readonly HostCommand['kind'][] = [
  ...(['advance', 'awaitJoin', 'awaitMoment', 'write', 'sync', 'check', 'repair'] as const),
  ...(['settle', 'killLeader'] as const),
]

/** Plays one schedule. */
export class Runner {
  readonly workload: Workload
  private readonly roaming: Roaming
  private readonly dataFaults: DataFaults
  private readonly images: DiskImages
  /** One description per command that has started. */
  readonly descriptions: string[] = []

  /**
   * @param network the view of the clients' machine
   * @param operator defined only for a generated ensemble
   */
  constructor(
    private readonly ensemble: Ensemble,
    private readonly network: Network,
    private readonly operator: MemberOperator | undefined,
    private readonly procedures: Procedures,
  ) {
    this.workload = new Workload(ensemble, network)
    this.roaming = new Roaming(ensemble, network)
    this.dataFaults = new DataFaults(ensemble, network, this.workload, operator)
    this.images = new DiskImages(ensemble)
  }

  async play(): Promise<void> {
    const { ensemble } = this
    await this.bootstrap()
    // A client repeats a handshake that outlasts its timeout, and each one creates a session. With slow disks, the
    // clients of locks would therefore never let the servers become idle.
    let hasSlowDisks = false
    const lockNetwork = openingSessionsIf(this.network, () => !hasSlowDisks)
    const contenders = new Contenders(ensemble, lockNetwork)
    if (ensemble.schedule.hasLocks === true) {
      competeForLocks(ensemble, lockNetwork)
      contenders.start()
    }
    for (const command of ensemble.schedule.commands) await this.perform(command)
    contenders.stop()
    const { final } = ensemble.schedule
    if (final !== undefined) {
      if (!ensemble.isQuorum(completeMembers(ensemble))) await this.settle()
      hasSlowDisks = final.hasSlowDisks === true
      await new FinalPhase(ensemble, this.network, this.workload, final).run()
      hasSlowDisks = false
    }
    await this.settle()
    await contenders.check()
    await this.roaming.check()
    await checkNewPasswords(ensemble, this.network)
    await checkCounters(ensemble, this.network, ensemble.members())
    await this.checkDisks()
    await checkBackgroundTasks(ensemble)
    const { recipes } = ensemble.schedule
    if (recipes !== undefined) await runRecipes(ensemble, this.network, recipes)
  }

  /** Installs and starts the members. A declaration lets a majority start, but only without reconfiguration. */
  private async bootstrap(): Promise<void> {
    const { ensemble } = this
    if (this.operator === undefined) for (const server of ensemble.servers) await ensemble.install(server)
    else await this.operator.provision()
    const { firstCut: operations, hasEarlyJoiners, isDeclared, voters } = ensemble.schedule
    const present = ensemble.deployed().filter(({ isMissing }) => !isMissing)
    if (isDeclared) for (const { machine } of present) machine.disk.put(INITIALIZE, new Uint8Array(0))
    const installed = hasEarlyJoiners ? ensemble.deployed() : ensemble.members()
    const first = isDeclared && ensemble.isStatic ? ensemble.voters().slice((voters - 1) >> 1) : installed
    for (const server of first) server.start()
    if (operations !== undefined) {
      const group = first.map(({ id }) => id).filter((id) => id === voters || ensemble.loop.random.below(2) === 0)
      await stop(ensemble, { group, how: 'powerCut', operations })
      for (const server of first) server.start()
    }
    const isServing = await this.workload.prepare(recoveryLimitMs(ensemble))
    for (const server of ensemble.members()) server.start()
    if (isServing) await this.read(ensemble.members())
    else ensemble.log.report('NO-RECOVERY', 'the new ensemble does not serve')
  }

  /** Records a command. `effect` is its description, or undefined if it has no effect. */
  private record(command: HostCommand, effect: string | undefined): void {
    this.descriptions.push(effect ?? `${showHostCommand(command)} (no effect)`)
    if (effect !== undefined && !OMITTED_FROM_SUMMARY.includes(command.kind))
      this.ensemble.log.note('essential', effect)
  }

  private async perform(command: HostCommand): Promise<void> {
    const { ensemble } = this
    if (command.kind === 'damage' || command.kind === 'replaceData') {
      this.record(command, await this.dataFaults.damage(command, this.descriptions.length))
      return
    }
    if (command.kind === 'setTimeouts' || command.kind === 'saveImage' || command.kind === 'revertDisk') {
      this.record(command, this.changeFiles(command) ? showHostCommand(command) : undefined)
      return
    }
    if (command.kind === 'operate') return this.operate(command)
    if (command.kind === 'member') {
      this.changeMembers(command)
      return
    }
    const isRefused = command.kind === 'setMembers' && !canReconfigure(ensemble, command)
    this.record(command, isRefused ? undefined : showHostCommand(command))
    switch (command.kind) {
      case 'advance':
        return ensemble.loop.sleep(command.ms)
      case 'start':
        for (const server of ensemble.deployed()) if (command.group.includes(server.id)) server.start()
        return
      case 'stop':
        return stop(ensemble, command)
      case 'write': {
        const written = this.workload.write(
          command.count,
          command.bytes,
          command.isBackground ? BACKGROUND_SESSIONS : 1,
        )
        return command.isBackground ? undefined : written
      }
      case 'roam':
        return void this.roaming.roam(command.count)
      case 'readSlowly':
        return readSlowly(ensemble, this.network, command.ms)
      case 'isolateLeader':
        return isolateLeader(ensemble, this.workload, command.count)
      case 'sync':
        for (const server of ensemble.servers) if (server.isRunning) void this.workload.sync(server, command.count)
        return
      case 'deposeLeader':
        return deposeLeader(ensemble, this.workload)
      case 'awaitJoin':
        return awaitJoin(ensemble, command)
      case 'awaitMoment':
        return this.operator?.awaitMoment(command.moment)
      case 'installElsewhere':
        return this.operator?.installElsewhere()
      case 'settle':
        return this.settle()
      case 'killLeader':
        killLeader(ensemble)
        return
      case 'diverge':
        for (const server of ensemble.select([command.server])) await this.dataFaults.diverge(server)
        return
      case 'flood':
        for (const server of ensemble.select([command.server])) await flood(ensemble, this.network, server)
        return
      case 'check':
        for (const server of ensemble.servers) connectIdly(ensemble, this.network, server)
        if ((await this.read(serversThatMustServe(ensemble))) || command.orStartAll !== true) return
        ensemble.log.note('essential', 'no server serves, so the operator starts all')
        for (const server of ensemble.members()) server.start()
        await this.read(serversThatMustServe(ensemble))
        return
      case 'setMembers':
        if (!isRefused) void reconfigure(ensemble, this.network, command)
        return
      case 'repair':
        inject(ensemble, command)
        for (const server of ensemble.select([command.server])) await intervene(ensemble, server)
        return
      default:
        inject(ensemble, command)
    }
  }

  /** Returns whether the command has had an effect. */
  private changeFiles(
    command: Extract<HostCommand, { readonly kind: 'setTimeouts' | 'saveImage' | 'revertDisk' }>,
  ): boolean {
    const [server] = this.ensemble.select([command.server])
    if (server === undefined) return false
    if (command.kind === 'setTimeouts') return setTimeouts(this.ensemble, server, command.timeouts)
    return command.kind === 'saveImage' ? this.images.save(server) : this.images.revert(server)
  }

  /** Ends the faults, and follows a runbook if it applies. Every member must serve afterwards. */
  private async operate(command: Operation): Promise<void> {
    const { ensemble, network, operator, workload } = this
    // A replay needs this command even if a violation precedes the runbook.
    this.record(command, undefined)
    await this.settle()
    const [server] = ensemble.select([command.server])
    const isDamaged = ensemble.members().some((each) => each.isDamaged)
    if (server === undefined || isDamaged || !isApplicable(ensemble, command)) return
    this.descriptions.pop()
    this.record(command, showHostCommand(command))
    this.images.clear()
    const commands = new DataCommands(ensemble, this.procedures, command.commandFaults)
    await RUNBOOKS[command.runbook]({ ...command, commands, ensemble, network, operator, server, workload })
    await this.read(ensemble.members())
  }

  private changeMembers(command: MemberCommand): void {
    const { ensemble, operator } = this
    const canRun = ensemble.requested.length === 0 && operator?.canRun(command) === true
    this.record(command, canRun ? showHostCommand(command) : undefined)
    if (canRun) void operator.run(command)
  }

  /** Reads from every running server, and checks `required`, whose faults have ended. Returns whether any serves. */
  private async read(required: readonly Server[]): Promise<boolean> {
    const { ensemble, workload } = this
    const running = ensemble.servers.filter(({ isEnabled }) => isEnabled)
    const { membership } = ensemble
    const members = ensemble.members()
    const results = await Promise.all(
      running.map((each) =>
        required.includes(each) ? workload.expectService([each]) : workload.read(each, ATTEMPT_MS),
      ),
    )
    if (members.every((each) => results[running.indexOf(each)])) ensemble.servedMembership = membership
    await checkSnapshots(ensemble, workload, required)
    return results.includes(true)
  }

  /** Ends the faults, starts all members, and checks that they serve. */
  private async settle(): Promise<void> {
    const { ensemble, workload } = this
    const { log, loop } = ensemble
    log.note('essential', 'all faults end, and all servers start')
    inject(ensemble, { kind: 'heal' })
    for (const server of ensemble.servers) {
      inject(ensemble, { kind: 'repair', server: server.id })
      if (ensemble.deployed().includes(server)) server.start()
    }
    if (ensemble.servers.some(({ needsOperator }) => needsOperator)) await this.read([])
    for (const server of ensemble.servers) await intervene(ensemble, server)
    if (!(await loop.waitFor(() => ensemble.requested.length === 0, recoveryLimitMs(ensemble))))
      log.report('NO-RECOVERY', 'all servers run, but the reconfiguration does not succeed')
    await loop.waitFor(() => workload.writers === 0, Infinity)
    await this.read(ensemble.members())
  }

  /** Waits until each member has only the files that it needs. */
  private async checkDisks(): Promise<void> {
    const { ensemble } = this
    const { log, loop } = ensemble
    const acknowledged = [...this.workload.acknowledged.values()]
    for (const server of ensemble.members()) {
      const find = () => findWrongFiles(ensemble, server, acknowledged)
      const isAcceptable = (wrong = find()): boolean => wrong === undefined || wrong.excuse !== undefined
      await loop.waitFor(isAcceptable, PURGE_LIMIT_MS)
      const wrong = find()
      if (wrong !== undefined) reportUnless(log, wrong.excuse, 'DISK-USE', `server ${server.id} ${wrong.what}`)
    }
  }
}
