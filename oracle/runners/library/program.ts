/** Speaks the node protocol for an adapter. Each `start` event ends the library's process, and begins a new one. */
import { inspect } from 'node:util'
import { withSimulatedTime } from '../../../simulation/host/system/simulated-time.js'
import { installProcessHooks } from '../../../simulation/testing/process-hooks.js'
import { bindToCaller, withCatcher } from '../../../simulation/testing/uncaught.js'
import { makeRandom } from '../../../simulation/world/random.js'
import type { NodeAction, NodeEvent } from '../../node/protocol.js'
import type { Adapter, SimulatedServer } from './adapter.js'
import { refuseConnection, watchEscapes } from './escapes.js'
import { makeToJson } from './json-value.js'
import { Outbox } from './outbox.js'
import { Store } from './store.js'
import { Timers } from './timers.js'
import { Transport } from './transport.js'

export type TimedEvent = NodeEvent & { readonly now: number }
type Start = Extract<TimedEvent, { readonly type: 'start' }>

/** The program's connection to the simulator. */
export interface Channel {
  /** Resolves to the next event, or to undefined after the last one. */
  readonly read: () => Promise<TimedEvent | undefined>
  readonly respond: (actions: readonly NodeAction[]) => void
  /** Records an error that is no failure of the server. */
  readonly log: (what: string, error: unknown) => void
}

/** Responds to all events. Rejects if a callback of the library throws, and leaves unhandled rejections to Node. */
export const runProgram = async (adapter: Adapter, channel: Channel): Promise<void> => {
  let escape: string | undefined
  const giveUp = (reason: string): void => void (escape ??= reason)
  const respond: Channel['respond'] = (actions) =>
    channel.respond(escape === undefined ? actions : [{ type: 'inconclusive', reason: escape }])
  const releaseHooks = installProcessHooks()
  try {
    let event = await channel.read()
    while (event?.type === 'start') {
      const life = new Life(event, { ...channel, respond }, giveUp)
      watchEscapes(life.timers.process, giveUp)
      // An error that follows an escape may be its consequence, so it must not end the program.
      event = await withCatcher(
        () => escape !== undefined,
        () => life.run(adapter),
      )
    }
  } finally {
    releaseHooks()
  }
}

/** One server, from its start to its crash. */
class Life {
  readonly timers: Timers
  private readonly outbox: Outbox
  private readonly store: Store
  private readonly transport: Transport
  private submitHandler: ((value: string) => unknown) | undefined
  private readHandler: (() => unknown) | undefined

  /** @param giveUp ends the search without a verdict */
  constructor(
    private readonly start: Start,
    private readonly channel: Channel,
    private readonly giveUp: (reason: string) => void,
  ) {
    // An exception would not do, because a library may take it for a failure of its network.
    const toJson = makeToJson((what) =>
      giveUp(`the library sends or stores ${what}, which the simulator cannot copy. Convert it in the adapter`),
    )
    this.timers = new Timers(start.id, start.now)
    this.outbox = new Outbox(start.records.length)
    this.store = new Store(start.records, this.outbox, this.timers, toJson)
    this.transport = new Transport(this.outbox, this.timers, toJson, channel.log)
  }

  /** Runs the adapter until the next `start`. Resolves to that event, or to undefined at the end of the input. */
  run(adapter: Adapter): Promise<Start | undefined> {
    const { timers, channel } = this
    const time = {
      nowMs: () => timers.nowMs,
      setTimer: timers.set,
      random: makeRandom(this.start.seed),
      bind: bindToCaller,
      connect: refuseConnection,
    }
    let finish: (next: Start | undefined) => void
    const launch = (): Promise<Start | undefined> => {
      timers.set(0, () => adapter(this.server()))
      return new Promise((resolve) => (finish = resolve))
    }
    // The scheduler calls this whenever the library waits for nothing but time and input.
    const exchange = async (): Promise<number> => {
      channel.respond([...this.outbox.take(), ...timers.endEvent()])
      const event = await channel.read()
      if (event !== undefined && event.type !== 'start') return this.handle(event)
      timers.process.end(() => finish(event))
      return 0
    }
    return withSimulatedTime(time, () => timers.scheduler.run(launch, Infinity, exchange))
  }

  /** Passes the event to the library. Returns the time by which the scheduler must advance. */
  private handle(event: Exclude<TimedEvent, Start>): number {
    const { timers, transport } = this
    timers.nowMs = event.now
    if (event.type === 'timer') return timers.wake(event.timer)
    if (event.type === 'submit') timers.set(0, () => this.submit(event.value))
    else if (event.type === 'read') timers.set(0, () => this.read(event.id))
    else if (event.type === 'receive') transport.receive(event.from, event.message)
    else if (event.type === 'reset') transport.reset(event.peer)
    else this.store.confirm(event.count)
    return 0
  }

  private submit(value: string): void {
    Promise.try(() => this.submitHandler?.(value)).catch((error: unknown) =>
      this.channel.log(`the submission of ${value} failed`, error),
    )
  }

  private read(id: number): void {
    Promise.try(() => this.readHandler?.()).then(
      (count) => {
        if (typeof count === 'number' && Number.isSafeInteger(count) && count >= 0)
          this.outbox.add({ type: 'result', id, count })
        else if (count !== undefined)
          this.giveUp(
            `the handler of onRead returned ${inspect(count, { depth: 0 })}. Return the number of applied values`,
          )
      },
      (error: unknown) => this.channel.log(`read ${id} failed`, error),
    )
  }

  private server(): SimulatedServer {
    const { start, outbox, store, transport } = this
    return {
      id: start.id,
      servers: start.servers,
      disk: store.disk,
      blockingDisk: store.blockingDisk,
      declare: (...features) => {
        transport.expectStrays(start.seed)
        outbox.add({ type: 'declare', features })
      },
      send: transport.send,
      request: transport.request,
      onMessage: transport.onMessage,
      onReset: transport.onReset,
      onSubmit: (handler) => {
        this.submitHandler = handler
      },
      onRead: (handler) => {
        this.readHandler = handler
        outbox.add({ type: 'declare', features: ['reads'] })
      },
      acknowledge: (value) => outbox.add({ type: 'acknowledge', value }),
      refuse: (value) => outbox.add({ type: 'refuse', value }),
      lead: (term) => outbox.add({ type: 'lead', term }),
      deliver: (value) => outbox.add({ type: 'deliver', value }),
      restore: (values) => outbox.add({ type: 'restore', values: [...values] }),
      broadcast: (value, epoch) => outbox.add({ type: 'broadcast', value, epoch }),
    }
  }
}
