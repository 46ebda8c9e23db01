// The watches that a client restores after a reconnect. SESS-6.
import { describe, expect, it } from 'vitest'
import type { ClientOperation } from '../../src/client/protocol.js'
import type { Request } from '../../src/service/request.js'
import type { WatchEventType } from '../../src/service/response.js'
import { UNTRUSTED } from '../../src/core/zxid.js'
import type { ErrorName } from '../../src/service/error.js'
import { at, config, Driver, replyTo } from './driver.js'

const addWatch = (path: string, mode: number): ClientOperation => ({ op: 'addWatch', path, mode })
const remove = (path: string, watcherType: number): ClientOperation => ({ op: 'removeWatches', path, watcherType })
const exists = (path: string): ClientOperation => ({ op: 'exists', path, watch: true })

const execute = (driver: Driver, operation: ClientOperation, error: ErrorName = 'OK'): void => {
  driver.submit(operation, '')
  driver.receive(replyTo(driver.client.xid, { error, at: at(driver.client.xid) }))
}

const event = (driver: Driver, type: WatchEventType, path: string): void => {
  driver.receive({ kind: 'WatchNotification', type, path, zxid: UNTRUSTED })
}

/** Reconnects and returns the requests that the client sends. */
const reconnect = (driver: Driver): readonly Request[] => {
  driver.disconnect()
  return driver.connect().flatMap((effect) => (effect.kind === 'Send' ? [effect.request] : []))
}

describe('watch restoration', () => {
  it('restores persistent watches with setWatches2, even after they have fired', () => {
    const driver = new Driver()
    driver.connect()
    execute(driver, addWatch('/a', 0))
    execute(driver, addWatch('/b', 1))
    execute(driver, addWatch('/c', 7), 'MARSHALLINGERROR')
    execute(driver, exists('/a'))
    execute(driver, exists('/b/c'), 'NONODE')
    for (const path of ['/a', '/b/c']) event(driver, 'NodeCreated', path)
    execute(driver, exists('/d'))
    expect(reconnect(driver)).toEqual([
      {
        ...{ op: 'setWatches2', relativeZxid: at(6), dataWatches: ['/d'], existWatches: [], childWatches: [] },
        ...{ persistentWatches: ['/a'], recursiveWatches: ['/b'] },
      },
    ])
  })

  it('omits removed watches, and uses setWatches if no persistent watch remains', () => {
    const driver = new Driver()
    driver.connect()
    for (const mode of [0, 1]) execute(driver, addWatch('/a', mode))
    execute(driver, exists('/a'))
    execute(driver, exists('/b'), 'NONODE')
    execute(driver, remove('/a', 4))
    execute(driver, remove('/a', 5), 'NOWATCHER')
    execute(driver, remove('/b', 3), 'CONNECTIONLOSS')
    const relativeZxid = at(7)
    const lists = { relativeZxid, dataWatches: ['/a'], existWatches: ['/b'], childWatches: [] }
    expect(reconnect(driver)).toEqual([{ op: 'setWatches', ...lists }])
    driver.receive(replyTo(-8, { at: relativeZxid }))
    for (const path of ['/a', '/b']) execute(driver, remove(path, 2))
    expect(reconnect(driver)).toEqual([])
  })

  it('restores a watch only if its read has set one', () => {
    const driver = new Driver()
    driver.connect()
    for (const op of ['exists', 'getData', 'getChildren', 'getChildren2'] as const) {
      execute(driver, { op, path: `/${op}`, watch: true })
      execute(driver, { op, path: `/missing/${op}`, watch: true }, 'NONODE')
      execute(driver, { op, path: '/forbidden', watch: true }, 'NOAUTH')
      execute(driver, { op, path: '/unwatched', watch: false })
    }
    execute(driver, addWatch('/forbidden', 0), 'NOAUTH')
    execute(driver, addWatch('/unknown-mode', 7))
    execute(driver, remove('/exists', 9))
    expect(reconnect(driver)).toMatchObject([
      {
        op: 'setWatches',
        dataWatches: ['/exists', '/getData'],
        existWatches: ['/missing/exists'],
        childWatches: ['/getChildren', '/getChildren2'],
      },
    ])
  })

  /** Watches the paths in a client whose setWatches requests have room for two paths of two bytes. */
  const watching = (...paths: readonly string[]): Driver => {
    const driver = new Driver({ ...config, setWatchesBytes: 12 })
    driver.connect()
    for (const path of paths) execute(driver, exists(path))
    return driver
  }

  it('splits the watches by their size in bytes, and sends an oversized path alone', () => {
    const batches = [['/0-oversized'], ['/a', '/b'], ['/c'], ['/é']]
    expect(reconnect(watching(...batches.flat().toReversed()))).toMatchObject(
      batches.map((dataWatches) => ({ dataWatches })),
    )
  })

  it('asks for the same events again until the last setWatches request has succeeded', () => {
    const driver = watching('/a', '/b', '/c')
    driver.disconnect()
    expect(driver.connect()[0]).toMatchObject({ kind: 'SessionConnected', isRestoring: true })
    expect(driver.receive(replyTo(-8, { at: at(8) }))).toEqual([])
    expect(reconnect(driver)).toMatchObject([{ relativeZxid: at(3) }, { relativeZxid: at(3) }])
    driver.receive(replyTo(-8, { at: at(8) }))
    expect(driver.receive(replyTo(-8, { at: at(9) }))).toEqual([{ kind: 'WatchesRestored', zxid: at(9) }])
    expect(reconnect(driver)).toMatchObject([{ relativeZxid: at(9) }, { relativeZxid: at(9) }])
  })
})
