/** The search crashes a node between two writes, tries each kind of boundary, and prefers the rare kinds. */
import { expect, it } from 'vitest'
import { Boundaries } from '../../../oracle/node/boundaries.js'
import { makeNodeCampaign } from '../../../oracle/node/campaign.js'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import type { NodeRun } from '../../../oracle/node/run-nodes.js'
import { runNodes } from '../../../oracle/node/run-nodes.js'
import { STAGE } from '../../../simulation/schedules/stages.js'
import type { FaultName } from '../../../simulation/world/faults.js'
import { parseScenario, renderScenario } from '../../../simulation/world/scenario/scenario.js'
import type { Handler } from './programs.js'
import { COMMIT, nodesOf, runAll } from './programs.js'

const write = (record: unknown): NodeAction => ({ type: 'write', record })
const isValue = (record: unknown): record is string => typeof record === 'string'

/** One server. It writes `atFirstStart` on an empty disk, and `before(value)` before each value. */
const store = (atFirstStart: readonly unknown[], before: (value: string) => readonly unknown[] = () => []): Handler => {
  let records: readonly unknown[] = []
  const append = (added: readonly unknown[]): readonly NodeAction[] => {
    records = [...records, ...added]
    return added.map(write)
  }
  const restore = (count: number): NodeAction => ({ type: 'restore', values: records.slice(0, count).filter(isValue) })
  return (event) => {
    if (event.type === 'submit') return append([...before(event.value), event.value])
    if (event.type === 'durable') return [restore(event.count)]
    if (event.type !== 'start') return []
    records = event.records
    return records.length === 0 ? append(atFirstStart) : [restore(records.length)]
  }
}

/** Returns the first record that each crash loses. */
const lostIn = ({ entries }: NodeRun) =>
  entries.flatMap((entry) => (entry.kind === 'crash' ? entry.lost.slice(0, 1) : []))

/** Takes every schedule that is due, and returns the records that their crashes lose. */
const drain = async (boundaries: Boundaries, program: Handler): Promise<readonly unknown[]> => {
  const schedule = boundaries.take()
  if (schedule === undefined) return []
  const run = await runAll(program, schedule.commands, 1)
  expect(run.violation).toBeUndefined()
  return [...lostIn(run), ...(await drain(boundaries, program))]
}

it('crashes at the first start, within a command and in the final recovery', async () => {
  const marks: Readonly<Record<string, unknown>> = { v1: { first: 1 }, v2: { second: 1 }, v3: { last: 1 } }
  const program = store([{ id: 1 }, { members: 1 }], (value) => [marks[value] ?? 0])
  const boundaries = new Boundaries()
  boundaries.add(await runAll(program, [COMMIT, COMMIT], 1))
  const lost = await drain(boundaries, program)
  expect(lost).toEqual([{ members: 1 }, marks.v1, 'v1', marks.v2, 'v2', marks.v3, 'v3'])
  expect(boundaries.counts()).toEqual({ seen: 7, tried: 7, runs: 7 })
})

it('does not tell records apart by their numbers or their content, and tries a common kind ever less often', async () => {
  const boundaries = new Boundaries()
  for (let count = 1; count <= 16; count += 1) {
    const program = store([{ [`log/${count}`]: `a${count}b`, entries: [{ ['x'.repeat(count)]: 1 }] }])
    boundaries.add(await runAll(program, [], 1))
    await drain(boundaries, program)
  }
  expect(boundaries.counts()).toEqual({ seen: 1, tried: 1, runs: 5 })
})

it('tries the rarer of two kinds first', async () => {
  const boundaries = new Boundaries()
  const common = await runAll(store([{ common: 1 }]), [], 1)
  const rare = await runAll(store([{ rare: 1 }]), [], 1)
  for (const run of [common, common, { ...rare, options: { ...rare.options, seed: 2 } }]) boundaries.add(run)
  expect([boundaries.take(), boundaries.take(), boundaries.take()].map((each) => each?.options.seed)).toEqual([
    2,
    1,
    undefined,
  ])
})

/** Delivers a value that no client has submitted if it finds only the first record of its first start. */
const fragile = (): Handler => {
  const program = store([{ id: 1 }, { members: 1 }])
  return (event, server) =>
    event.type === 'start' && event.records.length === 1 ? [{ type: 'deliver', value: 'torn' }] : program(event, server)
}

const campaignOf = (faults: readonly FaultName[]) =>
  makeNodeCampaign(nodesOf(fragile()), {
    seed: 1,
    shard: { index: 1, count: 1 },
    servers: 1,
    stage: STAGE.everything,
    faults,
  })

it('finds a bug between two writes, which the token alone replays', async () => {
  const campaign = campaignOf(['crashAtEffect'])
  const run = (await campaign.next(() => false)) ?? expect.unreachable()
  expect(run).toMatchObject({ violation: { clause: 'INTEGRITY' }, commands: [{ kind: 'crashAtWrite', write: 2 }] })
  expect(campaign.coverage().boundaries).toMatchObject({ tried: 1, runs: 1 })
  const parsed = parseScenario(renderScenario({ options: run.options, commands: run.commands }))
  const schedule = parsed._tag === 'Right' ? parsed.right : expect.unreachable()
  expect(await runNodes(nodesOf(fragile()), STAGE.everything, schedule)).toEqual(run)
})

it('aims no crash if that fault is omitted', async () => {
  const campaign = campaignOf([])
  expect(await campaign.next(() => false)).toMatchObject({ violation: undefined })
  expect(campaign.coverage().boundaries).toBeUndefined()
})
