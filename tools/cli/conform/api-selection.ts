/** Selects the scenarios of `zab conform <hosts>` with `--scenario` and `--skip`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { CLIENTS } from '../../../oracle/api/assessment.js'
import { FEATURES, probeNameFor } from '../../../oracle/api/features.js'
import type { Feature, NotChecked } from '../../../oracle/api/result.js'
import { GENERATED, showScenarios } from '../../../oracle/api/result.js'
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

/** Returns Left with a message if a text matches nothing, or if nothing remains. */
export const select = (flags: SelectionFlags): Either<string, Selection> => {
  const scenario = flags.scenario?.flatMap(splitList)
  const skip = flags.skip?.flatMap(splitList) ?? []
  const unknown = [...(scenario ?? []), ...skip].find((text) => !isValid(text))
  if (unknown !== undefined) {
    const option = skip.includes(unknown) ? '--skip' : '--scenario'
    return left(
      `${option} ${unknown}: no such scenario. Pass part of a name, such as watch, or pass ${GENERATED} or ${CLIENTS}`,
    )
  }
  const chosen = scenario === undefined ? ALL : [...new Set(scenario.flatMap(matching))]
  const excluded = skip.flatMap(matching)
  const names = chosen.filter((name) => !excluded.includes(name))
  if (names.length === 0) return left('no scenario remains. Select more with --scenario, or fewer with --skip')
  const skippedBy = (text: string): readonly string[] => matching(text).filter((name) => chosen.includes(name))
  const unselected = ALL.filter((name) => !chosen.includes(name))
  const notChecked = [
    ...skip.flatMap((text) => notCheckedOf(skippedBy(text), `--skip has "${text}"`)),
    ...skip.flatMap(featuresIn).map((what) => ({ what, why: '--skip has its probe' })),
    ...notCheckedOf(unselected, '--scenario selects others'),
  ]
  return right({ names, skipped: skip.flatMap(featuresIn), notChecked })
}

const ALL = [...scenarioNames(), CLIENTS]

const featuresIn = (text: string): readonly Feature[] => FEATURES.filter((feature) => probeNameFor(feature) === text)

/**
 * A text matches the scenario with that name, or else all scenarios whose names contain it. The full name of a probe
 * matches the scenarios that use its feature.
 */
const matching = (text: string): readonly string[] => {
  if (featuresIn(text).length > 0) return scenariosUsing(featuresIn(text))
  return ALL.includes(text) ? [text] : ALL.filter((name) => name.includes(text))
}

const isValid = (text: string): boolean => matching(text).length + featuresIn(text).length > 0

/** Splits `a,b`. A name may contain a comma, so a text that matches as a whole is no list. */
const splitList = (text: string): readonly string[] => (isValid(text) ? [text] : text.split(/(?<!^),\b/))

/** Returns the report's entries for omitted names: one for all scenarios, and one for the concurrent clients. */
const notCheckedOf = (names: readonly string[], why: string): readonly NotChecked[] => {
  const scenarios = names.filter((name) => name !== CLIENTS)
  return [
    ...(scenarios.length > 0 ? [{ what: showScenarios(scenarios), why }] : []),
    ...(names.includes(CLIENTS) ? [{ what: 'the concurrent clients', why }] : []),
  ]
}
