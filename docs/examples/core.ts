// A replicated counter on `zab/core`. A transaction is a number to add.
// `Server` is the host: it passes events to the core and executes every effect. The clock, the network and the disks
// are simulated, so each run prints the same lines.
import assert from 'node:assert/strict'
import type { ConnectionSide, Durable, Effect, Entry, Event, Peer, ServerId, TimerName, Zxid } from 'zab/core'
import { defaultConfig, defaultLimits, initial, Sequences, staticConfiguration, step, Zxids } from 'zab/core'

const NETWORK_MS = 1
const FSYNC_MS = 5
const ENTRIES_PER_SNAPSHOT = 3
const ENSEMBLE = staticConfiguration([1, 2, 3])
const LIMITS = { ...defaultLimits, committedWindow: 2 } // A follower that misses more commits needs a snapshot.

/** The application's state: the sum of all transactions up to `zxid`. */
type Counter = Readonly<{ zxid: Zxid; value: number }>
type Disk = Readonly<{ acceptedEpoch: number; currentEpoch: number; snapshot: Counter; log: readonly Entry<number>[] }>
type Connection = Readonly<Record<ConnectionSide, Server>>

const EMPTY_DISK: Disk = { acceptedEpoch: 0, currentEpoch: 0, snapshot: { zxid: Zxids.ZERO, value: 0 }, log: [] }
const OPPOSITE = { leader: 'learner', learner: 'leader' } as const

const disks = new Map<ServerId, Disk>() // Only these survive a crash.
const running = new Map<ServerId, Server>()
let nowMs = 0

/** Returns the disk after a write. The core emits a Snapshot write directly after InstallSnapshot has set `counter`. */
const withWrite = (disk: Disk, write: Durable<number>, counter: Counter): Disk => {
  switch (write.kind) {
    case 'AcceptedEpoch':
      return { ...disk, acceptedEpoch: write.epoch }
    case 'CurrentEpoch':
      return { ...disk, currentEpoch: write.epoch }
    case 'Append':
      return { ...disk, log: [...disk.log, ...write.entries] }
    case 'Truncate':
      return { ...disk, log: disk.log.filter(({ zxid }) => !Zxids.isAfter(zxid, write.zxid)) }
    case 'Snapshot':
      return { ...disk, snapshot: counter, log: write.entries }
  }
}

/** One process, from its start until it crashes. */
class Server {
  counter: Counter
  private peer: Peer<number>
  private cache: Disk // The disk, plus the writes that are not yet durable.
  private receivedSnapshot = EMPTY_DISK.snapshot
  private readonly config
  private readonly connections = new Set<Connection>()
  readonly tasks = new Map<TimerName | symbol, { readonly atMs: number; readonly run: () => void }>()

  constructor(readonly id: ServerId) {
    this.config = { ...defaultConfig(id, ENSEMBLE), limits: LIMITS }
    this.peer = initial(this.config)
    this.cache = disks.get(id) ?? EMPTY_DISK
    const { acceptedEpoch, currentEpoch, snapshot, log } = this.cache
    this.counter = snapshot // The core delivers the log again, once a leader has confirmed that it is committed.
    this.print(
      `starts with the value ${snapshot.value} and the log [${log.map(({ zxid }) => Zxids.show(zxid)).join()}]`,
    )
    const entries = Sequences.fromArray(log)
    this.handle({ kind: 'Started', durable: { acceptedEpoch, currentEpoch, base: snapshot.zxid, entries } })
  }

  handle(event: Event<number>): void {
    const { state, effects } = step(this.config, this.peer, event)
    this.peer = state
    for (const effect of effects) this.execute(effect)
    this.compact()
  }

  crash(): void {
    running.delete(this.id)
    for (const each of this.connections) this.close(each, each.leader === this ? 'learner' : 'leader')
    this.print(this.cache === disks.get(this.id) ? 'crashes' : 'crashes and loses a write that was not yet durable')
  }

  private execute(effect: Effect<number>): void {
    switch (effect.kind) {
      case 'Notify': {
        const to = running.get(effect.to)
        const event = { kind: 'Notified', from: this.id, notification: effect.notification } as const
        return to?.after(NETWORK_MS, () => to.handle(event))
      }
      case 'Connect':
        return this.connect(effect.to)
      case 'Disconnect':
        return this.close(this.connectionTo(effect.from, effect.side), effect.side)
      case 'Send': {
        const { message } = effect
        const { counter } = this // SNAP carries only a zxid. The host attaches the state as it is now.
        return this.transmit(this.connectionTo(effect.to, effect.side), effect.side, (to) => {
          if (message.type === 'SNAP') to.receivedSnapshot = counter
          if (['DIFF', 'TRUNC', 'SNAP'].includes(message.type)) to.print(`receives ${message.type}`)
          to.handle({ kind: 'Received', from: this.id, side: OPPOSITE[effect.side], message })
        })
      }
      case 'Persist':
        this.write(withWrite(this.cache, effect.durable, this.counter))
        return this.after(FSYNC_MS, () => this.handle({ kind: 'Persisted', token: effect.token }))
      case 'SetTimer':
        return this.after(effect.afterMs, () => this.handle({ kind: 'TimerFired', timer: effect.timer }), effect.timer)
      case 'CancelTimer':
        this.tasks.delete(effect.timer)
        return
      case 'Deliver':
        this.counter = { zxid: effect.entry.zxid, value: this.counter.value + effect.entry.transaction }
        return
      case 'InstallSnapshot':
        this.counter = this.receivedSnapshot
        return
      case 'ServiceChanged':
        if (effect.service.kind === 'Leader') this.print(`leads epoch ${effect.service.epoch}`)
        return
      case 'Proposed':
        return this.print(`proposes +${effect.entry.transaction} as ${Zxids.show(effect.entry.zxid)}`)
      case 'Refused':
        return this.print(`refuses +${effect.transaction}, because it is not the leader`)
      case 'SeekLog':
      case 'SendLog':
        throw new Error('the default limits disable synchronization from the on-disk log')
      case 'HistoriesDiffer':
      case 'Fatal':
        throw new Error(effect.reason)
    }
  }

