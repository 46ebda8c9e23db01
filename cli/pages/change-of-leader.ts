/**
 * The run that docs/one-change-of-leader.md tells: three real servers in the simulated world, from one seed. What the page shows is
 * read off it: messages as they arrive, writes as they become durable, logs as they are on the disks.
 */
import type { SequenceItem } from '../../model/reports/sequence.js'
import { renderMermaid } from '../../model/reports/sequence.js'
import type { ClientAction, Command } from '../../model/simulator/command.js'
import type { Contents } from '../../model/simulator/disks/contents.js'
import { contentsOf, store } from '../../model/simulator/disks/contents.js'
import type { Observer } from '../../model/simulator/observer.js'
import type { PlainOptions } from '../../model/simulator/options.js'
import { serversOf } from '../../model/simulator/options.js'
import type { JournalItem } from '../../model/simulator/reports/journal.js'
import type { Scenario } from '../../model/simulator/scenario/scenario.js'
import type { World } from '../../model/simulator/world.js'
import { makeWorld } from '../../model/simulator/world.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable } from '../../src/core/effect.js'
import * as Zxids from '../../src/core/zxid.js'
import * as Databases from '../../src/service/database.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { Cell, Panel, Picture, Row } from './logs-svg.js'

// --- model

/** A part of the run: a diagram of what happens, and what is on the disks when it is over. */
interface Phase {
  readonly diagram: string
  readonly logs: readonly Row[]
}

export type PhaseName = 'lastWrites' | 'election' | 'discovery' | 'diff' | 'trunc' | 'away' | 'snap'

export interface ChangeOfLeader {
  readonly phases: Readonly<Record<PhaseName, Phase>>
  /** The same run, for `zab replay`. */
  readonly scenario: Scenario
}

const options: PlainOptions = { seed: 1, voters: 3, observers: 0, clients: 1, codecs: true, committedWindow: 2 }

// --- operations

export const changeOfLeader = (): ChangeOfLeader => {
  const run = new Run()
  run.command({ kind: 'advance', ms: 500 })
  // The client has its session, which is the write 1:1. It goes to the leader.
  run.command({ kind: 'move', client: 0, server: 3 })
  run.command({ kind: 'advance', ms: 500 })
  run.endPhase()
  return {
    phases: {
      lastWrites: lastWrites(run),
      election: election(run),
      discovery: discovery(run),
      diff: synchronization(run),
      trunc: return3(run),
      away: writesWithout1(run),
      snap: return1(run),
    },
    scenario: { options, commands: run.commands },
  }
}

/** Logs before and after, one above the other. What is gone afterwards is shown as cut off. */
export const beforeAndAfter = (
  title: string,
  before: Phase,
  after: Phase,
  headings = { before: 'Before', after: 'After' },
): Picture => {
  const panels: readonly Panel[] = [
    { heading: headings.before, rows: before.logs },
    { heading: headings.after, rows: after.logs.map((row, index) => withLoss(row, before.logs[index])) },
  ]
  return { title, description: panels.map(describe).join(' '), panels }
}

// --- the run, phase by phase

/** The last but one reaches the disk of one follower and is committed; the last reaches nobody. */
const lastWrites = (run: Run): Phase => {
  run.command({ kind: 'cut', from: 3, to: 1 })
  run.request({ op: 'create', path: '/kept', value: 1 })
  run.until('server 2 has the first', () => hasAll(run, 2, '1:2'))
  run.command({ kind: 'cut', from: 3, to: 2 })
  run.until('the leader has committed it', (world) => world.commits().length === 2)
  run.command({ kind: 'advance', ms: 10 })
  run.request({ op: 'create', path: '/lost', value: 2 })
  run.until('the leader has the second', () => hasAll(run, 3, '1:3'))
  run.command({ kind: 'crash', server: 3 })
  return run.endPhase()
}

