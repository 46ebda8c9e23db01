/** Injects an endless sequence of faults, for `zab sandbox --chaos`. The seed fixes their kinds and positions. */
import { makeRandom } from '../world/random.js'
import { isBlockedByDuplicate } from './diagnosis.js'
import { DEFAULT_FAULTS, isClientFault, isMessageFault } from './fault.js'
import type { Injection } from './injector.js'
import type { Simulation } from './simulation.js'

/** The gaps between faults grow up to this many responses. A short test then gets several, and a long one still ends. */
const MAX_GAP = 200
/** If the clients send no request for this long, a fault hits one of them anyway. */
const IDLE_MS = 5000
/** The interval of the check for a deadlock. It is shorter than a session. */
const CHECK_MS = 200

/** The text of the timeline's step at which the faults pause. */
export const PAUSE_NOTICE = 'random faults pause while a client waits for a duplicate node'

/** Starts the faults, except those of the given kinds. Returns a function that stops adding more. */
export const startChaos = (simulation: Simulation, seed: number, without: readonly string[]): (() => void) => {
  const { world, injector, timeline } = simulation
  const [random, idleRandom] = [makeRandom(seed), makeRandom(~seed)]
  const latestOfKind = new Map<string, Injection>()
  const faults = DEFAULT_FAULTS.filter(({ kind }) => !without.includes(kind))
  let isActive = true
  let isPaused = false

  /** Submits fault number `count`, and the next one when this one is due. */
  const plan = (count: number): void => {
    const fault = faults[random.below(faults.length)]
    if (!isActive || fault === undefined) return
    const after = random.between(count === 1 && isMessageFault(fault) ? 0 : 1, Math.min(1 + count, MAX_GAP))
    const onDue = (): void => {
      // Faults that find no write or watch event must not pile up.
      const older = latestOfKind.get(fault.kind)
      if (older !== undefined) injector.cancel(older)
      latestOfKind.set(fault.kind, injection)
      if (isPaused) injector.cancel(injection)
      plan(count + 1)
    }
    const injection: Injection = { ...injector.prepare({ ...fault, after }), onDue }
    injector.submit(injection)
  }

  const disturbIdleClients = (): void => {
    if (!isActive) return
    world.driver.schedule(IDLE_MS, disturbIdleClients)
    // A client that has lost a response may be deadlocked on its own node. An expiry would hide that bug.
    const connected = injector.gateway.clients.filter((each) => each.connection !== undefined)
    const clients = connected.filter((each) => !each.hasLostWrite)
    // An isolated follower could expire that client too.
    const mayIsolate = clients.length === connected.length
    const choices = faults.filter(isClientFault).filter(({ kind }) => mayIsolate || kind !== 'isolateFollower')
    const [client, fault] = [clients[idleRandom.below(clients.length)], choices[idleRandom.below(choices.length)]]
    const isIdle = world.nowMs() - (timeline.steps.at(-1)?.atMs ?? 0) >= IDLE_MS
    if (isIdle && !isPaused && client !== undefined && fault !== undefined)
      injector.submit(injector.prepare({ ...fault, client: client.number }))
  }

  /** An outage would expire the sessions of a deadlock, and the test would pass. */
  const pauseDuringDeadlock = (): void => {
    if (!isActive) return
    world.driver.schedule(CHECK_MS, pauseDuringDeadlock)
    const wasPaused = isPaused
    isPaused = isBlockedByDuplicate(simulation)
    if (!isPaused) return
    if (!wasPaused) timeline.add('event', undefined, PAUSE_NOTICE)
    injector.endIsolations()
  }

  plan(1)
  pauseDuringDeadlock()
  disturbIdleClients()
  return () => {
    isActive = false
  }
}
