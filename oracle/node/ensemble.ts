/** An ensemble of nodes with its simulated machines. It executes commands, and checks what the nodes deliver. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { makeClock } from '../../simulation/world/clock.js'
import type { Command, Milestone } from '../../simulation/world/command.js'
import { showCommand } from '../../simulation/world/command.js'
import type { Random } from '../../simulation/world/random.js'
import { makeRandom } from '../../simulation/world/random.js'
import type { Violation } from '../../simulation/world/state.js'
import type { Schedule } from '../../simulation/checks/schedule.js'
import type { NodeFeature } from '../../simulation/schedules/node-steps.js'
import { FIXED_LEADER, messageFaults } from '../../simulation/schedules/node-steps.js'
import type { Stage } from '../../simulation/schedules/stages.js'
import { STAGE } from '../../simulation/schedules/stages.js'
import type { ServerId } from '../../src/core/configuration.js'
import { plainLines } from '../../src/text/plain-text.js'
import { Claims } from './claims.js'
import { Network } from './network.js'
import type { Finding } from './properties.js'
import { checksDurability, isEarlySign, showList } from './properties.js'
import { Proposals } from './proposals.js'
import type { NodeAction, NodeEvent, Nodes } from './protocol.js'
import { deliveredBy, makeResponseReader, NODE_FAILED, quote, recordsIn, STOPPED } from './protocol.js'
import { Readers } from './readers.js'
import { Values } from './values.js'

/** An entry in the record of a run. */
export type Entry = { readonly atMs: number } & (
  | { readonly kind: 'step'; readonly server: ServerId; readonly event: NodeEvent; readonly actions: Actions }
  | { readonly kind: 'note'; readonly text: string }
  | { readonly kind: 'drop'; readonly from: ServerId; readonly to: ServerId; readonly message: unknown }
  | { readonly kind: 'crash'; readonly server: ServerId; readonly kept: number; readonly lost: readonly unknown[] }
)

export type StepEntry = Extract<Entry, { readonly kind: 'step' }>

type Actions = readonly NodeAction[]
type Crash = Extract<Command, { readonly kind: 'crash' }>

interface Process {
  readonly features: Set<NodeFeature>
  finishSync?: (() => void) | undefined
  /** Present during a pause: the timers and the fsync that have become due. */
  overdue?: (() => void)[] | undefined
}

interface Machine {
  readonly id: ServerId
  /** The running process, or undefined after a crash. Its timers and fsyncs end with it. */
  process: Process | undefined
  /** A record can only contain the values that were `submitted` before it. */
  records: { readonly record: unknown; readonly submitted: number }[]
  /** The number of records that survive every crash. */
  durable: number
  diskFactor: number
  pendingCrash: Crash | undefined
  /** The number of records until the one that a `crashAtWrite` loses, inclusive. It is 0 without that command. */
  writesUntilCrash: number
}

/** A run that exceeds one of these limits has no verdict. They bound its time and memory. */
const MAX_STEPS = 200_000
const MAX_CHARACTERS = 50_000_000
const MAX_SYNC_MS = 5
/** After a pause, the overdue timers take up to this long, so that they fire before or after the waiting messages. */
const MAX_WAKING_MS = 10

export class Ensemble {
  readonly clock = makeClock()
  readonly servers: readonly ServerId[]
  readonly entries: Entry[] = []
  readonly values: Values
  readonly claims: Claims
  readonly network: Network
  violation: Violation | undefined
  /** Whether the program may stall for a server that has never joined, and whether it has done so. */
  firstStart: 'MustProgress' | 'MayStall' | 'HasStalled' = 'MustProgress'
  /** A violation that did not end the run, with the entries up to it. */
  earlySign: { readonly violation: Violation; readonly entries: readonly Entry[] } | undefined
  isAbandoned = false
  lastDiskStepMs = 0
  /** The time of the last `crashAtWrite`, which can strike while progress is required. */
  lastRebootMs = 0
  longestTimerMs = 0
  longestRecoveryMs = 0

  private readonly random: Random
  /** Present once clients read. */
  private readers: Readers | undefined
  private readonly proposals = new Proposals()
  private readonly machines: ReadonlyMap<ServerId, Machine>
  private readonly readResponse: ReturnType<typeof makeResponseReader>
  /** The event that the clock has just produced. Handling it is asynchronous, so the clock cannot do that. */
  private readonly due: (readonly [ServerId, NodeEvent])[] = []
  /** For each kind of moment at which a schedule can aim a fault, the server of each such step so far. */
  private readonly reached: Record<Milestone, ServerId[]> = {
    diskStep: [],
    writes: [],
    broadcast: [],
    epoch: [],
    delivery: [],
    commit: [],
  }
  private steps = 0
  private characters = 0

