/** Tests which connections a change notifies, the order of notifications and the removal of one-time watches. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Sequences from '../../src/core/sequence.js'
import { type Id, OPEN, permission } from '../../src/service/acl.js'
import { empty as emptyDatabase } from '../../src/service/database.js'
import { prepare } from '../../src/service/prepare.js'
import { restore } from '../../src/service/set-watches.js'
import * as Watches from '../../src/service/watch.js'
import { kindOfMode, kindsOfType } from '../../src/service/watcher-type.js'
import { lengthOf } from '../../src/service/watchers.js'
import { contextAt } from './histories.js'
import type { NodeChange } from '../../src/service/apply.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Database } from '../../src/service/database.js'
import type { WatchTable } from '../../src/service/watch.js'
import { cover } from '../support/cover.js'

type Registration = readonly [kind: Watches.WatchKind, path: string, connection: Watches.WatcherId]

const tableOf = (...registrations: readonly Registration[]): WatchTable =>
  registrations.reduce(
    (table, [kind, path, connection]) => Watches.register(table, kind, path, connection),
    Watches.empty,
  )

const notificationsOf = ({ notifications }: Watches.FireResult): readonly string[] =>
  notifications.map(({ connection, type, path }) => `${connection} ${type} ${path}`)

describe('fire', () => {
  it("sends NodeCreated before the parent's NodeChildrenChanged", () => {
    const table = tableOf(['child', '/a', 1], ['data', '/a/b', 2], ['data', '/a', 3], ['child', '/a/b', 4])
    const fired = Watches.fire(table, { type: 'created', path: '/a/b' })
    expect(notificationsOf(fired)).toEqual(['2 NodeCreated /a/b', '1 NodeChildrenChanged /a'])
    expect(fired.table.size).toBe(2)
  })

  it("sends NodeDeleted once per connection, before the parent's NodeChildrenChanged", () => {
    const table = tableOf(
      ['data', '/a/b', 1],
      ['child', '/a/b', 1],
      ['child', '/a/b', 2],
      ['child', '/a', 1],
      ['child', '/', 1],
    )
    const fired = Watches.fire(table, { type: 'deleted', path: '/a/b' })
    expect(notificationsOf(fired)).toEqual(['1 NodeDeleted /a/b', '2 NodeDeleted /a/b', '1 NodeChildrenChanged /a'])
    expect(fired.table.size).toBe(1)
    expect(Watches.connectionsOf(fired.table, 'child', '/')).toEqual([1])
  })

  it('sends NodeDataChanged only to data watches on the znode', () => {
    const table = tableOf(['data', '/a', 1], ['child', '/a', 2], ['child', '/', 3])
    expect(notificationsOf(Watches.fire(table, { type: 'dataChanged', path: '/a' }))).toEqual(['1 NodeDataChanged /a'])
  })

  it("reports the root's path as a slash", () => {
    expect(notificationsOf(Watches.fire(tableOf(['child', '/', 1]), { type: 'created', path: '/a' }))).toEqual([
      '1 NodeChildrenChanged /',
    ])
  })

  it('fires a one-time watch only once, even if it was registered twice', () => {
    const table = tableOf(['data', '/a', 1], ['data', '/a', 1])
    expect(table.size).toBe(1)
    const change: Pick<NodeChange, 'type' | 'path'> = { type: 'dataChanged', path: '/a' }
    const fired = Watches.fire(table, change)
    expect(notificationsOf(fired)).toHaveLength(1)
    expect(fired.table).toEqual(Watches.empty)
    expect(notificationsOf(Watches.fire(fired.table, change))).toEqual([])
  })

  it('returns the same table if no watch matches', () => {
    const table = tableOf(['data', '/a', 1])
    expect(Watches.fire(table, { type: 'deleted', path: '/b' }).table).toBe(table)
    expect(Watches.fire(Watches.empty, { type: 'created', path: '/b' }).table).toBe(Watches.empty)
  })

  it('leaves the earlier table unchanged when watches fire', () => {
    const paths = Array.from({ length: 40 }, (_, index) => `/${index}`)
    const table = paths
      .flatMap((path) => [1, 2, 3].map((connection) => ({ path, connection })))
      .reduce((all, { path, connection }) => Watches.register(all, 'data', path, connection), Watches.empty)
    const fireAll = (): readonly string[] => {
      let current = table
      return paths.flatMap((path) => {
        const fired = Watches.fire(current, { type: 'deleted', path })
        current = fired.table
        return notificationsOf(fired)
      })
    }
    const expected = fireAll()
    expect(expected).toHaveLength(120)
    expect(fireAll()).toEqual(expected)
  })
})

describe('persistent watches', () => {
  it('remain after firing and send one notification per event and connection', () => {
    const table = tableOf(['persistent', '/a', 1], ['data', '/a', 1], ['child', '/a', 1], ['recursive', '/', 1])
    const changed = Watches.fire(table, { type: 'dataChanged', path: '/a' })
    expect(notificationsOf(changed)).toEqual(['1 NodeDataChanged /a'])
    const created = Watches.fire(changed.table, { type: 'created', path: '/a/b' })
    expect(notificationsOf(created)).toEqual(['1 NodeCreated /a/b', '1 NodeChildrenChanged /a'])
    const again = Watches.fire(created.table, { type: 'created', path: '/a/c' })
    expect(notificationsOf(again)).toEqual(['1 NodeCreated /a/c', '1 NodeChildrenChanged /a'])
    const deleted = Watches.fire(again.table, { type: 'deleted', path: '/a' })
    expect(notificationsOf(deleted)).toEqual(['1 NodeDeleted /a'])
    expect(deleted.table).toBe(again.table)
    expect(deleted.table.size).toBe(2)
  })

  it('in recursive mode fire for every descendant but never send NodeChildrenChanged', () => {
    const table = tableOf(['recursive', '/a', 1])
    const received = (['created', 'dataChanged', 'deleted'] as const).flatMap((type) =>
      ['/a', '/a/b/c', '/ab', '/b'].flatMap((path) => notificationsOf(Watches.fire(table, { type, path }))),
    )
    expect(received).toEqual([
      '1 NodeCreated /a',
      '1 NodeCreated /a/b/c',
      '1 NodeDataChanged /a',
      '1 NodeDataChanged /a/b/c',
      '1 NodeDeleted /a',
      '1 NodeDeleted /a/b/c',
    ])
  })

  it('match a very deep path in linear time', () => {
    const path = '/a'.repeat(200_000)
    const table = tableOf(['recursive', '/a', 1], ['recursive', path.slice(0, 200_000), 2], ['recursive', path, 3])
    expect(Watches.fire(table, { type: 'dataChanged', path }).notifications).toHaveLength(3)
  })
})

describe('the watch table', () => {
  const path = fc.constantFrom('/', '/a', '/a/b', '/c')
  const kind = fc.constantFrom(...Watches.KINDS)
  const watchFields = { kind, path, connection: fc.nat(3) }
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({ do: fc.constant('register' as const), ...watchFields }) },
    { weight: 1, arbitrary: fc.record({ do: fc.constant('unregister' as const), ...watchFields }) },
    {
      weight: 3,
      arbitrary: fc.record({
        do: fc.constant('fire' as const),
        path: fc.constantFrom('/a', '/a/b', '/c'),
        type: fc.constantFrom('created' as const, 'deleted' as const, 'dataChanged' as const),
      }),
    },
    { weight: 1, arbitrary: fc.record({ do: fc.constant('leave' as const), connection: fc.nat(3), limit: fc.nat(3) }) },
  )

  type Triple = readonly [kind: Watches.WatchKind, path: string, connection: number]

  /** Returns the watches that an event triggers in the reference model. */
  const matchingWatches = (triples: readonly Triple[], event: string, at: string): readonly Triple[] =>
    triples.filter(([of, watched]) => {
      if (of === 'recursive')
        return event !== 'NodeChildrenChanged' && (watched === '/' || `${at}/`.startsWith(`${watched}/`))
      if (watched !== at) return false
      return of === 'persistent' || event === 'NodeDeleted' || (of === 'child') === (event === 'NodeChildrenChanged')
    })

  const eventsOf = (type: NodeChange['type'], at: string): readonly (readonly [event: string, path: string])[] => {
    const ofParent = ['NodeChildrenChanged', at === '/a/b' ? '/a' : '/'] as const
    if (type === 'dataChanged') return [['NodeDataChanged', at]]
    return [[type === 'created' ? 'NodeCreated' : 'NodeDeleted', at], ofParent]
  }

  it('behaves like a set of (kind, path, connection) triples under random operations', async () => {
    const classify = cover({ hasSharedNotification: 30 })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        let table = Watches.empty
        const triples = new Map<string, Triple>()
        // Connection ids are never reused, so a client that reconnects gets a new id.
        const ids = [0, 1, 2, 3]
        const idOf = (client: number): number => ids[client] ?? client
        let hasSharedNotification = false
        for (const each of steps) {
          if (each.do === 'register' || each.do === 'unregister') {
            const triple = [each.kind, each.path, idOf(each.connection)] as const
            expect(Watches.has(table, ...triple)).toBe(triples.has(triple.join(' ')))
            table = Watches[each.do](table, ...triple)
            if (each.do === 'register') triples.set(triple.join(' '), triple)
            else triples.delete(triple.join(' '))
          } else if (each.do === 'leave') {
            table = Watches.sweep(Watches.removeConnection(table, idOf(each.connection)), each.limit)
            for (const [key, [, , connection]] of triples) if (connection === idOf(each.connection)) triples.delete(key)
            ids[each.connection] = idOf(each.connection) + ids.length
          } else {
            const expected = eventsOf(each.type, each.path).flatMap(([event, at]) => {
              const triggered = matchingWatches([...triples.values()], event, at)
              hasSharedNotification ||= new Set(triggered.map(([, , connection]) => connection)).size > 1
              for (const triple of triggered)
                if (triple[0] === 'data' || triple[0] === 'child') triples.delete(triple.join(' '))
              return [...new Set(triggered.map(([, , connection]) => `${connection} ${event} ${at}`))].sort()
            })
            const fired = Watches.fire(table, { type: each.type, path: each.path })
            // The order of connections is unspecified, but events for the znode precede events for its parent.
            const own = notificationsOf(fired).filter((event) => !event.includes('NodeChildrenChanged'))
            expect([...own.toSorted(), ...notificationsOf(fired).slice(own.length).toSorted()]).toEqual(expected)
            table = fired.table
          }
          expect(table.size).toBe(triples.size)
          expect(table.pathLength).toBe([...triples.values()].reduce((sum, [, { length }]) => sum + length, 0))
        }
        classify({ hasSharedNotification })
        for (const connection of ids) table = Watches.removeConnection(table, connection)
        expect(Watches.sweep(table, 1000)).toEqual(Watches.empty)
      }),
      { numRuns: 60 },
    )
  })
})

