/** A replay token encodes a scenario of the world, or a schedule of whole servers, as one string that needs no shell quoting. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, mapLeft, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { hostSchedule } from '../../../simulation/host/schedule/codec.js'
import type { Scenario } from '../../../simulation/world/scenario/scenario.js'
import { parseScenario, renderScenario } from '../../../simulation/world/scenario/scenario.js'
import { isHostJson, MAX_JSON_BYTES, PREFIX } from '../../../simulation/world/scenario/token-format.js'
import { readJson } from '../../../src/text/json.js'

/** The content of a token. Only a schedule of whole servers has a `level`. */
export type Replayable = Scenario | HostSchedule

/** Encodes a scenario as compressed JSON in base64url, with a version prefix. */
export const packToken = (scenario: Replayable): string => {
  const json = 'level' in scenario ? JSON.stringify(scenario) : renderScenario(scenario)
  return PREFIX + deflateRawSync(json, { level: 9 }).toString('base64url')
}

/** Decodes a replay token or its plain JSON form. Returns Left for invalid input. */
export const unpackToken = (text: string): Either<string, Replayable> => {
  // The text starts with a comment or a Markdown fence. The JSON parser's error says which.
  if (/^(?:[#`]|\/[/*])/.test(text))
    return mapLeft((why: string) => notAToken(`it lacks the prefix "${PREFIX}", and ${why}`))(parse(text))
  return pipe(/^[{[]/.test(text) ? right(text) : inflate(text), chain(parse), mapLeft(notAToken))
}

const parse = (json: string): Either<string, Replayable> =>
  isHostJson(json) ? readJson(hostSchedule, json) : parseScenario(json)

/** Advice for errors about an invalid token. */
export const TOKEN_HINT = 'Pass the full token that this version of zab fuzz printed, or a file that contains it'

const notAToken = (why: string): string => `invalid replay token: ${why}. ${TOKEN_HINT}`

const DAMAGED = 'the data is damaged or truncated, or other text follows it'

/** Returns the JSON text inside a token, or Left if the version prefix is wrong or the data is damaged. */
const inflate = (text: string): Either<string, string> => {
  if (text === '') return left(`it is empty, and so lacks the prefix "${PREFIX}"`)
  if (!text.startsWith(PREFIX))
    return left(
      /^zab\d+\./.test(text)
        ? `format ${text.slice(0, text.indexOf('.'))} is not supported (this release reads ${PREFIX.slice(0, -1)})`
        : `the prefix "${PREFIX}" is missing`,
    )
  const data = text.slice(PREFIX.length)
  // Node's decoder skips other characters, and a last one that completes no byte.
  if (/[^\w-]/.test(data) || data.length % 4 === 1) return left(DAMAGED)
  try {
    const options = { maxOutputLength: MAX_JSON_BYTES, rejectGarbageAfterEnd: true }
    return right(inflateRawSync(Buffer.from(data, 'base64url'), options).toString('utf8'))
  } catch {
    return left(DAMAGED)
  }
}
