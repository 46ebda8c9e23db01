/** With a small replay window, recovery applies most of the log before the server starts (RECV-10). */
import { expect, it } from 'vitest'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { equals, ZERO } from '../../../src/core/zxid.js'
import { check, start, wait, write } from './commands.js'
import { onEvents } from './tampering.js'

/** Cuts the power of all servers while writes are in flight, so that their logs can end with uncommitted records. */
const restart: readonly HostCommand[] = [
  { ...write, isBackground: true },
  wait(5),
  { kind: 'stop', group: [1, 2, 3], how: 'powerCut' },
  start(1, 2, 3),
  check,
]

const demote: HostCommand = { kind: 'setMembers', voters: [1, 2], observers: [3] }

it.each([
  ['with fixed voters', [write, ...restart, write, ...restart]],
  ['after a reconfiguration', [write, demote, ...restart, write, ...restart]],
])('applies only committed transactions %s', { tags: 'gate' }, async (_, commands) => {
  // Without periodic snapshots, only the replay moves the base of a recovered history.
  const settings = ['snapCount=1000000 reconfigEnabled=true']
  const limits = { replayRecords: 1 }
  const schedule: HostSchedule = { level: 'host', seed: 1, voters: 3, observers: 0, settings, limits, commands }
  let replayCount = 0
  const countsReplays = onEvents((event) => {
    if (event.kind === 'Started' && event.applied > 0 && !equals(event.durable.base, ZERO)) replayCount += 1
    return event
  })
  expect((await runHostSchedule(schedule, countsReplays)).violation).toBeUndefined()
  expect(replayCount).toBeGreaterThan(0)
})
