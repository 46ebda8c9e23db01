/**
 * Runs a schedule against whole production servers. This file checks what their users can see: the replies to clients,
 * exit codes, log events and the names of files. Replication hides one server's mistakes from its users, so contract/
 * also checks every step inside each server. final-phase.ts checks progress after the last command.
 */
import { changeMembers } from '../../src/admin/members/change-members.js'
import type { Network } from '../../src/host/host.js'
import type { RunReport } from '../checks/report.js'
import { checkWithZxids } from '../../model/consistency/check.js'
import { checkFreshness } from '../../model/consistency/checkers/freshness.js'
import { showCall } from '../../model/consistency/history/history.js'
import { all } from '../../model/consistency/verdict.js'
import { syncSituations, watchSyncs } from '../checks/sync-situations.js'
import { diagram } from '../world/reports/diagram.js'
import { hashOf } from '../world/reports/fingerprint.js'
import { renderNarrative } from '../world/reports/narrative.js'
import type { Violation } from '../world/state.js'
import { Contenders } from './clients/contenders.js'
import { checkContract } from './checks/contract/contract.js'
import { checkCounters } from './checks/counters.js'
import {
  damageFiles,
  excuseForForeignData,
  excuseForReplacement,
  excuseForServer,
  replaceData,
} from './ensemble/damage.js'
import { Ensemble } from './ensemble/ensemble.js'
import { EventLoop, TooLong } from './system/event-loop.js'
import type { Excuse } from './ensemble/excuses.js'
import { FinalPhase } from './checks/final-phase.js'
import { inject } from './ensemble/inject.js'
import { competeForLocks } from './clients/lock.js'
import type { Machine } from './system/machine.js'
import { INITIALIZE } from './ensemble/installation.js'
import { MemberOperator, type Procedure } from './operator/member-operator.js'
import { SimulatedNetwork } from './system/network.js'
import { awaitJoin, canReconfigure, intervene, reconfigure, stop } from './operator/operator.js'
import { checkNewPasswords, checkOldPasswords } from './checks/passwords.js'
import { completeMembers, findWrongFiles, recoveryLimitMs, serversThatMustServe } from './ensemble/promises.js'
import { Roaming } from './clients/roaming.js'
import { reportUnless, RunLog, SILENT } from './ensemble/run-log.js'
import { isApplicable, RUNBOOKS } from './operator/runbooks.js'
import type { HostCommand, HostSchedule, MemberCommand, Operation } from './schedule/schedule.js'
import { showHostCommand } from './schedule/schedule.js'
import type { HostPatch, Server } from './ensemble/server.js'
import { connectIdly, flood } from './clients/silent-connections.js'
import { readSlowly } from './clients/slow-reader.js'
import { Workload } from './clients/workload.js'

export interface HostRun {
  /** The schedule without the commands that a violation has prevented. It replays this run. */
  readonly schedule: HostSchedule
  readonly violation: Violation | undefined
  /** The number of acknowledged creations. */
  readonly commits: number
  /** The names of the `hostProbes` that the run has reached. */
  readonly reached: ReadonlySet<string>
  /** The number of times that the run has used each excuse. */
  readonly excused: ReadonlyMap<Excuse, number>
  readonly report: RunReport
}

/**
 * Runs the commands and the final phase, ends all faults and checks the ensemble. The result depends only on the arguments.
 * Only one run may be active in a process.
 * @param view `outside` omits the checks inside the servers, which would preempt a test of the other checks
 * @param procedure the loop of `zab member`, or one with an injected bug
 */
