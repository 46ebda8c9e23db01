/** Schedules in which the service checks found a fault in the server. */
import { expect, it } from 'vitest'
import type { Command } from '../../../../simulation/world/command.js'
import type { RawRequest } from '../../../../simulation/world/raw-request.js'
import { runSchedule } from '../../../../simulation/checks/schedule.js'
import { rewriteSteps } from '../../../../simulation/bugs/fault.js'
import { untyped } from '../../../support/untyped.js'

/** The flags of a create request. */
const [CONTAINER, TTL] = [4, 5]

const send = (request: RawRequest): Command => ({ kind: 'rawSend', slot: 0, request })
const wait = (ms: number): Command => ({ kind: 'advance', ms })

it.each<[string, readonly Command[]]>([
  [
    'keeps a TTL node whose refresh is proposed but not committed',
    [
      send({ op: 'createTTL', path: '/t', flags: TTL, ttlMs: 713 }),
      wait(30),
      { kind: 'slowDisk', server: 1, factor: 1000 },
      ...Array.from({ length: 6 }, () => [send({ op: 'setData', path: '/t' }), wait(100)]).flat(),
      wait(1500),
    ],
  ],
  [
    'closes the connection of a client that sends deleteContainer',
    [
      send({ op: 'createContainer', path: '/t', flags: CONTAINER }),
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

it('accepts a missed event for a node whose ACL changes later in the same restoration', () => {
  const profile = { limits: [{ name: 'watchesPerStep', value: 1 }], features: [] } as const
  const existWatches = ['/a', ...Array.from({ length: 100 }, (_, index) => `/missing${index}`)]
  const acl = [{ permissions: 0, id: { scheme: 'world', id: 'anyone' } }]
  const { violation } = runSchedule({ seed: 1, voters: 1, observers: 0, clients: 1, profile }, [
    wait(600),
    { kind: 'rawSend', slot: 1, request: { op: 'create', path: '/a' } },
    wait(100),
    send({ op: 'setWatches', dataWatches: [], existWatches, childWatches: [] }),
    wait(30),
    { kind: 'rawSend', slot: 1, request: { op: 'setACL', path: '/a', acl } },
    wait(3000),
  ])
  expect(violation).toBeUndefined()
})

it('reports TOTAL if the state of a server makes a service check throw', () => {
  const corrupt = rewriteSteps((_, __, step) => ({
    ...step,
    server: { ...step.server, local: { ...step.server.local, sessions: untyped(null) } },
  }))
  const options = { seed: 1, voters: 1, observers: 0, clients: 0, profile: { limits: [], features: [] } }
  expect(runSchedule(options, [wait(600)], corrupt).violation?.clause).toBe('TOTAL')
})
