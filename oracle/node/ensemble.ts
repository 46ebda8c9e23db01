/** Runs a schedule on an ensemble of nodes, and checks what they deliver. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { makeClock } from '../../simulation/world/clock.js'
import type { Command } from '../../simulation/world/command.js'
import { showCommand } from '../../simulation/world/command.js'
import type { Random } from '../../simulation/world/random.js'
import { makeRandom } from '../../simulation/world/random.js'
import type { Schedule } from '../../simulation/checks/schedule.js'
import type { Violation } from '../../simulation/world/state.js'
import type { ServerId } from '../../src/core/configuration.js'
import { Network } from './network.js'
import type { NodeAction, NodeEvent, Nodes } from './protocol.js'
import { makeResponseReader, NODE_FAILED, quote, STOPPED } from './protocol.js'
import { Values } from './values.js'

/** An entry in the record of a run. */
export type Entry = { readonly atMs: number } & (
  | { readonly kind: 'step'; readonly server: ServerId; readonly event: NodeEvent; readonly actions: Actions }
  | { readonly kind: 'note'; readonly text: string }
)

type Actions = readonly NodeAction[]
type Crash = Extract<Command, { readonly kind: 'crash' }>

export interface NodeRun extends Schedule {
  readonly violation: Violation | undefined
  readonly entries: readonly Entry[]
  readonly durationMs: number
  /** The time from the end of the faults to the end of the run. */
  readonly recoveryMs: number
}

interface Machine {
  readonly id: ServerId
  /** The running process, or undefined after a crash. Its timers and fsyncs end with it. */
  process: { isSyncing: boolean } | undefined
  records: unknown[]
  /** The number of records that survive every crash. */
  durable: number
  diskFactor: number
  pendingCrash: Crash | undefined
}

/** Progress may take this long, or `PROGRESS_TIMERS` times the longest timer if that is longer. */
const PROGRESS_MS = 120_000
const PROGRESS_TIMERS = 30
/** A run that exceeds one of these limits has no verdict. They bound its time and memory. */
const MAX_STEPS = 200_000
const MAX_CHARACTERS = 50_000_000
const MAX_SYNC_MS = 5

/** Runs the commands, ends all faults and waits for progress. Resolves to undefined once `isOver` returns true. */
export const runNodes = async (
  nodes: Nodes,
  { options, commands }: Schedule,
  isOver: () => boolean = () => false,
): Promise<NodeRun | undefined> => {
  const ensemble = new Ensemble(nodes, options, isOver)
  for (const id of ensemble.servers) await ensemble.start(id)
  for (const command of commands) await ensemble.run(command)
  const faultsEndMs = ensemble.clock.nowMs()
  await ensemble.recover()
  const { violation, entries, isAbandoned, clock } = ensemble
  const durationMs = clock.nowMs()
  return isAbandoned
    ? undefined
    : { options, commands, violation, entries, durationMs, recoveryMs: durationMs - faultsEndMs }
}

/** Returns an error message if the program fails at its first event. That is an error of setup, and no violation. */
export const checkStart = async (nodes: Nodes, voters: number): Promise<string | undefined> => {
  const ensemble = new Ensemble(nodes, { seed: 1, voters }, () => false)
  await ensemble.start(1)
  return ensemble.violation?.clause === NODE_FAILED ? ensemble.violation.what : undefined
}

class Ensemble {
  readonly clock = makeClock()
  readonly servers: readonly ServerId[]
  readonly entries: Entry[] = []
  violation: Violation | undefined
  isAbandoned = false

  private readonly random: Random
  private readonly network: Network
  private readonly machines: ReadonlyMap<ServerId, Machine>
  private readonly values = new Values()
  private readonly readResponse: ReturnType<typeof makeResponseReader>
  /** The event that the clock has just produced. Handling it is asynchronous, so the clock cannot do that. */
  private readonly due: (readonly [ServerId, NodeEvent])[] = []
  private characters = 0
  private longestTimerMs = 0

  constructor(
    private readonly nodes: Nodes,
    { seed, voters }: Pick<Schedule['options'], 'seed' | 'voters'>,
    private readonly isOver: () => boolean,
  ) {
    this.servers = Array.from({ length: voters }, (_, index) => index + 1)
    this.random = makeRandom(seed)
    this.network = new Network(this.clock, this.random, (server, event) => this.due.push([server, event]))
    this.readResponse = makeResponseReader(voters)
    this.machines = new Map(
      this.servers.map((id) => [
        id,
        { id, process: undefined, records: [], durable: 0, diskFactor: 1, pendingCrash: undefined },
      ]),
    )
  }

  // --- commands

  async run(command: Command): Promise<void> {
    if (this.hasEnded()) return
    if (command.kind === 'advance') return this.advance(command.ms)
    if (command.kind === 'next') return this.next(command.count)
    if (command.kind === 'request') return this.submit()
    this.note(showCommand(command))
    if (command.kind === 'restart') return this.restart(command.server)
    const machine = 'server' in command ? this.machines.get(command.server) : undefined
    if (machine !== undefined && command.kind === 'slowDisk') machine.diskFactor = command.factor
    else if (machine !== undefined && command.kind === 'crash') this.scheduleCrash(machine, command)
    else this.network.inject(command, this.servers)
  }

