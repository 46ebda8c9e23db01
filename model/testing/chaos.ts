/** Injects an endless sequence of faults, for `zab sandbox --chaos`. The seed fixes their kinds and positions. */
import { makeRandom } from '../simulator/random.js'
import { DEFAULT_FAULTS, isClientFault, isMessageFault } from './fault.js'
import type { Simulation } from './simulation.js'

/** The gaps between faults grow up to this many responses. A short test then meets several, and a long one still ends. */
const MAX_GAP = 200
/** If the clients send no request for this long, a fault hits one of them anyway. */
const IDLE_MS = 5000

/** Starts the faults, and returns a function that stops adding more. */
export const startChaos = ({ world, injector, story }: Simulation, seed: number): (() => void) => {
  const [random, idleRandom] = [makeRandom(seed), makeRandom(~seed)]
  let isActive = true

  /** Submits fault number `count`, and the next one when this one is due. */
  const plan = (count: number): void => {
    // Faults that find no write or watch event must not pile up.
    const waitingKinds = [...injector.waiting].map(({ fault }) => fault.kind)
    const choices = DEFAULT_FAULTS.filter((fault) => !isMessageFault(fault) || !waitingKinds.includes(fault.kind))
    const fault = choices[random.below(choices.length)]
    if (!isActive || fault === undefined) return
    const after = random.between(count === 1 && isMessageFault(fault) ? 0 : 1, Math.min(1 + count, MAX_GAP))
    injector.submit({ ...injector.prepare({ ...fault, after }), onDue: () => plan(count + 1) })
  }

  const disturbIdleClients = (): void => {
    if (!isActive) return
    world.driver.schedule(IDLE_MS, disturbIdleClients)
    const connected = injector.gateway.clients.filter(({ connection }) => connection !== undefined)
    const client = connected[idleRandom.below(connected.length)]
    if (client === undefined || world.nowMs() - (story.steps.at(-1)?.atMs ?? 0) < IDLE_MS) return
    const choices = DEFAULT_FAULTS.filter(isClientFault)
    injector.submit(injector.prepare({ ...choices[idleRandom.below(choices.length)], client: client.number }))
  }

  plan(1)
  disturbIdleClients()
  return () => {
    isActive = false
  }
}
