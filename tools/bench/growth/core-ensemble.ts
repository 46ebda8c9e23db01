/** Runs peers of `zab/core` without faults or I/O. Messages arrive in order, and every write is durable at once. */
import assert from 'node:assert/strict'
import type { CoreConfig, Effect, Event, Peer, ServerId, TimerName } from 'zab/core'
import { defaultConfig, initial, Sequences, staticConfiguration, step, Zxids } from 'zab/core'

export const VOTERS: readonly ServerId[] = [1, 2, 3]

const OPPOSITE = { leader: 'learner', learner: 'leader' } as const

interface Member {
  readonly config: CoreConfig
  peer: Peer<string>
  /** The deadline of each running timer. */
  readonly timers: Map<TimerName, number>
}

export class CoreEnsemble {
  /** The number of deliveries on all servers. */
  deliveries = 0
  private readonly members = new Map<ServerId, Member>()
  private readonly serving = new Set<ServerId>()
  private leader: ServerId | undefined
  private queue: (readonly [ServerId, Event<string>])[] = []
  private nowMs = 0

  /** Starts the voters with empty disks, and runs until all serve. */
  constructor(private readonly onEffect: (server: ServerId, effect: Effect<string>) => void = () => undefined) {
    for (const id of VOTERS) {
      const config = defaultConfig(id, staticConfiguration(VOTERS))
      this.members.set(id, { config, peer: initial(config), timers: new Map() })
      const durable = { acceptedEpoch: 0, currentEpoch: 0, base: Zxids.ZERO, entries: Sequences.fromArray([]) }
      this.queue.push([id, { kind: 'Started', durable }])
    }
    this.drain()
    while (this.serving.size < VOTERS.length) {
      this.fireNextTimer()
      this.drain()
    }
  }

  /** Submits all transactions before any message arrives, and runs until no message is left. */
  broadcast(transactions: readonly string[]): void {
    assert(this.leader !== undefined)
    for (const transaction of transactions) this.queue.push([this.leader, { kind: 'Submitted', transaction }])
    this.drain()
  }

  private drain(): void {
    while (this.queue.length > 0)
      for (const [id, event] of this.queue.splice(0)) {
        const member = this.members.get(id)
        assert(member)
        const { effects, state } = step(member.config, member.peer, event)
        member.peer = state
        for (const effect of effects) this.execute(id, member, effect)
      }
  }

  private fireNextTimer(): void {
    const [next] = [...this.members]
      .flatMap(([id, { timers }]) => [...timers].map(([timer, atMs]) => ({ id, timers, timer, atMs })))
      .sort((one, other) => one.atMs - other.atMs)
    assert(next, 'the election has stalled')
    next.timers.delete(next.timer)
    this.nowMs = next.atMs
    this.queue.push([next.id, { kind: 'TimerFired', timer: next.timer }])
  }

  private execute(from: ServerId, { timers }: Member, effect: Effect<string>): void {
    this.onEffect(from, effect)
    const post = (to: ServerId, event: Event<string>): void => void this.queue.push([to, event])
    switch (effect.kind) {
      case 'Notify':
        return post(effect.to, { kind: 'Notified', from, notification: effect.notification })
      case 'Connect':
        post(effect.to, { kind: 'Connected', from, side: 'learner' })
        return post(from, { kind: 'Connected', from: effect.to, side: 'leader' })
      case 'Disconnect':
        return post(effect.from, { kind: 'Disconnected', from, side: OPPOSITE[effect.side] })
      case 'Send':
        return post(effect.to, { kind: 'Received', from, side: OPPOSITE[effect.side], message: effect.message })
      case 'Persist':
        return post(from, { kind: 'Persisted', token: effect.token })
      case 'SetTimer':
        return void timers.set(effect.timer, this.nowMs + effect.afterMs)
      case 'CancelTimer':
        return void timers.delete(effect.timer)
      case 'Deliver':
        return void (this.deliveries += 1)
      case 'ServiceChanged':
        if (effect.service.kind === 'Leader') this.leader = from
        if (effect.service.kind !== 'NotServing') this.serving.add(from)
        return
      case 'Proposed':
      case 'InstallSnapshot':
        return
      case 'SeekLog':
      case 'SendLog':
      case 'Refused':
      case 'HistoriesDiffer':
      case 'Fatal':
        throw new Error(`unexpected ${effect.kind} on server ${from}`)
    }
  }
}
