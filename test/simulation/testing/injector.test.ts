// Tests each fault that is tied to a request, by what the clients observe. The history checker must accept every run.
import { describe, expect, it } from 'vitest'
import type { Client, Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble, isError } from '../../../simulation/testing/index.js'
import { operation } from '../../../src/client/api/index.js'
import { READ_ONLY } from '../../../src/service/acl.js'
import { untyped } from '../../support/untyped.js'

type Program = (ensemble: Ensemble, client: Client, other: Client) => Promise<void>

/** The default session of 4 s, and two ticks of 2 s in which the leader notices its end. */
const EXPIRY_MS = 8000

/** Runs the program with two connected clients, on ensembles of several sizes and seeds. */
const check = async (program: Program, sizes: readonly number[] = [1, 3, 3, 3]): Promise<void> => {
  for (const [seed, servers] of sizes.entries()) {
    const ensemble = createEnsemble({ seed, servers })
    await ensemble.run(async () => {
      const [client, other] = [ensemble.client(), ensemble.client()]
      await other.create('/node')
      await client.sync()
      await program(ensemble, client, other)
    })
    expect(ensemble.verdict()).toEqual({ kind: 'Consistent' })
  }
}

const codeOf = (request: Promise<unknown>): Promise<unknown> =>
  request.then(
    () => 'OK',
    (error: unknown) => (isError(error) ? error.code : error),
  )

describe('a fault in a write', () => {
  it.each([
    ['loseResponse', { beforeSync: true, afterSync: true }],
    ['loseRequest', { beforeSync: false, afterSync: false }],
  ] as const)('%s fails the write, whose node is then visible as in %j', (kind, expected) =>
    check(
      async (ensemble, client) => {
        await ensemble.inject({ kind })
        expect(await codeOf(client.create('/new'))).toBe('CONNECTIONLOSS')
        const beforeSync = (await client.exists('/new')) !== undefined
        await client.sync()
        expect({ beforeSync, afterSync: (await client.exists('/new')) !== undefined }).toEqual(expected)
        expect(await codeOf(client.create('/next'))).toBe('OK')
      },
      [3, 3, 5],
    ),
  )

  it('delayRequest hides a write only from a client that moves to another learner, as in Apache ZooKeeper', async () => {
    const isVisibleAt = new Map<string, boolean>()
    for (const [seed, server] of [1, 2, 3, 1, 2, 3].entries()) {
      const ensemble = createEnsemble({ seed, sessionTimeoutMs: 20_000 })
      await ensemble.run(async () => {
        const client = ensemble.client({ server })
        await client.sync()
        await ensemble.inject({ kind: 'delayRequest' })
        expect(await codeOf(client.create('/new'))).toBe('CONNECTIONLOSS')
        const isVisible = (await client.exists('/new')) !== undefined
        const next = Number(/reconnects to server (\d)/.exec(ensemble.summary())?.[1])
        isVisibleAt.set(next === ensemble.leader() ? 'leader' : 'follower', isVisible)
        await client.sync()
        expect(await client.exists('/new')).toBeDefined()
      })
      expect(ensemble.verdict()).toEqual({ kind: 'Consistent' })
    }
    expect(Object.fromEntries(isVisibleAt)).toEqual({ leader: true, follower: false })
  })

  it('delayRequest hides no write from a client that returns to the same server, as in Apache ZooKeeper', () =>
    check(
      async (ensemble, client) => {
        await ensemble.inject({ kind: 'delayRequest' })
        expect(await codeOf(client.create('/new'))).toBe('CONNECTIONLOSS')
        expect(await client.exists('/new')).toBeDefined()
      },
      [1],
    ))

  it('skips reads, other clients and other paths, and matches inside a multi', () =>
    check(async (ensemble, client, other) => {
      await ensemble.inject({ kind: 'loseRequest', client: String(client.sessionId), path: '/node' })
      const harmless = [client.get('/node'), client.sync('/node'), client.create('/else'), other.set('/node', '')]
      expect(await Promise.all(harmless.map(codeOf))).toEqual(['OK', 'OK', 'OK', 'OK'])
      const multi = client.multi([operation.delete('/else'), operation.create('/node/child')])
      expect(await codeOf(multi)).toBe('CONNECTIONLOSS')
    }))

  it('waits for the given number of responses', () =>
    check(async (ensemble, client) => {
      await ensemble.inject({ kind: 'loseResponse', after: 2 })
      const codes = []
      for (let count = 0; count < 4; count += 1) codes.push(await codeOf(client.set('/node', '')))
      expect(codes).toEqual(['OK', 'OK', 'CONNECTIONLOSS', 'OK'])
    }))

  it('is not injected after heal, or beside an invalid fault', () =>
    check(async (ensemble, client) => {
      await ensemble.inject([{ kind: 'loseRequest' }, { kind: 'expireSession', after: 1 }])
      ensemble.heal()
      expect(() => ensemble.inject([{ kind: 'loseRequest' }, { kind: 'dropClient', client: 2 }])).toThrow()
      for (const bad of [{ client: 0n }, { client: 2n ** 80n }, { ms: 5n }])
        expect(() => ensemble.inject(untyped({ kind: 'cutClient', ...bad }))).toThrow('BADARGUMENTS')
      expect([await codeOf(client.set('/node', '')), await codeOf(client.sync())]).toEqual(['OK', 'OK'])
    }))
})

