/** Compares configuration errors and warnings by kind, position, key and values. */
import type { Either } from 'fp-ts/lib/Either.js'
import type { ConfigurationError, ConfigurationWarning } from '../../src/text/configuration-error.js'
import { messageWith, type Value } from '../support/messages.js'

/** Kind, file, line and key, as in `Invalid zoo.cfg:2 tickTime`. */
type ProblemId = `${ConfigurationError['kind'] | 'Warning'} ${string}:${number} ${string}`

export interface Summary {
  readonly id: string
  readonly text: string
}

export const summarize = (found: ConfigurationError | ConfigurationWarning): Summary => ({
  id: `${'kind' in found ? found.kind : 'Warning'} ${found.file}:${found.line} ${found.key}`,
  text: 'remedy' in found ? `${found.reason} ${found.remedy}` : found.reason,
})

export const errorsIn = (result: Either<readonly ConfigurationError[], unknown>): readonly Summary[] =>
  result._tag === 'Left' ? result.left.map(summarize) : []

/** Matches an error or warning that has this id and mentions the given values. */
export const problem = (id: ProblemId, ...values: readonly Value[]): unknown => ({ id, text: messageWith(...values) })
