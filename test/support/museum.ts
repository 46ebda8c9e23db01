/**
 * Selects the museum bugs for the tests of a checker. The gate fuzzes and replays every bug in test/simulation/museum.
 * Other tests get a sample in the gate, and all of their bugs in the full run.
 */
import type { CatalogueId } from '../../simulation/museum/catalogue.js'
import { sized } from './campaign.js'

/** A wrong synchronization, a wrong order of writes and a missing quorum. */
const SAMPLE: readonly CatalogueId[] = ['ZK-1319', 'ZK-4643', 'commit-without-quorum']

/** A row of `it.each`: a bug, or a tuple that starts with a bug. */
type BugCase = CatalogueId | readonly [CatalogueId, ...unknown[]]

const bugOf = (row: BugCase): CatalogueId => (typeof row === 'string' ? row : row[0])

/** Returns the cases that this run tests. Throws if the gate would test none. */
export const sampleBugs = <Case extends BugCase>(cases: readonly Case[]): readonly Case[] => {
  const sample = cases.filter((row) => SAMPLE.includes(bugOf(row)))
  if (sample.length === 0) throw new RangeError(`the cases must include one of ${SAMPLE.join(', ')}`)
  return sized(sample, cases)
}

/** Returns the explainer's presets that this run tests. Only the presets of museum bugs are sampled. */
export const samplePresets = <Preset extends { readonly id: string }>(
  presets: readonly Preset[],
): readonly Preset[] => {
  const sample = presets.filter(({ id }) => !id.startsWith('bug-') || SAMPLE.some((bug) => id === `bug-${bug}`))
  return sized(sample, presets)
}
