/** The fuzzer reverts disks, checks the votes of such servers, and excuses only the documented losses. ELEC-16. */
import { describe, expect, it } from 'vitest'
import { raisesFloors, votesWhileOutdated } from '../../../simulation/bugs/server-patches.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostCommand } from '../../../simulation/host/schedule/schedule.js'
import { samples } from '../../../simulation/schedules/combinators.js'
import { hostSchedules } from '../../../simulation/schedules/host.js'
import { zxid } from '../../../src/core/zxid.js'
import type { DiskTag } from '../../../src/server/event.js'
import { sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'
import { revertsBesideLaggingVoter } from './aims.js'
import { check, start, stop, wait, write } from './commands.js'
import { below, onEvents } from './tampering.js'
import type { HostCheckSelection } from '../../../simulation/host/checks/table.js'
import { FROM_OUTSIDE } from './selections.js'

const run = (commands: readonly HostCommand[], patch?: HostPatch, checks?: HostCheckSelection, seed = 1) =>
  runHostSchedule({ level: 'host', seed, voters: 3, observers: 0, settings: [], commands }, patch, checks)

/** Returns the violated clause or `held`, followed by the excuses for a loss that the run has needed. */
const outcomeOf = async (...request: Parameters<typeof run>): Promise<readonly string[]> => {
  const { excused, violation } = await run(...request)
  return [violation?.clause ?? 'held', ...excused.keys().filter((name) => name !== 'unrecordedEndOfCopy')]
}

/** The names of two probes. */
const JOINS_OTHERS = 'an outdated voter joins a leader that has a quorum without it'
const LOSES_NOTHING = 'a reverted voter supports a leader that has all it has lost'

const save = (server: number): HostCommand => ({ kind: 'saveImage', server })
const revert = (server: number): HostCommand => ({ kind: 'revertDisk', server })

/** Within this time, the voters store each other's floors. */
const learnFloors = wait(3500)

/** Server 2 misses a write, and server 1 then returns without it while server 3 is down. */
const lagAndRevert = [stop(2), write, stop(3), revert(1), start(1, 2), check]

describe('a reverted voter beside a lagging one', { tags: 'gate' }, () => {
  const commands = [save(1), write, learnFloors, ...lagAndRevert]

  it('waits for the third voter, and needs no excuse', async () => {
    const { reached } = await run(commands)
    expect(reached.has(JOINS_OTHERS)).toBe(true)
    expect(await outcomeOf(commands)).toEqual(['held'])
  })

  it('violates ELEC-16 if it votes, and then loses a write', async () => {
    const patch = below(() => votesWhileOutdated)
    expect([await outcomeOf(commands, patch), await outcomeOf(commands, patch, FROM_OUTSIDE)]).toEqual([
      ['ELEC-16'],
      ['LOST-WRITE'],
    ])
  })

  it('has an excuse for that loss if the other voter knows no higher floor', async () => {
    const unknown = [learnFloors, save(1), ...lagAndRevert]
    expect([await outcomeOf(unknown), await outcomeOf(unknown, undefined, FROM_OUTSIDE)]).toEqual([
      ['held', 'unknownFloor'],
      ['LOST-WRITE'],
    ])
  })
})

describe('two reverted voters of three', { tags: 'gate' }, () => {
  const reverted = [save(1), save(2), write, learnFloors]

  it('need no excuse if they elect the third', async () => {
    const commands = [...reverted, revert(1), revert(2), start(1, 2), check]
    // With this seed, the third stops leading in time to take part in the election.
    const request = [commands, undefined, undefined, 2] as const
    expect((await run(...request)).reached.has(LOSES_NOTHING)).toBe(true)
    expect(await outcomeOf(...request)).toEqual(['held'])
  })

  it('have an excuse if the third, which shows them their floors, lacks a write', async () => {
    const commands = [...reverted, stop(3), write, revert(1), revert(2), start(1, 2, 3), check]
    expect(await outcomeOf(commands)).toEqual(['held', 'outdatedMajority'])
  })
})

describe('a healthy disk', { tags: 'gate' }, () => {
  it('must not be called outdated, even on a server whose damage excuses other alarms', async () => {
    // Only Apache ZooKeeper reads this file, so the server stays complete.
    const damage = { kind: 'damage', server: 1, files: [{ how: 'empty', family: 'acceptedEpoch' }] } as const
    const commands = [write, learnFloors, damage, start(1), wait(1000)]
    const { violation } = await run(
      commands,
      below(() => raisesFloors),
      FROM_OUTSIDE,
    )
    expect(violation).toMatchObject({ clause: 'ALARM', what: expect.stringContaining('1 logs disk.outdated') })
    expect((await outcomeOf(commands))[0]).toBe('held')
  })
})

it.each<Partial<DiskTag>>([
  { floor: zxid(1, 1) },
  { recorded: undefined },
  { recorded: zxid(1, 1000) },
  { isOutdated: true },
])('reports a notification of a serving voter that arrives with %o', { tags: 'gate' }, async (change) => {
  const patch = onEvents((event) =>
    event.kind === 'Notified' && event.disk?.recorded !== undefined
      ? { ...event, disk: { ...event.disk, ...change } }
      : event,
  )
  expect(await outcomeOf([learnFloors], patch)).toEqual(['NOTIFICATION'])
})

it('skips a revert without an image, and an image of a damaged disk', { tags: 'gate' }, async () => {
  const { report } = await run([revert(1), { kind: 'replaceData', server: 1 }, save(1), save(2)])
  expect(report.commands.map((text) => text.endsWith('(no effect)'))).toEqual([true, false, true, false])
})

it('reaches outdated voters in generated schedules, without a violation', { tags: 'gate' }, async () => {
  const classify = cover({ joinsOthers: 30 })
  const arbitrary = hostSchedules({ voters: 3, observers: 0, faults: ['revertedDisk', 'kill'] }).filter(
    revertsBesideLaggingVoter,
  )
  for (const { final: _final, ...schedule } of samples(arbitrary, 1).take(sized(2, 10))) {
    const { reached, violation } = await runHostSchedule(schedule)
    expect(violation).toBeUndefined()
    classify({ joinsOthers: reached.has(JOINS_OTHERS) })
  }
})

it("stores a voter's floor although the two have never exchanged a vote", { tags: 'gate' }, async () => {
  const cuts: readonly HostCommand[] = [
    { kind: 'cut', from: 1, to: 2 },
    { kind: 'cut', from: 2, to: 1 },
  ]
  expect(await outcomeOf([stop(1, 2), ...cuts, start(1, 2), wait(3000), { kind: 'heal' }, write])).toEqual(['held'])
})
