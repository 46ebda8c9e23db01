/** Tests how `Client.follow` retries and ends. */
import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import type { ScriptedSession } from './scripted-session.js'
import { connected, DATA, STAT, track } from './scripted-session.js'

/** Starts to follow /a, and returns once the first read is in flight. */
const following = async (timeoutMs?: number) => {
  const [script, stop] = [await connected(), new AbortController()]
  const nodes = script.client.follow('/a', { signal: stop.signal, timeoutMs })
  const first = track(nodes.next())
  await script.settle()
  return { script, stop, nodes, first }
}

const YIELDED = { status: 'done', value: { done: false, value: { isNull: true } } }
const FINISHED = { status: 'done', value: { done: true } }

it('reads again only after a change, even one that arrives while the consumer is busy', async () => {
  const { script, nodes } = await following()
  await script.respond(DATA)
  await script.fire('NodeDataChanged', '/app/a')
  const [second, third] = [track(nodes.next()), track(nodes.next())]
  await script.settle()
  await script.respond(DATA)
  expect([second, third, script.ops]).toMatchObject([YIELDED, { status: 'pending' }, []])
})

it('yields a node that is created between its two reads', async () => {
  const { script, first } = await following()
  for (const response of ['NONODE', { op: 'exists', stat: STAT }, DATA] as const) await script.respond(response)
  expect(first).toMatchObject(YIELDED)
})

it.each(['CONNECTIONLOSS', 'SESSIONMOVED', 'THROTTLEDOP'] as const)('pauses and retries after %s', async (code) => {
  const { script, first } = await following()
  await script.respond(code)
  expect(script.ops).toEqual([])
  await script.elapse(100)
  await script.respond(DATA)
  expect(first).toMatchObject(YIELDED)
})

it.each([
  [undefined, 'pending'],
  [1000, 'REQUESTTIMEOUT unknown'],
])('with timeoutMs %s, a read is %s after an hour', async (timeoutMs, status) => {
  const { script, first } = await following(timeoutMs)
  await script.elapse(3_600_000)
  expect(first.status).toBe(status)
})

type Following = Awaited<ReturnType<typeof following>>

const close = async (script: ScriptedSession): Promise<void> => {
  void script.client.close()
  await script.disconnect()
}

it.each<readonly [string, (state: Following) => unknown, object]>([
  ['return', ({ nodes }) => track(nodes.return()), FINISHED],
  ['throw', ({ nodes }) => track(nodes.throw(new Error('injected'))), FINISHED],
  ['close', ({ script }) => close(script), FINISHED],
  ['an abort', ({ stop }) => stop.abort('why'), { status: 'ABORTED unsent', value: { path: '/a', cause: 'why' } }],
  ['an expiry', ({ script }) => script.expire(), { status: 'SESSIONEXPIRED unsent', value: { path: '/a' } }],
])('ends after %s while it reads, pauses or waits, and leaves nothing behind', async (_, end, result) => {
  for (const response of [undefined, 'THROTTLEDOP', DATA] as const) {
    const state = await following()
    const { script, stop, nodes, first } = state
    if (response !== undefined) await script.respond(response)
    const next = response === DATA ? track(nodes.next()) : first
    await end(state)
    await script.settle()
    expect([next, script.timers.size, getEventListeners(stop.signal, 'abort')]).toMatchObject([result, 0, []])
  }
})

it('throws an error that is not transient, and leaves no listener', async () => {
  const { script, stop, first } = await following()
  await script.respond('NOAUTH')
  expect([first.status, getEventListeners(stop.signal, 'abort')]).toEqual(['NOAUTH refused', []])
})

it('yields nothing more once the application has called close', async () => {
  const { script, first } = await following()
  void script.client.close()
  await script.respond(DATA)
  expect(first).toMatchObject(FINISHED)
})

it('sends nothing if it ends before its first read', async () => {
  const { client, inFlight } = await connected()
  expect(await client.follow('/a').return()).toMatchObject({ done: true })
  await expect(client.follow('/a').throw(new RangeError())).rejects.toThrow(RangeError)
  await expect(client.follow('/a', { signal: AbortSignal.abort() }).next()).rejects.toMatchObject({ code: 'ABORTED' })
  expect(inFlight).toEqual([])
})
