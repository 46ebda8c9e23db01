/** The outcome of an API test, and its comparison with the known differences. */
import type { Coverage } from '../verdict.js'
import type { KnownDifferences } from './known-differences.js'
import { isKnown, isKnownOnlyById, scenarioOf, unlistedIn } from './known-differences.js'
import { byRank } from './ranks.js'
import type { Difference, Feature, NotChecked, ScenarioResult } from './result.js'
import { outcomeWith } from './result.js'

/** The name under which `--scenario` selects the concurrent clients. */
export const CLIENTS = 'clients'

/** Everything that one run observed. */
export interface ApiRun {
  readonly unsupported: readonly Feature[]
  /** The results of the selected scenarios. */
  readonly scenarios: readonly ScenarioResult[]
  /** What the concurrent clients did. Absent if they did not run. */
  readonly clients?: Coverage['counts']
  /** One element per cause, from all phases. */
  readonly differences: readonly Difference[]
  readonly notChecked: readonly NotChecked[]
  /** What the run did or left behind, one sentence each. */
  readonly notes: readonly string[]
  /** The reasons why the run is incomplete, apart from scenarios that did not run. */
  readonly reasons: readonly string[]
}

export interface Assessment extends ApiRun {
  /** The violations that fail the run, the most serious first. */
  readonly unexpected: readonly Difference[]
  /** The violations that are known differences. */
  readonly expected: readonly Difference[]
  /** The ids of the known differences that this run looked for and did not observe. */
  readonly absent: readonly string[]
  /** All reasons why the run is incomplete. The run passes if this list and `unexpected` are empty. */
  readonly reasons: readonly string[]
}

/** Treats Apache ZooKeeper's habits as promises. */
export const withHabitsAsViolations = (run: ApiRun): ApiRun => {
  const differences = run.differences.map((each): Difference => ({ ...each, kind: 'Violation' }))
  const scenarios = run.scenarios.map(({ name, outcome }) => ({
    name,
    outcome:
      outcome.kind === 'Passed' ? outcomeWith(differences.filter((each) => each.scenarios.includes(name))) : outcome,
  }))
  return { ...run, differences, scenarios }
}

/** Separates new violations from known ones, and collects what the run has left out, and why it is incomplete. */
export const assess = (run: ApiRun, known: KnownDifferences): Assessment => {
  const differences = run.differences.toSorted(byRank)
  const violations = differences.filter(({ kind }) => kind === 'Violation')
  const expected = violations.filter((difference) => isKnown(known, difference))
  const compared = run.scenarios.flatMap(({ name, outcome }) =>
    outcome.kind === 'Passed' || outcome.kind === 'Failed' ? [name] : [],
  )
  const wasSought = (scenarios: readonly string[]): boolean =>
    scenarios.length === 0 ? run.clients !== undefined : scenarios.some((each) => compared.includes(scenarioOf(each)))
  const reasons = [...reasonsNotRun(run.scenarios), ...run.reasons, ...expected.flatMap(blockedBy)]
  const hidden = expected.filter((difference) => isKnownOnlyById(known, difference)).map(hiddenBy)
  const isEmpty = compared.length === 0 && run.clients === undefined
  return {
    ...run,
    differences,
    notChecked: [...unsupportedIn(run), ...hidden, ...run.notChecked],
    unexpected: violations
      .filter((difference) => !isKnown(known, difference))
      .map((each) => withNewScenario(known, each)),
    expected,
    absent: [...known].flatMap(([id, scenarios]) =>
      wasSought(scenarios) && !run.differences.some((difference) => difference.id === id) ? [id] : [],
    ),
    reasons: isEmpty && reasons.length === 0 ? ['none of the selected scenarios could be checked'] : reasons,
  }
}

const unsupportedIn = ({ unsupported }: ApiRun): readonly NotChecked[] =>
  unsupported.length === 0 ? [] : [{ what: unsupported.join(', '), why: 'the probe found no support' }]

const hiddenBy = ({ id }: Difference): NotChecked => ({ what: `other causes of ${id}`, why: '--expect lists this id' })

/** Returns a reason if the known difference is wrong results of the clients, which leave their other checks undone. */
const blockedBy = ({ id }: Difference): readonly string[] =>
  id === `${CLIENTS}/results` ? [`the known ${id} can hide any other bug. Fix it, or pass --skip ${CLIENTS}`] : []

/** Returns what no run with this number of addresses can check. */
export const beyondReach = (addresses: number): readonly NotChecked[] => [
  addresses > 1
    ? { what: 'each scenario at every server', why: 'a scenario runs at one. Rotate the addresses to choose another' }
    : { what: 'replication', why: 'the run has one address. Pass all servers of an ensemble' },
  { what: 'durability and recovery', why: 'the command stops no server. Kill servers during a run with --budget' },
  { what: 'SASL, quotas, reconfig, read-only mode and four-letter commands', why: 'no scenario covers them' },
]

/** If a known difference occurs in an unlisted scenario, names that scenario, because the example may be a listed one. */
const withNewScenario = (known: KnownDifferences, difference: Difference): Difference => {
  const [first] = unlistedIn(known, difference)
  if (first === undefined) return difference
  const scenarios = [...new Set([scenarioOf(first), ...difference.scenarios])]
  return { ...difference, what: `a known difference has spread to "${first}". Example: ${difference.what}`, scenarios }
}

/** Returns one sentence for each reason why scenarios did not run. */
const reasonsNotRun = (scenarios: readonly ScenarioResult[]): readonly string[] => {
  const reasons = scenarios.flatMap(({ outcome }) => (outcome.kind === 'NotRun' ? [outcome.reason] : []))
  return [...new Set(reasons)].map(
    (reason) =>
      `${reasons.filter((other) => other === reason).length} of ${scenarios.length} without a verdict: ${reason}`,
  )
}
