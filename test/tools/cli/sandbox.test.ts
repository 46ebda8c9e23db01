/** Tests the `zab sandbox` process: its output, its HTTP interface and its exit codes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request } from 'node:http'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import * as t from 'io-ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { showSessionId } from '../../../src/service/session.js'
import { connect } from '../../../src/client/node/index.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { jsonOf } from '../../support/json.js'
import { untilTrue, within } from '../../support/wait.js'
import { runZab, zabProgram } from '../../support/zab-process.js'

const announcement = t.type({ connectString: t.string, control: t.string, seed: t.number })

/** Starts a sandbox in an empty directory, and waits until it prints its addresses. */
const start = async (...flags: readonly string[]) => {
  const cwd = temporaryDirectory()
  const args = [zabProgram(), 'sandbox', '--json', ...(flags.includes('--seed') ? [] : ['--seed', '1']), ...flags]
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [line]: unknown[] = await within('the addresses', once(createInterface(child.stdout), 'line'))
  const addresses = jsonOf(announcement, String(line))

  /** Sends a request such as `GET /tree`. Unlike `fetch`, `request` can set the Host header. */
  const send = async (route: string, body: string | object = '', headers: OutgoingHttpHeaders = {}) => {
    const [method, path] = route.split(' ')
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request(addresses.control, { method, path, headers, agent: false }, resolve)
        .on('error', reject)
        .end(typeof body === 'string' ? body : JSON.stringify(body)),
    )
    const content = await text(response)
    const isJson = response.headers['content-type']?.startsWith('application/json') === true
    return { status: response.statusCode, body: isJson ? jsonOf(t.unknown, content) : content }
  }
  /** Returns the body of a response that must have status 200. */
  const ask = async (route: string, fault?: object): Promise<unknown> => {
    const { status, body } = await send(route, fault)
    expect(status, JSON.stringify(body)).toBe(200)
    return body
  }
  const client = async () => {
    const connected = await connect(addresses.connectString, { sessionTimeoutMs: 40_000 })
    onTestFinished(() => connected.close())
    return connected
  }
  return { ...addresses, child, cwd, send, ask, client }
}

describe('zab sandbox', () => {
  it('prints its addresses and seed as JSON, and serves its own tree beside another sandbox', {
    tags: 'gate',
  }, async () => {
    const [first, second] = await Promise.all([start('--seed', '7'), start('--servers', '1', '--observers', '1')])
    expect(first.seed).toBe(7)
    expect(first.control).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/)
    expect(first.connectString).toMatch(/^(?:127\.0\.0\.1:\d+,?){3}$/)
    expect(second.connectString).toMatch(/^(?:127\.0\.0\.1:\d+,?){2}$/)
    await (await first.client()).create('/first', 'a')
    const holder = await second.client()
    await holder.create('/second', 'b', { ephemeral: true })
    const owner = showSessionId(holder.sessionId)
    expect(await first.ask('GET /tree')).toEqual({ '/first': { data: 'a', version: 0, children: [] } })
    expect(await second.ask('GET /tree')).toEqual({ '/second': { data: 'b', version: 0, children: [], owner } })
  })

  it('serves zab status, and refuses a --port that is in use', { tags: 'gate' }, async () => {
    const { connectString } = await start()
    expect(runZab('status', connectString)).toMatchObject({ status: 0 })
    const port = connectString.split(':').at(-1) ?? ''
    expect(runZab('sandbox', '--port', port)).toMatchObject({ status: 2, stderr: expect.stringContaining(port) })
  })

  it.each(['SIGINT', 'SIGTERM'] as const)(
    'exits with 0 on %s, and leaves its directory empty',
    { tags: 'gate' },
    async (signal) => {
      const { child, cwd, client } = await start()
      const writer = await client()
      await writer.create('/a')
      await writer.close()
      child.kill(signal)
      expect(await within('the exit', once(child, 'exit'))).toEqual([0, null])
      expect(readdirSync(cwd)).toEqual([])
    },
  )
})

