/** Runs the concurrent clients against our server, behind a relay that injects a fault or imitates a dialect. */
import { isRight } from 'fp-ts/lib/Either.js'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { CLIENTS } from '../../../../oracle/api/assessment.js'
import { isInvalid } from '../../../../oracle/api/features.js'
import { checkParsedHistory } from '../../../../oracle/history/checker.js'
import { createParsedHistory, readText } from '../../../../oracle/history/reader.js'
import type { ClientsOptions, ClientsResult } from '../../../../oracle/runners/api/clients.js'
import { runClients } from '../../../../oracle/runners/api/clients.js'
import { testApi } from '../../../../oracle/runners/api/api-test.js'
import { scenarioNames } from '../../../../oracle/runners/api/scenarios.js'
import type { Verdict } from '../../../../oracle/verdict.js'
import { fromBigInt, ZERO } from '../../../../src/core/zxid.js'
import { errorCode } from '../../../../src/service/error.js'
import type { MultiResult, Reply } from '../../../../src/service/response.js'
import { connect } from '../../../../src/client/node/connect.js'
import { plaintext } from '../../../../src/transport/node/network.js'
import type { Behaviour } from '../../../support/client-dialects.js'
import { duplicatedEvents, reorderedReplies, replacedSession } from '../../../support/client-dialects.js'
import type { Changes } from '../../../support/client-relay.js'
import { listen, startRelay } from '../../../support/client-relay.js'
import { makeEnsemble, sharedDirectory, temporaryDirectory } from '../../../support/ensemble.js'
import type { ServerProcess } from '../../../support/server-process.js'
import { startStandalone } from '../../../support/standalone.js'
import { WAIT_TIMEOUT_MS } from '../../../support/wait.js'
import { inFullRun } from '../../../support/campaign.js'

/** The numbers of the first round that pipelines requests, sends multis or cuts connections, and of the last kind. */
const ROUND = { pipeline: 2, multis: 3, cuts: 8, last: 10 }

const run = (ports: readonly number[], options: Partial<ClientsOptions>): Promise<ClientsResult> =>
  runClients(
    { servers: ports.map((port) => ({ host: '127.0.0.1', port })), dial: plaintext.dial },
    {
      unsupported: [],
      violations: new Map(),
      scenarios: [],
      seed: 1,
      durationMs: Infinity,
      rounds: 1,
      timeoutMs: WAIT_TIMEOUT_MS,
      cleanupMs: WAIT_TIMEOUT_MS,
      stop: new AbortController().signal,
      ...options,
    },
  )

const startServer = async (): Promise<ServerProcess> => {
  const server = await startStandalone('zab', temporaryDirectory())
  onTestFinished(() => server.kill())
  return server
}

const idsOf = ({ differences }: ClientsResult): readonly string[] => differences.map(({ id }) => id)

/** Checks a saved history as `zab check history` does. */
const checkText = (text: string): Verdict => {
  const history = createParsedHistory()
  for (const [index, line] of text.trimEnd().split('\n').entries())
    expect(isRight(readText(history, index + 1, line))).toBe(true)
  return checkParsedHistory('saved', history)
}

const expectSavedViolation = ({ histories }: ClientsResult): void =>
  expect([...histories.values()].map((text) => checkText(text).kind)).toContain('Violation')

const topLevelNodes = async (hosts: string): Promise<readonly string[]> => {
  const client = await connect(hosts)
  await client.sync('/')
  const children = await client.children('/')
  await client.close()
  return children
}

/** Changes the first successful reply to a setData, on whichever connection it occurs. */
const onFirstWrite = (change: (reply: Reply) => readonly Reply[]): Behaviour => {
  let isDone = false
  return () => ({
    reply: (reply) => {
      if (isDone || reply.body?.op !== 'setData') return [reply]
      isDone = true
      return change(reply)
    },
  })
}

const isSkipped = (result: MultiResult): boolean =>
  result.op === 'error' && result.error === errorCode.RUNTIMEINCONSISTENCY

/** Returns the error of the operation that made a multi fail, or OK. */
const failureIn = (results: readonly MultiResult[]): Reply['error'] =>
  results.flatMap((each) => (each.op === 'error' && each.error !== errorCode.OK ? [each.error] : []))[0] ?? errorCode.OK

const losingNodes = (): Changes => ({
  reply: (reply, { op }) => [op === 'exists' ? { ...reply, error: errorCode.NONODE } : reply],
})

