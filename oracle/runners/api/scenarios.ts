/** The first phase of `zab conform HOST:PORT`: probes a server, and runs the scenarios that it supports. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import recording from '../../../spec/vectors/api/api.json' with { type: 'json' }
import { showAddress } from '../../../src/service/configuration/host.js'
import { cutShortIn, differencesIn } from '../../api/causes.js'
import type { Probe } from '../../api/features.js'
import {
  interpretProbes,
  isOutage,
  missingFor,
  PROBE_SCENARIOS,
  probeNameFor,
  SESSION_RESUMPTION,
} from '../../api/features.js'
import type { Difference, Feature, NotChecked, Outcome, ScenarioResult } from '../../api/result.js'
import type { Scenario } from '../../api/scenario.js'
import { decodeScenarios, isTimed } from '../../api/scenario.js'
import type { Transcript } from '../../api/transcript.js'
import type { AcrossServersResult } from './across-servers.js'
import { ACROSS_SERVERS, checkAcrossServers } from './across-servers.js'
import type { PlayOptions } from './play-all.js'
import { DISRUPTED, findObstacle, playAll } from './play-all.js'
import type { Target } from './round.js'

const SCENARIOS = decodeScenarios(recording)

/** Returns the names of the scenarios that use one of these features. */
export const scenariosUsing = (features: readonly Feature[]): readonly string[] => [
  ...SCENARIOS.flatMap((each) => (missingFor(each, features).length > 0 ? [each.name] : [])),
  ...(features.includes('sync') || features.includes(SESSION_RESUMPTION) ? [ACROSS_SERVERS] : []),
]

/** The names of all scenarios, in the order in which they run. */
export const scenarioNames = (): readonly string[] => [...SCENARIOS.map(({ name }) => name), ACROSS_SERVERS]

/**
 * Finds the features that the servers lack, apart from the skipped ones. Returns Left with a message if a server cannot
 * be tested at all.
 */
export const probe = async (
  target: Target,
  options: PlayOptions = {},
  skipped: readonly Feature[] = [],
): Promise<Either<string, Probe>> => {
  for (const server of target.servers) {
    const obstacle = await findObstacle(target, server, options)
    if (obstacle === undefined) continue
    const remedy = 'Check that this is the client port of a writable server with a quorum. For TLS, pass --tls-ca.'
    return left(`Cannot open a session at ${showAddress(server)}: ${obstacle}. ${remedy}`)
  }
  const plays = await playAll(
    target,
    PROBE_SCENARIOS.filter(({ name }) => !skipped.map(probeNameFor).includes(name)),
    options,
  )
  const results = [...plays.results.values(), ...plays.unattributed]
  const transcripts = results.filter((result) => typeof result !== 'string')
  const obstacle = results.find((result) => typeof result === 'string')
  if (transcripts.length === 0) {
    const remedy = 'The server must let a client without credentials create a node under /.'
    return left(`Cannot probe ${target.servers.map(showAddress).join(',')}: ${obstacle}. ${remedy}`)
  }
  return right({ ...interpretProbes(transcripts), ...(obstacle !== undefined && { obstacle }) })
}

export interface ScenariosResult {
  readonly results: readonly ScenarioResult[]
  /** One per cause, including those that the probe found. */
  readonly differences: readonly Difference[]
  readonly notChecked: readonly NotChecked[]
}

const ENDED_EARLY = 'the run ended early'
const ACROSS_NOT_RUN = { outcome: { kind: 'NotRun', reason: ENDED_EARLY }, differences: [], notChecked: [] } as const

const notCheckedIn = ({ name, outcome }: ScenarioResult): readonly NotChecked[] =>
  outcome.kind === 'NotChecked' ? [{ what: `"${name}"`, why: outcome.why }] : []

