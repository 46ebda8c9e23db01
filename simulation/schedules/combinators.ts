/** Shorthands for fast-check. */
import fc from 'fast-check'

/** Generates an integer from `min` to `max`, inclusive. */
export const between = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max })

/** Picks one of the arbitraries, with a probability proportional to its weight. */
export const weighted = <A>(
  ...choices: readonly (readonly [weight: number, arbitrary: fc.Arbitrary<A>])[]
): fc.Arbitrary<A> => fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))

/** Generates objects that have the fixed fields and one value from each arbitrary. */
export const objects = <const Fixed extends object, Drawn extends object>(
  fixed: Fixed,
  drawn: { [Key in keyof Drawn]: fc.Arbitrary<Drawn[Key]> },
): fc.Arbitrary<Fixed & Drawn> => fc.record<Drawn>(drawn).map((fields) => ({ ...fixed, ...fields }))

/** Generates objects that combine the fields of two generated objects. */
export const merged = <A extends object, B extends object>(
  first: fc.Arbitrary<A>,
  second: fc.Arbitrary<B>,
): fc.Arbitrary<A & B> => fc.tuple(first, second).map(([one, other]) => ({ ...one, ...other }))

/** Generates a subset that includes each element with probability 1/`oneIn`. */
export const subset = <A>(
  elements: readonly (readonly [oneIn: number, element: fc.Arbitrary<A>])[],
): fc.Arbitrary<A[]> =>
  fc
    .tuple(...elements.map(([oneIn, element]) => fc.tuple(between(1, oneIn), element)))
    .map((all) => all.filter(([roll]) => roll === 1).map(([, element]) => element))

/** Returns the value that the arbitrary generates from this seed. */
export const sample = <A>(arbitrary: fc.Arbitrary<A>, seed: number): A => {
  const [value] = fc.sample(arbitrary, { seed, numRuns: 1, unbiased: true })
  if (value === undefined) throw new Error('fast-check generated no value')
  return value
}