describe('a large watch table', () => {
  const paths = Array.from({ length: 40 }, (_, index) => `/${index}`)
  const clients = Array.from({ length: 20 }, (_, index) => index)
  const full = clients.reduce((table, id) => Watches.registerAll(table, 'data', paths, id), Watches.empty)
  const entriesOf = ({ data }: WatchTable): number =>
    Array.from(SortedMaps.entries(data)).reduce((sum, [, watchers]) => sum + lengthOf(watchers), 0)

  const client = fc.constantFrom(...clients)
  const step = fc.record({
    do: fc.constantFrom('register', 'unregister', 'leave', 'leave', 'fire', 'sweep'),
    clients: fc.uniqueArray(client, { minLength: 1, maxLength: 12 }),
    paths: fc.subarray(paths, { minLength: 1 }),
  })

  it('leaves its earlier versions unchanged, and keeps fewer stale entries than watches', async () => {
    const classify = cover({ hasPass: 20, hasStaleEntry: 30 })
    await fc.assert(
      fc.property(fc.array(step, { minLength: 4, maxLength: 10 }), (steps) => {
        const ids = [...clients]
        let [table, model] = [full, paths.map(() => clients)]
        const versions = [{ table, model }]
        const change = (changed: readonly string[], edit: (watchers: readonly number[]) => number[]): void => {
          model = model.map((watchers, index) => (changed.includes(`/${index}`) ? edit(watchers) : watchers))
        }
        for (const each of steps) {
          for (const client of each.clients) {
            const id = ids[client] ?? client
            const without = (watchers: readonly number[]): number[] => watchers.filter((other) => other !== id)
            if (each.do === 'register') {
              table = Watches.registerAll(table, 'data', [...each.paths, ...each.paths], id)
              change(each.paths, (watchers) => [...without(watchers), id].sort((one, other) => one - other))
            } else if (each.do === 'unregister') {
              table = each.paths.reduce((all, path) => Watches.unregister(all, 'data', path, id), table)
              change(each.paths, without)
            } else if (each.do === 'leave') {
              table = Watches.removeConnection(table, id)
              change(paths, without)
              ids[client] = id + clients.length
            } else if (each.do === 'fire') {
              table = Watches.fire(table, { type: 'dataChanged', path: `/${client}` }).table
              change([`/${client}`], () => [])
            } else table = Watches.sweep(table, each.paths.length)
          }
          versions.push({ table, model })
        }
        const swept = Watches.sweep(table, Infinity)
        classify({
          hasPass: versions.some((each) => Sequences.first(each.table.leaving)?.removals === 'Unknown'),
          hasStaleEntry: entriesOf(swept) > swept.size,
        })
        expect(entriesOf(swept)).toBeLessThanOrEqual(2 * swept.size)
        for (const each of [...versions, { table: swept, model }]) {
          expect(paths.map((path) => Watches.connectionsOf(each.table, 'data', path))).toEqual(each.model)
          expect(each.table.size).toBe(each.model.flat().length)
        }
      }),
      { numRuns: 40 },
    )
  })

  it('sweeps a mass disconnect with the work of one pass', () => {
    const left = clients.slice(1).reduce(Watches.removeConnection, full)
    const swept = Watches.sweep(left, entriesOf(full) + 2 * paths.length)
    expect([Watches.isSwept(swept), entriesOf(swept)]).toEqual([true, paths.length])
  })

  it('stops a sweep after the given amount of work', () => {
    const closed = Watches.removeConnection(Watches.registerAll(Watches.empty, 'data', paths, 1), 1)
    expect([0, 10].map((limit) => entriesOf(Watches.sweep(closed, limit)))).toEqual([40, 30])
  })

  it('sweeps one watch of a shared path for one unit of work', () => {
    const closed = Watches.removeConnection(full, 0)
    expect([39, 40].map((limit) => Watches.isSwept(Watches.sweep(closed, limit)))).toEqual([false, true])
  })

  it('does not grow while a client adds and removes one watch', () => {
    let table = full
    for (let round = 0; round < 100; round += 1)
      table = Watches.register(Watches.unregister(table, 'data', '/0', 0), 'data', '/0', 0)
    expect(entriesOf(table)).toBeLessThanOrEqual(entriesOf(full) + clients.length)
  })
})

