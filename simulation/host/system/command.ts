/** Runs a command of the operator as a process of its own, beside any server on the same machine. */
import type { Host } from '../../../src/host/host.js'
import type { Socket } from '../../../src/host/socket.js'
import type { Process } from './event-loop.js'
import type { Machine } from './machine.js'
import { ProcessFiles } from './process-files.js'
import { TcpSocket } from './tcp-socket.js'

export interface RunningCommand<A> {
  /** Resolves in the caller's process: to undefined after a kill or a power cut. Rejects if the command throws. */
  readonly ended: Promise<A | undefined>
  /** Ends the process at once. The kernel closes its connections, and keeps its unsynced writes in memory. */
  readonly kill: () => void
  /** Calls `act` directly after the command has changed or synced files `count` times, before it learns the result. */
  readonly afterEffects: (count: number, act: () => void) => void
}

/** Powers the machine on, and starts `main`. `Machine.cutPower` ends it too. */
export const startCommand = <A>(machine: Machine, main: (host: Host) => Promise<A>): RunningCommand<A> => {
  const { loop, node, onOperation } = machine
  const caller = loop.current
  const sockets: Socket[] = []
  const listeners: (() => void)[] = []
  let settle: (outcome: () => A | undefined) => void = () => undefined
  const ended = new Promise<() => A | undefined>((resolve) => (settle = resolve)).then((outcome) => outcome())

  const end = (outcome: () => A | undefined): void => {
    if (!machine.commands.delete(kill)) return
    process.isDead = true
    for (const listener of listeners) onOperation.delete(listener)
    for (const socket of sockets) if (socket instanceof TcpSocket) socket.close(node.isOn ? 'FIN' : undefined)
    loop.schedule(caller, 0, () => settle(outcome))
  }
  const kill = (): void => end(() => undefined)
  const onUncaught = (error: unknown): void =>
    end(() => {
      throw error
    })
  const process: Process = { isDead: false, pausedUntilMs: 0, onUncaught }
  const files = new ProcessFiles(machine, loop, process)
  const host = machine.hostOf(process, files)
  const dial: Host['dial'] = (...request) => {
    const socket = host.dial(...request)
    sockets.push(socket)
    return socket
  }
  const afterEffects = (count: number, act: () => void): void => {
    const listener = (): void => {
      if (files.effects >= count && onOperation.delete(listener)) act()
    }
    listeners.push(listener)
    onOperation.add(listener)
  }

  node.isOn = true
  machine.commands.add(kill)
  loop.schedule(process, 0, () => void main({ ...host, dial }).then((result) => end(() => result), onUncaught))
  return { ended, kill, afterEffects }
}