describe('the HTTP interface', () => {
  it('injects a fault, reports when it has taken effect, and shows it in the status and the summary', {
    tags: 'gate',
  }, async () => {
    const { ask, client, connectString } = await start()
    const writer = await client()
    const fault = { kind: 'loseResponse', path: '/job' }
    expect(await ask('POST /inject', fault)).toEqual({ id: 0, fault, state: 'waiting' })
    const ended = ask('GET /faults/0')
    await writer.create('/other')
    await expect(writer.create('/job')).rejects.toMatchObject({ code: 'CONNECTIONLOSS' })
    expect(await ended).toEqual({ id: 0, fault, state: 'done' })
    expect(await ask('GET /tree')).toHaveProperty(['/job'])
    expect(await ask('GET /summary')).toMatch(/FAULT loseResponse[^]*TOOK EFFECT: \/job/)
    expect(await ask('GET /status')).toMatchObject({
      connectString,
      servers: connectString.split(',').map((address, index) => ({ id: index + 1, address })),
      clients: [{ client: 0, session: showSessionId(writer.sessionId) }],
      faults: [{ id: 0, fault, state: 'done' }],
    })
  })

  it('rejects invalid requests without injecting a fault', { tags: 'gate' }, async () => {
    const { send, ask } = await start()
    const valid = { kind: 'crash', server: 1 }
    const cases: readonly (readonly [status: number, ...Parameters<typeof send>])[] = [
      [400, 'POST /inject', { kind: 'explode' }],
      [400, 'POST /inject', { ...valid, server: 4 }],
      [400, 'POST /inject', { ...valid, unknown: 1 }],
      [400, 'POST /inject', { ...valid, required: true }],
      [400, 'POST /inject', { kind: 'expireSession', client: 0 }],
      [400, 'POST /inject', { kind: 'expireSession', client: '0x123' }],
      [400, 'POST /inject', 'kind=crash'],
      [403, 'POST /inject', valid, { origin: 'https://example.org' }],
      [403, 'POST /inject', valid, { host: 'example.org' }],
      [404, 'GET /inject'],
      [404, 'GET /unknown'],
      [404, 'GET /faults/0'],
      [413, 'POST /inject', JSON.stringify(valid).padEnd(65_537)],
    ]
    for (const [index, [status, ...args]] of cases.entries())
      expect(await send(...args), `case ${index}`).toEqual({ status, body: { error: expect.any(String) } })
    expect(await ask('POST /inject', valid)).toEqual({ id: 0, fault: valid, state: 'done' })
  })

  it('heals a crashed server, cancels a waiting fault and stops the random faults', { tags: 'gate' }, async () => {
    const { ask, client } = await start()
    expect(await ask('POST /chaos')).toMatchObject({ chaos: true })
    await ask('POST /inject', { kind: 'crash', server: 1 })
    await ask('POST /inject', { kind: 'loseRequest' })
    expect(await ask('GET /status')).toHaveProperty('servers.0.role', 'down')
    const healed = await ask('POST /heal')
    expect(healed).toMatchObject({ chaos: false })
    expect(healed).toHaveProperty('servers.0.role', expect.stringMatching(/^(?:lead|follow)/))
    expect(await ask('GET /faults/1')).toMatchObject({ state: 'cancelled' })
    // The first random fault would follow at most two responses.
    const writer = await client()
    for (let count = 0; count < 10; count += 1) await writer.create(`/${count}`)
    expect(
      String(await ask('GET /summary'))
        .split('FAULT heal')
        .slice(1),
    ).toEqual([expect.not.stringContaining('FAULT')])
  })

  it('resets to an empty tree on the same ports, and expires an old session instead of reusing its id', {
    tags: 'gate',
  }, async () => {
    // A session id contains its server's id, so both clients must use the same server.
    const { ask, client, connectString } = await start('--servers', '1')
    const old = await client()
    const { sessionId } = old
    await old.create('/old')
    expect(await ask('POST /reset')).toMatchObject({ connectString, seed: 2, faults: [] })
    expect(await ask('GET /tree')).toEqual({})
    const fresh = await client()
    expect(fresh.sessionId).not.toBe(sessionId)
    await fresh.create('/new', '', { ephemeral: true })
    await untilTrue('the old session expires', () => old.state === 'expired')
    expect(await fresh.ephemerals()).toEqual(['/new'])
  })
})

