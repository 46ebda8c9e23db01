/** The reconfiguration probes need a reconfiguration. campaign.test.ts checks that a default run reaches them. */
import { describe, expect, it } from 'vitest'
import { makeCampaign } from './campaign.js'
import { probes } from '../../../simulation/fuzzing/coverage/probes.js'
import { faultNames } from '../../../simulation/world/faults.js'

const PROBES = [
  'reconfigured',
  'joinerVotes',
  'observerVotes',
  'leaderLeaves',
  'removedFollows',
  'reconfigurationInterrupted',
  'reconfigurationFinished',
  'reconfigurationCut',
  'newerHint',
  'earlyJoiner',
] as const

const campaignWith = (fixed: { readonly reconfiguration: boolean; readonly joiners: number }) =>
  makeCampaign({
    seed: 2,
    constraints: { voters: 3, observers: 0, clients: 3, faults: faultNames, fixed, workloads: ['reconfigurations'] },
    subject: {},
  })

describe('reconfiguration schedules', () => {
  it('reach no reconfiguration probe if reconfiguration is disabled', () => {
    const campaign = campaignWith({ reconfiguration: false, joiners: 0 })
    for (let cases = 0; cases < 10; cases += 1) expect(campaign.next().run.violation).toBeUndefined()
    expect(PROBES.filter((probe) => campaign.reached().probes.get(probes[probe]) !== 0)).toEqual([])
  })
})
