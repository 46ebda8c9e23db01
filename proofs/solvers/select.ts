/** Selects the proof obligations from the command-line options. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { Obligation } from '../induction/obligations.js'

/**
 * Filters obligations by step and conjunct. An undefined filter matches every obligation. If nothing matches, returns
 * an error that lists the valid names.
 */
export const select = (
  obligations: readonly Obligation[],
  step: string | undefined,
  conjunct: string | undefined,
): Either<string, readonly Obligation[]> => {
  const ofStep = obligations.filter((obligation) => step === undefined || obligation.step === step)
  if (ofStep.length === 0)
    return left(
      `unknown step "${step ?? ''}". Choose from: ${[...new Set(obligations.map((each) => each.step))].join(', ')}`,
    )
  const chosen = ofStep.filter(({ goal }) => conjunct === undefined || goal.name === conjunct)
  if (chosen.length === 0)
    return left(`no obligation for conjunct "${conjunct ?? ''}". ${suggest(ofStep, conjunct ?? '')}`)
  return right(chosen)
}

const MAX_SUGGESTIONS = 8

/** Names a few goals, preferably those that contain the text. There are hundreds. */
const suggest = (obligations: readonly Obligation[], text: string): string => {
  const names = [...new Set(obligations.map(({ goal }) => goal.name))]
  const similar = names.filter((name) => name.includes(text))
  const shown = (similar.length > 0 ? similar : names).slice(0, MAX_SUGGESTIONS)
  return `Examples: ${shown.join('; ')}. Without --conjunct, --json lists them all.`
}
