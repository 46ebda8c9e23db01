/** Tests which clauses and files a failure report names. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { subjectOf } from '../../../../simulation/fuzzing/subject.js'
import type { Checker } from '../../../../simulation/world/options.js'
import { failureOf } from '../../../../tools/cli/fuzz/diagnose.js'

/** Returns the report of a run of correct servers, in which a checker reports this id at the first step. */
const reportOf = (id: string, what = 'a finding') => {
  const setup = subjectOf(undefined)
  if (isLeft(setup)) return expect.fail(setup.left)
  const complain: Checker = (_, report) => ({ beforeEffects: () => report(id, what) })
  const subject = { checks: { ...setup.right.subject.checks, elections: complain } }
  return failureOf(
    { subject, bug: undefined },
    { options: { seed: 1, voters: 1, observers: 0, clients: 1 }, commands: [] },
  )
}

it('names the files that cite a violated clause', () => {
  const { clauses, suspects, code } = reportOf('RECV-2')
  expect([clauses, suspects, code]).toEqual([
    ['RECV-2'],
    [],
    { 'RECV-2': expect.arrayContaining(['src/core/discovery.ts']) },
  ])
})

it('blames no clause for a violated invariant, and names the files of all clauses that ensure it', () => {
  const { clauses, suspects, code } = reportOf('H2')
  expect([clauses, suspects, Object.keys(code)]).toEqual([[], ['DISC-7', 'BCAST-1'], ['DISC-7', 'BCAST-1']])
  expect(code['BCAST-1']).toContain('src/core/broadcast.ts')
})

it('blames none of the clauses of an action whose guard has failed', () => {
  const { clauses, suspects } = reportOf('commit', 'no quorum\nclauses: QUO-1, BCAST-5')
  expect([clauses, suspects]).toEqual([[], ['QUO-1', 'BCAST-5']])
})

it('names no file if the checks were inconclusive', () => {
  expect(reportOf('UNKNOWN').code).toEqual({})
})
