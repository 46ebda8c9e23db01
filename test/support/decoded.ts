/** Unwraps the result of a decoder, or of another function that returns its error. */
import { inspect } from 'node:util'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Either } from 'fp-ts/lib/Either.js'

/** Returns the value of a Right. Throws the error of a Left. */
export const value = <A>(result: Either<unknown, A>): A => {
  if (isLeft(result)) throw new Error(typeof result.left === 'string' ? result.left : inspect(result.left))
  return result.right
}
