/** A replay token encodes a scenario as one string that needs no shell quoting. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, mapLeft, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { Scenario } from '../../../model/simulator/scenario/scenario.js'
import { parseScenario, renderScenario } from '../../../model/simulator/scenario/scenario.js'
import { MAX_JSON_BYTES, PREFIX } from '../../../model/simulator/scenario/token-format.js'

/** Encodes a scenario as compressed JSON in base64url, with a version prefix. */
export const packToken = (scenario: Scenario): string =>
  PREFIX + deflateRawSync(renderScenario(scenario), { level: 9 }).toString('base64url')

/** Decodes a replay token or its plain JSON form. Returns Left with an error message for invalid input. */
export const unpackToken = (text: string): Either<string, Scenario> =>
  text.startsWith('{')
    ? pipe(parseScenario(text), mapLeft(notAToken))
    : pipe(inflate(text), chain(parseScenario), mapLeft(notAToken))

/** Advice for errors about an invalid token. */
export const TOKEN_HINT = 'Pass the full token that zab fuzz printed, or a file that contains it'

const notAToken = (why: string): string => `invalid replay token: ${why}. ${TOKEN_HINT}`

/** Returns the JSON text inside a token, or Left if the version prefix is wrong or the data is damaged. */
const inflate = (text: string): Either<string, string> => {
  if (!text.startsWith(PREFIX))
    return left(
      /^zab\d+\./.test(text)
        ? `format ${text.slice(0, text.indexOf('.'))} is not supported (this release reads ${PREFIX.slice(0, -1)})`
        : `the prefix "${PREFIX}" is missing`,
    )
  try {
    const bytes = Buffer.from(text.slice(PREFIX.length), 'base64url')
    return right(inflateRawSync(bytes, { maxOutputLength: MAX_JSON_BYTES }).toString('utf8'))
  } catch {
    return left('the data is damaged or truncated')
  }
}
