/** Checks that normalization removes only the values that vary between runs. */
import { describe, expect, it } from 'vitest'
import { normalizeTranscript } from './transcript.js'

describe('transcript normalization', () => {
  it('normalizes two equivalent runs to the same transcript', () => {
    const run = (zxid: string, port: number, events: readonly string[]): string =>
      normalizeTranscript([
        `cZxid = ${zxid}`,
        `> kill ${port}`,
        `server.1=127.0.0.1:${port}:${port + 1}:participant`,
        ...events,
      ])
    const event = 'WatchedEvent state:SyncConnected type:NodeCreated path:/a'
    expect(run('0x1', 2181, ['done', '', event])).toBe(run('0x200000001', 3181, ['', 'WATCHER::', '', event, 'done']))
  })

  it('restores a response wherever the two parts of an event interrupt it', () => {
    const [text, event] = ['[zookeeper]\ndone\n', 'WatchedEvent state:Closed']
    for (let first = 0; first <= text.length; first += 1)
      for (let second = first; second <= text.length; second += 1) {
        const output = `${text.slice(0, first)}\nWATCHER::\n${text.slice(first, second)}\n${event}\n${text.slice(second)}`
        expect(normalizeTranscript(output.split('\n').slice(0, -1))).toBe(`${text}${event}\n`)
      }
  })

  it('preserves differences in server behaviour', () => {
    const others = [
      'dataVersion = 1',
      'ephemeralOwner = 0x0',
      'read: NONODE /a',
      '[a, b]',
      '127.0.0.1:1:2:observer',
      '',
    ]
    expect(new Set(others.map((line) => normalizeTranscript([line]))).size).toBe(others.length)
    expect(normalizeTranscript(['ephemeralOwner = 0x0'])).not.toBe(
      normalizeTranscript(['ephemeralOwner = 0x1000259456d0000']),
    )
    expect(normalizeTranscript(['created', 'deleted'])).not.toBe(normalizeTranscript(['deleted', 'created']))
  })
})
