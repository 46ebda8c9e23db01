/** The first phase of `zab conform HOST:PORT`: probes a server, and runs the scenarios that it supports. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import recording from '../../../spec/vectors/api/api.json' with { type: 'json' }
import { showAddress } from '../../../src/service/configuration/host.js'
import { differencesIn } from '../../api/causes.js'
import type { Probe } from '../../api/features.js'
import { interpretProbes, isOutage, missingFor, PROBE_SCENARIOS } from '../../api/features.js'
import type { Difference, Outcome, ScenarioResult } from '../../api/result.js'
import type { Scenario } from '../../api/scenario.js'
import { decodeScenarios } from '../../api/scenario.js'
import type { PlayOptions } from './play-all.js'
import { findObstacle, playAll } from './play-all.js'
import type { Target } from './round.js'

/** The names of all scenarios, in the order in which they run. */
export const scenarioNames = (): readonly string[] => recording.scenarios.map(({ name }) => name)

/** Finds the features that the servers lack. Returns Left with a message if a server cannot be tested at all. */
export const probe = async (target: Target, options: PlayOptions = {}): Promise<Either<string, Probe>> => {
  for (const server of target.servers) {
    const obstacle = await findObstacle(target, server, options)
    if (obstacle === undefined) continue
    const remedy = 'Check that this is the client port of a writable server with a quorum. For TLS, pass --tls-ca.'
    return left(`Cannot open a session at ${showAddress(server)}: ${obstacle}. ${remedy}`)
  }
  const plays = await playAll(target, PROBE_SCENARIOS, options)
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
}

/** Runs the scenarios with these names, or else all. */
export const runScenarios = async (
  target: Target,
  { unsupported, differences: probed, obstacle }: Probe,
  { names = scenarioNames(), ...options }: PlayOptions & { readonly names?: readonly string[] } = {},
): Promise<ScenariosResult> => {
  const scenarios = decodeScenarios(recording).filter(({ name }) => names.includes(name))
  const supported = scenarios.filter((scenario) => missingFor(scenario, unsupported).length === 0)
  const { results: played, unattributed } = await playAll(target, obstacle === undefined ? supported : [], options)
  const found = [
    ...differencesIn([...played.values()].filter((result) => typeof result !== 'string')),
    ...differencesIn(unattributed)
      .filter(isOutage)
      .map((outage) => ({ ...outage, scenarios: [] })),
  ]
  const outcomeOf = (scenario: Scenario): Outcome => {
    if (!supported.includes(scenario)) return { kind: 'NotSupported', features: missingFor(scenario, unsupported) }
    const result = played.get(scenario) ?? obstacle
    if (typeof result === 'string') return { kind: 'NotRun', reason: result }
    const violations = found.filter(({ kind, scenarios }) => kind === 'Violation' && scenarios.includes(scenario.name))
    return violations.length === 0
      ? { kind: 'Passed' }
      : { kind: 'Failed', differences: violations.map(({ id }) => id) }
  }
  const sameAs = ({ id }: Difference, others: readonly Difference[]) => others.find((other) => other.id === id)
  return {
    results: scenarios.map((scenario) => ({ name: scenario.name, outcome: outcomeOf(scenario) })),
    differences: [
      ...probed.map((difference) => ({ ...difference, scenarios: sameAs(difference, found)?.scenarios ?? [] })),
      ...found.filter((difference) => sameAs(difference, probed) === undefined),
    ],
  }
}
