/** Targeted workloads detect bugs in the rule for incomplete servers, in reconfiguration and in log replay. */
import { expect, it } from 'vitest'
import { makeCampaign } from '../../../simulation/fuzzing/campaign.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import type { WorkloadName } from '../../../simulation/schedules/workloads/workloads.js'
import { faultNames } from '../../../simulation/world/faults.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import { apply } from '../../../src/service/apply.js'
import { withLastProcessed } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'

const MAX_CASES = 40

const ENSEMBLE = { voters: 3, observers: 0, clients: 2, faults: faultNames }
const constraintsOf = (workload: WorkloadName) => ({ ...ENSEMBLE, workloads: [workload] })

it.each([
  ['incomplete server ignores the extent of its loss', 'damagedRounds', /^(PRIMARY-INTEGRITY|COMMITTED-DURABLE)$/],
  ['old quorum commits across a reconfiguration', 'pipelinedReconfigurations', /^Q2$/],
] as const)('detects the fault "%s", and accepts the same schedule without it', (name, workload, clause) => {
  const campaign = makeCampaign({ seed: 1, constraints: constraintsOf(workload), subject: faults[name] })
  let last = campaign.next()
  while (last.run.violation === undefined && campaign.progress().cases < MAX_CASES) last = campaign.next()
  expect(last.run.violation?.clause).toMatch(clause)
  expect(makeExecutor({})(last.scenario.options, last.scenario.commands).violation).toBeUndefined()
})

it('detects a replay that skips a create whose znode exists in the fuzzy snapshot', () => {
  const { world } = makeCampaign({ seed: 1, constraints: constraintsOf('churn'), subject: {} }).next().run
  expect(world.violation()).toBeUndefined()
  world.checkReplay((before, entry) => {
    const applied = apply(before, entry)
    const isRepeated = applied.result.error === errorCode.NODEEXISTS
    return isRepeated ? { ...applied, database: withLastProcessed(before, entry.zxid) } : applied
  })
  expect(world.violation()?.clause).toBe('SM-4')
})