  /** Ends all faults, and submits values until every server has delivered one of them. */
  async recover(): Promise<void> {
    if (this.hasEnded()) return
    this.note('all faults end')
    this.network.heal()
    for (const machine of this.machines.values()) {
      machine.diskFactor = 1
      await this.restart(machine.id)
    }
    const startMs = this.clock.nowMs()
    const hasProgressed = this.values.watchProgress()
    const stalled = (): readonly ServerId[] => this.servers.filter((id) => !hasProgressed(id))
    while (!this.hasEnded() && stalled().length > 0) {
      const waitedMs = this.clock.nowMs() - startMs
      if (waitedMs >= Math.max(PROGRESS_MS, PROGRESS_TIMERS * this.longestTimerMs)) {
        const servers = stalled().map((id) => `server ${id}`)
        this.report(
          'LIVENESS',
          `no new value is delivered within ${waitedMs} ms after the faults at ${servers.join(', ')}`,
        )
      }
      await this.submit()
      // The interval grows, so that a long wait does not produce a long history.
      await this.advance(50 + Math.floor(waitedMs / 4))
    }
  }

  private async advance(ms: number): Promise<void> {
    const untilMs = this.clock.nowMs() + ms
    while (!this.hasEnded() && this.clock.runNext(untilMs)) await this.handleDue()
  }

  /** Advances until the nodes have handled `count` events, or until nothing is scheduled. */
  private async next(count: number): Promise<void> {
    const end = this.entries.length + count
    while (!this.hasEnded() && this.entries.length < end && this.clock.runNext(this.clock.nextEventMs() ?? 0))
      await this.handleDue()
  }

  private async handleDue(): Promise<void> {
    for (const [server, event] of this.due.splice(0)) await this.step(server, event)
  }

  /** Submits a different value to each server, because the simulator does not know which servers lead. */
  private async submit(): Promise<void> {
    for (const id of this.servers) await this.step(id, { type: 'submit', value: this.values.submit() })
  }

  // --- processes and disks

  async start(id: ServerId): Promise<void> {
    const machine = this.machines.get(id)
    if (machine === undefined) return
    machine.process = { isSyncing: false }
    this.values.clear(id)
    const seed = this.random.below(2 ** 31)
    await this.step(id, { type: 'start', id, servers: this.servers, seed, records: [...machine.records] })
  }

  /** Starts a crashed server on new connections, or cancels the pending crash of a running server. */
  private async restart(id: ServerId): Promise<void> {
    const machine = this.machines.get(id)
    if (machine === undefined) return
    machine.pendingCrash = undefined
    if (machine.process !== undefined) return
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
    const { id, records, durable } = machine
    const kept = this.random.between(
      loss === 'none' ? records.length : durable,
      loss === 'all' ? durable : records.length,
    )
    this.note(`server ${id} is down, and keeps ${kept} of ${records.length} records`)
    machine.records = records.slice(0, kept)
    machine.durable = kept
    machine.process = undefined
    machine.pendingCrash = undefined
    for (const peer of this.servers) this.network.close(id, peer)
  }

  /** Starts an fsync of the records written so far, unless one is in progress. */
  private sync(machine: Machine): void {
    const { process } = machine
    const count = machine.records.length
    if (process === undefined || process.isSyncing || count === machine.durable) return
    process.isSyncing = true
    this.clock.schedule(this.random.between(1, MAX_SYNC_MS) * machine.diskFactor, () => {
      if (machine.process !== process) return
      const crash = machine.pendingCrash
      process.isSyncing = false
      if (crash?.at !== 'unsynced') machine.durable = count
      if (crash?.at === undefined) this.due.push([machine.id, { type: 'durable', count }])
      else this.crash(machine, crash)
    })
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
    const finding = this.values.check(server, actions)
    if (finding !== undefined) this.report(finding.clause, finding.what)
    if (this.hasEnded()) return
    for (const action of actions) this.perform(machine, action)
    if (crash !== undefined && actions.length < all.length) this.crash(machine, crash)
    this.sync(machine)
  }

  /** Returns the node's actions, or ends the run and returns undefined. */
  private async call(server: ServerId, event: NodeEvent): Promise<Actions | undefined> {
    const line = JSON.stringify({ ...event, now: this.clock.nowMs() })
    const response = await this.nodes.call(server, line)
    // A program that hangs until the budget ends has still failed.
    this.isAbandoned = isLeft(response) ? response.left === STOPPED : this.isOver()
    this.characters += line.length + (isLeft(response) ? 0 : response.right.length)
    const actions = isLeft(response) ? response : this.readResponse(response.right)
    if (isLeft(actions)) this.report(NODE_FAILED, describeFailure(this.nodes, server, line, actions.left))
    else if (this.entries.length >= MAX_STEPS || this.characters > MAX_CHARACTERS)
      this.report(
        'UNKNOWN',
        `the run exceeded ${MAX_STEPS} events or ${MAX_CHARACTERS} characters. Look for a loop of messages or timers, or use longer timers`,
      )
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
        return void machine.records.push(action.record)
      case 'timer': {
        const { after, timer } = action
        this.longestTimerMs = Math.max(this.longestTimerMs, after)
        // Timers fire up to a tenth late. Exact timers could keep servers in lockstep, which real clocks never do.
        return this.clock.schedule(after + this.random.between(0, Math.ceil(after / 10)), () => {
          if (machine.process === process) this.due.push([id, { type: 'timer', timer }])
        })
      }
      case 'broadcast':
      case 'deliver':
      case 'restore':
        return
    }
  }

  private note(text: string): void {
    this.entries.push({ kind: 'note', atMs: this.clock.nowMs(), text })
  }

  private report(clause: string, what: string): void {
    this.violation ??= { clause, what, atMs: this.clock.nowMs() }
  }

  private hasEnded(): boolean {
    return this.violation !== undefined || this.isAbandoned
  }
}

/** Describes a program's failure to respond, with its input and its standard error. */
const describeFailure = (nodes: Nodes, server: ServerId, line: string, why: string): string => {
  const stderr = nodes.stderrOf(server).trimEnd()
  return [
    `the program of server ${server} ${why}`,
    `input: ${quote(line)}`,
    ...(stderr === '' ? [] : ['standard error:', stderr]),
  ].join('\n')
}