export const runHostSchedule = async (
  schedule: HostSchedule,
  patch?: HostPatch,
  view: 'inside' | 'outside' = 'inside',
  procedure: Procedure = changeMembers,
): Promise<HostRun> => {
  const loop = new EventLoop(schedule.seed)
  const log = new RunLog(loop)
  const network = new SimulatedNetwork(loop, (schedule.networkMicros ?? 500) / 1000)
  const ensemble = new Ensemble(network, schedule, log, 'example', patch)
  network.slowdown = ensemble.slowdown
  network.onFirewallDrop = (from, to, port) =>
    log.note('helpful', `a firewall drops a packet from ${from.name} to ${to.name} on an old connection (port ${port})`)
  const clients = network.addNode('client')
  if (view === 'inside') ensemble.hooks.push(checkContract(ensemble))
  ensemble.hooks.push(checkOldPasswords(ensemble))
  ensemble.hooks.push({ beforeEffects: watchSyncs((situation) => log.reach(syncSituations[situation])) })
  const operator = schedule.isGenerated && new MemberOperator(ensemble, procedure)
  const runner = new Runner(ensemble, network.viewOf(clients, loop.main), operator)
  await loop
    .run(() => runner.play())
    .catch((error: unknown) => {
      if (error instanceof TooLong) log.report('UNKNOWN', String(error))
      else log.report('TOTAL', error instanceof Error ? (error.stack ?? '') : String(error))
    })
  if (log.violation === undefined) {
    const history = runner.workload.history()
    const verdict = all([checkWithZxids(history), checkFreshness(history)])
    if (verdict.kind === 'Violation')
      log.report(verdict.clause, [verdict.what, ...verdict.calls.map(showCall)].join('\n'))
    if (verdict.kind === 'Inconclusive') log.report('UNKNOWN', verdict.why)
  }
  const { excused, items, reached, violation } = log
  const { descriptions, workload } = runner
  const servers = ensemble.servers.map(({ id }) => id)
  const report: RunReport = {
    violation,
    servers,
    items,
    durationMs: Math.round(loop.nowMs),
    steps: loop.steps,
    // A violation may contain a stack trace, which depends on the build.
    fingerprint:
      hashOf(JSON.stringify([loop.steps, loop.nowMs, items.filter((item) => !('isViolation' in item))])) >>> 0,
    commands: descriptions,
    summary: renderNarrative(items),
    diagram: diagram(servers, items),
  }
  const executed = { ...schedule, commands: schedule.commands.slice(0, descriptions.length) }
  return { schedule: executed, violation, commits: workload.acknowledged.size, reached, excused, report }
}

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

