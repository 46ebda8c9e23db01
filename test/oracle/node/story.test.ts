/** The twenty steps of a brief report explain the violation, however many other steps the run has. */
import { expect, it } from 'vitest'
import type { Entry } from '../../../oracle/node/ensemble.js'
import type { NodeAction, NodeEvent } from '../../../oracle/node/protocol.js'
import { nodeReportOf } from '../../../oracle/node/report.js'
import { MAX_STORY_STEPS, storyOf } from '../../../oracle/node/story.js'

const step = (server: number, event: NodeEvent, ...actions: readonly NodeAction[]): Entry => {
  return { kind: 'step', atMs: 0, server, event, actions }
}
const receive = (from: number, message: unknown): NodeEvent => ({ type: 'receive', from, message })
const write = (record: unknown): NodeAction => ({ type: 'write', record })
const send = (to: number, message: unknown): NodeAction => ({ type: 'send', to, message })
const deliver = (value: string): NodeAction => ({ type: 'deliver', value })
const crash = (server: number, ...lost: readonly unknown[]): Entry => ({
  kind: 'crash',
  atMs: 0,
  server,
  kept: 0,
  lost,
})
const start = (id: number): Entry => step(id, { type: 'start', id, servers: [1, 2, 3], seed: 1, records: [] })

/** Puts thirty writes of server 3 before each entry. */
const withNoise = (entries: readonly Entry[]): readonly Entry[] =>
  entries.flatMap((entry) => [...Array.from({ length: 30 }, (_, nth) => step(3, receive(1, nth), write(nth))), entry])

it('has the origin, the copies, the loss and the delivery of both values, and the causes of each delivery', () => {
  const explanation = [
    step(1, { type: 'submit', value: 'v1' }, send(2, 'v1')),
    step(2, receive(1, 'v1'), write('v1'), send(1, 'early')),
    step(1, receive(2, 'early'), deliver('v1')),
    crash(2, 'v1'),
    start(2),
    step(2, { type: 'submit', value: 'v12' }, write('encoded')),
    step(2, { type: 'durable', count: 1 }, send(2, 'commit')),
    step(2, receive(2, 'commit'), deliver('v12')),
  ]
  const story = storyOf(withNoise(explanation), 'Server 2 delivers v12, where server 1 has delivered v1.')
  expect(explanation.filter((entry) => !story.has(entry))).toEqual([])
  expect(story.size).toBe(MAX_STORY_STEPS)
})

it('has the last faults, the last deliveries and one round of the loop in a stall', () => {
  const fault: Entry = { kind: 'note', atMs: 0, text: 'isolate server 3' }
  const before = [
    step(1, receive(3, 'a'), deliver('v1')),
    step(2, receive(3, 'a'), deliver('v1')),
    crash(2),
    start(2),
    fault,
  ]
  const loop = Array.from({ length: 50 }, (_, nth) => [
    step(1, receive(2, ['refuse', nth]), send(2, ['ask', nth])),
    step(2, receive(1, ['ask', nth]), send(1, ['refuse', nth])),
  ]).flat()
  const story = storyOf([...before, ...loop], 'No new value is delivered at servers 1 and 2 for 120 s.')
  expect(story).toEqual(new Set([...before, ...loop.slice(-2)]))
})

it('shortens a step with huge records and many actions, but still names the value', () => {
  const filler = Array.from({ length: 100 }, (_, nth) => write([nth, 'x'.repeat(1000)]))
  const entries = [start(1), step(1, { type: 'timer', timer: null }, ...filler, write(['x'.repeat(1000), 'v7']))]
  const options = { seed: 1, voters: 3, observers: 0, clients: 1 }
  const violation = { clause: 'X', atMs: 0, what: 'v7' }
  const run = {
    options,
    commands: [],
    durationMs: 0,
    notChecked: [],
    checkedClaims: [],
    messageFaults: [],
    commandStarts: [0],
    entries,
    violation,
  }
  const { summary } = nodeReportOf(run)
  expect(summary).toMatch(/#101 .*v7/)
  expect(summary.length).toBeLessThan(600)
})
