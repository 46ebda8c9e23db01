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
  /**
   * Calls `act` directly after `count` more effects of the command, before it learns the result. An effect changes or
   * syncs a file, or writes to a socket.
   */
  readonly afterEffects: (count: number, act: () => void) => void
}

/** Powers the machine on, and starts `main`. `Machine.cutPower` ends it too. */
export const startCommand = <A>(machine: Machine, main: (host: Host) => Promise<A>): RunningCommand<A> => {
  const { loop, node, onOperation } = machine
  const caller = loop.current
  const sockets: Socket[] = []
  const countdowns = new Set<() => void>()
  let sent = 0
  const { promise: settled, resolve: settle } = Promise.withResolvers<() => A | undefined>()
  const ended = settled.then((outcome) => outcome())

  const countDown = (): void => {
    for (const each of countdowns) each()
  }
  const end = (outcome: () => A | undefined): void => {
    if (!machine.commands.delete(kill)) return
    process.isDead = true
    onOperation.delete(countDown)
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
    const write = socket.write.bind(socket)
    socket.write = (bytes: Uint8Array) => {
      const hasRoom = write(bytes)
      sent += 1
      countDown()
      return hasRoom
    }
    return socket
  }
  const afterEffects = (count: number, act: () => void): void => {
    const due = files.effects + sent + count
    const countdown = (): void => {
      if (files.effects + sent >= due && countdowns.delete(countdown)) act()
    }
    countdowns.add(countdown)
    countdown()
  }

  node.isOn = true
  machine.commands.add(kill)
  onOperation.add(countDown)
  loop.schedule(process, 0, () => void main({ ...host, dial }).then((result) => end(() => result), onUncaught))
  return { ended, kill, afterEffects }
}
