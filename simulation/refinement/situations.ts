/** Coverage points: difficult cases that the checker counts, to show whether the simulated runs reach them. */
import type { Change } from '../../spec/logic/structure.js'

/** The situations that the schedules should reach, in addition to every action. */
export const situations = {
  withdrawn: 'an acknowledgement is withdrawn by TRUNC or SNAP',
  suffixLost: 'a crash loses records that were not synced',
  truncated: 'synchronization truncates log records',
  window: 'a server starts with the history of a later epoch than its currentEpoch',
  snapshot: 'a server starts from a snapshot',
} as const

/** Counts the coverage points that an action reached. Only crashes, losses and synchronization remove entries. */
export const countSituations = (count: (what: string) => void, action: string, changes: readonly Change[]): void => {
  const drops = (name: string): boolean =>
    changes.some((change) => change.kind === 'Relation' && change.value === 0 && change.symbol.name === name)
  if (drops('acknowledged')) count(situations.withdrawn)
  if (action !== 'loseDisk' && drops('log')) count(action === 'crash' ? situations.suffixLost : situations.truncated)
}
