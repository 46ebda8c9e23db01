/** Tests when the client drops a watcher, and when it removes a watch from the server. */
import { getEventListeners } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import type { Watcher } from '../../../src/client/watches.js'
import { connected, DATA, track } from './scripted-session.js'

const REMOVAL = { op: 'removeWatches', path: '/app/a', watcherType: 3 }

describe('a watcher of addWatch', () => {
  it.each([false, true])(
    'gets one event per reconnect, once its watch is restored (recursive: %s)',
    async (recursive) => {
      const [script, persistent, ordinary] = [await connected(), vi.fn<Watcher>(), vi.fn<Watcher>()]
      track(Promise.all([script.client.addWatch('/a', persistent, { recursive }), script.client.get('/a', ordinary)]))
      track(script.client.addWatch('/a/b', vi.fn<Watcher>()))
      await script.respond('OK', DATA, 'OK')
      for (const count of [0, 1]) {
        await script.disconnect()
        await script.accept()
        expect(script.ops).toEqual(['setWatches2'])
        expect(persistent).toHaveBeenCalledTimes(count)
        await script.respond('OK')
      }
      const event = { type: 'Reconnected', path: '/a' }
      expect([persistent.mock.calls, ordinary.mock.calls]).toEqual([[[event], [event]], []])
    },
  )
})

describe('removeWatches', () => {
  it.each([
    ['OK', 0],
    ['NOWATCHER', 0],
    ['THROTTLEDOP', 1],
    ['no response', 1],
  ] as const)('after %s, leaves %i watchers', async (response, count) => {
    const [script, watch, { signal }] = [await connected(), vi.fn(), new AbortController()]
    // The read is still pending when its watch is removed.
    track(Promise.all([script.client.get('/a', { watch, signal }), script.client.removeWatches('/a')]))
    await script.respond(DATA)
    if (response === 'no response') await script.disconnect().then(() => script.accept())
    else await script.respond(response)
    expect(getEventListeners(signal, 'abort')).toHaveLength(count)
    await script.fire('NodeDeleted', '/app/a')
    expect(watch).toHaveBeenCalledTimes(count)
  })

  it('fails locally unless the path has a watch of that kind', async () => {
    const script = await connected({ maxPending: 1 })
    for (const path of ['/a', '/throttled']) track(script.client.get(path, vi.fn<Watcher>()))
    await script.respond(DATA)
    track(script.client.get('/missing', vi.fn<Watcher>()))
    await script.respond('NONODE')
    const calls = [
      script.client.removeWatches('/a', 'children'),
      ...['/throttled', '/missing', '/a'].map((path) => script.client.removeWatches(path, 'data')),
    ].map(track)
    await script.settle()
    const refused = ['/a', '/throttled', '/missing'].map((path) => ({ status: 'NOWATCHER unsent', value: { path } }))
    expect([calls, script.ops]).toMatchObject([[...refused, { status: 'pending' }], ['removeWatches']])
  })
})

describe('an unused watch is removed from the server', () => {
  it('if its read has timed out', async () => {
    const [script, watch] = [await connected(), vi.fn()]
    track(script.client.get('/a', { watch, timeoutMs: 1 }))
    await script.elapse(1)
    await script.respond(DATA)
    await script.fire('NodeDeleted', '/app/a')
    expect([script.requests, watch.mock.calls]).toEqual([[REMOVAL], []])
  })

  it('if its signal fires between the arrival and the delivery of the response', async () => {
    const [script, stop] = [await connected(), new AbortController()]
    track(script.client.get('/a', { watch: vi.fn(), signal: stop.signal }))
    const delivered = script.respond(DATA)
    stop.abort()
    await delivered
    expect(script.requests).toEqual([REMOVAL])
  })

  it('again if the connection is lost during the removal', async () => {
    const [script, stop] = [await connected(), new AbortController()]
    track(script.client.get('/a', { watch: vi.fn(), signal: stop.signal }))
    await script.respond(DATA)
    stop.abort()
    await script.disconnect()
    await script.accept()
    expect(script.ops).toEqual(['setWatches', 'removeWatches'])
    await script.respond('OK', 'OK')
    expect(script.ops).toEqual([])
  })

  it('again if the server throttles the removal', async () => {
    const [script, stop] = [await connected(), new AbortController()]
    track(script.client.get('/a', { watch: vi.fn(), signal: stop.signal }))
    await script.respond(DATA)
    stop.abort()
    await script.respond('THROTTLEDOP')
    expect(script.requests).toEqual([REMOVAL])
  })

  it.each(['fires', 'is removed'])('only after the last other watcher of the path %s', async (end) => {
    const [script, stop] = [await connected(), new AbortController()]
    track(
      Promise.all([
        script.client.addWatch('/a', vi.fn(), { signal: stop.signal }),
        script.client.get('/a', vi.fn<Watcher>()),
      ]),
    )
    await script.respond('OK')
    stop.abort()
    await script.respond(DATA)
    expect(script.ops).toEqual([])
    if (end === 'is removed') track(script.client.removeWatches('/a', 'data'))
    await (end === 'fires' ? script.fire('NodeDataChanged', '/app/a') : script.respond('OK'))
    expect(script.requests).toEqual([REMOVAL])
  })

  it('but not if the read has failed, or the watch has fired', async () => {
    const [script, stop] = [await connected(), new AbortController()]
    const options = { watch: vi.fn(), signal: stop.signal }
    for (const path of ['/missing', '/fired', '/a', '/late']) track(script.client.get(path, options))
    await script.respond('NONODE', DATA, DATA)
    await script.fire('NodeDeleted', '/app/fired')
    stop.abort()
    await script.respond('NONODE')
    expect(script.requests).toEqual([REMOVAL])
  })
})
