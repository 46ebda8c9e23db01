/** Runs `zab conform HOST:PORT` against real servers, and against a relay that imitates other implementations. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { SHORT_LIVED } from '../support/campaign.js'
import type { Behaviour } from '../support/client-dialects.js'
import * as dialects from '../support/client-dialects.js'
import { listen, startRelay } from '../support/client-relay.js'
import { makeEnsemble, sharedDirectory, temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { freePort } from '../support/ports.js'
import type { ServerProcess } from '../support/server-process.js'
import { startStandalone, startWithShortTimers } from '../support/standalone.js'
import { untilTrue } from '../support/wait.js'
import { startZab, zabProgram } from '../support/zab-process.js'
import { parseReport } from '../support/json-report.js'

/** A hundred generated programs, and one round of each kind for the concurrent clients. */
const ROUNDS = ['--cases', '10']

/** The command has fixed timeouts, which a busy disk must not exceed. */
const SETTINGS = { tickTime: 2000, forceSync: 'no' }

/** Runs the command, and returns its exit code, its JSON report and the ids of the violations in that report. */
const runApiTest = async (hosts: string | number, ...options: readonly string[]) => {
  const args = [
    ...SHORT_LIVED,
    zabProgram(),
    'conform',
    String(hosts),
    '--json',
    '--out-dir',
    temporaryDirectory(),
    ...options,
  ]
  const { code, stdout } = await new Promise<{ code: unknown; stdout: string }>((resolve) => {
    execFile(process.execPath, args, (error, text) => resolve({ code: error?.code ?? 0, stdout: text }))
  })
  if (stdout === '') throw new Error(`exit code ${String(code)}, and no report`)
  const report = parseReport(stdout)
  const violations = report.results.filter(({ verdict }) => verdict.kind === 'Violation')
  return { ...report, code, ids: violations.map(({ subject }) => subject) }
}

const startingWith = (prefix: string): unknown => expect.stringMatching(new RegExp(`^${prefix}`))

describe('behind a relay', () => {
  const directory = sharedDirectory()
  let server: ServerProcess
  beforeAll(async () => {
    server = await startStandalone('zab', directory, [
      'extendedTypesEnabled=true',
      'znode.container.checkIntervalMs=500',
    ])
  })
  afterAll(() => server.kill())

  /** Chains one relay per behaviour, and returns the port of the outermost. */
  const relayed = async (...behaviours: readonly Behaviour[]): Promise<number> => {
    let port = server.clientPort
    for (const behaviour of behaviours) port = await startRelay(port, behaviour)
    return port
  }

  it('mentions each harmless dialect once, and passes', async () => {
    expect(await runApiTest(await relayed(...Object.values(dialects.HARMLESS)), '--cases', '7')).toMatchObject({
      code: 0,
      unsupported: ['create2'],
      differences: [{ id: 'reply.no-zxid' }, { id: 'handshake.short' }, { id: 'closeSession.no-reply' }],
    })
  })

  it("names each of ClickHouse Keeper's reported differences once", { tags: 'full' }, async () => {
    const port = await relayed(
      dialects.cversionCountsSetData(),
      dialects.pzxidIgnoresDelete(),
      dialects.recursiveEventAtWatchedPath,
      dialects.replacedSession,
      dialects.addWatchWithoutBody,
    )
    const { code, ids } = await runApiTest(port, ...ROUNDS)
    const topics = ['addWatch.body', 'event.wrong-path', 'session.resumption', 'stat.cversion', 'stat.pzxid']
    expect({ code, ids: ids.toSorted() }).toEqual({ code: 1, ids: topics.map(startingWith) })
  })

  it('fails on a violation that only the concurrent clients see', async () => {
    const port = await relayed(dialects.reorderedReplies)
    const report = await runApiTest(port, '--scenario', 'clients', '--cases', '2')
    expect(report).toMatchObject({ code: 1, ids: ['clients/reordered-reply'] })
  })

  it('runs only generated programs for a budget, and fails on a habit only with --strict', {
    tags: 'full',
  }, async () => {
    const port = await relayed(dialects.numbersFromOne)
    const options = ['--scenario', 'generated', '--budget', '10m', '--cases', '1']
    expect(await runApiTest(port, ...options)).toMatchObject({ code: 0 })
    expect(await runApiTest(port, ...options, '--strict')).toMatchObject({ code: 1, ids: ['sequence.numbering'] })
  })

  it('keeps the budget in the command that repeats a scenario, because a wait may need it', async () => {
    const port = await relayed(dialects.addWatchWithoutBody)
    const { results } = await runApiTest(port, '--scenario', 'addWatch:', '--budget', '300s')
    expect(JSON.stringify(results)).toMatch(/--scenario 'addWatch:[^"]* --budget 300s/)
  })

  it('runs no skipped scenario or probe, and lists what it left out', async () => {
    const sent = new Set<string>()
    const port = await relayed(() => ({
      request: (request) => {
        sent.add(request.op)
        return request
      },
    }))
    const report = await runApiTest(port, '--scenario', 'ping:', 'addWatch:', '--skip', 'probe: addWatch')
    expect(report).toMatchObject({ code: 0, unsupported: [], scenarios: [{ name: startingWith('ping:') }] })
    expect(report.notChecked).toContainEqual({ what: startingWith('"addWatch:'), why: startingWith('--skip') })
    expect(sent).not.toContain('addWatch')
  })

  it('fails only on differences that the file of --expect does not list', { tags: 'full' }, async () => {
    const file = join(temporaryDirectory(), 'known.txt')
    const run = async (port: number, option: string) => runApiTest(port, '--scenario', 'recursive', option, file)
    const faulty = await relayed(dialects.addWatchWithoutBody)
    const { ids } = await run(faulty, '--write-expect')
    expect(ids).toHaveLength(1)
    expect(await run(faulty, '--expect')).toMatchObject({ code: 0, absent: [] })
    expect(await run(server.clientPort, '--expect')).toMatchObject({ code: 0, absent: ids })
    const worse = await relayed(dialects.recursiveEventAtWatchedPath, dialects.addWatchWithoutBody)
    expect(await run(worse, '--expect')).toMatchObject({
      code: 1,
      ids: [startingWith('event.wrong-path')],
    })
  })

  it('exits with 3 and writes no file of known differences if the budget ends first', async () => {
    const file = join(temporaryDirectory(), 'known.txt')
    const report = await runApiTest(server.address, '--budget', '1ms', '--write-expect', file)
    expect(report).toMatchObject({ code: 3, endedBy: 'budget' })
    expect(report.notChecked).toContainEqual(expect.objectContaining({ what: expect.stringContaining('clients') }))
    expect(existsSync(file)).toBe(false)
  })
})

it('reports a crash, and continues when the server returns', async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  onTestFinished(() => server.kill())
  let restart: Promise<void> | undefined
  const port = await startRelay(server.clientPort, () => ({
    request: (request) => {
      // The signal precedes the request, so the server never replies.
      if (request.op === 'getAllChildrenNumber') restart ??= server.kill().then(() => server.start())
      return request
    },
  }))
  expect(await runApiTest(port, '--scenario', 'delete: returns NONODE')).toMatchObject({
    code: 1,
    ids: [startingWith('crash.')],
    scenarios: [{ outcome: { kind: 'Passed' } }],
  })
  await restart
})