describe("a connection's watches", () => {
  const long = '/'.padEnd(1000, 'a')
  const table = tableOf(['data', '/a', 1], ['child', '/bc', 1], ['persistent', long, 2], ['recursive', '/a', 3])

  it('are measured by their number and by the length of their paths', () => {
    expect([1, 4].map((id) => Watches.usageOf(table, id))).toEqual([
      { size: 2, pathLength: 5 },
      { size: 0, pathLength: 0 },
    ])
    const tables = [table, Watches.removeConnection(table, 2), Watches.empty]
    expect(tables.map(Watches.largestConnection)).toEqual([2, 1, undefined])
  })

  it('count as persistent if one is persistent or recursive', () => {
    expect([1, 2, 3, 4].filter((id) => Watches.hasPersistentWatch(table, id))).toEqual([2, 3])
  })

  it("are selected by ZooKeeper's codes for AddWatchMode and WatcherType", () => {
    expect([0, 1, 2].map(kindOfMode)).toEqual(['persistent', 'recursive', undefined])
    const kinds = [undefined, ['child'], ['data'], Watches.KINDS, ['persistent'], ['recursive'], undefined]
    expect([0, 1, 2, 3, 4, 5, 6].map(kindsOfType)).toEqual(kinds)
  })
})

describe('restore', () => {
  const create = (database: Database, counter: number, path: string): Database =>
    prepare(database, contextAt(counter, 7n), { op: 'create', path, data: null, acl: OPEN, flags: 0 }).applied.database
  const set = (database: Database, counter: number, path: string): Database =>
    prepare(database, contextAt(counter, 7n), { op: 'setData', path, data: null, version: -1 }).applied.database
  // The client last saw zxid 5. /old is unchanged, /new changed at 6, and /parent gained a child at 7.
  const database = create(
    set(create(create(create(emptyDatabase, 1, '/old'), 2, '/new'), 3, '/parent'), 6, '/new'),
    7,
    '/parent/child',
  )

  it('reports missed events and registers the remaining watches', () => {
    const { table, notifications } = restore(
      database,
      Watches.empty,
      { id: 4, ids: [] },
      {
        op: 'setWatches',
        relativeZxid: { epoch: 1, counter: 5 },
        dataWatches: ['/old', '/new', '/gone', '/parent'],
        existWatches: ['/old', '/gone'],
        childWatches: ['/old', '/parent', '/gone'],
      },
    )
    expect(notifications.map(({ connection, type, path }) => `${connection} ${type} ${path}`)).toEqual([
      '4 NodeDataChanged /new',
      '4 NodeDeleted /gone',
      '4 NodeCreated /old',
      '4 NodeChildrenChanged /parent',
      '4 NodeDeleted /gone',
    ])
    expect(table.size).toBe(4)
    expect(['/old', '/gone', '/parent'].flatMap((path) => Watches.connectionsOf(table, 'data', path))).toEqual([
      4, 4, 4,
    ])
    expect(Watches.connectionsOf(table, 'child', '/old')).toEqual([4])
  })

  it('always re-registers persistent watches without reporting missed events', () => {
    const request = {
      op: 'setWatches2' as const,
      relativeZxid: { epoch: 1, counter: 0 },
      dataWatches: ['/old'],
      existWatches: [],
      childWatches: ['/parent'],
      persistentWatches: ['/new', '/gone'],
      recursiveWatches: ['/', '/gone'],
    }
    const { table, notifications, next } = restore(database, Watches.empty, { id: 4, ids: [] }, request)
    expect([notifications.map(({ path }) => path), next]).toEqual([['/old', '/parent'], 6])
    expect(Watches.KINDS.map((kind) => SortedMaps.keys(table[kind]).toSorted())).toEqual([
      [],
      [],
      ['/gone', '/new'],
      ['/', '/gone'],
    ])
    const first = restore(database, Watches.empty, { id: 4, ids: [] }, request, 0, 3)
    expect(restore(database, first.table, { id: 4, ids: [] }, request, first.next, 9).table.size).toBe(4)
  })

  it('reports a missed event only to a client that may read the znode (SESS-6)', () => {
    const reader: Id = { scheme: 'ip', id: '10.0.0.1' }
    const acl = [{ permissions: permission.READ, id: reader }]
    const { applied } = prepare(database, contextAt(8, 7n), { op: 'setACL', path: '/new', acl, version: -1 })
    const lists = { dataWatches: ['/new', '/gone'], existWatches: [], childWatches: [] }
    const request = { op: 'setWatches', relativeZxid: { epoch: 1, counter: 5 }, ...lists } as const
    const restoredFor = (...ids: readonly Id[]) => restore(applied.database, Watches.empty, { id: 4, ids }, request)
    expect(notificationsOf(restoredFor(reader))).toEqual(['4 NodeDataChanged /new', '4 NodeDeleted /gone'])
    expect(notificationsOf(restoredFor())).toEqual(['4 NodeDeleted /gone'])
    expect(restoredFor().table.size).toBe(0)
  })

  it("does not report a change at exactly the client's last seen zxid", () => {
    const { notifications } = restore(
      database,
      Watches.empty,
      { id: 4, ids: [] },
      {
        op: 'setWatches',
        relativeZxid: { epoch: 1, counter: 6 },
        dataWatches: ['/new'],
        existWatches: [],
        childWatches: ['/parent'],
      },
    )
    expect(notifications.map(({ path }) => path)).toEqual(['/parent'])
  })
})
