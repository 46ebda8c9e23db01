// Every third seed makes the server send responses in small batches and wait for the client between them. Other seeds
// do not exercise this back-pressure.
import { expect, it } from 'vitest'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { rewriteEvents } from '../../../simulation/bugs/fault.js'

it('exercises response back-pressure deterministically and without a violation', { tags: 'gate' }, () => {
  let readied = 0
  const counting = rewriteEvents((event) => {
    if (event.kind === 'ClientReady') readied += 1
    return event
  })
  const commands = drawCommands({ voters: 3, observers: 0, clients: 3, seed: 1 }, 'bursts')
  for (const seed of [3, 6, 9, 12, 15, 18]) {
    const options = { voters: 3, observers: 0, clients: 3, seed }
    const run = runSchedule(options, commands, counting)
    expect(run.violation).toBeUndefined()
    expect(runSchedule(options, commands).world.fingerprint()).toBe(run.world.fingerprint())
  }
  expect(readied).toBeGreaterThan(0)
  const before = readied
  runSchedule({ voters: 3, observers: 0, clients: 3, seed: 4 }, commands, counting)
  expect(readied).toBe(before)
})
