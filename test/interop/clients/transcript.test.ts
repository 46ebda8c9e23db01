/** Only what differs from run to run is taken out of a transcript. */
import { describe, expect, it } from 'vitest'
import { comparable } from './transcript.js'

describe('what a client says', () => {
  it('is the same in two runs', () => {
    const run = (zxid: string, port: number, events: readonly string[]): string =>
      comparable([`cZxid = ${zxid}`, `> kill ${port}`, `server.1=127.0.0.1:${port}:${port + 1}:participant`, ...events])
    const event = 'WatchedEvent state:SyncConnected type:NodeCreated path:/a'
    expect(run('0x1', 2181, ['done', event])).toBe(run('0x200000001', 3181, ['', 'WATCHER::', event, 'done']))
  })

  it('is not the same when the servers do something else', () => {
    const others = [
      'dataVersion = 1',
      'ephemeralOwner = 0x0',
      'read: NONODE /a',
      '[a, b]',
      '127.0.0.1:1:2:observer',
      '',
    ]
    expect(new Set(others.map((line) => comparable([line]))).size).toBe(others.length)
    expect(comparable(['ephemeralOwner = 0x0'])).not.toBe(comparable(['ephemeralOwner = 0x1000259456d0000']))
    expect(comparable(['created', 'deleted'])).not.toBe(comparable(['deleted', 'created']))
  })
})