/** Plays the scenarios in one or more parts, and groups the differences of all parts. */
export class ScenarioRun {
  private readonly played = new Map<string, Transcript | string>()
  private readonly unattributed: Transcript[] = []
  private across: AcrossServersResult | undefined
  readonly scenarios = SCENARIOS

  constructor(
    private readonly target: Target,
    private readonly probed: Probe,
    private readonly options: PlayOptions = {},
  ) {}

  /** Returns the names of the scenarios that wait for the server's timers. */
  timedAmong(names: readonly string[]): readonly string[] {
    return this.named(names)
      .filter(isTimed)
      .map(({ name }) => name)
  }

  /**
   * Plays the supported scenarios among `names` that have no outcome yet. Resolves to false if a stop or an outage left
   * some out.
   */
  async play(names: readonly string[], options: PlayOptions = {}): Promise<boolean> {
    const { unsupported, obstacle } = this.probed
    if (obstacle !== undefined) return false
    const supported = this.named(names).filter((scenario) => missingFor(scenario, unsupported).length === 0)
    const pending = supported.filter(({ name }) => (this.played.get(name) ?? DISRUPTED) === DISRUPTED)
    const { results, unattributed } = await playAll(this.target, pending, { ...this.options, ...options })
    for (const [{ name }, result] of results) this.played.set(name, result)
    this.unattributed.push(...unattributed)
    const isComplete = [...results].every(([scenario, result]) => typeof result !== 'string' || isTimed(scenario))
    if (!isComplete || !names.includes(ACROSS_SERVERS)) return isComplete
    this.across = await checkAcrossServers(this.target, unsupported, this.options.stop)
    return this.across.outcome.kind !== 'NotRun'
  }

  /** Returns the differences so far, and the outcomes of the scenarios with these names. */
  result(names: readonly string[]): ScenariosResult {
    const probed = this.probed.differences
    const transcripts = [...this.played.values()].filter((result) => typeof result !== 'string')
    const found = differencesIn(transcripts)
    const suspects = [...new Set(this.unattributed.flatMap(({ outage }) => outage?.suspects ?? []))]
    const outages = differencesIn(this.unattributed)
      .filter(isOutage)
      .map((outage) => ({ ...outage, scenarios: suspects, occurrences: [] }))
    const sameAs = ({ id }: Difference, others: readonly Difference[]) => others.find((other) => other.id === id)
    const { outcome, differences, notChecked } = this.across ?? ACROSS_NOT_RUN
    const results: readonly ScenarioResult[] = [
      ...this.named(names).map((scenario) => ({ name: scenario.name, outcome: this.outcomeOf(scenario, found) })),
      ...(names.includes(ACROSS_SERVERS) ? [{ name: ACROSS_SERVERS, outcome }] : []),
    ]
    return {
      results,
      notChecked: [...results.flatMap(notCheckedIn), ...notChecked, ...cutShortIn(transcripts)],
      differences: [
        ...probed.map((difference) => sameAs(difference, found) ?? difference),
        ...[...found, ...outages].filter((difference) => sameAs(difference, probed) === undefined),
        ...differences,
      ],
    }
  }

  private named(names: readonly string[]): readonly Scenario[] {
    return this.scenarios.filter(({ name }) => names.includes(name))
  }

  private outcomeOf(scenario: Scenario, found: readonly Difference[]): Outcome {
    const features = missingFor(scenario, this.probed.unsupported)
    if (features.length > 0) return { kind: 'NotSupported', features }
    const result = this.played.get(scenario.name) ?? this.probed.obstacle ?? ENDED_EARLY
    if (typeof result === 'string')
      return isTimed(scenario) ? { kind: 'NotChecked', why: result } : { kind: 'NotRun', reason: result }
    const violations = found.filter(({ kind, scenarios }) => kind === 'Violation' && scenarios.includes(scenario.name))
    return violations.length === 0
      ? { kind: 'Passed' }
      : { kind: 'Failed', differences: violations.map(({ id }) => id) }
  }
}
