/** The simulator keeps the guarantees of docs/node.md, and gives each kind of node the right verdict. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Schedule } from '../../../simulation/checks/schedule.js'
import { crash, isolate, request, restart } from '../../../simulation/schedules/episodes.js'
import { sample } from '../../../simulation/schedules/combinators.js'
import type { Command } from '../../../simulation/world/command.js'
import { makeNodeCampaign } from '../../../oracle/node/campaign.js'
import { runNodes } from '../../../oracle/node/run-nodes.js'
import type { NodeAction, Nodes } from '../../../oracle/node/protocol.js'
import { isNodeCommand, nodeFaults, nodeSchedules } from '../../../simulation/schedules/nodes.js'
import type { Stage } from '../../../simulation/schedules/stages.js'
import { STAGE } from '../../../simulation/schedules/stages.js'
import type { Handler } from './programs.js'
import { nodesOf } from './programs.js'

/** Server 1 is the only primary, and each message has the whole history. This is correct without crashes. */
const fixedPrimary = (): Handler => {
  let history: readonly string[] = []
  return (event, server) => {
    if (event.type === 'start' && server === 1) history = []
    if (event.type === 'receive') return [{ type: 'restore', values: String(event.message).split(',') }]
    if (event.type !== 'submit' || server !== 1) return []
    history = [...history, event.value]
    const sends = [1, 2, 3].map((to): NodeAction => ({ type: 'send', to, message: history.join(',') }))
    return [{ type: 'broadcast', value: event.value, epoch: 0 }, ...sends]
  }
}

const run = (handle: Handler, commands: readonly Command[] = [], stage: Stage = STAGE.isolatedLeader) =>
  runNodes(nodesOf(handle), stage, { options: { seed: 1, voters: 3, observers: 0, clients: 1 }, commands })

const schedules = Array.from({ length: 8 }, (_, seed) => sample(nodeSchedules(3, nodeFaults, STAGE.everything), seed))

/** Lets a node that delivers nothing reach the end of a schedule. */
const withoutMilestones = ({ options, commands }: Schedule): Schedule => ({
  options,
  commands: commands.map((command) => ('of' in command ? request(0, { op: 'sync' }) : command)),
})

