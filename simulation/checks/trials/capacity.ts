/** Trials of a leader that reaches a limit of its tree, a soft quota, or the work that one step may do. */
import { OPEN } from '../../../src/service/acl.js'
import { type ErrorName, errorCodeOf, errorNameOf } from '../../../src/service/error.js'
import type { Footprint, TreeLimits } from '../../../src/service/footprint.js'
import type { CreateOperation, WriteRequest } from '../../../src/service/request.js'
import type { TransactionRecord } from '../../../src/service/transaction.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { showValue } from '../../world/differences.js'
import { pick } from '../../world/random.js'
import type { Copy, Trial } from './trial.js'
import { CREATE_SESSION, isReadyLeader } from './trial.js'
import { syncedOf } from '../members.js'
import { appendedBy, hasLogged } from '../effects.js'

/** No client of a world uses this path. */
const PATH = '/trial'

const create = (path: string, text = ''): CreateOperation => ({
  op: 'create',
  path,
  data: new TextEncoder().encode(text),
  acl: OPEN,
  flags: 0,
})

const setData = (path: string, bytes: number) =>
  ({ op: 'setData', path, data: new Uint8Array(bytes), version: -1 }) as const

const errorsIn = (record: TransactionRecord): readonly ErrorName[] => {
  if (record.type === 'multi') return record.records.flatMap(errorsIn)
  return [record.type === 'error' ? errorNameOf(errorCodeOf(record.error)) : 'OK']
}

/** Returns the result of each operation that the effects propose. */
const resultsOf = (effects: readonly ServerEffect[]): readonly ErrorName[] =>
  appendedBy(effects).flatMap(({ transaction }) => errorsIn(transaction.record))

const proposedFootprintOf = ({ server: { database, leadership } }: Copy): Footprint =>
  ((leadership && Sequences.last(leadership.outstanding))?.applied.database ?? database).tree.footprint

/** A write that just fits succeeds. A full tree refuses only growth, and the leader warns once. */
export const fullTree: Trial = {
  isPossible: isReadyLeader,
  run: ({ copy, expect, random, step: { after, config } }) => {
    const unlimited = copy(after, { skipAcl: true })
    unlimited.forward(CREATE_SESSION)
    unlimited.forward(create(PATH, 'data'))
    const { server } = unlimited
    const growth = pick<WriteRequest>(random, [create(`${PATH}/child`), setData(PATH, 5), setData(PATH, 5000)])
    unlimited.forward(growth)
    const { bytes, externalBytes } = proposedFootprintOf(unlimited)
    const name = pick<keyof TreeLimits>(random, ['treeBytes', 'treeHeapBytes'])
    const needed = name === 'treeBytes' ? bytes : bytes - externalBytes
    const limitedTo = (limit: number): Copy =>
      copy(server, { skipAcl: true, limits: { ...config.limits, [name]: limit } })
    const attempt = (leader: Copy, request: WriteRequest, results: readonly ErrorName[], warns = false): void => {
      const effects = leader.forward(request)
      const subject = `a ${request.op} with ${name} ${leader.config.limits[name]}, where ${growth.op} needs ${needed}`
      expect(
        'LIMITS',
        subject,
        { results: resultsOf(effects), warns: hasLogged(effects, 'tree.full') },
        { results, warns },
      )
    }
    attempt(limitedTo(needed), growth, ['OK'])
    const full = limitedTo(pick(random, [1, needed - 1]))
    attempt(full, growth, ['SYSTEMERROR'], true)
    const check = { op: 'check', path: PATH, version: -1 } as const
    const operations = [check, create(`${PATH}/large`, 'x'.repeat(6000)), check]
    attempt(full, { op: 'multi', operations }, ['OK', 'SYSTEMERROR', 'RUNTIMEINCONSISTENCY'])
    attempt(full, setData(PATH, pick(random, [0, 4])), ['OK'])
    attempt(full, { op: 'delete', path: PATH, version: -1 }, ['OK'])
  },
}

/** A write that raises a usage above its soft limit succeeds with a warning. */
export const softQuota: Trial = {
  isPossible: isReadyLeader,
  run: ({ copy, expect, random, step: { after, config } }) => {
    const leader = copy(after, { skipAcl: true, service: { ...config.service, enforcesQuotas: true } })
    const limits = { count: pick(random, [-1, 1, 2]), bytes: pick(random, [-1, 1, 2, 3]) }
    const quota = `/zookeeper/quota${PATH}`
    const text = `count=${limits.count},bytes=${limits.bytes}`
    const nodes = [create(quota), create(`${quota}/zookeeper_limits`, text), create(`${quota}/zookeeper_stats`)]
    leader.forward(CREATE_SESSION)
    leader.forward({ op: 'multi', operations: [create(PATH), ...nodes] })
    const exceeds = (limit: number, usage: number): boolean => limit >= 0 && usage > limit
    const writes = [
      [create(`${PATH}/child`, 'ab'), exceeds(limits.count, 2) || exceeds(limits.bytes, 2)],
      [setData(`${PATH}/child`, 3), exceeds(limits.bytes, 3)],
    ] as const
    for (const [write, warns] of writes) {
      const effects = leader.forward(pick<WriteRequest>(random, [write, { op: 'multi', operations: [write] }]))
      const actual = { results: resultsOf(effects), warns: hasLogged(effects, 'quota.exceeded') }
      expect('LIMITS', `a ${write.op} under the soft quota ${showValue(limits)}`, actual, { results: ['OK'], warns })
    }
  },
}

/** A new leader that is still applying its history sends heartbeats to its synchronized learners, and nothing else. BCAST-8. */
export const backlog: Trial = {
  isPossible: ({ after, before }) => after.peer.service.kind === 'Leader' && before.peer.service.kind !== 'Leader',
  run: ({ copy, expect, step: { before, event } }) => {
    const leader = copy({ ...before, applyCredit: 0 })
    leader.receive(event)
    if (leader.server.deferred.length === 0 || leader.server.leadership !== undefined) return
    const effects = leader.receive({ kind: 'TimerFired', timer: 'leader.ping' })
    const sent = effects.flatMap((each) => (each.kind === 'Send' ? [`${each.packet.type} to ${each.to}`] : []))
    const expected = syncedOf(leader.server).map((id) => `PING to ${id}`)
    expect('BCAST-8', 'its packets while it applies a backlog', sent, expected)
  },
}