describe('zab sandbox -- COMMAND', () => {
  const WARNING = /^warning: .*ZAB_CONNECT/m

  it('passes on the addresses and standard output, and exits with the code of the command after a report', {
    tags: 'gate',
  }, () => {
    const script = 'echo "$ZAB_CONNECT $ZAB_CONTROL"; "$@" cli "$ZAB_CONNECT" create /a >&2; exit 7'
    const command = ['sh', '-c', script, 'sh', process.execPath, zabProgram()]
    const { status, stdout, stderr } = runZab('sandbox', '--seed', '1', '--json', '--', ...command)
    const { connectString, control } = jsonOf(announcement, stderr.split('\n')[0] ?? '')
    expect({ status, stdout }).toEqual({ status: 7, stdout: `${connectString} ${control}\n` })
    expect(stderr).toMatch(/client 0 +create \/a/)
    expect(stderr).not.toMatch(WARNING)
  })

  it('repeats the command on an empty ensemble with the next seed, until it fails', { tags: 'gate' }, () => {
    // The create would fail on a used ensemble. The second run finds the file of the first.
    const script = '"$@" cli "$ZAB_CONNECT" create /a || exit 1; [ -e "$0" ] && exit 7; touch "$0"'
    const command = ['sh', '-c', script, `${temporaryDirectory()}/ran`, process.execPath, zabProgram()]
    const { status, stderr } = runZab('sandbox', '--seed', '1', '--runs', '3', '--', ...command)
    expect({ status, seeds: stderr.match(/(?<=\(seed )\d+/g) }).toEqual({ status: 7, seeds: ['1', '2'] })
  })

  it('reports the state at a signal, although the command then cleans up and succeeds', { tags: 'gate' }, async () => {
    // The command prints a line when the sandbox terminates it, and exits when its input ends.
    const script = 'process.on("SIGTERM", () => console.log()).stdin.resume(); console.log(process.env.ZAB_CONNECT)'
    const child = spawn(process.execPath, [zabProgram(), 'sandbox', '--', process.execPath, '-e', script])
    onTestFinished(() => void child.kill('SIGKILL'))
    const [lines, report] = [createInterface(child.stdout), text(child.stderr)]
    const client = await connect(String(await once(lines, 'line')), { sessionTimeoutMs: 40_000 })
    await client.exists('/never', () => undefined)
    child.kill('SIGINT')
    await once(lines, 'line')
    await client.close()
    child.stdin.end()
    expect(await once(child, 'exit')).toEqual([4, null])
    expect(await report).toContain('watches /never')
  })

  it('warns after a success if a duplicate node has paused the random faults', { tags: 'gate' }, async () => {
    const child = spawn(process.execPath, [zabProgram(), 'sandbox', '--json', '--', 'cat'])
    onTestFinished(() => void child.kill('SIGKILL'))
    const lines = createInterface(child.stderr)[Symbol.asyncIterator]()
    const { connectString, control } = jsonOf(announcement, String((await lines.next()).value))
    const client = await connect(connectString, { sessionTimeoutMs: 40_000 })
    const create = () => client.create('/n-', '', { ephemeral: true, sequential: true })
    await fetch(`${control}/inject`, { method: 'POST', body: JSON.stringify({ kind: 'loseResponse' }) })
    await create().catch(create)
    await client.exists('/n-0000000000', () => undefined)
    await fetch(`${control}/chaos`, { method: 'POST' })
    await client.close()
    child.stdin.end()
    expect([await lines.next(), await lines.next()]).toMatchObject([
      { value: expect.stringContaining('succeeded') },
      { value: expect.stringMatching(/^warning: .*duplicate/) },
    ])
  })

  it('ends the processes of a script at its --timeout, and names the timeout', { tags: 'gate' }, () => {
    // A background process ignores SIGINT. `runZab` waits until all processes have closed their output.
    const script = '(sleep 30; echo survived) & wait'
    expect(runZab('sandbox', '--timeout', '500ms', '--', 'sh', '-c', script)).toMatchObject({
      status: 3,
      stdout: '',
      stderr: expect.stringContaining('500 ms'),
    })
  })

  it('leaves no listener behind after a run', { tags: 'gate' }, () => {
    // Node warns about the eleventh listener.
    const { status, stderr } = runZab('sandbox', '--runs', '11', '--', 'true')
    expect({ status, stderr }).toEqual({ status: 0, stderr: expect.not.stringContaining('MaxListeners') })
  })

  it.each([
    [2, ['--runs', '2']],
    [2, ['--tick-time', '1ms']],
    [4, ['--chaos', '--', 'true']],
  ])('exits with %i for %j', { tags: 'gate' }, (status, args) => {
    expect(runZab('sandbox', ...args)).toMatchObject({ status })
  })

  it.each([
    [0, 'succeeds without connecting', ['sh', '-c', ':'], WARNING],
    [137, 'is killed', ['sh', '-c', 'kill -9 $$'], WARNING],
    [2, 'does not exist', ['no-such-program'], /no-such-program/],
  ])('exits with %i and a message if the command %s', { tags: 'gate' }, (code, _title, command, message) => {
    expect(runZab('sandbox', '--seed', '1', '--', ...command)).toMatchObject({
      status: code,
      stderr: expect.stringMatching(message),
    })
  })
})