describe('an ensemble of nodes', () => {
  it("indents each line of a failed program's standard error", async () => {
    const nodes: Nodes = { call: () => Promise.resolve(left('exited')), stderrOf: () => 'held\nproved\n' }
    const options = { seed: 1, voters: 3, observers: 0, clients: 1 }
    const failed = await runNodes(nodes, STAGE.everything, { options, commands: [] })
    expect(failed?.violation?.what.split('\n').slice(-2)).toEqual(['  held', '  proved'])
  })

  it('can execute every generated command', () => {
    expect(schedules.flatMap(({ commands }) => commands).filter((command) => !isNodeCommand(command))).toEqual([])
  })

  it('loses messages, but never leaves a gap without a reset', async () => {
    const gaps = new Set<string>()
    for (const schedule of schedules) {
      const sent = new Map<number, number>()
      const last = new Map<string, number>()
      const resets = new Set<string>()
      const numbering: Handler = (event, server) => {
        if (event.type === 'start') for (const peer of [1, 2, 3]) resets.add(`${peer} ${server}`)
        if (event.type === 'reset') resets.add(`${event.peer} ${server}`)
        if (event.type === 'receive') {
          const link = `${event.from} ${server}`
          const isAnnounced = resets.delete(link)
          if (event.message !== (last.get(link) ?? 0) + 1) gaps.add(isAnnounced ? 'announced' : 'silent')
          last.set(link, Number(event.message))
        }
        if (event.type !== 'submit') return []
        const message = (sent.get(server) ?? 0) + 1
        sent.set(server, message)
        return [1, 2, 3].map((to) => ({ type: 'send', to, message }))
      }
      await runNodes(nodesOf(numbering), STAGE.everything, withoutMilestones(schedule))
    }
    expect([...gaps]).toEqual(['announced'])
  })

  it('loses records in a crash, but only a suffix that is not durable', async () => {
    const recoveries = new Set<string>()
    for (const schedule of schedules) {
      const written = new Map<number, number>()
      const durable = new Map<number, number>()
      const writing: Handler = (event, server) => {
        const count = written.get(server) ?? 0
        if (event.type === 'durable') durable.set(server, event.count)
        if (event.type === 'start') {
          const { records } = event
          const isValid = records.length >= (durable.get(server) ?? 0) && records.every((each, index) => each === index)
          if (isValid) recoveries.add(records.length < count ? 'suffix lost' : 'complete')
          else recoveries.add('invalid')
          written.set(server, records.length)
        }
        if (event.type !== 'submit') return []
        written.set(server, count + 1)
        return [{ type: 'write', record: count }]
      }
      // In this stage, the simulator never starts over on empty disks.
      await runNodes(nodesOf(writing), STAGE.isolatedLeader, withoutMilestones(schedule))
    }
    expect(recoveries).toEqual(new Set(['complete', 'suffix lost']))
  })

  it('makes progress after a connection was half open', async () => {
    const result = await run(fixedPrimary(), [{ kind: 'halfOpen', first: 2, second: 1 }])
    expect(result).toMatchObject({ violation: undefined })
  })

  it('reports a server that delivers nothing while the others make progress', async () => {
    const correct = fixedPrimary()
    const result = await run((event, server) => (server === 3 ? [] : correct(event, server)))
    expect(result?.violation?.clause).toBe('LIVENESS')
  })

  it.each<readonly [string, readonly Command[], string | undefined]>([
    ['the leader is isolated', [isolate(1)], 'LIVENESS'],
    ['the leader is down', [crash(1)], 'LIVENESS'],
    ['a follower is down', [crash(2)], undefined],
    ['no majority is connected', [isolate(1), isolate(2)], undefined],
    ['the leader can still disturb the others', [{ kind: 'isolate', server: 1, direction: 'in' }], undefined],
  ])('checks the progress of a fixed leader while %s', async (_, commands, clause) => {
    expect((await run(fixedPrimary(), commands))?.violation?.clause).toBe(clause)
  })

  it.each([STAGE.broadcast, STAGE.everything])('reports a delivery that is not durable in stage %s', async (stage) => {
    const result = await run(fixedPrimary(), [], stage)
    expect(result?.violation).toMatchObject({ clause: 'DURABILITY', what: expect.stringContaining('v1') })
  })

  it('waits longer for a node with long timers', async () => {
    const correct = fixedPrimary()
    const result = await run((event, server) => {
      if (event.type === 'start') return [{ type: 'timer', after: 600_000, timer: null }]
      return event.now < 1_800_000 ? [] : correct(event, server)
    })
    expect(result).toMatchObject({ violation: undefined })
  })

  it('has no verdict for an endless loop of timers', async () => {
    const result = await run(() => [{ type: 'timer', after: 0, timer: 'x'.repeat(1_000_000) }])
    expect(result?.violation?.clause).toBe('UNKNOWN')
  })

  it('has no verdict once a node says so', async () => {
    const long = 'x'.repeat(600)
    const result = await run(() => [{ type: 'inconclusive', reason: `${long}\nlast` }])
    expect(result?.violation).toMatchObject({ clause: 'UNKNOWN', what: expect.stringContaining(`${long}\n  last`) })
  })

  it.each([
    ['to an unknown server', 4, 0],
    ['with an integer that JSON would round', 1, { zxid: 2 ** 60 }],
  ])('rejects a message %s', async (_, to, message) => {
    expect((await run(() => [{ type: 'send', to, message }]))?.violation?.clause).toBe('NODE-FAILED')
  })
})

