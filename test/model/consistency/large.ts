// A fast generator of large client histories. In each round, every session sends one request concurrently.
import type { Call, Commit, History } from '../../../model/consistency/history/history.js'
import type { Operation } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import type { Random } from '../../../simulation/world/random.js'
import { makeRandom } from '../../../simulation/world/random.js'
import * as Zxids from '../../../src/core/zxid.js'

export interface Shape {
  readonly operations: number
  readonly sessions: number
  /** The number of parent nodes. Each has up to `children` regular children. */
  readonly parents: number
  readonly children: number
  /** The percentage of writes whose response is lost. Half of these writes commit. */
  readonly losses: number
  /** The percentage of operations that are multi requests. */
  readonly multis: number
  /** The percentage of operations that create an ephemeral node. */
  readonly ephemerals: number
  /** The percentage of rounds that end with a session expiry. The client is not notified. */
  readonly expiries: number
}

export const SHAPE: Shape = {
  operations: 10_000,
  sessions: 20,
  parents: 20,
  children: 10,
  losses: 0,
  multis: 0,
  ephemerals: 0,
  expiries: 0,
}

/** Workloads that stress different parts of the checkers. */
export const SHAPES: Readonly<Record<string, Partial<Shape>>> = {
  'the default workload': {},
  'one session': { sessions: 1, losses: 20 },
  '200 sessions': { sessions: 200, losses: 5 },
  'a large tree': { parents: 200, children: 50, losses: 5 },
  'one hot node': { parents: 1, children: 1, losses: 20 },
  multis: { multis: 40, losses: 10 },
  'ephemeral nodes and session expiries': { sessions: 50, ephemerals: 5, expiries: 30 },
  'many lost responses': { losses: 15 },
}

/** Generates a valid history, which every checker must accept. */
export const large = (shape: Shape, seed = 1): History => {
  const random = makeRandom(seed)
  const service = createService()
  const calls: Call[] = []
  const commits: Commit[] = []
  let counter = 0
  let clock = 0
  let lastSession = 0n

  const commit = (session: bigint, xid: number, operation: Operation, isInternal: boolean) => {
    const zxid = Zxids.zxid(1, (counter += 1))
    commits.push({ zxid, session, xid, ...(isInternal ? { internal: operation } : {}) })
    return service.execute(session, operation, zxid)
  }
  const openSession = (): bigint => {
    lastSession += 1n
    commit(lastSession, 0, { op: 'createSession', timeoutMs: 1 }, true)
    return lastSession
  }
  const sessions = Array.from({ length: shape.sessions }, () => ({ id: openSession(), xid: 0 }))
  for (let index = 0; index < shape.operations; index += shape.sessions) {
    const requests = sessions.map((session) => {
      const operation = draw(random, shape, calls.length)
      session.xid += 1
      return { session: session.id, xid: session.xid, operation, invoked: (clock += 1) }
    })
    for (const call of requests) {
      const isRead = 'watch' in call.operation
      const isLost = !isRead && random.below(100) < shape.losses
      if (isLost) {
        if (random.below(2) === 0) commit(call.session, call.xid, call.operation, false)
        calls.push({ ...call, outcome: { kind: 'unknown' } })
        continue
      }
      const result = isRead
        ? service.execute(call.session, call.operation, Zxids.ZERO)
        : commit(call.session, call.xid, call.operation, false)
      calls.push({ ...call, outcome: { kind: 'ok', returned: (clock += 1), zxid: Zxids.zxid(1, counter), result } })
    }
    if (random.below(100) >= shape.expiries) continue
    const victim = sessions[random.below(sessions.length)]
    if (victim === undefined) continue
    commit(victim.id, 0, { op: 'closeSession' }, true)
    victim.id = openSession()
    victim.xid = 0
  }
  return { calls, commits }
}

const draw = (random: Random, shape: Shape, index: number): Operation => {
  const parent = `/p${random.below(shape.parents)}`
  const path = `${parent}/c${random.below(shape.children)}`
  const data = Uint8Array.of(index & 0xff, (index >> 8) & 0xff, (index >> 16) & 0xff)
  const dice = random.below(100)
  if (dice < shape.ephemerals) return { op: 'create', path: `${path}e`, data, acl: null, flags: 1 }
  if (dice < shape.ephemerals + shape.multis)
    return {
      op: 'multi',
      operations: [
        { op: 'check', path: parent, version: -1 },
        { op: 'setData', path, data, version: -1 },
        { op: 'setData', path: `${parent}/c${random.below(shape.children)}`, data, version: -1 },
      ],
    }
  const kind = random.below(20)
  if (kind === 0) return { op: 'create', path: parent, data, acl: null, flags: 0 }
  if (kind < 4) return { op: 'create', path, data, acl: null, flags: 0 }
  if (kind === 4) return { op: 'delete', path, version: -1 }
  if (kind < 10) return { op: 'setData', path, data, version: -1 }
  if (kind === 10) return { op: 'getChildren2', path: parent, watch: false }
  return { op: 'getData', path, watch: false }
}
