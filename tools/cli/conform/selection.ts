/** Selects the scenarios of `zab conform <hosts>` with `--scenario` and `--skip`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { CLIENTS } from '../../../oracle/api/conformance.js'
import { FEATURES, probeNameFor } from '../../../oracle/api/features.js'
import type { Feature, NotChecked } from '../../../oracle/api/result.js'
import { showScenarios } from '../../../oracle/api/result.js'
import { scenarioNames, scenariosUsing } from '../../../oracle/runners/api/scenarios.js'

export interface SelectionFlags {
  readonly scenario?: readonly string[]
  readonly skip?: readonly string[]
}

export interface Selection {
  readonly names: readonly string[]
  /** The features whose probes are skipped. */
  readonly skipped: readonly Feature[]
  readonly notChecked: readonly NotChecked[]
}

/**
 * Each text matches the scenario with that name, or else all scenarios whose names contain it. The full name of a probe
 * matches the scenarios that use its feature. Returns Left with a message if a text matches nothing, or nothing remains.
 */
export const select = ({ scenario, skip = [] }: SelectionFlags): Either<string, Selection> => {
  const all = [...scenarioNames(), CLIENTS]
  const featuresIn = (text: string) => FEATURES.filter((feature) => probeNameFor(feature) === text)
  const matching = (text: string): readonly string[] => {
    if (featuresIn(text).length > 0) return scenariosUsing(featuresIn(text))
    return all.includes(text) ? [text] : all.filter((name) => name.includes(text))
  }
  const unknown = [...(scenario ?? []), ...skip].find((text) => matching(text).length + featuresIn(text).length === 0)
  if (unknown !== undefined) {
    const option = skip.includes(unknown) ? '--skip' : '--scenario'
    return left(`${option} ${unknown}: no such scenario. Pass part of a name, such as watch, or pass ${CLIENTS}`)
  }
  const chosen = scenario === undefined ? all : [...new Set(scenario.flatMap(matching))]
  const excluded = skip.flatMap(matching)
  const names = chosen.filter((name) => !excluded.includes(name))
  if (names.length === 0) return left('no scenario remains. Select more with --scenario, or fewer with --skip')
  const listed = (some: readonly string[], why: string): readonly NotChecked[] => [
    ...(some.some((name) => name !== CLIENTS)
      ? [{ what: showScenarios(some.filter((name) => name !== CLIENTS)), why }]
      : []),
    ...(some.includes(CLIENTS) ? [{ what: 'the concurrent clients', why }] : []),
  ]
  const notChecked = [
    ...skip.flatMap((text) =>
      listed(
        matching(text).filter((name) => chosen.includes(name)),
        `--skip has "${text}"`,
      ),
    ),
    ...listed(
      all.filter((name) => !chosen.includes(name)),
      '--scenario selects others',
    ),
  ]
  return right({ names, skipped: skip.flatMap(featuresIn), notChecked })
}