  constructor(
    private readonly nodes: Nodes,
    private readonly stage: Stage,
    { seed, voters }: Pick<Schedule['options'], 'seed' | 'voters'>,
    private readonly isOver: () => boolean,
  ) {
    this.servers = Array.from({ length: voters }, (_, index) => index + 1)
    // The course teaches ZAB, so its earlier stages always check primary order.
    this.values = new Values(stage !== STAGE.everything)
    this.random = makeRandom(seed)
    this.claims = new Claims(this.values)
    this.network = new Network(this.clock, this.random, {
      emit: (server, event) => this.due.push([server, event]),
      onDrop: (from, to, message) => this.entries.push({ kind: 'drop', atMs: this.clock.nowMs(), from, to, message }),
      toleratedBy: (server) => messageFaults.filter((name) => this.hasDeclared(server, name)),
      isPaused: (server) => this.isPaused(server),
    })
    this.readResponse = makeResponseReader(voters)
    this.machines = new Map(
      this.servers.map((id) => [
        id,
        {
          id,
          process: undefined,
          records: [],
          durable: 0,
          diskFactor: 1,
          pendingCrash: undefined,
          writesUntilCrash: 0,
        },
      ]),
    )
  }

  // --- commands

  async run(command: Command): Promise<void> {
    if (this.hasEnded()) return
    if (command.kind === 'advance') return this.advance(command.ms)
    if (command.kind === 'next') return this.next(command.count)
    if (command.kind === 'request') return command.action.op === 'getData' ? this.startReads() : this.submit()
    if (command.kind === 'restart') return this.restart(command.server)
    this.inject(command)
  }

  private inject(command: Command): void {
    if (command.kind === 'pause') return this.pause(command.server, command.ms)
    if (command.kind === 'repair') return this.resume(command.server)
    const machine = 'server' in command ? this.machines.get(command.server) : undefined
    if (command.kind === 'crashAtWrite') {
      if (machine !== undefined) machine.writesUntilCrash = command.write
      return
    }
    if (command.kind === 'slowDisk' && command.factor === machine?.diskFactor) return
    if (command.kind === 'slowDisk' && command.factor === 1)
      this.note(`the disk of server ${command.server} has its normal speed again`)
    else if (command.kind !== 'crash') this.note(showCommand(command))
    if (machine !== undefined && command.kind === 'slowDisk') this.setDiskSpeed(machine, command.factor)
    else if (machine !== undefined && command.kind === 'crash') this.scheduleCrash(machine, command)
    else this.network.inject(command, this.servers)
  }

  /** Resets the readers' limit per command. Call it before each command, including a wait for a milestone. */
  beginCommand(): void {
    this.readers?.beginCommand()
  }

  /** Gives all processes, disks and links their normal speed, and cancels the crashes that have not happened yet. */
  endSlowness(): void {
    for (const id of this.servers) this.resume(id)
    if (this.hasEnded() || this.isHealthy(this.servers)) return
    this.note('all disks and links have their normal speed again')
    this.network.endSlowness()
    for (const machine of this.machines.values()) {
      machine.pendingCrash = undefined
      this.setDiskSpeed(machine, 1)
    }
  }

  /** Connects and starts all servers. */
  async repair(): Promise<void> {
    if (this.hasEnded() || this.connectedMajority().length === this.servers.length) return
    this.note('all faults end')
    this.network.heal()
    for (const id of this.servers) await this.restart(id)
  }

  /** Returns the running servers that reach each other, if they are a majority that no other server can disturb. */
  connectedMajority(): readonly ServerId[] {
    const running = this.servers.filter((id) => this.isAwake(id))
    const groups = running.map((one) => running.filter((other) => !this.network.isCut(one, other)))
    const isClosed = (group: readonly ServerId[]): boolean =>
      group.every((one) =>
        running.every((other) =>
          [this.network.isCut(one, other), this.network.isCut(other, one)].every(
            (isCut) => isCut !== group.includes(other),
          ),
        ),
      )
    const canLead = (group: readonly ServerId[]): boolean =>
      this.stage >= STAGE.election || group.includes(FIXED_LEADER)
    return groups.find((group) => 2 * group.length > this.servers.length && canLead(group) && isClosed(group)) ?? []
  }

  /** Returns whether these servers have disks and links of normal speed, and are not about to crash. */
  isHealthy(servers: readonly ServerId[]): boolean {
    const machines = servers.flatMap((id) => this.machines.get(id) ?? [])
    return (
      !this.network.isSlow() &&
      !this.servers.some((id) => this.isPaused(id)) &&
      machines.every(({ diskFactor, pendingCrash }) => diskFactor === 1 && pendingCrash === undefined)
    )
  }