describe('expireSession', () => {
  it('resolves when the ephemeral nodes are gone, and the client then learns of the expiry', () =>
    check(async (ensemble, client, other) => {
      await client.create('/lock', '', { ephemeral: true })
      expect(ensemble.tree()['/lock']?.owner).toBe(client.sessionId)
      await ensemble.inject({ kind: 'expireSession', client: ensemble.tree()['/lock']?.owner })
      expect([client.state, await other.exists('/lock')]).toEqual(['connecting', undefined])
      expect(await codeOf(client.sync())).toBe('SESSIONEXPIRED')
    }))

  it('hits the live client that got the latest response', () =>
    check(async (ensemble, client, other) => {
      await other.sync()
      const helper = ensemble.client()
      await helper.sync()
      await helper.close()
      await ensemble.inject({ kind: 'expireSession' })
      expect([await codeOf(client.sync()), await codeOf(other.sync())]).toEqual(['OK', 'SESSIONEXPIRED'])
    }))

  it('skips a client whose session has timed out', () =>
    check(async (ensemble, _client, other) => {
      await ensemble.inject({ kind: 'cutClient', client: 0 })
      await ensemble.sleep(EXPIRY_MS)
      await ensemble.inject({ kind: 'expireSession' })
      expect(await codeOf(other.sync())).toBe('SESSIONEXPIRED')
    }))

  it('completes after an outage of the whole ensemble', () =>
    check(async (ensemble, client) => {
      await client.create('/lock', '', { ephemeral: true })
      await ensemble.inject(ensemble.servers.map((server) => ({ kind: 'crash', server })))
      const expiry = ensemble.inject({ kind: 'expireSession', client: 0 })
      await ensemble.sleep(1000)
      expect(ensemble.tree()).toHaveProperty(['/lock'])
      ensemble.heal()
      await expiry
      expect(ensemble.tree()).not.toHaveProperty(['/lock'])
    }))
})

it('moveToLaggingServer makes a read stale until the client syncs', () =>
  check(
    async (ensemble, client) => {
      const writer = ensemble.client({ server: ensemble.leader() })
      await ensemble.inject({ kind: 'moveToLaggingServer', client: 0 })
      await writer.create('/new')
      await ensemble.sleep(100)
      expect(await client.exists('/new')).toBeUndefined()
      await client.sync()
      expect(await client.exists('/new')).toBeDefined()
    },
    [3, 3, 3, 3, 5],
  ))

it('delayWatchEvent delays the event, and no response overtakes it', () =>
  check(async (ensemble, client, other) => {
    const seen: string[] = []
    await client.get('/node', ({ type }) => seen.push(type))
    await ensemble.inject({ kind: 'delayWatchEvent', ms: 500 })
    await other.set('/node', '')
    await ensemble.sleep(100)
    const read = client.get('/node').then(({ stat }) => seen.push(`version ${stat.version}`))
    await ensemble.sleep(300)
    expect(seen).toEqual([])
    await read
    expect(seen).toEqual(['NodeDataChanged', 'version 1'])
  }))