it('runs the concurrent clients before the invalid requests', { tags: 'full' }, async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  onTestFinished(() => server.kill())
  const kinds: string[] = []
  const port = await startRelay(server.clientPort, () => ({
    request: (request) => {
      if (request.op === 'create' && request.acl === null) kinds.push('invalid')
      if (request.op === 'create' && request.path?.endsWith('-1')) kinds.push('round')
      return request
    },
  }))
  expect(await runApiTest(port, '--scenario', 'null ACL', 'clients', '--cases', '1')).toMatchObject({ code: 0 })
  expect([...new Set(kinds)]).toEqual(['round', 'invalid'])
})

it('passes Apache ZooKeeper, apart from a write that is pipelined behind setACL', async () => {
  const directory = temporaryDirectory()
  const server = await startWithShortTimers('apache', directory)
  onTestFinished(() => server.kill())
  const file = join(directory, 'known.txt')
  writeFileSync(file, 'write-after-setACL/pipelined\n')
  const { code, differences = [] } = await runApiTest(server.address, ...ROUNDS, '--expect', file)
  // The old ACL can also decide which of two errors such a write gets.
  expect(differences.filter(({ id }) => !/^(?:write-after-setACL|err\.precedence)/.test(id))).toEqual([])
  expect(code).toBe(0)
})

it('passes an ensemble, finds no violation across a leader crash, and never passes after an interrupt', {
  tags: 'full',
}, async () => {
  const ensemble = await makeEnsemble({ settings: SETTINGS })
  await ensemble.start()
  expect(await runApiTest(ensemble.connectString, ...ROUNDS)).toMatchObject({ code: 0, differences: [] })
  const directory = temporaryDirectory()
  const options = ['--scenario', 'clients', '--budget', '10m', '--out-dir', directory]
  const clients = startZab(['conform', ensemble.connectString, ...options])
  const rounds = (): number => readdirSync(directory).length
  await untilTrue('the first round ends', () => rounds() > 0)
  await (await ensemble.leader()).kill()
  const before = rounds()
  await untilTrue('two more rounds end', () => rounds() >= before + 2)
  const { code, output } = await clients.interrupt()
  expect(code, output).toBe(4)
  expect(await startZab(['check', 'history', join(directory, 'history-1.ndjson')]).waitForExit()).toMatchObject({
    code: 0,
  })
})

it.each<readonly [string, () => Promise<number>]>([
  ['is closed', freePort],
  ['speaks HTTP', () => listen((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'))],
  ['closes each connection', () => listen((socket) => socket.destroy())],
])('is inconclusive if the port %s', async (_, open) => {
  const port = await open()
  expect(await runApiTest(port)).toMatchObject({
    code: 4,
    results: [{ verdict: { reasons: [expect.stringMatching(mentioning(`127.0.0.1:${port}`))] } }],
  })
})