  countOf(milestone: Milestone, server?: ServerId): number {
    const servers = this.reached[milestone]
    return (server === undefined ? servers : servers.filter((each) => each === server)).length
  }

  /** Lets time pass, but stops after the step that makes `isDone` true. */
  async advance(ms: number, isDone = (): boolean => false): Promise<void> {
    const untilMs = this.clock.nowMs() + ms
    while (!this.hasEnded() && !isDone() && this.clock.runNext(untilMs)) await this.handleDue()
  }

  /** Advances until the nodes have handled `count` events, or until nothing is scheduled. */
  private async next(count: number): Promise<void> {
    const end = this.steps + count
    while (!this.hasEnded() && this.steps < end && this.clock.runNext(this.clock.nextEventMs() ?? 0))
      await this.handleDue()
  }

  private async handleDue(): Promise<void> {
    for (const [server, event] of this.due.splice(0)) await this.step(server, event)
  }

  /** Submits a different value to each server, because the simulator does not know which servers lead. */
  async submit(isDone = (): boolean => false, servers = this.servers): Promise<void> {
    for (const id of servers)
      if (this.isAwake(id) && !isDone()) await this.step(id, { type: 'submit', value: this.values.submit() })
    await this.read(this.servers)
  }

  hasReaders(): boolean {
    return this.readers !== undefined
  }

  private startReads(): Promise<void> {
    this.readers ??= new Readers(this.servers, this.values, this.claims, this.random)
    return this.read(this.servers)
  }

  private async read(servers: readonly ServerId[]): Promise<void> {
    for (const id of this.readers === undefined ? [] : servers)
      if (this.isAwake(id) && this.hasDeclared(id, 'reads'))
        await this.step(id, { type: 'read', id: this.claims.beginRead(id) })
  }

  // --- processes and disks

  private hasDeclared(id: ServerId, feature: NodeFeature): boolean {
    return this.machines.get(id)?.process?.features.has(feature) === true
  }

  private isPaused(id: ServerId): boolean {
    return this.machines.get(id)?.process?.overdue !== undefined
  }

  private isAwake(id: ServerId): boolean {
    return this.machines.get(id)?.process !== undefined && !this.isPaused(id)
  }

  private pause(id: ServerId, ms: number): void {
    const process = this.machines.get(id)?.process
    if (process === undefined || this.isPaused(id) || !this.hasDeclared(id, 'reads')) return
    const overdue: (() => void)[] = []
    process.overdue = overdue
    this.note(`server ${id} pauses`)
    this.clock.schedule(ms, () => {
      if (this.machines.get(id)?.process?.overdue === overdue) this.resume(id)
    })
  }

  /** Ends a pause. The first event is a read, because the process cannot know yet what it has missed. */
  private resume(id: ServerId): void {
    const process = this.machines.get(id)?.process
    const overdue = process?.overdue
    if (process === undefined || overdue === undefined || this.hasEnded()) return
    process.overdue = undefined
    this.note(`server ${id} continues`)
    this.clock.schedule(0, () => {
      if (this.isAwake(id) && this.hasDeclared(id, 'reads'))
        this.due.push([id, { type: 'read', id: this.claims.beginRead(id) }])
    })
    const wakingMs = this.random.between(0, MAX_WAKING_MS)
    for (const task of overdue) this.scheduleFor(process, wakingMs, task)
    this.network.release()
  }

  /** Runs the task after this time, or else after the pause of the process. */
  private scheduleFor(process: Process | undefined, afterMs: number, task: () => void): void {
    this.clock.schedule(afterMs, () => (process?.overdue === undefined ? task() : process.overdue.push(task)))
  }

  async start(id: ServerId): Promise<void> {
    const machine = this.machines.get(id)
    if (machine === undefined) return
    machine.process = { features: new Set() }
    this.values.clear(id)
    const seed = this.random.below(2 ** 31)
    await this.step(id, {
      type: 'start',
      id,
      servers: this.servers,
      seed,
      records: machine.records.map(({ record }) => record),
    })
  }

  /** Starts a crashed server on new connections, or cancels the pending crash of a running server. */
  private async restart(id: ServerId): Promise<void> {
    const machine = this.machines.get(id)
    if (machine === undefined || this.hasEnded()) return
    machine.pendingCrash = undefined
    if (machine.process !== undefined) return
    this.note(`server ${id} restarts`)
    for (const peer of this.servers) this.network.close(id, peer)
    await this.start(id)
  }

