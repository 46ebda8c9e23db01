/** Lets the consumer of an async generator end it while it waits. */

/**
 * Makes the generator's `return` and `throw` call `stop` first, which must wake it. Otherwise a pending `next` would
 * block them until the generator has another value.
 */
export const stoppable = <A>(generator: AsyncGenerator<A, void>, stop: () => void): AsyncGenerator<A, void> => {
  const [finish, fail] = [generator.return.bind(generator), generator.throw.bind(generator)]
  generator.return = (value) => {
    stop()
    return finish(value)
  }
  generator.throw = (error: unknown) => {
    stop()
    return fail(error)
  }
  return generator
}
