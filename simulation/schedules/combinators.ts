/** Shorthands for fast-check. */
import * as fc from 'fast-check'
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus'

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

/** Yields the values that the arbitrary generates from this seed, without bias. Unlike `fc.sample`, it is synchronous. */
export function* samples<A>(arbitrary: fc.Arbitrary<A>, seed: number): Generator<A, never> {
  const generator = xorshift128plus(seed)
  for (;;) {
    generator.jump()
    yield arbitrary.generate(new fc.Random(generator), undefined).value
  }
}

/** Returns the first of the `samples`. */
export const sample = <A>(arbitrary: fc.Arbitrary<A>, seed: number): A => samples(arbitrary, seed).next().value