  private scheduleCrash(machine: Machine, crash: Crash): void {
    if (machine.process === undefined) return
    if (crash.at === undefined && crash.effect === undefined) this.crash(machine, crash)
    else machine.pendingCrash = crash
  }

  /** Stops the process. A prefix of its unsynced records survives. */
  private crash(machine: Machine, { loss }: Crash): void {
    const { records, durable } = machine
    // By default, the crash falls between two unsynced records if it can.
    const margin = records.length - durable > 1 ? 1 : 0
    const between = this.random.between(durable + margin, records.length - margin)
    const kept = { all: durable, none: records.length, some: between }[
      loss === 'all' || loss === 'none' ? loss : 'some'
    ]
    this.stop(machine, kept)
  }

  /** Stops the process, and keeps this number of its records. */
  private stop(machine: Machine, kept: number): void {
    const { id, records } = machine
    const lost = records.slice(kept).map(({ record }) => record)
    this.entries.push({ kind: 'crash', atMs: this.clock.nowMs(), server: id, kept, lost })
    machine.records = records.slice(0, kept)
    machine.durable = kept
    machine.process = undefined
    machine.pendingCrash = undefined
    for (const peer of this.servers) this.network.close(id, peer)
  }

  private async reboot(machine: Machine, kept: number): Promise<void> {
    this.lastRebootMs = this.clock.nowMs()
    this.stop(machine, kept)
    await this.restart(machine.id)
  }

  /** Starts an fsync of the records written so far, unless one is in progress. */
  private sync(machine: Machine): void {
    const { process } = machine
    const count = machine.records.length
    if (process === undefined || process.finishSync !== undefined || count === machine.durable) return
    const finish = (): void => {
      if (machine.process?.finishSync !== finish) return
      const crash = machine.pendingCrash
      process.finishSync = undefined
      if (crash?.at !== 'unsynced') machine.durable = count
      if (crash?.at === undefined) this.due.push([machine.id, { type: 'durable', count }])
      else this.crash(machine, crash)
    }
    process.finishSync = finish
    this.setDiskSpeed(machine, machine.diskFactor)
  }

  /**
   * Slows the disk by a factor. The fsync in progress ends no later than a new one would, so a command can end a stall.
   */
  private setDiskSpeed(machine: Machine, factor: number): void {
    machine.diskFactor = factor
    const finish = machine.process?.finishSync
    if (finish !== undefined) this.scheduleFor(machine.process, this.random.between(1, MAX_SYNC_MS) * factor, finish)
  }

  // --- steps

  /** Passes an event to a running server and performs its actions. */
  private async step(server: ServerId, event: NodeEvent): Promise<void> {
    const machine = this.machines.get(server)
    if (machine?.process === undefined || this.hasEnded()) return
    const all = await this.call(server, event)
    if (all === undefined) return
    // A crash within a step prevents the later sends and writes. The reports to the checker still count, so that their
    // position in the response does not matter.
    const crash = machine.pendingCrash
    const crashIndex = crash?.effect ?? Infinity
    const actions = all.filter(({ type }, index) => index < crashIndex || (type !== 'send' && type !== 'write'))
    this.entries.push({ kind: 'step', atMs: this.clock.nowMs(), server, event, actions })
    this.observe(server, event, actions)
    if (this.hasEnded()) return
    for (const action of actions) this.perform(machine, action)
    const writes = recordsIn(actions).length
    const lost = machine.writesUntilCrash === 0 ? 0 : writes - machine.writesUntilCrash + 1
    machine.writesUntilCrash = Math.max(0, machine.writesUntilCrash - writes)
    if (lost > 0) return this.reboot(machine, machine.records.length - lost)
    if (crash !== undefined && actions.length < all.length) this.crash(machine, crash)
    this.sync(machine)
    await this.read(this.readers?.after(server, event, actions) ?? [])
  }

  /** Checks a step, and counts the milestones that it reaches. */
  private observe(server: ServerId, event: NodeEvent, actions: Actions): void {
    const writes = recordsIn(actions).length
    if (writes > 1) this.reached.writes.push(server)
    if (writes > 0 || event.type === 'durable') {
      this.reached.diskStep.push(server)
      this.lastDiskStepMs = this.clock.nowMs()
    }
    const before = this.values.counts()
    const finding = this.values.check(server, actions) ?? this.checkDurability(server, actions)
    // An early sign does not end the run, so the claims of its step count too.
    const falseClaim = this.claims.check(server, actions)
    const after = this.values.counts()
    const reported = (['broadcast', 'epoch', 'delivery'] as const).filter((name) => after[name] > before[name])
    const guessed = this.values.hasBroadcasts() ? [] : this.proposals.observe(server, event, actions)
    for (const name of [...reported, ...guessed]) this.reached[name].push(server)
    for (const each of [finding, falseClaim]) if (each !== undefined) this.report(each)
  }

