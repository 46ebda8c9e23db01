/** A report of a wrong state machine names the znode, the field and both values, wherever the contract checks it. */
import { expect, it } from 'vitest'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import type { HostSchedule } from '../../../../simulation/host/schedule/schedule.js'
import type { HostPatch } from '../../../../simulation/host/ensemble/server.js'
import { zxid } from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ServerEvent } from '../../../../src/server/event.js'
import { showDivergence } from '../../../../src/server/peers/divergence.js'
import type { ServerStep } from '../../../../src/server/server.js'
import type { Database } from '../../../../src/service/database.js'
import { draftOf, finish } from '../../../../src/service/database.js'
import * as Trees from '../../../../src/service/tree.js'
import { check, start, stop, write } from '../commands.js'
import { below, onEvents } from '../tampering.js'

/** Server 1 misses writes, and catches up with a SNAP. */
const schedule: HostSchedule = {
  level: 'host',
  seed: 1,
  voters: 3,
  observers: 0,
  settings: ['commitLogCount=1 snapshotSizeFactor=-1'],
  commands: [write, stop(1), write, write, start(1), check],
}

/** Sets the version of /zookeeper, which is always 0, to 7. */
const spoil = (database: Database): Database => {
  const draft = draftOf(database)
  const { data, acl, stat } = Trees.find(database.tree, '/zookeeper') ?? expect.fail()
  Trees.update(draft.tree, '/zookeeper', { data, acl, stat: { ...stat, version: 7 } })
  return finish(draft)
}

const spoilSnap = <A extends ServerEffect | ServerEvent>(each: A): A =>
  'packet' in each && each.packet.type === 'SNAP'
    ? { ...each, packet: { ...each.packet, snapshot: spoil(each.packet.snapshot) } }
    : each

const onSteps = (change: (result: ServerStep) => ServerStep): HostPatch =>
  below(({ step }) => ({ step: (...inputs) => change(step(...inputs)) }))

it.each([
  [
    'HOST-1',
    'at a start',
    onEvents((event) => (event.kind === 'Started' ? { ...event, database: spoil(event.database) } : event)),
    [7, 0],
  ],
  ['HOST-6', 'in a SNAP that it sends', onSteps((step) => ({ ...step, effects: step.effects.map(spoilSnap) })), [7, 0]],
  ['HOST-5', 'in a SNAP that it receives', onEvents(spoilSnap), [0, 7]],
  [
    'HOST-6',
    'after a step',
    onSteps((step) => ({ ...step, server: { ...step.server, database: spoil(step.server.database) } })),
    [7, 0],
  ],
])(
  'reports %s with the field if a server has a wrong tree %s',
  { tags: 'gate' },
  async (clause, _, patch, [first, second]) => {
    const { violation } = await runHostSchedule(schedule, patch)
    expect(violation?.clause).toBe(clause)
    expect(violation?.what).toMatch(
      new RegExp(`stat\\.version of znode /zookeeper: ${first} [a-z ]+, ${second} [a-z ]+$`),
    )
  },
)

it('quotes the zxid if a server logs that its tree contradicts a digest', async () => {
  const line = ['warn', showDivergence(zxid(9, 9)), 'data.differs'] as const
  const patch = onSteps((step) => ({ ...step, effects: [...step.effects, { kind: 'Log', line }] }))
  const { violation } = await runHostSchedule(schedule, patch)
  expect(violation).toMatchObject({ clause: 'ALARM', what: expect.stringContaining('9:9') as unknown })
})
