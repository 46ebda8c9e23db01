/**
 * Fuzzes docs/examples/core.ts as `zab fuzz --node` does, with and without mistakes of an embedder. The program runs in
 * this process, which is several times faster. test/deploy/package.test.ts runs it as a user does.
 */
import { readFileSync } from 'node:fs'
import { compileFunction } from 'node:vm'
import { right } from 'fp-ts/lib/Either.js'
import ts from 'typescript'
import { describe, expect, expectTypeOf, it } from 'vitest'
import { AIMED_INTERVAL, makeNodeCampaign } from '../../oracle/node/campaign.js'
import type { NodeEvent, Nodes } from '../../oracle/node/protocol.js'
import { deliveredBy } from '../../oracle/node/protocol.js'
import type { NodeRun } from '../../oracle/node/run-nodes.js'
import { runNodes } from '../../oracle/node/run-nodes.js'
import { crash, request, restart } from '../../simulation/schedules/episodes.js'
import { nodeFaults } from '../../simulation/schedules/nodes.js'
import { STAGE, STAGES } from '../../simulation/schedules/stages.js'
import type { Command } from '../../simulation/world/command.js'
import * as Core from '../../src/core/index.js'
import type { Mistake } from '../interop/node/mistakes.js'
import { inFullRun, sized } from '../support/campaign.js'
import { cover } from '../support/cover.js'

const EXAMPLE = readFileSync(new URL('../../docs/examples/core.ts', import.meta.url), 'utf8')

const changed = (correct: string, wrong: string): string => {
  const parts = EXAMPLE.split(correct)
  expect(parts).toHaveLength(2)
  return parts.join(wrong)
}

/** Runs one copy of the program per server. It can import only `zab/core` and its standard input. */
const load = (source: string, core: typeof Core = Core): Nodes => {
  const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 }
  const main = compileFunction(ts.transpile(source, compilerOptions), ['exports', 'require', 'console'])
  const programs = new Map<number, (line: string) => void>()
  let response = ''
  const launch = (server: number): void => {
    const input = { on: (_: string, onLine: (line: string) => void) => programs.set(server, onLine) }
    const modules: Record<string, unknown> = { 'zab/core': core, 'node:readline': { createInterface: () => input } }
    const output = { log: (line: string) => (response = line), error: (text: string) => expect.fail(text) }
    Reflect.apply(main, undefined, [{}, (name: string) => modules[name], output])
  }
  return {
    call: async (server, line) => {
      if (!programs.has(server)) launch(server)
      programs.get(server)?.(line)
      return right(response)
    },
    stderrOf: () => '',
  }
}

/** Runs schedules until one fails, and returns the id of its violation. `onLongRun` gets none of the short episodes. */
const fuzz = async (nodes: Nodes, servers: number, cases: number, onLongRun?: (run: NodeRun) => void) => {
  const shard = { index: 1, count: 1 }
  const campaign = makeNodeCampaign(nodes, { seed: 1, shard, servers, stage: STAGE.everything, faults: nodeFaults })
  for (let count = 1; count <= cases; count += 1) {
    const run = (await campaign.next(() => false)) ?? expect.unreachable()
    if (run.violation !== undefined) return run.violation.clause
    if (count % AIMED_INTERVAL !== 0) onLongRun?.(run)
  }
  return 'held'
}

describe('under faults', { tags: 'gate' }, () => {
  it.each([
    [3, sized(75, STAGES[STAGE.everything].schedules)],
    [5, sized(15, 150)],
  ])('keeps %i servers consistent and live for %i schedules', async (servers, cases) => {
    const classify = cover({ recoveredFromCompaction: 15, snap: 40, trunc: 3, lostRecords: 15, changedLeader: 40 })
    const verdict = await fuzz(load(EXAMPLE), servers, cases, ({ entries }) => {
      const steps = entries.filter((entry) => entry.kind === 'step')
      const actions = steps.flatMap((step) => step.actions)
      const written = JSON.stringify(actions.filter(({ type }) => type === 'write'))
      const recovered = JSON.stringify(steps.filter(({ event }) => event.type === 'start').map(({ event }) => event))
      classify({
        recoveredFromCompaction: recovered.includes('"Compaction"'),
        snap: written.includes('"Snapshot"'),
        trunc: written.includes('"Truncate"'),
        lostRecords: entries.some((entry) => entry.kind === 'crash' && entry.lost.length > 0),
        changedLeader: new Set(actions.flatMap((action) => (action.type === 'broadcast' ? action.epoch : []))).size > 1,
      })
    })
    expect(verdict).toBe('held')
  })

  it.each<Mistake>([
    ['reports Persisted for writes that the fsync did not cover', 'count <= durableCount', 'true'],
    ['sends an outdated state with SNAP', 'values: this.state.values', 'values: this.received.values'],
    ['ignores InstallSnapshot', 'return this.restore(this.received)', 'return'],
    ['compacts entries that it has not applied', 'log: entriesAfter(record.snapshot.zxid)', 'log: []'],
    ...inFullRun<Mistake>(
      ['does not count its own writes', 'this.written += 1', 'if (token !== undefined) this.written += 1'],
      ['stores a snapshot without its values', 'snapshot: this.received', 'snapshot: { ...this.received, values: [] }'],
      ['recovers truncated entries', 'log: entriesUpTo(record.zxid)', 'log: disk.log'],
    ),
  ])('is refuted if it %s', async (_, correct, wrong) => {
    expect(await fuzz(load(changed(correct, wrong)), 3, STAGES[STAGE.everything].schedules)).toMatch(
      /^(?:AGREEMENT|DURABILITY)$/,
    )
  })
})

