// A history passes only if a response says something about the tree.
import { describe, expect, it } from 'vitest'
import type { Call } from '../../../model/consistency/history/history.js'
import { checkWithZxids } from '../../../model/consistency/check.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { NONODE, clauseOrKind, commit, create, exists, ok, pending } from './calls.js'
import { checkWithoutZxids } from './without-zxids.js'

const lost = pending(1, 1, create('/a'), 3)
const open = ok(1, 0, { op: 'createSession', timeoutMs: 1 }, [1, 2], 1, { error: 'OK' })
const close = ok(1, 2, { op: 'closeSession' }, [5, 6], 3, { error: 'OK' })

const vacuous: Readonly<Record<string, readonly Call[]>> = {
  'no calls': [],
  'only lost responses': [lost],
  'only requests that were never sent': [{ ...lost, outcome: { kind: 'fail', returned: 4 } }],
  'only SESSIONMOVED': [ok(1, 1, create('/a'), [3, 4], 3, { error: 'SESSIONMOVED' })],
  'only SESSIONEXPIRED': [ok(1, 1, create('/a'), [3, 4], 3, { error: 'SESSIONEXPIRED' })],
  'only an invalid path': [ok(1, 1, create('a'), [3, 4], 3, { error: 'BADARGUMENTS' })],
  'only an empty multi': [ok(1, 1, { op: 'multi', operations: [] }, [3, 4], 3, { error: 'OK', results: [] })],
  'a session that only opens and closes successfully': [open, lost, close],
}

describe.each(Object.entries({ checkWithZxids, checkWithoutZxids }))('%s', (_name, check) => {
  it.each(Object.entries(vacuous))('is inconclusive until a read completes, given %s', (_, calls) => {
    expect(check({ calls }).kind).toBe('Inconclusive')
    expect(check({ calls: [...calls, ok(2, 1, exists('/b'), [7, 8], 3, NONODE)] }).kind).toBe('Consistent')
  })
})

it('reports a violation that needs no response', () => {
  expect(clauseOrKind(checkWithZxids({ calls: [], commits: [commit(1, 1, 1)] }))).toBe('INTEGRITY')
})

it('does not pass a simulated ensemble that has served no request', () => {
  expect(createEnsemble().verdict().kind).toBe('Inconclusive')
})