const election = (run: Run): Phase => {
  run.until(
    'somebody leads, and is followed',
    (world) => kindOf(world, 2) === 'Leading' && kindOf(world, 1) === 'Following',
  )
  return run.endPhase()
}

const discovery = (run: Run): Phase => {
  run.until('the epoch has begun', (world) => {
    const role = world.stateOf(2)?.peer.role
    return role?.kind === 'Leading' && role.phase.kind === 'CollectingAcks'
  })
  return run.endPhase()
}

const synchronization = (run: Run): Phase => {
  run.until('both serve', (world) => isServing(world, 1, 2))
  return run.endPhaseInPeace()
}

const return3 = (run: Run): Phase => {
  run.command({ kind: 'heal' })
  run.command({ kind: 'restart', server: 3 })
  run.until('server 3 serves', (world) => isServing(world, 3))
  return run.endPhaseInPeace()
}

const writesWithout1 = (run: Run): Phase => {
  run.command({ kind: 'move', client: 0, server: 2 })
  run.command({ kind: 'advance', ms: 100 })
  run.command({ kind: 'crash', server: 1 })
  for (const value of [3, 4, 5]) run.request({ op: 'setData', path: '/kept', value })
  run.until('all three are committed', (world) => world.commits().length === 5)
  return run.endPhaseInPeace()
}

const return1 = (run: Run): Phase => {
  run.command({ kind: 'restart', server: 1 })
  run.until('server 1 serves', (world) => isServing(world, 1))
  return run.endPhaseInPeace()
}

const isServing = (world: World, ...servers: readonly ServerId[]): boolean =>
  servers.every((id) => (world.stateOf(id)?.peer.service.kind ?? 'NotServing') !== 'NotServing')

const kindOf = (world: World, id: ServerId): string | undefined => world.stateOf(id)?.peer.role.kind

const hasAll = ({ disks }: Run, id: ServerId, zxid: string): boolean =>
  disks.get(id)?.log.some((entry) => Zxids.show(entry.zxid) === zxid) === true

// --- how a run is made and watched

/** Simulated time in which whatever is waited for has to happen. */
const PATIENCE_MS = 20_000

class Run {
  readonly commands: Command[] = []
  readonly disks = new Map<ServerId, Contents>(serversOf(options).map((id) => [id, contentsOf(Databases.empty, [])]))
  private readonly world: World
  /** Writes that became durable, each behind so many items of the journal. */
  private writes: { readonly after: number; readonly item: SequenceItem }[] = []
  private begun = 0

  constructor() {
    let items = (): number => 0
    this.world = makeWorld({
      ...options,
      isRecorded: true,
      observe: () => ({
        ...deaf,
        synced: (server, durable) => {
          const disk = this.disks.get(server)
          if (disk !== undefined) store(disk, { kind: 'persist', token: 0, durable, snapshot: undefined })
          this.writes.push({ after: items(), item: { kind: 'note', server, text: `disk: ${showDurable(durable)}` } })
        },
      }),
    })
    items = () => this.world.journal().length
  }

  command(command: Command): void {
    this.commands.push(command)
    this.world.run(command)
    const violation = this.world.violation()
    if (violation !== undefined) throw new Error(`the run for the page is violated: ${violation.what}`)
  }

  request(action: ClientAction): void {
    this.command({ kind: 'request', client: 0, action })
  }

  /** Lets time pass, a millisecond at a time, and notes it as one command. */
  until(what: string, isSo: (world: World) => boolean): void {
    const advance: Command = { kind: 'advance', ms: 1 }
    for (let ms = 0; ms <= PATIENCE_MS; ms += 1) {
      if (isSo(this.world)) {
        if (ms > 0) this.commands.push({ kind: 'advance', ms })
        return
      }
      this.world.run(advance)
    }
    throw new Error(`the run for the page does not get there: ${what}`)
  }

  /** …when all that is on its way has arrived. */
  endPhaseInPeace(): Phase {
    this.command({ kind: 'advance', ms: 20 })
    return this.endPhase()
  }

