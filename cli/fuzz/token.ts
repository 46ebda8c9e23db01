/** Replay tokens: a scenario as one word that a shell takes without quotes. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, mapLeft, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { Scenario } from '../../model/simulator/scenario/scenario.js'
import { parseScenario, renderScenario } from '../../model/simulator/scenario/scenario.js'
import { MAX_JSON_BYTES, PREFIX } from './token-form.js'

export const packToken = (scenario: Scenario): string =>
  PREFIX + deflateRawSync(renderScenario(scenario), { level: 9 }).toString('base64url')

/** A token, or the JSON that it stands for. */
export const unpackToken = (text: string): Either<string, Scenario> =>
  text.startsWith('{')
    ? pipe(parseScenario(text), mapLeft(notAToken))
    : pipe(inflate(text), chain(parseScenario), mapLeft(notAToken))

/** What to give. */
export const HOW = 'give all of what stands behind "replay" in the output of zab fuzz, or a file that holds it'

const notAToken = (why: string): string => `not a replay token: ${why}; ${HOW}`

const inflate = (text: string): Either<string, string> => {
  if (!text.startsWith(PREFIX))
    return left(
      /^zab\d+\./.test(text)
        ? `it is of the form ${text.slice(0, text.indexOf('.'))}, of another release; this one reads ${PREFIX.slice(0, -1)}`
        : `it does not begin with ${PREFIX}`,
    )
  try {
    const bytes = Buffer.from(text.slice(PREFIX.length), 'base64url')
    return right(inflateRawSync(bytes, { maxOutputLength: MAX_JSON_BYTES }).toString('utf8'))
  } catch {
    return left('it is damaged, or cut off')
  }
}
