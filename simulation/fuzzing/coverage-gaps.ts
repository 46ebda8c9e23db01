/** Lists the probes, clauses and premise outcomes that a fuzzing campaign did not reach. */
import type { CampaignCoverage } from './campaign.js'
import { clauseIds } from '../../src/core/clause.js'
import { unseen } from '../world/recording.js'

/** Returns the probes that no run reached. */
export const unreachedProbes = ({ probes }: CampaignCoverage): readonly string[] =>
  [...probes].flatMap(([name, count]) => (count === 0 ? [name] : []))

/** Returns the clauses that no step cited. */
export const uncitedClauses = ({ clauses }: CampaignCoverage): readonly string[] =>
  clauseIds.filter((id) => !clauses.has(id))

/** Returns the premise outcomes that never occurred, such as `ELEC-3.better: true`. */
export const unseenPremiseOutcomes = ({ premises }: CampaignCoverage): readonly string[] =>
  unseen([...premises.keys()], premises)
