/** Selects the proof obligations and the solver from the command-line options. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right, toError } from 'fp-ts/lib/Either.js'
import type { Obligation } from '../induction/obligations.js'
import type { Engine } from './engine.js'
import { nativeZ3 } from './native-engine.js'
import { startNpmEngine } from './npm-engine.js'

export type EngineName = 'npm' | 'native'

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

/**
 * Starts the requested Z3 engine. The default is z3 on PATH, with the npm package as a fallback. Rejects with
 * installation advice if Z3 is unavailable.
 */
export const startZ3 = async (wanted: EngineName | undefined, processes: number): Promise<Engine> => {
  const native = wanted === 'npm' ? undefined : nativeZ3(processes)
  if (native !== undefined) return native
  if (wanted === 'native')
    throw new Error('z3 was not found on PATH. Install it (Debian: apt-get install z3) or omit --engine.')
  try {
    return await startNpmEngine(processes)
  } catch (error) {
    const reason = toError(error).message
    throw new Error(
      `cannot start Z3 from npm (${reason}). Install z3 on PATH, or install the npm package z3-solver next to zab.`,
    )
  }
}
