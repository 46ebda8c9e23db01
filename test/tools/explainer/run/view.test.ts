/** Tests what a view shows of writes, clients, messages, timeouts and the status of servers. */
import { describe, expect, it } from 'vitest'
import type { InteractiveRun } from '../../../../tools/explainer/run/play.js'
import type { Command } from '../../../../simulation/world/command.js'
import { playHealthy, viewsOf } from './runs.js'

const wait = (ms: number): Command => ({ kind: 'advance', ms })
const create: Command = { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 0 } }

/** Removes consecutive duplicates. */
const changesOf = <A>(values: readonly A[]): readonly A[] =>
  values.filter((value, index) => value !== values[index - 1])

const statusesOf = (run: InteractiveRun, server: number) =>
  changesOf(viewsOf(run).map(({ servers }) => servers[server - 1]?.status))

describe('writes', () => {
  it('are pending, then acknowledged or failed, and exclude reads and sessions', () => {
    const read: Command = { kind: 'request', client: 0, action: { op: 'getData', path: '/a' } }
    const { frames } = playHealthy(create, read, wait(100), create, wait(100))
    const write = { client: 0, server: 1, what: 'create /a' }
    expect(frames.at(-1)?.writes).toMatchObject([
      { ...write, id: 0, proposal: { leader: 3, zxid: { epoch: 1, counter: 2 } }, outcome: 'acknowledged' },
      { ...write, id: 1, proposal: { leader: 3, zxid: { epoch: 1, counter: 3 } }, outcome: 'failed' },
    ])
    expect(changesOf(frames.map(({ writes }) => writes[0]?.outcome))).toEqual(['pending', 'acknowledged'])
  })

  it('have an unknown outcome if the connection is lost, and the client moves to another server', () => {
    const { frames } = playHealthy(create, { kind: 'crash', server: 1 }, wait(500))
    expect(frames.at(-1)?.writes).toMatchObject([{ proposal: undefined, outcome: 'unknown' }])
    expect(changesOf(frames.map(({ clients }) => clients[0]?.server)).slice(-3)).toEqual([1, undefined, 2])
  })
})

describe('messages', () => {
  it('keep their key, content and sending time while they are in flight', () => {
    const views = viewsOf(playHealthy(create, create, create, wait(100)))
    const sightings = views.flatMap(({ messages }) => messages)
    const identities = sightings.map(({ key, from, to, type, zxid, sentAtMs }) =>
      [key, from, to, type, zxid, sentAtMs].join(),
    )
    const keys = new Set(sightings.map(({ key }) => key))
    expect(new Set(identities).size).toBe(keys.size)
    expect(sightings.length).toBeGreaterThan(keys.size)
    expect(sightings).toContainEqual(expect.objectContaining({ type: 'PROPOSAL', zxid: '1:2', from: 3, to: 2 }))
    expect(sightings.filter(({ sentAtMs, arrivesAtMs = 0 }) => arrivesAtMs < sentAtMs)).toEqual([])
  })

  it('wait for a paused server, which handles them when it is repaired', () => {
    // The last command only adds a frame after both messages have arrived.
    const run = playHealthy({ kind: 'pause', server: 2, ms: 1_000_000 }, create, wait(100), { kind: 'heal' })
    const waiting = () =>
      viewsOf(run)
        .at(-1)
        ?.messages.filter(({ to }) => to === 2)
        .map(({ type, arrivesAtMs }) => [type, arrivesAtMs])
    expect(waiting()).toEqual([
      ['PROPOSAL', undefined],
      ['COMMIT', undefined],
    ])
    run.perform({ kind: 'repair', server: 2 })
    expect(waiting()).toEqual([])
    expect(run.frames.at(-1)?.servers[1]?.isPaused).toBe(false)
  })
})

describe('timeouts', () => {
  /** Returns the deadline that a server's first countdown announces, and the time at which that timer expires. */
  const deadlinesOf = (server: number, timer: string, commands: readonly Command[]) => {
    const views = viewsOf(playHealthy(...commands, wait(6000))).slice(playHealthy().frames.length)
    const timeouts = views.flatMap(({ atMs, servers }) => {
      const timeout = servers[server - 1]?.timeout
      return timeout?.timer === timer ? [{ ...timeout, atMs }] : []
    })
    const announced = timeouts.find((timeout) => timeout.kind === 'running')?.expiresAtMs
    return { announced, expired: timeouts.find(({ kind }) => kind === 'expired')?.atMs }
  }
  const isolate: Command = { kind: 'isolate', server: 3 }

  it.each<readonly [string, number, string, readonly Command[]]>([
    ['a follower of a frozen leader', 1, 'liveness', [{ kind: 'pause', server: 3, ms: 10_000 }]],
    ['a follower of an isolated leader', 2, 'liveness', [isolate]],
    ['an isolated leader', 3, 'liveness', [isolate]],
    ['the winner of an election', 2, 'election.finalize', [wait(300), { kind: 'crash', server: 3 }]],
  ])('expire at the announced time for %s', (_, server, timer, commands) => {
    const { announced = NaN, expired } = deadlinesOf(server, timer, commands)
    expect(expired).toBe(announced)
  })

  it('are not shown while heartbeats arrive', () => {
    const views = viewsOf(playHealthy(wait(3000), create, wait(100))).slice(playHealthy().frames.length)
    expect(new Set(views.flatMap(({ servers }) => servers.map(({ timeout }) => timeout)))).toEqual(new Set([undefined]))
  })
})

describe('the status of a server', () => {
  it('passes through candidate or joining after an election', () => {
    const run = playHealthy({ kind: 'crash', server: 3 }, wait(1000))
    expect(statusesOf(run, 3)).toEqual(['looking', 'candidate', 'leader', 'down'])
    expect(statusesOf(run, 2)).toEqual(['looking', 'joining', 'follower', 'looking', 'candidate', 'leader'])
  })

  it.each<readonly [string, readonly Command[]]>([
    ['isolated', [{ kind: 'isolate', server: 3, direction: 'in' }]],
    [
      'without running followers',
      [
        { kind: 'crash', server: 1 },
        { kind: 'pause', server: 2, ms: 100 },
      ],
    ],
    ['replaced during a pause', [{ kind: 'pause', server: 3, ms: 10_000 }, wait(4000)]],
  ])('is stale-leader for a leader that is %s', (_, commands) => {
    expect(statusesOf(playHealthy(...commands), 3).slice(-2)).toEqual(['leader', 'stale-leader'])
  })
})
