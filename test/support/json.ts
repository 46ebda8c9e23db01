/** Parses and validates JSON for tests. If the shape is wrong, the error names the invalid field. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Decoder } from 'io-ts'
import { readJson } from '../../src/text/json.js'

export const jsonOf = <A>(codec: Decoder<unknown, A>, text: string): A => {
  const value = readJson(codec, text)
  if (isLeft(value)) throw new Error(`${codec.name}: ${value.left}`)
  return value.right
}
