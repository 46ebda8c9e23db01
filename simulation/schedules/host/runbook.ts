/** Draws a runbook for the operator, with its slips and power cuts. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { COMMAND_FAULTS } from '../../host/schedule/faults.js'
import { type CommandFault, OMISSIONS, type Operation, type Repetition } from '../../host/schedule/schedule.js'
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
    const plain = merged(objects({ kind: 'operate', runbook: name }, { server }), merged(slip, cuts))
    const operation = LAST_RUNBOOKS.includes(name)
      ? merged(plain, restoreTrouble(enabled, between(1, voters + observers)))
      : plain
    return all([operation, sometimes(30, write, operation)])
  })
}

/** Draws faults for the commands of a restore, and a repetition of one command. */
export const restoreTrouble = (
  enabled: Cast['enabled'],
  server: fc.Arbitrary<ServerId>,
): fc.Arbitrary<Partial<Operation>> => {
  const ways = (['kill', 'powerCut', 'powerCut', 'fullDisk'] as const).filter((how) => enabled.has(COMMAND_FAULTS[how]))
  const commandFaults = (): fc.Arbitrary<readonly CommandFault[]> => {
    const how = fc.constantFrom(...ways)
    // A backup has about ten effects. A restore has about fifty, and two more per old file.
    const fault = weighted<CommandFault>(
      [1, objects({ command: 'backup' }, { how, effects: between(1, 12) })],
      [3, objects({ command: 'restore' }, { how, server, effects: between(1, 100) })],
    )
    return fc.array(fault, { minLength: 1, maxLength: 8, size: 'max' })
  }
  const situation = fc.constantFrom<Omit<Repetition, 'server'>>(
    {},
    { stops: 'own' },
    { stops: 'own', isWiped: true },
    { stops: 'all' },
    { stops: 'all', isWiped: true },
    { stops: 'all', isWiped: true },
  )
  const repetition = objects({}, { repetition: merged(objects({}, { server }), situation) })
  return merged(
    ways.length === 0
      ? fc.constant({})
      : weighted([1, fc.constant({})], [4, objects({}, { commandFaults: commandFaults() })]),
    weighted([1, fc.constant({})], [2, repetition]),
  )
}
