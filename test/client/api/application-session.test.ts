/** Tests the start, the states and the end of a session, as the application sees them. */
import { getEventListeners } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import { messageWith } from '../../support/messages.js'
import { SESSION } from '../driver.js'
import { connected, DATA, ScriptedSession, track } from './scripted-session.js'

const credentials = [{ scheme: 'digest', auth: 'bob:secret' }]

describe('establishing a session', () => {
  it('waits until a server has accepted the credentials, even across a lost connection', async () => {
    const [script, { signal }] = [new ScriptedSession({ credentials }), new AbortController()]
    const call = track(script.session.establish(1000, signal))
    await script.accept()
    expect(script.requests).toEqual([{ op: 'auth', scheme: 'digest', auth: new TextEncoder().encode('bob:secret') }])
    await script.disconnect()
    await script.accept()
    expect(call.status).toBe('pending')
    await script.respond(...script.ops.map(() => 'OK' as const))
    expect([call.status, script.ops, script.timers.size]).toEqual(['done', [], 0])
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('gives up after its timeout, and names the servers and the last problem', async () => {
    const script = new ScriptedSession({ credentials })
    const call = track(script.session.establish(1000))
    await script.accept()
    await script.disconnect()
    await script.elapse(1000)
    expect([call.status, script.client.state]).toEqual(['CONNECTIONLOSS unsent', 'closed'])
    expect(call.value).toMatchObject({ message: messageWith('a:1', 'b:1', 'ECONNRESET', 1000) })
  })

  it('fails at once if the server rejects a credential, and names its scheme', async () => {
    const script = new ScriptedSession({ credentials: [{ scheme: 'unknown', auth: '' }, ...credentials] })
    const call = track(script.session.establish())
    await script.accept()
    await script.respond('AUTHFAILED')
    expect(call).toMatchObject({ status: 'AUTHFAILED refused', value: { message: messageWith('unknown') } })
    expect([script.client.state, script.timers.size]).toEqual(['refused', 0])
  })

  it.each(['before', 'just as'])('closes the client if the signal fires %s the session is granted', async (moment) => {
    const stop = new AbortController()
    const script = new ScriptedSession({ onStateChange: () => stop.abort('why') })
    const call = track(script.session.establish(1000, stop.signal))
    if (moment === 'before') stop.abort('why')
    await (moment === 'before' ? script.settle() : script.accept())
    expect(call).toMatchObject({ status: 'ABORTED unsent', value: { cause: 'why' } })
    expect([script.client.state, script.timers.size]).toEqual(['closed', 0])
  })
})

describe('close', () => {
  it('waits for the response of a silent server for 4 s', async () => {
    const script = await connected()
    const call = track(script.client.close())
    await script.elapse(3999)
    expect([call.status, script.ops]).toEqual(['pending', ['closeSession']])
    await script.elapse(1)
    expect([call.status, script.client.state]).toEqual(['done', 'closed'])
  })

  it.each([
    ['is reconnecting', 'disconnect', 'closed'],
    ['has expired', 'expire', 'expired'],
  ] as const)('does not wait if the client %s', async (_, step, state) => {
    const script = await connected()
    await script[step]()
    const call = track(script.client.close())
    await script.settle()
    expect([call.status, script.client.state, script.timers.size]).toEqual(['done', state, 0])
  })
})

describe('the state', () => {
  it('is reported once per change, together with the server and each lost connection', async () => {
    const seen: string[] = []
    const script: ScriptedSession = new ScriptedSession({
      onStateChange: (state) => seen.push(`${state} ${script.client.server}`),
      onConnectionLost: (server, reason) => seen.push(`${reason} ${server}`),
    })
    expect(script.client).toMatchObject({ state: 'connecting', sessionId: 0n, server: 'a:1' })
    await script.accept()
    await script.disconnect()
    await script.accept()
    await script.expire()
    expect(seen).toEqual([
      ...['connected a:1', 'connecting a:1', 'ECONNRESET a:1'],
      ...['connected b:1', 'connecting b:1', 'ECONNRESET b:1', 'expired b:1'],
    ])
    expect([script.client.sessionId, script.reported]).toEqual([SESSION, []])
  })

  /** Sends a request, and returns the state that its caller sees when it succeeds or fails. */
  const stateAfter = ({ client }: ScriptedSession, call: Promise<unknown> = client.sync()): Promise<string> =>
    call.catch(() => undefined).then(() => client.state)

  it('is final for a request that the end of the session fails, but not for an earlier result', async () => {
    const script = await connected()
    const states = Promise.all([1, 2, 3, 4].map(() => stateAfter(script)))
    await script.respond('OK', 'NONODE', 'SESSIONEXPIRED')
    expect(await states).toEqual(['connected', 'connected', 'expired', 'expired'])
  })

  it('is final for a rejected credential', async () => {
    const script = await connected()
    const state = stateAfter(script, script.client.addAuth('digest', ''))
    await script.respond('AUTHFAILED')
    expect(await state).toBe('refused')
  })

  it('is final for a request in flight when close gives up', async () => {
    const script = await connected()
    const state = stateAfter(script)
    void script.client.close()
    await script.elapse(4000)
    expect(await state).toBe('closed')
  })

  it('is final for an unsent request, but not for one that an earlier connection has lost', async () => {
    const script = await connected()
    const [lost, disconnected, unsent] = [stateAfter(script), script.disconnect(), stateAfter(script)]
    await Promise.all([disconnected, script.accept('expired')])
    expect([await lost, await unsent]).toEqual(['connecting', 'expired'])
  })

  it('keeps no subscription whose signal has fired, or that starts after the end', async () => {
    const script = await connected()
    const [aborted, kept] = [new AbortController(), new AbortController()]
    script.client.onStateChange(vi.fn(), { signal: aborted.signal })
    aborted.abort()
    script.client.onStateChange(vi.fn(), { signal: aborted.signal })
    expect(getEventListeners(aborted.signal, 'abort')).toEqual([])
    await script.expire()
    script.client.onStateChange(vi.fn(), { signal: kept.signal })
    expect(getEventListeners(kept.signal, 'abort')).toEqual([])
  })
})

it('reports the end of the session to each watcher, with the path that the application has used', async () => {
  const [script, watcher] = [await connected(), vi.fn()]
  void Promise.all([script.client.get('/a', watcher), script.client.config(watcher)])
  await script.respond(DATA, DATA)
  await script.expire()
  expect(watcher.mock.calls).toEqual(['/a', '/zookeeper/config'].map((path) => [{ type: 'SessionEnded', path }]))
})

it('passes the error of a listener to the transport if onError is missing or fails too', async () => {
  const failWith = (message: string) => (): never => {
    throw new Error(message)
  }
  const onStateChange = failWith('listener')
  expect((await connected({ onStateChange })).reported).toEqual([new Error('listener')])
  expect((await connected({ onStateChange, onError: failWith('onError') })).reported).toEqual([new Error('onError')])
})