  /** From time to time, replaces the applied prefix of the log with a snapshot. */
  private compact(): void {
    const log = this.cache.log.filter((entry) => Zxids.isAfter(entry.zxid, this.counter.zxid))
    if (this.cache.log.length - log.length >= ENTRIES_PER_SNAPSHOT)
      this.write({ ...this.cache, snapshot: this.counter, log })
  }

  /** Starts a write. Writes become durable in order, and each one atomically. */
  private write(disk: Disk): void {
    this.cache = disk
    this.after(FSYNC_MS, () => disks.set(this.id, disk))
  }

  private connect(to: ServerId): void {
    const leader = running.get(to)
    if (leader === undefined)
      return this.after(NETWORK_MS, () => this.handle({ kind: 'Disconnected', from: to, side: 'leader' }))
    const connection = { leader, learner: this }
    for (const end of [leader, this]) end.connections.add(connection)
    this.transmit(connection, 'leader', () => leader.handle({ kind: 'Connected', from: this.id, side: 'learner' }))
    this.transmit(connection, 'learner', () => this.handle({ kind: 'Connected', from: to, side: 'leader' }))
  }

  private connectionTo(id: ServerId, side: ConnectionSide): Connection | undefined {
    return [...this.connections].find((connection) => connection[side].id === id)
  }

  /** Runs `receive` at one end of a connection, unless that end has closed it in the meantime. */
  private transmit(connection: Connection | undefined, side: ConnectionSide, receive: (to: Server) => void): void {
    if (connection === undefined) return
    const to = connection[side]
    to.after(NETWORK_MS, () => {
      if (to.connections.has(connection)) receive(to)
    })
  }

  /** Closes this end of a connection. The other end, `side`, receives the messages in flight and then Disconnected. */
  private close(connection: Connection | undefined, side: ConnectionSide): void {
    if (connection === undefined) return
    this.connections.delete(connection)
    this.transmit(connection, side, (to) => {
      to.connections.delete(connection)
      to.handle({ kind: 'Disconnected', from: this.id, side: OPPOSITE[side] })
    })
  }

  /** Schedules a task. It replaces an earlier task with the same name, and never runs after a crash. */
  private after(delayMs: number, run: () => void, name: TimerName | symbol = Symbol()): void {
    this.tasks.set(name, { atMs: nowMs + delayMs, run })
  }

  private print(text: string): void {
    console.log(`${String(nowMs).padStart(5)} ms  server ${this.id} ${text}`)
  }
}

// --- the scenario

/** Advances the clock and runs the tasks that become due. */
const wait = (durationMs = 1000): void => {
  for (const endMs = nowMs + durationMs; nowMs < endMs; ) {
    nowMs += 1
    for (const { tasks } of running.values())
      for (const [name, { atMs, run }] of tasks) if (atMs <= nowMs && tasks.delete(name)) run()
  }
}
const start = (...ids: ServerId[]): void => {
  for (const id of ids) running.set(id, new Server(id))
  wait()
}
const crash = (...ids: ServerId[]): void => ids.forEach((id) => running.get(id)?.crash())
const add = (id: ServerId, transaction: number): void => running.get(id)?.handle({ kind: 'Submitted', transaction })

start(1, 2, 3) // All histories are equal, so the highest id wins.
add(3, 1)
add(1, 5)
wait()

add(3, 1000) // The followers crash before their fsync, so this transaction reaches only the leader's disk.
wait(NETWORK_MS)
crash(1, 2)
wait(FSYNC_MS)
crash(3)
start(1, 2) // They start an epoch without it,
start(3) // and the old leader must discard it: TRUNC.

crash(1)
for (const transaction of [10, 20, 30]) add(2, transaction)
wait()
start(1) // It has missed more commits than the leader keeps in memory: SNAP.

crash(2) // The followers notice that their leader is gone, and elect another.
wait()
crash(1, 3)
start(1, 2, 3) // Each server recovers from its snapshot and its log.

const values = [...running.values()].map(({ counter }) => counter.value)
console.log(`counters: ${values.join(', ')}`)
assert.deepEqual(values, [61, 61, 61])
