/** A node meets the faults that it has declared, and no others. */
import { expect, it } from 'vitest'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import { sample } from '../../../simulation/schedules/combinators.js'
import type { NodeFeature } from '../../../simulation/schedules/node-steps.js'
import { nodeFeatures, startReads, submit } from '../../../simulation/schedules/node-steps.js'
import { aimedSchedules, isNodeCommand, nodeFaults } from '../../../simulation/schedules/nodes.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Handler } from './programs.js'
import { runAll } from './programs.js'

const END_MS = 3000

/** Returns the events of server 2 until `END_MS`. It has one timer, and server 1 sends it 40 numbers per submission. */
const eventsOf = async (features: readonly NodeFeature[], commands: readonly Command[]) => {
  const events: Parameters<Handler>[0][] = []
  const numbers = Array.from({ length: 40 }, (_, message): NodeAction => ({ type: 'send', to: 2, message }))
  const program: Handler = (event, server) => {
    if (event.now > END_MS) return [{ type: 'inconclusive', reason: 'the test has ended' }]
    if (server === 2) events.push(event)
    if (event.type === 'submit') return server === 1 ? numbers : []
    if (event.type !== 'start') return []
    return [
      { type: 'declare', features },
      { type: 'timer', after: 100, timer: null },
    ]
  }
  await runAll(program, [...commands, { kind: 'advance', ms: END_MS + 1 }])
  return events
}

it.each<readonly NodeFeature[]>([[], ['reordering'], ['duplication'], ['loss'], ['reordering', 'duplication', 'loss']])(
  'disturbs single messages only as declared: %s %s %s',
  async (...features) => {
    const events = await eventsOf(features, [{ kind: 'disorder', percent: 50 }, submit])
    const received = events.flatMap((event) => (event.type === 'receive' ? Number(event.message) : []))
    const firsts = [...new Set(received)]
    const seen = {
      reordering: firsts.some((number, index) => number < (firsts[index - 1] ?? 0)),
      duplication: firsts.length < received.length,
      loss: firsts.length < 40,
    }
    expect(Object.entries(seen).flatMap(([name, isSeen]) => (isSeen ? name : []))).toEqual(features)
  },
)

it('holds back all events during a pause, while the clock continues, and then reads first', async () => {
  const events = await eventsOf(['reads'], [{ kind: 'pause', server: 2, ms: 1000 }, startReads, submit])
  expect(events[1]).toMatchObject({ type: 'read', now: 1000 })
  expect(events.filter(({ type }) => type === 'timer')).toHaveLength(1)
  expect(events.filter(({ type }) => type === 'receive')).toHaveLength(40)
})

it('neither pauses nor reads from a program that has declared no reads', async () => {
  const events = await eventsOf([], [{ kind: 'pause', server: 2, ms: 1000 }, startReads])
  expect(events.map(({ type, now }) => [type, now <= 110])).toEqual([
    ['start', true],
    ['timer', true],
  ])
})

it.each([3, 4, 5])('can execute every episode for %i servers', (servers) => {
  const schedules = aimedSchedules(servers, nodeFaults, nodeFeatures)
  const commands = Array.from({ length: 20 }, (_, seed) => sample(schedules, seed).commands).flat()
  expect(commands.filter((command) => !isNodeCommand(command))).toEqual([])
})
