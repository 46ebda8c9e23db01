/** The optional reports of a node: each false claim is a violation, and an impossible one ends the run without a verdict. */
import { describe, expect, it } from 'vitest'
import { Claims } from '../../../oracle/node/claims.js'
import { Extent } from '../../../oracle/node/extent.js'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import { Values } from '../../../oracle/node/values.js'
import { startReads } from '../../../simulation/schedules/node-steps.js'
import type { Handler } from './programs.js'
import { COMMIT, retryingSequencer, runAll } from './programs.js'

const deliver = (value: string): NodeAction => ({ type: 'deliver', value })
const acknowledge = (value: string): NodeAction => ({ type: 'acknowledge', value })
const refuse = (value: string): NodeAction => ({ type: 'refuse', value })
const result = (id: number, count: number): NodeAction => ({ type: 'result', id, count })
const lead = (term: number): NodeAction => ({ type: 'lead', term })

/** A server's response, or the beginning of a read there. */
type Step = readonly [server: number, ...actions: readonly NodeAction[] | readonly ['read']]

/** Returns the first violated id. The values v1 and v2 have been submitted. */
const check = (steps: readonly Step[]): string | undefined => {
  const values = new Values(false)
  const claims = new Claims(values)
  for (const server of [1, 2]) {
    values.clear(server)
    values.submit()
  }
  for (const [server, ...all] of steps) {
    const actions = all.filter((action) => action !== 'read')
    if (actions.length < all.length) claims.beginRead(server)
    const finding = values.check(server, actions) ?? claims.check(server, actions)
    if (finding !== undefined) return finding.clause
  }
  return undefined
}

const READ: Step = [2, 'read']
const DELIVERED: Step = [1, deliver('v1')]

const CASES: readonly (readonly [title: string, clause: string | undefined, ...steps: Step[]])[] = [
  ['two leaders of one term', 'UNIQUE-LEADER', [1, lead(1)], [1, lead(2)], [2, lead(1)]],
  ['a leader that repeats its claim', undefined, [1, lead(1)], [2, lead(2)], [1, lead(1)]],
  ['a delivery after a refusal', 'CLIENT-REFUSAL', [2, refuse('v1')], DELIVERED],
  ['a snapshot after a refusal', 'CLIENT-REFUSAL', [2, refuse('v1')], [1, { type: 'restore', values: ['v1'] }]],
  ['a refusal after a delivery', 'CLIENT-REFUSAL', DELIVERED, [2, refuse('v1')]],
  ['a refusal of another value', undefined, [2, refuse('v2'), refuse('v2')], DELIVERED],
  [
    'a read that misses an acknowledged value',
    'CLIENT-READ',
    DELIVERED,
    [1, acknowledge('v1')],
    READ,
    [2, result(1, 0)],
  ],
  ['a read that misses one that is not delivered yet', 'CLIENT-READ', [1, acknowledge('v1')], READ, [2, result(1, 0)]],
  [
    'a read that began before the acknowledgement',
    undefined,
    DELIVERED,
    READ,
    [1, acknowledge('v1')],
    [2, result(1, 0)],
  ],
  [
    'a read that misses an acknowledged value which is delivered during that read',
    'CLIENT-READ',
    [1, acknowledge('v2')],
    READ,
    [1, deliver('v1'), deliver('v2')],
    READ,
    [2, result(1, 1)],
  ],
  ['a read that misses a value which no client knows of', undefined, DELIVERED, READ, [2, result(1, 0)]],
  [
    'a read that misses a value of an earlier read',
    'CLIENT-READ',
    DELIVERED,
    READ,
    [2, result(1, 1)],
    READ,
    [2, result(2, 0)],
  ],
  ['overlapping reads in any order', undefined, DELIVERED, READ, READ, [2, result(2, 1), result(1, 0)]],
  ['a read of more than any server has delivered', 'CLIENT-READ', DELIVERED, READ, [2, result(1, 2)]],
  [
    'reports before the delivery in their response',
    undefined,
    READ,
    [2, acknowledge('v1'), result(1, 1), deliver('v1')],
  ],
  ['an outcome of a value that was never submitted', 'UNKNOWN', [1, acknowledge('v3')]],
  ['two outcomes of one value', 'UNKNOWN', [1, acknowledge('v1'), refuse('v1')]],
  ['a result without a read', 'UNKNOWN', [2, result(1, 0)]],
  ['a result at another server', 'UNKNOWN', READ, [1, result(1, 0)]],
  ['two results of one read', 'UNKNOWN', READ, [2, result(1, 0), result(1, 0)]],
]

