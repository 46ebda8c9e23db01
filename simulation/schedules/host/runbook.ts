/** Draws a runbook for the operator, with its slips and power cuts. */
import fc from 'fast-check'
import { OMISSIONS, type Operation } from '../../host/schedule/schedule.js'
import { hostFaultGroups } from '../../world/faults.js'
import { between, merged, objects, weighted } from '../combinators.js'
import type { Cast } from './cast.js'
import { all, type HostSteps, sometimes, write } from './steps.js'

type Runbooks = readonly Operation['runbook'][]

/** These runbooks give up committed writes, which ends the checks inside the servers. They follow the last round. */
export const LAST_RUNBOOKS: Runbooks = ['acceptLoss', 'restore', 'skipSync']
export const EARLY_RUNBOOKS: Runbooks = hostFaultGroups.runbooks.filter((name) => !LAST_RUNBOOKS.includes(name))

/** Follows one of the runbooks, and sometimes again: a second restore, or the removal of a voter after an addition. */
export const runbook = ({ enabled, observers, voters }: Cast, candidates: Runbooks): HostSteps => {
  const names = candidates.filter((name) => enabled.has(name))
  if (names.length === 0) return []
  const powerCut = objects({}, { operations: fc.oneof(between(1, 60), between(1, 100 * voters)) })
  const cuts = weighted([1, fc.constant({})], [Number(enabled.has('crash')), powerCut])
  return fc.constantFrom(...names).chain((name) => {
    const slips: readonly Partial<Operation>[] = OMISSIONS[name]?.map((omits) => ({ omits })) ?? [{ hasSlip: true }]
    // Only a server that keeps running during a restore meets the new ensemble with the old id.
    const slip = weighted(
      [3, fc.constantFrom({}, ...slips)],
      [Number(name === 'restore'), fc.constant({ omits: 'stop' } as const)],
    )
    const server = between(1, name in OMISSIONS ? voters + observers : voters)
    const operation = merged(objects({ kind: 'operate', runbook: name }, { server }), merged(slip, cuts))
    return all([operation, sometimes(30, write, operation)])
  })
}
