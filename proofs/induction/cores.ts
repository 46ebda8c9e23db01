/**
 * Recorded unsat cores: the hypotheses that each obligation needs. With only these hypotheses, the solver is fast on
 * every seed. With all hypotheses, it may time out. Omitting hypotheses is always sound.
 */
import type { Statement } from '../../spec/logic/system.js'
import type { Obligation } from './obligations.js'
import { hypothesesOf } from './obligations.js'

/** Hypothesis names, keyed by obligation name. */
export type Cores = Readonly<Record<string, readonly string[]>>

/** Returns the recorded core of an obligation, or undefined if the core is missing or names an unknown hypothesis. */
export const recordedCoreOf = (cores: Cores, obligation: Obligation): readonly Statement[] | undefined => {
  const names = cores[obligation.name]
  if (names === undefined) return undefined
  const chosen = hypothesesOf(obligation).filter(({ name }) => names.includes(name))
  return chosen.length === names.length ? chosen : undefined
}

/** Returns the hypotheses in the obligation's recorded core that no longer exist, such as a deleted guard. */
export const lostHypothesesOf = (cores: Cores, obligation: Obligation): readonly string[] =>
  (cores[obligation.name] ?? []).filter((name) => !hypothesesOf(obligation).some((each) => each.name === name))

/** Returns the names of obsolete unsat cores, and the names of obligations that lack a valid unsat core. */
export const staleCores = (cores: Cores, obligations: readonly Obligation[]): readonly string[] => {
  const names = new Set(obligations.map(({ name }) => name))
  return [
    ...Object.keys(cores).filter((name) => !names.has(name)),
    ...obligations.filter((obligation) => recordedCoreOf(cores, obligation) === undefined).map(({ name }) => name),
  ]
}

/** Returns the content of recorded-cores.json. Each obligation has its own line, which keeps diffs readable. */
export const renderCores = (cores: Cores): string => {
  const lines = Object.entries(cores).map(
    ([name, hypotheses]) => `  ${quote(name)}: [${hypotheses.map(quote).join(', ')}]`,
  )
  return `{\n${lines.join(',\n')}\n}\n`
}

const quote = (text: string): string => JSON.stringify(text)