describe('the first start', () => {
  type Report = 'deliver' | 'restore'
  /** What server 1 has received and broadcast so far, oldest first. */
  type Past = readonly ('value from 2' | 'value from 3' | 'reset' | 'broadcast')[]

  /** Server 1 broadcasts a forwarded value if `isReady` holds. Each server reports it well after its fsync. */
  const waitingPrimary = (report: Report, isReady: (past: Past) => boolean): Handler => {
    let past: Past = []
    let history: readonly string[] = []
    const delivered = new Map<number, number>()
    const onForwarded = (value: string, from: number): readonly NodeAction[] => {
      past = [...past, from === 2 ? 'value from 2' : 'value from 3']
      if (!isReady(past)) return []
      past = [...past, 'broadcast']
      history = [...history, value]
      const sends = [1, 2, 3].map((to): NodeAction => ({ type: 'send', to, message: history.length }))
      return [{ type: 'broadcast', value, epoch: 0 }, ...sends]
    }
    const onStored = (server: number, length: number): readonly NodeAction[] => {
      const added = history.slice(delivered.get(server), length)
      if (added.length === 0) return []
      delivered.set(server, length)
      if (report === 'restore') return [{ type: 'restore', values: history.slice(0, length) }]
      return added.map((value) => ({ type: 'deliver', value }))
    }
    return (event, server) => {
      if (event.type === 'start') delivered.delete(server)
      if (event.type === 'start' && server === 1) [past, history] = [[], []]
      if (event.type === 'reset' && server === 1) past = [...past, 'reset']
      if (event.type === 'submit' && server !== 1) return [{ type: 'send', to: 1, message: event.value }]
      if (event.type === 'timer') return onStored(server, Number(event.timer))
      if (event.type !== 'receive') return []
      if (typeof event.message === 'string') return onForwarded(event.message, event.from)
      return [
        { type: 'write', record: event.message },
        { type: 'timer', after: 50, timer: event.message },
      ]
    }
  }

  const hasMetAll = (past: Past): boolean => past.includes('value from 3')
  const commit: Command = { kind: 'next', of: 'commit', count: 1 }

  describe.each<Report>(['deliver', 'restore'])('of a program that reports %s', (report) => {
    it.each<readonly [string, (past: Past) => boolean, string | undefined]>([
      ['only at first', hasMetAll, undefined],
      ['for every value', (past) => past.at(-1) === 'value from 3', 'LIVENESS'],
      ['and never starts', () => false, 'LIVENESS'],
      ['and does not recover when it returns', (past) => hasMetAll(past.slice(0, 20)), 'LIVENESS'],
    ])('checks a majority that waits for the third server %s', async (_, isReady, clause) => {
      const result = await run(waitingPrimary(report, isReady), [crash(3)], STAGE.everything)
      expect(result?.violation?.clause).toBe(clause)
    })
  })

  it('is no excuse in the earlier stages', async () => {
    const result = await run(waitingPrimary('deliver', hasMetAll), [crash(3)], STAGE.isolatedLeader)
    expect(result?.violation?.clause).toBe('LIVENESS')
  })

  it('is no excuse while all servers are connected', async () => {
    const program = waitingPrimary('deliver', (past) => !past.includes('reset') || past.includes('broadcast'))
    const result = await run(program, [crash(3), restart(3), { kind: 'advance', ms: 100 }], STAGE.everything)
    expect(result?.violation?.clause).toBe('LIVENESS')
  })

  it.each<readonly [Report, string | undefined]>([
    ['deliver', 'LIVENESS'],
    ['restore', undefined],
  ])('checks a majority that stalls after it has reported %s', async (report, clause) => {
    const program = waitingPrimary(report, (past) => hasMetAll(past) || !past.includes('broadcast'))
    expect((await run(program, [crash(3), commit], STAGE.everything))?.violation?.clause).toBe(clause)
  })

  it('keeps the commands that a replay needs to reach the second run', async () => {
    // The second run fails at its first commit, before the restart.
    const program = waitingPrimary('deliver', (past) => past.at(-1) === 'value from 3')
    const commands = [crash(3), commit, restart(3)]
    const result = await run(program, commands, STAGE.everything)
    expect(result).toMatchObject({ commands, violation: { clause: 'LIVENESS' } })
    expect(await run(program, result?.commands, STAGE.everything)).toEqual(result)
  })
})

describe('a campaign of nodes', () => {
  const options = { seed: 1, shard: { index: 1, count: 1 }, servers: 3, stage: STAGE.isolatedLeader, faults: [] }
  const firstRun = (handle: Handler) => makeNodeCampaign(nodesOf(handle), options).next(() => false)

  it('accepts a deterministic node', async () => {
    expect(await firstRun(fixedPrimary())).toMatchObject({ violation: undefined })
  })

  it('has no verdict for a failure that does not repeat', async () => {
    let starts = 0
    const result = await firstRun(() => [{ type: 'deliver', value: `forged ${++starts}` }])
    expect(result?.violation?.clause).toBe('UNKNOWN')
  })

  it.each([
    ['delivers a forged value', right(JSON.stringify([{ type: 'deliver', value: 'forged' }]))],
    ['crashes', left('terminated')],
  ])('has no verdict for a node that %s only in a process that has started before', async (_, failure) => {
    const correct = nodesOf(fixedPrimary())
    const used = new Set([1, 2, 3])
    const nodes: Nodes = {
      ...correct,
      call: (server, line) => (used.has(server) ? Promise.resolve(failure) : correct.call(server, line)),
      discard: (server) => void used.delete(server),
    }
    expect((await makeNodeCampaign(nodes, options).next(() => false))?.violation?.clause).toBe('UNKNOWN')
  })

  it('has no verdict for a node that remembers its state across a start', async () => {
    const correct = fixedPrimary()
    let starts = 0
    const result = await firstRun((event, server) => {
      const actions = correct(event, server)
      if (event.type !== 'start') return actions
      starts += 1
      return [{ type: 'write', record: starts }]
    })
    expect(result?.violation?.clause).toBe('UNKNOWN')
    // The first start of the second run follows one start per server.
    expect(result?.violation?.what).toContain(`[0].record: expected 1, got ${options.servers + 1}`)
  })
})
