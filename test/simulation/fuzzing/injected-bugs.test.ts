/** A targeted workload detects a bug in log replay. */
import { expect, it } from 'vitest'
import { makeCampaign } from './campaign.js'
import { faultNames } from '../../../simulation/world/faults.js'
import { apply } from '../../../src/service/apply.js'
import { withLastProcessed } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'

it('detects a replay that skips a create whose znode exists in the fuzzy snapshot', () => {
  const constraints = { voters: 3, observers: 0, clients: 2, faults: faultNames, workloads: ['churn'] } as const
  const { world } = makeCampaign({ seed: 1, constraints, subject: {} }).next().run
  expect(world.violation()).toBeUndefined()
  world.checkReplay((before, entry) => {
    const applied = apply(before, entry)
    const isRepeated = applied.result.error === errorCode.NODEEXISTS
    return isRepeated ? { ...applied, database: withLastProcessed(before, entry.zxid) } : applied
  })
  expect(world.violation()?.clause).toBe('SM-4')
})
