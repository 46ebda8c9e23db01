/** The results of testing a server through the client protocol. */
import type { Evidence } from '../verdict.js'

/** The name under which `--scenario` selects the generated programs. */
export const GENERATED = 'generated'

/** A probed ability: an operation such as `create2`, or a variant of one such as TTL nodes. */
export type Feature = string

/** One cause for which a server behaves differently from Apache ZooKeeper. */
export interface Difference {
  /**
   * The key in a file of known differences, such as `addWatch.body/truncated`. It has no white space and no `#`.
   * It is stable across runs, seeds and selections of scenarios. Two causes with the same symptom may share an id.
   */
  readonly id: string
  /** A dialect breaks only a habit (habits.ts), so it fails neither a scenario nor the run. */
  readonly kind: 'Violation' | 'Dialect'
  /** One line, such as `cversion: expected 0, got 1`. It may quote the server, so renderers sanitize it. */
  readonly what: string
  /** The rule that Apache ZooKeeper follows, in one sentence. */
  readonly rule: string
  /** Ids of the clauses that state the rule. May be empty. */
  readonly clauses: readonly string[]
  /** The decoded requests and responses that matter, in order. The source of a place is a scenario or a history. */
  readonly evidence: readonly Evidence[]
  /** The names of the scenarios that show it. Empty if only the probe or the concurrent clients do. */
  readonly scenarios: readonly string[]
  /** Each of these scenarios with the circumstances of a finding, such as `NAME [delete+in-multi]`. */
  readonly occurrences?: readonly string[]
}

/** Something about which a run says nothing. It does not fail the run. */
export interface NotChecked {
  /** A noun phrase, such as `the deletion of TTL nodes`. */
  readonly what: string
  /** A clause that follows "because", such as `the run has one address`. A remedy may follow as a second sentence. */
  readonly why: string
}

/** Names the first of some scenarios, and counts the others. */
export const showScenarios = ([first = '', ...others]: readonly string[]): string =>
  `"${first}"${others.length === 0 ? '' : ` and ${others.length} more scenario${others.length === 1 ? '' : 's'}`}`

export type CheckOutcome =
  | { readonly kind: 'Passed' }
  /** `differences` has the ids of at least one violation. */
  | { readonly kind: 'Failed'; readonly differences: readonly string[] }
  | { readonly kind: 'NotSupported'; readonly features: readonly Feature[] }
  /** The scenario was excluded before it started. `why` is as in NotChecked. */
  | { readonly kind: 'NotChecked'; readonly why: string }
  /** The scenario has no verdict, for example after an interrupt. A run with this outcome never passes. */
  | { readonly kind: 'NotRun'; readonly reason: string }

/** Returns the outcome of a scenario that ran to its end and showed these differences. */
export const outcomeWith = (differences: readonly Difference[]): CheckOutcome => {
  const ids = differences.flatMap(({ id, kind }) => (kind === 'Violation' ? [id] : []))
  return ids.length === 0 ? { kind: 'Passed' } : { kind: 'Failed', differences: [...new Set(ids)] }
}

/** The result of a check that counts as one scenario, but is not recorded. */
export interface CheckResult {
  readonly outcome: CheckOutcome
  readonly differences: readonly Difference[]
  readonly notChecked: readonly NotChecked[]
  readonly notes: readonly string[]
}

export interface ScenarioResult {
  readonly name: string
  readonly outcome: CheckOutcome
}