it('cutClient with a duration ends by itself', () =>
  check(async (ensemble, client) => {
    const startMs = ensemble.nowMs()
    await ensemble.inject({ kind: 'cutClient', client: 0, ms: 500 })
    await client.set('/node', '')
    expect(ensemble.nowMs() - startMs).toBeGreaterThan(500)
  }))

it('crashLeader resolves under a new leader, and the old one restarts', () =>
  check(
    async (ensemble) => {
      const first = ensemble.leader() ?? 0
      await ensemble.inject({ kind: 'crashLeader' })
      expect(ensemble.servers.filter((id) => id !== first)).toContain(ensemble.leader())
      await ensemble.sleep(1000)
      expect(ensemble.isUp(first)).toBe(true)
    },
    [3],
  ))

it.each([
  [{}, 10_000],
  [{ tickTimeMs: 500, syncLimit: 16 }, 8000],
])('isolateFollower with %j expires a session whose client stays connected for %i ms', async (timeouts, limitMs) => {
  const ensemble = createEnsemble(timeouts)
  await ensemble.run(async () => {
    await ensemble.client().sync()
    const client = ensemble.client({ server: ensemble.servers.findLast((id) => id !== ensemble.leader()) })
    await client.create('/lock', '', { ephemeral: true })
    await ensemble.inject({ kind: 'isolateFollower' })
    const marginMs = 1000
    await ensemble.sleep(limitMs - marginMs)
    expect(ensemble.tree()).toEqual({})
    expect(await client.exists('/lock')).toBeDefined()
    await ensemble.sleep(2 * marginMs)
    expect(client.state).toBe('expired')
  })
})

it('isolateHolder spares a waiting client, and hits it once it holds the lock', async () => {
  const ensemble = createEnsemble()
  await ensemble.run(async () => {
    await ensemble.client().sync()
    const follower = ensemble.servers.findLast((id) => id !== ensemble.leader())
    const [holder, waiter] = [ensemble.client({ server: ensemble.leader() }), ensemble.client({ server: follower })]
    await holder.create('/first', '', { ephemeral: true })
    await waiter.create('/second', '', { ephemeral: true })
    await waiter.exists('/first', () => undefined)
    await ensemble.inject({ kind: 'isolateHolder' })
    await ensemble.sleep(EXPIRY_MS)
    expect(Object.keys(ensemble.tree())).toEqual(['/first', '/second'])
    await holder.close()
    await ensemble.sleep(EXPIRY_MS)
    expect([ensemble.tree(), waiter.state]).toEqual([{}, 'connected'])
  })
})

it('cutHolder expires the holder, and spares a waiter and a client that has lost a response', async () => {
  const ensemble = createEnsemble()
  await ensemble.run(async () => {
    const [unsure, waiter, holder] = [ensemble.client(), ensemble.client(), ensemble.client()]
    await ensemble.inject({ kind: 'loseResponse' })
    await unsure.create('/unsure', '', { ephemeral: true }).catch(() => undefined)
    await holder.create('/first', '', { ephemeral: true })
    await waiter.create('/second', '', { ephemeral: true })
    await waiter.exists('/first', () => undefined)
    await ensemble.sleep(1000)
    await ensemble.inject({ kind: 'cutHolder' })
    await ensemble.sleep(EXPIRY_MS)
    expect(Object.keys(ensemble.tree())).toEqual(['/second', '/unsure'])
  })
})

it('isolateLeader causes an election, and its end leaves another isolation in place', () =>
  check(
    async (ensemble) => {
      const first = ensemble.leader() ?? 0
      const server = ensemble.servers.find((id) => id !== first) ?? 0
      await ensemble.inject([{ kind: 'isolateLeader' }, { kind: 'isolate', server }])
      // Longer than isolateLeader, which lasts for syncLimit (10 s) and a session.
      await ensemble.sleep(30_000)
      expect(ensemble.leader()).not.toBe(first)
      expect(ensemble.summary()).toMatch(new RegExp(`^Servers:(?=.* ${first} follower)(?=.* ${server} looking)`, 'm'))
    },
    [5],
  ))

