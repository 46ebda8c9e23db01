/** The reports of nodes, which have no zxids, reach the checker of the six delivery properties. */
import { describe, expect, it } from 'vitest'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import { Values } from '../../../oracle/node/values.js'

type Step = readonly [server: number, action: NodeAction]

const broadcast = (server: number, value: string, epoch: number): Step => [server, { type: 'broadcast', value, epoch }]
const deliver = (server: number, value: string): Step => [server, { type: 'deliver', value }]
const restore = (server: number, ...values: readonly string[]): Step => [server, { type: 'restore', values }]

const violationOf = (steps: readonly Step[], needsBroadcasts = false): string | undefined => {
  const values = new Values(needsBroadcasts)
  for (const server of [1, 2, 3]) {
    values.clear(server)
    values.submit()
  }
  return steps.map(([server, action]) => values.check(server, [action])).find(Boolean)?.clause
}

const two = [broadcast(1, 'v1', 1), broadcast(1, 'v2', 1)]

describe('the values of nodes', () => {
  it.each<readonly [string, readonly Step[]]>([
    ['INTEGRITY', [...two, deliver(1, 'v3')]],
    ['INTEGRITY', [deliver(1, 'v3'), ...two]],
    ['INTEGRITY', [...two, restore(1, 'other')]],
    ['AGREEMENT', [...two, deliver(1, 'v1'), deliver(2, 'v2')]],
    ['UNIQUE-PRIMARY', [...two, broadcast(2, 'v3', 1)]],
    ['TOTAL-ORDER', [...two, deliver(2, 'v1'), deliver(2, 'v1')]],
    ['LOCAL-PRIMARY-ORDER', [...two, deliver(2, 'v2')]],
    ['LOCAL-PRIMARY-ORDER', [...two, restore(2, 'v2', 'v1')]],
    ['GLOBAL-PRIMARY-ORDER', [...two, broadcast(2, 'v3', 2), deliver(3, 'v3'), deliver(3, 'v1')]],
    ['PRIMARY-INTEGRITY', [...two, deliver(1, 'v1'), broadcast(2, 'v3', 2)]],
    ['PRIMARY-INTEGRITY', [...two, broadcast(2, 'v3', 2), deliver(1, 'v1')]],
    ['NODE-FAILED', [broadcast(1, 'other', 1)]],
    ['NODE-FAILED', [...two, broadcast(1, 'v1', 2)]],
  ])('violate %s in %j', (property, steps) => {
    expect(violationOf(steps)).toBe(property)
  })

  it('may lose an uncommitted tail, skip epochs, and be delivered again after an older snapshot', () => {
    const successor = [restore(2, 'v1'), broadcast(2, 'v3', 2 ** 40), deliver(2, 'v3')]
    expect(violationOf([...two, ...successor, restore(2), deliver(2, 'v1'), deliver(2, 'v3')])).toBeUndefined()
  })
})

describe('deliveries without broadcasts', () => {
  it.each<readonly [string, readonly Step[]]>([
    ['INTEGRITY', [deliver(1, 'v4')]],
    ['INTEGRITY', [restore(1, 'v1', 'other')]],
    ['AGREEMENT', [deliver(1, 'v1'), deliver(2, 'v2')]],
    ['AGREEMENT', [deliver(1, 'v1'), restore(1, 'v2')]],
    ['TOTAL-ORDER', [deliver(1, 'v1'), deliver(1, 'v1')]],
    ['TOTAL-ORDER', [restore(1, 'v1', 'v2'), restore(2, 'v1', 'v1')]],
    ['TOTAL-ORDER', [restore(1, 'v1', 'v2'), deliver(2, 'v2')]],
  ])('violate %s in %j', (property, steps) => {
    expect(violationOf(steps)).toBe(property)
  })

  it('may differ from the order of submission, omit a value, and be repeated after an older snapshot', () => {
    expect(violationOf([restore(1, 'v3', 'v1'), deliver(2, 'v3'), restore(1, 'v3'), deliver(1, 'v1')])).toBeUndefined()
  })

  it('violate INTEGRITY where broadcasts are required', () => {
    expect(violationOf([deliver(1, 'v1')], true)).toBe('INTEGRITY')
  })
})
