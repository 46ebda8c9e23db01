/** The parts of the replay token format that the command line and the explainer share. */
import { isRight } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { readJson } from '../../../src/text/json.js'

/** Identifies the format version. Tokens with another version are rejected. */
export const PREFIX = 'zab1.'
/** The maximum size of a decompressed token. */
export const MAX_JSON_BYTES = 4 << 20

/** Returns whether the JSON of a token is meant for whole servers. It may still be invalid. */
export const isHostJson = (json: string): boolean => isRight(readJson(t.type({ level: t.literal('host') }), json))
