/** Shows checkers every event and effect of a whole server, through the hook `Host.wrapDriver`. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Effect } from '../../../src/core/effect.js'
import type { Event } from '../../../src/core/event.js'
import * as Core from '../../../src/core/peer.js'
import { checkedStep } from '../../../src/server/peers/claims.js'
import type { ServerConfig, StepCore } from '../../../src/server/config.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { explainForeign } from '../../../src/server/peers/foreign.js'
import { isWithheld } from '../../../src/server/peers/hand-over.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Driver, Host } from '../../../src/host/host.js'
import type { Socket } from '../../../src/host/socket.js'
import type { WorldStep, WorldHooks } from '../../world/world-hooks.js'
import { TcpSocket } from '../system/tcp-socket.js'

/** One step of the core. A step of the server contains any number of them. */
export interface CoreStep {
  readonly event: Event<Transaction>
  readonly effects: readonly Effect<Transaction>[]
}

export interface HostStep extends WorldStep {
  readonly core: readonly CoreStep[]
}

/**
 * The hooks of the world that whole servers can call, so a checker of the world fits here too. `stopped` is called when
 * a process ends, and when a server restarts within its process.
 */
export interface HostHooks extends Pick<WorldHooks, 'beforeEffect' | 'stopped'> {
  readonly beforeEffects?: (step: HostStep) => void
  /** Called when the shell has executed an effect. */
  readonly afterEffect?: (id: ServerId, effect: ServerEffect) => void
  /** Called when a server has written a line to its log. */
  readonly logged?: (id: ServerId, event: LogEvent) => void
  /** Called when the fuzzer saves an image of a server's disk, and when it reverts the disk to the latest one. */
  readonly imageSaved?: (id: ServerId) => void
  readonly reverted?: (id: ServerId) => void
  /** Called when a process has dialled a socket, or has passed an accepted one to its server. */
  readonly opened?: (id: ServerId, socket: TcpSocket) => void
}

/** Returns the host of one process, whose driver and network call the hooks. */
export const observed = (host: Host, id: ServerId, hooks: () => readonly HostHooks[]): Host => {
  let hasStarted = false
  const wrapDriver = (driver: Driver): Driver => {
    if (hasStarted) for (const each of hooks()) each.stopped?.(id)
    hasStarted = true
    return observedDriver(driver, id, hooks)
  }
  const opened = (socket: Socket): Socket => {
    if (!(socket instanceof TcpSocket)) return socket
    socket.isInUse = true
    for (const each of hooks()) each.opened?.(id, socket)
    return socket
  }
  return { ...host, wrapDriver, onAccepted: opened, dial: (...request) => opened(host.dial(...request)) }
}

/**
 * The checkers expect a server to handle each event. They therefore do not see the events that it must ignore, because
 * it is stopping or the sender belongs to another ensemble.
 */
const observedDriver = (driver: Driver, id: ServerId, hooks: () => readonly HostHooks[]): Driver => {
  let core: CoreStep[] = []
  /** The states before and after the latest run of ignored events, until another event follows. */
  let ignored: Pick<WorldStep, 'before' | 'after'> | undefined
  /** The server's configuration, and its copy that records the steps of the core. */
  let configs: { readonly given: ServerConfig; readonly recording: ServerConfig } | undefined
  const recordingStep: typeof Core.step<Transaction> = (config, peer, event) => {
    const result = Core.step(config, peer, event)
    core.push({ event, effects: result.effects })
    return result
  }
  const stepCore: StepCore = (config, peer, event) => checkedStep(config, peer, event, recordingStep)
  return {
    step: (config, state, event, now) => {
      if (configs?.given !== config) configs = { given: config, recording: { ...config, stepCore } }
      core = []
      const result = driver.step(configs.recording, state, event, now)
      const { server: after, effects, clauses } = result
      const before = ignored?.after === state ? ignored.before : state
      const isForeign = event.kind === 'Notified' && explainForeign(config, state, event) !== undefined
      const isIgnored = isWithheld(state, event) || isForeign
      ignored = isIgnored && core.length === 0 ? { before, after } : undefined
      if (ignored !== undefined) return result
      const step = { id, config, event, now, before, after, effects, clauses, core }
      for (const each of hooks()) each.beforeEffects?.(step)
      return result
    },
    perform: (effect) => {
      if (ignored !== undefined) return driver.perform(effect)
      for (const each of hooks()) each.beforeEffect?.(id, effect)
      driver.perform(effect)
      for (const each of hooks()) each.afterEffect?.(id, effect)
    },
  }
}
