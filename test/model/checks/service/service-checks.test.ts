/** Schedules in which the service checks found a fault in the server, and their check of the snapshot at startup. */
import { expect, it } from 'vitest'
import type { Command } from '../../../../model/simulator/command.js'
import { makeDisk } from '../../../../model/simulator/disks/disk.js'
import { configOf } from '../../../../model/simulator/options.js'
import type { RawRequest } from '../../../../model/simulator/raw-request.js'
import { runSchedule } from '../../../../model/checks/schedule.js'
import { withServiceChecks } from '../../../../model/checks/service/service-checks.js'
import * as server from '../../../../src/server/server.js'
import type { Database } from '../../../../src/service/database.js'
import { empty } from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/service/sorted-map.js'

const send = (request: RawRequest): Command => ({ kind: 'rawSend', slot: 0, request })
const wait = (ms: number): Command => ({ kind: 'advance', ms })

it.each<[string, readonly Command[]]>([
  [
    'keeps a TTL node whose refresh is proposed but not committed',
    [
      send({ op: 'createTTL', path: '/t', flags: 5, ttlMs: 713 }),
      wait(30),
      { kind: 'slowDisk', server: 1, factor: 1000 },
      ...Array.from({ length: 6 }, () => [send({ op: 'setData', path: '/t' }), wait(100)]).flat(),
      wait(1500),
    ],
  ],
  [
    'closes the connection of a client that sends deleteContainer',
    [
      send({ op: 'createContainer', path: '/t', flags: 4 }),
      wait(30),
      send({ op: 'deleteContainer', path: '/t' }),
      wait(30),
    ],
  ],
])('%s', (_name, commands) => {
  const profile = { limits: [{ name: 'checkIntervalMs', value: 20 }], features: [] } as const
  const { violation } = runSchedule({ seed: 1, voters: 1, observers: 0, clients: 1, profile }, [wait(600), ...commands])
  expect(violation).toBeUndefined()
})

it('accepts a session that moves to an observer while its write is in flight', () => {
  const profile = { limits: [], features: [] }
  const { violation } = runSchedule({ seed: 1, voters: 3, observers: 1, clients: 1, profile }, [
    wait(3000),
    { kind: 'move', client: 0, server: 1 },
    wait(1000),
    ...[1, 2, 3].map((id): Command => ({ kind: 'slowDisk', server: id, factor: 1000 })),
    { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 1 } },
    wait(30),
    { kind: 'move', client: 0, server: 4 },
    wait(5000),
  ])
  expect(violation).toBeUndefined()
})

/** Starts one of three voters from the database, and returns the violated clauses. The server does not serve yet. */
const violationsAtStartup = (database: Database): readonly string[] => {
  const clauses: string[] = []
  const { initial, step } = withServiceChecks(server, (clause) => clauses.push(clause))
  const config = configOf({ seed: 1, voters: 3, observers: 0, clients: 0 }, 1, 0)
  const { durable } = makeDisk(empty).recover()
  step(config, initial(config), { kind: 'Started', durable, database, applied: 0 }, { wallMs: 0, monotonicMs: 0 })
  return clauses
}

it('reports a recovered database that cannot be loaded from its own snapshot', () => {
  const { root } = empty.tree
  const leaf: typeof root = { ...root, children: SortedMaps.empty() }
  // The slash in this name gives the node a path whose parent does not exist.
  const children = SortedMaps.set(root.children, 'missing/orphan', leaf)
  expect(violationsAtStartup({ ...empty, tree: { ...empty.tree, root: { ...root, children } } })).toEqual(['SM-5'])
  expect(violationsAtStartup(empty)).toEqual([])
})
