/**
 * The benchmark processes exchange one JSON value per line. Each line is validated, because the sender may be a
 * different build or may have been started by hand.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Type } from 'io-ts'
import { readJson } from '../../src/text/json.js'

/** Decodes one JSON line. Throws an error with the path of the invalid field. */
export const readLine = <A>(codec: Type<A>, line: string): A => {
  const value = readJson(codec, line)
  if (isLeft(value)) throw new Error(`expected ${codec.name}: ${value.left}`)
  return value.right
}
