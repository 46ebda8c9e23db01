/** Model-based test: three servers give the responses of the sequential model, whichever server a client uses. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Operation, Service } from '../../model/sequential/service.js'
import { matchesResult, showResult } from '../../model/sequential/result.js'
import { createService } from '../../model/sequential/service.js'
import { resultOf } from '../../model/simulator/clients/result.js'
import { ZERO } from '../../src/core/zxid.js'
import { OPEN } from '../../src/service/acl.js'
import type { Request } from '../../src/service/request.js'
import { Ensemble } from './ensemble.js'

type Call = Operation & Request

const path = fc.constantFrom('/a', '/a', '/b', '/a/x', '/a/é', '/a/x/y')
const data = fc.uint8Array({ maxLength: 3 })
const version = fc.integer({ min: -1, max: 1 })
const write = fc.oneof(
  fc.record({
    op: fc.constant('create'),
    path,
    data,
    acl: fc.constant(OPEN),
    flags: fc.constantFrom(0, 0, 0, 1, 2, 3),
  }),
  fc.record({ op: fc.constant('setData'), path, data, version }),
  fc.record({ op: fc.constant('delete'), path, version }),
)
const check = fc.record({ op: fc.constant('check'), path, version })
const read = fc.record({ op: fc.constantFrom('exists', 'getData', 'getChildren2'), path, watch: fc.constant(false) })
const multi = fc.record({ op: fc.constant('multi'), operations: fc.array(fc.oneof(write, check), { maxLength: 3 }) })
const call: fc.Arbitrary<Call> = fc.oneof(write, read, multi)

/** Opens a session, sends the calls one at a time, and compares each response with the model's. */
const session = (server: number, calls: readonly Call[]): fc.Command<Service, Ensemble> => ({
  check: () => true,
  run: (model, ensemble) => {
    const client = ensemble.connect(server)
    const sessionId = client.session?.sessionId ?? expect.unreachable()
    model.execute(sessionId, { op: 'createSession', timeoutMs: 0 }, ZERO)
    for (const each of calls) {
      const reply = client.request(each) ?? expect.unreachable()
      const [expected, actual] = [model.execute(sessionId, each, reply.zxid), resultOf(reply)]
      if (!matchesResult(expected, actual))
        throw new Error(`model: ${showResult(expected)}; server: ${showResult(actual)}`)
    }
  },
  toString: () => `server ${server}: ${fc.stringify(calls)}`,
})

const command = fc
  .tuple(fc.integer({ min: 1, max: 3 }), fc.array(call, { maxLength: 30, size: 'max' }), fc.boolean())
  .map(([server, calls, closes]) => session(server, closes ? [...calls, { op: 'closeSession' }] : calls))

const agreesWith = (makeModel: () => Service) =>
  fc.property(fc.commands([command]), (commands) =>
    fc.modelRun(() => ({ model: makeModel(), real: Ensemble.started({ participants: 3 }) }), commands),
  )

it('responds like the sequential model', () => {
  fc.assert(agreesWith(createService), { seed: 1 })
})

it('the comparison fails if the model keeps the ephemeral nodes of a closed session', () => {
  const faulty = (): Service => {
    const model = createService()
    return {
      ...model,
      execute: (id, operation, zxid) =>
        operation.op === 'closeSession' ? { error: 'OK' } : model.execute(id, operation, zxid),
    }
  }
  expect(fc.check(agreesWith(faulty), { seed: 1, endOnFailure: true }).failed).toBe(true)
})
