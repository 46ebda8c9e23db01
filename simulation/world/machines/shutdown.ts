/** The graceful stop of a process, in the stages of src/shell/running-server.ts (ELEC-14). */
import type { ServerEvent } from '../../../src/server/event.js'
import { canHandOver, isStageComplete } from '../../../src/server/peers/hand-over.js'
import type { MachineNode } from './node.js'
import { computeStep, crash, isUp, receive } from './node.js'

/** The longest time for which a stopping leader waits for its proposals. */
export const DRAIN_MS = 1000

/** Stops a running process as soon as it is awake. A leader first completes its proposals. */
export const shutDown = (node: MachineNode): void => {
  if (!isUp(node) || node.stopping !== undefined) return
  node.stopping = () => undefined
  node.pausing.whenAwake(() => {
    if (node.process !== undefined && canHandOver(node.process.server)) drain(node)
    else exit(node)
  })
}

/** Lets the leader run until it has nothing left to wait for, or its time is up. */
const drain = (node: MachineNode): void => {
  const resignIfDrained = (): void => {
    if (node.process !== undefined && isStageComplete(node.process.server)) resign(node)
  }
  const resignAnyway = (): void => {
    if (node.stopping === resignIfDrained) resign(node)
  }
  node.stopping = resignIfDrained
  node.host.schedule(node.clock.worldMs(DRAIN_MS), () => node.pausing.whenAwakeFirst(resignAnyway))
  receive(node, { kind: 'Stopping', stage: 'Draining' })
}

/** Completes all writes, and closes all connections. Returns the last state, unless a crash has come first. */
const exit = (node: MachineNode): MachineNode['process'] => {
  node.stopping &&= () => undefined
  receive(node, { kind: 'RecordDue', occasion: 'ServiceEnd' })
  const { process } = node
  crash(node, 'none')
  return process
}

/** Stops a leader, except that its election port stays open for up to finalizeWait. */
const resign = (node: MachineNode): void => {
  const { id, host } = node
  const last = exit(node)
  if (last === undefined) return
  const { config } = last
  let { server } = last
  const close = (): void => {
    if (node.resigned === handle) node.resigned = undefined
  }
  const handle = (event: ServerEvent): void => {
    const step = computeStep(node, { config, server }, event)
    if (step === undefined) return
    server = step.after
    for (const hooks of host.attachedHooks()) hooks.resigned?.(step)
    for (const effect of step.effects) if (effect.kind === 'Notify') host.act(id, effect)
    host.stepped(step)
    if (isStageComplete(server)) close()
  }
  node.resigned = handle
  host.schedule(node.clock.worldMs(config.core.timing.finalizeWaitMs), close)
  handle({ kind: 'Stopping', stage: 'Voting' })
}