const withWrongCversion: Changes = {
  reply: ({ body, ...reply }) => [
    { ...reply, body: body?.op === 'exists' ? { ...body, stat: { ...body.stat, cversion: 99 } } : body },
  ],
}

describe('a faulty server', () => {
  const directory = sharedDirectory()
  let server: ServerProcess
  beforeAll(async () => {
    server = await startStandalone('zab', directory)
  })
  afterAll(() => server.kill())

  const runBehindRelay = async (behaviour: Behaviour, options: Partial<ClientsOptions> = {}): Promise<ClientsResult> =>
    run([await startRelay(server.clientPort, behaviour)], options)

  it.each<readonly [id: string, behaviour: Behaviour, rounds: number]>([
    ['clients/reordered-reply', reorderedReplies, ROUND.pipeline],
    ['clients/unexpected-reply', onFirstWrite((reply) => [reply, reply]), 1],
    ['clients/malformed-message', onFirstWrite((reply) => [{ ...reply, body: undefined }]), 1],
    ['clients/unexpected-error/SYSTEMERROR', onFirstWrite((reply) => [{ ...reply, error: errorCode.SYSTEMERROR }]), 1],
    ...inFullRun(['clients/replaced-session', replacedSession, ROUND.cuts]),
    ['clients/surplus-watch-event', duplicatedEvents, 1],
    ['clients/results', losingNodes, ROUND.pipeline],
    ['clients/watches', () => ({ event: () => [] }), 1],
  ])('is reported as %s, also by the saved history', async (id, behaviour, rounds) => {
    const result = await runBehindRelay(behaviour, { rounds })
    expect(idsOf(result)).toEqual([id])
    expectSavedViolation(result)
  })

  it('is reported if it expires a young session', async () => {
    const result = await runBehindRelay(() => ({
      connectResponse: (response) => ({ ...response, timeoutMs: 3_600_000 }),
      reply: (reply, { op }) => [op === 'exists' ? { ...reply, error: errorCode.SESSIONEXPIRED } : reply],
    }))
    expect(idsOf(result)).toContain('clients/early-expiry')
    expectSavedViolation(result)
  })

  it('is reported if it never answers a request', async () => {
    const result = await runBehindRelay(
      onFirstWrite(() => []),
      { timeoutMs: 5000 },
    )
    expect(idsOf(result)).toContain('clients/missing-reply')
    expectSavedViolation(result)
  })

  it('gets one line for each of two bugs, and for no bug that is already known', { tags: 'full' }, async () => {
    const changes = (): Changes => ({ ...withWrongCversion, event: () => [] })
    const first = await runBehindRelay(changes, { rounds: 2 })
    expect(idsOf(first).toSorted()).toEqual(['clients/stat.cversion', 'clients/watches'])
    const second = await runBehindRelay(changes, { violations: new Map([['stat.cversion/high', []]]) })
    expect(idsOf(second)).toEqual(['clients/watches'])
    expect(second.notChecked).toContainEqual({
      what: expect.stringContaining('cversion'),
      why: expect.stringContaining('stat.cversion/high'),
    })
  })

  it.each<readonly [id: string, change: (reply: Reply, results: readonly MultiResult[]) => Reply]>([
    ['multi.header', (reply, results) => ({ ...reply, error: failureIn(results), body: undefined })],
    [
      'err.RUNTIMEINCONSISTENCY/OK',
      (reply, results) => {
        const changed = results.map((each) => (isSkipped(each) ? { ...each, error: errorCode.OK } : each))
        return { ...reply, body: { op: 'multi', results: changed } }
      },
    ],
  ])(
    'still gets multis after %s, and is not reported for that difference again',
    { tags: 'full' },
    async (id, change) => {
      let failedMultis = 0
      const behaviour: Behaviour = () => ({
        reply: (reply) => {
          if (reply.body?.op !== 'multi' || failureIn(reply.body.results) === errorCode.OK) return [reply]
          failedMultis += 1
          return [change(reply, reply.body.results)]
        },
      })
      const result = await runBehindRelay(behaviour, { violations: new Map([[id, []]]), rounds: ROUND.multis })
      expect(result).toMatchObject({ differences: [], reasons: [] })
      expect(failedMultis).toBeGreaterThan(0)
    },
  )

  it('is reported if it crashes, and is tested further when it returns', async () => {
    let connections = 0
    // The server is down for the second connection.
    const refusingOnce: Behaviour = () => {
      connections += 1
      return connections === 2 ? { connectResponse: (response) => ({ ...response, timeoutMs: 0 }) } : {}
    }
    const result = await runBehindRelay(refusingOnce, { rounds: 2 })
    expect(idsOf(result)).toEqual(['clients/crash'])
    expect(result.counts.get('rounds')).toBe(2)
    expectSavedViolation(result)
  })

  it('is reported if it never returns', async () => {
    const result = await run([await listen((socket) => socket.destroy())], { rounds: ROUND.last, timeoutMs: 200 })
    expect(idsOf(result)).toEqual(['clients/unavailable'])
    expect(result.reasons).toHaveLength(1)
    expectSavedViolation(result)
  })

  it('ends the whole run if it never returns, so that no later scenario is blamed', { tags: 'full' }, async () => {
    const server = await startServer()
    const target = { servers: [{ host: '127.0.0.1', port: server.clientPort }], dial: plaintext.dial }
    const outcome = await testApi(target, {
      names: [CLIENTS, ...scenarioNames().filter(isInvalid)],
      skipped: [],
      known: new Map(),
      seed: 1,
      timeoutMs: 1000,
      stop: new AbortController().signal,
      progress: { step: () => undefined, tick: () => undefined },
      onHistory: () => void server.kill(),
    })
    const ids = isRight(outcome) ? outcome.right.run.differences.map(({ id }) => id) : []
    expect(ids).toContain('clients/unavailable')
    expect(ids.filter((id) => !id.startsWith('clients/'))).toEqual([])
    expect(outcome).toMatchObject({ right: { endedBy: 'server' } })
  })

  it('does not pass if it rejects most requests', async () => {
    const result = await runBehindRelay(() => ({
      request: (request) => ('path' in request && request.path?.includes('/n') === true ? { op: 'ping' } : request),
      reply: (reply, request) => [
        'path' in request && request.path?.includes('/n') === true ? { ...reply, error: errorCode.THROTTLEDOP } : reply,
      ],
    }))
    expect(result.differences).toEqual([])
    expect(result.reasons).not.toEqual([])
  })
})

