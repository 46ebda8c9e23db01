/** Probes a server, and runs the scenarios that it supports. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import recording from '../../../spec/vectors/api/api.json' with { type: 'json' }
import { showAddress } from '../../../src/addresses/host-port.js'
import type { ApiRun } from '../../api/assessment.js'
import { cutShortIn, differencesIn, mergeDifferences } from '../../api/causes.js'
import type { Probe } from '../../api/features.js'
import {
  interpretProbes,
  isOutage,
  missingFor,
  PROBE_SCENARIOS,
  probeNameFor,
  SESSION_RESUMPTION,
} from '../../api/features.js'
import { GENERATED, outcomeWith, showScenarios } from '../../api/result.js'
import type { CheckOutcome, CheckResult, Difference, Feature, NotChecked, ScenarioResult } from '../../api/result.js'
import type { Scenario } from '../../api/scenario.js'
import { decodeScenarios, isTimed } from '../../api/scenario.js'
import type { Transcript } from '../../api/transcript.js'
import { ACROSS_SERVERS, checkAcrossServers } from './across-servers.js'
import type { GeneratedOptions } from './generated.js'
import { runPrograms } from './generated.js'
import type { PlayOptions, PlayResult } from './play-all.js'
import { findObstacle, playAll } from './play-all.js'
import type { Target } from './round.js'

const SCENARIOS = decodeScenarios(recording)

/** Returns the names of the scenarios that use one of these features. */
export const scenariosUsing = (features: readonly Feature[]): readonly string[] => [
  ...SCENARIOS.flatMap((each) => (missingFor(each, features).length > 0 ? [each.name] : [])),
  ...(features.includes('sync') || features.includes(SESSION_RESUMPTION) ? [ACROSS_SERVERS] : []),
]

/** The names of all scenarios, in the order in which they run. */
export const scenarioNames = (): readonly string[] => [...SCENARIOS.map(({ name }) => name), ACROSS_SERVERS, GENERATED]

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
  const transcripts = [...transcriptsIn(plays.results.values()), ...plays.unattributed]
  const obstacle = plays.results.values().find((result) => result.kind === 'NotRun')?.reason
  if (transcripts.length === 0) {
    const remedy = 'The server must let a client without credentials create a node under /.'
    return left(`Cannot probe ${target.servers.map(showAddress).join(',')}: ${obstacle}. ${remedy}`)
  }
  return right({ ...interpretProbes(transcripts), ...(obstacle !== undefined && { obstacle }) })
}

const transcriptsIn = (results: Iterable<PlayResult>): readonly Transcript[] =>
  [...results].flatMap((result) => (result.kind === 'Played' ? [result.transcript] : []))

export type ScenariosResult = Pick<ApiRun, 'scenarios' | 'differences' | 'notChecked' | 'notes'>

const notCheckedIn = (scenarios: readonly ScenarioResult[]): readonly NotChecked[] => {
  const excluded = scenarios.flatMap(({ name, outcome }) =>
    outcome.kind === 'NotChecked' ? [{ name, ...outcome }] : [],
  )
  return [...Map.groupBy(excluded, ({ why }) => why)].map(([why, all]) => ({
    what: showScenarios(all.map(({ name }) => name)),
    why,
  }))
}

/** Plays the scenarios in one or more parts, and groups the differences of all parts. */
export class ScenarioRun {
  private readonly played = new Map<string, PlayResult>()
  private readonly unattributed: Transcript[] = []
  private readonly checks = new Map<string, CheckResult>()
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

  /** Plays the supported scenarios among `names`. Resolves to false if a stop or an outage has ended the run. */
  async play(names: readonly string[], options: PlayOptions = {}): Promise<boolean> {
    const { unsupported, obstacle } = this.probed
    if (obstacle !== undefined) return false
    const supported = this.named(names).filter((scenario) => missingFor(scenario, unsupported).length === 0)
    const { results, unattributed, isComplete } = await playAll(this.target, supported, { ...this.options, ...options })
    for (const [{ name }, result] of results) this.played.set(name, result)
    // The requests beside these scenarios may already have the blame.
    const isExplained = options.beside !== undefined && this.result([]).differences.some(isOutage)
    if (!isExplained) this.unattributed.push(...unattributed)
    if (isComplete && names.includes(ACROSS_SERVERS))
      this.checks.set(ACROSS_SERVERS, await checkAcrossServers(this.target, unsupported, this.options.stop))
    return isComplete
  }

  /** Runs generated programs, which avoid the differences of the scenarios with these names. */
  async generate(names: readonly string[], options: Omit<GeneratedOptions, 'transcripts'>): Promise<void> {
    const transcripts = transcriptsIn(names.flatMap((name) => this.played.get(name) ?? []))
    this.checks.set(GENERATED, await runPrograms(this.target, { ...options, transcripts }))
  }

  /** Returns one difference per cause so far, and the outcomes of the scenarios with these names. */
  result(names: readonly string[]): ScenariosResult {
    const transcripts = transcriptsIn(this.played.values())
    const found = differencesIn(transcripts)
    const suspects = [...new Set(this.unattributed.flatMap(({ outage }) => outage?.suspects ?? []))]
    const outages = differencesIn(this.unattributed)
      .filter(isOutage)
      .map((outage) => ({ ...outage, scenarios: suspects, occurrences: [] }))
    const checks = [...this.checks.values()]
    const scenarios = scenarioNames()
      .filter((name) => names.includes(name))
      .map((name) => ({ name, outcome: this.outcomeOf(name, found) }))
    return {
      scenarios,
      differences: mergeDifferences([
        ...found,
        ...this.probed.differences,
        ...outages,
        ...checks.flatMap((each) => each.differences),
      ]),
      notChecked: [
        ...notCheckedIn(scenarios),
        ...checks.flatMap((each) => each.notChecked),
        ...cutShortIn(transcripts),
      ],
      notes: checks.flatMap((each) => each.notes),
    }
  }

  private named(names: readonly string[]): readonly Scenario[] {
    return this.scenarios.filter(({ name }) => names.includes(name))
  }

  private outcomeOf(name: string, found: readonly Difference[]): CheckOutcome {
    const features = this.named([name]).flatMap((scenario) => missingFor(scenario, this.probed.unsupported))
    if (features.length > 0) return { kind: 'NotSupported', features }
    const result = this.played.get(name) ?? this.checks.get(name)?.outcome
    if (result === undefined) return { kind: 'NotRun', reason: this.probed.obstacle ?? 'the run ended early' }
    return result.kind === 'Played' ? outcomeWith(found.filter(({ scenarios }) => scenarios.includes(name))) : result
  }
}