class Runner {
  readonly workload: Workload
  private readonly roaming: Roaming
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
  ) {
    this.workload = new Workload(ensemble, network)
    this.roaming = new Roaming(ensemble, network)
  }

  async play(): Promise<void> {
    const { ensemble } = this
    await this.bootstrap()
    const contenders = new Contenders(ensemble, this.network)
    if (ensemble.schedule.hasLocks === true) {
      competeForLocks(ensemble, this.network)
      contenders.start()
    }
    for (const command of ensemble.schedule.commands) await this.perform(command)
    contenders.stop()
    const { final } = ensemble.schedule
    if (final !== undefined) {
      if (!ensemble.isQuorum(completeMembers(ensemble))) await this.settle()
      await new FinalPhase(ensemble, this.network, this.workload, final).run()
    }
    await this.settle()
    await contenders.check()
    await this.roaming.check()
    await checkNewPasswords(ensemble, this.network)
    await checkCounters(ensemble, this.network, ensemble.members())
    await this.checkDisks()
  }

  /** Installs and starts the members. A declaration lets a majority start, but only without reconfiguration. */
  private async bootstrap(): Promise<void> {
    const { ensemble } = this
    for (const server of ensemble.servers) await ensemble.install(server)
    const { firstCut: operations, hasEarlyJoiners, isDeclared, voters } = ensemble.schedule
    if (isDeclared) for (const { machine } of ensemble.deployed()) machine.disk.put(INITIALIZE, new Uint8Array(0))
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
      this.record(command, await this.damage(command))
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
        return this.isolateLeader(command.count)
      case 'sync':
        for (const server of ensemble.servers) if (server.isRunning) void this.workload.sync(server, command.count)
        return
      case 'deposeLeader':
        return this.deposeLeader()
      case 'awaitJoin':
        return awaitJoin(ensemble, command)
      case 'awaitMoment':
        return this.operator?.awaitMoment(command.moment)
      case 'settle':
        return this.settle()
      case 'killLeader':
        this.killLeader()
        return
      case 'diverge':
        for (const server of ensemble.select([command.server])) await this.diverge(server)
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

  /** Ends the faults, and follows a runbook if it applies. Every member must serve afterwards. */
  private async operate(command: Operation): Promise<void> {
    const { ensemble, network, workload } = this
    // A replay needs this command even if a violation precedes the runbook.
    this.record(command, undefined)
    await this.settle()
    const [server] = ensemble.select([command.server])
    const isDamaged = ensemble.members().some((each) => each.isDamaged)
    if (server === undefined || isDamaged || !isApplicable(ensemble, command)) return
    this.descriptions.pop()
    this.record(command, showHostCommand(command))
    await RUNBOOKS[command.runbook]({ ...command, ensemble, network, server, workload })
    await this.read(ensemble.members())
  }

  private changeMembers(command: MemberCommand): void {
    const { ensemble, operator } = this
    const canRun = ensemble.requested.length === 0 && operator?.canRun(command) === true
    this.record(command, canRun ? showHostCommand(command) : undefined)
    if (canRun) void operator.run(command)
  }

  /** Damages a server, unless that exceeds the promise. Returns a description of the effect, if there is any. */
  private async damage(
    command: Extract<HostCommand, { readonly kind: 'damage' | 'replaceData' }>,
  ): Promise<string | undefined> {
    const { ensemble } = this
    const [server] = ensemble.select([command.server])
    if (server === undefined || server.isMissing || this.isExcused(excuseForServer(ensemble, server))) return undefined
    if (command.kind === 'replaceData') {
      const [peer] = ensemble.select(command.peer === undefined ? [] : [command.peer])
      if (command.peer !== undefined && (peer === undefined || peer === server)) return undefined
      if (command.isReinstalled && ensemble.requested.length > 0) return undefined
      if (this.isExcused(excuseForReplacement(server, peer))) return undefined
      const { foreignEpoch } = command
      const [firstWrite] = this.workload.acknowledged.values()
      if (foreignEpoch !== undefined && this.isExcused(excuseForForeignData(ensemble, firstWrite))) return undefined
      const foreign = foreignEpoch === undefined ? undefined : await this.runOtherEnsemble(foreignEpoch, server)
      server.stop('kill')
      server.hasForeignData = foreign !== undefined || peer?.hasForeignData === true
      server.noteDamage()
      await replaceData(server, foreign ?? peer?.machine)
      if (command.isReinstalled) await this.operator?.workstation.install(server)
      return showHostCommand(command)
    }
    const state = server.isRunning ? (command.isLive ? 'running' : 'killed') : 'stopped'
    if (command.isLive !== true) server.stop('kill')
    const changes = await damageFiles(ensemble, server, command.files)
    if (changes.length > 0) return `on the ${state} server ${server.id}, ${changes.join(' and ')}`
    return state === 'killed' ? `kill server ${server.id}` : undefined
  }

  private leader(): Server | undefined {
    return this.ensemble.servers.find(({ state }) => state?.service.kind === 'Leader')
  }

  private killLeader(): void {
    const leader = this.leader()
    if (leader === undefined) return
    this.ensemble.log.note('essential', `kill leader ${leader.id}`)
    leader.stop('kill')
  }

  private async isolateLeader(count: number): Promise<void> {
    const { ensemble } = this
    const leader = this.leader()
    if (leader === undefined) return
    ensemble.log.note('essential', 'is the leader', leader.id)
    await this.workload.writeAfter(leader, count, () => inject(ensemble, { kind: 'isolate', server: leader.id }))
  }

  private async deposeLeader(): Promise<void> {
    const { ensemble } = this
    const leader = this.leader()
    const followers = ensemble.voters().filter((each) => each !== leader)
    const follower = followers.find(({ isServing }) => isServing)
    if (leader === undefined || follower === undefined) return
    ensemble.log.note('essential', 'is the leader', leader.id)
    await this.workload.returnToDeposed(leader, follower, () => {
      inject(ensemble, { kind: 'partition', group: followers.map(({ id }) => id) })
      for (const socket of followers.flatMap(({ machine }) => [...machine.node.sockets]))
        if (socket.peer?.node === leader.machine.node) socket.abort()
    })
  }

  /** Lets the server diverge during a write, unless that exceeds the promise. */
  private async diverge(server: Server): Promise<void> {
    server.confirmDivergence = () => !this.isExcused(excuseForServer(this.ensemble, server))
    await this.workload.write(1, 1, 1)
    server.confirmDivergence = undefined
  }

  /** Counts the excuse, if there is one. */
  private isExcused(excuse: Excuse | undefined): boolean {
    return excuse !== undefined && this.ensemble.log.excuse(excuse)
  }

  /**
   * Runs another ensemble until it reaches an epoch, and returns the machine whose data the victim gets. Without an
   * `ensembleId`, that data must name the victim and enough voters, or the victim would notice the mistake at its start.
   */
  private async runOtherEnsemble(epoch: number, victim: Server): Promise<Machine | undefined> {
    const { membership, network, schedule } = this.ensemble
    const [voters, source] = schedule.lacksId ? [Math.max(membership.voters.length, victim.id), victim.id] : [2, 1]
    const other = new Ensemble(
      network,
      { ...schedule, voters, observers: 0, joiners: 0 },
      SILENT,
      `other${this.descriptions.length}`,
    )
    const workload = new Workload(other, this.network)
    for (const server of other.servers) await other.install(server)
    for (let count = 0; count < epoch; count += 1) {
      for (const server of other.servers) server.start()
      await workload.prepare(recoveryLimitMs(other))
      await workload.expectService(other.select([source]))
      await stop(other, { group: other.membership.voters })
    }
    return other.servers[source - 1]?.machine
  }

  /** Reads from every running server, and reports those of `required` that do not serve. Returns whether any serves. */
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
