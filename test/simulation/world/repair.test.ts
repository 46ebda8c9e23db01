/** Tests that no fault of a machine delays its timers or its disk after `repair`. */
import { expect, it } from 'vitest'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import type { Command } from '../../../simulation/world/command.js'
import { MAX_SYNC_MS } from '../../../simulation/world/disks/disk-queue.js'

const server = 3
const HOUR_MS = 3_600_000
/** The interval at which a leader deletes empty containers. */
const LONGEST_TIMER_MS = 60_000

/** The commands for one server that start no fault which `repair` must end. Any other command needs a row below. */
type Unrelated =
  'crash' | 'shutDown' | 'crashAtWrite' | 'restart' | 'replaceDisk' | 'flip' | 'jump' | 'isolate' | NoFault
type NoFault = 'repair' | 'flush' | 'fire' | 'move' | 'rawConnect' | 'setTimeouts'
type Repairable = Exclude<Extract<Command, { readonly server: number }>['kind'], Unrelated>

const faults: Readonly<Record<Repairable, Command>> = {
  pause: { kind: 'pause', server, ms: HOUR_MS },
  stallTimers: { kind: 'stallTimers', server, ms: HOUR_MS },
  drift: { kind: 'drift', server, permille: 1 },
  slowDisk: { kind: 'slowDisk', server, factor: HOUR_MS },
  failDisk: { kind: 'failDisk', server, error: 'ENOSPC' },
}

it.each(Object.values(faults))('ends $kind, including the delays that it has already caused', (fault) => {
  const world = makeCheckedWorld({ seed: 8, voters: 3, observers: 0, clients: 1 })
  const commands: readonly Command[] = [
    { kind: 'advance', ms: 1500 },
    fault,
    { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 1 } },
    { kind: 'advance', ms: 300 },
    { kind: 'repair', server },
    { kind: 'restart', server },
    { kind: 'advance', ms: MAX_SYNC_MS },
  ]
  for (const command of commands) world.run(command)
  const pending = world.pendingEvents().filter((event) => event.kind !== 'message')
  expect(pending.filter(({ atMs }) => atMs < world.nowMs() || atMs > world.nowMs() + LONGEST_TIMER_MS)).toEqual([])
  world.run({ kind: 'advance', ms: 2000 })
  expect([world.violation(), world.diskOf(server)?.lastZxid()]).toEqual([undefined, world.diskOf(1)?.lastZxid()])
})
