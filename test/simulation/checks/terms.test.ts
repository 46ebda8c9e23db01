/** Servers of the world with their own timeouts: the stored terms, and the checks that depend on them. SESS-7.10. */
import { describe, expect, it } from 'vitest'
import { countsByOwnTimeouts, keepsLapsedTerms, storesNoTerms } from '../../../simulation/bugs/session-patches.js'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Command } from '../../../simulation/world/command.js'
import { makeDisk } from '../../../simulation/world/disks/disk.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import type { CheckSelection } from '../../../simulation/world/options.js'
import type { Timeouts } from '../../../simulation/world/timeouts.js'
import { empty } from '../../../src/service/database.js'

const LONG: Timeouts = { tickTimeMs: 1000, initLimit: 10, syncLimit: 10 }
const SHORT: Timeouts = { tickTimeMs: 500, initLimit: 10, syncLimit: 3 }

/** Server 3 leads. */
const OPTIONS = { seed: 1, voters: 3, observers: 0, clients: 1, timeouts: LONG, sessionTimeoutsMs: [2000] }

const wait = (ms: number): Command => ({ kind: 'advance', ms })

const restartWith = (timeouts: Timeouts, ...servers: readonly number[]): readonly Command[] => [
  ...servers.map((server): Command => ({ kind: 'crash', server })),
  ...servers.map((server): Command => ({ kind: 'setTimeouts', server, timeouts })),
  ...servers.map((server): Command => ({ kind: 'restart', server })),
]

/** Takes a lock through the server, in a session that begins there. */
const lockAt = (server: number): readonly Command[] => [
  ...[wait(1000), { kind: 'move', client: 0, server } as const, wait(300)],
  ...[{ kind: 'request', client: 0, action: { op: 'closeSession' } } as const, wait(20)],
  ...[{ kind: 'move', client: 0, server } as const, wait(300)],
  ...[{ kind: 'request', client: 0, action: { op: 'createEphemeral', path: '/lock', value: 0 } } as const, wait(300)],
]

const verdictOf = (commands: readonly Command[], program?: Program, checks: CheckSelection = {}) =>
  runSchedule({ ...OPTIONS, checks: { ...checks, budgets: true } }, commands, program).violation?.clause

describe('the checks of servers with different timeouts', () => {
  it('report a learner that counts by its own longer timeouts, first for its lease and then by two holders', () => {
    const changed = [
      { kind: 'crash', server: 1 },
      ...restartWith(SHORT, 2, 3),
      wait(1000),
      { kind: 'restart', server: 1 },
    ] as const
    const commands = [...changed, ...lockAt(1), { kind: 'isolate', server: 1 }, wait(12_000)] as const
    expect(verdictOf(commands, countsByOwnTimeouts, { knowledge: true })).toBe('SESS-7')
    expect(verdictOf(commands, countsByOwnTimeouts)).toBe('TWO-HOLDERS')
    expect(verdictOf(commands, undefined, { senders: true, knowledge: true })).toBeUndefined()
  })

  it('report a leader that has forgotten longer terms, first in its NEWLEADER and then by two holders', () => {
    const commands = [...lockAt(3), { kind: 'isolate', server: 3 }, ...restartWith(SHORT, 1, 2), wait(12_000)] as const
    expect(verdictOf(commands, storesNoTerms, { senders: true })).toBe('SESS-7')
    expect(verdictOf(commands, storesNoTerms)).toBe('TWO-HOLDERS')
    expect(verdictOf(commands, undefined, { senders: true })).toBeUndefined()
  })

  it('report longer terms in NEWLEADER only once they have lapsed', () => {
    const rejoinAfter = (ms: number) => [
      wait(1000),
      ...restartWith(SHORT, 1, 2, 3),
      wait(ms),
      ...restartWith(SHORT, 1),
      wait(500),
    ]
    expect([11_000, 13_000].map((ms) => verdictOf(rejoinAfter(ms), keepsLapsedTerms, { senders: true }))).toEqual([
      undefined,
      'SESS-7',
    ])
    expect(verdictOf(rejoinAfter(13_000), undefined, { senders: true })).toBeUndefined()
  })
})

it('changes the timeouts only of a stopped server, and only if every limit exceeds every other tick', () => {
  const world = makeCheckedWorld(OPTIONS)
  const tooShort = { ...SHORT, syncLimit: 2 }
  const commands = [
    { kind: 'setTimeouts', server: 1, timeouts: SHORT },
    ...restartWith(tooShort, 2),
    ...restartWith(SHORT, 3),
  ] as const
  for (const command of commands) world.run(command)
  expect(world.timeouts()).toMatchObject([LONG, LONG, SHORT])
})

it('stores the terms before a later write, may lose them in a crash, and writes no unchanged ones', () => {
  const terms = { current: { leaseMs: 2000, tickMs: 500 }, running: { leaseMs: 3000, tickMs: 500 } }
  const afterCrash = (kept: number) => {
    const disk = makeDisk(empty)
    disk.writeTerms(terms)
    disk.writeTerms({ ...terms })
    disk.write({ kind: 'persist', token: 1, durable: { kind: 'CurrentEpoch', epoch: 1 }, snapshot: undefined })
    disk.crash(kept)
    return [disk.terms(), disk.currentEpoch()]
  }
  expect([0, 1, 2].map(afterCrash)).toEqual([
    [undefined, 0],
    [terms, 0],
    [terms, 1],
  ])
})
