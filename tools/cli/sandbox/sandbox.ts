/** The simulation behind `zab sandbox`. A reset replaces it while the ports stay open. */
import type { Ports, RealTimeRun } from '../../../simulation/testing/bridge.js'
import { openPorts, runInRealTime, warmUp } from '../../../simulation/testing/bridge.js'
import { startChaos } from '../../../simulation/testing/chaos.js'
import type { Injection } from '../../../simulation/testing/injector.js'
import type { Simulation, SimulationOptions } from '../../../simulation/testing/simulation.js'
import { makeSimulation } from '../../../simulation/testing/simulation.js'

export interface SandboxOptions extends SimulationOptions {
  /** The port of the first server. By default, the servers get free ports. */
  readonly port: number | undefined
  readonly hasChaos: boolean
  /** The kinds of fault that are never chosen at random. */
  readonly without: readonly string[]
  /** Called if a server violates an invariant, which stops the simulation. */
  readonly onViolation: (error: unknown) => void
}

/** One simulation, from the start or a reset until the next reset. */
export interface Round extends Simulation, RealTimeRun {
  readonly seed: number
  /** The faults from the HTTP interface. A fault's id is its index. */
  readonly injections: Injection[]
  readonly hasChaos: () => boolean
  /** Starts or stops the random faults. */
  readonly setChaos: (isOn: boolean) => void
}

export interface Sandbox {
  readonly ports: Ports
  readonly round: () => Round
  /** Replaces the ensemble with an empty one that uses the next seed. All sessions expire. */
  readonly reset: () => Promise<void>
}

/** Starts an ensemble, and resolves when it serves on its ports. Rejects if a port is in use. */
export const openSandbox = async (options: SandboxOptions): Promise<Sandbox> => {
  let round = await startRound(options)
  const ports = await openPorts(() => round, options.port)
  const replaceRound = async (): Promise<void> => {
    const { world, seed, stop } = round
    // A server ignores a client that has seen a higher zxid. In a later epoch, it reports the old session as expired.
    const epochsUsed = world.servers.reduce((last, id) => Math.max(last, world.diskOf(id)?.acceptedEpoch() ?? 0), 0)
    stop()
    round = await startRound({ ...options, seed: seed + 1, epochsUsed })
    ports.disconnect()
  }
  // Concurrent resets run one after another.
  let resetting = Promise.resolve()
  return { ports, round: () => round, reset: () => (resetting = resetting.then(replaceRound)) }
}

const startRound = async ({ hasChaos, without, onViolation, ...options }: SandboxOptions): Promise<Round> => {
  const simulation = makeSimulation(options)
  await warmUp(simulation)
  const { stop, stopped } = runInRealTime(simulation)
  stopped.catch(onViolation)
  const { seed } = options
  let stopChaos: (() => void) | undefined
  const setChaos = (isOn: boolean): void => {
    if (!isOn) stopChaos?.()
    stopChaos = isOn ? (stopChaos ?? startChaos(simulation, seed, without)) : undefined
  }
  setChaos(hasChaos)
  return { ...simulation, seed, injections: [], hasChaos: () => stopChaos !== undefined, setChaos, stop, stopped }
}
