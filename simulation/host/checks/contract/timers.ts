/** Checks the clock and the timers of one process. Safety rests on neither, but leases and every timeout do. */
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ServerTimer } from '../../../../src/server/event.js'
import { WALL_START_MS } from '../../../world/options.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'

/** Node rounds a short timer up to a millisecond, and a turn of the event loop reads the clock once. */
const TOLERANCE_MS = 2

export class TimerCheck implements HostHooks {
  /** The time at which each running timer is due. `Continue` acts as a timer without a delay. */
  private readonly dueAtMs = new Map<ServerTimer | 'Continue', number>()
  private tickTimeMs = 0

  constructor(private readonly context: Context) {}

  beforeEffects({ config, event, now }: HostStep): void {
    const { ensemble, report, server } = this.context
    const { nowMs } = ensemble.loop
    this.tickTimeMs = config.tickTimeMs
    const isOnOneClock = Math.abs(now.wallMs - WALL_START_MS - now.monotonicMs) < TOLERANCE_MS
    if (now.monotonicMs > nowMs || this.isOverdue(now.monotonicMs) || !isOnOneClock)
      report('TIMER', `passes the time ${now.monotonicMs} ms to a step at ${nowMs} ms`)
    for (const [name, dueAtMs] of this.dueAtMs)
      if (this.isOverdue(dueAtMs) && !server.isStopping)
        report('TIMER', `has not fired the timer ${name}, which was due at ${Math.round(dueAtMs)} ms`)
    if (event.kind === 'Continued') this.dueAtMs.delete('Continue')
    if (event.kind !== 'TimerFired') return
    const dueAtMs = this.dueAtMs.get(event.timer)
    this.dueAtMs.delete(event.timer)
    if (dueAtMs === undefined) report('TIMER', `fires the timer ${event.timer}, which is not running`)
    else if (nowMs < dueAtMs - TOLERANCE_MS)
      report('TIMER', `fires the timer ${event.timer} at ${Math.round(nowMs)} ms instead of ${Math.round(dueAtMs)} ms`)
    else if (event.timer === 'liveness' && nowMs < this.graceEndMs(dueAtMs) - TOLERANCE_MS)
      report('TIMER', 'suspects its peers directly after its own pause')
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    const { nowMs } = this.context.ensemble.loop
    if (effect.kind === 'SetTimer') this.dueAtMs.set(effect.timer, nowMs + effect.afterMs)
    if (effect.kind === 'CancelTimer') this.dueAtMs.delete(effect.timer)
    if (effect.kind === 'Continue') this.dueAtMs.set('Continue', nowMs)
  }

  /** Returns the end of the tick that a server must give its peers after a pause has delayed a timer (LIVE-3). */
  private graceEndMs(dueAtMs: number): number {
    const { pausedAtMs, process } = this.context.server.machine
    const resumedAtMs = process?.pausedUntilMs ?? 0
    const isDelayed = pausedAtMs < dueAtMs - TOLERANCE_MS && resumedAtMs >= dueAtMs + this.tickTimeMs
    return isDelayed ? resumedAtMs + this.tickTimeMs : 0
  }

  /** Returns whether a timer should have fired by now. After a pause, it may be one more tick late. */
  private isOverdue(dueAtMs: number): boolean {
    const { ensemble, server } = this.context
    const resumedAtMs = server.machine.process?.pausedUntilMs ?? 0
    return ensemble.loop.nowMs > (resumedAtMs >= dueAtMs ? resumedAtMs + this.tickTimeMs : dueAtMs) + TOLERANCE_MS
  }
}