  endPhase(): Phase {
    const { world, writes, begun } = this
    const journal = world.journal()
    const items = journal
      .slice(begun)
      .flatMap((item, index) => [
        ...writes.filter(({ after }) => after === begun + index).map((write) => write.item),
        ...shown(item),
      ])
    const last = writes.filter(({ after }) => after === journal.length).map((write) => write.item)
    this.begun = journal.length
    this.writes = []
    return {
      diagram: renderMermaid(world.servers, [...items, ...last]),
      logs: world.servers.map((id) => this.rowOf(id)),
    }
  }

  private rowOf(id: ServerId): Row {
    const disk = this.disks.get(id) ?? contentsOf(Databases.empty, [])
    const committed = new Set(this.world.commits().map(({ zxid }) => Zxids.show(zxid)))
    const base = disk.snapshots.at(-1)?.zxid ?? Zxids.ZERO
    const log = disk.log.map(({ zxid }): Cell => {
      const text = Zxids.show(zxid)
      return { text, look: committed.has(text) ? 'committed' : 'open' }
    })
    return {
      name: String(id),
      role: roleOf(this.world, id),
      cells: Zxids.equals(base, Zxids.ZERO)
        ? log
        : [{ text: `snapshot up to ${Zxids.show(base)}`, look: 'committed' }, ...log],
      says: `currentEpoch ${disk.currentEpoch}`,
    }
  }
}

const nothing = (): undefined => undefined
const deaf: Observer<Transaction> = {
  started: nothing,
  stepped: nothing,
  sent: nothing,
  written: nothing,
  synced: nothing,
  crashed: nothing,
  replaced: nothing,
}

const roleOf = (world: World, id: ServerId): string => {
  const service = world.stateOf(id)?.peer.service
  switch (service?.kind) {
    case 'Leader':
      return `leads epoch ${service.epoch}`
    case 'Follower':
    case 'Observer':
      return `follows ${service.leader}`
    case 'NotServing':
      return 'looks for a leader'
    case undefined:
      return 'is down'
  }
}

/** What the journal says of writes and phases is left out: writes are shown when they are durable. */
const shown = (item: JournalItem): readonly SequenceItem[] => {
  if (item.kind === 'message') return [item]
  if (/^client 0: session .* → OK /.test(item.text)) return [{ kind: 'note', text: 'the client is told: done' }]
  const isTold = item.weight === 'essential' || /^looking|^client 0: (?:create|setData)/.test(item.text)
  return isTold && item.text !== 'crashes' ? [item] : []
}

const showDurable = (durable: Durable<Transaction>): string => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
      return `acceptedEpoch ${durable.epoch}`
    case 'CurrentEpoch':
      return `currentEpoch ${durable.epoch}`
    case 'Append':
      return `log ${durable.entries.map(({ zxid }) => Zxids.show(zxid)).join(' ')}`
    case 'Truncate':
      return `log cut after ${Zxids.show(durable.zxid)}`
    case 'Snapshot':
      return `snapshot up to ${Zxids.show(durable.zxid)}`
    case 'Configuration':
      return `configuration ${Zxids.show(durable.configuration.version)}`
  }
}

// --- pictures

const withLoss = (after: Row, before: Row | undefined): Row => {
  const kept = new Set(after.cells.map(({ text }) => text))
  const lost = before?.cells.filter(({ text, look }) => look === 'open' && !kept.has(text)) ?? []
  return { ...after, cells: [...after.cells, ...lost.map(({ text }): Cell => ({ text, look: 'cut' }))] }
}

const describe = ({ heading, rows }: Panel): string =>
  `${heading}: ${rows
    .map(({ name, role, cells }) => {
      const logged = cells.map(({ text, look }) => (look === 'committed' ? text : `${text} (${look})`)).join(', ')
      return `server ${name} ${role} and has ${logged === '' ? 'nothing' : logged}`
    })
    .join('; ')}.`
