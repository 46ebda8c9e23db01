// Summarizes the results of a simulation that must be identical in every process.
import { makeCampaign } from '../fuzzing/campaign.js'
import { faultNames } from '../../../simulation/world/faults.js'
import { sized } from '../../support/campaign.js'

export const digestOf = (seed: number): string => {
  const constraints = { voters: 3, observers: 1, clients: 3, faults: faultNames }
  const campaign = makeCampaign({ seed, constraints, subject: {} })
  return JSON.stringify(
    Array.from({ length: sized(1, 12) }, () => campaign.next().run).map(({ world }) => ({
      steps: world.steps(),
      commits: world.commits().length,
      simulatedMs: world.nowMs(),
      fingerprint: world.fingerprint(),
      clauses: [...world.clausesReached()].sort(),
    })),
  )
}