it('crashEnsemble outlasts the session at its client, but not at the servers', () =>
  check(async (ensemble, client) => {
    await client.create('/lock', '', { ephemeral: true })
    await ensemble.inject({ kind: 'crashEnsemble', ms: 'session' })
    await ensemble.sleep(EXPIRY_MS)
    expect(client.state).toBe('expired')
    expect(await ensemble.client().exists('/lock')).toBeDefined()
  }))

it('crashEnsemble for two sessions ends a long session at its client, which one session does not', async () => {
  const stateAfter = (ms: 'session' | 'twoSessions') => {
    const ensemble = createEnsemble({ tickTimeMs: 500, sessionTimeoutMs: 10_000 })
    return ensemble.run(async () => {
      const client = ensemble.client()
      await client.sync()
      await ensemble.inject({ kind: 'crashEnsemble', ms })
      await ensemble.sleep(30_000)
      return client.state
    })
  }
  expect([await stateAfter('session'), await stateAfter('twoSessions')]).toEqual(['connected', 'expired'])
})

describe('deleteLock', () => {
  it('waits for a node of its lock, and then deletes that of the holder', () =>
    check(async (ensemble, client, other) => {
      const spared = await other.lock('/another')
      await ensemble.inject({ kind: 'deleteLock', path: '/lock', place: 1 })
      const first = await client.lock('/lock')
      const next = other.lock('/lock')
      await ensemble.sleep(500)
      expect([ensemble.faults().length, first.signal.aborted]).toEqual([1, false])
      await ensemble.inject({ kind: 'deleteLock', path: '/lock' })
      expect((await next).token).toBeGreaterThan(first.token)
      await ensemble.sleep(100)
      expect([first.signal.reason, spared.signal.aborted]).toMatchObject([{ code: 'NONODE' }, false])
    }))

  it('completes after an outage', () =>
    check(async (ensemble, client) => {
      const { path } = await client.lock('/lock')
      await ensemble.inject([{ kind: 'deleteLock' }, { kind: 'crashEnsemble' }])
      expect(ensemble.tree()).not.toHaveProperty([path])
    }))

  it('fails a run that ends before its required deletion', async () => {
    const ensemble = createEnsemble()
    const run = ensemble.run(async () => {
      await ensemble.inject({ kind: 'deleteLock', required: true })
      await ensemble.client().lock('/lock')
      while (ensemble.faults().length === 0) await ensemble.sleep(1)
    })
    await expect(run).rejects.toThrow('"deleteLock"')
    expect(ensemble.tree()['/lock']?.children).toHaveLength(1)
  })

  it('has no effect on a node that an ACL protects', () => {
    const ensemble = createEnsemble()
    return ensemble.run(async () => {
      const client = ensemble.client()
      const { path } = await client.lock('/lock')
      await client.setAcl('/lock', READ_ONLY)
      await ensemble.inject({ kind: 'deleteLock' })
      expect([path in ensemble.tree(), ensemble.faults()]).toEqual([true, []])
    })
  })
})

it('heal ends the delays that have begun, and the timer that restarts a crashed leader', () =>
  check(
    async (ensemble, client, other) => {
      await client.exists('/new', () => undefined)
      await ensemble.inject({ kind: 'delayWatchEvent', ms: 2000 })
      await other.create('/new')
      await ensemble.inject({ kind: 'delayRequest', ms: 2000 })
      await codeOf(other.set('/new', ''))
      await ensemble.sleep(20)
      const healedMs = ensemble.nowMs()
      ensemble.heal()
      await client.set('/new', '')
      expect(ensemble.nowMs() - healedMs).toBeLessThan(100)
      const server = ensemble.leader() ?? 0
      await ensemble.inject({ kind: 'crashLeader', ms: 5000 })
      ensemble.heal()
      await ensemble.inject({ kind: 'crash', server })
      await ensemble.sleep(6000)
      expect(ensemble.isUp(server)).toBe(false)
    },
    [3],
  ))
