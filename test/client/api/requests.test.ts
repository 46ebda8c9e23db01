/** Tests the timeouts, the cancellation and the limits of requests, and what their errors say about the outcome. */
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { operation } from '../../../src/client/api/operation.js'
import { messageWith } from '../../support/messages.js'
import { connected, ScriptedSession, track } from './scripted-session.js'

it.each([
  ['the default', undefined, undefined, 30_000],
  ["the client's timeout", 50_000, undefined, 50_000],
  ["the call's timeout", 50_000, 70_000, 70_000],
])('fails a sent request with an unknown outcome after %s', async (_, requestTimeoutMs, timeoutMs, ms) => {
  const [script, { signal }] = [await connected({ requestTimeoutMs }), new AbortController()]
  const call = track(script.client.delete('/a', { timeoutMs, signal }))
  await script.elapse(ms - 1)
  expect(call.status).toBe('pending')
  await script.elapse(1)
  expect(call).toMatchObject({ status: 'REQUESTTIMEOUT unknown', value: { path: '/a' } })
  expect(getEventListeners(signal, 'abort')).toEqual([])
})

it('never sends a request that is cancelled while the client is disconnected', async () => {
  const [script, stop] = [new ScriptedSession(), new AbortController()]
  const options = [{ signal: AbortSignal.abort('early') }, { signal: stop.signal }, { timeoutMs: 1 }]
  const calls = options.map((each) => track(script.client.delete('/a', each)))
  stop.abort('late')
  await script.elapse(1)
  await script.accept()
  expect(calls).toMatchObject([
    { status: 'ABORTED unsent', value: { path: '/a', cause: 'early' } },
    { status: 'ABORTED unsent', value: { path: '/a', cause: 'late' } },
    { status: 'REQUESTTIMEOUT unsent' },
  ])
  expect([script.ops, script.timers.size]).toEqual([[], 0])
})

it('cancels all pending requests of a signal through one listener, also when the signal is used again', async () => {
  const [script, stop] = [await connected(), new AbortController()]
  const send = () => track(script.client.sync('/', { signal: stop.signal }))
  send()
  await script.respond('OK')
  const calls = [send(), send(), send()]
  await script.respond('OK')
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1)
  stop.abort()
  await script.settle()
  expect(calls.map(({ status }) => status)).toEqual(['done', 'ABORTED unknown', 'ABORTED unknown'])
})

it('reports a lost request as unknown, and a request after the expiry as unsent', async () => {
  const script = await connected()
  const lost = track(script.client.delete('/a'))
  await script.expire()
  const late = track(script.client.delete('/b'))
  await script.settle()
  expect([lost, late]).toMatchObject([
    { status: 'CONNECTIONLOSS unknown', value: { path: '/a' } },
    { status: 'SESSIONEXPIRED unsent', value: { path: '/b' } },
  ])
})

it('names the size of a lost request only if jute.maxbuffer may be the cause', async () => {
  const script = await connected()
  // The header, the path with its chroot, the length of the data and the version take 26 bytes.
  const calls = [1024, 5000, 1_048_575, 1_048_576].map((bytes) =>
    track(script.client.set('/a', new Uint8Array(bytes - 26))),
  )
  await script.expire()
  await script.settle()
  const naming = (...sizes: readonly number[]) => ({
    status: 'CONNECTIONLOSS unknown',
    value: { message: messageWith('jute.maxbuffer', ...sizes) },
  })
  expect(calls).toMatchObject([
    { value: { reason: undefined } },
    naming(5000),
    naming(1_048_575),
    naming(1_048_576, 1_048_575),
  ])
})

describe('the limits on pending requests', () => {
  const text = (length: number): string => 'x'.repeat(length)

  it.each([
    ['their number', { maxPending: 2 }, operation.delete('/a')],
    ['their data', { maxPendingBytes: 2500 }, operation.set('/a', text(1000))],
    ['their paths', { maxPendingBytes: 2500 }, operation.delete(`/${text(1000)}`)],
    ['an overhead for each', { maxPendingBytes: 250 }, operation.set('/a', null)],
  ])('count %s, until a response makes room', async (_, limits, write) => {
    const script = await connected(limits)
    const send = () => track(script.client.multi([write]))
    const calls = [send(), send(), send()]
    await script.respond({ op: 'multi', results: [] })
    calls.push(send(), send())
    await script.settle()
    const THROTTLED = 'THROTTLEDOP unsent'
    expect(calls.map(({ status }) => status)).toEqual(['done', 'pending', THROTTLED, 'pending', THROTTLED])
  })

  it('admit a larger request only if it is alone', async () => {
    const script = await connected({ maxPendingBytes: 1000 })
    const calls = ['/a', '/b'].map((path) => track(script.client.set(path, text(2000))))
    await script.settle()
    expect(calls).toMatchObject([{ status: 'pending' }, { status: 'THROTTLEDOP unsent', value: { path: '/b' } }])
  })
})