  /** Returns the node's actions, or ends the run and returns undefined. */
  private async call(server: ServerId, event: NodeEvent): Promise<Actions | undefined> {
    const line = JSON.stringify({ ...event, now: this.clock.nowMs() })
    const response = await this.nodes.call(server, line)
    // A program that hangs until the budget ends has still failed.
    this.isAbandoned = isLeft(response) ? response.left === STOPPED : this.isOver()
    this.characters += line.length + (isLeft(response) ? 0 : response.right.length)
    const actions = isLeft(response) ? response : this.readResponse(response.right)
    if (isLeft(actions))
      this.report({ clause: NODE_FAILED, what: describeFailure(this.nodes, server, line, actions.left) })
    else if (++this.steps > MAX_STEPS || this.characters > MAX_CHARACTERS)
      this.report({
        clause: 'UNKNOWN',
        what: `the run exceeded ${MAX_STEPS} events or ${MAX_CHARACTERS} characters. Look for a loop of messages or timers, or use longer timers`,
      })
    else return actions.right
    return undefined
  }

  private perform(machine: Machine, action: NodeAction): void {
    const { id, process } = machine
    switch (action.type) {
      case 'send':
        return this.network.send(id, action.to, action.message)
      case 'close':
        return this.network.close(id, action.peer)
      case 'write':
        return void machine.records.push({ record: action.record, submitted: this.values.counts().submission })
      case 'timer': {
        const { after, timer } = action
        this.longestTimerMs = Math.max(this.longestTimerMs, after)
        // Timers fire up to a tenth late. Exact timers could keep servers in lockstep, which real clocks never do.
        return this.scheduleFor(process, after + this.random.between(0, Math.ceil(after / 10)), () => {
          if (machine.process === process) this.due.push([id, { type: 'timer', timer }])
        })
      }
      case 'inconclusive':
        // The later lines are indented, so that none can pass for a line of the report.
        return this.report({
          clause: 'UNKNOWN',
          what: `server ${id}: ${plainLines(action.reason).replaceAll('\n', '\n  ')}`,
        })
      case 'declare':
        for (const feature of action.features) process?.features.add(feature)
        return
      case 'acknowledge':
      case 'refuse':
      case 'result':
      case 'lead':
      case 'broadcast':
      case 'deliver':
      case 'restore':
        return
    }
  }

  /** Adds a line to the record of the run. */
  note(text: string): void {
    this.entries.push({ kind: 'note', atMs: this.clock.nowMs(), text })
  }

  /** Reports a value that a power cut could lose, so that no schedule has to cut the power at that moment. */
  private checkDurability(server: ServerId, actions: Actions): Finding | undefined {
    if (!checksDurability(this.stage)) return undefined
    const lacking = (value: string) =>
      [...this.machines.values()].filter(
        ({ records, durable }) => (records[durable - 1]?.submitted ?? 0) < this.values.numberOf(value),
      )
    const delivered = actions.flatMap(deliveredBy)
    const acknowledged = actions.filter((action) => action.type === 'acknowledge').map(({ value }) => value)
    const value = [...delivered, ...acknowledged].find((each) => 2 * lacking(each).length >= this.servers.length)
    if (value === undefined) return undefined
    const verb = delivered.includes(value) ? 'delivers' : 'acknowledges'
    const others = lacking(value).map(({ id }) => id)
    return {
      clause: 'DURABILITY',
      what: `Server ${server} ${verb} ${value}, but servers ${showList(others)} do not have it on disk.`,
    }
  }

  report(finding: Finding): void {
    const violation = { ...finding, atMs: this.clock.nowMs() }
    if (isEarlySign(finding)) this.earlySign ??= { violation, entries: [...this.entries] }
    else this.violation ??= violation
  }

  hasEnded(): boolean {
    return this.violation !== undefined || this.isAbandoned
  }
}

/** Describes a program's failure to respond. Its standard error is indented, so that no line looks like a verdict. */
const describeFailure = (nodes: Nodes, server: ServerId, line: string, why: string): string => {
  const stderr = nodes.stderrOf(server).trimEnd()
  return [
    `the program of server ${server} ${why}`,
    `input: ${quote(line)}`,
    ...(stderr === '' ? [] : ['standard error:', stderr.replaceAll(/^/gm, '  ')]),
  ].join('\n')
}
