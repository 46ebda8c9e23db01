/** The check of two holders in the world: a fault that it reports, and a variation that it accepts. SESS-7. */
import { expect, it } from 'vitest'
import { assumesLongTimeouts } from '../../../simulation/bugs/session-patches.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Program } from '../../../simulation/world/machines/node.js'

/** The timeouts of Apache ZooKeeper's sample zoo.cfg, and a short session. Server 1 follows. */
const OPTIONS = {
  ...{ seed: 1, voters: 3, observers: 0, clients: 1 },
  ...{ timeouts: { tickTimeMs: 2000, initLimit: 10, syncLimit: 5 }, sessionTimeoutsMs: [6000] },
}

const verdictOf = (fault: Command, program?: Program): string | undefined =>
  runSchedule(
    OPTIONS,
    [
      { kind: 'advance', ms: 1000 },
      { kind: 'move', client: 0, server: 1 },
      { kind: 'request', client: 0, action: { op: 'createEphemeral', path: '/lock', value: 0 } },
      { kind: 'advance', ms: 300 },
      fault,
      { kind: 'advance', ms: 30_000 },
    ],
    program,
  ).violation?.clause

it('reports a session that expires while its isolated server still responds', () => {
  const isolation = { kind: 'isolate', server: 1 } as const
  expect([verdictOf(isolation, assumesLongTimeouts), verdictOf(isolation)]).toEqual(['TWO-HOLDERS', undefined])
})

it('accepts a client that leaves a paused server in time', () => {
  expect(verdictOf({ kind: 'pause', server: 1, ms: 30_000 }, assumesLongTimeouts)).toBeUndefined()
})