describe('a correct server', () => {
  it('passes with harmless dialects, and keeps none of the nodes', async () => {
    const unsupported = ['create2', 'multi', 'sync', 'setWatches']
    const sent = new Set<string>()
    const failedZxids = [ZERO, fromBigInt(-1n), fromBigInt(1n)]
    const server = await startServer()
    const port = await startRelay(server.clientPort, () => ({
      connectResponse: (response) => ({ ...response, readOnly: undefined, timeoutMs: 10_000 }),
      reply: (reply, { op }) => {
        sent.add(op)
        if (op === 'closeSession') return []
        return [reply.error === errorCode.OK ? reply : { ...reply, zxid: failedZxids[reply.xid % 3] ?? ZERO }]
      },
    }))
    expect(await run([port], { unsupported, rounds: ROUND.last })).toMatchObject({ differences: [], reasons: [] })
    expect(unsupported.filter((op) => sent.has(op))).toEqual([])
    expect(await topLevelNodes(server.address)).toEqual(['zookeeper'])
  })

  it('passes although the leader of its ensemble is killed during a round', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ settings: { tickTime: 2000, forceSync: 'no' } })
    await ensemble.start()
    const leader = await ensemble.leader()
    let replies = 0
    const countReply: Changes['reply'] = (reply) => {
      replies += 1
      // A round has about 250 replies, and the fourth is the first with several clients.
      if (replies === 850) void leader.kill()
      return [reply]
    }
    const relays = ensemble.servers.map(({ clientPort }) => startRelay(clientPort, () => ({ reply: countReply })))
    const result = await run(await Promise.all(relays), { rounds: ROUND.last })
    expect(result).toMatchObject({ differences: [], reasons: [] })
    expect(leader.isRunning()).toBe(false)
  })

  it('is inconclusive after an interrupt, and keeps none of the nodes', async () => {
    const stop = new AbortController()
    const server = await startServer()
    const interrupting = onFirstWrite((reply) => {
      stop.abort()
      return [reply]
    })
    const result = await run([await startRelay(server.clientPort, interrupting)], { rounds: 100, stop: stop.signal })
    expect(result.counts.get('rounds')).toBe(1)
    expect(result.differences).toEqual([])
    expect(result.reasons).toHaveLength(1)
    expect(await topLevelNodes(server.address)).toEqual(['zookeeper'])
  })
})
