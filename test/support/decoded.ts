/** Unwraps the result of a decoder. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Either } from 'fp-ts/lib/Either.js'
import type { WireError } from '../../src/wire/error.js'
import { showWireError } from '../../src/wire/error.js'

/** Returns the value of a Right. Throws the decoder's error for a Left. */
export const value = <A>(result: Either<WireError | string, A>): A => {
  if (isLeft(result)) throw new Error(typeof result.left === 'string' ? result.left : showWireError(result.left))
  return result.right
}