for (const [title, clause, ...steps] of CASES)
  it(`gives ${clause ?? 'no finding'} for ${title}`, () => {
    expect(check(steps)).toBe(clause)
  })

it('finds a lost value behind one that was only late, and allows time for later acknowledgements', () => {
  const values = new Values(false)
  const claims = new Claims(values)
  const [late, lost, later] = [values.submit(), values.submit(), values.submit()]
  claims.check(1, [acknowledge(late), acknowledge(lost)])
  const findLost = claims.watchLosses()
  claims.check(1, [acknowledge(later)])
  values.check(1, [deliver(late)])
  expect(findLost()).toEqual({ clause: 'CLIENT-ACK', what: expect.stringContaining(lost) as unknown })
  values.check(1, [deliver(lost)])
  expect(findLost()).toBeUndefined()
})

describe('in a run', () => {
  /** Adds actions to the responses of a correct program. */
  const adding = (
    more: (actions: readonly NodeAction[], ...input: Parameters<Handler>) => readonly NodeAction[],
  ): Handler => {
    const correct = retryingSequencer()
    return (event, server) => {
      const actions = correct(event, server)
      return [...actions, ...more(actions, event, server)]
    }
  }
  const acknowledging = (): Handler =>
    adding((actions) => actions.flatMap((action) => (action.type === 'deliver' ? acknowledge(action.value) : [])))

  it('accepts the acknowledgement of delivered values', async () => {
    expect(await runAll(acknowledging(), [COMMIT])).toMatchObject({
      violation: undefined,
      checkedClaims: ['CLIENT-ACK'],
    })
  })

  it('reports an acknowledgement before any write', async () => {
    const early = adding((_, event) => (event.type === 'submit' ? [acknowledge(event.value)] : []))
    expect(await runAll(early, [COMMIT])).toMatchObject({ violation: { clause: 'DURABILITY', atMs: 0 } })
  })

  it('reports an acknowledged value that is never delivered', async () => {
    const late = adding((_, event) => (event.type === 'timer' ? [acknowledge('v2')] : []))
    const losing: Handler = (event, server) =>
      event.type === 'submit' && event.value === 'v2' ? [] : late(event, server)
    expect((await runAll(losing, [COMMIT])).violation?.clause).toBe('CLIENT-ACK')
  })

  it('reads from a server that lags behind an acknowledgement', async () => {
    const [program, counts] = [acknowledging(), new Map<number, number>()]
    const local: Handler = (event, server) => {
      if (event.type === 'start') return [{ type: 'declare', features: ['reads'] }]
      if (event.type === 'read') return [result(event.id, counts.get(server) ?? 0)]
      if (event.type === 'timer') counts.set(server, (counts.get(server) ?? 0) + 1)
      return program(event, server)
    }
    expect((await runAll(local, [startReads, COMMIT])).violation?.clause).toBe('CLIENT-READ')
  })

  it('does not count reads that are declared, but never answered', async () => {
    const silent = adding((_, { type }) => (type === 'start' ? [{ type: 'declare', features: ['reads', 'loss'] }] : []))
    const extent = new Extent()
    extent.add(await runAll(silent, [startReads, COMMIT]))
    const { checked, leftOut } = extent.summarize()
    expect(checked).toEqual(['AGREEMENT', 'INTEGRITY', 'TOTAL-ORDER', 'DURABILITY', 'LIVENESS'])
    expect(leftOut.checks).toEqual(
      expect.arrayContaining(['UNIQUE-LEADER', 'CLIENT-ACK', 'CLIENT-REFUSAL', 'CLIENT-READ']),
    )
    expect(leftOut.faults).toEqual(expect.arrayContaining(['message loss', 'crash', 'lost disks']))
  })
})