describe('after a wiped disk', { tags: 'gate' }, () => {
  /** Hides the records that server 2 wrote before each restart. The simulator itself never loses durable records. */
  const withWipes = (nodes: Nodes): Nodes => {
    let hidden = 0
    const wiped = (event: NodeEvent): NodeEvent => {
      if (event.type === 'durable') return { ...event, count: event.count - hidden }
      if (event.type !== 'start') return event
      hidden = event.records.length
      return { ...event, records: [] }
    }
    return {
      ...nodes,
      call: (server, line) =>
        nodes.call(server, server === 2 ? JSON.stringify(wiped(JSON.parse(line) as NodeEvent)) : line),
    }
  }

  const commit: Command = { kind: 'next', of: 'commit', count: 1 }
  const pause: Command = { kind: 'advance', ms: 5000 }
  const commands = [
    // Only servers 2 and 3 have the last commit.
    ...[commit, commit, crash(1), commit],
    // Servers 1 and 2 are then a majority that lacks it.
    ...[crash(2), crash(3), restart(1), restart(2), pause, request(0, { op: 'sync' }), pause],
    // Server 3 returns to an ensemble without clients.
    ...[restart(3), pause],
  ]
  const run = async (source: string): Promise<NodeRun> => {
    const schedule = { options: { seed: 1, voters: 3, observers: 0, clients: 1 }, commands }
    return (await runNodes(withWipes(load(source)), STAGE.everything, schedule)) ?? expect.unreachable()
  }

  /** Returns the values that server 2 delivered before the wipe, and those that it regains before the next write. */
  const valuesOfWiped = ({ entries }: NodeRun) => {
    const steps = entries.filter((entry) => entry.kind === 'step')
    const wipe = steps.findLastIndex(({ server, event }) => server === 2 && event.type === 'start')
    const nextWrite = steps.findIndex(({ server, event }, at) => at > wipe && server === 3 && event.type === 'submit')
    const between = (start: number, end: number) =>
      steps.slice(start, end).flatMap(({ server, actions }) => (server === 2 ? actions.flatMap(deliveredBy) : []))
    return { before: between(0, wipe), after: between(wipe, nextWrite) }
  }

  it('loses no delivered value, and repairs the server while no client writes', async () => {
    const result = await run(EXAMPLE)
    const { before, after } = valuesOfWiped(result)
    expect(result.violation).toBeUndefined()
    expect(before.length).toBeGreaterThanOrEqual(3)
    expect(after).toEqual(expect.arrayContaining(before))
  })

  it('loses a delivered value without rule 8', async () => {
    expect((await run(changed("loss: { kind: 'Empty' }", 'loss: undefined'))).violation?.clause).toBe('AGREEMENT')
  })

  it('reports damage at every start, until a repair has written the current epoch', async () => {
    const losses: unknown[] = []
    const step: typeof Core.step = (config, peer, event) => {
      if (event.kind === 'Started') losses.push(event.durable.loss?.kind)
      return Core.step(config, peer, event)
    }
    const nodes = load(EXAMPLE, { ...Core, step })
    const [adopted, promised] = ['CurrentEpoch', 'AcceptedEpoch'].map((kind) => ({ kind, epoch: 1 }))
    for (const later of [[], [promised], [promised, adopted]]) {
      const records = [promised, adopted, { kind: 'Damage' }, ...later]
      await nodes.call(1, JSON.stringify({ type: 'start', id: 1, servers: [1, 2, 3], records }))
    }
    expect(losses).toEqual(['Unknown', 'Unknown', undefined])
  })

  it('does not repair the server without the fresh entry', async () => {
    expect(valuesOfWiped(await run(changed('needsFreshEntry(this.peer)', 'false'))).after).toEqual([])
  })
})

it('needs to convert only the round for JSON, as the contract says', () => {
  /** Equals `A`, unless `A` contains a bigint or an object with methods, such as a Map. */
  type Plain<A> = A extends bigint | ((...args: never) => unknown) ? never : { [Key in keyof A]: Plain<A[Key]> }
  type Serialized = Core.QuorumMessage<string> | Core.Durable<string> | Omit<Core.Notification, 'round'>
  expectTypeOf<Serialized>().toExtend<Plain<Serialized>>()
  expectTypeOf<Core.Notification>().not.toExtend<Plain<Core.Notification>>()
  expectTypeOf<Core.Peer<string>['role']>().not.toExtend<Plain<Core.Peer<string>['role']>>()
})
